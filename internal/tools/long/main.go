// Command long runs parts of the long tests and keeps their results in .cache/long. With -evidence, it instead moves
// those results into docs/internals/evidence.md.
//
//	go run -C internal/tools ./long [PART...]
//	go run -C internal/tools ./long -evidence
//
// A part is a Makefile target whose name begins with long-, and its ### comment is its description. With no arguments,
// the command runs all parts. It skips a part that has passed, unless a later change can affect it (see stale.go). Parts
// whose last run passed go last, so that an interrupted run resumes where it stopped, even after a fix has been committed.
//
// Each part runs in a fresh clone of the commit that is HEAD when the part starts. Editing the repository therefore
// does not affect a running part, and uncommitted changes are not tested.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
)

func main() {
	evidence := flag.Bool("evidence", false, "write the results into "+recordFile+", and run nothing")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	repo := repository("../..")
	var err error
	if *evidence {
		err = repo.writeEvidence()
	} else {
		err = run(ctx, repo, flag.Args(), os.Stdout)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "long:", err)
		os.Exit(1)
	}
}

// run runs and records the named parts, except those that have passed and are not stale. It returns an error
// if any part does not pass.
func run(ctx context.Context, repo repository, names []string, out io.Writer) error {
	all, err := repo.parts()
	if err != nil {
		return err
	}
	chosen, err := selectParts(all, names)
	if err != nil {
		return err
	}
	known, err := repo.addResults(nil)
	if err != nil {
		return err
	}
	for _, name := range passedLast(chosen, known) {
		if last := known[name]; last.outcome == passed && !repo.isStale(name, last.commit) {
			fmt.Fprintf(out, "=== %s has passed, and no later change affects it\n", name)
			continue
		}
		fmt.Fprintf(out, "=== %s\n", name)
		r, err := repo.runPart(ctx, name, out)
		if err != nil {
			return fmt.Errorf("%s is not recorded: %w", name, err)
		}
		if known, err = repo.addResults(results{name: r}); err != nil {
			return err
		}
	}
	var left []string
	for _, name := range chosen {
		r := known[name]
		fmt.Fprintf(out, "=== %s: %s on %s in %d min\n", name, r.outcome, r.commit, r.minutes)
		if r.outcome != passed {
			left = append(left, name)
		}
	}
	if left != nil {
		return fmt.Errorf("%s did not pass; the output is in %s", strings.Join(left, ", "), logDir)
	}
	return nil
}

// selectParts validates and returns names. If names is empty, it returns the names of all parts.
func selectParts(all []part, names []string) ([]string, error) {
	var known []string
	for _, p := range all {
		known = append(known, p.name)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no part %s, only %s", name, strings.Join(known, " "))
		}
	}
	if len(known) == 0 {
		return nil, errors.New("the Makefile has no parts")
	}
	if len(names) == 0 {
		return known, nil
	}
	return names, nil
}

// passedLast returns names with the parts whose last run passed moved to the end.
func passedLast(names []string, known results) []string {
	var first, last []string
	for _, name := range names {
		if known[name].outcome == passed {
			last = append(last, name)
		} else {
			first = append(first, name)
		}
	}
	return append(first, last...)
}
