package change

import (
	"fmt"
	"maps"
	"slices"

	"gojn/internal/base/shell"
	"gojn/jnserver/peers"
)

// This file has the steps that read and write the site files. The command sees only its own host's files, so a step has to compare the
// others'.

// writeFiles opens the gate, or completes the files if a NameNode has already started with the next list. The nodes' files come first,
// because a node that loses its disk must ask all nodes that may have fenced a NameNode.
func (g guide) writeFiles() Advice {
	if g.next.equals(g.facts.Files) {
		return Advice{}
	}
	advice := because("the next list is %s. Pause Puppet, or any tool that restarts a daemon when its file changes. Restart nothing, "+
		"and change the file of this host last, because this command then assumes that all have changed", names(g.next))
	for _, other := range g.all() {
		for _, node := range without(other.voters(g.next), g.current) {
			advice = advice.then(onNameNodes(other.NameNodes, reach(node))...)
		}
	}
	advice = advice.then(g.compareFiles(g.facts.Files, g.next)...)
	nodes := g.next.where(func(node peers.Peer) bool { return !g.Lost.has(node) && (g.To.has(node) || g.Nodes[node].Reachable) })
	advice = advice.then(onNodes(nodes, g.setList(g.next))...)
	for _, other := range g.all() {
		advice = advice.then(onNameNodes(other.NameNodes, g.setList(g.next))...)
	}
	return advice
}

// compareFiles returns the step of compareFile for each NameNode of each journal.
func (g guide) compareFiles(lists ...List) (steps []Step) {
	for _, other := range g.all() {
		steps = append(steps, onNameNodes(other.NameNodes, other.compareFile(lists...))...)
	}
	return steps
}

// compareFile returns a step that fails unless the site files of a NameNode's host have one of the lists. Its message asks for the first.
func (g guide) compareFile(lists ...List) Step {
	var patterns string
	for _, list := range lists {
		patterns += " -e " + shell.Quote(g.uriOf(list))
	}
	// Some distributions' hdfs ignores HADOOP_CONF_DIR.
	read := `hdfs ${HADOOP_CONF_DIR:+--config "$HADOOP_CONF_DIR"} getconf -confKey ` + shell.Quote(g.Keys[0])
	return guard(read+" | grep -xF"+patterns, fmt.Sprintf("first set %s to %s on this host", g.Keys[0], g.uriOf(lists[0])))
}

// ifFilesMatch returns the steps that run a command on a NameNode's host, provided that no NameNode would restart with another list than
// this host's.
func (g guide) ifFilesMatch(command string, on ...NameNode) []Step {
	compare := g.compareFile(g.facts.Files)
	others := g.nameNodesThat(func(n NameNode) bool {
		return !slices.ContainsFunc(on, func(chosen NameNode) bool { return chosen.Address == n.Address })
	})
	return append(onNameNodes(others, compare), onNameNodes(on, Step{Command: chain(compare.Command, command)})...)
}

// uriOf spells a list as the site files do, if they have it.
func (g guide) uriOf(list List) string {
	if list.equals(g.facts.Files) {
		return g.URI
	}
	return g.uri(list, g.ID)
}

// keysFor returns the keys that give this journal a list, with their values.
func (g guide) keysFor(list List) map[string]string {
	keys := map[string]string{}
	for _, key := range g.Keys {
		keys[key] = g.uriOf(list)
	}
	return keys
}

// setList returns the step that writes a list for all journals.
func (g guide) setList(list List) Step {
	step := Step{Set: map[string]string{}}
	for _, other := range g.all() {
		maps.Copy(step.Set, other.keysFor(list))
	}
	return step
}

// defines returns the options that set the keys for a command.
func defines(keys map[string]string) (options string) {
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		options += " -D " + shell.Quote(key+"="+keys[key])
	}
	return options
}
