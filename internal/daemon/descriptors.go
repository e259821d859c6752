package daemon

import (
	"log/slog"
	"syscall"

	"gojn/internal/config/hadoopconf"
)

const (
	// httpDescriptors is the most that HTTP connections get; fileDescriptors is for segments, locks, listeners and logs.
	httpDescriptors = 1024
	fileDescriptors = 1024
	// minDescriptors is what a node with a few journals and a few hundred clients needs.
	minDescriptors = 8192
)

// maxRPCConnections is how many of limit file descriptors the RPC connections may use: what HTTP and files leave, but at least
// half.
func maxRPCConnections(limit uint64) int {
	n := int(min(limit, 1<<30))
	return max(n-httpDescriptors-fileDescriptors, n/2, 1)
}

// maxHTTPConnections is how many of limit file descriptors the HTTP connections may use. A download needs two, with its segment's
// file.
func maxHTTPConnections(limit uint64) int {
	return int(min(max(limit/8, 1), httpDescriptors))
}

// descriptorLimit is RLIMIT_NOFILE, which the Go runtime has raised to the hard limit.
func descriptorLimit() (uint64, error) {
	var limit syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)
	return limit.Cur, err
}

// logDescriptors logs how many connections there may be, and a warning if they are few.
func logDescriptors(s *hadoopconf.JournalNode, log *slog.Logger) {
	limit, err := descriptorLimit()
	if err != nil {
		log.Warn("cannot read the limit of open files", "error", err)
		return
	}
	if limit < minDescriptors {
		log.Warn("the limit of open files is low; raise LimitNOFILE or ulimit -n", "limit", limit, "wanted", minDescriptors)
	}
	log.Info("RPC connections", "make_room_at", maxRPCConnections(limit), "open_files", limit, "max", s.RPC.MaxConnections)
}
