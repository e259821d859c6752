package main

import (
	"embed"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// usualBudget is how long a test class may take.
const usualBudget = 10 * time.Minute

//go:embed tests/*.txt
var testFiles embed.FS

// testClass is a class of Hadoop's tests that is run.
type testClass struct {
	name   string // with its package
	core   bool   // -core runs it
	kill   bool   // its nodes are ended by SIGKILL
	alone  bool   // no other class runs beside it
	budget time.Duration
	skip   map[string]string // the methods that are not run, each with the reason
}

// simple is the name without its package.
func (c testClass) simple() string { return c.name[strings.LastIndexByte(c.name, '.')+1:] }

// testsOf reads the list of a release.
func testsOf(version string) ([]testClass, error) {
	name := "tests/" + version + ".txt"
	text, err := testFiles.ReadFile(name)
	if err != nil {
		return nil, err
	}
	classes, err := parseTests(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return classes, nil
}

// parseTests reads lines "class word...", each followed by indented lines "skip method: reason".
func parseTests(text string) ([]testClass, error) {
	var classes []testClass
	for n, line := range strings.Split(text, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		var err error
		if strings.HasPrefix(line, "\t") {
			err = addMethod(classes, line)
		} else {
			c := testClass{name: words[0], budget: usualBudget, skip: make(map[string]string)}
			for _, word := range words[1:] {
				err = errors.Join(err, c.set(word))
			}
			classes = append(classes, c)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		}
	}
	return classes, nil
}

// addMethod adds what an indented line says to the last class.
func addMethod(classes []testClass, line string) error {
	method, reason, _ := strings.Cut(strings.TrimSpace(line), ": ")
	kind, method, _ := strings.Cut(method, " ")
	if len(classes) == 0 || kind != "skip" || method == "" || reason == "" {
		return errors.New("not \"skip method: reason\" after a class")
	}
	classes[len(classes)-1].skip[method] = reason
	return nil
}

func (c *testClass) set(word string) error {
	seconds, isBudget := strings.CutPrefix(word, "budget=")
	switch {
	case word == "core":
		c.core = true
	case word == "kill":
		c.kill = true
	case word == "alone":
		c.alone = true
	case isBudget:
		n, err := strconv.Atoi(seconds)
		c.budget = time.Duration(n) * time.Second
		return err
	default:
		return fmt.Errorf("%q is none of core, kill, alone, budget=seconds", word)
	}
	return nil
}
