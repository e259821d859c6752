package peers

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// defaultPort is where a JournalNode listens if its address names no port (DFS_JOURNALNODE_RPC_PORT_DEFAULT).
const defaultPort = 8485

const scheme = "qjournal://"

// parseQuorum reads qjournal://host[:port][;host[:port]].../journalId (Java server.common.Util.getAddressesList and
// QuorumJournalManager.parseJournalId). Blanks around hosts are ignored, as Java means to. To a NameNode the value is a list
// (FSNamesystem.getSharedEditsDirs), so a comma ends the URI: .../ns1,ns2 names ns1, and a directory ns2 that is no JournalNode's.
func parseQuorum(key, value string) (nodeList, error) {
	q := nodeList{key: key, value: value}
	fail := func(format string, args ...any) (nodeList, error) {
		return nodeList{}, fmt.Errorf("%s: '%s'"+format, append([]any{key, value}, args...)...)
	}
	rest, ok := strings.CutPrefix(value, scheme)
	if !ok {
		return fail(" is no %shost:port;.../journal URI", scheme)
	}
	rest, more, _ := strings.Cut(rest, ",")
	switch {
	case more != "" && !strings.Contains(rest, "/"):
		return fail(": write ';' between the nodes, not ','")
	case strings.Contains(more, scheme):
		return fail(": a NameNode takes one URI only; name each in %s.<nameservice>", keySharedEdits)
	}
	if i := strings.IndexAny(rest, "?#"); i >= 0 {
		rest = rest[:i] // as Java
	}
	authority, path, _ := strings.Cut(rest, "/")
	jid, err := url.PathUnescape(strings.TrimSpace(path))
	if err != nil {
		return fail(": the path: %w", err)
	}
	if jid == "" || strings.ContainsAny(jid, "/\x00") || strings.HasPrefix(jid, ".") {
		return fail(": bad journal id: %s", jid)
	}
	q.journalID = jid
	authority = strings.TrimRight(authority, "; ") // as Java's split
	if authority == "" {
		return fail(": URI has no authority")
	}
	for _, item := range strings.Split(authority, ";") {
		peer, err := parseNode(strings.TrimSpace(item))
		if err != nil {
			return fail(": '%s': %w", item, err)
		}
		q.nodes = append(q.nodes, peer)
	}
	return q, nil
}

var (
	errNodeAddress = errors.New("is no host:port, [v6]:port or host")
	errNodePort    = errors.New("the port is not between 1 and 65535")
)

// parseNode reads host, host:port, [v6] or [v6]:port.
func parseNode(s string) (Peer, error) {
	var host, port string
	if inner, ok := strings.CutPrefix(s, "["); ok {
		literal, after, ok := strings.Cut(inner, "]")
		addr, err := netip.ParseAddr(literal)
		if !ok || err != nil || !addr.Is6() || after != "" && after[0] != ':' {
			return Peer{}, errNodeAddress
		}
		host, port = addr.String(), strings.TrimPrefix(after, ":")
	} else {
		host, port, _ = strings.Cut(s, ":")
		if !isHostName(host) {
			return Peer{}, errNodeAddress
		}
	}
	if port == "" {
		return Peer{Host: host, Port: defaultPort}, nil
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || n == 0 {
		return Peer{}, errNodePort
	}
	return Peer{Host: host, Port: int(n)}, nil
}

// isHostName reports whether s may be a name or an IPv4 address. Underscores, which Java's URI refuses, are in use in
// containers.
func isHostName(s string) bool {
	for _, r := range s {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '.', r == '_':
		default:
			return false
		}
	}
	return s != "" && s[0] != '-' && s[0] != '.'
}

// NodesOf returns the nodes that a qjournal URI names, none if it is not valid.
func NodesOf(uri string) []Peer {
	q, _ := parseQuorum("", uri)
	return q.nodes
}
