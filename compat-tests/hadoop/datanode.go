package hadoop

import (
	"context"
	"path/filepath"
)

// AddDataNode starts one more DataNode, with its blocks below NAME/data, and returns when the NameNodes know live of them.
func (c *Cluster) AddDataNode(ctx context.Context, name string, live int) (*Process, error) {
	address, err := c.addresses(3)
	if err != nil {
		return nil, err
	}
	p, err := c.startJava(name, javaCommand{
		conf: c.dataConf, heap: "256m", class: "org.apache.hadoop.hdfs.server.datanode.DataNode",
		args: []string{"-Ddfs.datanode.address=" + address[0], "-Ddfs.datanode.http.address=" + address[1],
			"-Ddfs.datanode.ipc.address=" + address[2], "-Ddfs.datanode.data.dir=" + filepath.Join(c.Dir, name, "data")},
	})
	for _, n := range c.NameNodes {
		if err == nil {
			err = n.WaitDataNodes(ctx, live)
		}
	}
	return p, err
}
