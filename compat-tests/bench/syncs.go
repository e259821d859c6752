package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
)

// syncs counts a node's sync-related system calls.
type syncs struct {
	fdatasyncs, fsyncs int // fdatasync, fsync
	syncOpens          int // opens with O_DSYNC or O_SYNC, whose writes would need no sync
}

func (s syncs) minus(o syncs) syncs {
	return syncs{s.fdatasyncs - o.fdatasyncs, s.fsyncs - o.fsyncs, s.syncOpens - o.syncOpens}
}

func (s syncs) perCall() float64 { return float64(s.fdatasyncs+s.fsyncs) / countedCalls }

// countedCall is a kind of call whose syncs are counted.
type countedCall struct {
	name     string
	command  string // format of the client's command, given the channel and the number of calls
	minSyncs int    // minimum number of syncs per call
}

// countedCallKinds lists the calls whose syncs are counted. The scenarios with a quorum or concurrent writers make the
// same calls.
var countedCallKinds = []countedCall{
	{"newEpoch", "epoch %[1]s %[2]d", 1},
	{"a roll and one batch", "roll %[1]s %[2]d", 2},
	{"a batch of 150 B", "journal 150 %[2]d 0 false %[1]s", 1},
	{"a batch of 512 KiB", "journal 524288 %[2]d 0 false %[1]s", 1},
}

const countedCalls = 50

// A syncRow holds each side's sync counts for countedCalls calls of one kind.
type syncRow struct {
	countedCall
	gojn, java syncs
}

// checkMinimum returns an error if either side synced less often than the calls require.
func (r syncRow) checkMinimum() error {
	for kind, s := range map[hadoop.Kind]syncs{hadoop.Ours: r.gojn, hadoop.Java: r.java} {
		if s.fdatasyncs+s.fsyncs < r.minSyncs*countedCalls {
			return fmt.Errorf("%s: %s synced %d times in %d calls, each of which needs %d", r.name, kind, s.fdatasyncs+s.fsyncs,
				countedCalls, r.minSyncs)
		}
	}
	return nil
}

// countSyncs runs one node of each side under strace and counts its syncs during sequential calls. These nodes are not
// used for timing.
func (b *bench) countSyncs(ctx context.Context) ([]syncRow, error) {
	rows := make([]syncRow, len(countedCallKinds))
	for _, s := range b.sides() {
		if err := b.countOn(ctx, s, rows); err != nil {
			return nil, fmt.Errorf("counting the syncs of %s: %w", s.kind, err)
		}
	}
	var short []error
	for _, r := range rows {
		short = append(short, r.checkMinimum())
	}
	return rows, errors.Join(short...)
}

func (b *bench) countOn(ctx context.Context, s *side, rows []syncRow) (err error) {
	log := filepath.Join(b.site.Dir, string(s.kind)+"-strace")
	s.straced.Under = []string{"strace", "-f", "--seccomp-bpf", "-qq", "-e", "trace=fsync,fdatasync,sync_file_range,openat",
		"-e", "signal=none", "-o", log}
	if err := s.straced.Start(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.straced.Stop()) }()
	channel := s.channel("counted")
	if err := b.client.open(ctx, channel, "counted", s.straced); err != nil {
		return err
	}
	for _, first := range []string{"format ", "epoch ", "roll "} {
		if err := b.client.do(ctx, strings.TrimSpace(first+channel+" 0")); err != nil && first != "format " {
			return err
		}
	}
	for i, call := range countedCallKinds {
		before, err := settledSyncs(ctx, log)
		if err != nil {
			return err
		}
		if err := b.client.do(ctx, fmt.Sprintf(call.command, channel, countedCalls)); err != nil {
			return err
		}
		after, err := settledSyncs(ctx, log)
		if err != nil {
			return err
		}
		rows[i].countedCall = call
		if s.kind == hadoop.Ours {
			rows[i].gojn = after.minus(before)
		} else {
			rows[i].java = after.minus(before)
		}
	}
	return nil
}

// settledSyncs counts the syncs in strace's log once the log has stopped growing, since each line appears shortly after
// its call.
func settledSyncs(ctx context.Context, log string) (syncs, error) {
	size := int64(-1)
	for {
		info, err := os.Stat(log)
		if err != nil {
			return syncs{}, err
		}
		if info.Size() == size {
			break
		}
		size = info.Size()
		if err := pause(ctx, 300*time.Millisecond); err != nil {
			return syncs{}, err
		}
	}
	text, err := os.ReadFile(log)
	if err != nil {
		return syncs{}, err
	}
	return parseSyncs(string(text)), nil
}

// parseSyncs counts the syncs in the output of strace -f -o. A call appears as "PID call(arguments) = result", or as
// "PID call(arguments <unfinished ...>" followed later by "PID <... call resumed>".
func parseSyncs(log string) (s syncs) {
	for line := range strings.Lines(log) {
		_, call, _ := strings.Cut(line, " ")
		call = strings.TrimSpace(call)
		switch {
		case strings.HasPrefix(call, "fdatasync("):
			s.fdatasyncs++
		case strings.HasPrefix(call, "fsync("):
			s.fsyncs++
		case strings.HasPrefix(call, "openat(") && (strings.Contains(call, "O_DSYNC") || strings.Contains(call, "O_SYNC")):
			s.syncOpens++
		}
	}
	return s
}
