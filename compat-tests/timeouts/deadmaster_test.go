package timeouts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/masters"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/slowdisk"
)

// A mastersSite is a cluster with Hadoop's defaults and the keys of "Fail over from a dead machine", and a client that writes.
type mastersSite struct {
	*masters.Cluster
	t      *testing.T
	ctx    context.Context
	writer *masters.Writer
}

func startMasters(t *testing.T, ctx context.Context, site *hadoop.Site, change func(*masters.Options)) *mastersSite {
	t.Helper()
	all, clients, err := masters.ManualKeys()
	check(t, err)
	options := masters.Options{Dir: site.Dir, Install: site.Install, Kind: harness.KindUnderTest(), Binary: harness.Binary(t), Keys: all}
	change(&options)
	c, err := masters.Start(ctx, options)
	if errors.Is(err, masters.ErrUnsupported) {
		harness.SkipIfMissing(t, err)
	}
	check(t, err)
	t.Cleanup(c.Close)
	return &mastersSite{Cluster: c, t: t, ctx: ctx, writer: must(c.StartWriter(ctx, "writer", clients))(t)}
}

// survives checks that the client writes after a disturbance, which has caused no failover, and no error but the one that the
// manual names.
func (s *mastersSite) survives(what string, disturb func() error) {
	s.t.Helper()
	began, earlier := time.Now(), len(s.writer.Failures())
	check(s.t, disturb())
	must(s.writer.Await(s.ctx, time.Now()))(s.t)
	waited, failures := must(s.writer.Await(s.ctx, began))(s.t), s.writer.Failures()[earlier:]
	s.t.Logf("%s: the client has waited %v, and has had the errors %q", what, waited, failures)
	if strings.Contains(s.NameNodes[1].FullLog(), masters.TakesOver) || !s.NameNodes[0].Running() || hasUnexpected(failures, waited) {
		s.t.Fatalf("%s has caused a failover or an error", what)
	}
}

// hasUnexpected reports whether the client has had another error than the one that the manual names for a wait beyond its timeout.
func hasUnexpected(failures []string, waited time.Duration) bool {
	return slices.ContainsFunc(failures, func(text string) bool {
		return waited <= 20*time.Second || !strings.Contains(text, "Unable to close file")
	})
}

func (s *mastersSite) pause(length time.Duration, all ...*hadoop.Process) (err error) {
	for _, p := range all {
		err = errors.Join(err, p.Pause(s.ctx))
		defer p.Resume()
	}
	time.Sleep(length)
	return err
}

// idle holds the client until the NameNode has closed its idle connections to the nodes, and calls beforeWrite before it goes on.
func (s *mastersSite) idle(beforeWrite func() error) error {
	defer s.writer.Resume()
	err := s.writer.Pause(s.ctx)
	time.Sleep(15 * time.Second)
	return errors.Join(err, beforeWrite())
}

// expect repeats a command of gojn until its output, followed by its exit status, contains all parts.
func (s *mastersSite) expect(command string, parts ...string) {
	s.t.Helper()
	var out string
	if !poll.Until(s.ctx, 3*time.Minute, time.Second, func() bool {
		text, err := s.JournalNode(s.ctx, strings.Fields(command)[0], strings.Fields(command)[1:]...)
		out = text + cmp.Or(err, errors.New("exit status 0")).Error()
		return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(out, part) })
	}) {
		s.t.Fatalf("%s does not say %q:\n%s", command, parts, out)
	}
}

// TestDeadMaster: with the manual's keys, pauses, a restart, a short network outage and slow disks cause no failover and no error. When the
// active NameNode's machine goes silent, the standby takes over, and a running client goes on without losing an operation.
func TestDeadMaster(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		var disks []*slowdisk.Disk
		s := startMasters(t, ctx, site, func(o *masters.Options) {
			for range 3 {
				disk, err := slowdisk.Mount(t.TempDir())
				if errors.Is(err, slowdisk.ErrUnsupported) {
					harness.SkipIfMissing(t, err)
				}
				check(t, err)
				t.Cleanup(func() { check(t, disk.Close()) })
				disks, o.Disks = append(disks, disk), append(o.Disks, disk.Dir)
			}
		})
		s.expect("status", "exit status 0")
		s.survives("a pause of the NameNode for 8 s", func() error { return s.pause(8*time.Second, s.NameNodes[0]) })
		s.survives("a pause of the NameNode for 25 s", func() error { return s.pause(25*time.Second, s.NameNodes[0]) })
		s.survives("a stall of two nodes for 15 s", func() error { return s.pause(15*time.Second, s.Journals[1].Process, s.Journals[2].Process) })
		s.survives("a restart of a node", func() error { return s.RestartJournal(ctx, 2, nil) })
		s.expect("safe-to-restart --wait --roll", "exit status 0")
		s.survives("an outage of the network to two nodes for 8 s, while the NameNode connects", func() error {
			err := s.idle(func() error { return errors.Join(s.Masters[1].Unplug(), s.Masters[2].Unplug()) })
			time.Sleep(8 * time.Second)
			return errors.Join(err, s.Masters[1].Plug(), s.Masters[2].Plug())
		})
		s.survives("an outage of the client's network for 2 s", func() error {
			err := s.Worker.Unplug()
			time.Sleep(2 * time.Second)
			return errors.Join(err, s.Worker.Plug())
		})
		check(t, s.AwaitSettledStandby(ctx))
		for _, disk := range disks {
			check(t, disk.SetSpeed(slowdisk.Speed{Flush: time.Second}))
		}
		s.survives("a roll on disks that need a second for each flush", func() error {
			_, err := s.Hadoop(ctx, s.Worker, "hdfs.tools.DFSAdmin", "-rollEdits")
			return err
		})

		during := make(chan string)
		go func() {
			time.Sleep(5 * time.Second)            // The nodes have finished the last calls by then, and fencing alone takes longer.
			out, _ := s.JournalNode(ctx, "status") // It exits with 1.
			during <- out
		}()
		outage, err := s.KillActiveMaster(ctx, s.writer)
		status := <-during
		check(t, err)
		t.Logf("the death of a master on those disks: %+v, errors of the client: %q", outage, s.writer.Failures())
		if hasUnexpected(s.writer.Failures(), outage.Wait) {
			t.Error("the failover has caused an error in the client")
		}
		if !strings.Contains(status, "a failover may be under way") || !strings.Contains(status, "a-master-host-is-lost") {
			t.Errorf("during the failover, status says:\n%s", status)
		}
	})
}

// TestNodeWithNewAddress: a NameNode before 3.3.5 dials a node's old address first, whenever it connects. No second node may move until a
// failover has renewed the addresses. status also notes that Hadoop's defaults make the fencing of a dead machine slow.
func TestNodeWithNewAddress(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := startMasters(t, ctx, site, func(o *masters.Options) { o.Keys = nil })
		s.expect("status", "fencing takes 70 seconds", "clients", "exit status 0")
		s.survives("a new address", func() error { return s.RestartJournal(ctx, 2, s.Masters[2].ChangeAddress) })
		if site.Install.Release.Version == hadoop.Hadoop277.Version {
			must(s.Hadoop(ctx, s.Worker, "hdfs.tools.DFSAdmin", "-rollEdits"))(t)
			check(t, masters.AwaitLog(ctx, s.NameNodes[0], "Address change detected"))
			s.expect("safe-to-restart m2", "former address", "exit status 1")
			s.expect("status", "former address of m3:8485", "hdfs haadmin -ns ns1 -failover nn1 nn2", "exit status 1")
			must(s.Hadoop(ctx, s.Worker, "hdfs.tools.DFSHAAdmin", "-ns", "ns1", "-failover", "nn1", "nn2"))(t)
		}
		s.expect("safe-to-restart --wait --roll m2", "exit status 0")
		s.expect("status", "exit status 0")
		check(t, s.idle(func() error { return s.Journals[0].Stop() })) // The next edit needs a new connection to the node that has moved.
		must(s.writer.Await(ctx, time.Now()))(t)
		if missing := must(s.Missing(ctx, s.writer))(t); missing != nil || !s.NameNodes[0].Running() || !s.NameNodes[1].Running() {
			t.Errorf("a NameNode has aborted, or %q are missing", missing)
		}
	})
}
