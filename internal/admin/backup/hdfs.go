package backup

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

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
)

// InHDFS reports whether the name of a target is an hdfs: or viewfs: URL.
func InHDFS(name string) bool {
	return strings.HasPrefix(name, "hdfs:") || strings.HasPrefix(name, "viewfs:")
}

// An hdfsConfig holds the settings for a target in HDFS, as resolved from its URL and the Hadoop configuration.
type hdfsConfig struct {
	root        string
	host        string // authority of the hdfs:// URL; empty for viewfs://
	urlPrefix   string // hdfs://AUTHORITY, after following a mount table
	nameNodes   []admin.NameNode
	caller      *admin.Caller
	byHostname  bool     // dfs.client.use.datanode.hostname
	protection  []string // dfs.data.transfer.protection, in order of preference
	keyProvider string
}

func openHDFS(ctx context.Context, name string, o hadoopconf.Options) (*Target, error) {
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, err
	}
	site := &admin.Site{Conf: conf}
	p, err := resolveHDFSTarget(ctx, site, name)
	if err := cmp.Or(site.Err, err); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	p.caller, err = admin.NewCaller(conf)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	checkMount := func(dir string) error {
		if p.host == "" {
			return nil
		}
		return checkNotRedirected(site, p.host, dir)
	}
	s := newHDFSStore(ctx, p)
	if err := s.withRetry(func(*hdfsSession) error { return nil }); err != nil {
		err = withMountHint(fmt.Errorf("%s: %w", name, err), checkMount(p.root))
		return nil, errors.Join(err, s.close())
	}
	t := &Target{store: s, root: p.root, urlPrefix: p.urlPrefix, mountErr: checkMount(p.root)}
	t.checkLocation = func(from Source) error { return cmp.Or(t.mountErr, checkMount(path.Join(p.root, from.Journal.ID))) }
	for _, n := range p.nameNodes {
		t.nameNodes = append(t.nameNodes, n.Address)
	}
	return t, nil
}

func resolveHDFSTarget(ctx context.Context, s *admin.Site, name string) (p hdfsConfig, err error) {
	u, err := url.Parse(name)
	if err != nil || u.Path == "" || u.User != nil || u.RawQuery+u.Fragment != "" {
		return p, refusef("invalid URL: write hdfs://NAMESERVICE/PATH or hdfs://HOST:PORT/PATH")
	}
	if fs, err := url.Parse(s.Get("fs.defaultFS")); err == nil && u.Host == "" && fs.Scheme == u.Scheme {
		u.Host = fs.Host
	}
	u.Path = path.Clean(u.Path)
	if u.Scheme == "viewfs" {
		if u, err = followMount(s, u); err != nil {
			return p, err
		}
	} else {
		p.host = u.Host
	}
	if u.Host == "" {
		return p, refusef("fs.defaultFS is not an HDFS URL: write hdfs://NAMESERVICE/PATH or hdfs://HOST:PORT/PATH")
	}
	ns := u.Host
	if u.Port() == "8020" && s.Get("dfs.client.failover.proxy.provider."+u.Hostname()) != "" {
		ns = u.Hostname()
	}
	p.root = u.Path
	p.urlPrefix = "hdfs://" + u.Host
	p.byHostname = strings.EqualFold(s.Get("dfs.client.use.datanode.hostname", ns), "true")
	levels := strings.ToLower(s.Get("dfs.data.transfer.protection", ns))
	p.protection = strings.Fields(strings.ReplaceAll(levels, ",", " "))
	if i := slices.IndexFunc(p.protection, func(level string) bool { return qops[level] == "" }); i >= 0 {
		return p, refusef("dfs.data.transfer.protection has the invalid value %q: use authentication, integrity or privacy",
			p.protection[i])
	}
	p.keyProvider = cmp.Or(s.Get("hadoop.security.key.provider.path"), s.Get("dfs.encryption.key.provider.uri"))
	p.nameNodes, err = nameNodesOf(ctx, s, ns)
	return p, err
}

// nameNodesOf returns the NameNodes of the nameservice ns. If there is no such nameservice, ns is taken to be the
// address of a single NameNode. Routers are treated as NameNodes.
func nameNodesOf(ctx context.Context, s *admin.Site, ns string) (all []admin.NameNode, err error) {
	ids := s.NameNodeIDs(ns)
	if len(ids) == 0 {
		address := cmp.Or(s.Get("dfs.namenode.rpc-address."+ns), ns)
		return []admin.NameNode{{Nameservice: ns, Address: admin.RPCAddress(address)}}, nil
	}
	for _, id := range ids {
		text := s.Get("dfs.namenode.rpc-address." + ns + "." + id)
		if text == "" {
			continue
		}
		host, port, _ := net.SplitHostPort(admin.RPCAddress(text))
		hosts := []string{host}
		if strings.EqualFold(s.Get("dfs.client.failover.resolve-needed."+ns), "true") {
			if hosts, err = net.DefaultResolver.LookupHost(ctx, host); err != nil {
				return nil, err
			}
		}
		for _, host := range hosts {
			all = append(all, admin.NameNode{ID: id, Nameservice: ns, Address: net.JoinHostPort(host, port)})
		}
	}
	if len(all) == 0 {
		return nil, refusef("dfs.namenode.rpc-address.%s.%s is not set", ns, ids[0])
	}
	return all, nil
}

// withMountHint appends the text of mountErr to err if both are non-nil, since a ViewFs mount table may explain why no
// backup was found. It does not wrap mountErr, because Refused would then report true for the result.
func withMountHint(err, mountErr error) error {
	if err == nil || mountErr == nil {
		return err
	}
	return fmt.Errorf("%w; %s", err, mountErr.Error())
}

const mountTablePrefix = "fs.viewfs.mounttable."

// findMount looks up dir in the named mount table, as viewfs.InodeTree does. It returns the destination of the matching
// link, or "" if there is none, and the part of dir below the mount point.
func findMount(s *admin.Site, name, dir string) (link, rest string, err error) {
	table := mountTablePrefix + name + "."
	link = cmp.Or(s.Get(table+"linkMergeSlash"), s.Get(table+"linkFallback"))
	rest = dir
	for _, p := range s.Conf.Properties() {
		key, inTable := strings.CutPrefix(p.Key, table)
		kind, mount, _ := strings.Cut(key, "/")
		mount = path.Clean("/" + mount)
		below, mounted := strings.CutPrefix(dir+"/", mount+"/")
		mayApply := mounted || strings.HasPrefix(kind, "linkRegex.")
		if !inTable || !mayApply {
			continue
		}
		switch {
		case kind != "link.":
			return "", "", refusef("%s is not supported: specify the target as hdfs://NAMESERVICE/PATH", p.Key)
		case len(below) < len(rest): // the longest matching mount point wins
			link = s.Get(p.Key)
			rest = below
		}
	}
	return link, rest, nil
}

// followMount resolves the viewfs:// URL u to an hdfs:// URL.
func followMount(s *admin.Site, u *url.URL) (*url.URL, error) {
	table := cmp.Or(u.Hostname(), s.Get(mountTablePrefix+"default.name.key"), "default")
	link, rest, err := findMount(s, table, u.Path)
	if err != nil {
		return nil, err
	}
	to, err := url.Parse(link)
	if err != nil || to.Scheme != "hdfs" {
		return nil, refusef("the mount table %s%s.* has no link from this path to an hdfs:// URL", mountTablePrefix, table)
	}
	to.Path = path.Join("/", to.Path, rest)
	return to, nil
}
