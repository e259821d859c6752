// Module tools holds the programs that write and check code of this repository. It is a module of its own so that what they need
// never becomes a dependency of the JournalNode.
module gojn/internal/tools

go 1.26.0

toolchain go1.27.3

require (
	github.com/bufbuild/protocompile v0.14.1
	github.com/chromedp/cdproto v0.162.7
	github.com/chromedp/chromedp v0.25.0
	google.golang.org/protobuf v1.36.12
)

require (
	github.com/go-json-experiment/json v0.0.0-20260213210345-44df1a37e875 // indirect
	golang.org/x/sync v0.8.0 // indirect
)
