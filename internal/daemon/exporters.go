package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"

	"gojn/internal/base/jmx"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor/jmxexporter"
	"gojn/servlet"
)

// maxExporterConnections is the connection limit of each JMX exporter. These connections count toward the
// reservedFileDescriptors reserve.
const maxExporterConnections = 32

// openExporters opens the ports of the JMX exporters. For each exporter it returns a function that serves requests
// until its context is canceled. A failing exporter does not stop the node.
func (o Options) openExporters(
	s *hadoopconf.JournalNode, beans func() []jmx.Bean, log *slog.Logger,
) (serve []func(context.Context)) {
	exporters := Exporters{Conf: o.Conf, Agents: o.Agents, Beans: beans, Network: o.Listen}
	exporters.Open(s, log, func(e *jmxexporter.Exporter, l net.Listener) {
		log.Info("the JMX exporter is up", "address", l.Addr().String(), "rules", e.File, "tls", e.TLS != nil)
		server := servlet.NewServer(servlet.ServerConfig{
			Handler:  e,
			MaxConns: maxExporterConnections,
			Logger:   logging.Named(log, logging.HTTPServer),
		})
		serve = append(serve, func(ctx context.Context) {
			defer server.Close() // waits for the concurrent Close below to finish
			stop := context.AfterFunc(ctx, func() { _ = server.Close() })
			defer stop()
			var err error
			if e.TLS != nil {
				err = server.ServeTLS(l, e.TLS)
			} else {
				err = server.Serve(l)
			}
			if !errors.Is(err, http.ErrServerClosed) {
				log.Warn(ExporterClosedMessage, "port", e.Port, "error", err, "remedy", "restart the node")
			}
		})
	})
	return serve
}
