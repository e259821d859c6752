package jmx

import (
	"math"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// readSystemStats collects the statistics from /proc and from system calls. It does no disk I/O.
func readSystemStats() systemStats {
	s := systemStats{
		ok:            true,
		openFiles:     countOpenFiles(),
		maxFiles:      -1,
		virtualMemory: -1,
		memory:        -1,
		freeMemory:    -1,
		swap:          -1,
		freeSwap:      -1,
		loadAverage:   -1,
		kernelVersion: strings.TrimSpace(readText("/proc/sys/kernel/osrelease")),
	}
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) == nil {
		s.maxFiles = int64(min(limit.Cur, math.MaxInt64))
	}
	var use syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &use) == nil {
		s.processTime = time.Duration(use.Utime.Nano() + use.Stime.Nano())
	}
	var info syscall.Sysinfo_t
	if syscall.Sysinfo(&info) == nil {
		s.memory = unitsToBytes(info.Totalram, info.Unit)
		s.freeMemory = unitsToBytes(info.Freeram, info.Unit)
		s.swap = unitsToBytes(info.Totalswap, info.Unit)
		s.freeSwap = unitsToBytes(info.Freeswap, info.Unit)
	}
	if pages := parseInts(readText("/proc/self/statm")); len(pages) > 0 {
		s.virtualMemory = pages[0] * int64(os.Getpagesize())
	}
	first, _, _ := strings.Cut(readText("/proc/loadavg"), " ")
	if load, err := strconv.ParseFloat(first, 64); err == nil {
		s.loadAverage = load
	}
	s.busyTicks, s.elapsedTicks = parseCPUTicks(readText("/proc/stat"))
	return s
}

// unitsToBytes converts n units of the given size to bytes. It is generic because the fields of Sysinfo_t have 32 bits
// on some architectures.
func unitsToBytes[T uint32 | uint64](n T, size uint32) int64 { return int64(n) * int64(size) }

// parseCPUTicks returns the busy and total CPU time from the first line of /proc/stat. The first eight fields are user,
// nice, system, idle, iowait, irq, softirq and steal. The remaining fields hold guest time, which is already counted in
// user and nice.
func parseCPUTicks(stat string) (busy, elapsed int64) {
	line, _, _ := strings.Cut(stat, "\n")
	times := parseInts(strings.TrimPrefix(line, "cpu"))
	if len(times) < 8 {
		return 0, 0
	}
	for _, t := range times[:8] {
		elapsed += t
	}
	return elapsed - times[3] - times[4], elapsed
}

// countOpenFiles returns the number of open file descriptors, or -1 on error. It excludes the descriptor that it uses
// to read /proc/self/fd.
func countOpenFiles() int64 {
	dir, err := os.Open("/proc/self/fd")
	if err != nil {
		return -1
	}
	defer func() { _ = dir.Close() }()
	names, err := dir.Readdirnames(-1)
	if err != nil {
		return -1
	}
	return int64(len(names) - 1)
}

// readText returns the contents of a file, or "" if the file cannot be read.
func readText(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return ""
	}
	return string(text)
}

// parseInts parses the fields of line as integers, stopping at the first field that is not an integer.
func parseInts(line string) []int64 {
	var all []int64
	for field := range strings.FieldsSeq(line) {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			break
		}
		all = append(all, n)
	}
	return all
}

// ResidentBytes returns the resident set size of the process, which none of Java's beans reports.
func ResidentBytes() (bytes int64, ok bool) {
	if pages := parseInts(readText("/proc/self/statm")); len(pages) > 1 {
		return pages[1] * int64(os.Getpagesize()), true
	}
	return 0, false
}
