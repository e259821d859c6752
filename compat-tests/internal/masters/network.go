package masters

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gojn/compat-tests/hadoop"
)

// ErrUnsupported indicates that this machine or user cannot create the hosts.
var ErrUnsupported = errors.New("hosts with their own addresses need root, network namespaces and the command ip")

// addressCount is the number of addresses in a network, of which some are spare.
const addressCount = 8

// A Host has its own network namespace, name and resolver. Its processes inherit those from the thread that starts them.
type Host struct {
	*hadoop.Site
	Name string

	network *network
	number  int // the last byte of its address
	closed  bool
}

// A network connects hosts by a bridge that leads nowhere else. Each host knows all hardware addresses in advance. So nothing at all
// answers for an unplugged host, as behind a router, whereas a failed ARP request would end a connection attempt after three seconds.
type network struct {
	dir   string
	lan   *Host // has the bridge
	hosts []*Host
}

func newNetwork(dir string, install *hadoop.Installation, names ...string) (_ *network, err error) {
	n := &network{dir: dir}
	defer func() {
		if err != nil {
			n.close()
		}
	}()
	for i, name := range names {
		n.hosts = append(n.hosts, &Host{Name: name, network: n, number: i + 1})
	}
	n.lan = &Host{Name: "lan", network: n}
	resolver := []byte("nameserver 127.0.0.1\n")
	if err := errors.Join(n.writeNames(), os.WriteFile(filepath.Join(dir, "resolv.conf"), resolver, 0o644)); err != nil {
		return nil, err
	}
	if _, err := n.lan.create(install); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	if err := n.lan.ip("link add lan up type bridge"); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	for _, h := range n.hosts {
		thread, err := h.create(install)
		if err != nil {
			return nil, err
		}
		plug := fmt.Sprintf("link add %s up master lan type veth peer eth0 netns %d", h.Name, thread)
		if err := errors.Join(n.lan.ip(plug), h.ip("link set lo up", "link set eth0 up"), h.takeAddress()); err != nil {
			return nil, err
		}
	}
	return n, nil
}

func (n *network) close() {
	for _, h := range append(slices.Clone(n.hosts), n.lan) {
		h.kill()
	}
}

// writeNames writes the hosts' /etc/hosts in place, so that their mounts see the change.
func (n *network) writeNames() error {
	text := "127.0.0.1 localhost\n"
	for _, h := range n.hosts {
		text += address(h.number) + " " + h.Name + "\n"
	}
	return os.WriteFile(filepath.Join(n.dir, "hosts"), []byte(text), 0o644)
}

func address(number int) string { return fmt.Sprint("192.0.2.", number) }

func hardwareAddress(number int) string { return fmt.Sprintf("02:00:00:00:00:%02x", number) }

// create gives the host its namespaces, and returns the ID of the thread that is in them.
func (h *Host) create(install *hadoop.Installation) (thread int, err error) {
	if h.Site, err = hadoop.NewSite(filepath.Join(h.network.dir, h.Name), install); err != nil {
		return 0, err
	}
	h.OnParentThread(func() {
		thread = syscall.Gettid()
		if err = syscall.Unshare(syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWNS); err != nil {
			return
		}
		if err = syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
			return
		}
		err = syscall.Sethostname([]byte(h.Name))
		for _, name := range []string{"hosts", "resolv.conf"} {
			err = errors.Join(err, syscall.Mount(filepath.Join(h.network.dir, name), "/etc/"+name, "", syscall.MS_BIND, ""))
		}
	})
	return thread, err
}

func (h *Host) takeAddress() error {
	commands := []string{"address flush dev eth0", "link set eth0 address " + hardwareAddress(h.number),
		"address add " + address(h.number) + "/24 dev eth0"}
	for number := 1; number <= addressCount; number++ {
		commands = append(commands, fmt.Sprintf("neighbour replace %s lladdr %s dev eth0", address(number), hardwareAddress(number)))
	}
	return h.ip(commands...)
}

func (h *Host) ip(commands ...string) error {
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if out, err := h.output(cmd); err != nil {
		return fmt.Errorf("ip on %s: %w: %s", h.Name, err, out)
	}
	return nil
}

func (h *Host) output(cmd *exec.Cmd) (string, error) {
	var out strings.Builder
	var err error
	cmd.Stdout, cmd.Stderr = &out, &out
	if h.OnParentThread(func() { err = cmd.Start() }); err == nil {
		err = cmd.Wait()
	}
	return out.String(), err
}

// Run runs a program on the host, and returns its output.
func (h *Host) Run(ctx context.Context, program string, args ...string) (string, error) {
	return h.output(exec.CommandContext(ctx, program, args...))
}

// Unplug drops all packets from and to the host.
func (h *Host) Unplug() error { return h.network.lan.ip("link set " + h.Name + " nomaster") }

// Plug undoes Unplug.
func (h *Host) Plug() error { return h.network.lan.ip("link set " + h.Name + " master lan") }

// PowerOff ends the host for good. No other host learns that its connections are gone.
func (h *Host) PowerOff() error {
	defer h.kill()
	return h.Unplug()
}

// ChangeAddress gives the host's name a new address, after which nothing answers for the old one. It works once for each host.
func (h *Host) ChangeAddress() error {
	h.number += addressCount / 2
	return errors.Join(h.takeAddress(), h.network.writeNames())
}

func (h *Host) kill() {
	if h.Site != nil && !h.closed {
		h.closed = true
		h.Close()
	}
}
