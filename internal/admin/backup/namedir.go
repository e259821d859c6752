package backup

import (
	"cmp"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/admin"
	"gojn/storage"
	"gojn/storage/smallfile"
)

// A nameDir describes the current/ subdirectory of a NameNode storage directory on this machine. It is read directly
// because a NameNode reports only its newest image over HTTP, and a backup made just after an accident needs an older
// one.
type nameDir struct {
	path     string
	layout   int32
	images   []storage.TxID  // in ascending order
	segments []storage.Range // finalized segments, in ascending order
}

// reportSkipped records that a local NameNode directory or one of its images was skipped. The message is added to
// Saved.Problems if the user specified the directories, and to Saved.Notes otherwise.
func (s *saver) reportSkipped(format string, args ...any) {
	if len(s.NameDirs) > 0 {
		s.problemf(format, args...)
	} else {
		s.notef(format, args...)
	}
}

// findNameDirs reads the NameNode directories that the user specified or, by default, those of the NameNodes' own
// directories that exist on this machine.
func (s *saver) findNameDirs() (dirs []*nameDir) {
	names := s.NameDirs
	if len(names) == 0 {
		site := &admin.Site{Conf: s.Cluster.Conf}
		for _, n := range s.live.nameNodes {
			names = append(names, n.Dirs...)
			for name := range strings.SplitSeq(site.Get("dfs.namenode.name.dir", n.Nameservice, n.ID), ",") {
				names = append(names, strings.TrimPrefix(strings.TrimSpace(name), "file:"))
			}
		}
		names = slices.DeleteFunc(names, func(name string) bool { return !filepath.IsAbs(name) })
		for i := range names {
			names[i] = filepath.Clean(names[i])
		}
		slices.Sort(names)
	}
	for _, name := range slices.Compact(slices.Clone(names)) {
		d, err := s.readNameDir(name)
		switch {
		case err == nil:
			dirs = append(dirs, d)
		case len(s.NameDirs) > 0 || !isNotExist(err):
			s.reportSkipped("older fsimages are not backed up from %s: %v", name, err)
		}
	}
	return dirs
}

var imageName = regexp.MustCompile(`^fsimage_(\d{19})$`)

func (s *saver) readNameDir(name string) (*nameDir, error) {
	d := &nameDir{path: filepath.Join(name, "current")}
	if filepath.Base(name) == "current" {
		d.path = name
	}
	text, err := os.ReadFile(filepath.Join(d.path, "VERSION"))
	if err != nil {
		return nil, err
	}
	version, err := smallfile.ParseProperties(text)
	if err != nil {
		return nil, fmt.Errorf("VERSION: %w", err)
	}
	expected := []struct{ key, value string }{
		{"storageType", "NAME_NODE"},
		{"namespaceID", fmt.Sprint(s.live.identity.ID)},
		{"clusterID", s.live.identity.ClusterID},
		{"blockpoolID", s.live.identity.BlockPoolID},
		{"cTime", fmt.Sprint(s.live.identity.CTime)},
	}
	for _, want := range expected {
		if got := version[want.key]; got != want.value {
			return nil, fmt.Errorf("its VERSION file has %s %q, not %s", want.key, got, want.value)
		}
	}
	layout, err := strconv.ParseInt(version["layoutVersion"], 10, 32)
	if err != nil {
		return nil, fmt.Errorf("VERSION: layoutVersion: %w", err)
	}
	d.layout = int32(layout)
	files, err := os.ReadDir(d.path)
	for _, f := range files { // sorted by name, and therefore by txid
		if m := imageName.FindStringSubmatch(f.Name()); m != nil {
			if txid, err := strconv.ParseInt(m[1], 10, 64); err == nil {
				d.images = append(d.images, storage.TxID(txid))
			}
		} else if seg, ok := storage.ParseSegmentName(f.Name()); ok && !seg.InProgress {
			d.segments = append(d.segments, storage.Range{First: seg.First, Last: seg.Last})
		}
	}
	return d, err
}

func (d *nameDir) imageFile(txid storage.TxID) string {
	return fmt.Sprintf("%s/fsimage_%019d", d.path, txid)
}

func (d *nameDir) digest(txid storage.TxID) (string, error) {
	text, err := os.ReadFile(d.imageFile(txid) + ".md5")
	digest, _, _ := strings.Cut(string(text), " ")
	return strings.ToLower(digest), err
}

func (d *nameDir) copyImage(txid storage.TxID, w io.Writer) error {
	want, err := d.digest(txid)
	if err != nil {
		return err
	}
	f, err := os.Open(d.imageFile(txid))
	if err != nil {
		return err
	}
	defer f.Close()
	sum := md5.New()
	_, err = io.Copy(io.MultiWriter(w, sum), f)
	if err == nil && fmt.Sprintf("%x", sum.Sum(nil)) != want {
		err = fmt.Errorf("%s does not match its .md5 file", f.Name())
	}
	return err
}

// withSegment verifies the local copy of segment r and calls use with its content, excluding the padding.
func (d *nameDir) withSegment(r storage.Range, use func(content *io.SectionReader, layout int32) error) error {
	f, err := os.Open(filepath.Join(d.path, r.Segment().Name))
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	scan, err := storage.CheckFinalized(r.Segment(), f, info.Size())
	if err != nil {
		return fmt.Errorf("%s: %w", f.Name(), err)
	}
	return use(io.NewSectionReader(f, 0, scan.EndOffset), scan.LayoutVersion)
}

// sharedHistoryEnd returns the txid up to which d is known to share the cluster's history, or -1 if there is no
// evidence that it does. The evidence is an image that matches a NameNode's, or a segment that contains a timestamp and
// matches the JournalNodes' copies. VERSION is no evidence, because restoring a cluster does not change it.
func (s *saver) sharedHistoryEnd(ctx context.Context, d *nameDir) storage.TxID {
	for _, txid := range slices.Backward(d.images) {
		image := &Entry{First: txid, Last: txid}
		image.MD5, _ = d.digest(txid)
		if image.MD5 != "" && s.live.anyNameNodeHasImage(ctx, image) {
			return txid
		}
	}
	for _, r := range slices.Backward(d.segments) {
		e := &Entry{Range: r, Number: -1} // any nonzero number makes IsTail false
		err := d.withSegment(r, func(content *io.SectionReader, _ int32) (err error) {
			e.Latest, err = latestTime(content)
			if err != nil || e.Latest.IsZero() {
				return err
			}
			sum := newHashingWriter(ctx)
			_, err = io.Copy(sum, content)
			e.SHA256 = sum.hex()
			return cmp.Or(err, s.live.CompareSegment(ctx, e))
		})
		if err == nil && !e.Latest.IsZero() {
			return r.Last
		}
		if errors.Is(err, ErrNoCopy) && r.Last < s.live.Quorum.First() {
			break
		}
	}
	return -1
}

// planOlderImages queues for saving the images in dirs that are older than the NameNodes' newest. An image qualifies if
// it is known to belong to the cluster's history, and intact local segments fill any gap between it and segments[0].
// planOlderImages returns segments with those local segments prepended. A NameNode's copy of a segment may lack the
// last batch, so it is used only if the next segment starts right after it.
func (s *saver) planOlderImages(ctx context.Context, dirs []*nameDir, segments []storage.Range) []storage.Range {
	images := make(map[storage.TxID][]imageSource)
	ending := make(map[storage.TxID][]localSegment)
	for _, d := range dirs {
		proven := s.sharedHistoryEnd(ctx, d)
		if proven < 0 && len(d.images) > 0 {
			s.reportSkipped("older fsimages are not backed up from %s: "+
				"the directory shares no fsimage or segment with the cluster, and may have diverged", d.path)
		}
		for _, txid := range d.images {
			if txid <= proven {
				fetch := func(_ context.Context, w io.Writer) error { return d.copyImage(txid, w) }
				images[txid] = append(images[txid], imageSource{txid, d.layout, s.live.nameNodes[0].Origin, fetch})
			}
		}
		for _, r := range d.segments {
			if r.First <= proven {
				ending[r.Last] = append(ending[r.Last], localSegment{r, d})
			}
		}
	}
	var earlier []storage.Range // in descending order
	first := segments[0].First
	s.olderImages = nil
	s.localSegments = make(map[storage.Range]*nameDir)
	for _, txid := range slices.Backward(slices.Sorted(maps.Keys(images))) {
		var more []storage.Range
		at := first
		for at > txid+1 {
			i := slices.IndexFunc(ending[at-1], func(l localSegment) bool {
				return l.dir.withSegment(l.Range, func(*io.SectionReader, int32) error { return nil }) == nil
			})
			if i < 0 {
				break
			}
			l := ending[at-1][i]
			more = append(more, l.Range)
			at = l.First
			s.localSegments[l.Range] = l.dir
		}
		if at > txid+1 {
			s.reportSkipped("the fsimage at txid %d is skipped: "+
				"neither the JournalNodes nor the name directories have an intact segment that ends at txid %d", txid, at-1)
			break
		}
		earlier = append(earlier, more...)
		first = at
		if txid < s.live.nameNodes[0].imageTxID {
			s.olderImages = slices.Insert(s.olderImages, 0, images[txid])
		}
	}
	slices.Reverse(earlier)
	return append(earlier, segments...)
}

type localSegment struct {
	storage.Range
	dir *nameDir
}
