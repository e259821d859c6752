package hdfsstore

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"path"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
)

// A Config holds the settings for a target in HDFS, as resolved from its URL and the Hadoop configuration.
type Config struct {
	Root        string
	Host        string // authority of the hdfs:// URL; empty for viewfs://
	URLPrefix   string // hdfs://AUTHORITY, after following a mount table
	NameNodes   []admin.NameNode
	Caller      *admin.Caller
	byHostname  bool     // dfs.client.use.datanode.hostname
	protection  []string // dfs.data.transfer.protection, in order of preference
	keyProvider string
}

// Resolve returns the settings for an hdfs:// or viewfs:// URL, apart from the Caller.
func Resolve(ctx context.Context, s *admin.Site, name string) (p Config, err error) {
	u, err := url.Parse(name)
	if err != nil || u.Path == "" || u.User != nil || u.RawQuery+u.Fragment != "" {
		return p, filestore.Refusef("invalid URL: write hdfs://NAMESERVICE/PATH or hdfs://HOST:PORT/PATH")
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
		p.Host = u.Host
	}
	if u.Host == "" {
		return p, filestore.Refusef("fs.defaultFS is not an HDFS URL: write hdfs://NAMESERVICE/PATH or hdfs://HOST:PORT/PATH")
	}
	ns := u.Host
	if u.Port() == "8020" && s.Get("dfs.client.failover.proxy.provider."+u.Hostname()) != "" {
		ns = u.Hostname()
	}
	p.Root = u.Path
	p.URLPrefix = "hdfs://" + u.Host
	p.byHostname = strings.EqualFold(s.Get("dfs.client.use.datanode.hostname", ns), "true")
	levels := strings.ToLower(s.Get("dfs.data.transfer.protection", ns))
	p.protection = strings.Fields(strings.ReplaceAll(levels, ",", " "))
	if i := slices.IndexFunc(p.protection, func(level string) bool { return qops[level] == "" }); i >= 0 {
		return p, filestore.Refusef("dfs.data.transfer.protection has the invalid value %q: use authentication, integrity or privacy",
			p.protection[i])
	}
	p.keyProvider = cmp.Or(s.Get("hadoop.security.key.provider.path"), s.Get("dfs.encryption.key.provider.uri"))
	p.NameNodes, err = nameNodesOf(ctx, s, ns)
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
		return nil, filestore.Refusef("dfs.namenode.rpc-address.%s.%s is not set", ns, ids[0])
	}
	return all, nil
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
			return "", "", filestore.Refusef("%s is not supported: specify the target as hdfs://NAMESERVICE/PATH", p.Key)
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
		return nil, filestore.Refusef("the mount table %s%s.* has no link from this path to an hdfs:// URL", mountTablePrefix, table)
	}
	to.Path = path.Join("/", to.Path, rest)
	return to, nil
}

// CheckNotRedirected returns a refusal if fs.hdfs.impl applies a mount table to hdfs:// URLs, and Hadoop's client would
// or might resolve hdfs://host/dir to another location. Following the mount table instead would abandon backups that
// earlier versions of gojn wrote to the literal path.
func CheckNotRedirected(s *admin.Site, host, dir string) error {
	class := s.Get("fs.hdfs.impl")
	class = class[strings.LastIndex(class, ".")+1:]
	if class != "ViewFileSystemOverloadScheme" && class != "ViewDistributedFileSystem" {
		return nil
	}
	u := &url.URL{Scheme: "hdfs", Host: host, Path: dir}
	if s.Get("fs.viewfs.mounttable.path") != "" {
		return filestore.Refusef("fs.hdfs.impl is %s with fs.viewfs.mounttable.path, which is not supported: "+
			"specify the URL that the mount point links to, "+
			"and use --target-config with site files that have no fs.hdfs.impl", class)
	}
	table := u.Hostname()
	if strings.EqualFold(s.Get("fs.viewfs.ignore.port.in.mount.table.name"), "false") {
		table = host
	}
	link, rest, err := findMount(s, table, dir)
	if err != nil {
		return fmt.Errorf("fs.hdfs.impl is %s, and %w", class, err)
	}
	if link == "" {
		return nil
	}
	if to, err := url.Parse(link); err == nil && to.Scheme == "hdfs" {
		sameHost := admin.RPCAddress(cmp.Or(to.Host, host)) == admin.RPCAddress(host)
		if sameHost && path.Join("/", to.Path, rest) == dir {
			return nil
		}
	}
	destination := strings.TrimSuffix(link, "/") + path.Join("/", rest)
	return filestore.Refusef("fs.hdfs.impl is %s, whose mount table maps %s to %s: "+
		"specify the mapped URL, or use viewfs:// instead of hdfs://",
		class, u, strings.TrimSuffix(destination, "/"))
}
