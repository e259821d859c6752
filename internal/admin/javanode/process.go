// Package javanode inspects running Java JournalNodes through /proc and their HTTP endpoints. It only reads: it never
// attaches to a JVM, sends a signal or makes an RPC.
//
// The code that reads /proc is tested in internal/admin/check.
package javanode

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const mainClass = "org.apache.hadoop.hdfs.qjournal.server.JournalNode"

// Proc is the mount point of the proc file system, normally "/proc".
type Proc string

// Process is a JVM that runs a JournalNode. Options, Arguments and Environment may hold secrets.
type Process struct {
	PID, UID int
	// Options are the JVM options. They include those set in environment variables only if InspectErr is nil. Arguments
	// are the command-line arguments after the main class.
	Options, Arguments []string

	// InspectErr, if non-nil, explains why the fields below are unset. They are available only to root or to the same
	// user and group, and only within the same container.
	InspectErr   error
	Environment  map[string]string
	Dir          string // the working directory
	ListenAddrs  []netip.AddrPort
	OpenJournals []string // directories whose in_use.lock the process has open
	Jars         []string // jar files that the process has open
}

// Processes returns the Java JournalNodes that are visible in /proc. The listeners argument is the result of
// [Proc.Listeners].
func (proc Proc) Processes(listeners []Listener) (all []*Process) {
	entries, _ := os.ReadDir(string(proc)) // callers detect an unreadable /proc with HidesOtherUsers
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		// Check the command name before the command line. Reading the command line of a hung process can block, and
		// gojn has the same arguments as a JVM when Hadoop's scripts start it.
		if err != nil || proc.read(pid, "comm") != "java\n" {
			continue
		}
		line := strings.Split(strings.TrimSuffix(proc.read(pid, "cmdline"), "\x00"), "\x00")[1:]
		uid := effectiveUID.FindStringSubmatch(proc.read(pid, "status"))
		p := &Process{PID: pid, Options: line}
		if at := slices.Index(line, mainClass); at >= 0 {
			p.Options, p.Arguments = line[:at], line[at+1:]
		} else if !slices.Contains(line, "-Dproc_journalnode") { // the main class may be a vendor's, or be in an @argfile
			continue
		}
		if uid != nil { // otherwise the process has just exited
			p.UID, _ = strconv.Atoi(uid[1])
			p.InspectErr = proc.readRestrictedFiles(p, listeners)
			all = append(all, p)
		}
	}
	return all
}

var effectiveUID = regexp.MustCompile(`(?m)^Uid:\s+\d+\s+(\d+)`)

// HidesOtherUsers reports whether the processes of other users cannot be seen, as with the mount option hidepid.
func (proc Proc) HidesOtherUsers() bool { return proc.read(1, "comm") == "" }

func (proc Proc) path(pid int, name string) string {
	return filepath.Join(string(proc), strconv.Itoa(pid), name)
}

// read returns the contents of /proc/pid/name, or "" if the file cannot be read.
func (proc Proc) read(pid int, name string) string {
	text, _ := os.ReadFile(proc.path(pid, name))
	return string(text)
}

// readRestrictedFiles fills in the fields of p that come from the restricted files in /proc.
func (proc Proc) readRestrictedFiles(p *Process, listeners []Listener) error {
	environ, err := os.ReadFile(proc.path(p.PID, "environ"))
	if err != nil {
		return err
	}
	if !SameFile(proc.path(p.PID, "root"), "/") {
		return errors.New("the process runs in another container, which has different paths")
	}
	files, err := os.ReadDir(proc.path(p.PID, "fd"))
	if err != nil {
		return err
	}
	p.Dir, err = os.Readlink(proc.path(p.PID, "cwd"))
	if err != nil {
		return err
	}
	p.Environment = map[string]string{}
	for variable := range strings.SplitSeq(string(environ), "\x00") {
		if name, value, ok := strings.Cut(variable, "="); ok {
			p.Environment[name] = value
		}
	}
	options := func(name string) []string { return splitOptions(p.Environment[name]) }
	p.Options = slices.Concat(options("JAVA_TOOL_OPTIONS"), options("JDK_JAVA_OPTIONS"), p.Options, options("_JAVA_OPTIONS"))
	open := map[string]bool{}
	for _, f := range files {
		target, _ := os.Readlink(proc.path(p.PID, "fd/"+f.Name())) // the descriptor may have been closed in the meantime
		open[target] = true
		switch {
		case filepath.Base(target) == "in_use.lock":
			p.OpenJournals = append(p.OpenJournals, filepath.Dir(target))
		case strings.HasSuffix(target, ".jar"):
			p.Jars = append(p.Jars, target)
		}
	}
	for _, l := range listeners {
		if open[fmt.Sprintf("socket:[%s]", l.inode)] {
			p.ListenAddrs = append(p.ListenAddrs, l.Address)
		}
	}
	return nil
}

var quotedOption = regexp.MustCompile(`(?:[^\s'"]|'[^']*'|"[^"]*")+`)

// splitOptions splits the value of a variable such as JAVA_TOOL_OPTIONS at unquoted white space, and removes the
// quotes.
func splitOptions(text string) []string {
	options := quotedOption.FindAllString(text, -1)
	for i, o := range options {
		options[i] = strings.NewReplacer(`'`, "", `"`, "").Replace(o)
	}
	return options
}

// Properties returns the system properties set by the given JVM options.
func Properties(options []string) map[string]string {
	properties := map[string]string{}
	for _, option := range options {
		if property, ok := strings.CutPrefix(option, "-D"); ok {
			name, value, _ := strings.Cut(property, "=")
			properties[name] = value
		}
	}
	return properties
}

// ClassPath returns the entries of the JVM's class path as absolute paths, or nil if the class path is unknown.
func (p *Process) ClassPath() []string {
	path := p.Environment["CLASSPATH"]
	for i, option := range p.Options {
		if slices.Contains([]string{"-cp", "-classpath", "--class-path"}, option) && i+1 < len(p.Options) {
			path = p.Options[i+1]
		}
	}
	return splitClassPath(p.Dir, path)
}

// splitClassPath splits a class path and resolves its relative entries against dir. If dir is empty, relative entries
// are omitted.
func splitClassPath(dir, path string) (entries []string) {
	for _, entry := range filepath.SplitList(path) {
		if filepath.IsAbs(entry) {
			entries = append(entries, entry)
		} else if dir != "" {
			entries = append(entries, filepath.Join(dir, entry))
		}
	}
	return entries
}

// ConfDir returns the first directory in classPath that contains hdfs-site.xml or, failing that, core-site.xml. It
// returns "" if there is none.
func ConfDir(classPath []string) string {
	for _, name := range []string{"hdfs-site.xml", "core-site.xml"} {
		for _, dir := range classPath {
			if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
				return filepath.Clean(dir)
			}
		}
	}
	return ""
}

var hdfsJar = regexp.MustCompile(`^hadoop-hdfs-(\d[\w.+-]*?)(?:-tests)?\.jar$`)

// Release returns the Hadoop version in the name of the first hadoop-hdfs jar, or "" if there is no such jar.
func Release(jars []string) string {
	for _, jar := range jars {
		if m := hdfsJar.FindStringSubmatch(filepath.Base(jar)); m != nil {
			return m[1]
		}
	}
	return ""
}

// SameFile reports whether a and b are the same path or resolve to the same file.
func SameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	sameInode := errA == nil && errB == nil && os.SameFile(infoA, infoB)
	return sameInode || filepath.Clean(a) == filepath.Clean(b)
}
