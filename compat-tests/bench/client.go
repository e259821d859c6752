package main

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
)

//go:embed java/*.java
var javaSources embed.FS

// client drives BenchClient.java, which makes calls through Hadoop's own client. One JVM serves both sides.
type client struct{ *hadoop.Interactive }

// clientFlags gives the client's JVM enough heap and leaves the other settings at their defaults.
var clientFlags = []string{"-Xmx1g"}

func startClient(ctx context.Context, site *hadoop.Site) (client, error) {
	sources, err := fs.Sub(javaSources, "java")
	if err != nil {
		return client{}, err
	}
	driver, err := site.Driver(ctx, "client", "org.apache.hadoop.hdfs.server.namenode.BenchClient", sources, clientFlags,
		hadoop.Properties{"ipc.client.connection.maxidletime": "3600000"}) // Keep connections open between rounds.
	return client{driver}, err
}

// do runs a command and discards its output.
func (c client) do(ctx context.Context, command string) error {
	_, err := c.Do(ctx, command)
	return err
}

// open creates a named channel, a dedicated connection to journal jid on node.
func (c client) open(ctx context.Context, channel, jid string, node *hadoop.JournalNode) error {
	return c.do(ctx, fmt.Sprintf("open %s %s %s", channel, jid, node.RPC))
}

// measure runs a command and parses the durations that it prints.
func (c client) measure(ctx context.Context, format string, args ...any) (timing, error) {
	command := fmt.Sprintf(format, args...)
	text, err := c.Do(ctx, command)
	if err != nil {
		return timing{}, err
	}
	t, err := parseTiming(text)
	if err != nil {
		return timing{}, fmt.Errorf("%s: %w", command, err)
	}
	return t, nil
}

// write times a workload, with one writer for each channel.
func (c client) write(ctx context.Context, load workload, channels ...string) (timing, error) {
	return c.measure(ctx, "journal %d %d %d %t %s",
		load.size, load.calls, load.interval.Nanoseconds(), load.withRoll, strings.Join(channels, " "))
}

// parseTiming parses a list of durations in nanoseconds: the total, followed by one for each call.
func parseTiming(text string) (timing, error) {
	var all []time.Duration
	for field := range strings.FieldsSeq(text) {
		ns, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return timing{}, err
		}
		all = append(all, time.Duration(ns))
	}
	if len(all) == 0 {
		return timing{}, fmt.Errorf("no times in %q", text)
	}
	return timing{Wall: all[0], Calls: all[1:]}, nil
}
