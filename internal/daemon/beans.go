package daemon

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/jmx"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
)

// beans returns the beans for /jmx and /prom, in the order in which they are served. It does not block on a hung disk.
func (d *Daemon) beans(process *jmx.Process, conf hadoopconf.HTTPServer) []jmx.Bean {
	return d.beansWithRPC(process, conf, d.rpcBeans())
}

// beansWithRPC is like beans, but the caller supplies the RPC server's beans.
func (d *Daemon) beansWithRPC(process *jmx.Process, conf hadoopconf.HTTPServer, rpc []jmx.Bean) []jmx.Bean {
	beans := slices.Concat(d.node.Beans(d.info), d.reporter.ClosedJournalBeans(), jnserver.WriterBeans(d.peerWatch.Health()))
	beans = append(beans, d.syncer.Beans()...)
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

// beansFor returns some beans that include the only match of the query, or nil if all beans must be searched. The commands send these
// queries once for each journal, so their cost must not grow with the number of journals.
func (d *Daemon) beansFor(query string) []jmx.Bean {
	name, _ := strings.CutPrefix(query, "Hadoop:service=JournalNode,name=")
	if strings.ContainsAny(name, "*?,:") {
		return nil
	}
	if bean, found := d.node.Bean(d.info, name); found {
		return []jmx.Bean{bean}
	}
	if strings.HasPrefix(name, "RpcActivityForPort") {
		return d.rpcBeans()
	}
	return nil
}

// webPort returns the HTTP or HTTPS port that the node advertises to its clients.
func (d *Daemon) webPort() string {
	web, err := url.Parse(d.webURL)
	if err != nil { // cannot happen, since webURL is built from a listener's address
		return ""
	}
	return web.Port()
}
