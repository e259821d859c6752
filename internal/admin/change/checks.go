package change

import (
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
)

// This file has the stages that look for faults which are no part of a change.

// checkEdits defers to status if edits are in danger, in this journal or in one that shares its nodes.
func (g guide) checkEdits() Advice {
	if d := g.diagnosis(); d.EndangersEdits() {
		return g.deferToStatus(d.Causes[0])
	}
	for _, d := range g.facts.Others {
		if d.EndangersEdits() {
			return deferTo("journalnode status", "journal "+d.Journal+" shares these nodes: "+d.Causes[0])
		}
	}
	if unlisted := g.facts.Unlisted; len(unlisted) > 0 {
		return because("the nodes also serve %s, which the site files do not list", strings.Join(unlisted, " and ")).
			ask("Is that journal in use? If so, add its nameservice to the site files of this host. If not, run 'journalnode retire' for it.")
	}
	return Advice{}
}

// deferToStatus leaves a fault to status, which must judge the journal by the list that is in use.
func (g guide) deferToStatus(reason string) Advice {
	command := "journalnode status"
	if list := g.listInUse(); list != g.Files {
		for _, key := range g.Keys {
			command += " -D " + shell.Quote(key+"="+g.uriOf(list))
		}
	}
	return deferTo(command, reason)
}

func deferTo(command, reason string) Advice {
	return because("%s", reason).ask("Has a failover or a restart just happened? If so, run this command again. "+
		"Otherwise first resolve this fault with %s, but leave stopped what the change has stopped.", shell.Cite(command))
}

// checkNameNodes makes sure that each NameNode is known to be down, or to run with one of the two lists.
func (g guide) checkNameNodes() Advice {
	if len(g.NameNodes)-len(g.nameNodesIn(admin.NameNodeObserver)) < 2 {
		return because("the change needs a failover, but the site files name no standby NameNode for this journal").
			ask("Does this host have the NameNodes' site files? Specify them with --config, or add a standby first.")
	}
	if active := g.nameNodesIn(admin.NameNodeActive); len(active) > 1 {
		return g.deferToStatus("NameNodes " + nameNodeNames(active) + " are active at once")
	}
	for _, n := range g.NameNodes {
		switch {
		case n.State == admin.NameNodeDown:
		case n.State == admin.NameNodeStarting:
			return because("NameNode %s is loading its namespace", n.Name())
		case !n.HasReported() || n.List == UnknownList:
			return because("the state and the list of NameNode %s are not known: %s", n.Name(), n.Error).
				ask("Is it busy? If so, run this command again. Otherwise run it as a user and on a host that may read %s/jmx and /conf. "+
					"If the NameNode is gone for good, remove it from dfs.ha.namenodes.%s.", n.URL, n.Nameservice)
		case n.List == OtherList:
			return because("NameNode %s runs with neither the old nor the new list", n.Name()).
				ask("Are --from and --to right? If an earlier change is unfinished, finish that one first. %s/conf shows the list.", n.URL)
		}
	}
	if g.Upgrading && !g.allHave(NewList) {
		return because("an HDFS upgrade is not finalized, and a rollback needs the nodes that it began with").
			ask("Is the upgrade to be kept? Finalize it or roll it back, then run this command again.")
	}
	return Advice{}
}

// checkNodes makes sure that the staying nodes can be examined, and that each leaving node is known to run or to be stopped.
func (g guide) checkNodes() Advice {
	for _, peer := range g.Staying {
		switch n := g.node(peer); {
		case n.Error != "" && !n.TwoInProgress, !n.Formatted:
			return g.deferToStatus(n.Address + " stays, but " + n.Problems[0])
		case !n.Listed && !n.TwoInProgress && len(g.Leaving) > 0:
			return because("%s: %v", peer, admin.ErrNotListed).
				ask("Can you run this command as root on a JournalNode's host? With Hadoop 2.x, first switch that node to gojn.")
		}
	}
	for _, peer := range without(g.Leaving, g.stopped()) {
		if n := g.node(peer); !n.Reachable {
			return because("%s does not respond, so it may still serve a NameNode: %s", peer, n.Error).
				ask("Is its machine lost, and sure not to start that node again? If so, add '--lost %s' to this command. "+
					"Otherwise make the node reachable from here.", peer)
		}
	}
	return Advice{}
}

// expectedCauses are the findings that a change brings about, or that a later stage resolves.
var expectedCauses = []diagnose.Cause{diagnose.UndependableNodes, diagnose.DegradedNodes, diagnose.ScarceSegment, diagnose.OtherList,
	diagnose.NoActive, diagnose.NoStandby}

// checkFindings defers to status for all other findings.
func (g guide) checkFindings() Advice {
	d := g.diagnosis()
	for _, f := range d.Findings {
		switch {
		case slices.Contains(expectedCauses, f.Cause):
		case f.Text == "":
			return g.deferToStatus(f.Nodes[0].Address + " " + f.Nodes[0].Problems[0])
		default:
			return g.deferToStatus(f.Text)
		}
	}
	if diagnosed := d.NameNodesIn(admin.NameNodeActive); admin.Names(diagnosed) != nameNodeNames(g.nameNodesIn(admin.NameNodeActive)) {
		return because("the active NameNode has just changed")
	}
	return Advice{}
}
