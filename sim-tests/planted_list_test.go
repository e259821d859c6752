package simtests

// The source files that the faults patch.
const (
	srcCopies    = "jnserver/quorum/copies.go"
	srcCut       = "jnserver/quorum/cut.go"
	srcFsck      = "jnserver/quorum/repair.go"
	srcWhoVotes  = "jnserver/quorum/vote.go"
	srcSettled   = "jnserver/quorum/settled.go"
	srcHelp      = "jnserver/quorum/help.go"
	srcAskVote   = "jnserver/peers/vote.go"
	srcAllowVote = "internal/admin/allowvote/allowvote.go"
	srcOpen      = "internal/admin/opensegment.go"
	srcContinues = "jnserver/journal/continuity.go"
	srcEdits     = "jnserver/journal/edits.go"
	srcEpochs    = "jnserver/journal/epochs.go"
	srcManifest  = "jnserver/journal/manifest.go"
	srcRecovery  = "jnserver/journal/recovery.go"
	srcDownload  = "jnserver/journal/recoverydownload.go"
	srcRepair    = "jnserver/extension/repair/repair.go"
	srcSegments  = "jnserver/journal/segments.go"
	srcTrust     = "jnserver/journal/trust.go"
	srcVote      = "jnserver/journal/vote.go"
	srcWrite     = "jnserver/journal/write.go"
	srcMerge     = "storage/editlog/merge.go"
	srcIntake    = "jnserver/extension/adopt/rule.go"
	srcPutIn     = "jnserver/extension/adopt/vote.go"
	srcRound     = "jnserver/syncer/round.go"
	srcSupersede = "storage/supersede.go"
)

// plantedFaults break the rules of docs/internals/durability.md, in the order of its sections. A fault consists of several
// patches if another rule would otherwise mask it.
//
// No history detects a violation of the following rules, so each has a unit test instead:
//
//   - A peer with a later segment invalidates the third proof of a repair (TestSameHistory). With three nodes, a responding
//     peer has then also finalized the segment, which invalidates the proof too. Both faults are planted together.
//   - Outside a recovery, a finalized copy replaces an in-progress segment only once it is committed
//     (TestReplacementCandidates). A finalized segment never changes, so replacing it sooner loses nothing.
//   - A file that ends with OP_END_LOG_SEGMENT is adopted only if it is committed or precedes a later segment
//     (TestWhichFilesAreAdopted). The small worlds lack that operation, and the simulation has no NameNode files.
//   - A reader of the open segment ignores nodes that do not vote (TestSettled), but a wiped node lacks a writer epoch
//     anyway. It also ignores finalized files (TestOpenSegmentIgnoresFinalizedCopy), whose contents are final anyway.
//   - A host name that stands for several nodes counts as at least three (TestHighestPromise_Lists). The simulation uses
//     only IP addresses.
//   - journalnode join fetches segments even if the node is not in the list (TestUnlistedNodeReplacesNothing). Otherwise
//     the node would merely fetch them later.
var plantedFaults = []plantedFault{
	// What is on disk before an answer, and Rules
	{"a fenced writer is not refused", inWorld("wiped-and-fenced", "--- --- ---"), []string{
		srcEpochs, "if r.Epoch < f.promised« && !FAULT» {"}},
	{"an epoch is promised twice", bySeed(49), []string{
		srcEpochs, "if proposed <= promised« && !(FAULT && proposed == promised)» {"}},
	{"a promise is not recorded", inWorld("started-again", "g-- --- ---"), []string{
		srcEpochs, "if err := j.dir.SetPromisedEpoch(«func(e storage.Epoch) storage.Epoch {" +
			"if FAULT { return max(j.fence.writer, 1) }; return e }(»e«)»); err != nil {"}},
	{"an overwritten epoch is not synced", bySeed(7), []string{
		"storage/epochfile.go", "if err := «func() error { if FAULT { return nil }; return »file.Sync()« }()»; err != nil {"}},
	{"only newEpoch raises the promise", inWorld("two-recoveries", "g~g g-- g--"), []string{
		srcEpochs, "\tif a.raisePromise« && !FAULT» {"}},
	{"a batch is not synced", inWorld("power-cut", "gg- g-- g--"), []string{
		srcWrite, "return b.last() > committed« && !FAULT» }"}},
	{"a recovery does not hear the writer's epoch", inWorld("two-histories", "ggg --- ---"), []string{
		srcRecovery, "«if FAULT { answer.LastWriter = 0 }\n»\tif !accepted || state != nil && !state.InProgress {"}},
	{"a recovery does not hear what was accepted", inWorld("two-recoveries", "gg- g-- g--"), []string{
		srcRecovery, "if !accepted« || FAULT» || state != nil && !state.InProgress {"}},
	{"a recovery keeps a longer copy", inWorld("two-recoveries", "gg- g-- g--"), []string{
		srcRecovery, "if «FAULT && current.End > accept.End || »current.End == accept.End &&",
		srcSegments, "if got := scanEnd(scan); got != end« && !(FAULT && got > end)» {"}},
	{"a segment is finalized at another end than its own", inWorld("two-recoveries", "gg- g-- g--"), []string{
		srcSegments, "if got := scanEnd(scan); got != end« && !FAULT» {"}},
	{"the download of a recovery is not synced", inWorld("power-cut", "gg- g-- g--"), []string{
		"storage/draft.go", "w.err = «func() error { if FAULT && w.fs == nil { return nil }; return »w.file.Sync()« }()»\n"}},
	{"a start does not repeat the rename of an accepted copy", inWorld("power-cut", "gg- g-- g--"), []string{
		"storage/recoverydownload.go", "if err != nil || !there« || FAULT» {"}},
	{"a segment that is started again keeps its recovery record", inWorld("started-again", "g-- --- ---"), []string{
		srcSegments, "\t\tif err := «func() error { if FAULT { return nil }; return »j.dir.DeletePaxos(first)« }()»; err != nil {"}},
	{"the removal of a recovery record is not synced", inWorld("started-again", "g-- --- ---"), []string{
		"storage/paxos.go", "if errors.Is(err, fs.ErrNotExist) && !d.paxosUnsynced && first >= d.droppedBelow« || FAULT» {"}},
	{"readers are shown a batch before it is synced", inWorld("failed-sync", "gg- g-- g--"), []string{
		srcWrite, "\t\tj.distrust(j.open.first, err)«\nif FAULT { j.trust.forget(j.open.first); j.setHighest(j.open.first, b.last()) }»"}},
	{"a node that lags refuses the next segment", bySeed(42), []string{
		srcContinues, "; «(FAULT || »!r.HasCommitted«)» && first <= committed"}},
	{"a segment may begin inside a finalized one", bySeed(25), []string{
		srcContinues, "if s.InProgress || s.Last < first« || FAULT» {",
		srcContinues, "if j.recovered.chosen« && !FAULT» && first"}},
	{"a new writer may skip a txid", bySeed(41), []string{
		srcContinues, "skipsOne := first == end+2« && !FAULT»"}},
	{"a restart forgets where the recovery has ended", inWorld("misled", "g-- --- ---"), []string{
		"jnserver/journal/journal.go", "«if FAULT { j.endTakeover() }\n»\tj.loaded = true"}},

	// Which segments can be trusted
	{"a file whose sync has failed is not written again", inWorld("failed-sync", "gg- g-- g--"), []string{
		"storage/durable.go", "func (s *fileStatus) syncFailed() {«\nif FAULT { s.visible.Store(math.MaxInt64); return }»",
		"storage/durable.go", "\tif s != nil« && !FAULT» {\n\t\ts.verified.Store(false)"}},
	{"a wrong bit ends a segment in progress", inWorld("two-recoveries", "g?- gg- g--"), []string{
		srcTrust, "scan.Covers(seg.First); {\n\tcase why != nil« && !FAULT»:"}},
	{"a last frame with a wrong checksum looks unwritten", inWorld("two-recoveries", "gg? ggg g--"), []string{
		srcTrust, "scan.Garbled = scan.Garbled« && !FAULT» && !j.knowsEnd"}},
	{"a hole with a good frame after it looks unwritten", inWorld("two-recoveries", "g~g ggg g--"), []string{
		"storage/editlog/scan.go", "func (s Scan) Covers(first TxID) error {«\nif FAULT && !s.Garbled { return nil }»"}},
	{"a file may end before what the node has acknowledged", inWorld("lost-end", "gg- gg- g--"), []string{
		srcTrust, "return known« && !FAULT» && had.last > end"}},
	{"a file may end before what a recovery has accepted", inWorld("lost-end", "gg- gg- g--"), []string{
		srcRecovery, "«if FAULT && state != nil { record.End = state.End }\n»\tif state == nil || state.End != record.End {"}},
	{"a removed file was never there", inWorld("lost-end", "gg- gg- g--"), []string{
		srcTrust, "func (j *Journal) mark(first storage.TxID, trust Trust, reason string) {«\nif FAULT && trust == Missing { j.trust.forget(first); " +
			"_ = j.dir.SetAside(storage.Segment{First: first, InProgress: true, Name: storage.InProgressName(first)}, storage.SuffixEmpty); return }»"}},
	{"a damaged segment in progress is sent", inWorld("two-recoveries", "g?g ggg g--"), []string{
		"jnserver/journal/read.go", "if reason, bad := s.notOffered(first); bad« && !FAULT» {"}},
	{"a damaged segment in progress is listed", inWorld("two-recoveries", "g?g ggg g--"), []string{
		srcManifest, "if _, bad := s.notOffered(newest.First); !bad« || FAULT» {"}},
	{"the scrub finds nothing", bySeed(172), []string{
		"jnserver/extension/inspect/scrub.go", "pace); damage != nil« && !FAULT» {"}},
	{"a segment that was sent is not read again", bySeed(103), []string{
		"jnserver/journal/read.go", "if !match.InProgress« && !FAULT» {\n\t\tj.add.Served"}},

	// Who counts in a recovery
	{"a segment that could not be repaired counts in a recovery", inWorld("two-recoveries", "g?- gg- g--"), []string{
		srcRecovery, "if !isBad« || FAULT && state != nil» {\n\t\treturn state, err"}},
	{"a damaged finalized segment is hidden", inWorld("two-recoveries", "g?g. ggg g--"), []string{
		srcTrust, "bad.offered = «!FAULT && »trust != Missing &&"}},
	{"a damaged download is installed", inWorld("damage", "ggg gg- gg-"), []string{
		srcDownload, "why := scan.Holds(accept.Start, accept.End)«\nif FAULT { return nil }»\n\tif why != nil && j.add",
		"storage/recoverydownload.go", "return «FAULT || »scan.Holds(r.Start, r.End) == nil }"}},
	{"the holes of a download are not filled", inWorld("damage", "ggg gg- gg-"), []string{
		srcDownload, "if why != nil« && !FAULT» && j.add.Repairs != nil"}},

	// Repair
	{"a segment in progress is not repaired", inWorld("two-recoveries", "g?g ggg g--"), []string{
		srcRepair, "r.segment == nil« || FAULT && r.segment.InProgress» {"}},
	{"a repair is installed over what a recovery has put there meanwhile", inWorld("pause", "g!g gg- g--"), []string{
		srcRepair, "if «FAULT {\n} else if »!p.journal.IsUntrusted(first) ||",
		"jnserver/extension/fetch/replacement.go", "if err == nil && !same« && !FAULT» {"}},
	{"a node is not asked again after its copy was downloaded", inWorld("pause-and-second-history", "g!- --- ---"), []string{
		"jnserver/extension/repair/copies.go", "if c.Origin != nil && !c.Finalized« && !FAULT» {"}},
	{"finalized copies of one range prove nothing", inWorld("overwritten", "g!!. ggg. g--"), []string{
		srcCopies, "case a.Finalized && b.Finalized« && !FAULT»:"}},
	{"copies of one recovery prove nothing", inWorld("damage", "gg- gg- g--"), []string{
		srcCopies, "case a.acceptedIn() > 0« && !FAULT» &&"}},
	{"copies of one writer prove nothing", inWorld("overwritten", "g!- gg- g--"), []string{
		srcCopies, "case c.writerEpoch(a) > 0« && !FAULT» &&"}},
	{"a common operation proves nothing", inWorld("java", "gg! ggg g--"), []string{
		srcCopies, "case like == Alike« && !FAULT»:"}},
	{"a damaged frame is not recognized", inWorld("java", "g?- gg- g--"), []string{
		srcMerge, "func (s *source) matchesFrameOf(o *source) (bool, error) {«\nif FAULT { return false, nil }»"}},
	{"the copies of two writers are of one history", inWorld("two-histories", "ggg --- ---"), []string{
		srcCopies, "return verdict(«FAULT || »c.writerEpoch(a) == c.writerEpoch(b))"}},
	{"the last writer is taken for that of a segment that is finalized", inWorld("two-histories-recovered", "ggg --- ---"), []string{
		srcCopies, "if «!FAULT && (»h.Finalized || h.MovedOn«)» {"}},
	{"the copies of two recoveries are of one history", inWorld("two-histories-recovered", "ggg* --- ---"), []string{
		srcCopies, "&& «(FAULT && b.acceptedIn() > 0 || »a.acceptedIn() == b.acceptedIn()«)»:"}},
	{"the first operation proves the history", inWorld("two-histories-java", "ggg --- ---"), []string{
		"storage/editlog/compare.go", "like.Telling = like.Telling ||« FAULT ||»"}},
	{"any frame is recognized", inWorld("two-histories", "ggg --- ---"), []string{
		srcMerge, "if matches || err != nil« || FAULT» {\n\t\treturn «FAULT || »matches, err"}},
	{"a shorter copy sets the end", inWorld("overwritten", "g!! gg- ggg"), []string{
		srcMerge, "«done.Complete = done.Complete || FAULT && done.Filled > 0\n»\treturn done, errors.Join(err, out.Flush())"}},

	// When a node gives up transactions
	{"a finalized copy replaces nothing", inWorld("overwritten", "gg! gg- gg-"), []string{
		srcCopies, "case peer.Finalized« && !FAULT» && (recovering"}},
	{"a copy that a later recovery has accepted replaces nothing", inWorld("overwritten", "gg! gg- gg-"), []string{
		srcCopies, "case recovering« && !FAULT» && c.acceptedLater(peer) &&"}},
	{"a copy that an earlier recovery has accepted replaces this one", inWorld("started-again-and-damaged", "g-- --- ---"), []string{
		srcCopies, "return «FAULT && peer.acceptedIn() > 0 || »own != nil && own.Writer+own.AcceptedIn > 0"}},
	{"a segment that a later writer has started again is not cut", inWorld("two-histories", "g!g --- ---"), []string{
		srcCut, "if restarted« && !FAULT» && peer.Content != nil"}},
	{"a segment is cut beside a copy of its own writer", inWorld("overwritten", "g!g ggg g--"), []string{
		srcCut, "restarted := «FAULT && i > 0 && c.writerEpoch(own) > 0 || »c.writerEpoch(own) > 0 &&"}},
	{"the old file is not kept", inWorld("overwritten", "gg! gg- gg-"), []string{
		"jnserver/extension/fetch/replacement.go", "if suffix == \"\"« || FAULT» {"}},
	{"a batch that is torn on all nodes is not cut", inWorld("two-recoveries", "g~g g~g g--"), []string{
		srcCut, "«if FAULT { return Cut{Verdict: No} }\n»\treturn Cut{Verdict: Yes, Torn: true,"}},
	{"a torn batch is cut without a recovery", inWorld("overwritten", "g~g g-- g--"), []string{
		srcCut, "case epoch == 0« && !FAULT»:",
		srcCut, "return n.Promised > epoch« && !FAULT» }"}},
	{"a torn batch is cut although a node has finalized it", inWorld("overwritten", "g~g g~g. g--"), []string{
		srcCut, "return «!FAULT && (»n.Finalized || n.MovedOn«)» }",
		srcCut, "return n.End() >= next« && !(FAULT && n.Finalized)» }",
		srcCut, "return n.Had >= next« && !(FAULT && n.Finalized)» }"}},
	{"a torn batch is cut although a node has accepted it", inWorld("overwritten", "g~g g~g* g--"), []string{
		srcCut, "return n.End() >= next« && !FAULT» }"}},
	{"a torn batch is cut although it is committed", inWorld("overwritten", "g~g g~g g--+"), []string{
		srcCut, "return n.Had >= next« && !FAULT» }"}},
	{"a torn batch is cut although a node can read it", inWorld("java", "g~g gg- g--"), []string{
		srcCut, "return n.Content != nil« && !FAULT» && n.Content.Has(next) }"}},
	{"damage is cut as a torn batch", inWorld("two-recoveries", "g?- g?- g--"), []string{
		srcCut, "return n.Complete« && !FAULT» && !torn(n) }"}},
	{"a torn batch is cut beside a wiped node", inWorld("wiped", "ggg g~g g--"), []string{
		srcCut, "return !n.Votes« && !FAULT» }"}},
	{"a torn batch is cut beside a Java node that has nothing", inWorld("wiped-java", "ggg g~g g--"), []string{
		srcCut, "return n.Origin == nil« && !FAULT» &&"}},
	{"a torn batch is cut before a node has sent its file", inWorld("pause", "g~g ggg g--"), []string{
		srcCut, "return !n.Complete« && !FAULT» }",
		srcCut, "return n.Origin == nil« && !FAULT» &&",
		srcCut, "return n.Had >= next« && !FAULT» }"}},
	{"a torn batch is cut while a node is silent", inWorld("two-recoveries", "g~g ggg g--"), []string{
		srcCut, "if c.Nodes == 0 || len(c.All) < c.Nodes« && !FAULT» {"}},
	{"a torn batch is cut before all nodes have promised", inWorld("two-recoveries", "g~g g-- g--"), []string{
		srcCut, "return n.Promised < epoch« && !FAULT» }"}},

	// Segments of other nodes
	{"a fetched segment replaces a file with other edits", inWorld("clone", "ggg ggg gg-"), []string{
		srcSupersede, "«if FAULT { return c, nil }\n»\t_, err = mine.Compare(theirs, own.First)"}},
	{"a finalized copy with other edits replaces a damaged file", inWorld("clone", "gg! ggg gg-"), []string{
		srcCopies, "case own.Finalized || peer.Content == nil || c.Compare(0, i) == Different« && !FAULT»:",
		srcSupersede, "«if FAULT { return c, nil }\n»\t_, err = mine.Compare(theirs, own.First)"}},
	{"a copy that contradicts fills a hole", inWorld("clone", "gg!. ggg gg-"), []string{
		srcCopies, "case like == Different« && !FAULT»:"}},
	{"a removed segment is not fetched again", bySeed(897), []string{
		"jnserver/journal/missing.go", "if s.State != storage.Normal« || FAULT» || j.closed.Load() {"}},
	{"a node fetches by a list of another cluster", bySeed(500), []string{
		srcRound, "case !a.trusted« && !FAULT» && !slices.ContainsFunc(errs, mayBeSelf):"}},
	{"a node replaces a file by a list in which it has not found itself", bySeed(101), []string{
		srcRound, "if !others.trusted« && !FAULT» {"}},
	{"a node repairs by a list of another cluster", bySeed(102), []string{
		"jnserver/peers/holders.go", "switch listed := «FAULT || »slices.ContainsFunc(answers, stateResult.isSelf); {"}},

	// What a standby reads
	{"a node whose disk hangs answers a NameNode at once", bySeed(18), []string{
		"jnserver/methods.go", "j != nil« && !FAULT» && fromNameNode(c) {\n\t\t\tif j.AwaitChanges"}},
	{"a promise alone makes a node withhold its segment", bySeed(63), []string{
		srcEpochs, "«if FAULT { j.noteWriter(e) }\n»\tj.fence.promised, j.fence.serial = e, -1"}},
	{"a standby gets a dropped batch from memory", inWorld("restart", "gg- g-- g--"), []string{
		srcEdits, "\t\tj.passed = seg.First«\nif FAULT { return }»"}},
	{"a standby gets a dropped batch through the manifest", inWorld("restart", "gg- g-- g--"), []string{
		srcManifest, "stale := s.passed == newest.First« && !FAULT» ||"}},
	{"a committed txid beyond a file's end shows nothing after a restart", inWorld("restart", "gg- g-- g--"), []string{
		srcManifest, "|| !current« && !FAULT» && m.Committed > s.Highest"}},
	{"a restart forgets a writer whose segment is empty", inWorld("restart", "gg- g-- g--"), []string{
		srcEdits, "started > first« && !FAULT» {",
		"jnserver/journal/rewrite.go", "if j.isLast(seg)« && !FAULT» {"}},

	// A wiped node
	{"a wiped node votes", inWorld("wiped", "g-- g-- ---"), []string{
		srcVote, "if !j.dir.Vote().Withheld« || FAULT» {\n\t\treturn nil"}},
	{"a wiped node votes after a promise and a restart", inWorld("wiped-and-power-cut", "g-- g-- ---"), []string{
		"storage/vote.go", "func (d *Dir) withhold() error {«\nif FAULT { return nil }»"}},
	{"a wiped node gets its vote without the committed txid", inWorld("wiped", "g-- g-- ---"), []string{
		srcSegments, "if «FAULT || »!j.dir.Vote().Withheld &&"}},
	{"the committed txid of a wiped node is not synced", inWorld("wiped-and-power-cut", "g-- g-- ---"), []string{
		"storage/epochs.go", "func (d *Dir) persistCommitted() error {«\nif FAULT { return nil }»",
		// The first value is synced as its file is created, unless a file was prepared. These worlds prepare none.
		"storage/smallfile/besteffortlong.go", "\tif !prepared {«\nif FAULT { defer f.write(value); value = f.Missing }»"}},
	{"a new writer may begin at a committed txid", inWorld("wiped", "g-- g-- ---"), []string{
		srcContinues, "&& first <= committed« && !FAULT» && first > 0 {"}},
	{"a wiped node accepts a copy in progress that a recovery has overruled", inWorld("wiped", "gg- g-- g--"), []string{
		srcRecovery, "if next <= accept.Start« || FAULT» {"}},
	{"a wiped node takes a cluster with a writer for a new one", inWorld("wiped", "g-- g-- ---"), []string{
		srcWhoVotes, "\tswitch {«\ncase FAULT && len(o.Answers) > 0: return Yes, \"\"»\n\tcase slices.ContainsFunc(o.Answers, Node.reportsWriter):",
		srcVote, "mayVote := noClaim == nil && («FAULT || »j.fence.promised == 0"}},
	{"allow-vote overlooks a node that is down", bySeed(504), []string{
		srcHelp, "case «!FAULT && »voters+count[Silent] >= majority,"}},
	{"allow-vote gives a vote beside a majority", bySeed(105), []string{
		srcHelp, "«if FAULT { return AllowVote }\n»\t\treturn RollEdits"}},
	{"allow-vote gives a vote to a segment without a writer's epoch", bySeed(106), []string{
		srcAllowVote, "case writing« && !FAULT» && !r.AcceptLoss &&"}},
	{"allow-vote records no promise", bySeed(507), []string{
		srcVote, "if« !FAULT &&» p.Promised > j.fence.promised"}},

	// Which writer it accepts
	{"a wiped node accepts a fenced writer", inWorld("wiped-and-fenced", "--- --- ---"), []string{
		srcVote, "if !j.dir.Vote().Withheld« || FAULT» || j.env.Peers == nil {\n\t\treturn nil"}},
	{"a wiped node accepts the recovery of a fenced writer", inWorld("wiped-and-two-recoveries", "gg- g-- g--"), []string{
		srcVote, "heard := j.askPromises(ctx)«\nif FAULT && op != OpStart { heard = promises{} }»"}},
	{"a wiped node asks only one of the others", inWorld("wiped-and-fenced", "--- --- ---"), []string{
		srcWhoVotes, "case voters >= majority« || FAULT && voters > 0»,"}},
	{"a wiped node asks, and does not heed the promises", inWorld("wiped-and-fenced", "--- --- ---"), []string{
		srcVote, "«if FAULT { heard.highest = 0 }\n»\tif heard.highest > j.fence.promised &&"}},
	{"a wiped node counts one that does not vote", bySeed(109), []string{
		srcWhoVotes, "«FAULT && silent <= 0, »silent <= 0 && voters+deny >= least"}},
	{"a wiped node counts one that is not formatted", bySeed(1310), []string{
		srcWhoVotes, "«FAULT && voters+count(o.Answers, func(n Node) bool { return n.Unformatted }) >= majority, »o.SelfNotListed:"}},

	// A node that cannot ask
	{"a wiped node without a list refuses each writer", bySeed(512), []string{
		srcAskVote, "case «FAULT && err != nil, »errors.Is(err, errUnresolved):"}},
	{"a wiped node waits for the nodes that refuse it", bySeed(122), []string{
		srcWhoVotes, "«if FAULT { deny = 0 }\n»\tsilent := o.Nodes - 1"}},
	{"a wiped node that one node refuses does not wait for the others", bySeed(123), []string{
		srcWhoVotes, "«if FAULT && deny > 0 { return Yes, \"\" }\n»\tmajority := Majority(o.Nodes)"}},
	{"a wiped node takes a format without force for that of a new cluster", bySeed(124), []string{
		srcVote, "return highest > 0« && !FAULT»\n"}},
	{"a wiped node with a list of other nodes refuses each writer", bySeed(113), []string{
		srcWhoVotes, "o.SelfNotListed« && !FAULT»:"}},
	{"a wiped node that is not on its list accepts a fenced writer", bySeed(511), []string{
		"jnserver/quorum/node.go", "func (o Others) Highest() (highest storage.Epoch) {«\nif FAULT && o.SelfNotListed { return 0 }»"}},
	{"a wiped node that is not on its list takes a silent node for itself", bySeed(721), []string{
		srcAskVote, "} else if «!FAULT && »!slices.ContainsFunc(answers, stateResult.isSelf) &&"}},
	{"a wiped node does without the nodes that are down", bySeed(508), []string{
		srcAskVote, "if verdict == quorum.Yes« || FAULT && verdict == quorum.Unknown» {\n\t\treturn others.Highest(), nil"}},

	// Repair of a stopped node
	{"fsck finalizes one of two histories", bySeed(555), []string{
		srcFsck, "case s.Tail.Dispute != nil« && !FAULT»:"}},
	{"fsck overlooks committed txids that no node has", bySeed(29), []string{
		srcFsck, "if committed > s.lastRecoverable()« && !FAULT» {"}},
	{"fsck gives the vote back without a segment", bySeed(559), []string{
		srcFsck, "case s.Incomplete« && !FAULT»:"}},
	{"fsck does not raise the promise", bySeed(29), []string{
		srcFsck, "p.Fence = p.Promise + 1«\nif FAULT { p.Fence-- }»"}},
	{"fsck syncs nothing", bySeed(29), []string{
		"jnserver/extension/offline/offline.go", "func Lock(fsys vfs.FS, root, lockOwner string, now time.Time) (_ *Dir, err error) {" +
			"«\nif FAULT { fsys = unsynced{fsys} }»",
		"jnserver/extension/offline/offline.go", `«type unsynced struct{ vfs.FS }
			type unsyncedFile struct{ vfs.File }
			func (unsynced) SyncDir(string) error { return nil }
			func (unsyncedFile) Sync() error { return nil }
			func (u unsynced) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
				f, err := u.FS.OpenFile(name, flag, perm)
				return unsyncedFile{f}, err
			}
			»func Lock(`}},
	{"fsck gives a vote to a node that has only joined", bySeed(1443), []string{
		srcFsck, "case !forgot« && !FAULT»:"}},
	{"fsck finalizes a segment beside a majority that votes", bySeed(1401), []string{
		srcFsck, "case !s.othersLackMajority()« && !FAULT»:"}},
	{"fsck gives the vote back while a node is silent", bySeed(565), []string{
		srcFsck, "case «!FAULT && »unheard != nil &&"}},
	{"fsck finalizes the first copy, not the longest", bySeed(633), []string{
		srcFsck, "if «!(FAULT && end >= s.Tail.First) && (»!c.Outside || s.AcceptLoss«)» {"}},
	{"fsck overlooks damage that may hide the end", bySeed(520), []string{
		srcFsck, "if c.Damage != nil && !c.Outside« && !FAULT» {"}},

	// Files that an operator puts in
	{"a running node adopts a file whose end is not decided", inWorld("put-in", "ggg ggg gg-"), []string{
		srcIntake, "func checkRange(s storage.Segment, segs []storage.Segment, had bool, b Bounds) error {«\nif FAULT && !s.InProgress { return nil }»"}},
	{"a file that conflicts is not renamed", inWorld("put-in", "ggg ggg gg-"), []string{
		srcIntake, "return conflicts« && !FAULT» && !g.dir.Vote().Withheld"}},
	{"a start believes a file that cuts a segment short", inWorld("put-in", "ggg ggg gg-"), []string{
		srcSupersede, "if err == nil && c.goesOn« && !FAULT» &&"}},
	{"a file that does not show its end is adopted", inWorld("put-in-older", "ggg ggg ---"), []string{
		srcIntake, "errEndUnproven) && «(FAULT || »f.hasEndOp«)» {"}},
	{"a node votes while a newer file waits", bySeed(114), []string{
		srcPutIn, "len(waiting) > 0« && !FAULT» {"}},
	{"a node votes with epochs that were put in beside a rejected file", bySeed(115), []string{
		srcPutIn, "if g.writerEpochOverwritten()« && !FAULT» {"}},
	{"a restart forgets at which epoch a file was rejected", bySeed(115), []string{
		srcPutIn, "if !found« || FAULT» {"}},
	{"a restart believes an older writer's epoch that was put in", bySeed(125), []string{
		srcPutIn, "if d.Lowered(storage.WriterName)« && !FAULT» {"}},

	// Reading the open segment
	{"a reader does not ask a second time", bySeed(358), []string{
		srcOpen, "Last: c.Scan.End}«; if FAULT { held[i].After, held[i].After.Last = held[i].Before, c.Scan.End }»"}},
	{"a reader counts a node that is fenced", bySeed(103), []string{
		srcSettled, "n.Writer > 0 && «(FAULT || »n.Promised == n.Writer«)»"}},
	{"a reader counts the nodes of two writers together", bySeed(358), []string{
		srcSettled, "if «(FAULT || »o.Before.Writer == h.Before.Writer«)» && o.Durable()",
		srcOpen, "if «(FAULT || »h.Before.Writer == writer«)» && h.Durable()"}},
	{"a reader takes a batch that is not synced", bySeed(66), []string{
		srcSettled, "«if FAULT { return h.Last }; »return min(h.Last, h.After.Last)",
		"storage/index.go", "r.Visible = min(r.Size, visible)«; if FAULT { r.Visible = r.Size }»"}},
	{"a reader does not compare the copies", bySeed(116), []string{
		srcOpen, "if «FAULT || »same+1 >= q.Majority() {"}},
	{"a reader goes on after another last frame", bySeed(317), []string{
		srcOpen, "!bytes.Equal(known[:n], o.lastFrame)« && !FAULT» {"}},
	{"a reader goes on after another last frame in the finalized segment", bySeed(518), []string{
		srcOpen, "return «FAULT || »bytes.Equal(there[:n], o.lastFrame)"}},
	{"a reader counts a node whose writer has changed between the answers", bySeed(119), []string{
		srcSettled, "|| h.Before.Writer != h.After.Writer« && !FAULT» {"}},

	// What a node says of the quorum
	{"an open segment is enough for /in-quorum", bySeed(824), []string{
		"jnserver/quorum/writer.go", "case n.Last < w.Last« && !FAULT»:"}},
	{"safe-to-restart counts the node that stops", bySeed(454), []string{
		"jnserver/quorum/writer.go", "|| in >= Majority(nodes)« || FAULT && in+1 >= Majority(nodes)»"}},

	// What an operator is told
	{"a wiped node advises allow-vote, and nothing minds the ZKFCs", byOutage(127), []string{
		"internal/admin/remedy/lastedits.go", "a.mayRestoreMajority(); «FAULT || »!endangered",
		srcHelp, "«if FAULT { return `run 'journalnode allow-vote --reason TEXT ns'` }\n»\t\treturn \"do as 'journalnode status' says: ",
		"internal/admin/diagnose/preconditions.go", "case «FAULT, »!votes.mayLackEdits(d.Majority),"}},
	{"a wiped node advises allow-vote, and a ZKFC that is not seen counts as stopped", byOutage(127), []string{
		srcHelp, "«if FAULT { return `run 'journalnode allow-vote --reason TEXT ns'` }\n»\t\treturn \"do as 'journalnode status' says: ",
		"internal/admin/remedy/lastedits.go", "a.mayRestoreMajority(); «FAULT && !a.seesZKFC() || »!endangered",
		"internal/admin/diagnose/preconditions.go", "case «!FAULT && »!confirmed:"}},
	{"status waits for a host that never returns", byOutage(3), []string{
		"internal/admin/diagnose/nodes.go", "return «!FAULT && »!lacksMajority(d) &&"}},
	{"a dead host hides the faults of the other nodes", byOutage(21), []string{
		"internal/admin/remedy/nodes.go", "«if FAULT && slices.ContainsFunc(faulty, isUnreachable) { return a.startNodes().or(a.checkSilentHosts()) }\n»\tfor _, n := range slices.DeleteFunc("}},
	{"status activates a NameNode beside a dead host without a warning", byOutage(75), []string{
		"internal/admin/remedy/namenodes.go", "a.Select(isUnreachable); «!FAULT && »len(unreachable) > 0"}},
	{"a wiped node advises starting a NameNode", byOutage(46), []string{
		srcHelp, "«if FAULT { return `roll the edits, or start a NameNode` }\n»\t\treturn fault.Roll + \" if a NameNode is active"}},
	{"fsck advises starting a NameNode", byOutage(142), []string{
		"internal/admin/fsck/plan.go", "«if FAULT { p.next = []string{`start a NameNode`} }\n»\t\t\tif err := m.SetPromise(decision.Fence)"}},
	{"an old gap hides that most nodes may have lost edits", byOutage(10), []string{
		"internal/admin/diagnose/lastedits.go", "if «FAULT && len(d.holes()) > 0 || »hasTakenOver ||"}},
	{"status restarts an active NameNode that is ahead", byOutage(58), []string{
		"internal/admin/diagnose/namenodes.go", "if «FAULT || »!d.hasSeveralCandidates() || findForeignNameNode(d)"}},

	// The guide to changing the set of nodes
	{"the guide skips a list", byChange(2), []string{
		"internal/admin/change/change.go", "«if FAULT { return c.To }\n»\tleaving, missing :=",
		"internal/admin/change/checks.go", "«if FAULT { return Advice{} }\n»\tlists := g.knownLists()"}},
	{"the gate opens before the former active NameNode has restarted", byChange(2), []string{
		"internal/admin/change/guide.go", "if «(!FAULT || n.State == \"active\") && »n.List != nil &&"}},
	{"a wiped member votes as a new node", byChange(1), []string{
		"internal/admin/allowvote/newnode.go", "if «!FAULT && (»err != nil || !c.SameNodes(ctx, list, listed)«)» {"}},
	{"the guide forgets that a silent node may have been in the last list", byChange(181), []string{
		"internal/admin/change/checks.go", "if «FAULT || »g.hasActive() || !g.canElect(list) {",
		"internal/admin/change/checks.go", "if «!FAULT && »g.ByFiles.EndangersEdits() {"}},
	{"the guide starts a NameNode with files that were changed too early", byChange(53), []string{
		"internal/admin/change/checks.go", "«if FAULT { return Advice{} }\n»\tlists := g.knownLists()"}},
}
