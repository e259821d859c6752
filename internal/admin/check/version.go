package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"gojn/internal/admin"
	"gojn/internal/daemon"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
	"gojn/storage/smallfile"
)

// localVersion returns the contents of the local VERSION file of j, or the zero value if there is none. It searches all
// edits directories, because a journal's directory depends on the nameservice ID in the NameNode's requests, which is
// optional. It returns an error only if it found no valid VERSION and one of the candidate files was unreadable.
func (c *checker) localVersion(j peers.Journal) (_ storage.StorageInfo, unreadable error) {
	dirs := c.settings.UsedDirs()
	if likely := c.settings.DirFor(j.Nameservice); slices.Contains(dirs, likely) {
		dirs = slices.Insert(dirs, 0, likely)
	}
	for _, dir := range dirs {
		if info := storage.ViewOf(c.fsys, filepath.Join(dir, j.ID)).Examine().Info; info.NamespaceID != 0 {
			return info, nil
		}
		_, err := smallfile.Read(c.fsys, filepath.Join(dir, j.ID, storage.CurrentName, storage.VersionName))
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
			unreadable = fmt.Errorf("this node's journal cannot be read (%w): run the check as the service user", err)
		}
	}
	return storage.StorageInfo{}, unreadable
}

// startVersionCheck starts a check that compares the local VERSION of j with the peer's. The base argument is the
// peer's HTTP URL. If the peer does not accept RPCs from JournalNodes, rpc is nil and base is empty.
func (c *checker) startVersionCheck(ctx context.Context, rpc *peers.Peers, base string, peer peers.Peer, j peers.Journal) {
	c.start(fmt.Sprintf("version %s/%s", peer, j.ID), func(s *subject) {
		info, err := c.localVersion(j)
		if err != nil {
			s.unexaminedf("%v", err)
			return
		}
		own := quorum.VersionOf(info)
		if own.NamespaceID == 0 {
			s.unexaminedf("this node has no VERSION file to compare: run the check again when this node has the journal")
			return
		}
		var theirs quorum.Version
		web, err := c.peerHTTPClient(ctx, base, peer)
		if err == nil {
			theirs, err = admin.QueryVersion(ctx, rpc, web, peer, j)
		}
		compareVersions(s, own, theirs, err)
	})
}

// peerHTTPClient returns an HTTP client for peer at the URL base. If base is empty, it tries the local node's HTTP port
// number on the peer's host, and verifies that the right node responds there, since one machine may run several.
func (c *checker) peerHTTPClient(ctx context.Context, base string, peer peers.Peer) (servlet.Client, error) {
	if base != "" {
		return c.httpClient(ctx, base)
	}
	port := daemon.Ports(c.settings)[1]
	web, err := c.httpClient(ctx, port.Server+"://"+net.JoinHostPort(peer.Host, strconv.Itoa(port.Address.Port)))
	if err != nil {
		return web, err
	}
	found, err := web.Bean(ctx, "RpcActivityForPort"+strconv.Itoa(peer.Port), &struct{}{})
	if err == nil && !found {
		err = fmt.Errorf("a different JournalNode responds at %s", web.URL)
	}
	return web, err
}

// compareVersions records how the peer's VERSION compares with the local one. A non-nil err explains why theirs is
// incomplete.
func compareVersions(s *subject, own, theirs quorum.Version, err error) {
	const byHand = "compare the current/VERSION files of both nodes"
	if own.Foreign(theirs) {
		s.add(Failed, fault.OtherCluster.Errorf("the VERSION files disagree (this node is part of %s, and that one of %s): "+
			"either this node or the peer has the wrong edits directory; run journalnode status to find out which",
			admin.NamespaceOf(own.StorageInfo), admin.NamespaceOf(theirs.StorageInfo)))
		return
	}
	if drift := own.Drift(theirs); drift != "" {
		s.addf(Warning, "this node's VERSION file differs from the peer's (%s): %s", drift, admin.DriftRemedy)
	}
	switch {
	case theirs.NamespaceID == 0:
		s.unexaminedf("the peer does not report the contents of its VERSION file (%v): %s", cmp.Or(err, errNoVersion), byHand)
	case err != nil:
		s.unexaminedf("namespace and cluster match, but the peer does not report its cTime and layoutVersion (%v): %s",
			err, byHand)
	case theirs.LayoutVersion == 0:
		s.unexaminedf("namespace and cluster match, but the peer's release does not report its layoutVersion: %s", byHand)
	case own.Drift(theirs) == "":
		s.okf("the VERSION files of both nodes match")
	}
}

var errNoVersion = errors.New("the journal is no longer formatted on the peer")
