package hadoopconf

import (
	"errors"
	"io/fs"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/config/value"
)

// JournalNode is the configuration of a JournalNode. It does not change.
type JournalNode struct {
	Release compat.Release // gojn.compat.release

	// EditsDir is dfs.journalnode.edits.dir, and EditsDirByNameservice dfs.journalnode.edits.dir.<nameservice>. Only StartDir is
	// checked.
	EditsDir              string
	EditsDirByNameservice map[string]string
	// OtherDirs are where Java's node may have kept the journals instead. daemon.CheckEditsDirs looks there.
	OtherDirs []OtherDir
	// Nameservices is dfs.internal.nameservices if that names any, else dfs.nameservices.
	Nameservices []string
	// EditsDirPerm is the mode of a journal's current directory when it is formatted. It may hold fs.ModeSticky. If EditsDirPermSet
	// is false the umask decides.
	EditsDirPerm    fs.FileMode
	EditsDirPermSet bool
	// NoEditLogChannelFlush: segments are opened for synchronous writes instead of being flushed.
	NoEditLogChannelFlush bool

	HandlerCount int // RPC calls that run at the same time, at least 1

	ImageTransferBandwidth int64         // of each /getJournal answer, in bytes a second; 0: no limit
	ImageTransferTimeout   time.Duration // to connect and to read in a recovery's download; 0: none

	Cache       EditsCache
	Sync        Sync
	Scrub       Scrub
	SharedEdits SharedEdits

	RPC           RPCServer
	Security      Security
	Authorization Authorization

	HTTPHosts   Setting // the machines that may use the HTTP port
	HTTPPolicy  HTTPPolicy
	HTTP        HTTPServer
	HTTPS       HTTPSServer
	HTTPSClient HTTPSClient

	Log        Log
	Monitoring Monitoring
}

// SocketAddress is a host and a port.
type SocketAddress = value.SocketAddress

// Setting is a value and where it was set.
type Setting struct {
	Key, Value string
	Source     string // file:line, "from command line", or "" if it is a default of Hadoop's code
}

// ReadJournalNode reads the configuration of a JournalNode. The warnings include those of Load. The error joins a *KeyError for
// each value with which the node cannot start. Neither shows values that /conf hides.
func ReadJournalNode(c *Configuration) (*JournalNode, []Warning, error) {
	r := &reader{Configuration: c, warnings: c.Warnings()}
	j := r.journalNode()
	r.redact()
	if len(r.errs) > 0 {
		return nil, r.warnings, errors.Join(r.errs...)
	}
	return j, r.warnings, nil
}

// ReadClient is ReadJournalNode for a command that asks the nodes from any machine. What only a node needs, such as ssl-server.xml
// or the name of its keytab, may be missing or wrong there. An error in ssl-client.xml is left in HTTPSClient.Problem, because not every
// command uses HTTPS.
func ReadClient(c *Configuration) (*JournalNode, error) {
	r := &reader{Configuration: c}
	if HTTPPolicy(httpPolicy.read(r)).HTTPS() {
		httpsAddress.read(r)
		needClientAuth.read(r)
	}
	r.httpsClient(HTTPOnly) // With this policy, an error in ssl-client.xml is not fatal.
	r.sharedEdits(r.nameservices())
	r.httpServer()
	if r.kerberos() {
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
		HTTPHosts:              setting(r, httpHosts),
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
	if mode := editsDirPerm.read(r); mode != nil {
		j.EditsDirPerm, j.EditsDirPermSet = *mode, true
	}
	r.checkDirs(j)
	r.warnUnsupported(j.RPC.Address.Port)
	return j
}
