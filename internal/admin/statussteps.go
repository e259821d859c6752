package admin

import (
	"cmp"
	"path/filepath"
	"slices"

	"gojn/internal/cluster/quorum"
	"gojn/storage"
)

// The services of Hadoop's packages and of ours.
const (
	nodeUnit     = "hadoop-hdfs-journalnode"
	nameNodeUnit = "hadoop-hdfs-namenode"
)

const bootstrapStandby = "hdfs namenode -bootstrapStandby -force"

// Step is a command for an operator.
type Step struct {
	On      string `json:"on,omitempty"` // the machines; "": any
	Command string `json:"command"`
	Note    string `json:"note,omitempty"`
}

// stepsForNodes puts right the first kind of fault that nodes have.
func (v sight) stepsForNodes(s Status) []Step {
	if len(s.Nodes) == 0 {
		return nil
	}
	worst := slices.MinFunc(s.Nodes, func(a, b NodeStatus) int { return cmp.Compare(a.fault, b.fault) })
	var names []string
	for _, n := range s.those(func(n NodeStatus) bool { return n.fault == worst.fault }) {
		names = append(names, n.Address)
	}
	hosts := v.hosts(names)
	on, edits := list(hosts), filepath.Dir(v.dir)
	switch worst.fault {
	case notRunning:
		return []Step{{on, "systemctl start " + nodeUnit, "if it does not start, 'journalnode check' has the reason"}}
	case silent:
		return []Step{{on, "systemctl status " + nodeUnit, "is the machine up, and can its ports be reached?"}}
	case diskFails:
		return []Step{{on, "dmesg | tail", "thaw, mount or replace the disk of " + edits + "; a restart does not help"}}
	case diskFull:
		return []Step{{on, "df -h " + edits + "; df -i " + edits, "make room, but not among the edits"}}
	case unformatted:
		if len(names) == len(s.Nodes) {
			return []Step{{on, "df " + edits, "mount the disks. Only if the journal is new or lost for good: hdfs namenode -initializeSharedEdits"}}
		}
		return []Step{{on, "journalnode join --no-wait", "as the node's user, if the disk of " + edits + " is mounted"}}
	case filesPutIn:
		return v.stepsForPutIn(s, worst)
	case wrongFiles, wentBack:
		return v.repairStopped(hosts, "")
	case refusesWriter, otherFault:
		return []Step{{on, "journalnode check", "as the node's user; then correct what it names, and roll the edits"}}
	case promisedMore:
		return v.failover()
	case damagedOpen:
		if s.Dependable() >= s.Majority { // the next segment, or a recovery, leaves it behind
			return v.roll(s)
		}
		return v.repairFromNameNode(hosts)
	case damaged, lacksSegments:
		return []Step{{Command: "journalnode fsck --repair"}}
	case abstains:
		return v.stepsForVote(s, worst)
	case awaitsRoll:
		return v.roll(s)
	}
	return nil
}

// hosts are those of the nodes, or their addresses if the nodes share machines.
func (v sight) hosts(addresses []string) (hosts []string) {
	for _, n := range v.now.Nodes {
		switch {
		case !slices.Contains(addresses, n.Address):
		case v.now.Count(func(o Node) bool { return o.Peer.Host == n.Peer.Host }) > 1:
			hosts = append(hosts, n.Address)
		default:
			hosts = append(hosts, n.Peer.Host)
		}
	}
	return hosts
}

func (v sight) hostOf(n NameNode) string {
	if slices.ContainsFunc(v.nameNodes, func(o NameNode) bool { return o.Address != n.Address && o.Host() == n.Host() }) {
		return n.Address
	}
	return n.Host()
}

// repairStopped has fsck put a directory right. It asks the other nodes, so they are repaired one after the other.
func (v sight) repairStopped(hosts []string, flags string) []Step {
	on := list(hosts)
	if len(hosts) > 1 {
		on += ", in turn"
	}
	start := Step{On: on, Command: "systemctl start " + nodeUnit}
	if v.now.Count(func(n Node) bool { return n.Kind == Java }) > 0 {
		start.Note = "a directory that now counts as wiped needs gojn: Java's node would vote at once"
	}
	return []Step{{On: on, Command: "systemctl stop " + nodeUnit}, {On: on, Command: "journalnode fsck --repair " + flags + v.dir}, start}
}

// repairFromNameNode is repairStopped for edits that no node may have.
func (v sight) repairFromNameNode(hosts []string) []Step {
	steps := v.repairStopped(hosts, "--from NAME_DIR ")
	steps[1].Note = "NAME_DIR: a copy of dfs.namenode.name.dir of the last active NameNode"
	return steps
}

// helpFor is what helps a node that does not vote.
func (s Status) helpFor(n NodeStatus) quorum.Help {
	var others []quorum.Standing
	for _, o := range s.those(func(o NodeStatus) bool { return o.Address != n.Address }) {
		others = append(others, o.Standing())
	}
	return quorum.HelpFor(others)
}

// stepsForPutIn makes the files count, as they would on Java's node, only if no NameNode can do without this node: one of them may end
// before the last acknowledged edit.
func (v sight) stepsForPutIn(s Status, n NodeStatus) []Step {
	if s.helpFor(n) == quorum.RollEdits {
		return v.roll(s)
	}
	on := list(v.hosts([]string{n.Address}))
	match := putIn.FindStringSubmatch(n.Health.VoteError)
	rejected, epoch := match[1], match[2]
	if epoch != "" {
		return []Step{
			{On: on, Command: "systemctl stop " + nodeUnit},
			{on, "echo " + epoch + " > " + filepath.Join(v.dir, "current", "last-writer-epoch"),
				"if the copy has not replaced the newest segment; otherwise remove gojn.refused beside that file"},
			{On: on, Command: "systemctl start " + nodeUnit},
		}
	}
	if rejected == "" {
		return []Step{{on, "systemctl restart " + nodeUnit, "the files that were put in count from then on; first remove any that must not"}}
	}
	file := filepath.Join(v.dir, "current", rejected)
	return []Step{
		{On: on, Command: "systemctl stop " + nodeUnit},
		{on, "mv " + file + storage.SuffixRejected + " " + file, "if it came with the epochs; otherwise move it out of the directory"},
		{On: on, Command: "systemctl start " + nodeUnit},
	}
}

func (v sight) stepsForVote(s Status, n NodeStatus) []Step {
	help := s.helpFor(n)
	if help == quorum.RollEdits {
		return v.roll(s)
	}
	steps := v.repairStopped(v.hosts([]string{n.Address}), "")
	if help == quorum.AllowVote && v.now.Count(func(o Node) bool { return !o.Votes && o.Segment > 0 }) == 0 { // they have only joined
		steps[1].Command, steps[1].Note = "journalnode allow-vote --reason 'lost disks' "+s.Journal, "as the node's user, and on no other node"
	}
	return steps
}

// roll has no step if the NameNode cannot: one that becomes active starts a segment too.
func (v sight) roll(s Status) []Step {
	switch active := inState(v.nameNodes, NameNodeActive); {
	case s.MayRoll() == nil:
		return []Step{{Command: "hdfs dfsadmin" + v.fileSystem() + " -rollEdits"}}
	case noneActive(v.nameNodes):
		return nil
	case len(active) > 0:
		return []Step{{v.hostOf(active[0]), "systemctl restart " + nameNodeUnit, "it has no majority for a roll. No edit is lost"}}
	}
	return []Step{{"a NameNode", "systemctl restart " + nameNodeUnit, "one that becomes active takes all nodes in. No edit is lost"}}
}

// fileSystem is the option of dfsadmin that names the journal's nameservice, which need not be that of fs.defaultFS.
func (v sight) fileSystem() string {
	if len(v.nameNodes) == 0 || v.nameNodes[0].ID == "" {
		return ""
	}
	return " -fs hdfs://" + v.nameNodes[0].Nameservice
}

func (v sight) failover() []Step {
	const note = "a roll does not help"
	active, standbys := inState(v.nameNodes, NameNodeActive), inState(v.nameNodes, NameNodeStandby)
	switch {
	case len(active) == 0:
		return []Step{{Command: "hdfs haadmin -failover ACTIVE STANDBY", Note: note}}
	case len(standbys) == 0:
		return []Step{{v.hostOf(active[0]), "systemctl restart " + nameNodeUnit, "or start a standby and fail over; " + note}}
	}
	return []Step{{Command: "hdfs haadmin -ns " + active[0].Nameservice + " -failover " + active[0].ID + " " + standbys[0].ID, Note: note}}
}

func (v sight) startNameNodes(all []NameNode) []Step {
	var hosts []string
	for _, n := range all {
		hosts = append(hosts, v.hostOf(n))
	}
	return []Step{{list(hosts), "systemctl start " + nameNodeUnit, "if it stops again, look its error up in troubleshooting.md"}}
}
