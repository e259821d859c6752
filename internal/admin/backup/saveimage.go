package backup

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/rand"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// An imageSource describes one copy of an fsimage, on a NameNode or in a local directory.
type imageSource struct {
	txid   storage.TxID
	layout int32
	origin Origin
	fetch  func(context.Context, io.Writer) error // writes the image and verifies its digest
}

// An imageTransfer copies an fsimage to a temporary directory in the target, so that segments can still be appended in
// the meantime. The image gets its entry number only when it is complete.
type imageTransfer struct {
	dir          string
	txid         storage.TxID
	isOlderImage bool

	cleanUp func()
	done    chan struct{} // closed once the fields below are set
	Entry   *Entry
	errs    []error // one error for each failed attempt
}

const partialImagePrefix = "image" + filestore.PartialMarker

func (s *saver) hasNewImage(n *nameNode) bool {
	newerThanSaved := s.lastImage == nil || n.imageTxID > s.lastImage.Last
	newerThanTransfer := s.transfer == nil || s.transfer.isOlderImage || n.imageTxID > s.transfer.txid
	return newerThanSaved && newerThanTransfer
}

// isUsefulImage reports whether the image at txid is worth saving: it must be newer than the last saved image, and
// saved segments must cover everything from it to the end of the backup. An image beyond the saved segments is
// rejected, because sameHistory could not check the transactions in between.
func (s *saver) isUsefulImage(txid storage.TxID) bool {
	oldest := max(s.lastSegment.ContiguousFrom-1, s.minImageTxID)
	isNew := s.lastImage == nil || txid > s.lastImage.Last
	return oldest <= txid && txid <= s.lastSegment.Last && isNew
}

// beginWithImage starts the backup of a journal that has no finalized segment yet, by saving the newest image if the
// in-progress segment directly follows it. It does nothing if a local NameNode directory contains an older image,
// because only a first backup saves older images, and it needs a finalized segment to do so.
func (s *saver) beginWithImage(ctx context.Context) error {
	txid := s.live.nameNodes[0].imageTxID
	if !s.live.HasInProgressSegmentAt(txid + 1) {
		return nil
	}
	dirs := s.findNameDirs()
	hasOlderImage := func(d *nameDir) bool { return len(d.images) > 0 && d.images[0] < txid }
	if slices.ContainsFunc(dirs, hasOlderImage) {
		return nil
	}
	if err := s.chain.store.MkdirAll(s.chain.dir); err != nil {
		return err
	}
	s.lastSegment = &Entry{First: txid, Last: txid, ContiguousFrom: txid + 1}
	err := s.saveImages(ctx, true)
	s.lastSegment = s.lastImage
	return err
}

// saveImages saves any pending older images and then the newest image. It starts a download from a NameNode only if the
// continues argument is true, meaning that the cluster is known to share the backup's history. In a continuous backup
// it waits for a limited time (see Session), and leaves an unfinished transfer running.
func (s *saver) saveImages(ctx context.Context, continues bool) error {
	var timeout <-chan time.Time
	if !s.isOneTime() {
		timeout = time.After(s.ImageWait)
	}
	for {
		if s.transfer == nil {
			if err := s.startNextImage(ctx, continues); err != nil || s.transfer == nil {
				return err
			}
		}
		select {
		case <-s.transfer.done:
		case <-timeout:
			s.notef("the fsimage at txid %d is being saved", s.transfer.txid)
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		transfer := s.transfer
		s.transfer = nil
		if err := s.finishTransfer(ctx, transfer); err != nil {
			return err
		}
	}
}

func (s *saver) startNextImage(ctx context.Context, continues bool) error {
	for len(s.olderImages) > 0 {
		next := s.olderImages[0]
		s.olderImages = s.olderImages[1:]
		if s.isUsefulImage(next[0].txid) {
			return s.startTransfer(ctx, true, next...)
		}
	}
	var sources []imageSource
	for _, n := range s.live.nameNodes {
		if !continues || n.layout == 0 || !s.isUsefulImage(n.imageTxID) {
			continue
		}
		url := n.url + imageURLPath(n.imageTxID) + peers.StorageInfoParam(s.live.identity.storageInfo(n.layout))
		fetch := func(ctx context.Context, w io.Writer) error {
			_, err := n.cluster.Fetcher().Fetch(ctx, url, w)
			return err
		}
		sources = append(sources, imageSource{n.imageTxID, n.layout, n.Origin, fetch})
		n.layout = 0 // try this NameNode only once per call of Save
	}
	if len(sources) == 0 {
		return nil
	}
	return s.startTransfer(ctx, false, sources...)
}

// startTransfer starts copying an image to the target in the background, from the first of sources that can be read.
func (s *saver) startTransfer(ctx context.Context, older bool, sources ...imageSource) error {
	names, err := s.chain.store.List(s.chain.dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if strings.HasPrefix(name, partialImagePrefix) {
			// Remove what a killed process left behind. On failure, the next transfer tries again.
			_ = s.chain.discard(path.Join(s.chain.dir, name))
		}
	}
	dest := &chain{store: s.chain.store}
	release := func() {}
	if !s.isOneTime() {
		// The target must stay usable after ctx is canceled, so that the partial image can be removed.
		target, err := s.OpenTarget(context.WithoutCancel(ctx))
		if err != nil {
			return err
		}
		dest.store = target.store
		release = func() { _ = target.Close() }
	}
	ctx, cancel := context.WithCancel(ctx)
	transfer := &imageTransfer{
		dir:          path.Join(s.chain.dir, partialImagePrefix+rand.Text()[:8]),
		txid:         sources[0].txid,
		isOlderImage: older,
		done:         make(chan struct{}),
	}
	transfer.cleanUp = func() {
		cancel()
		<-transfer.done
		_ = dest.store.RemoveAll(transfer.dir) // on failure, the next transfer removes the directory
		release()
	}
	s.transfer = transfer
	template := Entry{Identity: s.live.identity, ContiguousFrom: s.lastSegment.ContiguousFrom}
	go transfer.run(ctx, dest, template, sources)
	return nil
}

func (t *imageTransfer) run(ctx context.Context, c *chain, template Entry, sources []imageSource) {
	defer close(t.done)
	for _, from := range sources {
		e := template
		e.Range = storage.Range{First: from.txid, Last: from.txid}
		e.Layout = from.layout
		e.Origin = &from.origin
		file := path.Join(t.dir, e.FileName()+".zst")
		digest := md5.New()
		var fetchErr error
		err := c.store.Mkdir(t.dir)
		if err == nil {
			err = c.store.Write(file, func(w io.Writer) error {
				return c.pack(ctx, &e, w, func(w io.Writer) error {
					fetchErr = from.fetch(ctx, io.MultiWriter(w, digest))
					return fetchErr
				})
			})
		}
		if err == nil {
			e.MD5 = fmt.Sprintf("%x", digest.Sum(nil))
			t.Entry = &e
			return
		}
		t.errs = append(t.errs, fmt.Errorf("cannot save %s in the backup: %w", e.FileName(), err))
		if fetchErr == nil {
			return // the target failed, so another source would not help
		}
		if err := c.store.RemoveAll(file); err != nil {
			return
		}
	}
}

// finishTransfer reports the errors of a finished transfer, and appends its image to the backup if the image is still
// useful.
func (s *saver) finishTransfer(ctx context.Context, transfer *imageTransfer) error {
	defer transfer.cleanUp()
	for i, err := range transfer.errs {
		switch {
		case transfer.Entry == nil && transfer.isOlderImage:
			s.reportSkipped("%v", err)
		case transfer.Entry == nil && i == len(transfer.errs)-1:
			return err
		default:
			s.notef("%v", err)
		}
	}
	e := transfer.Entry
	if e == nil || e.ContiguousFrom != s.lastSegment.ContiguousFrom || !s.isUsefulImage(e.Last) {
		return nil
	}
	if repaired, err := s.repairImage(e, transfer.dir); repaired || err != nil {
		return err
	}
	head := cmp.Or(s.head, new(Entry))
	e.Format = entryFormat
	e.Number = head.Number + 1
	e.Saved = time.Now().UTC()
	e.PreviousHash = head.hash
	err := s.chain.writeEntry(ctx, transfer.dir, e)
	if err == nil {
		err = s.chain.store.RenameDir(transfer.dir, s.chain.entryDir(e.Number))
	}
	if err != nil {
		if other, _ := s.chain.readEntry(e.Number); other != nil && other.hash != e.hash {
			return filestore.Refusef("another backup has just written entry %d of %s: run only one backup per target",
				e.Number, s.chain.dir)
		}
		return fmt.Errorf("cannot save %s in the backup: %w", e.FileName(), err)
	}
	s.chain.heads.remember(s.chain.dir, e)
	s.head = e
	s.lastImage = e
	s.result.Images++
	s.result.Bytes += e.Size
	return nil
}
