// Package httperr reads the text of an HTTP error of Hadoop's daemons.
//
// Jetty 6 has the message in the reason phrase and on the error page. Jetty 9.4 has it on the page; a NameNode's refusal of an image
// has it only in the phrase. Jetty 12 and net/http send the standard phrase. Jetty writes ISO 8859-1, and loses other letters.
package httperr

import (
	"cmp"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// The page is short, but may be sent slowly or never.
const (
	maxPage  = 4 << 10
	patience = 2 * time.Second
)

// Text is what a server says with an error.
type Text struct{ page, phrase string }

// Of returns the text of an answer whose body begins with page.
func Of(resp *http.Response, page []byte) Text {
	_, phrase, _ := strings.Cut(resp.Status, " ")
	return Text{html.UnescapeString(decode(string(page[:min(len(page), maxPage)]))), decode(phrase)}
}

// Read returns the text of an answer whose body has not been read, and closes the body.
func Read(resp *http.Response) Text {
	defer resp.Body.Close()
	defer time.AfterFunc(patience, func() { _ = resp.Body.Close() }).Stop()
	page, _ := io.ReadAll(io.LimitReader(resp.Body, maxPage)) // a part is of use too
	return Of(resp, page)
}

// Find returns the submatches of a message wherever it is, nil if it is nowhere.
func (t Text) Find(message *regexp.Regexp) []string {
	return message.FindStringSubmatch(t.page + "\n" + t.phrase)
}

var title = regexp.MustCompile(`(?s)<title>Error \d+ (.*?)</title>`)

// String is the message in one line: the title of Jetty's page, or else the phrase.
func (t Text) String() string {
	var onPage string
	if m := title.FindStringSubmatch(t.page); m != nil {
		onPage = m[1]
	}
	return strings.Join(strings.FieldsFunc(cmp.Or(onPage, t.phrase), unicode.IsControl), " ")
}

// decode takes what is not UTF-8 for ISO 8859-1.
func decode(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	letters := make([]rune, len(text))
	for i := range len(text) {
		letters[i] = rune(text[i])
	}
	return string(letters)
}

// Garbled reports whether a name that was found in a Text may have lost letters.
func Garbled(name string) bool {
	return strings.ContainsFunc(name, func(r rune) bool { return r == '?' || r > unicode.MaxASCII })
}
