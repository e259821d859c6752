package check

import (
	"math"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"gojn/internal/admin/fsck"
	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
	"gojn/internal/daemon"
)

const cacheSizeKeyPrefix = "dfs.journalnode.edit-cache-size."

// compareCache warns if gojn's edits cache, which all journals share, is smaller than the sum of the Java JournalNode's
// per-journal caches. In a quorum of gojn and Java nodes, a standby NameNode that lags too far for gojn's cache would
// be served only by the Java nodes. Their caches may still contain an edit that a recovery has discarded.
func (c *checker) compareCache(s *subject, r *runningNode) {
	if !c.settings.Cache.Enabled {
		return
	}
	var journals int64
	for _, dir := range c.settings.UsedDirs() {
		roots, _ := fsck.Roots(dir, nil) // the directory may have no journals yet
		journals += int64(len(roots))
	}
	journals = max(journals, 1)
	each, known := r.cacheBytes()
	own := daemon.CacheBytes(c.settings.Cache)
	switch {
	case !known && c.settings.Cache.Bytes == 0:
		s.addf(Warning, "the edits cache size of the Java JournalNode is not known: "+
			"find the capacity in its log, and start gojn with -D%sbytes= set to %d times that capacity",
			cacheSizeKeyPrefix, journals)
	case own < journals*each:
		s.addf(Warning, "the Java JournalNode has an edits cache of %s for each journal, "+
			"but gojn would have %s for all journals, which can make a standby abort while Java and gojn nodes are mixed: "+
			"start gojn with -D%sbytes=%d",
			humanize.IBytes(uint64(each)), humanize.IBytes(uint64(own)), cacheSizeKeyPrefix, journals*each)
	}
}

// cacheBytes returns the capacity of each JournaledEditsCache of the Java JournalNode, and whether it could be
// determined.
func (r *runningNode) cacheBytes() (bytes int64, known bool) {
	if bytes, err := conffile.ParseLong(r.config.keys[cacheSizeKeyPrefix+"bytes"].Text); err == nil {
		return bytes, true
	}
	if r.httpInfo == nil {
		return 0, false
	}
	text := r.config.keys[cacheSizeKeyPrefix+"fraction"].Text
	fraction, err := strconv.ParseFloat(strings.TrimRight(text, "fFdD"), 32)
	if err != nil { // neither key is defined, so this Hadoop release has no edits cache
		return 0, true
	}
	capacity := int64(float32(r.httpInfo.MaxHeap) * float32(fraction))
	if compat.IntCacheCapacity.In(compat.VersionOf(r.config.release)) {
		capacity = min(capacity, math.MaxInt32)
	}
	return capacity, r.httpInfo.MaxHeap > 0
}
