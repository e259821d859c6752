package javanode

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// A Listener is a listening TCP socket.
type Listener struct {
	Address netip.AddrPort
	UID     int
	inode   string
}

// Listeners returns all listening TCP sockets in the caller's network namespace.
func (proc Proc) Listeners() ([]Listener, error) {
	v4, err := readListeners(filepath.Join(string(proc), "self/net/tcp"))
	v6, err6 := readListeners(filepath.Join(string(proc), "self/net/tcp6"))
	if errors.Is(err6, fs.ErrNotExist) { // the kernel has no IPv6
		err6 = nil
	}
	return append(v4, v6...), errors.Join(err, err6)
}

func readListeners(name string) (all []Listener, err error) {
	const (
		addressColumn  = 1
		stateColumn    = 3
		uidColumn      = 7
		inodeColumn    = 9
		stateListening = "0A"
	)
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		columns := strings.Fields(lines.Text())
		if len(columns) <= inodeColumn || columns[stateColumn] != stateListening {
			continue
		}
		address := parseAddress(columns[addressColumn])
		uid, err := strconv.Atoi(columns[uidColumn])
		if err == nil && address.IsValid() {
			all = append(all, Listener{Address: address, UID: uid, inode: columns[inodeColumn]})
		}
	}
	return all, lines.Err()
}

// parseAddress parses an address from /proc/net/tcp or tcp6, such as 0100007F:2125. The kernel prints the IP address as
// 32-bit words in host byte order.
func parseAddress(text string) netip.AddrPort {
	host, port, _ := strings.Cut(text, ":")
	raw, errHost := hex.DecodeString(host)
	number, errPort := strconv.ParseUint(port, 16, 16)
	if errHost != nil || errPort != nil {
		return netip.AddrPort{}
	}
	for i := 0; i+4 <= len(raw); i += 4 {
		binary.NativeEndian.PutUint32(raw[i:], binary.BigEndian.Uint32(raw[i:]))
	}
	ip, _ := netip.AddrFromSlice(raw) // ip is invalid unless raw has 4 or 16 bytes
	return netip.AddrPortFrom(ip.Unmap(), uint16(number))
}
