package restore

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin/backup"
	"gojn/internal/base/compat"
	"gojn/internal/base/shell"
)

// A Step is a group of bash commands that the operator runs after a restore, as root or as the daemon's user. A person runs it by its
// number, with the script.
type Step struct {
	Where string `json:"where"`
	What  string `json:"what"`
	// Commands are for programs. Each is one line, needs neither the script nor a variable or function of another command, and is safe to
	// run after an earlier one has failed.
	Commands []string `json:"commands"`

	body      string // the commands, as the body of a function
	hostCheck string // the function of script.sh that fails on a host that the step is not for
}

// A hostGroup names the hosts that a step is for.
type hostGroup struct{ text, check string }

// A Daemon is the name of an HDFS daemon in Hadoop's scripts and in its systemd unit.
type Daemon string

const (
	journalNodeDaemon Daemon = "journalnode"
	nameNodeDaemon    Daemon = "namenode"
	zkfcDaemon        Daemon = "zkfc"
	dataNodeDaemon    Daemon = "datanode"
)

// ParseDaemons parses "all" or a comma-separated list of daemons, which may be empty.
func ParseDaemons(text string) ([]Daemon, error) {
	all := []Daemon{journalNodeDaemon, nameNodeDaemon, zkfcDaemon, dataNodeDaemon}
	if strings.EqualFold(text, "all") {
		return all, nil
	}
	var list []Daemon
	for name := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		daemon := Daemon(strings.ToLower(name))
		if !slices.Contains(all, daemon) {
			return nil, fmt.Errorf("%q is not a daemon: specify all, or some of journalnode,namenode,zkfc,datanode", name)
		}
		list = append(list, daemon)
	}
	return list, nil
}

// A restoreScript generates the steps that the operator performs after a restore. They call the functions in
// functions.sh.
type restoreScript struct {
	backup.Origin
	journal     string
	editsDir    string // the JournalNodes' edits directory, used if hdfs getconf fails
	restoredDir string
	use         JournalUse
	now         time.Time
	inScript    bool     // set if the commands may also call the functions of script.sh
	systemd     []Daemon // Hadoop's scripts start and stop the other daemons
}

// UseSystemd makes the plan's steps start and stop the given daemons with systemctl, instead of Hadoop's scripts.
func (p *Plan) UseSystemd(daemons []Daemon) {
	p.script.systemd = daemons
	p.Steps = p.script.steps()
}

// steps returns the steps that bring up the cluster from the restored directory. They delete none of the cluster's files.
//
// Unless the journal is kept, the DataNodes must be restarted, because they ignore a NameNode that claims to be active
// with a lower txid than the previous active one (BPOfferService.updateActorStatesFromHeartbeat).
func (s restoreScript) steps() (list []Step) {
	first := hostGroup{fmt.Sprintf("%s (%s)", s.ID, s.Host), "on_first_namenode"}
	others := hostGroup{"each other NameNode", "on_other_namenode"}
	nameNodes := hostGroup{"each NameNode", "on_namenode"}
	controllers := hostGroup{"each NameNode with a failover controller", "on_namenode"}
	journalNodes := hostGroup{"each JournalNode", "on_journalnode"}
	dataNodes := hostGroup{"each DataNode", "on_datanode"}
	backupHost := hostGroup{"the host that runs gojn-backup", "on_any_host"}
	add := func(when bool, where hostGroup, what string, commands ...string) {
		if when {
			list = append(list, newStep(where, what, commands))
		}
	}
	fs := shell.Quote("hdfs://" + s.Nameservice)
	rewinds := s.use != JournalKept
	leave := "forceExit" // "leave" is refused if there are blocks newer than the restore point
	if !compat.SafeModeForceExit.In(compat.VersionOf(s.Release)) {
		leave = "leave"
	}
	add(true, first, "check that the restored directory is on this machine, and note which DataNodes exist",
		chained(s.guard(), call("require_restored", s.restoredDir), call("note_datanodes", s.restoredDir)+" "+fs))
	add(s.use == JournalUnknown, journalNodes, "check that the node has no journal", chained(s.choose(journalNodeDaemon),
		`{ test ! -e "${dirs[0]}/current/VERSION" || fail "${dirs[0]} has a journal: start the JournalNodes and restore again"; }`))
	add(rewinds, dataNodes, "stop it", s.stop(dataNodeDaemon))
	add(s.AutomaticFailover, controllers, "stop the ZKFC", chained(s.guard(), s.controlOnly("stop", zkfcDaemon)))
	add(true, nameNodes, "stop it", s.stop(nameNodeDaemon))
	// Stop all JournalNodes before starting any. Otherwise a restarted node could copy the old journal from another
	// node (dfs.journalnode.enable.sync.format).
	add(s.use == JournalUnknown, journalNodes, "stop it", s.stop(journalNodeDaemon))
	// The step also moves previous/, because the Java JournalNode cannot open a journal that has previous/ but no current/.
	add(s.use == JournalReplaced, journalNodes, "stop the JournalNode, and move the journal aside",
		chained(s.stop(journalNodeDaemon), call("move_journal_once", s.movedAsideName())))
	add(rewinds, journalNodes, "start the JournalNode once the previous step is done on all JournalNodes",
		s.controlOnly("start", journalNodeDaemon))
	what := "move the NameNode's directories aside and install the restored directory"
	if rewinds {
		what += "; then initialize the shared edits"
	}
	add(true, first, what, s.install())
	add(true, others, "once "+s.ID+" has started, move this NameNode's directories aside and bootstrap it as a standby",
		s.bootstrap())
	add(s.AutomaticFailover, controllers, "once all NameNodes have started, start the ZKFC", s.controlOnly("start", zkfcDaemon))
	// Each NameNode is tried in turn: the image may have come from an observer, which refuses to become active.
	add(!s.AutomaticFailover, first, "wait for the NameNodes, and transition the first that is not an observer to active",
		chained(call("await_namenodes", s.Nameservice), call("activate_one", s.Nameservice)))
	// With this key, no NameNode can serve a listing until the DataNodes have reported.
	add(rewinds, first, "CHECK THAT THE FILES THAT YOU NEED EXIST. If not, start no DataNode, and restore to an earlier point",
		`test "$(conf dfs.ha.nn.not-become-active-in-safemode)" = true || hdfs dfs -ls `+fs+"/")
	add(rewinds, dataNodes, "start the DataNode; from here on it may delete the blocks of all files that were not restored",
		s.controlOnly("start", dataNodeDaemon))
	add(rewinds, first, "wait for the DataNodes, leave safe mode, and list the files with missing blocks",
		s.finish(fs, fmt.Sprintf("hdfs dfsadmin -fs %s -safemode %s", fs, leave))...)
	add(!rewinds, first, "wait for the DataNodes, and check the files", s.finish(fs)...)
	add(rewinds, backupHost, "give the backup a new target, because the old one cannot be continued",
		call("change_backup_target", "/etc/default/gojn-backup", "after-restore-"+s.timestamp()))
	return list
}

func newStep(where hostGroup, what string, commands []string) Step {
	step := Step{Where: where.text, What: what, body: chained(commands...), hostCheck: where.check}
	for _, command := range commands {
		step.Commands = append(step.Commands, functions.Standalone(command))
	}
	return step
}

// chained returns a command that runs the given commands until one fails.
func chained(commands ...string) string { return strings.Join(commands, " &&\n  ") }

func call(function string, args ...string) string {
	for _, arg := range args {
		function += " " + shell.Quote(arg)
	}
	return function
}

// guard returns a command that fails if the restore has finished. Only the machine with the restored directory knows that,
// so the first step runs there.
func (s restoreScript) guard() string { return call("unfinished", s.restoredDir) }

// choose returns a command that looks up a daemon's directories and user, as configured on the machine that runs it.
//
// A NameNode's keys are resolved as in NameNode.initializeGenericKeys. If dfs.ha.namenode.id is not set, the machine runs
// only one NameNode, and it is safe to try every ID. A ZKFC runs as its NameNode's user.
func (s restoreScript) choose(d Daemon) string {
	switch d {
	case journalNodeDaemon:
		return call("use_journal", s.Nameservice, s.journal, s.editsDir)
	case dataNodeDaemon:
		return "use_datanode"
	default:
		return call("use_namenode", s.Nameservice)
	}
}

// control returns a command that starts or stops the daemon that was chosen last.
func (s restoreScript) control(verb string, d Daemon) string {
	format := `as_user "$user" hadoop-daemon.sh %[1]s %[2]s`
	switch {
	case slices.Contains(s.systemd, d):
		format = "systemctl %[1]s hadoop-hdfs-%[2]s"
	case compat.DaemonOption.In(compat.VersionOf(s.Release)):
		format = `as_user "$user" hdfs --daemon %[1]s %[2]s`
	}
	if s.inScript {
		format = "control %[1]s %[2]s " + format
	}
	return fmt.Sprintf(format, verb, d)
}

// controlOnly is like control, for a step that does nothing else with the daemon.
func (s restoreScript) controlOnly(verb string, d Daemon) string {
	if slices.Contains(s.systemd, d) {
		return s.control(verb, d)
	}
	return chained(s.choose(d), s.control(verb, d))
}

// stop returns a command that chooses and stops a daemon, and checks that it has exited. Both Hadoop's scripts and
// systemctl succeed without effect if the other one has started the daemon.
func (s restoreScript) stop(d Daemon) string {
	return chained(s.guard(), s.choose(d), s.control("stop", d), "require_stopped")
}

// movedAsideName returns the name that current/ is renamed to. The old data stays inside its storage directory, because
// that directory may be a mount point, and a JournalNode would mistake a sibling directory for another journal.
func (s restoreScript) movedAsideName() string {
	return "before-restore-" + s.timestamp()
}

func (s restoreScript) timestamp() string { return s.now.UTC().Format("20060102-150405") }

// install returns a command that installs the restored directory and starts the NameNode. It is safe to run twice. It
// omits -force, so that -initializeSharedEdits refuses to overwrite a journal that was not moved aside.
func (s restoreScript) install() string {
	choose := call("use_dirs", s.Dirs...)
	if len(s.Dirs) == 0 {
		choose = call("use_namenode", s.Nameservice, s.ID)
	}
	commands := []string{s.guard(), choose, call("install_once", s.restoredDir, s.movedAsideName())}
	if s.use != JournalKept {
		commands = append(commands, call("initialize_once", s.movedAsideName()))
	}
	commands = append(commands, s.control("start", nameNodeDaemon), call("await_namenodes", s.Nameservice, s.ID))
	return chained(commands...)
}

// bootstrap returns a command that stops a NameNode, moves aside the directories that -bootstrapStandby would format,
// bootstraps the NameNode and starts it. If repeated, it moves them aside again under a new name. The script skips that once the step
// has succeeded, because this NameNode may be active by then.
func (s restoreScript) bootstrap() string {
	command := chained(s.stop(nameNodeDaemon), call("move_name_dirs", s.movedAsideName()),
		`as_user "$user" hdfs namenode -bootstrapStandby -force`)
	if s.inScript {
		command = fmt.Sprintf("if is_done \"$step\"; then %s; else\n  %s\nfi", s.choose(nameNodeDaemon), command)
	}
	return chained(command, s.control("start", nameNodeDaemon))
}

// finish returns the commands that wait for the DataNodes, run the given ones, record the end of the restore, and check the files.
func (s restoreScript) finish(fs string, commands ...string) []string {
	await := call("await_datanodes", s.restoredDir) + " " + fs
	end := chained(slices.Concat([]string{await}, commands, []string{call("finish", s.restoredDir)})...)
	fsck := "hdfs fsck " + fs + "/"
	if s.inScript { // Missing blocks are expected after a restore, and no repetition would bring them back.
		return []string{fmt.Sprintf("if %s 2>/dev/null; then\n  %s\nfi", s.guard(), end),
			"{ " + fsck + " || echo 'The restore has finished, but fsck reports a problem: see above.'; }"}
	}
	return []string{chained(s.guard(), end), fsck}
}
