package hadoopconf

import (
	"strconv"
	"strings"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

// unsupportedKeys lists the keys that the Java JournalNode supports but gojn ignores with a warning.
var unsupportedKeys = &section{title: "Keys that are ignored with a warning", intro: "The Java JournalNode uses these keys. gojn logs a " +
	"warning if one is set to a value other than the default.", keys: withStatus(Warned, []Key{
	{Name: "hadoop.http.filter.initializers", Default: "org.apache.hadoop.http.lib.StaticUserWebFilter", File: CoreDefault,
		Doc: "Java filters are not run: there are no cross-origin headers and, " +
			"without Kerberos, no HTTP authentication except for the administrators' pages."},
	{Name: "hadoop.http.cross-origin.enabled", Default: "false", File: CoreDefault, Doc: "Cross-origin headers are not sent."},
	{Name: "hadoop.http.max.threads", Doc: "There is no pool of threads for HTTP requests."},
	{Name: "hadoop.http.acceptor.count", Default: "-1", In27: NotIn27, Doc: "There are no acceptor threads."},
	{Name: "hadoop.http.selector.count", Default: "-1", In27: NotIn27, Doc: "There are no selector threads."},
	{Name: "hadoop.http.temp.dir", In27: NotIn27, Doc: "gojn's HTTP server needs no temporary directory."},
	{Name: "hadoop.ssl.keystores.factory.class", Default: "org.apache.hadoop.security.ssl.FileBasedKeyStoresFactory", File: CoreDefault,
		Doc: "gojn reads keystores from files and cannot load a custom factory class."},
	{Name: "hadoop.http.sni.host.check.enabled", Default: "false", File: CoreDefault, In27: NotIn27,
		Doc: "The Host header is not compared with the certificate."},
	{Name: "ipc.server.reuseaddr", Default: "true", File: CoreDefault, In27: NotIn27, Doc: "SO_REUSEADDR is always set."},
	{Name: "ipc.server.read.threadpool.size", Default: "1", File: CoreDefault, In27: CodeIn27, Doc: "There are no reader threads."},
	{Name: "ipc.server.read.connection-queue.size", Default: "100", File: CoreDefault, In27: CodeIn27, Doc: "There are no reader threads."},
	{Name: "ipc.server.handler.queue.size", Default: "100", File: CoreDefault, In27: CodeIn27,
		Doc: "gojn has its own limits on queued calls: per connection, per journal and by memory use."},
	{Name: "ipc.server.metrics.update.runner.interval", Default: "5000", File: CoreDefault, In27: NotIn27,
		Doc: "gojn does not update metrics on a timer."},
	{Name: "ipc.<rpc-port>.*", Doc: "Call queues, schedulers and backoff are not supported."},
	{Name: "ipc.callqueue.impl", Default: "java.util.concurrent.LinkedBlockingQueue", File: CoreDefault, In27: NotIn27,
		Doc: "Other call queues are not supported."},
	{Name: "ipc.callqueue.overflow.trigger.failover", Default: "false", File: CoreDefault, In27: NotIn27,
		Doc: "Other call queues are not supported."},
	{Name: "ipc.scheduler.impl", Default: "org.apache.hadoop.ipc.DefaultRpcScheduler", File: CoreDefault, In27: NotIn27,
		Doc: "Schedulers are not supported."},
	{Name: "ipc.identity-provider.impl", Default: "org.apache.hadoop.ipc.UserIdentityProvider", File: CoreDefault, In27: NotIn27,
		Doc: "Schedulers are not supported."},
	{Name: "ipc.cost-provider.impl", Default: "org.apache.hadoop.ipc.DefaultCostProvider", File: CoreDefault, In27: NotIn27,
		Doc: "Schedulers are not supported."},
	{Name: "ipc.backoff.enable", Default: "false", File: CoreDefault, In27: NotIn27, Doc: "Backoff is not supported."},
	{Name: "rpc.metrics.quantile.enable", Default: "false", File: CoreDefault, Doc: "RPC metrics have no quantiles."},
	{Name: "rpc.metrics.percentiles.intervals", File: CoreDefault, Doc: "RPC metrics have no quantiles."},
	{Name: "rpc.metrics.timeunit", Default: "MILLISECONDS", File: CoreDefault, In27: NotIn27, Doc: "RPC metrics are in milliseconds."},
	{Name: "dfs.journalnode.kerberos.principal.pattern", In27: NotIn27,
		Doc: "The principals of other JournalNodes must match this node's, except for the host."},
	{Name: "hadoop.security.impersonation.provider.class", Doc: "gojn does not load a custom class to check proxy users."},
})}

// unusedKeys lists the keys that gojn ignores silently because they are irrelevant to it.
var unusedKeys = &section{title: "Keys without effect", keys: withStatus(Unused, []Key{
	{Name: "io.file.buffer.size", Default: "4096", File: CoreDefault, Doc: "The kernel sends segments."},
	{Name: "hadoop.http.max.response.header.size", Default: "65536", In27: NotIn27, Doc: "Response headers are always far smaller."},
	{Name: "hadoop.http.authentication.*", Doc: "For other authentication methods."},
	{Name: "hadoop.http.cross-origin.*", Doc: "For cross-origin headers."},
	{Name: "hadoop.ssl.server.conf", Default: "ssl-server.xml", File: CoreDefault,
		Doc: "A JournalNode reads `dfs.https.server.keystore.resource`."},
	{Name: "hadoop.ssl.enabled", Doc: "`dfs.http.policy` replaces it."},
	{Name: "ipc.server.tcpnodelay", Default: "true", File: CoreDefault, In27: CodeIn27, Doc: "TCP_NODELAY is always set."},
	{Name: "ipc.client.connect.timeout", Default: "20000", File: CoreDefault,
		Doc: "Calls to other JournalNodes have fixed timeouts: 30 s, 3 s for epochs, and 5 s for the sources of a recovery."},
	{Name: "ipc.client.connect.max.retries", Default: "10", File: CoreDefault, Doc: "See `ipc.client.connect.timeout`."},
	{Name: "ipc.client.rpc-timeout.ms", Default: "120000", File: CoreDefault, Doc: "See `ipc.client.connect.timeout`."},
	{Name: "ipc.client.fallback-to-simple-auth-allowed", Default: "false", File: CoreDefault,
		Doc: "With Kerberos, calls to other JournalNodes always have a ticket."},
	{Name: "hadoop.rpc.socket.factory.class.default", Default: "org.apache.hadoop.net.StandardSocketFactory", File: CoreDefault,
		Doc: "Calls to other JournalNodes use TCP directly."},
	{Name: "dfs.secondary.namenode.kerberos.principal", Doc: "A SecondaryNameNode fetches edits from its NameNode."},
	{Name: "hadoop.kerberos.*", Doc: "The node renews its ticket by itself."},
	{Name: "hadoop.security.group.mapping.*", Doc: "For unsupported group mappings."},
	{Name: "hadoop.security.groups.cache.*", Doc: "Groups are looked up when a connection needs them."},
	{Name: "hadoop.security.dns.*", Doc: "`_HOST` is the host of `dfs.journalnode.rpc-address`."},
	{Name: "hadoop.security.token.service.use_ip", Default: "true", File: CoreDefault, In27: CodeIn27,
		Doc: "For delegation tokens, which JournalNodes do not accept."},
	{Name: "hadoop.security.credential.*", Doc: "In the site files, these keys apply only to LDAP passwords."},
	{Name: "security.<protocol>.acl", Doc: "For protocols that a JournalNode does not serve."},
	{Name: "dfs.nameservice.id", Doc: "For NameNodes."},
	{Name: "dfs.qjournal.*", Doc: "Timeouts and queues of NameNodes."},
})}

func withStatus(status Status, keys []Key) []Key {
	for i := range keys {
		keys[i].Status = status
	}
	return keys
}

// warnUnsupported warns about each key in unsupportedKeys that the operator changed from its default, and about unknown
// keys that begin with "gojn." or "dfs.journalnode.".
func (r *reader) warnUnsupported(rpcPort int) {
	port := strconv.Itoa(rpcPort)
	for _, p := range r.Properties() {
		for _, k := range unsupportedKeys.keys {
			if !k.Matches(p.Key, port) {
				continue
			}
			reason := k.Doc
			k.Name = p.Key
			// With Kerberos, gojn provides the equivalent of Hadoop's authentication filter, so a value that names only
			// that filter needs no warning.
			isObeyed := r.secure && conffile.Trim(p.Value) == authenticationFilter
			if r.isChanged(k) && !isObeyed {
				r.warn(k, unsupported.JavaKeys.Sprintf("ignored: %s", strings.TrimSuffix(reason, ".")))
			}
		}
		if strings.HasPrefix(p.Key, "gojn.") || strings.HasPrefix(p.Key, "dfs.journalnode.") {
			if !isKnown(p.Key, port) {
				r.warn(Key{Name: p.Key}, "ignored: there is no such key; is it misspelt?")
			}
		}
	}
}
