package test

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
)

// gateway is the address at which pods reach the test process, the writer and the DNS server.
const gateway = "10.244.0.1"

// A network simulates the network plugin, kube-proxy and the cluster's DNS.
type network struct {
	t        *testing.T
	pods     int               // the number of pod addresses assigned; addresses are never reused
	services map[string]string // maps Service names to addresses
	rules    string
	names    atomic.Pointer[map[string]string] // maps DNS names to addresses
}

// newNetwork sets up the network. It routes unused addresses to a bridge without ports, so that connections to a
// deleted pod time out instead of being refused.
func newNetwork(t *testing.T) *network {
	check(t, syscall.Sethostname([]byte("localhost")))
	shell(t, `cd %s
		mkdir -p /run/netns && mount -t tmpfs none /run/netns
		ip link set lo up
		ip link add void up arp off type bridge
		ip address add %[2]s/8 dev void
		echo 1 | tee /proc/sys/net/ipv4/{ip_forward,conf/all/route_localnet}
		printf 'nameserver %[2]s\nsearch %s svc.cluster.local cluster.local\noptions ndots:5\n' >resolv.conf
		printf '127.0.0.1 localhost\n' >hosts
		printf 'passwd: files\ngroup: files\nhosts: files dns\n' >nsswitch.conf
		for file in resolv.conf hosts nsswitch.conf; do mount --bind $file /etc/$file; done`, scratch, gateway, domain[1:])
	n := &network{t: t, services: map[string]string{}}
	n.names.Store(&map[string]string{})
	go n.serveNames(must(net.ListenPacket("udp", gateway+":53"))(t))
	return n
}

// attach creates a network namespace for a pod and returns the pod's address, which is also the namespace's name.
func (n *network) attach() string {
	n.pods++
	address := fmt.Sprint("10.244.1.", n.pods)
	shell(n.t, `ip netns add %[1]s
		ip link add pod%[1]s up type veth peer eth0 netns %[1]s
		ip address add %[2]s peer %[1]s dev pod%[1]s
		ip -n %[1]s link set lo up
		ip -n %[1]s link set eth0 up
		ip -n %[1]s address add %[1]s peer %[2]s dev eth0
		ip -n %[1]s route add default via %[2]s`, address, gateway)
	return address
}

func (n *network) detach(address string) {
	shell(n.t, "ip link delete pod%[1]s && ip netns delete %[1]s", address)
}

// route updates the iptables rules and DNS names of the Services. A Service without an endpoint refuses connections.
func (n *network) route(services []corev1.Service, pods map[string]*pod) {
	names := map[string]string{}
	rules := "*filter\n-A FORWARD -d 10.96.0.0/16 -p tcp -j REJECT --reject-with tcp-reset\n" +
		"-A OUTPUT -d 10.96.0.0/16 -p tcp -j REJECT --reject-with tcp-reset\nCOMMIT\n" +
		"*nat\n:SERVICES -\n-A PREROUTING -j SERVICES\n-A OUTPUT -j SERVICES\n" +
		"-A PREROUTING -d " + gateway + " -p tcp -j DNAT --to 127.0.0.1\n" // for the KDC
	for _, s := range services {
		headless := s.Spec.ClusterIP == corev1.ClusterIPNone
		if !headless {
			if n.services[s.Name] == "" {
				n.services[s.Name] = fmt.Sprint("10.96.0.", len(n.services)+1)
			}
			names[s.Name+domain] = n.services[s.Name]
		}
		for _, name := range slices.Sorted(maps.Keys(pods)) {
			switch p := pods[name]; {
			case !selects(s.Spec.Selector, p.Labels) || !p.available() && !s.Spec.PublishNotReadyAddresses:
			case headless:
				names[p.Name+"."+s.Name+domain] = p.address
			default:
				rules += fmt.Sprintf("-A POSTROUTING -s %[1]s -d %[1]s -j MASQUERADE\n", p.address)
				for _, port := range s.Spec.Ports {
					rules += fmt.Sprintf("-A SERVICES -d %s -p tcp --dport %d -j DNAT --to %s\n", n.services[s.Name], port.Port, p.address)
				}
			}
		}
	}
	if n.names.Store(&names); rules != n.rules {
		n.rules = rules
		shell(n.t, "iptables-restore <<<'%sCOMMIT'", rules)
	}
}

func (n *network) serveNames(conn net.PacketConn) {
	for buffer := make([]byte, 1500); ; {
		size, from, err := conn.ReadFrom(buffer)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if query.Unpack(buffer[:size]) == nil && len(query.Questions) == 1 {
			packet, _ := n.answer(query).Pack()
			_, _ = conn.WriteTo(packet, from)
		}
	}
}

func (n *network) answer(query dnsmessage.Message) *dnsmessage.Message {
	q := query.Questions[0]
	m := &dnsmessage.Message{Questions: query.Questions,
		ID: query.ID, Response: true, Authoritative: true, RCode: dnsmessage.RCodeNameError}
	found := func(kind dnsmessage.Type, body dnsmessage.ResourceBody) {
		if m.RCode = dnsmessage.RCodeSuccess; q.Type == kind {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: body})
		}
	}
	for name, address := range *n.names.Load() {
		switch a := netip.MustParseAddr(address).As4(); strings.TrimSuffix(q.Name.String(), ".") {
		case name:
			found(dnsmessage.TypeA, &dnsmessage.AResource{A: a})
		case fmt.Sprintf("%d.%d.%d.%d.in-addr.arpa", a[3], a[2], a[1], a[0]):
			found(dnsmessage.TypePTR, &dnsmessage.PTRResource{PTR: dnsmessage.MustNewName(name + ".")})
		}
	}
	return m
}
