package main

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/url"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/check"
	"gojn/internal/base/shell"
	"gojn/internal/daemon"
	"gojn/storage/vfs"
)

func runCommand() *cli.Command {
	return &cli.Command{
		Name:  "run",
		Usage: "run the JournalNode in the foreground (the default)",
		UsageText: `journalnode [run] [--config DIR] [-D key=value]... [-conf FILE]...

A command line that was written for the Java JournalNode also works: Hadoop's generic options (-fs, -libjars ...), JVM options (-Xmx1g
...) and the class name are accepted. -Xmx sets a soft memory limit. 'start' and '-format' have no effect, and log a warning. With any
other argument, startup fails.`,
		Flags: append(configFlags(), &cli.BoolFlag{Name: "print-client-config",
			Usage: "once the node has started, print the lines that the NameNodes' hdfs-site.xml needs"}),
		Action: run,
	}
}

// nodeOptions returns the daemon options for args. As a side effect, it applies the process-wide settings: the time
// zone, the memory limit and the location of krb5.conf.
func nodeOptions(args arguments) daemon.Options {
	warnings := slices.Clone(args.warnings)
	warnings = append(warnings, useJavaTimeZone(args.conf.System)...)
	warnings = append(warnings, limitMemory(args.maxHeap, args.conf)...)
	warnings = append(warnings, useJavaKrb5Conf(args.conf.System)...)
	return daemon.Options{
		Conf:            args.conf,
		Warnings:        warnings,
		Agents:          args.agents,
		OpenFileSystem:  fileSystem,
		CheckFileSystem: check.FileSystem,
		Version:         version,
		Build:           versionText(),
	}
}

// run starts the node and returns after it has stopped.
func run(c *cli.Context) error {
	args, err := parseArguments(c)
	if err != nil {
		daemon.ReportStartFailure(err)
		return err
	}
	o := nodeOptions(args)
	o.CheckFileSystem = func(fsys vfs.FS, dir string, log *slog.Logger) {
		check.FileSystem(fsys, dir, log)
		go check.MountOptions(dir, log) // may sync the disk, which must not delay startup
	}
	if c.Bool("print-client-config") {
		o.Started = func(rpc net.Addr, webURL string) { printClientConfig(c.App.Writer, rpc, webURL) }
	}
	if p, listed := jpsEntry(c.Args().Slice()); listed {
		remove := listInJps(p, &o)
		defer remove()
	}
	if err := daemon.ReserveThreads(); err != nil {
		o.Warnings = append(o.Warnings, fmt.Sprintf("no spare threads are reserved: %v; raise the limit, or the node may crash", err))
	}
	code, err := daemon.Run(o, c.App.ErrWriter)
	if err != nil {
		return err
	}
	return cli.Exit("", code)
}

// printClientConfig prints the hdfs-site.xml property that points NameNodes to this node, and the URL of its web UI.
func printClientConfig(w io.Writer, rpc net.Addr, webURL string) {
	host, port, err := net.SplitHostPort(rpc.String())
	if err != nil {
		return
	}
	if ip := net.ParseIP(host); ip == nil || ip.IsUnspecified() {
		if host, err = os.Hostname(); err != nil {
			host = "localhost"
		}
	}
	if u, err := url.Parse(webURL); err == nil {
		u.Host = net.JoinHostPort(host, u.Port())
		webURL = u.String()
	}
	uri := "qjournal://" + net.JoinHostPort(host, port) + "/mycluster"
	_, _ = fmt.Fprintf(w, `JournalNode is up. In the NameNodes' hdfs-site.xml (with the other JournalNodes, separated by ';'):

  <property>
    <name>dfs.namenode.shared.edits.dir</name>
    <value>%s</value>
  </property>

Web UI: %s/
Status: %s status -D dfs.namenode.shared.edits.dir=%s
`, uri, webURL, shell.Quote(os.Args[0]), shell.Quote(uri))
}
