package kerberos

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/types"
)

// maxFile is the size of the largest keytab or ticket cache.
const maxFile = 16 << 20

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	b, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(b) > maxFile {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, maxFile)
	}
	return b, err
}

// fields reads a keytab or a ticket cache. gokrb5's readers are not used: they believe lengths, and put the file into errors.
type fields struct {
	rest  []byte
	short bool // something has reached beyond the end
}

func (f *fields) take(n int) []byte {
	if n < 0 || n > len(f.rest) {
		f.rest, f.short = nil, true
		return nil
	}
	taken := f.rest[:n:n]
	f.rest = f.rest[n:]
	return taken
}

// number reads an unsigned number of up to four bytes.
func (f *fields) number(size int) int {
	var b [4]byte
	copy(b[4-size:], f.take(size))
	return int(binary.BigEndian.Uint32(b[:]))
}

// counted reads bytes after their number, which has that size.
func (f *fields) counted(size int) []byte { return f.take(f.number(size)) }

// name reads a number of parts, a realm and the parts; each number has that size.
func (f *fields) name(size int) (n name) {
	parts := f.number(size)
	for n.realm = string(f.counted(size)); parts > 0 && !f.short; parts-- {
		n.parts = append(n.parts, string(f.counted(size)))
	}
	return n
}

// name is a principal.
type name struct {
	parts []string
	realm string
}

// parseName reads jn/host@REALM. The realm may be missing.
func parseName(principal string) name {
	parts, realm, _ := strings.Cut(principal, "@")
	return name{strings.Split(parts, "/"), realm}
}

func ticketGranting(realm, from string) name { return name{[]string{"krbtgt", realm}, from} }

func (n name) String() string { return strings.Join(n.parts, "/") + "@" + n.realm }

// grants returns the realm whose tickets a service of this name gives out, "" if it is no such service.
func (n name) grants() string {
	if len(n.parts) == 2 && n.parts[0] == "krbtgt" {
		return n.parts[1]
	}
	return ""
}

func (n name) wire() types.PrincipalName {
	if n.grants() != "" {
		return types.PrincipalName{NameType: nametype.KRB_NT_SRV_INST, NameString: n.parts}
	}
	return types.PrincipalName{NameType: nametype.KRB_NT_PRINCIPAL, NameString: n.parts}
}

// isText reports whether a name can be shown. After a wrong length in a file it may have a key in it.
func (n name) isText() bool {
	return len(n.parts) > 0 && !slices.ContainsFunc(append([]string{n.realm}, n.parts...), func(part string) bool {
		return part == "" || !utf8.ValidString(part) || strings.ContainsFunc(part, func(r rune) bool { return !unicode.IsPrint(r) })
	})
}
