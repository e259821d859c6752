package change

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin/remedy"
	"gojn/internal/base/shell"
	"gojn/jnserver/peers"
)

// Advice is what the operator should do next. Unless it is Done, the operator follows it and asks again.
type Advice struct {
	Done bool `json:"done"`
	// Journal is the journal that needs the advice, and Reason says why.
	Journal string `json:"jid,omitempty"`
	Reason  string `json:"reason"`
	// Next lists steps to run in order, until one fails. If there are no steps and no Question, the operator only has to wait.
	Next     []Step           `json:"next"`
	Question *remedy.Question `json:"question,omitempty"`
	// Verify, if not nil, has the nodes whose segments the caller must read before it sets Journal.Verified and asks again.
	Verify List `json:"-"`
}

// A Role is the kind of daemon that a step concerns. The steps for a ZKFC have the role of its NameNode.
type Role string

// The roles.
const (
	JournalNodeRole Role = "journalnode"
	NameNodeRole    Role = "namenode"
)

// A Step is either a shell command or a change of the site files, on one daemon's host.
type Step struct {
	Role Role   `json:"role"`
	Host string `json:"host"`
	// Address is the daemon's RPC address, which tells apart the daemons of one host.
	Address string `json:"address"`
	Command string `json:"command,omitempty"`
	// Set has the keys to change in hdfs-site.xml, with their new values.
	Set map[string]string `json:"set,omitempty"`
	// Repeat is set if the command fails until a daemon is ready, and must be repeated until it succeeds.
	Repeat bool   `json:"repeat,omitempty"`
	Note   string `json:"note,omitempty"`
	// sharesHost is set if the host has another daemon of the same role.
	sharesHost bool
}

// Lines formats the advice for a terminal, as the command status does.
func (a Advice) Lines() []string {
	printed := remedy.Advice{Question: a.Question}
	for rest := a.Next; len(rest) > 0; {
		count := 1
		for count < len(rest) && rest[count].Command == rest[0].Command && maps.Equal(rest[count].Set, rest[0].Set) {
			count++
		}
		step := remedy.Step{On: hostsOf(rest[:count]), Command: rest[0].Command, Note: rest[0].Note}
		if step.Command != "" {
			printed.Next = append(printed.Next, step)
		}
		for _, key := range slices.Sorted(maps.Keys(rest[0].Set)) {
			printed.Next = append(printed.Next,
				remedy.Step{On: step.On, Command: fmt.Sprintf("# In hdfs-site.xml, set %s to %s", key, rest[0].Set[key])})
		}
		rest = rest[count:]
	}
	lines := printed.Lines()
	if len(lines) == 0 && !a.Done {
		return []string{"next: wait"}
	}
	return lines
}

func hostsOf(steps []Step) string {
	var hosts []string
	for _, s := range steps {
		name := s.Host
		if s.sharesHost {
			name = s.Address
		}
		if !slices.Contains(hosts, name) {
			hosts = append(hosts, name)
		}
	}
	return english.WordSeries(hosts, "and")
}

// markSharedHosts sets Step.sharesHost.
func (g guide) markSharedHosts(steps []Step) {
	daemons := onNodes(g.All, Step{})
	for _, j := range g.facts.Journals {
		daemons = append(daemons, onNameNodes(j.NameNodes, Step{})...)
	}
	for i, s := range steps {
		isNeighbor := func(o Step) bool { return o.Host == s.Host && o.Role == s.Role && o.Address != s.Address }
		steps[i].sharesHost = slices.ContainsFunc(daemons, isNeighbor)
	}
}

// because returns advice with a reason. Without steps or a question, it means that the operator has to wait.
func because(format string, args ...any) Advice {
	return Advice{Reason: fmt.Sprintf(format, args...), Next: []Step{}}
}

func (a Advice) then(steps ...Step) Advice {
	a.Next = append(a.Next, steps...)
	return a
}

// ask adds a question, whose text must name a way to continue.
func (a Advice) ask(format string, args ...any) Advice {
	a.Question = &remedy.Question{Text: fmt.Sprintf(format, args...), Section: remedy.ChangeNodes}
	return a
}

// onNodes returns a copy of the step for each node.
func onNodes(nodes []peers.Peer, step Step) []Step {
	var steps []Step
	for _, n := range nodes {
		step.Role, step.Host, step.Address = JournalNodeRole, n.Host, n.String()
		steps = append(steps, step)
	}
	return steps
}

// onNameNodes returns a copy of the step for each NameNode.
func onNameNodes(nameNodes []NameNode, step Step) []Step {
	var steps []Step
	for _, n := range nameNodes {
		step.Role, step.Host, step.Address = NameNodeRole, n.Host(), n.Address
		steps = append(steps, step)
	}
	return steps
}

func (n NameNode) run(step Step) Step { return onNameNodes([]NameNode{n}, step)[0] }

func nameNodeNames(nameNodes []NameNode) string {
	var all []string
	for _, n := range nameNodes {
		all = append(all, n.Name())
	}
	return english.WordSeries(all, "and")
}

// guard returns a step that fails with the message unless the command succeeds.
func guard(command, message string) Step {
	return Step{Command: "{ " + command + " || { echo " + shell.Quote(message) + " >&2; false; }; }"}
}

// connect returns a command that fails unless a port accepts a connection.
func connect(host string, port any) string {
	return "timeout 10 bash -c " + shell.Quote(fmt.Sprintf(": </dev/tcp/%s/%v", host, port))
}

// reach returns a step that fails unless its host can connect to the node.
func reach(node peers.Peer) Step {
	return guard(connect(node.Host, node.Port), fmt.Sprintf("first open the firewall of %s to this host", node))
}

// chain joins commands so that each runs only if the previous one has succeeded.
func chain(commands ...string) string { return strings.Join(commands, " && ") }
