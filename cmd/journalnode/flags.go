package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"gojn/internal/config/hadoopconf"
)

// configFlags returns the flags shared by all commands that read the Hadoop configuration.
func configFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "config", EnvVars: []string{"HADOOP_CONF_DIR"},
			Usage: "read core-site.xml and hdfs-site.xml in `DIR`; without a directory, the built-in defaults apply"},
		&cli.StringSliceFlag{Name: "D", Usage: "set `key=value`, which overrides the key's value in any file"},
		&cli.StringSliceFlag{Name: "conf", Usage: "read `FILE` too, after the site files"},
	}
}

// arguments holds a parsed command line. The values of command-specific flags are stored in the cli.Context instead.
type arguments struct {
	conf       hadoopconf.Options
	positional []string // non-flag arguments, accepted only if the cli.Command sets Args
	maxHeap    string   // heap size option, such as -Xmx1g; as in a JVM, the last one wins
	agents     []string // JVM options that load an agent, such as -javaagent
	warnings   []string
}

const formatAdvice = "a NameNode formats a new journal; to add this node to an existing journal, run 'journalnode join'"

// ignoredArguments lists harmless arguments that existing deployments pass to the Java JournalNode, which ignores them.
// The run and check commands accept them with a warning. The keys are in lower case, because Hadoop matches its options
// case-insensitively.
var ignoredArguments = map[string]struct {
	why       string
	numValues int
}{
	"start":           {why: "the node runs in the foreground"},
	"-format":         {why: formatAdvice},
	"-force":          {why: formatAdvice},
	"-noninteractive": {why: formatAdvice},
	"-clusterid":      {why: formatAdvice, numValues: 1},
}

// parseArguments parses the command's flags, Hadoop's generic options, and the JVM options that Hadoop's scripts pass,
// in any order. Package cli cannot do this, because it does not support forms such as -Dkey=value and -Xmx1g.
//
// The arguments in ignoredArguments produce a warning, and unknown arguments are an error. The Java JournalNode instead
// ignores unknown arguments, and may then start with the wrong directories and ports.
func parseArguments(c *cli.Context) (arguments, error) {
	return parseWords(c, c.Args().Slice(), c.Command.Args)
}

func parseWords(c *cli.Context, args []string, takesPositional bool) (a arguments, err error) {
	var generic []string
	hasConfig := false
	for len(args) > 0 {
		arg := args[0]
		args = args[1:]
		if takesPositional && (arg == "-" || !strings.HasPrefix(arg, "-")) {
			word, err := localPath(arg)
			if err != nil {
				return a, usageError(fmt.Sprintf("%s: %v", arg, err))
			}
			a.positional = append(a.positional, word)
			continue
		}
		if rest, ok := skipJVMOption(arg, args); ok {
			if maxHeapOption.MatchString(arg) {
				a.maxHeap = arg
			}
			if agentOption.MatchString(arg) {
				a.agents = append(a.agents, arg)
			}
			args = rest
			continue
		}
		if isGeneric, wantsValue := hadoopconf.GenericOption(arg); isGeneric {
			generic = append(generic, arg)
			if wantsValue {
				if len(args) == 0 || strings.HasPrefix(args[0], "-") {
					return a, usageError(arg + " needs a value. " + seeHelp(c.Command))
				}
				generic = append(generic, args[0])
				arg += args[0]
				args = args[1:]
			}
			if strings.HasPrefix(arg, "-D") && !strings.Contains(arg, "=") {
				return a, usageError(fmt.Sprintf("%s: no '='; write -D key=value", arg))
			}
			continue
		}
		if known, ok := ignoredArguments[strings.ToLower(arg)]; ok && len(args) >= known.numValues {
			a.warnings = append(a.warnings, arg+" has no effect: "+known.why)
			args = args[known.numValues:]
			continue
		}
		name, value, hasValue := strings.Cut(arg, "=")
		flag := findFlag(c.Command, name)
		switch {
		case flag == nil:
			return a, unknownArgument(c.Command, arg)
		case hasValue:
		case !flag.TakesValue():
			value = "true"
		case len(args) > 0:
			value, args = args[0], args[1:]
		case name != "--config": // checkConfDir reports a missing value of --config
			return a, usageError(name + " needs a value. " + seeHelp(c.Command))
		}
		plain, err := normalizeFlagValue(flag, value)
		if err == nil {
			err = c.Set(flag.Names()[0], plain)
		}
		if err != nil {
			return a, usageError(fmt.Sprintf("%s %s: %v", name, value, err))
		}
		hasConfig = hasConfig || name == "--config"
	}
	err = a.setConf(c, generic, hasConfig)
	return a, err
}

// setConf builds a.conf from Hadoop's generic options and from --config, which hasConfig says was given.
func (a *arguments) setConf(c *cli.Context, generic []string, hasConfig bool) (err error) {
	conf, rest, warnings := hadoopconf.ParseGenericOptions(generic)
	if len(rest) > 0 {
		return unknownArgument(c.Command, rest[0])
	}
	for _, w := range warnings {
		a.warnings = append(a.warnings, w.String())
	}
	for i, file := range conf.Files {
		if conf.Files[i], err = localPath(file); err != nil {
			return usageError(fmt.Sprintf("-conf %s: %v", file, err))
		}
	}
	a.conf = conf
	a.conf.System = systemProperties(conf.Defines)
	a.conf.ConfDir = c.String("config") // defaults to $HADOOP_CONF_DIR
	if hasConfig {
		err = checkConfDir(a.conf.ConfDir)
	}
	return err
}

func checkConfDir(dir string) error {
	if dir == "" {
		return fmt.Errorf("--config needs a directory; name the one that holds hdfs-site.xml")
	}
	info, err := os.Stat(dir)
	if err != nil {
		return fmt.Errorf("--config %s: %w; name the directory that holds hdfs-site.xml", dir, err)
	}
	if !info.IsDir() {
		return fmt.Errorf("--config %s: Not a directory; name the directory that holds hdfs-site.xml", dir)
	}
	return nil
}

// parseStrictly is like parseArguments, but treats warnings as errors. An administrative command that ignored an
// argument might query or modify the wrong node.
func parseStrictly(c *cli.Context) (arguments, error) {
	a, err := parseArguments(c)
	if err == nil && len(a.warnings) > 0 {
		err = fmt.Errorf("bad arguments: %s", strings.Join(a.warnings, "; "))
	}
	return a, err
}

// findFlag returns the flag of c with the given name, including its hyphens, or nil if there is no such flag.
func findFlag(c *cli.Command, name string) cli.DocGenerationFlag {
	for _, f := range c.Flags {
		if flag, ok := f.(cli.DocGenerationFlag); ok && hyphenatedName(f) == name {
			return flag
		}
	}
	return nil
}

// hyphenatedName returns the name of f with its leading hyphens, such as "--config" or "-D".
func hyphenatedName(f cli.Flag) string {
	if name := f.Names()[0]; len(name) > 1 {
		return "--" + name
	}
	return "-" + f.Names()[0]
}
