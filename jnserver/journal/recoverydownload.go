package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// download fetches a segment into a temporary file, syncs it, and returns the URL that it came from. It tries fromURL, which the writer has
// chosen. If that source fails, it tries the nodes that have finalized exactly the accepted range: their copies are committed, so they
// cannot differ.
func (j *Journal) download(ctx context.Context, accept SegmentState, epoch storage.Epoch, fromURL string) (
	d *storage.Download, from string, err error,
) {
	d, err = j.downloadFrom(ctx, accept, epoch, fromURL)
	var failed *fetchError
	if !errors.As(err, &failed) || j.env.Peers == nil {
		return d, fromURL, err
	}
	ctx, cancel := j.within(ctx, OtherSources)
	defer cancel()
	sources := j.env.Peers.Sources(ctx, j.jid, j.dir.Info(), accept.Start, accept.End)
	if len(sources) > 0 {
		j.emit(SourceFailed{State: accept, From: fromURL, Err: err})
	}
	for _, url := range sources {
		if url == fromURL || ctx.Err() != nil {
			continue
		}
		d, other := j.downloadFrom(ctx, accept, epoch, url)
		if other == nil {
			return d, url, nil
		}
		j.emit(SourceFailed{State: accept, From: url, Err: other})
	}
	return nil, fromURL, err
}

// fetchError marks a download that failed because of its source, so that another source is worth trying.
type fetchError struct{ error }

func (e *fetchError) Unwrap() error { return e.error }

// localWriter records a write error, to tell a failure of the local disk from a failure of the source.
type localWriter struct {
	io.Writer
	err error
}

func (w *localWriter) Write(p []byte) (n int, err error) {
	n, err = w.Writer.Write(p)
	if err != nil {
		w.err = err
	}
	return n, err
}

// downloadFrom fetches a segment from one source. The file must be intact and end exactly at the accepted txid. Java checks neither.
func (j *Journal) downloadFrom(ctx context.Context, accept SegmentState, epoch storage.Epoch, url string) (*storage.Download, error) {
	d, err := j.dir.CreateDownload(accept.Start, epoch)
	if err != nil {
		return nil, err
	}
	local := &localWriter{Writer: d}
	if _, err = j.env.Fetcher.Fetch(ctx, url, local); err != nil && local.err == nil {
		err = &fetchError{err}
	}
	if err == nil {
		err = j.checkDownload(ctx, d, accept, url)
	}
	if err == nil {
		err = d.Finish()
	}
	if err != nil {
		_ = d.Abandon() // err is what the caller must see
		return nil, err
	}
	return d, nil
}

// checkDownload checks a download, and fills its holes from this node's copy and the other nodes' copies. A download can have holes because
// the source may be a Java node, which does not look for damage, or a gojn node that has not found the damage yet.
func (j *Journal) checkDownload(ctx context.Context, d *storage.Download, accept SegmentState, url string) error {
	scan, err := d.Scan()
	if err != nil {
		return err
	}
	why := scan.Holds(accept.Start, accept.End)
	if why != nil && j.add.Repairs != nil && scan.End <= accept.End {
		if err = j.add.Repairs.Refill(ctx, d, accept, url); err != nil {
			why = fmt.Errorf("%w; %w", why, err)
		} else if scan, err = d.Scan(); err != nil {
			return err
		} else {
			why = scan.Holds(accept.Start, accept.End)
		}
	}
	if why != nil {
		return &fetchError{refuse(javaerr.IOException, "The segment downloaded from %s cannot be used where txids %s to %s were expected: %v",
			url, accept.Start, accept.End, why)}
	}
	return nil
}

// OtherSources limits how long acceptRecovery tries other nodes than the chosen source. The call holds the journal's lock, for which the
// next writer waits once this writer has given up.
const OtherSources = time.Minute
