package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// translateHDFSArgs returns the arguments of a command line, without the program name. It translates `hdfs [OPTION]...
// journalnode [ARGUMENT]...`, which Hadoop's container images use, to the run command. The word "hdfs" may be either
// the program name, if this program is run through a link, or the first argument.
func translateHDFSArgs(line []string, getenv func(string) string) ([]string, error) {
	at := slices.IndexFunc(line[:min(2, len(line))], func(word string) bool { return filepath.Base(word) == "hdfs" })
	if at < 0 {
		return line[1:], nil
	}
	args := []string{"run"}
	for _, name := range []string{"HADOOP_OPTS", "HADOOP_JOURNALNODE_OPTS", "HDFS_JOURNALNODE_OPTS"} {
		args = append(args, strings.Fields(getenv(name))...)
	}
	for rest := line[at+1:]; len(rest) > 0; rest = rest[2:] {
		switch word := rest[0]; {
		case word == "journalnode":
			return append(args, rest[1:]...), nil
		case word != "--config" && word != "--loglevel":
			return nil, fmt.Errorf("hdfs %s: %w", word, errOnlyJournalNode)
		case len(rest) == 1:
			return nil, fmt.Errorf("hdfs %s needs a value", word)
		case word == "--config":
			args = append(args, word, rest[1])
		default:
			args = append(args, "-Dhadoop.root.logger="+rest[1]+",console")
		}
	}
	return nil, errOnlyJournalNode
}

var errOnlyJournalNode = errors.New("this hdfs command belongs to gojn, and supports only " +
	"'hdfs [--config DIR] [--loglevel LEVEL] journalnode'")
