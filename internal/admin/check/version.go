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
	"gojn/internal/cluster/nodeclient"
	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/internal/daemon/listen"
	"gojn/internal/fault"
	"gojn/storage/smallfile"
)

// ownVersion is the zero value if no edits directory has the journal. A NameNode need not name its nameservice, so any of them may count.
// The error is why one of them may have it all the same.
func (c *checker) ownVersion(j peers.Journal) (_ storage.StorageInfo, unreadable error) {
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

// startVersion holds this node's VERSION against a peer's. rpc is nil and base is "" for a peer that cannot be called.
func (c *checker) startVersion(ctx context.Context, rpc *peers.Peers, base string, peer peers.Peer, j peers.Journal) {
	c.start(fmt.Sprintf("version %s/%s", peer, j.ID), func(s *subject) {
		info, err := c.ownVersion(j)
		if err != nil {
			s.unexaminedf("%v", err)
			return
		}
		own := quorum.Whole(info)
		if own.NamespaceID == 0 {
			s.unexaminedf("this node has no VERSION to compare: run the check again when it has the journal")
			return
		}
		var theirs quorum.Version
		web, err := c.webOf(ctx, base, peer)
		if err == nil {
			theirs, err = admin.AskVersion(ctx, rpc, web, peer, j)
		}
		compareVersions(s, own, theirs, err)
	})
}

// webOf tries the configured port if the peer has not named its own. On a machine with several nodes that may be another one's.
func (c *checker) webOf(ctx context.Context, base string, peer peers.Peer) (nodeclient.Client, error) {
	if base != "" {
		return c.web(ctx, base)
	}
	port := listen.Ports(c.settings)[1]
	web, err := c.web(ctx, port.Server+"://"+net.JoinHostPort(peer.Host, strconv.Itoa(port.Address.Port)))
	if err != nil {
		return web, err
	}
	found, err := web.Bean(ctx, "RpcActivityForPort"+strconv.Itoa(peer.Port), &struct{}{})
	if err == nil && !found {
		err = fmt.Errorf("another node answers at %s", web.URL)
	}
	return web, err
}

// compareVersions takes an error as the reason why theirs is not whole.
func compareVersions(s *subject, own, theirs quorum.Version, err error) {
	const byHand = "compare the files current/VERSION of both nodes"
	if own.Foreign(theirs) {
		s.add(Failed, fault.OtherCluster.Errorf("this node has the VERSION of %s, and that one of %s: one of them has a wrong edits directory, "+
			"and journalnode status says which", admin.NamespaceOf(own.StorageInfo), admin.NamespaceOf(theirs.StorageInfo)))
		return
	}
	if drift := own.Drift(theirs); drift != "" {
		s.addf(Warning, "this node has %s as that one: %s", drift, admin.DriftRemedy)
	}
	switch {
	case theirs.NamespaceID == 0:
		s.unexaminedf("that node does not report its VERSION (%v): %s", cmp.Or(err, errNoVersion), byHand)
	case err != nil:
		s.unexaminedf("namespace and cluster match, but that node does not report its cTime and layoutVersion (%v): %s", err, byHand)
	case theirs.LayoutVersion == 0:
		s.unexaminedf("namespace and cluster match, but that node's release does not report its layoutVersion: %s", byHand)
	case own.Drift(theirs) == "":
		s.okf("both nodes have the same VERSION")
	}
}

var errNoVersion = errors.New("it has just lost the journal")
