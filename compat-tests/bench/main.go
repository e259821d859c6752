package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/slowdisk"
)

// javaFlags holds the JVM flags for the Java JournalNodes and the NameNodes. It sets a typical heap size; Hadoop's
// start script adds nothing that affects speed.
var javaFlags = []string{"-Xmx1g"}

// options holds the command-line flags.
type options struct {
	quick, check bool
	write        string
	dirs         string
	slowXFS      bool
	minimal      string
	only         string
	binary       string
}

func main() {
	slowdisk.ServeIfAsked()
	var o options
	flag.BoolVar(&o.quick, "quick", false, "fewer rounds and calls, to see that everything works")
	flag.BoolVar(&o.check, "check", false, "end with an error if ours is slower than Java's beyond the noise")
	flag.StringVar(&o.write, "write", "", "put the report between the marks of this document")
	flag.StringVar(&o.dirs, "dirs", "", "measure below these three directories, with commas, each on a file system of its own")
	flag.BoolVar(&o.slowXFS, "slow-xfs", false, "put XFS on the slow disk, instead of ext4")
	flag.StringVar(&o.minimal, "minimal", "", "be the minimal server, in this directory")
	flag.StringVar(&o.only, "only", "", "only the scenarios whose name this regular expression matches")
	flag.StringVar(&o.binary, "binary", "", "our journalnode (default: it is built)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		stop()
		os.Exit(1)
	}
}

// run runs the benchmark in temporary directories and prints the report. With -minimal, it runs the minimal server
// instead.
func run(ctx context.Context, o options) (err error) {
	if o.minimal != "" {
		return runMinimal(o.minimal)
	}
	if o.only != "" && o.write != "" {
		return errors.New("-only and -write exclude each other: the document would lose the other rows")
	}
	if _, err := exec.LookPath("strace"); err != nil {
		return fmt.Errorf("strace is needed to count syncs: %w", err)
	}
	install, err := hadoop.Provision(ctx, hadoop.Hadoop342)
	if err != nil {
		return err
	}
	disks := strings.Split(o.dirs, ",")
	if len(disks) != 3 {
		return errors.New("-dirs must name three directories")
	}
	for i, below := range disks {
		if below, err = filepath.Abs(below); err != nil {
			return err
		}
		if disks[i], err = os.MkdirTemp(below, "bench-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(disks[i])) }()
	}
	defer func() {
		if err != nil && ctx.Err() == nil {
			fmt.Println(hadoop.KeepLogs("bench", disks[0]))
		}
	}()
	if o.binary == "" {
		o.binary = filepath.Join(disks[0], "journalnode")
		err = hadoop.BuildJournalNode(ctx, o.binary)
	} else {
		o.binary, err = filepath.Abs(o.binary)
	}
	if err != nil {
		return err
	}
	r, err := measure(ctx, o, disks, install)
	if err != nil {
		return err
	}
	fmt.Printf("\n%s", r.markdown())
	if o.write != "" {
		if err := r.writeInto(o.write); err != nil {
			return err
		}
	}
	if failed := failures(r.rows...); o.check && len(failed) > 0 {
		return fmt.Errorf("slower or larger than Java's, or than the row allows, beyond the noise:\n%s", strings.Join(failed, "\n"))
	}
	return nil
}

// measure sets up the sides, runs the selected scenarios, and stops all processes that they started.
func measure(ctx context.Context, o options, disks []string, install *hadoop.Installation) (r report, err error) {
	only, err := regexp.Compile(o.only)
	if err != nil {
		return r, err
	}
	b, dir := &bench{scale: full, binary: o.binary, disks: disks}, disks[0]
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), minimalProcs)) // saveImages must not keep the client waiting
	defer func() {
		for _, end := range b.cleanups {
			err = errors.Join(err, end())
		}
	}()
	b.slowDisk = slowdisk.Layout{Size: 2 << 30, Mkfs: slowdisk.Ext4()}
	if o.slowXFS {
		b.slowDisk.Mkfs = []string{"mkfs.xfs", "-q", "-f", "-K"}
	}
	if o.quick {
		b.scale = quick
	}
	if r.facts, err = gatherFacts(ctx, disks, install, javaFlags); err != nil {
		return r, err
	}
	if b.site, err = hadoop.NewSite(filepath.Join(dir, "site"), install); err != nil {
		return r, err
	}
	defer b.site.Close()
	defer func() {
		if b.realm != nil {
			b.realm.Close()
		}
	}()
	if b.gojn, err = newSide(b.site, hadoop.Ours, o.binary, nil, disks); err != nil {
		return r, err
	}
	if b.java, err = newSide(b.site, hadoop.Java, "", javaFlags, disks); err != nil {
		return r, err
	}
	b.baseline = &side{kind: baselineKind}
	for _, s := range b.sides() {
		if s.haCluster, err = newHACluster(dir, install, s.kind, o.binary, nil); err != nil {
			return r, err
		}
		defer s.haCluster.Close()
	}
	var chosen []scenario
	for _, sc := range scenarios(b.scale) {
		if only.MatchString(sc.name) {
			chosen = append(chosen, sc)
		}
	}
	if len(chosen) == 0 {
		return r, fmt.Errorf("the name of no scenario matches %q", o.only)
	}
	if slices.ContainsFunc(chosen, func(sc scenario) bool { return sc.group == hadoopClient }) {
		if r.syncs, err = b.prepareHadoopClient(ctx, dir); err != nil {
			return r, err
		}
	}
	if r.rows, err = b.run(ctx, chosen, os.Stdout); err != nil {
		return r, err
	}
	if b.client.Interactive == nil {
		return r, nil
	}
	return r, b.client.End()
}

// prepareHadoopClient sets up the files and nodes for the scenarios that use Hadoop's client. It also counts each
// side's syncs.
func (b *bench) prepareHadoopClient(ctx context.Context, dir string) (counted []syncRow, err error) {
	stage := progressPrinter(os.Stdout)
	if b.fixture, err = newFixture(filepath.Join(dir, "fixture"), b.scale); err != nil {
		return nil, err
	}
	stage("the large files are written")
	if b.client, err = startClient(ctx, b.site); err != nil {
		return nil, err
	}
	if counted, err = b.countSyncs(ctx); err != nil {
		return nil, err
	}
	stage("the syncs are counted")
	for _, s := range b.sides() {
		if err := b.prepare(ctx, s); err != nil {
			return nil, fmt.Errorf("preparing %s: %w", s.kind, err)
		}
	}
	syscall.Sync() // Flush now, so that writeback cannot disturb a measurement.
	stage("the nodes are prepared")
	return counted, nil
}

// progressPrinter returns a function that prints a progress message and the time elapsed since the previous one.
func progressPrinter(w io.Writer) func(done string) {
	began := time.Now()
	return func(done string) {
		_, _ = fmt.Fprintf(w, "%-45s %6.1f s\n", done, time.Since(began).Seconds()) // progress only
		began = time.Now()
	}
}
