package main

import (
	"io/fs"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestStartFailures: a failed startup exits with code 255, like Java's terminate(-1), and prints one line with the key,
// its value and a remedy. It creates nothing, except for the edits directory if binding a port fails.
func TestStartFailures(t *testing.T) {
	file := func(t *testing.T) string {
		name := filepath.Join(t.TempDir(), "file")
		nodetest.WriteFile(t, name, "")
		return name
	}
	for _, c := range []struct {
		name string
		keys func(t *testing.T) []string // key-value pairs that override nodetest.Loopback
		args func(t *testing.T) []string // arguments that precede the -D options
		want func(keys map[string]string) []string
	}{
		{name: "relative directory",
			keys: func(*testing.T) []string { return []string{"dfs.journalnode.edits.dir", "some/dir"} },
			want: wantSubstrings("dfs.journalnode.edits.dir", "'some/dir' should be an absolute path", "set an absolute path")},
		{name: "relative directory of the only nameservice",
			keys: func(*testing.T) []string {
				return []string{"dfs.nameservices", "ns1", "dfs.journalnode.edits.dir.ns1", "some/dir"}
			},
			want: wantSubstrings("dfs.journalnode.edits.dir.ns1", "'some/dir' should be an absolute path", "set an absolute path")},
		{name: "a file in place of the directory",
			keys: func(t *testing.T) []string { return []string{"dfs.journalnode.edits.dir", file(t)} },
			want: wantKeyAndValue("dfs.journalnode.edits.dir", "Not a directory", "use a directory")},
		{name: "a file in place of the only nameservice's directory",
			keys: func(t *testing.T) []string {
				return []string{"dfs.nameservices", "ns1", "dfs.journalnode.edits.dir.ns1", file(t)}
			},
			want: wantKeyAndValue("dfs.journalnode.edits.dir.ns1", "Not a directory", "use a directory")},
		{name: "a directory that cannot be created",
			keys: func(t *testing.T) []string { return []string{"dfs.journalnode.edits.dir", file(t) + "/a/b"} },
			want: wantKeyAndValue("dfs.journalnode.edits.dir", "Cannot create directory", "not a directory", "use a directory")},
		{name: "RPC port in use",
			keys: func(t *testing.T) []string {
				return []string{"dfs.journalnode.rpc-address", nodetest.Listen(t).Addr().String()}
			},
			want: func(keys map[string]string) []string {
				addr := keys["dfs.journalnode.rpc-address"]
				return []string{": java.net.BindException: Problem binding to [" + addr + "] java.net.BindException: Address already in use " +
					"(dfs.journalnode.rpc-address)", "bind: address already in use", "set another port"}
			}},
		{name: "HTTP port in use",
			keys: func(t *testing.T) []string {
				return []string{"dfs.journalnode.http-address", nodetest.Listen(t).Addr().String()}
			},
			want: func(keys map[string]string) []string {
				addr := keys["dfs.journalnode.http-address"]
				return []string{": java.net.BindException: Port in use: " + addr + " (dfs.journalnode.http-address)",
					"bind: address already in use", "set another port"}
			}},
		{name: "bind host of another machine",
			keys: func(*testing.T) []string { return []string{"dfs.journalnode.rpc-bind-host", "192.0.2.1"} },
			want: wantSubstrings("dfs.journalnode.rpc-address with dfs.journalnode.rpc-bind-host",
				"java.net.BindException: Problem binding to [192.0.2.1:0] java.net.BindException: Cannot assign requested address",
				"set an address of this machine")},
		{name: "bind host with a port",
			keys: func(*testing.T) []string { return []string{"dfs.journalnode.http-bind-host", "127.0.0.1:1"} },
			want: wantSubstrings("dfs.journalnode.http-bind-host = '127.0.0.1:1'", "set a host name or an address without port")},
		{name: "no address",
			keys: func(*testing.T) []string { return []string{"dfs.journalnode.rpc-address", "here:there"} },
			want: wantSubstrings("dfs.journalnode.rpc-address", "Does not contain a valid host:port authority: here:there", "set host:port")},
		{name: "no address of a server that is off",
			keys: func(*testing.T) []string { return []string{"dfs.journalnode.https-address", "here"} },
			want: wantSubstrings("dfs.journalnode.https-address", "Does not contain a valid host:port authority: here", "set host:port")},
		{name: "kerberos without a keytab",
			keys: func(*testing.T) []string { return []string{"hadoop.security.authentication", "kerberos"} },
			want: wantSubstrings("dfs.journalnode.keytab.file = ''", "to the path of this node's keytab", "dfs.journalnode.kerberos.principal = ''", "set this key")},
		{name: "authentication of an unknown kind",
			keys: func(*testing.T) []string { return []string{"hadoop.security.authentication", "basic"} },
			want: wantSubstrings("Invalid attribute value for hadoop.security.authentication of basic", "set simple")},
		{name: "a list of hosts that is none",
			keys: func(*testing.T) []string {
				return []string{"hadoop.security.authorization", "true", "security.qjournal.service.protocol.hosts", "10.0.0.0/99"}
			},
			want: wantSubstrings("security.qjournal.service.protocol.hosts = '10.0.0.0/99'", "Could not parse [10.0.0.0/99]", "list IP addresses")},
		{name: "blocked groups of a vendor's mapping",
			keys: func(*testing.T) []string {
				return []string{"hadoop.security.authorization", "true",
					"hadoop.security.group.mapping", "com.acme.Groups", "security.qjournal.service.protocol.acl.blocked", "hdfs hadoop"}
			},
			want: wantSubstrings("hadoop.security.group.mapping = 'com.acme.Groups'", "not supported", "list users")},
		{name: "HTTPS without ssl-server.xml",
			keys: func(*testing.T) []string { return []string{"dfs.http.policy", "HTTPS_ONLY"} },
			want: wantSubstrings("dfs.https.server.keystore.resource = 'ssl-server.xml'", "because no configuration directory is given")},
		{name: "a policy that is none",
			keys: func(*testing.T) []string { return []string{"dfs.http.policy", "GARBAGE"} },
			want: wantSubstrings("Unrecognized value 'GARBAGE' for dfs.http.policy", "set HTTP_ONLY")},
		{name: "a number that is none",
			keys: func(*testing.T) []string { return []string{"ipc.maximum.data.length", "lots"} },
			want: wantSubstrings("ipc.maximum.data.length = 'lots'", "set a whole number")},
		{name: "a release that is none",
			keys: func(*testing.T) []string { return []string{"gojn.compat.release", "4.0"} },
			want: wantSubstrings("gojn.compat.release = '4.0'")},
		{name: "two errors are one line",
			keys: func(*testing.T) []string {
				return []string{"ipc.maximum.data.length", "lots", "hadoop.security.authentication", "basic"}
			},
			want: wantSubstrings("ipc.maximum.data.length = 'lots'", "hadoop.security.authentication = 'basic'")},
		{name: "a site file that is not XML",
			args: func(t *testing.T) []string {
				dir := t.TempDir()
				nodetest.WriteFile(t, filepath.Join(dir, "hdfs-site.xml"), "<configuration>\n<property>\n</configuration>\n")
				return []string{"--config", dir}
			},
			want: wantSubstrings("hdfs-site.xml, line 3", "correct the file")},
		{name: "a -conf file that is not XML",
			args: func(t *testing.T) []string {
				name := filepath.Join(t.TempDir(), "more.xml")
				nodetest.WriteFile(t, name, "dfs.x=1\n")
				return []string{"-conf", name}
			},
			want: wantSubstrings("more.xml, line 1", "correct the file")},
		{name: "--config that is not there",
			args: func(*testing.T) []string { return []string{"--config", "/not/there"} },
			want: wantSubstrings("--config /not/there", "no such file or directory", "name the directory")},
		{name: "--config of a file",
			args: func(t *testing.T) []string { return []string{"--config=" + file(t)} },
			want: wantSubstrings("--config", "Not a directory", "name the directory")},
		{name: "--config of nothing",
			args: func(*testing.T) []string { return []string{"--config="} },
			want: wantSubstrings("--config needs a directory")},
	} {
		t.Run(c.name, func(t *testing.T) {
			home := t.TempDir()
			keys := nodetest.Loopback(home)
			var more, args []string
			if c.keys != nil {
				more = c.keys(t)
			}
			if c.args != nil {
				args = c.args(t)
			}
			keys = nodetest.With(keys, more...)
			p := launch(t, nil, append(args, nodetest.Defines(keys)...)...)
			if code := p.awaitExit(); code != 255 {
				t.Errorf("exit code %d, want 255", code)
			}
			output := p.nonLogLines()
			if len(output) != 1 || !strings.HasPrefix(output[0], "journalnode: Failed to start journalnode: ") {
				t.Fatalf("want one line and nothing else but log lines, got:\n%s", p.log.Text())
			}
			for _, part := range c.want(keys) {
				if !strings.Contains(output[0], part) {
					t.Errorf("no %q in %q", part, output[0])
				}
			}
			if len(p.log.Matching("JournalNode is up")) > 0 || len(p.stdout.Lines()) > 0 {
				t.Errorf("it came up, or spoke on stdout: %s", p.stdout.Text())
			}
			mayCreate := strings.Contains(c.name, "port in use") || strings.Contains(c.name, "another machine")
			if left := filesIn(t, home); len(left) > 0 && (!mayCreate || !slices.Equal(left, []string{"edits"})) {
				t.Errorf("it created %q", left) // like Java, the node prepares the directory before it binds the ports
			}
			if left := filesIn(t, p.cmd.Dir); len(left) > 0 {
				t.Errorf("it created %q where it ran", left)
			}
		})
	}
}

func wantSubstrings(parts ...string) func(map[string]string) []string {
	return func(map[string]string) []string { return parts }
}

// wantKeyAndValue returns a function that lists the substrings expected in an error: key, its configured value, and
// parts.
func wantKeyAndValue(key string, parts ...string) func(map[string]string) []string {
	return func(keys map[string]string) []string { return append([]string{key, keys[key]}, parts...) }
}

func filesIn(t *testing.T, dir string) []string {
	t.Helper()
	var names []string
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if path != dir {
			rel, _ := filepath.Rel(dir, path)
			names = append(names, rel)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// TestPrintClientConfig: --print-client-config prints the port that the node listens on.
func TestPrintClientConfig(t *testing.T) {
	p := launch(t, nil, append([]string{"--print-client-config"}, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)...).awaitReady()
	p.stdout.Await(t, p.done, 1, "Status: ")
	for _, part := range []string{"<name>dfs.namenode.shared.edits.dir</name>", "<value>qjournal://" + p.rpc + "/mycluster</value>",
		"Web UI: " + p.web + "/", executable + " status -D dfs.namenode.shared.edits.dir=qjournal://"} {
		if !strings.Contains(p.stdout.Text(), part) {
			t.Errorf("no %q in:\n%s", part, p.stdout.Text())
		}
	}
}

// TestMakeRun: 'make run' listens on the loopback only.
func TestMakeRun(t *testing.T) {
	if _, err := exec.LookPath("make"); err != nil {
		if os.Getenv("COMPAT") == "required" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	show := exec.Command("make", "-n", "-C", "../..", "run")
	show.Env = append(os.Environ(), "MAKEFLAGS=")
	out, err := show.Output()
	nodetest.Must(t, err)
	keys := map[string]string{}
	for _, m := range regexp.MustCompile(`-D (\S+)=(\S+)`).FindAllStringSubmatch(string(out), -1) {
		keys[m[1]] = m[2]
	}
	for _, key := range []string{"dfs.journalnode.rpc-address", "dfs.journalnode.http-address"} {
		address, err := netip.ParseAddrPort(keys[key])
		if err != nil || !address.Addr().IsLoopback() || address.Port() == 0 {
			t.Errorf("%s is %q, %v, in:\n%s", key, keys[key], err, out)
		}
	}
}

// TestWebUIShowsConfigWarnings: the web UI shows the configuration warnings, which are logged only at startup.
func TestWebUIShowsConfigWarnings(t *testing.T) {
	p := launch(t, nil, nodetest.Defines(nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.misspelt", "1"))...).awaitReady()
	if _, page := nodetest.Get(t, p.web+"/"); !strings.Contains(page, "dfs.journalnode.misspelt") {
		t.Errorf("it is not on the page:\n%s", page)
	}
}
