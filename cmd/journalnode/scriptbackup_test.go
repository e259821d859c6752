package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"gojn/internal/testing/nodetest"
)

// nameNodeCommand is "namenode FILE": it serves FILE at $NN as a NameNode's image, whose txid is the file's first word. A FILE that
// says "hangs" is never sent.
func nameNodeCommand(ts *testscript.TestScript, _ bool, args []string) {
	file := ts.MkAbs(args[0])
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		image, _ := os.ReadFile(file)
		word, rest, _ := strings.Cut(string(image), " ")
		if rest == "hangs\n" && strings.HasSuffix(r.FormValue("storageInfo"), "CID-test") {
			<-r.Context().Done()
		}
		txid, _ := strconv.ParseInt(word, 10, 64)
		nodetest.NameNode{BlockPoolID: "BP-1", TxID: txid, Image: string(image)}.ServeHTTP(w, r)
	}))
	ts.Defer(server.Close)
	ts.Setenv("NN", server.Listener.Addr().String())
}

// appears is "appears PATTERN": it waits for such a file.
func appears(ts *testscript.TestScript, _ bool, args []string) {
	nodetest.Poll(ts.Value("nodes").(*scriptNodes).t, args[0], func() bool {
		found, _ := filepath.Glob(ts.MkAbs(args[0]))
		return len(found) > 0
	})
}
