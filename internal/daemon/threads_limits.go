package daemon

import (
	"cmp"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A limit is one of the kernel's limits on the number of threads.
type limit struct {
	name string
	room int // how many more threads it allows
}

// These patterns extract a number from a /proc or cgroup file. They do not match "max" or "unlimited".
var (
	plainNumber    = regexp.MustCompile(`^(\d+)`)
	machineThreads = regexp.MustCompile(`/(\d+)`)
	maxProcesses   = regexp.MustCompile(`(?m)^Max processes\s+(\d+)`)
	realUID        = regexp.MustCompile(`(?m)^Uid:\s+(\d+)`)
	processThreads = regexp.MustCompile(`(?m)^Threads:\s+(\d+)`)
)

// tightestLimit returns the limit that allows the fewest additional threads, according to the /proc and cgroup files in
// root. The result's room is capped at ample.
func tightestLimit(root fs.FS, uid, ample int) limit {
	rlimits := readFile(root, "/proc/self/limits")
	if rlimits == "" {
		return limit{name: "a limit that cannot be read from /proc"}
	}
	limits := []limit{{room: ample}}
	total, _ := findNumber(machineThreads, readFile(root, "/proc/loadavg"))
	if allowed, ok := findNumber(maxProcesses, rlimits); ok {
		used := total
		if total == 0 || allowed-total < ample { // otherwise there is no need to read every process's status
			used = countUserThreads(root, uid, total)
		}
		limits = append(limits, limit{"ulimit -u", allowed - used})
	}
	for _, name := range []string{"/proc/sys/kernel/threads-max", "/proc/sys/kernel/pid_max"} {
		if allowed, ok := findNumber(plainNumber, readFile(root, name)); ok {
			limits = append(limits, limit{name, allowed - total})
		}
	}
	for _, dir := range cgroupDirs(root) {
		name := path.Join(dir, "pids.max")
		if allowed, ok := findNumber(plainNumber, readFile(root, name)); ok {
			used, _ := findNumber(plainNumber, readFile(root, path.Join(dir, "pids.current")))
			limits = append(limits, limit{name, allowed - used})
		}
	}
	return slices.MinFunc(limits, func(a, b limit) int { return cmp.Compare(a.room, b.room) })
}

// countUserThreads returns how many of the machine's total threads may belong to the user. Threads that are not visible
// in /proc are assumed to be the user's, since the user's limit also covers threads in other containers.
func countUserThreads(root fs.FS, uid, total int) int {
	processes, _ := fs.Glob(root, "proc/[0-9]*") // the pattern is valid
	var own, others int
	for _, dir := range processes {
		status := readFile(root, path.Join(dir, "status"))
		owner, _ := findNumber(realUID, status)
		count, _ := findNumber(processThreads, status)
		if owner == uid {
			own += count
		} else {
			others += count
		}
	}
	return max(own, total-others)
}

// cgroupDirs returns the directories of the cgroups, v1 or v2, that can limit this process's threads.
func cgroupDirs(root fs.FS) []string {
	mounts := readFile(root, "/proc/self/mountinfo")
	var dirs []string
	for line := range strings.Lines(readFile(root, "/proc/self/cgroup")) {
		_, membership, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, cgroup, _ := strings.Cut(membership, ":")
		switch {
		case controllers == "":
			dirs = append(dirs, mountedDirs(mounts, "cgroup2", cgroup)...)
		case slices.Contains(strings.Split(controllers, ","), "pids"):
			dirs = append(dirs, mountedDirs(mounts, "cgroup", cgroup)...)
		}
	}
	return dirs
}

// mountEscapes decodes a path in mountinfo. The names of systemd's cgroups can contain backslashes.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\134`, `\`)

// mountedDirs returns the directories of a cgroup and its ancestors in all mounts of the given type. A container's
// mount hides the ancestors outside the container.
func mountedDirs(mounts, fsType, cgroup string) []string {
	var dirs []string
	for line := range strings.Lines(mounts) {
		fields := strings.Fields(line)
		if len(fields) < 5 || !strings.Contains(line, " - "+fsType+" ") {
			continue
		}
		mountedCgroup := mountEscapes.Replace(fields[3])
		mountPoint := mountEscapes.Replace(fields[4])
		relative, err := filepath.Rel(mountedCgroup, cgroup)
		if err != nil || !filepath.IsLocal(relative) {
			continue
		}
		for ; relative != "."; relative = path.Dir(relative) {
			dirs = append(dirs, path.Join(mountPoint, relative))
		}
		dirs = append(dirs, mountPoint)
	}
	return dirs
}

// readFile returns "" for a file that cannot be read: a process may have exited, and not every cgroup has a limit.
func readFile(root fs.FS, name string) string {
	content, _ := fs.ReadFile(root, strings.TrimPrefix(name, "/"))
	return string(content)
}

func findNumber(pattern *regexp.Regexp, text string) (n int, ok bool) {
	match := pattern.FindStringSubmatch(text)
	if match == nil {
		return 0, false
	}
	n, err := strconv.Atoi(match[1])
	return n, err == nil
}
