package hadoopconf

import (
	"errors"
	"io/fs"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
)

// A JournalNode holds the parsed settings of a JournalNode. It must not be modified.
type JournalNode struct {
	Release compat.Release // gojn.compat.release

	// EditsDir is the value of dfs.journalnode.edits.dir, and EditsDirByNameservice holds the values of
	// dfs.journalnode.edits.dir.<nameservice>. Only the directory returned by StartupDir is required to be absolute.
	EditsDir              string
	EditsDirByNameservice map[string]string
	// OtherDirs lists other directories in which an older Java JournalNode may have stored the journals. They are
	// searched by daemon.CheckEditsDirs.
	OtherDirs []OtherDir
	// Nameservices is the value of dfs.internal.nameservices or, if that is empty, of dfs.nameservices.
	Nameservices []string
	// EditsDirPerm is the mode of the "current" directory of a newly formatted journal. It may include fs.ModeSticky.
	EditsDirPerm fs.FileMode
	// NoEditLogChannelFlush causes segments to be opened for synchronous writes instead of being flushed.
	NoEditLogChannelFlush bool

	HandlerCount int // maximum number of concurrent RPC calls per journal; at least 1

	ImageTransferBandwidth int64         // bytes per second for each /getJournal response; 0 means no limit
	ImageTransferTimeout   time.Duration // connect and read timeout of recovery downloads; 0 means none

	Cache       EditsCache
	Sync        Sync
	Scrub       Scrub
	SharedEdits SharedEdits

	RPC           RPCServer
	Security      Security
	Authorization Authorization

	HTTPHosts   Setting // hosts that may use the HTTP and HTTPS ports
	HTTPPolicy  HTTPPolicy
	HTTP        HTTPServer
	HTTPS       HTTPSServer
	HTTPSClient HTTPSClient

	Log        Log
	Monitoring Monitoring
}

// SocketAddress is a host and a port.
type SocketAddress = conffile.SocketAddress

// A Setting is a key and its value, together with the place where the value was set.
type Setting struct {
	Key, Value string
	Source     string // such as file:line or "from command line"; empty for a default defined in code
}

// ReadJournalNode parses and validates the settings of a JournalNode. The warnings include those from Load. The error
// joins a *KeyError for each value that prevents startup and a *conffile.SiteError for each file that does, such as a
// malformed ssl-server.xml. Sensitive values are redacted from the warnings and the KeyErrors, as in /conf.
func ReadJournalNode(c *Configuration) (*JournalNode, []Warning, error) {
	r := &reader{Configuration: c, warnings: c.Warnings()}
	j := r.journalNode()
	r.redact()
	if len(r.errs) > 0 {
		return nil, r.warnings, errors.Join(r.errs...)
	}
	return j, r.warnings, nil
}

// ReadClient is like ReadJournalNode, but is meant for commands that query the nodes from any machine. It tolerates
// missing or invalid settings that only a node needs, such as ssl-server.xml or the keytab. An error in ssl-client.xml
// is stored in HTTPSClient.Problem instead of being returned, because not every command uses HTTPS.
func ReadClient(c *Configuration) (*JournalNode, error) {
	r := &reader{Configuration: c}
	if HTTPPolicy(httpPolicy.read(r)).HTTPS() {
		httpsAddress.read(r)
		needClientAuth.read(r)
	}
	r.httpsClient(HTTPOnly) // With this policy, an error in ssl-client.xml is not fatal.
	r.sharedEdits(r.nameservices())
	r.httpServer()
	if r.kerberosEnabled() {
		rpcProtection.read(r)
	}
	r.redact()
	if len(r.errs) > 0 {
		return nil, errors.Join(r.errs...)
	}
	return r.journalNode(), nil
}

func (r *reader) journalNode() *JournalNode {
	policy := HTTPPolicy(httpPolicy.read(r))
	j := &JournalNode{
		Release:                r.release,
		EditsDir:               editsDir.read(r),
		EditsDirByNameservice:  r.editsDirs(),
		Nameservices:           r.nameservices(),
		NoEditLogChannelFlush:  noEditLogChannelFlush.read(r),
		HandlerCount:           handlerCount.read(r),
		ImageTransferBandwidth: imageTransferBandwidth.read(r),
		ImageTransferTimeout:   imageTransferTimeout.read(r),
		Cache:                  r.editsCache(),
		Sync:                   r.sync(),
		Scrub:                  r.scrub(),
		RPC:                    r.rpcServer(),
		HTTPHosts:              readSetting(r, httpHosts),
		HTTPPolicy:             policy,
		HTTP:                   r.httpServer(),
		HTTPS:                  r.httpsServer(policy),
		HTTPSClient:            r.httpsClient(policy),
		Security:               r.security(),
		Log:                    r.log(),
		Monitoring:             r.monitoring(),
	}
	j.SharedEdits = r.sharedEdits(j.Nameservices)
	j.OtherDirs = r.otherDirs(j)
	j.Authorization = r.authorization()
	j.EditsDirPerm = editsDirPerm.read(r)
	r.checkDirs(j)
	r.warnUnsupported(j.RPC.Address.Port)
	return j
}
