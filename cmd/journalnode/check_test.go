package main

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/peers"
)

// wantCheck runs cmd, a "journalnode check" command, and expects an output line that matches the pattern line. The
// command must fail if and only if the pattern starts with "failed".
func wantCheck(t *testing.T, cmd *exec.Cmd, line string) {
	t.Helper()
	out, _ := cmd.CombinedOutput()
	if !regexp.MustCompile("(?m)^"+line).Match(out) || cmd.ProcessState.Success() == strings.HasPrefix(line, "failed") {
		t.Errorf("%v, want %q:\n%s", cmd.ProcessState, line, out)
	}
}

func newCheckCmd(keys map[string]string) *exec.Cmd {
	return exec.Command(executable, append([]string{"check"}, nodetest.Defines(keys)...)...)
}

// TestCheck_Certificates: check fails unless the node's own HTTPS client accepts the node's server certificate.
func TestCheck_Certificates(t *testing.T) {
	for line, site := range map[string]struct{ store, name string }{
		"ok +certificates: .* valid until":             {"chain.jks", "localhost"},
		"failed +certificates: .*unknown authority":    {"ec.jks", "localhost"},
		"failed +certificates: .*SHA1":                 {"sha1.jks", "localhost"},
		"failed +certificates: .*127.0.0.2":            {"chain.jks", "127.0.0.2"},
		"failed +certificates: .*missing.jks.*no such": {"missing.jks", "localhost"},
	} {
		conf := nodetest.SSLDir(t, nodetest.SecureSite(t, "dfs.journalnode.rpc-address", site.name+":0"),
			nodetest.ServerKeys(t, "ssl.server.keystore.location", nodetest.StorePath(t, site.store)), nodetest.ClientKeys(t))
		wantCheck(t, exec.Command(executable, "check", "--config", conf), line)
	}
}

// TestWarnsOfWeakSignatureAtStartup: even without configured peers, a node warns at startup if its certificate has a
// weak signature that peers would reject.
func TestWarnsOfWeakSignatureAtStartup(t *testing.T) {
	for store, warnings := range map[string]int{"sha1.jks": 1, "chain.jks": 0} {
		conf := nodetest.SSLDir(t, nodetest.SecureSite(t), nodetest.ServerKeys(t, "ssl.server.keystore.location", nodetest.StorePath(t, store)),
			nodetest.ClientKeys(t))
		p := launch(t, nil, "--config", conf).awaitReady()
		if len(p.log.Matching("WARN", "weak signature", "SHA1-RSA", store)) != warnings {
			t.Errorf("%s:\n%s", store, p.log.Text())
		}
	}
}

// TestCheck_UnresponsiveKDC: check fails rather than hangs if the KDC does not respond. The cases that need a real KDC
// are in compat-tests.
func TestCheck_UnresponsiveKDC(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	nodetest.Must(t, err)
	defer func() { _ = silent.Close() }()
	k := kerberostest.New(t, "jn/h1", "HTTP/h1")
	cmd := newCheckCmd(nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.security.authentication", "kerberos",
		"dfs.journalnode.kerberos.principal", "jn/h1@EXAMPLE.COM", "dfs.journalnode.keytab.file", k.Keytab(),
		"dfs.journalnode.kerberos.internal.spnego.principal", "HTTP/h1@EXAMPLE.COM"))
	cmd.Env = append(os.Environ(), "KRB5_CONFIG="+k.WriteConfig(silent.Addr().String()))
	wantCheck(t, cmd, "failed +kerberos: .*correct the keytab, or the KDCs")
}

// TestCheck_Download: check fails if a peer responds to RPCs but a different server occupies its HTTP port. It only warns if the peer
// cannot send one segment, like a Java JournalNode that has downloaded a segment whose in-progress file it still has.
func TestCheck_Download(t *testing.T) {
	web := nodetest.FreePort(t)
	_, port, _ := net.SplitHostPort(web)
	peer := launch(t, nil, nodetest.Defines(nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.http-address", web,
		"dfs.journalnode.http-bind-host", "127.0.0.2"))...).awaitReady()
	writer := nodetest.Dial(t, peer.rpc, "ns1")
	writer.Write(3, 10)
	writer.Must(writer.Finalize(1, 3))
	type statuses struct{ segment, other int }
	var answers atomic.Pointer[statuses]
	proxy := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("segmentTxId") == peers.NoSegment.String() {
			w.WriteHeader(answers.Load().other)
		} else {
			w.WriteHeader(answers.Load().segment)
		}
		_, _ = io.WriteString(w, "no")
	}))
	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	nodetest.Must(t, err)
	_, proxy.Listener = proxy.Listener.Close(), l
	proxy.Start()
	defer proxy.Close()
	own := nodetest.FreePort(t)
	for s, want := range map[statuses]string{
		{403, 403}: "failed +peer .*403.*a failover may need downloads",
		{404, 404}: "failed +peer .*404.*a failover may need downloads",
		{500, 500}: "failed +peer .*500.*a failover may need downloads",
		{500, 404}: "warning +peer .*cannot send txids 1-3: .*500",
	} {
		answers.Store(&s)
		wantCheck(t, newCheckCmd(nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.journalnode.rpc-address", own,
			"dfs.namenode.shared.edits.dir", "qjournal://"+own+";"+peer.rpc+"/ns1")), want)
	}
}

// TestCheck_PermissionsAndMounts: check reports wrong file ownership and permissions, low disk space and unsuitable
// mounts.
func TestCheck_PermissionsAndMounts(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user, and mount")
	}
	const nobody = 65534
	dir := worldReadableTempDir(t)
	keys := nodetest.Loopback(dir)
	nodetest.Dial(t, launch(t, nil, nodetest.Defines(keys)...).awaitReady().rpc, "ns1").Write(3, 10)
	program, err := os.ReadFile(executable)
	nodetest.Must(t, err)
	nodetest.Must(t, os.WriteFile(dir+"/journalnode", program, 0o755))
	asNobody := func(line string) {
		t.Helper()
		cmd := newCheckCmd(keys)
		cmd.Path, cmd.SysProcAttr = dir+"/journalnode", &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		wantCheck(t, cmd, line)
	}
	asNobody("failed +directory .*run the check as the service user")
	nodetest.Must(t, filepath.WalkDir(dir+"/edits", func(path string, _ os.DirEntry, _ error) error { return os.Chown(path, nobody, nobody) }))
	asNobody("ok +journal ns1")
	wantCheck(t, newCheckCmd(keys), "ok +configuration: the check runs as user id 65534")
	nodetest.Must(t, os.Chown(dir+"/edits/ns1/current/edits_inprogress_0000000000000000001", 0, 0))
	asNobody("failed +journal ns1: .*edits_inprogress_0*1: permission denied; .*chown")
	own := nodetest.FreePort(t)
	keys["dfs.journalnode.rpc-address"], keys["dfs.namenode.shared.edits.dir"] = own, "qjournal://"+own+"/ns1"
	nodetest.Must(t, os.Chmod(dir+"/edits/ns1/current", 0))
	asNobody("failed +journal ns1: (?s:.*)^warning +peer .*VERSION: permission denied")

	// Only the nameservice's edits directory is configured, and the user cannot access Hadoop's default directory.
	closedTmp := `mount -t tmpfs none /tmp && mkdir -m 700 /tmp/hadoop && exec setpriv --reuid 65534 --regid 65534 --clear-groups /proc/self/fd/3 "$@"`
	binary, err := os.Open(dir + "/journalnode")
	nodetest.Must(t, err)
	defer binary.Close()
	beside := func(more ...string) *exec.Cmd {
		site := nodetest.With(nodetest.Loopback(dir), "dfs.nameservices", "ns1", "dfs.journalnode.edits.dir.ns1", "/tmp/ns1")
		delete(site, "dfs.journalnode.edits.dir")
		cmd := exec.Command("unshare", append([]string{"--mount", "sh", "-c", closedTmp}, newCheckCmd(nodetest.With(site, more...)).Args...)...)
		cmd.ExtraFiles = []*os.File{binary}
		return cmd
	}

	small := func(words ...string) *exec.Cmd {
		return exec.Command("unshare", append([]string{"--mount", "sh", "-c", `mount -t tmpfs -o size=2m none "$0" && exec "$@"`, dir + "/edits"}, words...)...)
	}
	if out, err := small("true").CombinedOutput(); err != nil {
		t.Skipf("cannot mount a small file system: %s", bytes.TrimSpace(out))
	}
	wantCheck(t, small(newCheckCmd(keys).Args...), "failed +directory .*only 2.0 MiB is free")
	wantCheck(t, exec.Command("unshare", append([]string{"--mount", "sh", "-c", `mount -t tmpfs none "$0" && exec "$@"`, dir + "/edits"},
		newCheckCmd(keys).Args...)...), "warning +directory .*tmpfs")
	wantCheck(t, beside(), "warning +configuration: the journals may be in /tmp/hadoop")
	wantCheck(t, beside("dfs.journalnode.edits.dir", "/tmp/hadoop/dfs/journalnode/"), "failed +configuration: the journals may be in /tmp/hadoop")

	usr := t.TempDir()
	readOnly := func(more ...string) *exec.Cmd {
		return exec.Command("unshare", append([]string{"--mount", "sh", "-c", `mount -t tmpfs -o ro none "$0" && exec "$@"`, usr},
			newCheckCmd(nodetest.With(nodetest.Loopback(t.TempDir()), more...)).Args...)...)
	}
	wantCheck(t, readOnly("dfs.journalnode.edits.dir", usr+"/edits"), "failed +directory .*"+usr+" is mounted read-only.*ReadWritePaths="+usr+"/edits ")
	wantCheck(t, readOnly("hadoop.root.logger", "INFO,RFA", "hadoop.log.dir", usr+"/logs"), "warning +monitoring: the log file .*ReadWritePaths="+usr+"/logs ")
}

// TestCheck_Syncs: check fails if the file system does not support fdatasync.
func TestCheck_Syncs(t *testing.T) {
	cmd := newCheckCmd(nodetest.Loopback(t.TempDir()))
	cmd.Path, cmd.Args = "/proc/self/exe", append([]string{seccompWrapperName, readUnitFilter(t, unitFile, true).compile(t, "fdatasync=EINVAL")}, cmd.Args...)
	wantCheck(t, cmd, "failed +directory .*fdatasync.*a local file system that supports file locks and fsync")
}
