// Package servlet implements the HTTP server of a JournalNode. It serves segments to NameNodes and other JournalNodes
// (/getJournal), and the node's state to operators and monitoring systems (/jmx, /conf, /stacks, /health and others).
// It also contains the clients of these endpoints. The package corresponds to Hadoop's
// JournalNodeHttpServer, GetJournalEditServlet and HttpServer2.
//
// The package accesses journals only through the interfaces and callbacks in [Config]. It holds no lock while it reads
// from a disk or writes to a client.
//
// # Files
//
// The server:
//
//   - server.go, connlimit.go: [Server] and its connection limit
//   - errorlog.go, httpstats.go: logging of net/http's errors, and request statistics
//   - config.go, handler.go: the handler's configuration, routes and common headers
//   - params.go, errorpage.go, compress.go: query parsing, error pages and gzip compression
//
// Segment transfer:
//
//   - getjournal.go, body.go: /getJournal and its response body
//   - downloadlimit.go: the limit on concurrent /getJournal requests
//
// The clients:
//
//   - fetch.go, timeoutconn.go: [Fetcher], which downloads segments
//   - client.go: [Client], with which the commands query a node
//   - errortext.go: the message in the error response of any Hadoop daemon
//
// The status page at /:
//
//   - page.go: the input data, [Page]
//   - pageview.go, pagestate.go, pagecharts.go, pagetext.go: conversion of a Page to text and charts
//   - pagehandler.go, page/: the handler, and its template, style sheet and script
//
// Each other endpoint is in the file named after it, except that health.go also serves /livez and /readyz, and
// static.go serves /robots.txt and /prof.
package servlet
