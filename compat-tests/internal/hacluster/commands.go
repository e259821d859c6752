package hacluster

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// AllowVote runs allow-vote --accept-loss for the stopped node j, so that it takes part in failovers regardless of its
// peers' state.
func (p *Pair) AllowVote(j *hadoop.JournalNode) {
	p.T.Helper()
	cmd := exec.CommandContext(p.Ctx, harness.Binary(p.T), "allow-vote", "--config", j.ConfDir(), "--accept-loss", "--zkfcs-stopped",
		"--reason", "the third node is new as well", hadoop.JournalID)
	if output, err := cmd.CombinedOutput(); err != nil {
		p.T.Fatalf("%v: %s", err, output)
	}
}

// RunScript runs a shell script in the site's directory and returns its standard output. The script has journalnode and
// hdfs in its PATH and uses the site files of n.
func (p *Pair) RunScript(n *hadoop.NameNode, script string) string {
	p.T.Helper()
	bin := p.T.TempDir()
	check(p.T, p.WriteHDFS(bin))
	check(p.T, os.Symlink(harness.Binary(p.T), filepath.Join(bin, "journalnode")))
	out := filepath.Join(bin, "out")
	shell := must(p.Shell("typed", p.Dir, "{\n"+script+"\n} | tee "+out,
		"PATH="+bin+":"+os.Getenv("PATH"), "HADOOP_CONF_DIR="+filepath.Join(p.Dir, n.ID, "conf")))(p.T)
	must(shell.Result(p.Ctx))(p.T)
	return string(must(os.ReadFile(out))(p.T))
}

// URLFlags returns the --url flags that tell a command where the nodes serve HTTP.
func (p *Pair) URLFlags() (flags string) {
	for _, j := range p.Journals {
		flags += " --url http://" + j.HTTP
	}
	return flags
}

// AwaitQuorum waits until /in-quorum returns the wanted result and reason. If yes is false, any positive result fails
// the test, because it would let a rolling restart proceed.
func (p *Pair) AwaitQuorum(j *hadoop.JournalNode, yes bool, reason string) {
	p.T.Helper()
	var last string
	for end := time.Now().Add(time.Minute); time.Now().Before(end) && p.Ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		answer := p.inQuorum(j)
		if last = answer.Reason; answer.InQuorum == yes && strings.Contains(last, reason) {
			return
		}
		if answer.InQuorum && !yes {
			p.T.Fatalf("%s is in the quorum of an idle NameNode that has left it out: %s", j.Name, last)
		}
	}
	p.T.Fatalf("/in-quorum of %s: %q, want %q", j.Name, last, reason)
}

type quorumAnswer struct {
	InQuorum bool
	Reason   string
}

func (p *Pair) inQuorum(j *hadoop.JournalNode) quorumAnswer {
	p.T.Helper()
	req := must(http.NewRequestWithContext(p.Ctx, http.MethodGet, "http://"+j.HTTP+"/in-quorum", nil))(p.T)
	resp, err := http.DefaultClient.Do(req)
	check(p.T, err)
	defer resp.Body.Close()
	var answer quorumAnswer
	check(p.T, json.NewDecoder(resp.Body).Decode(&answer))
	if answer.InQuorum != (resp.StatusCode == http.StatusOK) {
		p.T.Errorf("%s: %+v", resp.Status, answer)
	}
	return answer
}
