package judge_test

import (
	"embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
	"gojn/sim-tests/history"
)

//go:embed java/*.java
var driverSources embed.FS

// request is a line to the driver, java/Driver.java.
type request struct {
	Action   string            `json:"action"`
	NameNode int               `json:"nameNode"`
	Node     int               `json:"node"`
	Conf     hadoop.Properties `json:"conf,omitempty"`

	Namespace int   `json:"namespace"`
	CTime     int64 `json:"ctime"`
	// TxID is the first transaction to read, to keep in a purge, or to discard.
	TxID int64 `json:"txid"`
	// Count transactions of Size bytes are written. They name the Writer that its activation gave.
	Count  int `json:"count"`
	Size   int `json:"size"`
	Writer int `json:"writer"`

	// Starts: the NameNode first reads the finalized segments, as at its start. Only so one of 2.10 gets beyond the nodes' committed txid.
	Starts bool `json:"starts"`
	// Edits are those with which the nodes are initialized.
	Edits []edit `json:"edits,omitempty"`

	Addresses []string `json:"addresses"`
	// Order has the nodes in the NameNode's list. It does not wait for those that are Far, even if it is Patient.
	Order   []int    `json:"order,omitempty"`
	Far     []int    `json:"far,omitempty"`
	Patient bool     `json:"patient"`
	Mishaps []mishap `json:"mishaps,omitempty"`

	// The calls to the Slow nodes have deadlines, which are shortened by Pace.
	Slow []int `json:"slow,omitempty"`
	Pace pace  `json:"pace"`
}

// mishap loses or holds a call or, if that Arrives, its answer. Kill: the node is killed then.
type mishap struct {
	Node    int    `json:"node"`
	Call    string `json:"call"`
	Arrives bool   `json:"arrives"`
	Held    bool   `json:"held"`
	Kill    bool   `json:"kill"`
	Onward  bool   `json:"onward"`
}

// mishapOf maps a mishap to what a process can suffer: a fault in the middle of a call comes before it or after it.
func mishapOf(m history.Mishap, mayHold bool) mishap {
	name := string(m.Call)
	switch m.Call {
	case history.First:
		name = "first"
	case history.Begin:
		name = "begin"
	}
	return mishap{
		Node: m.Node, Call: name, Onward: m.Onward,
		Arrives: m.Fate == history.AnswerLost || m.Fate == history.AnswerHeld || m.Fate >= history.Killed && m.Op%2 == 0,
		Held:    mayHold && (m.Fate == history.Held || m.Fate == history.AnswerHeld),
		Kill:    m.Fate == history.Killed || m.Fate == history.PowerOff,
	}
}

// state is how far a step has come.
type state string

const (
	done    state = "done"
	waiting state = "waiting" // for a call that is held
	failed  state = "failed"
	skipped state = "skipped"
	kill    state = "kill" // the driver goes on when report.Node is killed
)

// report is the driver's answer.
type report struct {
	State state
	Error string
	Node  int
	// Round is the one that has failed or is waited for, Blind one in which no majority has listed its segments.
	Round, Blind int
	// Unread is the txid that could not be read. Fatal: another one came in its place, which ends a standby.
	Unread int64
	Fatal  bool

	Calls              []call
	Read, Acknowledged []edit
}

// call is one of a NameNode to one node. A round is the same call to all nodes.
type call struct {
	Round, Node    int
	Method         string
	Epoch, Segment int64
	// Served: the node has done it. Lost: a mishap has taken the call or its answer. Silent: it waits for a disk that hangs, and
	// is reported again when it has come back. Late: a node with a slow disk has answered after the deadline.
	Arrived, Served, Lost, Silent, Late bool
	Error                               string
}

// edit is java/Edit.java.
type edit struct {
	TxID   int64  `json:"txid"`
	Op     string `json:"op"`
	Writer int    `json:"writer"`
	Size   int    `json:"size"`
	Hash   int32  `json:"hash"`
}

func (e edit) String() string {
	if e.Size == 0 {
		return e.Op
	}
	return fmt.Sprintf("edit %08x of the writer from step %d", uint32(e.Hash), e.Writer)
}

// driver is a JVM with Hadoop's client, and with Java's JournalNodes if it is told to start them.
type driver struct {
	t   *testing.T
	jvm *hadoop.Interactive
}

func startDriver(t *testing.T, site *hadoop.Site, name string) driver {
	sources := fstest.MapFS{}
	files, err := fs.ReadDir(driverSources, "java")
	nodetest.Must(t, err)
	for _, file := range files {
		text, err := driverSources.ReadFile("java/" + file.Name())
		nodetest.Must(t, err)
		if strings.HasPrefix(site.Install.Release.Version, "2.") { // its Guava has the original package
			text = []byte(strings.ReplaceAll(string(text), "org.apache.hadoop.thirdparty.", ""))
		}
		sources[file.Name()] = &fstest.MapFile{Data: text}
	}
	jvm, err := site.Driver(t.Context(), name, "org.apache.hadoop.hdfs.qjournal.client.Driver", sources,
		append(site.Install.QuickJVM("1g"), "-Dhttp.keepAlive=false"),
		hadoop.Properties{"ipc.client.connect.max.retries": "0"})
	nodetest.Must(t, err)
	return driver{t, jvm}
}

func (d driver) do(r request) (answer report) {
	line, err := json.Marshal(r)
	nodetest.Must(d.t, err)
	text, err := d.jvm.Do(d.t.Context(), string(line))
	nodetest.Must(d.t, err)
	nodetest.Must(d.t, json.Unmarshal([]byte(text), &answer))
	return answer
}
