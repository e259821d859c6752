package fault

// These are the kinds of faults. Their values appear in JSON and in metrics, and must not change.
const (
	NotRunning         Kind = "notRunning"
	Silent             Kind = "silent"
	ListedTwice        Kind = "listedTwice"
	DiskFails          Kind = "diskFails"
	DiskFull           Kind = "diskFull"
	HalfUndone         Kind = "halfUndone"   // a format, or its undo, has reached only some nodes
	WentBack           Kind = "wentBack"     // the node has lost edits or promises, as after a restore
	FileWaits          Kind = "fileWaits"    // a manually added file is not in use yet
	FileRejected       Kind = "fileRejected" // a manually added file conflicts with the node's segments
	EpochAddedManually Kind = "epochPutIn"
	Unreadable         Kind = "unreadable"
	OtherCluster       Kind = "otherCluster"
	NoAccess           Kind = "noAccess"
	Emptied            Kind = "emptied"
	Unformatted        Kind = "unformatted"
	RefusedWriter      Kind = "refusedWriter"
	UnderRepair        Kind = "underRepair"    // fsck --repair has withdrawn the node's vote
	Wiped              Kind = "wiped"          // the node has no record of its promises
	PromisedMore       Kind = "promisedMore"   // the node has promised an epoch above the writer's
	OpenSegmentCut     Kind = "openSegmentCut" // the file being written no longer matches the state in memory
	OpenDamaged        Kind = "openSegmentDamaged"
	NoReserve          Kind = "noReserve"
	AwaitsRoll         Kind = "awaitsRoll"
	Overlap            Kind = "overlappingSegments"
	Diverged           Kind = "diverged"      // another node's edit log contradicts this node's
	SegmentDenied      Kind = "segmentDenied" // the node may not read a finalized segment
	Damaged            Kind = "damagedSegment"
	LacksSegments      Kind = "lacksSegments"
	NoTicket           Kind = "noTicket"
	StaleHTTPKey       Kind = "staleHttpKey" // the KDC has replaced the key in the HTTP keytab
	NoDownloads        Kind = "noDownloads"
	Volatile           Kind = "volatile" // a reboot may erase the journal
)

// Unit is the name of the JournalNode's systemd service in both Apache Bigtop's packages and gojn's.
const Unit = "hadoop-hdfs-journalnode"

const (
	// SafeToStop is the command that waits until no journal needs the local node for its quorum.
	SafeToStop = "journalnode safe-to-restart --wait --roll --self"
	// StopNodeSection is the section of the manual that explains what to do if the SafeToStop command refuses.
	StopNodeSection = "troubleshooting.md#stop-a-node"
	// StopSafely is the instruction to stop the node once that is safe. A remedy for one journal needs it because other
	// journals may depend on the node for their quorum.
	StopSafely = "wait until '" + SafeToStop + "' says yes (" + StopNodeSection + "); stop the node"
)

// These remedies are shared by several kinds.
var (
	repairOffline = Remedy{Command: "journalnode fsck --repair {dir}", Stopped: true}
	joinCluster   = Remedy{Command: "journalnode join --no-wait", Note: "if the disk of {edits} is mounted"}
	repairOnline  = Remedy{Command: "journalnode fsck --repair"}
	makeRoom      = Remedy{Command: "df -h {edits}; df -i {edits}",
		Note: "free up space on the file system of {edits}, but do not delete edits"}
	runCheck = Remedy{Command: "journalnode check", Note: "as root or the node's user; then fix what it reports, and roll the edits"}
	// askStatus replaces a step that is safe only after the operator has answered the question of status.
	askStatus = Remedy{Note: "roll the edits, or follow 'journalnode status' if no NameNode is active"}
)

// kindTable lists the kinds in the order in which an operator should fix them. If a remedy depends on the other nodes,
// it is empty here, and package remedy chooses it.
var kindTable = []kindInfo{
	{NotRunning, Out, "is not running", Remedy{Command: "systemctl start " + Unit,
		Note: "if it does not start, 'journalnode check' shows the reason"}},
	{Silent, Out, "is not responding", Remedy{Command: "systemctl status " + Unit,
		Note: "is the machine up, and can its ports be reached? If it is lost, see operations.md#replace-a-lost-disk-or-host"}},
	{ListedTwice, Out, "is listed twice", Remedy{Command: "hdfs getconf -confKey dfs.namenode.shared.edits.dir",
		Note: "each JournalNode must be listed exactly once: correct the list on all machines, or the DNS records of its hosts"}},
	{DiskFails, Out, "disk failure", Remedy{Command: "dmesg | tail",
		Note: "unfreeze, mount or replace the disk of {edits}; a restart does not help"}},
	{DiskFull, Out, "low disk space", makeRoom},
	{HalfUndone, Unfit, "incomplete format or undo-format", Remedy{Command: "journalnode undo-format --journal {journal}", Stopped: true}},
	{WentBack, Doubtful, "reverted to an older state", repairOffline},
	{FileWaits, Unfit, "does not vote",
		Remedy{Note: "restart this node if the file is to be used, or remove the file"}},
	{FileRejected, Unfit, "does not vote", askStatus},
	{EpochAddedManually, Unfit, "does not vote", askStatus},
	{Unreadable, Unfit, "cannot be read", repairOffline},
	{OtherCluster, Unfit, "belongs to another cluster", repairOffline},
	{NoAccess, Unfit, "cannot be read", runCheck},
	{Emptied, Unfit, "directory was emptied", Remedy{Command: joinCluster.Command, Note: joinCluster.Note, Stopped: true}},
	{Unformatted, Doubtful, "is not formatted", joinCluster},
	{RefusedWriter, Unfit, "the active NameNode was refused", runCheck},
	{UnderRepair, Unfit, "does not vote", repairOffline},
	{Wiped, Unfit, "does not vote", Remedy{}},
	{PromisedMore, Doubtful, "promised epoch is too high", Remedy{}},
	{OpenSegmentCut, Out, "damaged segment", Remedy{}},
	{OpenDamaged, Doubtful, "damaged segment", Remedy{}},
	{NoReserve, Doubtful, "low disk space", makeRoom},
	{AwaitsRoll, Doubtful, "waiting for an edit log roll", Remedy{}},
	{Overlap, Minor, "overlapping segments", Remedy{}},
	{Diverged, Minor, "edit logs have diverged", Remedy{}},
	{SegmentDenied, Minor, "unreadable segment", Remedy{Command: runCheck.Command, Note: "then run the fix that it prints"}},
	{Damaged, Minor, "damaged segment", repairOnline},
	{LacksSegments, Minor, "lacks segments", repairOnline},
	{NoTicket, Minor, "no Kerberos ticket", runCheck},
	{StaleHTTPKey, Minor, "outdated HTTP keytab", Remedy{Command: runCheck.Command,
		Note: "then install the current keytab of the HTTP principal that it names; no restart is needed"}},
	{NoDownloads, Minor, "segment downloads fail", runCheck},
	{Volatile, Minor, "a reboot may erase the edits", Remedy{}},
}

// Roll is the instruction to roll the edit log, worded to complete the sentence of a remedy.
const Roll = "roll the edits while this node runs (journalnode safe-to-restart --wait --roll)"
