package backup

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"time"
)

// Step is commands for the HDFS user's shell that follow a restore.
type Step struct {
	Where    string   `json:"where"`
	What     string   `json:"what"`
	Commands []string `json:"commands"`
}

// steps leads from a restored directory to a running cluster. DataNodes must restart: they obey no NameNode that claims to be
// active with a lower txid than an earlier one (BPOfferService.updateActorStatesFromHeartbeat).
func steps(n Origin, restored string, now time.Time) []Step {
	daemon, leave := "hdfs --daemon ", "forceExit" // leave is refused if there are blocks from after the point
	if strings.HasPrefix(n.Release, "2.") {
		daemon = "hadoop-daemon.sh "
	}
	if strings.HasPrefix(n.Release, "2.7.") {
		leave = "leave"
	}
	var install []string
	for _, dir := range n.Dirs {
		if current := quote(path.Join(dir, "current")); path.Clean(dir) != restored {
			aside := quote(path.Join(dir, "before-restore-"+now.UTC().Format("20060102-150405")))
			install = append(install, fmt.Sprintf("test ! -e %s || mv %[1]s %s", current, aside),
				fmt.Sprintf("mkdir -p %s && cp -r %s %s && sync", quote(dir), quote(path.Join(restored, "current")), current))
		}
	}
	first, fs := fmt.Sprintf("%s (%s)", n.ID, n.Host), quote("hdfs://"+n.Nameservice)
	list := []Step{
		{"each DataNode", "stop it", []string{daemon + "stop datanode"}},
		{"each NameNode", "stop it; all JournalNodes must run", []string{daemon + "stop namenode"}},
		{first, "install the directory, which must be on this machine; then erase the journal and fill it again",
			append(install, "hdfs namenode -initializeSharedEdits -force", daemon+"start namenode")},
		{"each other NameNode", "replace its directory, once " + n.ID + " has started",
			[]string{"hdfs namenode -bootstrapStandby -force", daemon + "start namenode"}},
	}
	if !n.AutomaticFailover {
		list = append(list, Step{first, "make it active",
			[]string{fmt.Sprintf("hdfs haadmin -ns %s -transitionToActive %s", quote(n.Nameservice), quote(n.ID))}})
	}
	return append(list,
		Step{"each DataNode", "start it; from here on newer blocks may be deleted", []string{daemon + "start datanode"}},
		Step{first, "when all DataNodes have reported, end safe mode and list the files that lack blocks",
			[]string{fmt.Sprintf("hdfs dfsadmin -fs %s -safemode %s", fs, leave), "hdfs fsck " + fs + "/"}})
}

var plainWord = regexp.MustCompile(`^[\w./:@+-]+$`)

// quote makes text one word for a shell.
func quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
