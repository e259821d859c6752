package hdfsstore

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/colinmarc/hdfs/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/internal/admin"
)

const (
	nameNodeTimeout = time.Minute // limits each attempt of an RPC
	// connectTimeout limits each attempt of an RPC during the search for the active NameNode.
	connectTimeout = 20 * time.Second
	// connectStagger is how long connect waits for one NameNode before it also tries the next.
	connectStagger = 300 * time.Millisecond
)

// A session is an HDFS client for a single NameNode, together with its connections. It is discarded after a
// transient failure.
type session struct {
	*hdfs.Client
	Config
	*nameNodeClient
	cancel context.CancelFunc // closes all connections, which Client.Close does not do
	owner  *hdfs.FileStatus   // status of the target directory, or of its nearest existing ancestor

	pipelines      sync.Map      // maps a file name to the []dataNode of the block being written
	lostFiles      sync.Map      // the names of the files that have a missing or corrupt block
	blockPool      *atomic.Value // see Store.BlockPool
	dataNodeFailed atomic.Bool   // set once a connection to a DataNode has failed
}

// recoverAsError, when deferred, converts a panic into an error. The HDFS library can panic because it does not
// validate the lengths and optional fields in a response.
func recoverAsError(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the HDFS client has failed: %v", p)
	}
}

// errDenied indicates that a NameNode rejected the connection.
var errDenied = errors.New("access is denied")

// connect tries the NameNodes concurrently, and returns a session with the first that proves to be active.
func (p *Store) connect(ctx context.Context) (*session, error) {
	type result struct {
		*session
		err error
	}
	search, stop := context.WithCancel(ctx)
	defer stop()
	results := make(chan result)
	done := make(chan struct{})
	defer close(done)
	for i, n := range p.NameNodes {
		go func() {
			client := &nameNodeClient{
				user:         p.Caller,
				nameNode:     n,
				initialDelay: p.initialDelay,
				backoffs:     &p.backoffs[i],
				timeout:      connectTimeout,
			}
			s := &session{Config: p.Config, nameNodeClient: client, blockPool: &p.blockPool}
			s.ctx, s.cancel = context.WithCancel(ctx)
			detach := context.AfterFunc(search, s.cancel)
			err := admin.Sleep(search, time.Duration(i)*connectStagger)
			if err == nil {
				err = s.open()
			}
			if remote, ok := errors.AsType[*hadooprpc.RemoteError](err); ok {
				message := firstLine(remote.Message)
				busy := shouldBackOff("", err)
				switch {
				case !busy && isNotActiveError(remote):
					err = noActiveError{errors.New(message)}
				case !busy && remote.Fatal:
					err = fmt.Errorf("%w: %s", errDenied, message)
				default:
					err = errors.New(message)
				}
			}
			if !detach() {
				err = errors.New("no response")
			}
			if err != nil {
				s.close()
				s = nil
				err = fmt.Errorf("NameNode %s: %w", n.Address, err)
			}
			select {
			case results <- result{s, err}:
			case <-done:
				s.close()
			}
		}()
	}
	var failures []string
	denied := 0
	standby := false
	for range p.NameNodes {
		r := <-results
		if errors.Is(r.err, errDenied) {
			denied++
		}
		// A not-exist error, as for a missing Kerberos ticket cache, must not be returned as it is, because callers
		// would mistake it for a missing backup entry. Only its text is kept, in failures.
		tryOthers := isTransient(r.err) || errors.Is(r.err, fs.ErrNotExist) || errors.Is(r.err, errDenied)
		if !tryOthers || denied == len(p.NameNodes) {
			return r.session, r.err
		}
		failures = append(failures, r.err.Error())
		standby = standby || errors.As(r.err, &noActiveError{})
	}
	err := errors.New(strings.Join(failures, "; "))
	if standby {
		err = noActiveError{err}
	}
	return nil, err
}

// A noActiveError indicates that a standby NameNode was found but no active one, so a failover may be in progress.
type noActiveError struct{ error }

func isNotActiveError(e *hadooprpc.RemoteError) bool {
	return strings.HasSuffix(e.Class, ".StandbyException") || strings.HasSuffix(e.Class, ".ObserverRetryOnActiveException")
}

func (s *session) open() (err error) {
	defer recoverAsError(&err)
	// Check that the NameNode is active. An observer may serve stale reads, but it rejects renewLease. Other
	// exceptions, such as for safe mode, come from an active NameNode.
	_, err = s.call("renewLease", appendField(nil, 1, "journalnode"))
	if err != nil {
		remote, ok := errors.AsType[*hadooprpc.RemoteError](err)
		if !ok || remote.Fatal || isNotActiveError(remote) || shouldBackOff("renewLease", err) {
			return err
		}
	}
	response, err := s.call("getServerDefaults", nil)
	if err != nil {
		return err
	}
	defaults := protoField(response, 1)
	keyProviderURI := string(protoField(defaults, 9))
	encryptDataTransfer := protoVarint(defaults, 6) != 0
	s.keyProvider = cmp.Or(keyProviderURI, s.keyProvider) // the NameNode's setting takes precedence
	conn := &relayConn{Conn: s.socket, session: s}
	o := hdfs.ClientOptions{
		Addresses:           []string{s.nameNode.Address},
		User:                s.Caller.User,
		UseDatanodeHostname: s.byHostname,
		NamenodeDialFunc:    func(context.Context, string, string) (net.Conn, error) { return conn, conn.err },
		DatanodeDialFunc:    func(_ context.Context, _, address string) (net.Conn, error) { return s.dialDataNode(address) },
	}
	// Choose the protection as SaslDataTransferClient.send does. The HDFS library expects the weakest acceptable level,
	// and the level names happen to sort from weakest to strongest.
	if encryptDataTransfer {
		o.DataTransferProtection = "privacy"
	} else if s.secure && len(s.protection) > 0 {
		o.DataTransferProtection = slices.Min(s.protection)
		o.SkipSaslForPrivilegedDatanodePorts = true
	}
	if s.Client, err = hdfs.NewClient(o); err != nil {
		return err
	}
	if err := s.findOwner(s.Root); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timeout = nameNodeTimeout
	return nil
}

// findOwner records the owner of dir, or of its nearest existing ancestor. It returns a refusal if that directory is in
// an unsupported encryption zone.
func (s *session) findOwner(dir string) error {
	info, err := s.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) && dir != "/" {
		return s.findOwner(path.Dir(dir))
	}
	if err != nil {
		return err
	}
	s.owner, _ = info.Sys().(*hdfs.FileStatus)
	// The error can be ignored, because cipherOf repeats the check for each file.
	response, _ := s.call("getEZForPath", appendField(nil, 1, dir))
	if zone := protoField(response, 1); zone != nil {
		_, err = s.keyServers(protoVarint(zone, 3))
	}
	return err
}

func (s *session) close() {
	if s == nil {
		return
	}
	s.cancel()
	if s.Client != nil {
		_ = s.Close()
	}
}

// forward sends an RPC of the HDFS library to the NameNode. It adds request fields that the library omits, and hides
// response fields that the library would mishandle.
func (s *session) forward(method string, request []byte) ([]byte, error) {
	switch method {
	case "addBlock":
		return s.addBlock(request)
	case "create":
		const createFlag = 4         // field number in CreateRequestProto
		const shouldReplicate = 0x80 // replicate even in an erasure-coded directory
		flags := protoVarint(request, createFlag) | shouldReplicate
		request = protowire.AppendTag(slices.Clone(request), createFlag, protowire.VarintType)
		request = protowire.AppendVarint(request, flags)
	}
	response, err := s.call(method, request)
	switch first := protoField(response, 1); {
	case first == nil:
	case method == "create" || method == "getFileInfo":
		response = appendField(nil, 1, string(withoutField(first, fileEncryptionInfo)))
	case method == "getBlockLocations":
		s.inspectBlocks(string(protoField(request, 1)), first)
		// Clear underConstruction, so that a file left open by a killed backup is treated as truncated.
		response = appendField(response, 1, "\x18\x00")
	}
	return response, err
}

// inspectBlocks records a file's block pool, and whether the NameNode knows an intact replica of each block in the LocatedBlocksProto.
func (s *session) inspectBlocks(name string, locatedBlocks []byte) {
	const blocks, extendedBlock, locs, corrupt = 2, 1, 3, 4 // field numbers
	s.lostFiles.Delete(name)
	eachField(locatedBlocks, func(n protowire.Number, _, block []byte) {
		if n != blocks {
			return
		}
		s.blockPool.Store(string(protoField(protoField(block, extendedBlock), 1)))
		if protoField(block, locs) == nil || protoVarint(block, corrupt) != 0 {
			s.lostFiles.Store(name, true)
		}
	})
}

// A relayConn stands in for the HDFS library's connection to a NameNode, and forwards the library's calls to gojn's RPC
// client. The library's own client would guess the NameNode's principal from its address, and would neither sign nor
// encrypt requests. The library sets no deadlines; nameNodeClient applies its own timeouts.
type relayConn struct {
	net.Conn
	session  *session
	response bytes.Buffer
	err      error
}

// Write performs the RPC in p and buffers the response for Read. The HDFS library passes each call in a single Write: a
// length, two headers and the request.
func (r *relayConn) Write(p []byte) (int, error) {
	if bytes.HasPrefix(p, []byte("hrpc")) {
		return len(p), nil // ignore the connection handshake
	}
	rest := p[min(4, len(p)):]
	var parts [3][]byte
	for i := range parts {
		var n int
		parts[i], n = protowire.ConsumeBytes(rest)
		if n < 0 {
			return 0, protowire.ParseError(n)
		}
		rest = rest[n:]
	}
	id := uint32(protowire.DecodeZigZag(protoVarint(parts[0], 3)))
	header := &rpcpb.RpcResponseHeaderProto{CallId: &id, Status: rpcpb.RpcResponseHeaderProto_SUCCESS.Enum()}
	method := string(protoField(parts[1], 1))
	result, err := r.session.forward(method, parts[2])
	if remote, ok := errors.AsType[*hadooprpc.RemoteError](err); ok && isNotActiveError(remote) {
		err = errors.New(firstLine(remote.Message))
	} else if ok {
		header.Status = rpcpb.RpcResponseHeaderProto_ERROR.Enum()
		header.ExceptionClassName = &remote.Class
		header.ErrorMsg = &remote.Message
		err = nil
	}
	head, _ := proto.Marshal(header) // cannot fail: all required fields are set
	response := protowire.AppendBytes(protowire.AppendBytes(nil, head), result)
	r.response.Write(binary.BigEndian.AppendUint32(nil, uint32(len(response))))
	r.response.Write(response)
	r.err = err
	return len(p), nil
}

func (r *relayConn) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	return r.response.Read(p)
}

// The HDFS library does not export its protobuf types, so the following functions operate on encoded messages. They
// stop at the first malformed field.

func eachField(message []byte, visit func(n protowire.Number, whole, value []byte)) {
	for {
		n, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return
		}
		value := message[protowire.SizeTag(n):size]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		visit(n, message[:size], value)
		message = message[size:]
	}
}

func protoField(message []byte, wanted protowire.Number) (last []byte) {
	eachField(message, func(n protowire.Number, _, value []byte) {
		if n == wanted {
			last = value
		}
	})
	return last
}

func protoVarint(message []byte, n protowire.Number) uint64 {
	value, _ := protowire.ConsumeVarint(protoField(message, n))
	return value
}

func withoutField(message []byte, unwanted protowire.Number) (rest []byte) {
	eachField(message, func(n protowire.Number, whole, _ []byte) {
		if n != unwanted {
			rest = append(rest, whole...)
		}
	})
	return rest
}

func appendField(message []byte, n protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(message, n, protowire.BytesType), value)
}
