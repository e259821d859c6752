package simtests

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"sync"

	"gojn/internal/admin/fsck"
	"gojn/sim-tests/history"
)

// hearsay is what the operator has read anywhere but in the output of status.
type hearsay struct {
	// credulous is set if the operator acts on these texts at all.
	credulous bool

	heardMu sync.Mutex
	heard   []heardText
}

// A heardText is a text that gojn has shown about a node.
type heardText struct {
	node *node
	text string
	// retry, if not nil, runs the command that has printed the text again, with --accept-loss.
	retry func()
}

// instructions maps the phrases that the operator takes as an order to what the operator then does. The operator believes
// that any condition around a phrase applies.
var instructions = []struct {
	phrase *regexp.Regexp
	follow func(*outage, heardText)
}{
	{regexp.MustCompile(`journalnode allow-vote -`), func(o *outage, t heardText) { _ = o.runAllowVote(t.node, false) }},
	{regexp.MustCompile(`add --accept-loss|--accept-loss gives up`), func(_ *outage, t heardText) {
		if t.retry != nil {
			t.retry()
		}
	}},
	{regexp.MustCompile(`(?i)start (a|all nodes and a) NameNode`), func(o *outage, _ heardText) { o.startAnyNameNode() }},
	{regexp.MustCompile(`Start it again`), func(o *outage, _ heardText) {
		if o.aborted != nil {
			o.controlNameNode(o.aborted.id, "start")
		}
	}},
	{regexp.MustCompile(`Stop the ZKFC`), func(o *outage, _ heardText) { o.stopZKFCs() }},
	{regexp.MustCompile(`journalnode fsck --repair [^']`), func(o *outage, t heardText) {
		o.repairWhileStopped(t.node, fsck.Repair{WentBack: strings.Contains(t.text, "--went-back")})
	}},
	{regexp.MustCompile(`journalnode join`), func(o *outage, t heardText) { _ = o.runJoin(t.node) }},
}

var prohibition = regexp.MustCompile(`(?i)do not start a NameNode`)

// beginListening decides whether this operator trusts other texts than those of status, and collects the nodes' warnings.
func (o *outage) beginListening() {
	o.credulous = o.random.IntN(4) > 0
	o.overhear = func(host int, text string) {
		if host < o.size {
			o.hear(o.nodes[host], text)
		}
	}
}

func (o *outage) hear(n *node, texts ...string) {
	for _, text := range texts {
		o.hearWithRetry(n, text, nil)
	}
}

func (o *outage) hearWithRetry(n *node, text string, retry func()) {
	o.heardMu.Lock()
	defer o.heardMu.Unlock()
	o.heard = append(o.heard, heardText{n, prohibition.ReplaceAllString(text, ""), retry})
}

// followHearsay makes the operator look around, and follow up to three instructions from what gojn has shown since the last
// run of status.
func (o *outage) followHearsay() {
	for i := 0; i < 3 && o.credulous && o.random.IntN(3) > 0 && !o.failed(); i++ {
		o.lookAround()
		o.heardMu.Lock()
		heard := o.heard
		o.heard = nil
		o.heardMu.Unlock()
		var choices []func()
		for _, instruction := range instructions {
			matching := slices.DeleteFunc(slices.Clone(heard), func(t heardText) bool { return !instruction.phrase.MatchString(t.text) })
			if len(matching) == 0 {
				continue
			}
			t := matching[o.random.IntN(len(matching))]
			choices = append(choices, func() {
				at := instruction.phrase.FindStringIndex(t.text)
				o.count("outage: follows " + instruction.phrase.String())
				o.follows(history.Host(t.node.id) + ": " + t.text[max(at[0]-80, 0):min(at[1]+80, len(t.text))])
				instruction.follow(o, t)
			})
		}
		if len(choices) > 0 {
			choices[o.random.IntN(len(choices))]()
			o.letDaemonsAct()
		}
	}
}

// lookAround reads one node's /health, /in-quorum and page, or runs fsck.
func (o *outage) lookAround() {
	id := o.random.IntN(o.size + 1)
	if id < o.size {
		for _, page := range []string{"/health", "/in-quorum", "/"} {
			body, _ := get(o.ctx, o.operator, id, page)
			o.hear(o.nodes[id], html.UnescapeString(string(body)))
		}
		return
	}
	c, err := o.openCluster(nil)
	if err != nil {
		return
	}
	report, _ := fsck.Nodes(o.ctx, c, c.Journals[0], 0, func(int, int) {}) // After an error there are no findings.
	for _, f := range report.Findings {
		if host := hostsIn(f.Where)[0]; host < o.size {
			o.hear(o.nodes[host], f.Next)
		}
	}
}
