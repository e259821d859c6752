package javanode

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"gojn/servlet"
)

// queryFakeNode calls ReadHTTPInfo on a fake Hadoop 2.7.7 node that serves conf at /conf.
func queryFakeNode(t *testing.T, conf string) (*HTTPInfo, error) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page := conf
		if strings.Contains(r.URL.RawQuery, "JournalNodeInfo") {
			page = `{"beans":[{"JournalsStatus":"{\"ns1\":{\"Formatted\":\"true\"},\"ns2\":{\"Formatted\":\"false\"}}"}]}`
		} else if r.URL.Path == "/jmx" {
			page = `{"beans":[{"Name":"42@jn1","ClassPath":"/conf:/lib/hadoop-hdfs-nfs-2.7.6.jar:/lib/hadoop-hdfs-2.7.7-tests.jar"}]}`
		}
		_, _ = io.WriteString(w, page)
	}))
	defer node.Close()
	return ReadHTTPInfo(t.Context(), servlet.Client{URL: node.URL})
}

// TestReadHTTPInfo: the release of a Hadoop 2.x node is taken from its class path, and errors do not quote the response.
func TestReadHTTPInfo(t *testing.T) {
	p, err := queryFakeNode(t, `{"properties":[{"key":"a","value":" 1 ","resource":"hdfs-default.xml"},{"key":"b","value":"<redacted>"}]}`)
	if err != nil {
		t.Fatal(err)
	}
	if p.PID != 42 || p.Release != "2.7.7" || len(p.Journals) != 1 || p.Conf["a"] != (Value{Text: "1", Default: true}) || !p.Conf["b"].Hidden {
		t.Errorf("%+v", p)
	}
	for _, conf := range []string{"", "{}", "<value>SECRET</value>", `{"properties":"SECRET"}`} {
		if _, err := queryFakeNode(t, conf); err == nil || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%q: %v", conf, err)
		}
	}
}
