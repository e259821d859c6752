package peers

import (
	"testing"

	"google.golang.org/protobuf/proto"

	pb "gojn/qjournalpb"
)

// TestUser: HADOOP_USER_NAME takes precedence over the operating system's user.
func TestUser(t *testing.T) {
	t.Setenv("HADOOP_USER_NAME", "alice")
	if User() != "alice" {
		t.Error(User())
	}
	t.Setenv("HADOOP_USER_NAME", "")
	if u := User(); u == "" || u == "alice" {
		t.Error(u)
	}
}

// TestProcessIDs: process IDs are unique and survive encoding in a response. A Java JournalNode's response has none.
func TestProcessIDs(t *testing.T) {
	a, b := NewProcessID(), NewProcessID()
	if !pb.IsProcessID(a) || !pb.IsProcessID(b) || string(a) == string(b) {
		t.Errorf("%x, %x", a, b)
	}
	m := &pb.GetJournalStateResponseProto{LastPromisedEpoch: proto.Uint64(1), HttpPort: proto.Uint32(2)}
	if pb.ProcessID(m) != nil {
		t.Error("an answer of Java has a process id")
	}
	pb.SetProcessID(m, a)
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	var again pb.GetJournalStateResponseProto
	if err := proto.Unmarshal(b, &again); err != nil || string(pb.ProcessID(&again)) != string(a) || again.GetHttpPort() != 2 {
		t.Errorf("%v, %v", &again, err)
	}
}
