package hadoopconf_test

import (
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
)

// TestLog: the properties that Hadoop's scripts pass select the log destination. The default file name and rotation
// limits match Hadoop's.
func TestLog(t *testing.T) {
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	file := logging.File{Path: "/from/env/hadoop-hdfs-journalnode-" + host + ".log", MaxSize: 256 << 20, MaxBackups: 20}
	named := logging.File{Path: "/var/log/jn.log", MaxSize: 1 << 30}
	daily := file
	daily.Daily = true
	for name, c := range map[string]struct {
		keys     string // key=value, separated by blanks
		want     hadoopconf.Log
		warnings int
	}{
		"nothing":         {"", hadoopconf.Log{}, 0},
		"console":         {"hadoop.root.logger=WARN,console hadoop.log.dir=/var/log", log(slog.LevelWarn, "", logging.File{}), 0},
		"RFA":             {"hadoop.root.logger=info,RFA", log(slog.LevelInfo, "hadoop", file), 0},
		"with a counter":  {"hadoop.root.logger=DEBUG,EventCounter,DRFA", log(slog.LevelDebug, "hadoop", daily), 0},
		"JSON":            {"hadoop.root.logger=INFO,RFA gojn.log.format=json", log(slog.LevelInfo, "json", file), 0},
		"all keys":        {"hadoop.root.logger=INFO,RFA hadoop.log.dir=/var/log hadoop.log.file=jn.log hadoop.log.maxfilesize=1gb hadoop.log.maxbackupindex=0", log(slog.LevelInfo, "hadoop", named), 0},
		"a wrong size":    {"hadoop.root.logger=INFO,RFA hadoop.log.maxfilesize=much", log(slog.LevelInfo, "hadoop", file), 1},
		"a wrong level":   {"hadoop.root.logger=LOUD,RFA", hadoopconf.Log{}, 1},
		"no such place":   {"hadoop.root.logger=WARN,syslog", hadoopconf.Log{}, 1},
		"nothing but RFA": {"hadoop.root.logger=RFA", hadoopconf.Log{}, 1},
	} {
		o := hadoopconf.Options{Env: func(name string) (string, bool) {
			value, ok := map[string]string{"HADOOP_LOG_DIR": "/from/env", "HADOOP_IDENT_STRING": "hdfs"}[name]
			return value, ok
		}, Defines: []hadoopconf.KV{{Key: "dfs.journalnode.edits.dir", Value: "/data"}}}
		for kv := range strings.FieldsSeq(c.keys) {
			key, value, _ := strings.Cut(kv, "=")
			o.Defines = append(o.Defines, hadoopconf.KV{Key: key, Value: value})
		}
		conf := mustLoad(t, o)
		all, warnings, err := hadoopconf.ReadJournalNode(conf)
		if err != nil || len(warnings) != c.warnings {
			t.Errorf("%s: warnings %v, error %v", name, warnings, err)
			continue
		}
		if diff := cmp.Diff(c.want, all.Log); diff != "" {
			t.Errorf("%s: -want +got\n%s", name, diff)
		}
		if got, _ := hadoopconf.ReadLog(conf); !cmp.Equal(got, all.Log) {
			t.Errorf("%s: ReadLog: %+v", name, got)
		}
	}
}

func log(level slog.Level, format logging.Format, file logging.File) hadoopconf.Log {
	l := hadoopconf.Log{Level: level, Format: format, File: file}
	if file.Path != "" {
		l.ServedDir, l.FollowSymlinks = file.Path[:strings.LastIndexByte(file.Path, '/')], true
	}
	return l
}

// TestLog_UnknownFormat: an unknown log format prevents startup, and the error names the key and the file.
func TestLog_UnknownFormat(t *testing.T) {
	dir := confDir(t, map[string]string{"hdfs-site.xml": site("gojn.log.format", "xml")})
	_, _, err := hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{ConfDir: dir}))
	if err == nil || !strings.Contains(err.Error(), "gojn.log.format = 'xml' (") || !strings.Contains(err.Error(), "hdfs-site.xml") ||
		!strings.Contains(err.Error(), "text, json or hadoop") {
		t.Errorf("%v", err)
	}
}
