package archtest

import (
	"go/ast"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// riskySteps match the steps that can lose edits. Starting a NameNode is one, because a NameNode that lacks edits may then
// become active.
var riskySteps = regexp.MustCompile(`(?i)` + strings.Join([]string{
	`(^|[^-\w])(re)?start (\S+ ){0,4}(NameNode|ZKFC)`, `start it again`, `hadoop-hdfs-(namenode|zkfc)`,
	`\bmake (\S+ ){1,3}active`, `haadmin`, `\bfail over\b`,
	`(run|add|use|pass|with) '?(journalnode )?(allow-vote|allow-gap|--accept-loss|--history-of)`,
	`journalnode allow-(vote|gap) (--reason|[A-Z{])`, `--accept-loss'? (gives|switches|overrides)`,
	`bootstrapStandby`, `\bbootstrap (it|the|this|that|a)\b`, `initializeSharedEdits`, `namenode -(format|recover)`,
	`\bmove (\S+ ){1,3}(away|aside)`, `\b(mv|rm|cp) \S`,
}, "|"))

// prohibition matches the beginning of a clause that warns against the step that follows.
var prohibition = regexp.MustCompile(`(?i)(do not|never|before you) ?$`)

// advisers lists the code that may recommend a risky step: status, change-nodes, and the plans of restore.
var advisers = []string{"internal/admin/remedy/", "internal/admin/change/", "internal/admin/restore/steps.go", "cmd/journalnode/restore.go"}

// mayNameRiskyStep maps each other file and text that riskySteps matches to the reason why that is no recommendation, or why it
// cannot be reworded.
var mayNameRiskyStep = map[string]string{
	"internal/admin/restore/livejournal.go: move it aside":          "it describes the plan of restore",
	"internal/admin/restore/dropped.go: mv {":                       "it moves a file in HDFS out of the trash",
	"internal/admin/restore/dropped.go: mv T":                       "the same with placeholders",
	"internal/admin/backup/place.go: rm r":                          "a list of words that are probably not a backup's target",
	"internal/admin/undo/decide.go: start it only after a NameNode": "it is a JournalNode that is started",
	"packaging/systemd/gojn-switch: --accept-loss overrides":        "the description of that flag",
}

// TestOnlyStatusAdvisesRiskySteps: no other command, health report, page, alert or log line recommends a step that can lose edits.
// None of them sees all nodes, NameNodes and ZKFCs, so they cannot know whether the step is safe.
func TestOnlyStatusAdvisesRiskySteps(t *testing.T) {
	unused := maps.Clone(mayNameRiskyStep)
	check := func(file, text string) {
		if slices.ContainsFunc(advisers, func(prefix string) bool { return strings.HasPrefix(file, prefix) }) {
			return
		}
		for _, step := range findRiskySteps(text) {
			delete(unused, file+": "+step)
			if mayNameRiskyStep[file+": "+step] == "" {
				t.Errorf("%s says %q, which can lose edits: refer to 'journalnode status' instead", file, step)
			}
		}
	}
	walk(t, func(pkg string, _ *token.FileSet, file *ast.File, name string) {
		if isShipped(pkg) {
			for _, text := range textsIn(file) {
				check(strings.TrimPrefix(pkg, "gojn/")+"/"+filepath.Base(name), text)
			}
		}
	})
	for _, file := range []string{"servlet/page/page.html", "monitoring/alerts.yml", "packaging/systemd/gojn-switch",
		"packaging/helm/gojn/templates/NOTES.txt"} {
		content, err := os.ReadFile(filepath.Join("../../..", file))
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, "gojn-switch") { // Only its usage and its quoted words are printed.
			content = shellCode.ReplaceAll(content, nil)
		}
		check(file, string(content))
	}
	for name := range unused {
		t.Errorf("%s is in mayNameRiskyStep without need", name)
	}
}

// shellCode matches a comment of a shell script, or a command that copies, moves or removes a file.
var shellCode = regexp.MustCompile(`(?m)^\s*#.*|\b(mv|rm|cp) `)

func isShipped(pkg string) bool {
	for _, tests := range []string{"compat-tests", "crash-tests", "sim-tests", "internal/testing", "internal/tools"} {
		if strings.HasPrefix(pkg, "gojn/"+tests) {
			return false
		}
	}
	return true
}

func findRiskySteps(text string) (steps []string) {
	text = strings.Join(strings.Fields(text), " ")
	for _, at := range riskySteps.FindAllStringIndex(text, -1) {
		if !prohibition.MatchString(text[:at[0]]) {
			steps = append(steps, strings.TrimSpace(text[at[0]:at[1]]))
		}
	}
	return steps
}

// textsIn returns the string literals of a file. It joins those that are concatenated, with {} for each other operand.
func textsIn(file *ast.File) (texts []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			if n.Op == token.ADD {
				texts = append(texts, concatenate(n))
			}
		case *ast.BasicLit:
			texts = append(texts, concatenate(n))
		}
		return true
	})
	return texts
}

func concatenate(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return concatenate(e.X) + concatenate(e.Y)
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return text
		}
	}
	return "{}"
}

func TestFindRiskySteps(t *testing.T) {
	for source, want := range map[string]bool{
		`const a = "roll the edits, or start a NameNode if none is active"`:  true,
		`const a = "start all nodes and " + "a NameNode"`:                    true,
		`var a = cite("journalnode allow-vote --reason TEXT " + jid)`:        true,
		`const a = "mount the right disk; or add --accept-loss"`:             true,
		`var a = "if not, move " + dir + " away"`:                            true,
		`const a = "run 'hdfs namenode -bootstrapStandby' on its host"`:      true,
		`const a = "do not start a NameNode; start the nodes that are down"`: false,
		`const a = "start the node, and run 'journalnode status'"`:           false,
	} {
		_, file := parse(t, source)
		if got := slices.ContainsFunc(textsIn(file), func(text string) bool { return findRiskySteps(text) != nil }); got != want {
			t.Errorf("%s: %t", source, got)
		}
	}
}
