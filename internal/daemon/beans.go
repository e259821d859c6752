package daemon

import (
	"net/url"
	"slices"
	"time"

	"gojn/internal/base/jmx"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
)

// beans are what /jmx and /prom show, in the order of the answer. They wait for no disk that hangs.
func (d *Daemon) beans(process *jmx.Process, conf hadoopconf.HTTPServer) []jmx.Bean {
	return d.beansWith(process, conf, d.rpcBeans())
}

// beansWith returns all beans, with those of the RPC server as given.
func (d *Daemon) beansWith(process *jmx.Process, conf hadoopconf.HTTPServer, rpc []jmx.Bean) []jmx.Bean {
	beans := slices.Concat(d.node.Beans(d.info), d.report.ClosedBeans(), jnserver.WriterBeans(d.watch.Health()))
	if d.syncer != nil {
		beans = append(beans, d.syncer.Beans()...)
	}
	beans = slices.Concat(beans, rpc, []jmx.Bean{d.access.Bean(d.info.HostName)}, process.Beans(time.Now()))
	if conf.Metrics {
		beans = append(beans, d.http.Bean(process.Name, process.Hostname, d.webPort()))
	}
	var published *jmx.Rate
	if conf.Prometheus {
		published = d.http.Published()
	}
	return append(beans, jmx.MetricsSystem(process.Name, process.Hostname, beans, published)...)
}

// webPort is the port that other nodes are told.
func (d *Daemon) webPort() string {
	web, err := url.Parse(d.webURL)
	if err != nil { // not possible: listenHTTP made it
		return ""
	}
	return web.Port()
}
