package javanode

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"gojn/servlet"
)

// maxResponseBytes is the maximum number of bytes read from an HTTP response.
const maxResponseBytes = 16 << 20

// HTTPInfo holds what a JournalNode reports on its /jmx and /conf endpoints. Options, Properties and Conf may contain
// secrets.
type HTTPInfo struct {
	PID        int    // process ID in the node's own PID namespace
	Release    string // Hadoop version, or "" if unknown
	MaxHeap    int64  // maximum heap size in bytes, or 0 if unknown
	Options    []string
	Properties map[string]string
	ClassPath  []string
	Journals   []string // IDs of the journals reported as formatted, which includes any directory not yet opened
	Conf       map[string]Value
}

// A Value is the value of a configuration key, with variables expanded.
type Value struct {
	Text    string
	Default bool // the value is one of Hadoop's built-in defaults
	Hidden  bool // the node redacted the value as a secret
	// Unknown is set if the configured value cannot be determined, for example because the node overwrote it at run
	// time.
	Unknown bool
}

// ReadHTTPInfo queries a node's /jmx and /conf endpoints. Its errors never quote a response body, which may contain
// secrets.
func ReadHTTPInfo(ctx context.Context, client servlet.Client) (*HTTPInfo, error) {
	var info struct {
		Beans []struct{ Version, JournalsStatus string }
	}
	var runtime struct {
		Beans []struct {
			Name, ClassPath  string
			InputArguments   []string
			SystemProperties []struct{ Key, Value string }
		}
	}
	if err := getJSON(ctx, client, "/jmx?qry=Hadoop:service=JournalNode,name=JournalNodeInfo", &info); err != nil {
		return nil, err
	}
	if err := getJSON(ctx, client, "/jmx?qry=java.lang:type=Runtime", &runtime); err != nil {
		return nil, err
	}
	if len(info.Beans) != 1 || len(runtime.Beans) != 1 {
		return nil, fmt.Errorf("%s/jmx does not have the MBeans of a Java JournalNode", client.URL)
	}
	conf, err := ReadConf(ctx, client)
	if err != nil {
		return nil, err
	}
	var journals map[string]struct{ Formatted string }
	err = json.Unmarshal([]byte(info.Beans[0].JournalsStatus), &journals)
	if err != nil || len(conf) == 0 {
		return nil, errors.New(client.URL + " does not report its journals or its configuration")
	}
	jvm := runtime.Beans[0]
	p := &HTTPInfo{Options: jvm.InputArguments, Properties: map[string]string{}, Conf: conf}
	var memory struct {
		Beans []struct{ HeapMemoryUsage struct{ Max int64 } }
	}
	err = getJSON(ctx, client, "/jmx?qry=java.lang:type=Memory", &memory)
	if err == nil && len(memory.Beans) == 1 {
		p.MaxHeap = max(memory.Beans[0].HeapMemoryUsage.Max, 0)
	}
	pid, _, _ := strings.Cut(jvm.Name, "@")
	p.PID, _ = strconv.Atoi(pid) // 0 if the JVM's name is not of the form pid@host
	for _, property := range jvm.SystemProperties {
		p.Properties[property.Key] = property.Value
	}
	p.ClassPath = splitClassPath(p.Properties["user.dir"], jvm.ClassPath)
	p.Release, _, _ = strings.Cut(info.Beans[0].Version, ",")
	if p.Release == "" { // Hadoop 2.x does not report its version here
		p.Release = Release(p.ClassPath)
	}
	unformatted := func(jid string) bool { return journals[jid].Formatted != "true" }
	p.Journals = slices.DeleteFunc(slices.Sorted(maps.Keys(journals)), unformatted)
	return p, nil
}

// ReadConf returns the configuration with which a Hadoop daemon or a gojn node runs, according to its /conf endpoint.
func ReadConf(ctx context.Context, client servlet.Client) (map[string]Value, error) {
	var conf struct {
		Properties []struct{ Key, Value, Resource string }
	}
	if err := getJSON(ctx, client, "/conf?format=json", &conf); err != nil {
		return nil, err
	}
	values := map[string]Value{}
	for _, c := range conf.Properties {
		values[c.Key] = Value{
			Text:    strings.TrimSpace(c.Value),
			Default: strings.HasSuffix(c.Resource, "-default.xml"),
			Hidden:  c.Value == "<redacted>" || c.Value == "******",
			Unknown: c.Resource == "programmatically" || c.Resource == "programatically", //nolint:misspell // Hadoop 2.x's spelling
		}
	}
	return values, nil
}

// getJSON fetches an endpoint and decodes its JSON response. It sets the Accept header because Hadoop 3.x reads that
// header, whereas 2.x reads the format parameter in the URL.
func getJSON(ctx context.Context, client servlet.Client, endpoint string, result any) error {
	identify := client.Identify
	client.Identify = func(req *http.Request) error {
		req.Header.Set("Accept", "application/json")
		if identify == nil {
			return nil
		}
		return identify(req)
	}
	resp, err := client.Get(ctx, endpoint)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	path, _, _ := strings.Cut(endpoint, "?")
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s%s returned %d %s", client.URL, path, resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	if json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes)).Decode(result) != nil {
		return fmt.Errorf("%s%s did not return the JSON expected from a JournalNode", client.URL, path)
	}
	return nil
}
