package peers

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// defaultPort is the RPC port for an address that specifies none (Java's DFS_JOURNALNODE_RPC_PORT_DEFAULT).
const defaultPort = 8485

const scheme = "qjournal://"

// parseNodeList parses qjournal://host[:port][;host[:port]].../journalId, like Java's
// server.common.Util.getAddressesList and QuorumJournalManager.parseJournalId. White space around hosts is ignored, as
// the Java code intends. A NameNode treats the value as a list (FSNamesystem.getSharedEditsDirs), so a comma ends the
// URI: .../ns1,ns2 specifies the journal ns1 and an unrelated directory ns2.
func parseNodeList(key, value string) (nodeList, error) {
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
		rest = rest[:i] // Java also ignores the query and fragment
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
	authority = strings.TrimRight(authority, "; ") // Java's split drops trailing empty items
	if authority == "" {
		return fail(": URI has no authority")
	}
	for item := range strings.SplitSeq(authority, ";") {
		peer, err := parseNode(strings.TrimSpace(item))
		if err != nil {
			return fail(": '%s': %w", item, err)
		}
		q.nodes = append(q.nodes, peer)
	}
	return q, nil
}

var (
	errNodeAddress = errors.New("is not of the form host, host:port or [IPv6]:port")
	errNodePort    = errors.New("the port is not between 1 and 65535")
)

// parseNode parses host, host:port, [v6] or [v6]:port.
func parseNode(s string) (Peer, error) {
	var host, port string
	if inner, ok := strings.CutPrefix(s, "["); ok {
		literal, after, ok := strings.Cut(inner, "]")
		addr, err := netip.ParseAddr(literal)
		if !ok || err != nil || !addr.Is6() || (after != "" && after[0] != ':') {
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

// isHostName reports whether s could be a host name or an IPv4 address. Unlike Java's URI class, it accepts
// underscores, which are common in the names of containers.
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

// NodesOf returns the nodes listed in a qjournal URI, or nil if the URI is invalid.
func NodesOf(uri string) []Peer {
	q, _ := parseNodeList("", uri)
	return q.nodes
}

// ParseNodes parses a list of nodes that an operator has typed: a qjournal URI, or addresses separated by commas, semicolons or spaces.
func ParseNodes(text string) ([]Peer, error) {
	if authority, isURI := strings.CutPrefix(text, scheme); isURI {
		text, _, _ = strings.Cut(authority, "/")
	}
	var nodes []Peer
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(",; \t\n", r) }) {
		peer, err := parseNode(item)
		if err != nil {
			return nil, fmt.Errorf("'%s': %w", item, err)
		}
		nodes = append(nodes, peer)
	}
	return nodes, nil
}

// URI returns the value of dfs.namenode.shared.edits.dir for journal jid on the given nodes.
func URI(nodes []Peer, jid string) string {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.String())
	}
	return scheme + strings.Join(addresses, ";") + "/" + url.PathEscape(jid)
}
