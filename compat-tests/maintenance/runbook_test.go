package maintenance

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
)

// secureBlocks names the runbook blocks that apply only to secure clusters.
var secureBlocks = []string{"login"}

// sequenceBlocks names the runbook blocks that TestProceduresInSequence runs and TestRollingReplacement does not.
var sequenceBlocks = []string{"restart", "join"}

// changeBlocks names the runbook blocks that the tests of changing the set of nodes run, here and in scripts/ansible-test.sh.
var changeBlocks = []string{"change", "master-zkfc", "master-standby"}

// A runbook holds the shell blocks of docs/operations.md, keyed by the name in the comment above each block.
type runbook struct {
	t      *testing.T
	blocks map[string]string
	unused map[string]bool
}

// readRunbook parses docs/operations.md and docs/from-java.md. It fails the test if a shell block has no name, because no
// test could run that block.
func readRunbook(t *testing.T) *runbook {
	t.Helper()
	for _, tool := range []string{"bash", "curl", "scp", "timeout"} {
		if _, err := exec.LookPath(tool); err != nil {
			if hadoop.Required() {
				t.Fatal(err)
			}
			t.Skip(err)
		}
	}
	text := harness.ReadRepositoryFile(t, "docs/operations.md") + harness.ReadRepositoryFile(t, "docs/from-java.md")
	b := &runbook{t: t, blocks: make(map[string]string), unused: make(map[string]bool)}
	for _, m := range operator.RunbookBlock.FindAllStringSubmatch(text, -1) {
		if b.unused[m[1]] {
			t.Errorf("the runbook has two blocks %q", m[1])
		}
		b.blocks[m[1]], b.unused[m[1]] = m[2], true
	}
	if fences := strings.Count(text, "```sh"); fences != len(b.blocks) || len(b.blocks) == 0 {
		t.Fatalf("the runbook has %d blocks of commands, %d of them with a name", fences, len(b.blocks))
	}
	return b
}

// block returns the text of the named block and marks the block as used.
func (b *runbook) block(name string) string {
	b.t.Helper()
	text, ok := b.blocks[name]
	if !ok {
		b.t.Fatalf("the runbook has no block %q", name)
	}
	delete(b.unused, name)
	return text
}

// requireAllRun checks that every block has been run, apart from the exceptions, which other tests run.
func (b *runbook) requireAllRun(except ...string) {
	b.t.Helper()
	maps.DeleteFunc(b.unused, func(name string, _ bool) bool { return slices.Contains(except, name) })
	if len(b.unused) > 0 {
		b.t.Errorf("blocks of the runbook that were not run: %v", slices.Sorted(maps.Keys(b.unused)))
	}
}

// A machine simulates the host of one JournalNode for an operator who follows the runbook. The variables in the
// runbook's first block give each machine its own directories. The hdfs command is a stub because only Hadoop's jars
// are installed. The systemctl and gojn-switch commands are stubs because systemd is not running;
// scripts/switch-test.sh tests the real ones. Starting the service returns when gojn is listening (Type=notify), or
// immediately for Java (Type=forking).
type machine struct {
	*hacluster.Pair
	node           *hadoop.JournalNode
	hostedNameNode *hadoop.NameNode // the NameNode on this machine, or nil
	book           *runbook
	dir            string

	tools     string // directory of the stub commands
	runsGojn  bool   // whether the service starts gojn rather than Java
	enabled   bool   // whether a command has made the service start at boot
	whileDown func() // if not nil, called while the node is stopped for a switch
	requests  chan systemctlRequest
	server    *httptest.Server
}

// fakeSystemctl passes its verb and unit to a URL. The flag --now becomes a second call. Only an observer's ZKFC is asked
// about, and it has none.
const fakeSystemctl = `#!/bin/sh -e
case "$1 ${2:-}" in
'enable --now') "$0" enable "$3" && exec "$0" start "$3" ;;
'disable --now') "$0" disable "$3" && exec "$0" stop "$3" ;;
'is-enabled --quiet') exit 1 ;;
*) exec curl -q -sSf -m 170 "%s/$1/${2:-}" ;;
esac
`

// systemctlRequest is one call of systemctl.
type systemctlRequest struct {
	verb, unit string
	done       chan error
}

func newMachine(p *hacluster.Pair, book *runbook, node *hadoop.JournalNode) *machine {
	p.T.Helper()
	check(p.T, node.Configure(p.Properties()))
	return newMachineAt(p, book, node.Name, node)
}

// newNameNodeMachine returns a machine that hosts a NameNode. It has that NameNode's configuration, and the other
// variables of the last JournalNode.
func newNameNodeMachine(p *hacluster.Pair, book *runbook, name *hadoop.NameNode) *machine {
	p.T.Helper()
	m := newMachineAt(p, book, name.ID, p.Journals[len(p.Journals)-1])
	m.hostedNameNode = name
	return m
}

func newMachineAt(p *hacluster.Pair, book *runbook, name string, node *hadoop.JournalNode) *machine {
	p.T.Helper()
	m := &machine{
		Pair: p, node: node, book: book, dir: filepath.Join(p.Dir, "machines", name),
		runsGojn: node.Kind == hadoop.Ours, requests: make(chan systemctlRequest),
	}
	m.tools = filepath.Join(m.dir, "tools")
	for _, dir := range []string{m.tools, m.bin()} {
		check(p.T, os.MkdirAll(dir, 0o755))
	}
	check(p.T, os.WriteFile(filepath.Join(m.bin(), "journalnode"), harness.WrapperScript(p.T, p.Journals), 0o755))
	check(p.T, p.WriteHDFS(m.tools))
	m.server = httptest.NewServer(http.HandlerFunc(m.serveSystemctl))
	p.T.Cleanup(m.server.Close)
	script := fmt.Sprintf(fakeSystemctl, m.server.URL)
	check(p.T, os.WriteFile(filepath.Join(m.tools, "systemctl"), []byte(script), 0o755))
	const gojnSwitch = "#!/bin/sh -e\n[ $1 = to-java ] || journalnode check\n" +
		"[ $1 = check ] || systemctl $1 " + operator.JournalNodeService + "\n"
	check(p.T, os.WriteFile(filepath.Join(m.tools, "gojn-switch"), []byte(gojnSwitch), 0o755))
	const ssh = "#!/bin/sh\n# Stands in for ssh HOST systemctl VERB UNIT.\nexec \"$2\" \"$3\" \"$4@$1\"\n"
	check(p.T, os.WriteFile(filepath.Join(m.tools, "ssh"), []byte(ssh), 0o755))
	return m
}

func (m *machine) bin() string { return filepath.Join(m.dir, "usr-bin") }

// variables returns this machine's values for the variables in the runbook's first block.
func (m *machine) variables() map[string]string {
	var nodes, from []string
	for _, j := range m.Journals {
		nodes = append(nodes, j.RPC)
		if j != m.node {
			from = append(from, filepath.Join(j.Edits, hadoop.JournalID))
		}
	}
	conf := m.node.ConfDir()
	if m.hostedNameNode != nil {
		conf = m.hostedNameNode.ConfDir()
	}
	var admin string
	if m.Realm != nil {
		admin = m.Realm.Superuser
	}
	return map[string]string{
		"HADOOP_USER_NAME": harness.Superuser(m.T), "ADMIN": "hdfs", "ADMIN_KEYTAB": admin,
		"HADOOP_CONF_DIR": conf, "NS": hadoop.JournalID, "NODES": strings.Join(nodes, " "),
		"NODE": m.node.RPC, "JN_DIR": m.node.Edits,
		"JN_USER": harness.Superuser(m.T), "JN_GROUP": primaryGroup(m.T), "FROM": strings.Join(from, " "),
		"NEW_NODES": "", // A guided change sets both lists itself.
	}
}

// primaryGroup returns the name of the current user's primary group.
func primaryGroup(t *testing.T) string {
	t.Helper()
	return strings.TrimSpace(string(must(exec.CommandContext(t.Context(), "id", "-gn").Output())(t)))
}

// run runs the named runbook blocks in one shell and returns the output. The first failing command fails the test.
func (m *machine) run(blocks ...string) string {
	m.T.Helper()
	output, err := m.try(blocks...)
	if err != nil {
		m.T.Fatalf("the runbook's %v on %s: %v", blocks, m.node.Name, err)
	}
	return output
}

func (m *machine) try(blocks ...string) (string, error) {
	m.T.Helper()
	commands := ""
	for _, name := range blocks {
		commands += m.book.block(name) + "test $? = 0\n" // set -e ignores a failure on the left of &&.
	}
	return m.shell(commands)
}

// shell runs commands with the runbook's variables.
func (m *machine) shell(commands string) (string, error) {
	m.T.Helper()
	values := m.variables()
	var script strings.Builder
	names := operator.RunbookVariable.FindAllStringSubmatch(m.book.block("variables"), -1)
	for _, name := range names {
		value, ok := values[name[1]]
		if !ok {
			m.T.Fatalf("the runbook has a variable %s that the test does not know", name[1])
		}
		fmt.Fprintf(&script, "%s='%s'\n", name[0][:len(name[0])-1], value)
	}
	if len(names) != len(values) {
		m.T.Fatalf("the runbook has %d variables, the test %d", len(names), len(values))
	}
	if m.Realm != nil {
		script.WriteString(m.book.block("login"))
	}
	script.WriteString(commands)
	path := "PATH=" + strings.Join([]string{m.tools, m.bin(), os.Getenv("PATH")}, ":")
	shell, err := m.Shell("runbook-"+m.node.Name, m.dir, script.String(), path, "TMPDIR="+m.dir,
		"KRB5CCNAME=FILE:"+filepath.Join(m.dir, "krb5cc")) // empty until the runbook obtains a ticket
	check(m.T, err)
	for {
		select {
		case request := <-m.requests:
			request.done <- m.systemctl(request.verb, request.unit)
		case <-shell.Done():
			return shell.Result(m.Ctx)
		case <-time.After(3 * time.Minute):
			m.T.Fatalf("the commands on %s do not end\n%s", m.node.Name, shell.Tail(30))
		}
	}
}

// serveSystemctl passes a systemctl request to the test's goroutine, which is the only one that starts and stops nodes.
func (m *machine) serveSystemctl(w http.ResponseWriter, r *http.Request) {
	verb, unit, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	request := systemctlRequest{verb, unit, make(chan error, 1)}
	select {
	case m.requests <- request:
	case <-r.Context().Done():
		return
	}
	select {
	case err := <-request.done:
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	case <-r.Context().Done():
	}
}

func (m *machine) systemctl(verb, unit string) error {
	if unit == operator.NameNodeService && m.hostedNameNode != nil {
		return m.controlNameNode(verb)
	}
	if unit == remedy.ZKFCUnit && m.hostedNameNode != nil {
		return m.controlZKFC(verb)
	}
	for _, j := range m.Journals {
		if verb == "restart" && unit == operator.JournalNodeService+"@"+j.RPC { // sent by the ssh stub
			return errors.Join(j.Stop(), j.Start(m.Ctx))
		}
	}
	if unit != operator.JournalNodeService {
		return fmt.Errorf("no unit %q", unit)
	}
	switch verb {
	case "to-gojn", "to-java":
		if err := m.node.Stop(); err != nil {
			return err
		}
		if m.whileDown != nil {
			m.whileDown()
		}
		m.runsGojn = verb == "to-gojn"
		return m.start()
	case "enable", "disable":
		m.enabled = verb == "enable"
		return nil
	case "stop":
		if !harness.IsRunning(m.node.Process) {
			return nil
		}
		return m.node.Stop()
	case "restart":
		return errors.Join(m.node.Stop(), m.start())
	case "start":
		if m.node.Process != nil && m.node.Running() {
			return nil
		}
		return m.start()
	default:
		return fmt.Errorf("systemctl %s: not known here", verb)
	}
}

// setUp runs a block that prepares a new host, whose node must then also start after a reboot.
func (m *machine) setUp(block string) {
	m.T.Helper()
	m.run(block)
	if !m.enabled {
		m.T.Errorf("the runbook's %s does not enable the service", block)
	}
}

// controlNameNode applies a systemctl verb to the machine's NameNode.
func (m *machine) controlNameNode(verb string) error {
	if verb == "stop" || verb == "restart" {
		if err := m.hostedNameNode.Stop(); err != nil {
			return err
		}
	}
	if verb == "start" || verb == "restart" {
		return m.hostedNameNode.Start(m.Ctx)
	}
	return nil
}

// controlZKFC starts or stops the ZKFC of the machine's NameNode.
func (m *machine) controlZKFC(verb string) error {
	i := slices.Index(m.AllNameNodes(), m.hostedNameNode)
	switch running := harness.IsRunning(m.Controllers[i]); {
	case verb == "start" && !running:
		return m.StartController(i)
	case verb == "stop" && running:
		return m.Controllers[i].Stop()
	}
	return nil
}

func (m *machine) start() error {
	if !m.runsGojn {
		m.node.Kind = hadoop.Java
		return m.node.Launch()
	}
	m.node.Kind = hadoop.Ours
	m.node.Use(filepath.Join(m.bin(), "journalnode"))
	return m.node.Start(m.Ctx)
}
