package admintest

import (
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"gojn/internal/admin"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// A Scenario is the state of one or more journals.
type Scenario struct {
	// Journals begins with ns1.
	Journals []admin.Snapshot
	// Options are for the test to interpret.
	Options []string
}

// now is the time of all snapshots.
var now = time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)

// shorthands are words that stand for several assignments to a node or a NameNode.
var shorthands = map[string]string{
	"empty":       "Segments= Segment=0 Last=0 Writer=0 Writing=no",
	"unformatted": "empty Formatted=false Votes=false Promised=0 Namespace=",
	"silent":      "unformatted Reachable=false Listed=false Kind= Health= Writing=unknown Error=timeout",
	"down":        "silent Error=refused ConnectionRefused=true",
	"aside":       "unformatted Health.MovedAside=before-restore-20260131-110000",
	"restricted":  "Kind=java Writer=0 Writing=unknown Error=403 Forbidden=true",
	"restarted":   "Writing=no",
	"finalized":   "Segment=0 Last=10 Writing=no",
	"reverted":    "Segments=1-5 Segment=6 Last=7 Writing=no",
	"wiped":       "finalized Writer=0 Votes=false fault=wiped",
	"repaired":    "Writer=0 Writing=no Votes=false fault=underRepair",
	"quiet":       "Clock=0s Health.LastCall.At=7m Health.LastCall.Client=10.0.0.1 Health.WritingSince=7m",
	"unreachable": "State=unknown Unreachable=true Error=timeout LastTxID=0 ClusterID=",
	"stalled":     "Tailer.Period=180s Tailer.SinceLoad=7m Tailer.SinceCheckpoint=7m Tailer.AsksForRolls=true",
	"fences":      "AutomaticFailover=true ZKFC=running Fencing.Session=10s Fencing.Takes=9s Tailer.Period=180s",
	"moved":       "FormerList.Addresses=1,2,9 FormerList.Shared=jn1,jn2 FormerList.Moved=jn3",
	"stuck":       "stalled LastTxID=5 CheckpointTxID=5",
	"overlapping": "Listed=false Segments= Overlap.Older=edits_1-5 Overlap.Newer=edits_5-10",
	"diverged":    "Health.Conflicts.0.Node=jn1:8485 Health.Conflicts.0.Here=edits_6-10 Health.Conflicts.0.There=edits_6-10",
	"replaced":    "Health.Replaced.User=ann Health.Replaced.Client=10.0.0.9 Health.Replaced.ClusterID=CID-1 Health.Replaced.At=1h",
	"formatted": "empty replaced Promised=0 Namespace.ID=8 Namespace.ClusterID=CID-2 Health.Kept.0.Holds.NamespaceID=7 " +
		"Health.Kept.0.Holds.ClusterID=CID-1 Health.Kept.0.Holds.Votes=true Health.Kept.0.Holds.Last=15",
	"initialized": "replaced Health.Kept.0.Holds.NamespaceID=7 Health.Kept.0.Holds.ClusterID=CID-1 Health.Kept.0.Holds.Last=40",
	"undone": "Writing=no Health.Kept.0.Holds.NamespaceID=8 Health.Kept.0.Holds.ClusterID=CID-2 Health.Kept.0.Undo.Of.NamespaceID=7 " +
		"Health.Kept.0.Undo.Of.ClusterID=CID-1",
}

var word = regexp.MustCompile(`[^\s"]+(?:"[^"]*")?`)

// Parse builds a scenario from its description, and panics if that is malformed. Each journal starts as Working(3) with an active NameNode
// and a standby. Semicolons or newlines separate these statements:
//
//	nodes 5                        sets the number of nodes
//	namenodes active down          sets the NameNodes, which may be none
//	jn23 Last=12 restarted         assigns to the fields of jn2 and jn3, directly or by a shorthand
//	jn1 fault=diskFull             adds a fault to the node's health
//	first jn1 Last=12              changes only the first poll
//	nn2 SafeMode=true              assigns to the fields of a NameNode, if it exists
//	journal ns2                    adds a journal on the same nodes, to which the later statements apply
//	option NAME                    adds an option
//
// A field's path may contain indexes, as in Health.Refused.0.Count. An empty value is the zero value, and a time is given as its age.
func Parse(text string) Scenario {
	s := Scenario{Journals: []admin.Snapshot{newJournal("ns1")}}
	for statement := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' }) {
		if words := word.FindAllString(statement, -1); len(words) > 0 {
			s.apply(words[0], words[1:])
		}
	}
	return s
}

func newJournal(id string) admin.Snapshot {
	s := Snapshot(Working(3), Working(3), NameNodes(id, admin.NameNodeActive, admin.NameNodeStandby)...)
	s.Now.Journal.ID = id
	s.At = now
	return s
}

func (s *Scenario) apply(verb string, args []string) {
	j := &s.Journals[len(s.Journals)-1]
	switch {
	case verb == "journal":
		s.Journals = append(s.Journals, newJournal(args[0]))
	case verb == "option":
		s.Options = append(s.Options, args...)
	case verb == "nodes":
		j.First.Nodes = Working(must(strconv.Atoi(args[0]))).Nodes
		j.Now.Nodes = Working(len(j.First.Nodes)).Nodes
	case verb == "namenodes":
		var states []admin.NameNodeState
		for _, state := range args {
			states = append(states, admin.NameNodeState(state))
		}
		j.NameNodes = NameNodes(j.Now.Journal.ID, states...)
	case verb == "first":
		assignEach(j.First.Nodes, args[0], args[1:])
	case strings.HasPrefix(verb, "jn"):
		assignEach(j.First.Nodes, verb, args)
		assignEach(j.Now.Nodes, verb, args)
	case strings.HasPrefix(verb, "nn"):
		assignEach(j.NameNodes, verb, args)
	default:
		panic("unknown statement " + verb)
	}
}

// assignEach applies the assignments to the elements that a name such as jn23 selects.
func assignEach[T any](all []T, name string, assignments []string) {
	for i := range all {
		if strings.Contains(name, strconv.Itoa(i+1)) {
			assign(&all[i], assignments)
		}
	}
}

func assign(target any, assignments []string) {
	for _, assignment := range assignments {
		path, value, _ := strings.Cut(assignment, "=")
		switch {
		case shorthands[path] != "":
			assign(target, strings.Fields(shorthands[path]))
		case path == "fault":
			faults := field(target, "Health.Faults").Addr().Interface().(*fault.List)
			*faults = faults.With(fault.Kind(value), errors.New(value))
		default:
			set(field(target, path), strings.Trim(value, `"`))
		}
	}
}

// field returns the field with the given path. It allocates the pointers and extends the slices on the way.
func field(target any, path string) reflect.Value {
	v := reflect.ValueOf(target)
	for name := range strings.SplitSeq(path, ".") {
		if v.Kind() == reflect.Pointer && v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		v = reflect.Indirect(v)
		if v.Kind() != reflect.Slice {
			v = v.FieldByName(name)
			continue
		}
		i := must(strconv.Atoi(name))
		if i == v.Len() {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		}
		v = v.Index(i)
	}
	if !v.IsValid() {
		panic("unknown field " + path)
	}
	return v
}

func set(v reflect.Value, text string) {
	v.SetZero()
	if text == "" {
		return
	}
	if v.Kind() == reflect.Slice {
		for i, element := range strings.Split(text, ",") {
			set(field(v.Addr().Interface(), strconv.Itoa(i)), element)
		}
		return
	}
	switch target := v.Addr().Interface().(type) {
	case *string:
		*target = text
	case *time.Time:
		*target = now.Add(-must(time.ParseDuration(text)))
	case **time.Time:
		*target = new(now.Add(-must(time.ParseDuration(text))))
	case *time.Duration:
		*target = must(time.ParseDuration(text))
	case *storage.Range:
		must(fmt.Sscanf(text, "%d-%d", &target.First, &target.Last))
	case *peers.Peer:
		*target = peers.Peer{Host: text, Port: 8485}
	case *netip.AddrPort:
		*target = netip.MustParseAddrPort("10.0.1." + text + ":8485")
	default:
		must(fmt.Sscan(text, target))
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
