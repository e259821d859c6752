package editops

import (
	"encoding/hex"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// A Format is a way to print operations.
type Format uint8

// The formats.
const (
	Text Format = 1 << iota // a line each: txid, time, opcode, path, then name=value
	JSON                    // a line each, with an object
	XML2                    // as oev of Hadoop 2.7
	XML3                    // as oev of Hadoop 3.4 and 3.5
)

// Append appends the operation to b, with a final newline.
func (o *Op) Append(b []byte, format Format, txid int64) []byte {
	switch format {
	case Text:
		return o.appendText(b, txid)
	case JSON:
		return o.appendJSON(b, txid)
	default:
		return o.appendXML(b, format, txid)
	}
}

// appendPlain appends a value of a kind that no format escapes.
func (f *field) appendPlain(b []byte) []byte {
	switch f.kind {
	case kindNumber, kindMode:
		b = strconv.AppendInt(b, f.number, 10)
	case kindBool:
		b = strconv.AppendBool(b, f.number != 0)
	case kindKey:
		b = hex.AppendEncode(b, f.bytes)
	case kindValue:
		b = hex.AppendEncode(append(b, "0x"...), f.bytes)
	case kindUUID:
		if id := f.bytes; len(id) > 0 {
			for _, part := range [...][]byte{id[:4], id[4:6], id[6:8], id[8:10]} {
				b = append(hex.AppendEncode(b, part), '-')
			}
			b = hex.AppendEncode(b, id[10:])
		}
	case kindOptions:
		for i, o := range f.bytes {
			if i > 0 {
				b = append(b, '|')
			}
			b = append(b, renameOptions[o]...)
		}
	}
	return b
}

func appendHex4(b []byte, v uint16) []byte { return hex.AppendEncode(b, []byte{byte(v >> 8), byte(v)}) }

// decodeRune is utf8.DecodeRune for Hadoop's DeprecatedUTF8, which encodes each half of a surrogate pair in three bytes.
// A half without the other is returned as it is.
func decodeRune(s []byte) (r rune, size int) {
	first := surrogate(s)
	if first == 0 {
		return utf8.DecodeRune(s)
	}
	if r := utf16.DecodeRune(first, surrogate(s[3:])); r != utf8.RuneError {
		return r, 6
	}
	return first, 3
}

// surrogate returns the surrogate that s starts with, or 0.
func surrogate(s []byte) rune {
	if len(s) < 3 || s[0] != 0xED || s[1]&0xE0 != 0xA0 || s[2]&0xC0 != 0x80 {
		return 0
	}
	return 0xD000 | rune(s[1]&0x3F)<<6 | rune(s[2]&0x3F)
}

// plain marks the bytes that no format escapes or quotes.
var plain = func() (set [256]bool) {
	for c := '!'; c <= '~'; c++ {
		set[c] = c != '"' && c != '\\' && c != '&' && c != '<' && c != '>'
	}
	return set
}()

func isPlain(s []byte) bool {
	for _, c := range s {
		if !plain[c] {
			return false
		}
	}
	return true
}
