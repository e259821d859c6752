package backup

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/hadoopconf"
	"gojn/internal/peers"
)

// site reads the keys of NameNodes and clients, which a JournalNode does not have. It keeps the first error.
type site struct {
	conf *hadoopconf.Configuration
	err  error
}

// get returns the value of key.nameservice.namenode, or else that with fewer suffixes (NameNode.initializeGenericKeys).
func (s *site) get(key ...string) string {
	for ; len(key) > 0; key = key[:len(key)-1] {
		text, _, err := s.conf.Trimmed(strings.Join(key, "."))
		if s.err = cmp.Or(s.err, err); text != "" {
			return text
		}
	}
	return ""
}

func (s *site) nameNodeIDs(nameservice string) []string {
	return strings.Fields(strings.ReplaceAll(s.get("dfs.ha.namenodes."+nameservice), ",", " "))
}

// address returns host:port for a value that may lack either, or have a scheme or a wildcard.
func address(text, host, port string) string {
	if !strings.Contains(text, "://") {
		text = "//" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return strings.TrimPrefix(text, "//") // the error of connecting names it
	}
	if !net.ParseIP(u.Hostname()).IsUnspecified() {
		host = cmp.Or(u.Hostname(), host)
	}
	return net.JoinHostPort(host, cmp.Or(u.Port(), port))
}

const defaultRPCPort = "8020"

// configuredNameNodes returns those that write a journal.
func configuredNameNodes(c *admin.Cluster, j peers.Journal) ([]*nameNode, error) {
	s := &site{conf: c.Conf}
	ns := cmp.Or(j.Nameservice, s.get("dfs.nameservice.id"))
	switch all := c.Settings.Nameservices; {
	case ns != "":
	case len(all) == 1:
		ns = all[0]
	case slices.Contains(all, j.ID):
		ns = j.ID
	default:
		return nil, refusef("dfs.nameservices does not show which nameservice writes this journal: name it with -D dfs.nameservice.id=NAME")
	}
	protocol, port, portIn27 := "http", "9870", "50070"
	if !c.Settings.HTTPPolicy.HTTP() {
		protocol, port, portIn27 = "https", "9871", "50470"
	}
	if c.Settings.Release == hadoopconf.Hadoop27 {
		port = portIn27
	}
	var all []*nameNode
	for _, id := range s.nameNodeIDs(ns) {
		rpc := address(s.get("dfs.namenode.rpc-address", ns, id), "", defaultRPCPort)
		host, _, _ := net.SplitHostPort(rpc)
		if host == "" {
			return nil, cmp.Or(s.err, refusef("dfs.namenode.rpc-address.%s.%s names no host", ns, id))
		}
		all = append(all, &nameNode{
			cluster: c, rpc: rpc,
			url: fmt.Sprintf("%s://%s", protocol, address(s.get("dfs.namenode."+protocol+"-address", ns, id), host, port)),
			Origin: Origin{Nameservice: ns, ID: id, Host: host,
				AutomaticFailover: strings.EqualFold(s.get("dfs.ha.automatic-failover.enabled", ns), "true")},
		})
	}
	if len(all) == 0 {
		return nil, cmp.Or(s.err, refusef("dfs.ha.namenodes.%s is not set: the images come from the NameNodes", ns))
	}
	return all, s.err
}
