package hadoopconf

import (
	"fmt"
	"strings"
)

// Reference describes every key in Markdown, for the man page.
func Reference() string {
	var b strings.Builder
	for _, s := range append(sections, sslFileKeys) {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n", s.title, s.intro)
		for _, k := range s.keys {
			fmt.Fprintf(&b, "\n`%s` (default: %s)\n: %s\n", k.Name, k.describeDefault(), k.Doc)
		}
	}
	return b.String()
}

func (k Key) describeDefault() string {
	if k.ByRelease {
		return formatDefault(k.Default) + "; with 2.x " + formatDefault(k.Default27)
	}
	return formatDefault(k.Default)
}

func formatDefault(value string) string {
	if value == "" {
		return "none"
	}
	return "`" + value + "`"
}
