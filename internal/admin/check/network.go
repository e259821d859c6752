package check

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"gojn/hadooprpc"
	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/javaerr"
	"gojn/internal/daemon"
	"gojn/internal/fault"
	"gojn/internal/security"
	"gojn/internal/security/ssl"
	"gojn/jnserver/peers"
	"gojn/servlet"
	"gojn/storage"
)

// checkAddresses checks that the node can listen on its addresses, and would be reachable under its host names.
func (c *checker) checkAddresses(ctx context.Context, s *subject, others *peers.Peers) {
	ports := daemon.Ports(c.settings)
	var listens []string
	for _, p := range ports {
		listens = append(listens, p.Address.String())
		c.nodeToReplace().checkPort(ctx, s, Failed, p.Address)
		p.Address.Port = 0 // the running node occupies the configured port
		l, err := p.Open(nil)
		if err != nil {
			s.addf(Failed, "%v", err)
			continue
		}
		_ = l.Close()
	}
	names := daemon.OwnNames(ctx, c.settings, others)
	// A Kubernetes Service has an address that no machine has, so the node's own name counts too.
	isNamed := others.Lists(peers.Peer{Host: c.settings.RPC.Address.Host, Port: c.settings.RPC.Address.Port})
	if hosts, certain := others.OwnHosts(ctx); len(hosts) > 0 && !certain && !isNamed {
		s.addf(Warning, "none of the configured JournalNodes (%s) matches this machine and port %d: "+
			"correct dfs.namenode.shared.edits.dir or dfs.journalnode.rpc-address, unless the node is new or you use NAT",
			strings.Join(hosts, ", "), c.settings.RPC.Address.Port)
	}
	for _, name := range names {
		if _, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name); err != nil {
			s.unexaminedf("the node's host name does not resolve here (%v): "+
				"make sure that the NameNodes can reach the node by that name", err)
		}
	}
	if err := daemon.Unreachable(ctx, ports, names, net.DefaultResolver); err != nil {
		s.addf(Failed, "%v", err)
	}
	s.okf("this node is configured as %s, and can listen on %s", strings.Join(names, ", "), strings.Join(listens, ", "))
}

// checkCertificates performs a TLS handshake between the node's client and server configurations. This shows whether a
// peer with the same TLS files could download from this node.
func (c *checker) checkCertificates(ctx context.Context, s *subject, others *peers.Peers) {
	if !c.settings.HTTPPolicy.HTTPS() {
		s.okf("HTTPS is off")
		return
	}
	server, errServer := ssl.NewNodeServer(c.settings.HTTPS, s.logger())
	client, errClient := security.NewClientTLS(c.settings, s.logger())
	if err := errors.Join(errServer, errClient); err != nil {
		s.addf(Failed, "%v", err)
		return
	}
	verdict := Failed
	if c.settings.HTTPPolicy.HTTP() { // peers download over plain HTTP if it is enabled
		verdict = Warning
	}
	for _, name := range daemon.OwnNames(ctx, c.settings, others) {
		config, err := client.Config(ctx, name)
		if err == nil {
			err = handshake(ctx, config, server.Config())
		}
		if err != nil {
			s.addf(verdict, "a gojn node with this ssl-client.xml could not download segments from this node: %v; "+
				"correct the certificate or the truststore", err)
			return
		}
	}
	s.okf("the node's certificate is trusted and valid until %s", server.NotAfter().Format(time.DateOnly))
}

func handshake(ctx context.Context, client, server *tls.Config) error {
	l, err := net.Listen("unix", "@") // net.Pipe is unbuffered, so sending a TLS alert could block
	if err != nil {
		return err
	}
	defer func() { _ = l.Close() }()
	near, err := net.Dial("unix", l.Addr().String())
	if err != nil {
		return err
	}
	defer func() { _ = near.Close() }()
	far, err := l.Accept()
	if err != nil {
		return err
	}
	defer func() { _ = far.Close() }()
	served := make(chan error, 1)
	go func() { served <- tls.Server(far, server).HandshakeContext(ctx) }()
	return cmp.Or(tls.Client(near, client).HandshakeContext(ctx), <-served)
}

// checkPeers checks the list of JournalNodes of each journal, and starts a check for every listed node.
func (c *checker) checkPeers(ctx context.Context, s *subject, others *peers.Peers, fetcher *servlet.Fetcher) {
	journals, errs := others.Journals()
	for _, err := range errs {
		s.addf(Warning, "%v", err)
	}
	if len(journals) == 0 {
		advice := "set the key to the same value as on the NameNodes"
		if uri := admin.OwnQuorum(c.conf); uri != "" {
			advice = "start the node with -D and the value " + uri +
				" (a NameNode without HA does not start with that key in its site files)"
		}
		s.addf(Warning, "dfs.namenode.shared.edits.dir lists no JournalNodes: %s, or this node cannot repair or sync segments", advice)
	}
	for _, j := range journals {
		list, err := others.Of(ctx, j)
		all, _ := others.All(ctx, j)
		if err != nil {
			s.addf(Warning, "%v", err)
			continue
		}
		if c.belongsElsewhere(ctx, others, j) {
			continue
		}
		c.start("peers", func(s *subject) { c.checkNameNodesKnown(ctx, s, j) })
		for i, twin := range others.FindDuplicates(ctx, all, func(int) string { return "" }) {
			s.add(Failed, fault.ListedTwice.Errorf("%s is the same node as %s", all[i], twin).WithRemedy(""))
		}
		for _, peer := range all {
			c.start(fmt.Sprintf("peer %s/%s", peer, j.ID), func(s *subject) {
				if slices.Contains(list.Peers, peer) {
					c.checkPeer(ctx, s, others, fetcher, peer, j)
				} else {
					c.checkJournalExists(ctx, s, others, peer, j)
				}
			})
		}
	}
}

// checkNameNodesKnown warns if the roll after a start could not find the NameNodes of journal j.
func (c *checker) checkNameNodesKnown(ctx context.Context, s *subject, j peers.Journal) {
	cluster, err := admin.Open(ctx, admin.Options{Conf: c.Conf, Journals: []string{j.ID}, Timeout: networkTimeout / 3})
	if err == nil {
		_, err = cluster.ConfiguredNameNodes(ctx, j)
	}
	if err != nil {
		s.addf(Warning, "journal %s: %s", j.ID, diagnose.DescribeUnknownNameNodes(err))
	}
}

// belongsElsewhere reports whether j is a journal of other nodes, whose faults do not concern this node.
func (c *checker) belongsElsewhere(ctx context.Context, others *peers.Peers, j peers.Journal) bool {
	if !others.ListedOnlyElsewhere(ctx, j.ID) {
		return false
	}
	own, err := c.localVersion(j)
	return err == nil && own.NamespaceID == 0
}

// checkJournalExists checks that j exists in a local edits directory. A missing journal is normally a warning. It is a
// failure if the node that gojn would replace has the journal, because that means that gojn is configured with the
// wrong directory.
func (c *checker) checkJournalExists(ctx context.Context, s *subject, others *peers.Peers, self peers.Peer, j peers.Journal) {
	own, err := c.localVersion(j)
	if err != nil {
		s.unexaminedf("%v", err)
		return
	}
	if own.NamespaceID != 0 {
		return
	}
	has := false
	r := c.nodeToReplace()
	isThisJournal := func(root string) bool { return filepath.Base(root) == j.ID }
	singleEditsDir := len(c.settings.Nameservices) < 2 && len(c.settings.EditsDirByNameservice) == 0
	switch {
	case r.process != nil && slices.ContainsFunc(r.process.OpenJournals, isThisJournal):
		has = true
	case r.httpInfo != nil: // /jmx lists even an empty directory as a journal
		_, err := c.fsys.Stat(filepath.Join(c.settings.DirFor(j.Nameservice), j.ID))
		has = err != nil && slices.Contains(r.httpInfo.Journals, j.ID)
	case r.isGojn, singleEditsDir:
		// The RPC is safe only in these cases. Otherwise it could make a Java JournalNode create the edits directory of
		// a nameservice.
		_, err := others.JournalState(ctx, self, j)
		has = err == nil
	}
	movedAside := storage.ViewOf(c.fsys, filepath.Join(c.settings.DirFor(j.Nameservice), j.ID)).MovedAside()
	switch {
	case has:
		s.addf(Failed, "the JournalNode running here has this journal, but none of the configured edits directories contains it: "+
			"run the check with that node's dfs.journalnode.edits.dir, which may be on its command line")
	case movedAside != "":
		s.addf(Warning, "a restore has moved the journal aside (%s): continue or undo the restore with its script. "+
			"If that restore ended long ago, start the node, and run journalnode status", movedAside)
	default:
		s.addf(Warning, "this node does not have the journal: "+
			"run journalnode join after starting the node, unless the cluster is new")
	}
}

// checkPeer checks that a peer responds to RPCs and serves downloads. Whether it receives edits is a question for safe-to-restart.
func (c *checker) checkPeer(ctx context.Context, s *subject, others *peers.Peers, fetcher *servlet.Fetcher, peer peers.Peer, j peers.Journal) {
	state, err := others.JournalState(ctx, peer, j)
	remote, _ := errors.AsType[*hadooprpc.RemoteError](err)
	switch {
	case remote != nil && remote.Class == string(javaerr.JournalNotFormatted):
		s.addf(Warning, "the peer does not have the journal: run journalnode join on its host, unless the cluster is new")
		return
	case remote != nil && c.settings.Security.Kerberos && isUnknownProtocol(remote):
		s.unexaminedf("with Kerberos, a Hadoop 2.x JournalNode accepts only NameNodes, so no download was tried: " +
			"the peer cannot supply segments for repairs until it runs gojn too")
		c.startVersionCheck(ctx, nil, "", peer, j)
		return
	case remote != nil:
		s.addf(Failed, "%v; the peer must authorize this node's user or principal: check the peer's hadoop-policy.xml", err)
		return
	case err != nil:
		s.addf(Failed, "%v; start the peer, or make it reachable from this machine: while the peer is down, this node must not be stopped",
			err)
		return
	}
	c.startVersionCheck(ctx, others, state.URL, peer, j)
	what, err := tryDownload(ctx, others, fetcher, peer, j, state.URL)
	if errors.Is(err, errSegmentNotSent) {
		s.addf(Warning, "%v; that is normal for a segment during which a Java JournalNode was restarted, because it then has two files "+
			"for that segment; otherwise see the peer's log", err)
		return
	}
	if err != nil {
		s.addf(Failed, "%v; a failover may need downloads from that node: "+
			"check its HTTP port, the TLS certificate and the Kerberos ticket", err)
		return
	}
	s.okf("the peer responds to RPC, and %s", what)
}

func isUnknownProtocol(err *hadooprpc.RemoteError) bool {
	return err.Class == hadooprpc.ClassNoSuchProtocol || strings.HasPrefix(err.Message, "Unknown protocol")
}

// errSegmentNotSent is the error of a peer that admits this node's requests, but has answered the one for a segment with an error.
var errSegmentNotSent = errors.New("the peer accepts download requests, but cannot send")

// tryDownload fetches the beginning of the peer's newest finalized segment, and returns a description of the result.
func tryDownload(
	ctx context.Context, others *peers.Peers, fetcher *servlet.Fetcher, peer peers.Peer, j peers.Journal, base string,
) (string, error) {
	m, err := others.Manifest(ctx, peer, j, 0)
	if err != nil {
		return "", err
	}
	tryAccess := func() error {
		return fetcher.Try(ctx, base+peers.SegmentRequest{JournalID: j.ID, First: peers.NoSegment}.Path())
	}
	if len(m.Segments) == 0 {
		return "accepts download requests from this node (the peer has no finalized segment yet)", tryAccess()
	}
	newest := m.Segments[len(m.Segments)-1]
	room := limitedDiscard(4 << 20)
	n, err := fetcher.Fetch(ctx, base+peers.SegmentRequest{JournalID: j.ID, First: newest.First}.Path(), &room)
	if errors.Is(err, errLimitReached) {
		err = nil
	}
	// A server that is not the peer's may answer every request with status 404, which tryAccess takes for success.
	if err != nil && javaerr.ClassOf(err) == javaerr.HTTPGetFailed && !errors.Is(err, fs.ErrNotExist) && tryAccess() == nil {
		return "", fmt.Errorf("%w txids %s: %w", errSegmentNotSent, newest, err)
	}
	return fmt.Sprintf("a test download succeeded (%s, txids %d-%d)", humanize.IBytes(uint64(n)), newest.First, newest.Last), err
}

// A limitedDiscard is an io.Writer that discards its input. Its value is the number of bytes that it still accepts
// before Write returns errLimitReached.
type limitedDiscard int

var errLimitReached = errors.New("enough")

func (s *limitedDiscard) Write(b []byte) (int, error) {
	*s -= limitedDiscard(len(b))
	if *s < 0 {
		return len(b), errLimitReached
	}
	return len(b), nil
}
