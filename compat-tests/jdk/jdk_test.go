package jdk_test

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/config/krb5conf"
	"gojn/internal/testing/nodetest"
	"gojn/internal/testing/ports"
)

// tool returns the path of a program. If the program is missing, it skips the test, or fails it with COMPAT=required.
func tool(t *testing.T, name string) string {
	t.Helper()
	for _, path := range []string{name, "/usr/sbin/" + name} {
		if found, err := exec.LookPath(path); err == nil {
			return found
		}
	}
	if !hadoop.Required() {
		t.Skipf("there is no %s: scripts/setup.sh installs it", name)
	}
	t.Fatalf("there is no %s: scripts/setup.sh installs it", name)
	return ""
}

func writeTempFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	nodetest.WriteFile(t, path, text)
	return path
}

// A jdk is a JVM that runs testdata/Kerberos.java.
type jdk struct {
	t     *testing.T
	major int
	in    io.Writer
	out   *bufio.Reader
}

// onEachJDK runs test against each JDK on which the tests run Hadoop.
func onEachJDK(t *testing.T, test func(*testing.T, *jdk)) {
	for _, major := range []int{hadoop.OldJDK, hadoop.CurrentJDK} {
		t.Run(fmt.Sprint(major), func(t *testing.T) { test(t, startJDK(t, major)) })
	}
}

func startJDK(t *testing.T, major int) *jdk {
	t.Helper()
	home, err := hadoop.FindJDK(t.Context(), major)
	if err != nil && !hadoop.Required() {
		t.Skip(err)
	}
	nodetest.Must(t, err)
	cmd := exec.CommandContext(t.Context(), filepath.Join(home, "bin", "java"), "-XX:TieredStopAtLevel=1",
		"-Djdk.net.hosts.file="+writeTempFile(t, "127.0.0.1 localhost"),
		"-Djava.security.krb5.conf="+writeTempFile(t, ""),
		"--add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED", "testdata/Kerberos.java")
	in, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	cmd.Stderr = t.Output()
	nodetest.Must(t, errors.Join(errIn, errOut, cmd.Start()))
	t.Cleanup(func() { _ = cmd.Wait() }) // canceling the context has killed the JVM
	return &jdk{t, major, in, bufio.NewReader(out)}
}

func (j *jdk) ask(words ...string) (string, error) {
	j.t.Helper()
	_, errAsk := fmt.Fprintln(j.in, strings.Join(words, "\t"))
	line, err := j.out.ReadString('\n')
	nodetest.Must(j.t, errors.Join(errAsk, err))
	if text, failed := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "!"); failed {
		return "", errors.New(text)
	}
	return strings.TrimSuffix(line, "\n"), nil
}

// token sends a command whose first argument and response are base64-encoded bytes.
func (j *jdk) token(command string, b []byte, more ...string) ([]byte, error) {
	j.t.Helper()
	text, err := j.ask(append([]string{command, base64.StdEncoding.EncodeToString(b)}, more...)...)
	b, _ = base64.StdEncoding.DecodeString(text)
	return b, err
}

// loadConf loads text as the JDK's krb5.conf, and returns the same file as parsed by gojn.
func (j *jdk) loadConf(text string) *krb5conf.Config {
	j.t.Helper()
	path := writeTempFile(j.t, text)
	_, errJDK := j.ask("conf", path)
	conf, err := krb5conf.Load(path, krb5conf.Options{})
	nodetest.Must(j.t, errors.Join(errJDK, err))
	return conf
}

// A realm is a Kerberos realm with its own KDC on loopback.
type realm struct {
	t             *testing.T
	name, address string
	env           []string
}

const allTypes = "aes256-cts:normal,aes128-cts:normal,aes256-sha2:normal,aes128-sha2:normal,rc4-hmac:normal"

func startRealm(t *testing.T, name string) *realm {
	t.Helper()
	free, dir := ports.New(), t.TempDir()
	t.Cleanup(free.Close)
	port, err := free.Next()
	nodetest.Must(t, err)
	r := &realm{t: t, name: name, address: fmt.Sprint("127.0.0.1:", port)}
	conf := writeTempFile(t,
		fmt.Sprintf("[libdefaults]\ndefault_realm = %[1]s\ndns_lookup_kdc = false\nallow_rc4 = true\n[realms]\n%[1]s = {\n"+
			"kdc = %[2]s\nkdc_listen = %[2]s\nkdc_tcp_listen = %[2]s\ndatabase_name = %[3]s/db\nkey_stash_file = %[3]s/stash\nsupported_enctypes = %[4]s\n}\n",
			name, r.address, dir, allTypes))
	r.env = append(os.Environ(), "KRB5_CONFIG="+conf, "KRB5_KDC_PROFILE="+conf)
	r.run("kdb5_util", "create", "-s", "-P", "only-for-tests")
	kdc := exec.CommandContext(t.Context(), tool(t, "krb5kdc"), "-n")
	kdc.Env = r.env
	nodetest.Must(t, kdc.Start())
	t.Cleanup(func() { _ = kdc.Wait() })
	nodetest.Poll(t, "the KDC listens", func() bool {
		c, err := net.Dial("tcp", r.address)
		return err == nil && c.Close() == nil
	})
	return r
}

func (r *realm) run(name string, args ...string) {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), tool(r.t, name), args...)
	cmd.Env = r.env
	if out, err := cmd.CombinedOutput(); err != nil {
		r.t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
}

// add creates a principal with the given addprinc options, and returns the path of its keytab.
func (r *realm) add(principal string, options ...string) string {
	r.t.Helper()
	path := filepath.Join(r.t.TempDir(), "keytab")
	r.run("kadmin.local", append(append([]string{"addprinc", "-randkey"}, options...), principal)...)
	r.run("kadmin.local", "ktadd", "-norandkey", "-k", path, principal)
	return path
}

// conf returns a krb5.conf for r and the other realms, with lines added to [libdefaults].
func (r *realm) conf(lines string, others ...*realm) string {
	text := "[libdefaults]\ndns_lookup_kdc = false\n" + lines + "\n[libdefaults]\ndefault_realm = " + r.name + "\n[realms]\n"
	for _, known := range append(others, r) {
		text += known.name + " = {\nkdc = " + known.address + "\n}\n"
	}
	return text
}
