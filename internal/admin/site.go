package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path"
	"slices"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/peers"
)

// A Site reads NameNode and client settings, which are not part of a JournalNode's settings, from the Hadoop
// configuration. It records the first error in Err.
type Site struct {
	Conf *hadoopconf.Configuration
	Err  error
}

// Get joins its arguments with dots, as in key.nameservice.namenode, and returns the value of that key. If the value is
// empty, Get retries with fewer suffixes, like NameNode.initializeGenericKeys.
func (s *Site) Get(key ...string) string {
	for ; len(key) > 0; key = key[:len(key)-1] {
		text, _, err := s.Conf.Trimmed(strings.Join(key, "."))
		s.Err = cmp.Or(s.Err, err)
		if text != "" {
			return text
		}
	}
	return ""
}

// NameNodeIDs returns the IDs of the NameNodes in an HA nameservice.
func (s *Site) NameNodeIDs(nameservice string) []string {
	return strings.Fields(strings.ReplaceAll(s.Get("dfs.ha.namenodes."+nameservice), ",", " "))
}

// hostPort converts a configured address, which may include a scheme, to host:port. It substitutes host for a missing
// or wildcard host, and port for a missing port.
func hostPort(text, host, port string) string {
	if !strings.Contains(text, "://") {
		text = "//" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return strings.TrimPrefix(text, "//") // dialing will fail with an error that shows the address
	}
	if !net.ParseIP(u.Hostname()).IsUnspecified() {
		host = cmp.Or(u.Hostname(), host)
	}
	return net.JoinHostPort(host, cmp.Or(u.Port(), port))
}

// RPCAddress converts a configured NameNode RPC address to host:port. The port defaults to 8020.
func RPCAddress(text string) string { return hostPort(text, "", "8020") }

// ConfiguredNameNodes returns the NameNodes that are configured to write journal j. It contacts them only if the site files do
// not show the journal's nameservice. If it finds none, the error explains why.
func (c *Cluster) ConfiguredNameNodes(ctx context.Context, j peers.Journal) ([]NameNode, error) {
	s := &Site{Conf: c.Conf}
	ns := cmp.Or(j.Nameservice, s.Get("dfs.nameservice.id"))
	switch all := c.Settings.Nameservices; {
	case ns != "" || len(all) == 0:
	case len(all) == 1:
		ns = all[0]
	case slices.Contains(all, j.ID):
		ns = j.ID
	default:
		if ns = c.findNameservice(ctx, j); ns == "" {
			return nil, errUnknownNameservice
		}
	}
	all, err := c.nameNodesOf(s, ns, j)
	return slices.DeleteFunc(all, func(n NameNode) bool {
		return slices.ContainsFunc(c.ignoredNameNodes, func(ignored NameNode) bool { return ignored.Address == n.Address })
	}), err
}

// LocalNameNode returns the NameNode of journal j that is configured to run on this machine. If there are several,
// dfs.ha.namenode.id must choose one.
func (c *Cluster) LocalNameNode(ctx context.Context, j peers.Journal) (n NameNode, found bool) {
	all, _ := c.ConfiguredNameNodes(ctx, j) // a JournalNode's configuration need not list NameNodes
	id := (&Site{Conf: c.Conf}).Get("dfs.ha.namenode.id")
	local := slices.DeleteFunc(all, func(n NameNode) bool {
		return (id != "" && n.ID != id) || !c.peers.IsLocalHost(ctx, n.Host())
	})
	if len(local) != 1 {
		return NameNode{}, false
	}
	return local[0], true
}

// nameNodesOf returns the NameNodes of nameservice ns, or an error if the site files show that they do not write journal j.
func (c *Cluster) nameNodesOf(s *Site, ns string, j peers.Journal) ([]NameNode, error) {
	ids := s.NameNodeIDs(ns)
	writesJournal := func(id string) bool {
		return listsJournal(s.Get("dfs.namenode.shared.edits.dir", ns, id), j.ID)
	}
	switch {
	case len(ids) > 0 && j.Nameservice == "" && !slices.ContainsFunc(ids, writesJournal):
		// This can happen for a journal that FindJournals discovered on the nodes.
		return nil, cmp.Or(s.Err, fmt.Errorf("the NameNodes of %s write to a journal other than %s", ns, j.ID))
	case len(ids) > 0:
	case listsJournal(s.Get("dfs.namenode.edits.dir", ns), j.ID):
		// A NameNode without HA rejects a shared edits directory, so it lists the journal among its own edits
		// directories.
		ids = []string{""}
	case ns == "":
		return nil, cmp.Or(s.Err, errors.New("dfs.nameservices is not set"))
	default:
		return nil, cmp.Or(s.Err, fmt.Errorf("dfs.ha.namenodes.%s is not set", ns))
	}
	protocol, port, portIn27 := "http", "9870", "50070"
	if !c.Settings.HTTPPolicy.HTTP() {
		protocol, port, portIn27 = "https", "9871", "50470"
	}
	if compat.OldNameNodePorts.In(c.Settings.Release) {
		port = portIn27
	}
	var all []NameNode
	for _, id := range ids {
		text := s.Get("dfs.namenode.rpc-address", ns, id)
		fs := s.Get("fs.defaultFS")
		if text == "" && id == "" && strings.HasPrefix(fs, "hdfs://") {
			text = fs
		}
		n := NameNode{ID: id, Nameservice: ns, Address: RPCAddress(text), State: NameNodeUnknown}
		if n.Host() == "" {
			return nil, cmp.Or(s.Err, fmt.Errorf("%s is not set, or has no host name",
				strings.TrimRight("dfs.namenode.rpc-address."+ns+"."+id, ".")))
		}
		n.URL = protocol + "://" + hostPort(s.Get("dfs.namenode."+protocol+"-address", ns, id), n.Host(), port)
		n.AutomaticFailover = id != "" && strings.EqualFold(s.Get("dfs.ha.automatic-failover.enabled", ns, id), "true")
		if id != "" { // See NNHAServiceTarget.getZKFCAddress.
			host, _, _ := net.SplitHostPort(hostPort(s.Get("dfs.namenode.servicerpc-address", ns, id), n.Host(), "0"))
			n.ZKFCAddress = net.JoinHostPort(host, cmp.Or(s.Get("dfs.ha.zkfc.port", ns, id), "8019"))
		}
		all = append(all, n)
	}
	return all, s.Err
}

// listsJournal reports whether a comma-separated list of edits directories contains a qjournal URI for journal jid.
func listsJournal(dirs, jid string) bool {
	return slices.ContainsFunc(strings.Split(dirs, ","), func(dir string) bool {
		return strings.Contains(dir, "qjournal://") && path.Base(strings.TrimSpace(dir)) == jid
	})
}

var errUnknownNameservice = errors.New(
	"dfs.nameservices does not show which nameservice writes this journal: specify the nameservice with -D dfs.nameservice.id=NAME")
