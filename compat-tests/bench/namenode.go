package main

import (
	"context"
	"errors"
	"fmt"
	"os/user"
	"path/filepath"
	"slices"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// nameNodePrefix is the name prefix of the scenarios that use NameNodes.
const nameNodePrefix = "NameNode, "

// maxNameNodeClients is the maximum number of concurrent clients. It is high enough that the NameNode syncs many
// operations together.
const maxNameNodeClients = 32

// nameNodeScenarios returns the scenarios that run an active and a standby NameNode on three JournalNodes. They show
// the effect on a whole cluster.
func nameNodeScenarios(s scale) []scenario {
	var list []scenario
	for _, n := range []struct{ clients, calls int }{{1, s.calls / 8}, {maxNameNodeClients, s.calls / 5}} {
		who := "1 client"
		if n.clients > 1 {
			who = fmt.Sprintf("%d clients", n.clients)
		}
		list = append(list, scenario{
			name: nameNodePrefix + who, group: nameNodes, concurrency: n.clients, rounds: s.rounds, warmupRounds: 1,
			round: func(ctx context.Context, _ *bench, on *side) (values, error) {
				if on.haCluster.NameNodes[0].Process == nil {
					if err := startHACluster(ctx, on.haCluster); err != nil {
						return nil, err
					}
					if _, err := on.runFileWorkload(ctx, maxNameNodeClients, s.warmupOps/maxNameNodeClients); err != nil {
						return nil, err
					}
				}
				t, err := on.runFileWorkload(ctx, n.clients, max(n.calls, p99Calls))
				if err != nil {
					return nil, err
				}
				return t.values(0), nil
			},
		})
	}
	return list
}

// newHACluster configures a separate cluster of two NameNodes and three JournalNodes, without starting it.
func newHACluster(dir string, install *hadoop.Installation, kind hadoop.Kind, binary string) (*hadoop.Cluster, error) {
	site, err := hadoop.NewSite(filepath.Join(dir, "pair-"+string(kind)), install)
	if err != nil {
		return nil, err
	}
	pair, err := site.Cluster(hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{kind}, 3), Binary: binary})
	if err != nil {
		site.Close()
		return nil, err
	}
	for _, j := range pair.Journals {
		j.JVM = javaFlags
	}
	for _, n := range pair.NameNodes {
		n.JVM = javaFlags
	}
	return pair, nil
}

// startHACluster formats and starts the cluster, and makes its first NameNode active.
func startHACluster(ctx context.Context, pair *hadoop.Cluster) error {
	active, standby := pair.NameNodes[0], pair.NameNodes[1]
	if err := pair.StartJournals(ctx); err != nil {
		return err
	}
	if _, err := active.Run(ctx, "-format", "-nonInteractive", "-clusterId", hadoop.ClusterID); err != nil {
		return err
	}
	if err := pair.StartNameNodes(ctx); err != nil {
		return err
	}
	if _, err := pair.HAAdmin(ctx, "-transitionToActive", "--forceactive", active.ID); err != nil {
		return err
	}
	return errors.Join(active.WaitState(ctx, "active"), standby.WaitState(ctx, "standby"))
}

// runFileWorkload times concurrent clients of the side's active NameNode. Each client has its own connection and
// directory, and cycles through making a directory, creating an empty file, and renaming that file.
func (s *side) runFileWorkload(ctx context.Context, clients, calls int) (t timing, err error) {
	s.loads++
	me, err := user.Current() // The user who runs the NameNode is the HDFS superuser.
	if err != nil {
		return t, err
	}
	operators := make([]*fileClient, clients)
	for i := range operators {
		c, err := dialCaller(ctx, s.haCluster.NameNodes[0].RPC, "org.apache.hadoop.hdfs.protocol.ClientProtocol", me.Username)
		if err != nil {
			return t, err
		}
		defer c.conn.Close()
		operators[i] = &fileClient{caller: c, dir: fmt.Sprintf("/load%d/%d", s.loads, i)}
		if _, err := operators[i].mkdir(operators[i].dir); err != nil {
			return t, err
		}
	}
	return timeConcurrently(clients, calls, func(i, _ int) (time.Duration, error) { return operators[i].next() })
}

// A fileClient performs file operations on a NameNode, within one directory.
type fileClient struct {
	*caller
	dir  string
	done int
}

// next performs the next operation in the cycle and returns its duration.
func (o *fileClient) next() (time.Duration, error) {
	path := func(kind string) string { return fmt.Sprintf("%s/%s%d", o.dir, kind, o.done/3) }
	defer func() { o.done++ }()
	switch o.done % 3 {
	case 0:
		return o.mkdir(path("dir"))
	case 1:
		return o.create(path("file"))
	default:
		return o.callExpectingTrue("rename", wire.Message{}.String(1, path("file")).String(2, path("moved")))
	}
}

func (o *fileClient) mkdir(path string) (time.Duration, error) {
	return o.callExpectingTrue("mkdirs", wire.Message{}.String(1, path).Bytes(2, permission(0o755)).Bool(3, true))
}

// create creates and closes an empty file, and returns the combined duration of the two calls.
func (o *fileClient) create(path string) (time.Duration, error) {
	const client, createFlag, blockSize = "bench", 1, 128 << 20
	request := wire.Message{}.String(1, path).Bytes(2, permission(0o644)).String(3, client).Int(4, createFlag).Bool(5, false).
		Int(6, 1).Int(7, blockSize)
	_, created, err := o.call("create", request)
	if err != nil {
		return 0, err
	}
	closed, err := o.callExpectingTrue("complete", wire.Message{}.String(1, path).String(2, client))
	return created + closed, err
}

// permission returns an encoded FsPermissionProto.
func permission(mode int64) wire.Message { return wire.Message{}.Int(1, mode) }

// callExpectingTrue makes a call that has a boolean result, and returns an error if the result is false.
func (o *fileClient) callExpectingTrue(method string, request wire.Message) (time.Duration, error) {
	result, took, err := o.call(method, request)
	if err != nil {
		return 0, err
	}
	fields, err := wire.Parse(result)
	if err != nil {
		return 0, err
	}
	if done, _ := fields.Int(1); done != 1 {
		return 0, fmt.Errorf("the NameNode refuses %s below %s", method, o.dir)
	}
	return took, nil
}
