package compat_test

import (
	"os"
	"testing"

	"gojn/compat-tests/hadoop"
)

// releaseSets lists the Hadoop releases that a test runs on in CI and with COMPAT_LONG=1. A long run covers every
// release that the test applies to.
type releaseSets struct{ ci, long []hadoop.Release }

// releaseTable maps test names to the releases that they run on. CI (make compat) has time for a failover on 2.7.7 and
// on 3.4.2, and for the tests that compare gojn with the Java JournalNode. CI does not download 3.5.0, and relies on
// sim-tests to cover faults in a quorum.
var releaseTable = func() map[string]releaseSets {
	var (
		v27, v34, v35 = hadoop.Hadoop277, hadoop.Hadoop342, hadoop.Hadoop350
		every         = hadoop.Releases()
		withBetween   = hadoop.AllReleases()
		since3        = []hadoop.Release{v34, v35} // for features that 2.7 lacks
		both34        = []hadoop.Release{v27, v34}
		only27        = []hadoop.Release{v27}
		only34        = []hadoop.Release{v34}
		only35        = []hadoop.Release{v35}
	)
	return map[string]releaseSets{
		"TestHA_ByHand":                            {only27, withBetween},
		"TestRealLife":                             {nil, only34},
		"TestHA_AutomaticFailover":                 {only34, every},
		"TestHA_QuorumLost":                        {nil, every},
		"TestHA_JournalsKilled":                    {nil, every},
		"TestHA_InQuorum":                          {nil, every},
		"TestHA_SplitBrain":                        {nil, every},
		"TestHA_SplitBrainByController":            {nil, every},
		"TestHA_Checkpoints":                       {nil, every},
		"TestHA_DiskFull":                          {nil, every},
		"TestHA_RepeatedTakeoversOnFullDisks":      {nil, only34},
		"TestHA_LostSegmentCopiedBack":             {nil, only34},
		"TestHA_InProgressTailing":                 {nil, since3},
		"TestHA_RollingReplacement":                {nil, every},
		"TestHA_MoreNodes":                         {nil, every},
		"TestHA_MoreNodesTwoToThree":               {nil, only34},
		"TestHA_MoreNodesThreeToFive":              {nil, only34},
		"TestHA_MoreNodesBothVote":                 {nil, only34},
		"TestHA_MoreNodesOldList":                  {nil, only34},
		"TestHA_TwoNameservices":                   {nil, only34},
		"TestSecure_SimpleWeb":                     {nil, []hadoop.Release{hadoop.Hadoop2102, hadoop.Hadoop314, hadoop.Hadoop324, hadoop.Hadoop336}},
		"TestTroubleshooting":                      {nil, both34},
		"TestStatus_StaysGreen":                    {nil, both34},
		"TestHA_PromisedEpochTooHigh":              {nil, only34},
		"TestHA_PromisedEpochTooHighWithJavaPeers": {nil, only34},
		"TestHA_GapInEditLog":                      {nil, only34},
		"TestHA_Roll":                              {nil, every},
		"TestSecure_Roll":                          {nil, only34},
		"TestHA_FewerNodes":                        {nil, only34},
		"TestHA_MovedNode":                         {nil, only34},
		"TestHA_OperatorsDay":                      {nil, every},
		"TestCommands_JavaNodes":                   {nil, every},
		"TestSecure_RestrictedJMX":                 {nil, only34},
		"TestSecure_Commands":                      {nil, every},
		"TestLog4j":                                {only34, every},
		"TestLog4j_Appenders":                      {only34, every},
		"TestProperties":                           {only34, every},
		"TestCheck_EditsCache":                     {nil, []hadoop.Release{hadoop.Hadoop336, v34}},
		"TestGroups_LDAP":                          {only34, every},
		"TestGroups_Searches":                      {nil, since3},
		"TestGroups_Servers":                       {nil, only34},
		"TestGroups_Providers":                     {nil, only34},
		"TestTail_Observer":                        {nil, since3},
		"TestTail_Nodes":                           {nil, since3},
		"TestTail_DroppedTransaction":              {nil, since3},
		"TestTail_Latency":                         {nil, only34},
		"TestTail_FullDisk":                        {nil, since3},
		"TestTail_WithBusyNameservice":             {nil, only34},
		"TestTail_MixedQuorum":                     {nil, since3},
		"TestSecure_Refusals":                      {only34, every},
		"TestSecure_TicketsExpire":                 {nil, every},
		"TestSecure_ByAddress":                     {nil, since3}, // 2.7 requests tickets for IP addresses, even with Java nodes
		"TestSecure_RollingReplacement":            {nil, every},
		"TestLostWritesAreFound":                   {nil, every},
		"TestFigures_TenJournals":                  {nil, only34},
		"TestWiped_NodeDoesNotVote":                {nil, every},
		"TestPurgeAfterRestart":                    {nil, only34},
		"TestWiped_JavaLosesEdits":                 {nil, every},
		"TestWiped_SyncFormat":                     {nil, only35},
		"TestWiped_FreshCluster":                   {nil, every},
		"TestWiped_TwoNewNodesNeedThird":           {nil, every},

		"TestHA_Recovery":          {nil, every},
		"TestRecovery_Downloads":   {nil, every},
		"TestRecovery_OtherSource": {nil, every},
		"TestKill_Quorum":          {nil, every},
		"TestStream_SameBytes":     {nil, every},

		"TestQuorumDamage_NameNodeAfterWrongBit":               {nil, every},
		"TestQuorumDamage_NameNodeAfterWrongBitWithJavaPeers":  {nil, every},
		"TestQuorumDamage_NameNodeAfterWrongBitInFinalized":    {nil, every},
		"TestQuorumDamage_NameNodeAfterTornBatch":              {nil, every},
		"TestQuorumDamage_NameNodeAfterTornBatchWithJavaPeers": {nil, every},
		"TestQuorumDamage_NameNodeAfterBatchTornTwice":         {nil, only34},
		"TestQuorumDamage_NameNodeAfterBatchTornOnAll":         {nil, only34},
		"TestQuorumDamage_NameNodeRecover":                     {nil, both34},
		"TestQuorumDamage_NameNodeRecoverOneNode":              {nil, only34},
		"TestQuorumDamage_NameNodeAfterManualRepair":           {nil, both34},
		"TestQuorumDamage_NameNodeLargeOperation":              {nil, only27},

		"TestTroubleshooting_LastNodeLagged": {nil, both34},

		"TestAdvice_SharedNodes":         {nil, only34},
		"TestAdvice_SharedNodesNoActive": {only34, only34},
		"TestAdvice_TwoDisksLost":        {nil, only34},
		"TestAdvice_LastActive":          {nil, both34},
		"TestAdvice_MissedFailover":      {nil, both34},
		"TestAdvice_JavaStaysStopped":    {nil, both34},
		"TestAdvice_RevertedMajority":    {nil, only34},
		"TestAdvice_OnlyCopy":            {nil, only34},
		"TestAdvice_DeletedSegments":     {nil, both34},
		"TestAdvice_RestartedSurvivor":   {nil, only34},
		"TestAdvice_SavingNamespace":     {nil, both34},
		"TestAdvice_StartupSafeMode":     {nil, both34},
		"TestAdvice_RefusedStart":        {nil, only34},
		"TestAdvice_ReplacedPods":        {nil, both34},
		"TestAdvice_Forbidden":           {nil, only34},
		"TestAdvice_InitializeAgain":     {nil, only34},
		"TestAdvice_RollingUpgrade":      {nil, both34},
		"TestAdvice_AutomaticFailover":   {nil, only34},

		"TestAdvice_RootOwnsFiles":             {nil, only34},
		"TestAdvice_FormatAsRoot":              {nil, both34},
		"TestAdvice_AsServiceUser":             {nil, only34},
		"TestAdvice_AllNodesReverted":          {only34, both34},
		"TestAdvice_AllNodesRevertedUnseen":    {nil, only34},
		"TestAdvice_OneNodeReverted":           {nil, only34},
		"TestAdvice_Diverged":                  {nil, only34},
		"TestAdvice_StandbyHasDiscardedEdits":  {nil, only34},
		"TestAdvice_IntendedFormat":            {nil, only34},
		"TestAdvice_FormatWithLaterEdits":      {nil, only34},
		"TestAdvice_InitializedFromBehind":     {nil, only34},
		"TestAdvice_InitializedFromLastActive": {nil, only34},
		"TestAdvice_InitializationUndone":      {nil, only34},
		"TestAdvice_ForeignNameNode":           {nil, only34},
		"TestAdvice_LastActiveLostToo":         {nil, only34},
		"TestAdvice_HighPromiseAmongJava":      {nil, only34},
		"TestAdvice_NoCopy":                    {nil, only34},
		"TestAdvice_RepairNeedsDowntime":       {nil, only34},
		"TestAdvice_ForgottenSafeMode":         {nil, only34},
		"TestAdvice_ActiveHasOldList":          {nil, only34},

		"TestContinuity_LastBatchUnread":         {only34, since3},
		"TestContinuity_FirstTransactionDropped": {nil, since3},
		"TestContinuity_ImageAfterTheEnd":        {nil, only34},
		"TestContinuity_MissedRollback":          {nil, both34},
		"TestContinuity_MissedUpgradeRollback":   {nil, both34},
		"TestContinuity_MissedInitialization":    {nil, both34},
		"TestContinuity_AllowGapHostByHost":      {nil, only34},
		"TestContinuity_OneLocalEditAhead":       {nil, both34},
		"TestContinuity_StandbyAhead":            {nil, both34},
		"TestContinuity_Overlap":                 {nil, only34},
		"TestContinuity_OverlapWithoutActive":    {nil, only34},
		"TestContinuity_Gap":                     {nil, only34},
		"TestStatus_DeadActive":                  {only34, every},
		"TestStatus_StandbyCannotRead":           {nil, every},
		"TestStatus_NoFalseAlarm":                {nil, every},
		"TestStatus_NewCluster":                  {nil, both34},
		"TestStatus_OldList":                     {nil, both34},

		"TestContinuity_InitializedOnTheWrongNameNode": {nil, both34},
		"TestContinuity_UpgradedWithoutHA":             {nil, both34},
		"TestContinuity_OptionalQuorum":                {nil, both34},
		"TestContinuity_UnrefusedStandbyIsReported":    {nil, only34},

		"TestHA_StartSparesDeposedNameNode": {nil, every},
		"TestHA_StartWithMissingSegments":   {nil, only34},
		"TestHA_StartWithOverlap":           {nil, only34},
		"TestHA_StartWhileListChanges":      {nil, only34},

		"TestCareful_DirectoryCopiedIn":     {only34, both34},
		"TestCareful_ColdCopy":              {nil, both34},
		"TestCareful_HungPromise":           {nil, both34},
		"TestCareful_TailDuringHungWrite":   {nil, []hadoop.Release{hadoop.Hadoop2102, v34}},
		"TestCareful_TailBesideDroppedEdit": {nil, only34},
		"TestCareful_HAEnabledAgain":        {nil, only34},
		"TestCareful_GapBelowOldPurge":      {nil, only34},

		"TestLimits_LDAPChanges":    {nil, only34},
		"TestLimits_CachedGroups":   {only34, every},
		"TestLimits_LDAPTimeouts":   {nil, only34},
		"TestLimits_PeersOfHadoop2": {nil, []hadoop.Release{v27, hadoop.Hadoop2102}},
		"TestLimits_DeletedUser":    {nil, only34},
		"TestLimits_URLWithBase":    {nil, only27},
		"TestLimits_ManyDownloads":  {nil, only34},
		"TestLimits_SlowReaders":    {nil, both34},

		"TestDisks_SlowFlushesByController": {nil, only34},

		"TestDisks_ShutDown":               {nil, only34},
		"TestDisks_ReadOnly":               {nil, only34},
		"TestDisks_SlowFlushes":            {nil, only34},
		"TestDisks_RestartUnderBusyWriter": {nil, only34},
		"TestDisks_RestartUnderIdleWriter": {nil, only34},
		"TestDisks_RestartBeforeFinalize":  {nil, only34},

		"TestBackup_UndoDelete":        {nil, []hadoop.Release{v27, v35}},
		"TestBackup_SecureToHDFS":      {nil, only34},
		"TestBackup_AllIsLost":         {nil, only34},
		"TestBackup_AllIsLostWithJava": {nil, both34},
		"TestBackup_FaultsOfHDFS":      {nil, only34},
		"TestBackup_Targets":           {nil, both34},
		"TestBackup_SecureTargets":     {nil, only34},
		"TestBackup_BusyTarget":        {nil, only34},
		"TestBackup_MountedTarget":     {nil, only34},

		"TestBackup_RefusalsWithoutText": {nil, both34},

		"TestRestore_Steps":          {nil, append(hadoop.AllReleases(), hadoop.Hadoop324)},
		"TestRestore_KeepsJournal":   {nil, both34},
		"TestRestore_BeforeDelete":   {nil, only34},
		"TestRestore_AllDisksLost":   {nil, only34},
		"TestRestore_WrongManager":   {nil, only34},
		"TestRestore_SecureObserver": {nil, only34},

		"TestHTTPS_Quorum":          {nil, every},
		"TestSync_GojnFromJava":     {nil, every},
		"TestSync_JavaFromGojn":     {nil, since3},
		"TestSync_GojnFromGojn":     {nil, only35},
		"TestSync_ThousandSegments": {nil, only34},
		"TestSync_DamagedSegments":  {nil, every},

		"TestCheck_ComparesWithRunningJava": {only34, every},
		"TestCheck_Version":                 {nil, every},
		"TestSecure_CheckVersion":           {nil, both34},

		"TestEdits_XMLAsViewer":   {only34, every},
		"TestEdits_EveryOpcode":   {nil, every},
		"TestEdits_FirstReleases": {nil, hadoop.FirstOfEachLine()},
		"TestEdits_Follow":        {nil, both34},

		"TestSwap_InPlace":              {only27, withBetween},
		"TestSwap_KilledUnderLoad":      {nil, every},
		"TestSwap_OtherDirectory":       {nil, only27},
		"TestSwap_Locked":               {nil, every},
		"TestReserve_JavaIgnoresIt":     {nil, every},
		"TestDamage_HandledLikeJava":    {only34, every},
		"TestHA_UpgradeKills":           {nil, every},
		"TestUpgrade_SameTrees":         {nil, every},
		"TestHTTP_GetJournal":           {both34, every},
		"TestReadme":                    {nil, only34},
		"TestLogLevel":                  {nil, every},
		"TestRPC_ErrorMatrix":           {only34, since3},
		"TestRPC_EditsCache":            {only34, since3},
		"TestBeans_ChangeLikeJava":      {nil, every},
		"TestJps_ListsAsJava":           {nil, both34},
		"TestExporter_MatchesJavaAgent": {nil, both34},
		"TestSinks_MatchJava":           {nil, both34},
		"TestProm_MatchesJava":          {only34, since3},
	}
}()

// upgradePaths returns the pairs of old and new releases for TestHA_Upgrade and TestHA_MixedUpgrade. The layout version
// does not change within a release or from 3.4.2 to 3.5.0.
func upgradePaths() [][2]hadoop.Release {
	var ways [][2]hadoop.Release
	for i, before := range hadoop.Releases() {
		for _, after := range hadoop.Releases()[i:] {
			ways = append(ways, [2]hadoop.Release{before, after})
		}
	}
	return ways
}

// releases returns the releases that releaseTable lists for the test. It skips a test that has no CI releases, except
// in a long run.
func releases(t *testing.T) []hadoop.Release {
	t.Helper()
	row, ok := releaseTable[t.Name()]
	if !ok {
		t.Fatalf("%s has no row in releaseTable", t.Name())
	}
	if len(row.ci) == 0 {
		onlyLong(t)
	}
	if isLongRun() {
		return row.long
	}
	return row.ci
}

// onlyLong skips the test unless COMPAT_LONG=1 is set. It fails the test instead if rules.md claims that CI runs it.
func onlyLong(t *testing.T) {
	t.Helper()
	if !isLongRun() {
		if documentedInCI(t) {
			t.Fatal("rules.md says that CI runs this test: give it a row in releaseTable or withoutRow")
		}
		t.Skip("only with COMPAT_LONG=1, as in make long")
	}
}

// isLongRun reports whether COMPAT_LONG=1 is set, as it is by make long.
func isLongRun() bool { return os.Getenv("COMPAT_LONG") == "1" }
