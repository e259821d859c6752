package hadoopconf

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

var cacheAndSyncKeys = &section{title: "Edits cache and JournalNode sync"}

// DefaultImageTransferBandwidth is Hadoop's default of dfs.image.transfer.bandwidthPerSec. It is meant for fsimages, and would make a
// failover wait a second for each 50 MiB of edits.
const DefaultImageTransferBandwidth = 50 << 20

var (
	tailInProgress = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.ha.tail-edits.in-progress", Default: "false", File: HDFSDefault, In27: NotIn27,
		Doc: "`true`: the newest edits stay in memory, for standby and observer NameNodes that tail in-progress " +
			"edits.",
	}, conffile.Boolean)
	cacheBytes = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.journalnode.edit-cache-size.bytes", File: HDFSDefault, In27: NotIn27, ReadLater: true,
		Doc: "Size of the edits cache in bytes, for all journals together (in Java: for each journal). See " +
			"[Operations](operations.md#the-size-of-the-edits-cache).",
	}, conffile.Positive(conffile.NewFormat(conffile.ParseLong, conffile.Integer.Remedy)))
	cacheFraction = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.journalnode.edit-cache-size.fraction", Default: "0.5f", File: HDFSDefault, In27: NotIn27,
		ReadLater: true,
		Doc:       "Without the key above, the cache has this fraction of 64 MiB (in Java: of the heap).",
	}, conffile.NewFormat(parseFraction, "set a number between 0 and 1"))

	imageTransferBandwidth = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.image.transfer.bandwidthPerSec", Default: strconv.Itoa(DefaultImageTransferBandwidth), File: HDFSDefault, Default27: "0",
		ByRelease: true, ReadLater: true,
		Doc: "Bandwidth limit of each `/getJournal` response, in bytes per second. 0 or less: no limit. " +
			"The default value does not apply while a NameNode is becoming active.",
	}, conffile.BytesPerSecond)
	imageTransferTimeout = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.image.transfer.timeout", Default: "60000", File: HDFSDefault, ReadLater: true,
		Doc: "Connect and read timeout of a download during recovery, in milliseconds. 0 or less: none.",
	}, conffile.Milliseconds)

	enableSync = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.journalnode.enable.sync", Default: "true", File: HDFSDefault, In27: NotIn27, Default27: "false",
		ByRelease: true,
		Doc: "The node downloads missing finalized segments from the other JournalNodes. Corrupt segments are " +
			"repaired regardless.",
	}, conffile.Boolean)
	syncFormat = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.journalnode.enable.sync.format", Default: "false", In27: NotIn27,
		Doc: "`true`: an unformatted journal is formatted from another node that has edits, as in Hadoop 3.5. It " +
			"takes part in failovers after the next roll.",
	}, conffile.Boolean)
	syncInterval = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.journalnode.sync.interval", Default: "120000", File: HDFSDefault, In27: NotIn27, ReadLater: true,
		Doc: "Interval between checks for missing segments, in milliseconds.",
	}, conffile.Positive(conffile.Milliseconds))
	syncTimeout = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.edit.log.transfer.timeout", Default: "30000", File: HDFSDefault, In27: NotIn27, ReadLater: true,
		Doc: "Connect and read timeout of these downloads, in milliseconds. 0 or less: none.",
	}, conffile.Milliseconds)
	syncBandwidth = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.edit.log.transfer.bandwidthPerSec", Default: "0", File: HDFSDefault, In27: NotIn27, ReadLater: true,
		Doc: "Bandwidth limit of all downloads of missing segments together, in bytes per second. 0 or less: no limit.",
	}, conffile.BytesPerSecond)

	sharedEditsDir = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.namenode.shared.edits.dir",
		Doc:  "The JournalNodes, with the same value as on the NameNodes: `qjournal://jn1:8485;jn2:8485;jn3:8485/ns1`.",
	}, conffile.Text)
	nameserviceSharedEditsDir = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.namenode.shared.edits.dir.<nameservice>",
		Doc: "Overrides the key above for one nameservice. Until a NameNode connects, the node applies this key to " +
			"the journal whose name ends the URI.",
	}, conffile.Text)
	_ = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.namenode.shared.edits.dir.<nameservice>.<namenode>",
		Doc: "The same for one NameNode. It overrides both keys above if all NameNodes of the nameservice have the " +
			"same value.",
	}, conffile.Text)
	nameNodeIDs = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.ha.namenodes.<nameservice>",
		Doc:  "The NameNodes of a nameservice.",
	}, conffile.List)
	resolveNames = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.namenode.edits.qjournals.resolution-enabled", Default: "false", File: HDFSDefault, In27: NotIn27,
		Doc: "`true`: a host in `dfs.namenode.shared.edits.dir` stands for as many nodes as it has addresses (IPv4, " +
			"if there are any).",
	}, conffile.Boolean)
	resolver = newKey(cacheAndSyncKeys, Key{
		Name: "dfs.namenode.edits.qjournals.resolver.impl", File: HDFSDefault, In27: NotIn27,
		Doc: "The class that resolves the JournalNodes' names. With any except `" + DNSResolver + "` the other nodes are " +
			"unknown, with a warning.",
	}, conffile.Text)
)

// DNSResolver is the Java class name of the only host name resolver that gojn supports.
const DNSResolver = "org.apache.hadoop.net.DNSDomainNameResolver"

// EditsCache configures the cache that serves getJournaledEdits (Java's JournaledEditsCache). If Enabled is false, the
// other fields are zero.
type EditsCache struct {
	Enabled  bool
	Bytes    int64   // capacity of the cache; 0 if not configured
	Fraction float64 // share of the nominal heap size to use if Bytes is 0; strictly between 0 and 1
}

// Sync configures how the node downloads missing segments from other nodes (Java's JournalNodeSyncer). If Enabled is
// false, the other fields are zero.
type Sync struct {
	Enabled   bool
	Format    bool          // whether an unformatted journal may be formatted from another node
	Interval  time.Duration // time between checks for missing segments; always positive
	Timeout   time.Duration // connect and read timeout; 0 means none
	Bandwidth int64         // bytes per second for all downloads combined; 0 means no limit
}

// SharedEdits holds the settings that list the JournalNodes of each journal. As in Java, the values are not validated
// until they are used.
type SharedEdits struct {
	Base         string              // dfs.namenode.shared.edits.dir
	BySuffix     map[string]string   // overrides of Base, keyed by <nameservice> or <nameservice>.<namenode>
	NameNodes    map[string][]string // dfs.ha.namenodes.<nameservice>
	Nameservices []string            // same as JournalNode.Nameservices
	ResolveNames bool                // whether a host name expands to one node for each of its addresses
	Resolver     string              // Java class that resolves the host names
}

func (r *reader) editsCache() EditsCache {
	if !tailInProgress.read(r) {
		return EditsCache{}
	}
	return EditsCache{Enabled: true, Bytes: cacheBytes.read(r), Fraction: cacheFraction.read(r)}
}

// MaxBytes returns the capacity of the cache, which is c.Bytes if set and otherwise c.Fraction times memory. The memory
// argument, in bytes, stands in for the size of Java's heap.
func (c EditsCache) MaxBytes(memory int64) int64 {
	if c.Bytes > 0 {
		return c.Bytes
	}
	return int64(min(float64(memory)*c.Fraction, math.MaxInt64/2))
}

// parseFraction parses a Java float, such as 0.5f, that must lie strictly between 0 and 1.
func parseFraction(s string) (float64, error) {
	f, err := strconv.ParseFloat(strings.TrimRight(conffile.Trim(s), "fFdD"), 64)
	if err != nil {
		return 0, errors.New("not a number")
	}
	if !(f > 0 && f < 1) { // also rejects NaN
		return 0, errors.New("it should be a positive float value, less than 1.0")
	}
	return f, nil
}

func (r *reader) sync() Sync {
	if !enableSync.read(r) {
		return Sync{}
	}
	return Sync{
		Enabled:   true,
		Format:    syncFormat.read(r),
		Interval:  syncInterval.read(r),
		Timeout:   syncTimeout.read(r),
		Bandwidth: syncBandwidth.read(r),
	}
}

func (r *reader) sharedEdits(nameservices []string) SharedEdits {
	s := SharedEdits{
		Base:         sharedEditsDir.read(r),
		BySuffix:     map[string]string{},
		NameNodes:    map[string][]string{},
		Nameservices: nameservices,
		ResolveNames: resolveNames.read(r),
		Resolver:     resolver.read(r),
	}
	nameserviceSharedEditsDir.forEachMatch(r, func(suffix string, key typedKey[string]) {
		if value := key.read(r); value != "" {
			s.BySuffix[suffix] = value
		}
	})
	nameNodeIDs.forEachMatch(r, func(nameservice string, key typedKey[[]string]) {
		s.NameNodes[nameservice] = key.read(r)
	})
	if s.Resolver == "" {
		s.Resolver = DNSResolver
	}
	if s.ResolveNames && s.Resolver != DNSResolver {
		r.warn(resolver.Key, unsupported.NameResolver.Sprintf(
			"this class is not supported: this node cannot find the other JournalNodes; remove the key"))
	}
	return s
}
