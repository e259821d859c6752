package servlet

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

// This file extracts the message from the HTTP error responses of Hadoop daemons.
//
// Jetty 6 puts the message in both the reason phrase and the error page. Jetty 9.4 puts it in the page, except that a
// NameNode that rejects an image request puts it only in the phrase. Jetty 12 and net/http send the standard phrase.
// Jetty writes ISO 8859-1, so characters outside that charset are lost.

// Limits on reading an error page. The page is short, but a server may send it slowly or not at all.
const (
	maxPageSize = 4 << 10
	readTimeout = 2 * time.Second
)

// A ErrorText holds the error page and the reason phrase of an HTTP error response.
type ErrorText struct{ page, phrase string }

// ResponseError returns the Text of resp. The page argument is the start of the response body, which the caller has already read.
func ResponseError(resp *http.Response, page []byte) ErrorText {
	_, phrase, _ := strings.Cut(resp.Status, " ")
	page = page[:min(len(page), maxPageSize)]
	return ErrorText{page: html.UnescapeString(toUTF8(string(page))), phrase: toUTF8(phrase)}
}

// ReadError reads the start of the response body, closes the body, and returns the Text of resp.
func ReadError(resp *http.Response) ErrorText {
	defer resp.Body.Close()
	timer := time.AfterFunc(readTimeout, func() { _ = resp.Body.Close() })
	defer timer.Stop()
	page, _ := io.ReadAll(io.LimitReader(resp.Body, maxPageSize)) // a partial page is still useful
	return ResponseError(resp, page)
}

// Find searches the page and then the reason phrase for message. It returns the first match and its submatches, or nil
// if there is no match.
func (t ErrorText) Find(message *regexp.Regexp) []string {
	return message.FindStringSubmatch(t.page + "\n" + t.phrase)
}

var titlePattern = regexp.MustCompile(`(?s)<title>Error \d+ (.*?)</title>`)

// String returns the message as a single line. It uses the title of Jetty's error page if there is one, and the reason
// phrase otherwise.
func (t ErrorText) String() string {
	var onPage string
	if m := titlePattern.FindStringSubmatch(t.page); m != nil {
		onPage = m[1]
	}
	return strings.Join(strings.FieldsFunc(cmp.Or(onPage, t.phrase), unicode.IsControl), " ")
}

// toUTF8 converts text from ISO 8859-1 to UTF-8, unless it is already valid UTF-8.
func toUTF8(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	letters := make([]rune, len(text))
	for i := range len(text) {
		letters[i] = rune(text[i])
	}
	return string(letters)
}

// MayBeGarbled reports whether name, which was extracted from a Text, may have been altered by Jetty's conversion to ISO
// 8859-1.
func MayBeGarbled(name string) bool {
	return strings.ContainsFunc(name, func(r rune) bool { return r == '?' || r > unicode.MaxASCII })
}
