// Package javanode reads what Java's JournalNodes on this machine show of themselves in /proc and on their pages. It changes nothing:
// it neither attaches to a JVM, nor sends a signal, nor calls a method.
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

// Proc is the directory of the proc file system.
type Proc string

// Process is a JVM that runs a JournalNode. Options, Arguments and Environment may hold secrets.
type Process struct {
	PID, UID int
	// Options are the JVM's options, including those from its environment. Arguments are the words after the class.
	Options, Arguments []string

	// Hidden is why the rest is not known: only a process of the same user and group, or root, may read it.
	Hidden      error
	Environment map[string]string
	Dir         string // the working directory
	Listens     []netip.AddrPort
	Journals    []string // the directories whose in_use.lock it has open
	Jars        []string
}

// Processes returns Java's JournalNodes, as far as /proc shows them. listeners are those of this machine.
func (proc Proc) Processes(listeners []Listener) (all []*Process) {
	entries, _ := os.ReadDir(string(proc)) // Hides tells
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		// The name comes first: the command line of a process that hangs cannot be read. Under Hadoop's scripts gojn has Java's arguments.
		if err != nil || proc.read(pid, "comm") != "java\n" {
			continue
		}
		line := strings.Split(strings.TrimSuffix(proc.read(pid, "cmdline"), "\x00"), "\x00")[1:]
		uid := effectiveUID.FindStringSubmatch(proc.read(pid, "status"))
		p := &Process{PID: pid, Options: line}
		if at := slices.Index(line, mainClass); at >= 0 {
			p.Options, p.Arguments = line[:at], line[at+1:]
		} else if !slices.Contains(line, "-Dproc_journalnode") { // a vendor's class, or one in a file of arguments
			continue
		}
		if uid != nil { // else it has just ended
			p.UID, _ = strconv.Atoi(uid[1])
			p.Hidden = proc.readPrivate(p, listeners)
			all = append(all, p)
		}
	}
	return all
}

var effectiveUID = regexp.MustCompile(`(?m)^Uid:\s+\d+\s+(\d+)`)

// Hides reports whether the processes of other users cannot be seen, as with the mount option hidepid.
func (proc Proc) Hides() bool { return proc.read(1, "comm") == "" }

func (proc Proc) path(pid int, name string) string {
	return filepath.Join(string(proc), strconv.Itoa(pid), name)
}

// read returns "" for a file that cannot be read.
func (proc Proc) read(pid int, name string) string {
	text, _ := os.ReadFile(proc.path(pid, name))
	return string(text)
}

func (proc Proc) readPrivate(p *Process, listeners []Listener) error {
	environ, err := os.ReadFile(proc.path(p.PID, "environ"))
	if err != nil {
		return err
	}
	if !SameFile(proc.path(p.PID, "root"), "/") {
		return errors.New("it runs in another container, which has different paths")
	}
	files, err := os.ReadDir(proc.path(p.PID, "fd"))
	if err == nil {
		p.Dir, err = os.Readlink(proc.path(p.PID, "cwd"))
	}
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
		target, _ := os.Readlink(proc.path(p.PID, "fd/"+f.Name())) // it may have been closed since
		switch open[target] = true; {
		case filepath.Base(target) == "in_use.lock":
			p.Journals = append(p.Journals, filepath.Dir(target))
		case strings.HasSuffix(target, ".jar"):
			p.Jars = append(p.Jars, target)
		}
	}
	for _, l := range listeners {
		if open[fmt.Sprintf("socket:[%s]", l.inode)] {
			p.Listens = append(p.Listens, l.Address)
		}
	}
	return nil
}

var quotedOption = regexp.MustCompile(`(?:[^\s'"]|'[^']*'|"[^"]*")+`)

// splitOptions splits a variable such as JAVA_TOOL_OPTIONS, in which quotes keep blanks.
func splitOptions(text string) []string {
	options := quotedOption.FindAllString(text, -1)
	for i, o := range options {
		options[i] = strings.NewReplacer(`'`, "", `"`, "").Replace(o)
	}
	return options
}

// Properties are the system properties that the options of a JVM set.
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

// ClassPath has absolute paths. It is empty if it is not known.
func (p *Process) ClassPath() []string {
	path := p.Environment["CLASSPATH"]
	for i, option := range p.Options {
		if slices.Contains([]string{"-cp", "-classpath", "--class-path"}, option) && i+1 < len(p.Options) {
			path = p.Options[i+1]
		}
	}
	return absolute(p.Dir, path)
}

// absolute splits a class path. It leaves relative entries out if dir is "".
func absolute(dir, path string) (entries []string) {
	for _, entry := range filepath.SplitList(path) {
		if filepath.IsAbs(entry) {
			entries = append(entries, entry)
		} else if dir != "" {
			entries = append(entries, filepath.Join(dir, entry))
		}
	}
	return entries
}

// ConfDir is the first directory of a class path with site files, "" if there is none.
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

// Release is the version in the name of the jar of HDFS, "" if none has one.
func Release(jars []string) string {
	for _, jar := range jars {
		if m := hdfsJar.FindStringSubmatch(filepath.Base(jar)); m != nil {
			return m[1]
		}
	}
	return ""
}

// SameFile reports whether two paths are one, or lead to one file.
func SameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return filepath.Clean(a) == filepath.Clean(b) || errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
