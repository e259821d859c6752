package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// unitFile is the node's systemd unit; see docs/install.md. scripts/systemd-test.sh tests it under a running systemd.
const unitFile = "../../packaging/systemd/hadoop-hdfs-journalnode.service"

// verifyUnit runs "systemd-analyze verify" on a copy of the unit file that points to the binary under test. The edits
// are pairs of old and new text to replace in the copy.
func verifyUnit(t *testing.T, edits ...string) (output string, err error) {
	t.Helper()
	text, err := os.ReadFile(unitFile)
	nodetest.Must(t, err)
	unit := strings.ReplaceAll(string(text), "/usr/bin/journalnode ", executable+" ")
	for i := 0; i < len(edits); i += 2 {
		if strings.Count(unit, edits[i]) != 1 {
			t.Fatalf("%q is not once in the unit file", edits[i])
		}
		unit = strings.Replace(unit, edits[i], edits[i+1], 1)
	}
	return systemdVerify(t, filepath.Base(unitFile), unit)
}

// systemdVerify runs "systemd-analyze verify" on the given unit text. It hides the host's units, drop-ins and masks, so
// that their problems are not reported.
func systemdVerify(t *testing.T, name, unit string) (output string, err error) {
	t.Helper()
	dir := t.TempDir()
	nodetest.WriteFile(t, filepath.Join(dir, name), unit)
	for _, required := range []string{"sysinit.target", "basic.target"} {
		nodetest.WriteFile(t, filepath.Join(dir, required), "[Unit]\n")
	}
	cmd := exec.Command("systemd-analyze", "verify", "--man=no", filepath.Join(dir, name))
	cmd.Env = []string{"SYSTEMD_UNIT_PATH=" + dir, "TMPDIR=" + t.TempDir()}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// TestUnitFile: systemd accepts every line of the unit file.
func TestUnitFile(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		if os.Getenv("COMPAT") == "required" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	others := t.TempDir() // as if the machine had a unit with a fault
	nodetest.WriteFile(t, filepath.Join(others, "network-online.target"), "[Unit]\nNoSuchKey=1\n")
	t.Setenv("SYSTEMD_UNIT_PATH", others+":")
	if output, err := verifyUnit(t); err != nil || output != "" {
		t.Errorf("%v\n%s", err, output)
	}
	for name, edit := range map[string][2]string{
		"an unknown key":        {"RestartSec=5", "RestartSecond=5"},
		"a bad value":           {"TasksMax=8192", "TasksMax=many"},
		"a program not there":   {"journalnode run ", "journalnode-not-there run "},
		"an unknown system set": {"@system-service", "@no-such-set"},
	} {
		if output, err := verifyUnit(t, edit[0], edit[1]); err == nil && output == "" {
			t.Errorf("control: %s passes", name)
		}
	}
}

// TestUnitFileMatchesProgram: the unit file agrees with the exit codes and time limits of the command.
func TestUnitFileMatchesProgram(t *testing.T) {
	text, err := os.ReadFile(unitFile)
	nodetest.Must(t, err)
	lines := "\n" + string(text)
	for _, line := range []string{
		"Type=notify", "SuccessExitStatus=129 130 143", "RestartPreventExitStatus=255", "Restart=on-failure", "User=hdfs", "SupplementaryGroups=hadoop",
		"EnvironmentFile=-/etc/default/hadoop-hdfs-journalnode", "ExecReload=/usr/bin/journalnode reload",
	} {
		if !strings.Contains(lines, "\n"+line+"\n") {
			t.Errorf("no line %s", line)
		}
	}
	if exitStartFailed != 255 || stopTimeout.Seconds() != 5 || !strings.Contains(lines, "\nTimeoutStopSec=10\n") {
		t.Errorf("a failed start ends with %d, a stop within %v: does the unit file know?", exitStartFailed, stopTimeout)
	}
	if strings.Contains(lines, "\nPrivateTmp=") || strings.Contains(lines, "\nProtectHome=") || strings.Contains(lines, "=strict\n") {
		t.Error("it would hide or lose an edits directory that lies anywhere")
	}
}

// TestUnitFileRollsAfterStart: the binary accepts the arguments of ExecStartPost, whose failure systemd would ignore.
func TestUnitFileRollsAfterStart(t *testing.T) {
	text, err := os.ReadFile(unitFile)
	nodetest.Must(t, err)
	line := regexp.MustCompile(`(?m)^ExecStartPost=-/usr/bin/timeout -s KILL 30 /usr/bin/journalnode (.*--roll --max-wait 15s.*)$`).FindSubmatch(text)
	if line == nil {
		t.Fatal("no ExecStartPost rolls with both time limits")
	}
	args := strings.NewReplacer("${HADOOP_CONF_DIR}", t.TempDir(), "$JOURNALNODE_ARGS", "-Xmx1g -Dkey=value").Replace(string(line[1]))
	output, err := exec.Command(executable, strings.Fields(args)...).CombinedOutput()
	if !strings.Contains(string(output), "dfs.namenode.shared.edits.dir is not set") {
		t.Errorf("%v: %s", err, output)
	}
}

// TestUnitFileOnSystemd219: every setting in the unit file is either supported by systemd 219 or safe for it to ignore.
// TestSandbox covers the system call filter.
func TestUnitFileOnSystemd219(t *testing.T) {
	known := strings.Fields(`Description Documentation Wants After Type NotifyAccess User SupplementaryGroups Environment EnvironmentFile
		ExecStart ExecStartPost ExecReload SuccessExitStatus Restart RestartPreventExitStatus RestartSec TimeoutStopSec TimeoutStartSec LimitNOFILE
		LimitNPROC OOMScoreAdjust NoNewPrivileges CapabilityBoundingSet SystemCallFilter WantedBy`)
	since := map[string]int{ // the systemd version that introduced each setting, by line prefix
		"PrivateDevices=yes": 209, "SystemCallArchitectures=native": 209, "SystemCallErrorNumber=E": 209, "RestrictAddressFamilies=AF_": 211,
		"ProtectSystem=full": 214, "AssertPathIsSymbolicLink=": 218,
		"TasksMax=": 227, "WorkingDirectory=-": 227, "MemoryDenyWriteExecute=": 231, "RestrictRealtime=": 231,
		"ProtectKernelTunables=": 232, "ProtectKernelModules=": 232, "ProtectControlGroups=": 232, "RestrictNamespaces=": 233,
		"StateDirectory=": 235, "StateDirectoryMode=": 235, "LockPersonality=": 235, "RestrictSUIDSGID=": 242,
	}
	text, err := os.ReadFile(unitFile)
	nodetest.Must(t, err)
lines:
	for line := range strings.Lines(string(text)) {
		if len(line) >= 2048 {
			t.Errorf("219 cuts this line: %s", line)
		}
		key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if !ok || strings.HasPrefix(key, "#") {
			continue
		}
		if strings.HasPrefix(key, "Exec") && !strings.HasPrefix(strings.TrimPrefix(value, "-"), "/") || key == "Type" && value != "notify" {
			t.Errorf("219 may not know this value: %s", line)
		}
		for start, version := range since {
			if strings.HasPrefix(line, start) {
				if version > 219 {
					t.Logf("ignored before %d: %s", version, key)
				}
				continue lines
			}
		}
		if !slices.Contains(known, key) {
			t.Errorf("what does 219 make of %s", line)
		}
	}
}
