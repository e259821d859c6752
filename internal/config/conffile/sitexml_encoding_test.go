package conffile_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"gojn/internal/config/conffile"
)

// fileWithEncoding returns an XML file that declares the given encoding and contains one property with the given raw
// value.
func fileWithEncoding(encoding, value string) string {
	return "<?xml version=\"1.0\" encoding=\"" + encoding + "\"?>\n<configuration>\n<property><name>k</name><value>" +
		value + "</value></property>\n</configuration>\n"
}

// readText parses its argument as the contents of a file named "site" and returns the value of the first property.
func readText(file string) (value string, warnings []string, err error) {
	r := conffile.SiteReader{ReadFile: func(string) ([]byte, error) { return []byte(file), nil },
		Warn: func(text string) { warnings = append(warnings, text) }}
	properties, err := r.Read("site")
	if len(properties) > 0 {
		value = properties[0].Value
	}
	return value, warnings, err
}

// TestEncodingNames: each encoding name is either decoded as in Hadoop or rejected as unsupported (testdata/README.md).
func TestEncodingNames(t *testing.T) {
	required := map[string]bool{}
	for _, name := range []string{"GBK", "GB2312", "GB18030", "Big5", "EUC-KR", "Shift_JIS", "windows-31j", "EUC-JP", "KOI8-R",
		"ISO-8859-1", "ISO-8859-2", "ISO-8859-5", "ISO-8859-15", "windows-1250", "windows-1251", "windows-1252", "windows-1256",
		"ms949", "ms936", "ms950", "ms874", "x-windows-949", "ISO8859_1", "8859_1", "ISO8859_15", "euc_kr", "euc_jp", "EUC_CN"} {
		required[name] = true
	}
	data, err := os.ReadFile("testdata/encodings.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		charset, name, want := f[0], f[1], f[2]
		if charset == "UTF-8" || charset == "US-ASCII" {
			continue // the bytes are invalid there
		}
		switch got, _, err := readText(fileWithEncoding(name, "\xc4\xe3")); {
		case err != nil && (required[name] || !strings.Contains(err.Error(), "unsupported encoding "+name)):
			t.Errorf("%s (%s): %v", name, charset, err)
		case err == nil && got != want:
			t.Errorf("%s (%s) reads %q, Java %q", name, charset, got, want)
		}
	}
}

// TestInvalidBytes: invalid UTF-8 is an error, as in Hadoop. In other encodings, an invalid byte becomes U+FFFD with a
// warning. Both messages include the line number.
func TestInvalidBytes(t *testing.T) {
	for _, c := range []struct{ encoding, value, want string }{
		{"UTF-8", "a\xc4\xe3", "site, line 3: the byte 0xc4 is not valid UTF-8"},
		{"utf8", "\n\n\xff", "site, line 5: the byte 0xff is not valid UTF-8"},
		{"ANSI", "a", "site, line 1: unsupported encoding ANSI"},
	} {
		_, _, err := readText(fileWithEncoding(c.encoding, c.value))
		var bad *conffile.SiteError
		if !errors.As(err, &bad) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %q: %v, want %q", c.encoding, c.value, err, c.want)
		}
	}
	for _, encoding := range []string{"GBK", "EUC-KR"} {
		value, warnings, err := readText(fileWithEncoding(encoding, "a\n\xffb"))
		if err != nil || value != "a\n\ufffdb" || len(warnings) != 1 || !strings.Contains(warnings[0], "file site, line 4: ") {
			t.Errorf("%s: %q, warnings %q, %v", encoding, value, warnings, err)
		}
	}
}

// TestByteOrderMark: a byte order mark overrides the encoding in the XML declaration.
func TestByteOrderMark(t *testing.T) {
	utf16 := "\xff\xfe"
	for _, r := range fileWithEncoding("UTF-8", "grün") {
		utf16 += string([]byte{byte(r), 0})
	}
	for _, file := range []string{"\xef\xbb\xbf" + fileWithEncoding("GBK", "grün"), utf16} {
		if value, _, err := readText(file); err != nil || value != "grün" {
			t.Errorf("read %q, %v", value, err)
		}
	}
}
