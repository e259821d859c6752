// Command demo shows a failover on one machine. It runs two Hadoop 3.4.2 NameNodes on three JournalNodes, kills the
// active NameNode while clients are writing, and checks that no acknowledged operation was lost. It exits with status 1
// if the check fails. It removes everything that it created, except for Hadoop's jars and the logs of a failed run.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"gojn/compat-tests/hadoop"
)

// demoTimeout aborts the demo on a machine where Hadoop does not come up.
const demoTimeout = 10 * time.Minute

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	within, cancel := context.WithTimeout(ctx, demoTimeout)
	defer cancel()
	err := demonstrate(within, &narrator{began: time.Now()})
	switch {
	case ctx.Err() != nil:
		fmt.Println("\nInterrupted; every process has ended, and the directory is removed.")
		os.Exit(130)
	case errors.Is(err, hadoop.ErrNoRuntime):
		fmt.Printf("\nThe demo runs real Hadoop and cannot do so here: %v.\n"+
			"It needs a JDK 17, and mvn (Maven) to fetch Hadoop's jars. On Debian 12:\n"+
			"  apt-get install openjdk-17-jdk-headless maven\n", err)
		os.Exit(1)
	case err != nil:
		fmt.Printf("\nThe demo has failed: %v\n", err)
		os.Exit(1)
	}
}

// A narrator prints the demo's progress along with the elapsed time.
type narrator struct{ began time.Time }

// say prints a step.
func (n *narrator) say(format string, args ...any) {
	fmt.Printf("[%5.1f s] "+format+"\n", append([]any{time.Since(n.began).Seconds()}, args...)...)
}

// detail prints a continuation line for the previous step.
func (n *narrator) detail(format string, args ...any) { fmt.Printf("          "+format+"\n", args...) }

// demonstrate runs the demo in a temporary directory. It cleans up even if ctx is canceled.
func demonstrate(ctx context.Context, n *narrator) (err error) {
	release := hadoop.Hadoop342
	fmt.Printf("Three gojn JournalNodes under two NameNodes and a DataNode of Hadoop %s, on this machine.\n\n", release.Version)
	n.say("Hadoop's jars: from the cache, or from Maven Central, which takes a few minutes the first time.")
	install, err := hadoop.Provision(ctx, release)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "gojn-demo-")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil && ctx.Err() == nil {
			fmt.Println(hadoop.KeepLogs("demo", dir))
		}
		err = errors.Join(err, os.RemoveAll(dir))
	}()
	binary := os.Getenv("GOJN_JOURNALNODE")
	if binary == "" {
		binary = filepath.Join(dir, "journalnode")
		if err := hadoop.BuildJournalNode(ctx, binary); err != nil {
			return err
		}
	}
	site, err := hadoop.NewSite(dir, install)
	if err != nil {
		return err
	}
	// Kill every process when ctx is canceled, so that any pending wait fails.
	ended := make(chan struct{})
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		select {
		case <-ctx.Done():
		case <-ended:
		}
		site.Close()
	}()
	defer func() { close(ended); <-closed }()
	return play(ctx, n, site, binary)
}
