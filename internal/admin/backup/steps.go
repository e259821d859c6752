package backup

import (
	"fmt"
	"path"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/shell"
)

// Step is commands for the HDFS user's bash that follow a restore. No command needs a variable of another, and each is safe after
// one that has failed: a terminal runs all that is pasted.
type Step struct {
	Where    string   `json:"where"`
	What     string   `json:"what"`
	Commands []string `json:"commands"`
}

// script makes the steps of one restore.
type script struct {
	Origin
	journal  string
	editsDir string // of the JournalNodes, for one that has no hdfs command to ask
	restored string
	use      JournalUse
	now      time.Time
}

// steps leads from a restored directory to a running cluster, and deletes nothing.
//
// Unless the journal is kept DataNodes must restart: they obey no NameNode that claims to be active with a lower txid than an earlier
// one (BPOfferService.updateActorStatesFromHeartbeat).
func (s script) steps() (list []Step) {
	const journalNodes, dataNodes = "each JournalNode", "each DataNode"
	add := func(when bool, where, what string, commands ...string) {
		if when {
			list = append(list, Step{where, what, commands})
		}
	}
	first, fs, back := fmt.Sprintf("%s (%s)", s.ID, s.Host), shell.Quote("hdfs://"+s.Nameservice), s.use != JournalKept
	leave := "forceExit" // leave is refused if there are blocks from after the point
	if !compat.SafeModeForceExit.In(compat.VersionOf(s.Release)) {
		leave = "leave"
	}
	add(s.use == JournalUnknown, journalNodes, "make sure that it has no journal", s.findJournal()+
		`; test ! -e "$dir/current/VERSION" || { echo "$dir has a journal: start the JournalNodes and restore again"; false; }`)
	add(back, dataNodes, "stop it", s.daemon("stop datanode"))
	add(s.AutomaticFailover, "each NameNode with a failover controller", "stop the ZKFC", s.daemon("stop zkfc"))
	add(true, "each NameNode", "stop it", s.daemon("stop namenode"))
	// A node that starts while another still has the old journal may copy that (dfs.journalnode.enable.sync.format).
	add(s.use == JournalUnknown, journalNodes, "stop it", s.daemon("stop journalnode"))
	add(s.use == JournalReplaced, journalNodes, "stop it, and move the journal aside", s.daemon("stop journalnode"), s.moveJournal())
	add(back, journalNodes, "start it, once that is done on all", s.daemon("start journalnode"))
	what := "move its directories aside and install the new one, which must be on this machine"
	if back {
		what += "; then initialize the shared edits"
	}
	add(true, first, what, s.install()...)
	add(true, "each other NameNode", "once "+s.ID+" has started, move its directories aside and copy the fsimage",
		s.bootstrap()+" && "+s.daemon("start namenode"))
	add(s.AutomaticFailover, "each NameNode with a failover controller", "start the ZKFC", s.daemon("start zkfc"))
	// An observer refuses, and the image may be an observer's.
	add(!s.AutomaticFailover, first, "transition the first NameNode that is not an observer to active",
		fmt.Sprintf(`for id in $(hdfs getconf -confKey %s | tr , ' '); do hdfs haadmin -ns %s -transitionToActive "$id" && break; done`,
			shell.Quote("dfs.ha.namenodes."+s.Nameservice), shell.Quote(s.Nameservice)))
	add(back, dataNodes, "start it; from here on newer blocks may be deleted", s.daemon("start datanode"))
	add(back, first, "when all DataNodes have reported, leave safe mode and list the files with missing blocks",
		fmt.Sprintf("hdfs dfsadmin -fs %s -safemode %s", fs, leave), "hdfs fsck "+fs+"/")
	add(!back, first, "when all DataNodes have reported, check the files", "hdfs fsck "+fs+"/")
	return list
}

func (s script) daemon(what string) string {
	if !compat.DaemonOption.In(compat.VersionOf(s.Release)) {
		return "hadoop-daemon.sh " + what
	}
	return "hdfs --daemon " + what
}

// aside is the new name of current/. It stays in its directory: that may be a mount point, and a node takes its siblings for journals.
func (s script) aside() string { return "before-restore-" + s.now.UTC().Format("20060102-150405") }

// findJournal sets dir by the machine's own site files.
func (s script) findJournal() string {
	const key = "dfs.journalnode.edits.dir"
	return fmt.Sprintf("dir=$({ hdfs getconf -confKey %s || hdfs getconf -confKey %s || printf %%s %s; } 2>/dev/null)/%s",
		shell.Quote(key+"."+s.Nameservice), key, shell.Quote(s.editsDir), shell.Quote(s.journal))
}

// moveJournal does nothing the second time, also on a new disk. Java's node does not open previous/ without current/.
func (s script) moveJournal() string {
	return s.findJournal() + fmt.Sprintf(`; test -e %[1]s || { mkdir -p "$dir/current" && `+
		`{ test ! -e "$dir/previous" || mv -T "$dir/previous" %[1]s.previous; } && mv -T "$dir/current" %[1]s; }`, `"$dir/`+s.aside()+`"`)
}

// install does nothing the second time. Without -force -initializeSharedEdits refuses a journal that was not moved.
func (s script) install() (commands []string) {
	from, home := shell.Quote(path.Join(s.restored, "current")), s.restored
	var ready string
	for _, dir := range s.Dirs {
		if path.Clean(dir) == s.restored {
			continue
		}
		current, aside := shell.Quote(path.Join(dir, "current")), shell.Quote(path.Join(dir, s.aside()))
		commands = append(commands,
			fmt.Sprintf("test -e %s || { test -d %s && mkdir -p %s && mv -T %[3]s %[1]s; }", aside, from, current),
			fmt.Sprintf("test -e %s || { cp -rT %s %[1]s.new && sync && mv -T %[1]s.new %[1]s; }", current, from))
		ready, home = ready+fmt.Sprintf("test -e %s && test -e %s && ", aside, current), dir
	}
	if s.use != JournalKept {
		filled := shell.Quote(path.Join(home, s.aside()+".journal-filled"))
		commands = append(commands, fmt.Sprintf("test -e %s || { %shdfs namenode -initializeSharedEdits -nonInteractive && touch %[1]s; }", filled, ready))
		ready = "test -e " + filled + " && "
	}
	return append(commands, ready+s.daemon("start namenode"))
}

// bootstrap moves aside all that -bootstrapStandby formats, each time. The backup knows only the directories of the image's NameNode,
// so it reads the keys as NameNode.initializeGenericKeys does. A machine that does not name its NameNode runs only one.
func (s script) bootstrap() string {
	return s.daemon("stop namenode") + `; (ns=` + shell.Quote(s.Nameservice) + `; ` +
		`conf() { for key; do hdfs getconf -confKey "$key" 2>/dev/null && return; done; }; ` +
		`dirs=$(for id in $(conf dfs.ha.namenode.id "dfs.ha.namenodes.$ns" | tr , ' '); do ` +
		`for k in dfs.namenode.{name,edits}.dir; do conf "$k.$ns.$id" "$k.$ns" $k || exit; done; done) && test -n "$dirs" && ` +
		`tr , '\n' <<<"$dirs" | while read -r dir; do [[ $dir != file:* ]] || dir=$(printf %b "$(sed 's/^file://; s/%/\\x/g' <<<"$dir")"); ` +
		`test ! -e "$dir/current" || mv -T "$dir/current" "$(mktemp -d "$dir/` + s.aside() + `.XXX")" || exit; done) && ` +
		`hdfs namenode -bootstrapStandby -force`
}
