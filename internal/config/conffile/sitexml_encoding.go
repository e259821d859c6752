package conffile

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"

	"gojn/internal/base/unsupported"
)

var declaredEncoding = regexp.MustCompile(`^<\?xml[^>]*?\sencoding\s*=\s*["']([^"']+)["']`)

// javaSpellings turns Java's own names for encodings, which its XML writers put into the declaration, into the standard ones.
var javaSpellings = strings.NewReplacer(
	"iso8859_", "iso-8859-", "8859_", "iso-8859-", "euc_cn", "gb2312", "euc_", "euc-", "koi8_", "koi8-", "big5_", "big5-", "tis620", "tis-620",
	"ms874", "windows-874", "ms936", "gbk", "ms949", "windows-949", "ms950", "big5",
	"x-windows-874", "windows-874", "x-mswin-936", "gbk", "x-windows-949", "windows-949", "x-windows-950", "big5")

// toUTF8 converts the contents of a file to UTF-8 and removes any byte order mark. The encoding is determined by the
// byte order mark, or else by the XML declaration, and defaults to UTF-8. Invalid UTF-8 is an error, as in Hadoop. In
// other declared encodings, an invalid byte becomes U+FFFD and causes a warning.
func (p *parser) toUTF8(path string, raw []byte) ([]byte, error) {
	if bytes.HasPrefix(raw, []byte("\xff\xfe")) || bytes.HasPrefix(raw, []byte("\xfe\xff")) {
		return unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder().Bytes(raw)
	}
	raw, marked := bytes.CutPrefix(raw, []byte("\xef\xbb\xbf"))
	name := "UTF-8"
	if m := declaredEncoding.FindSubmatch(raw); m != nil && !marked {
		name = string(m[1])
	}
	table, err := htmlindex.Get(javaSpellings.Replace(strings.ToLower(name)))
	if err != nil || table == encoding.Replacement {
		return nil, &SiteError{File: path, Line: 1,
			Err: unsupported.XMLForm.Errorf(
				"unsupported encoding %s: save the file as UTF-8 and set that encoding in its XML declaration", name)}
	}
	if table == unicode.UTF8 {
		return raw, checkUTF8(path, raw)
	}
	text, err := table.NewDecoder().Bytes(raw)
	if err != nil {
		return nil, &SiteError{File: path, Err: err}
	}
	if i := bytes.IndexRune(text, utf8.RuneError); i >= 0 {
		p.Warn(fmt.Sprintf("configuration file %s, line %d: a byte that is not valid %s is read as '\uFFFD'; "+
			"save the file as UTF-8 and set that encoding in its XML declaration", path, lineAt(text, i), name))
	}
	return text, nil
}

func checkUTF8(path string, text []byte) error {
	for i := 0; i < len(text); {
		r, size := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && size <= 1 {
			err := fmt.Errorf("the byte 0x%02x is not valid UTF-8: save the file as UTF-8, or "+
				`name its encoding in its first line, as in <?xml version="1.0" encoding="GBK"?>`, text[i])
			return &SiteError{File: path, Line: lineAt(text, i), Err: err}
		}
		i += size
	}
	return nil
}

// lineAt returns the 1-based line number of byte offset i in text.
func lineAt(text []byte, i int) int { return 1 + bytes.Count(text[:i], []byte("\n")) }
