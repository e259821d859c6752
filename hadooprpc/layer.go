package hadooprpc

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/hadooprpc/rpcpb"
)

// A Layer is a SASL security layer. After the negotiation, it protects all frames in both directions. Wrap is called in
// the order in which messages are sent, and Unwrap in the order in which they are received. Wrap and Unwrap may run
// concurrently with each other.
type Layer interface {
	Wrap(message []byte) []byte
	// Unwrap returns the message contained in token. The result may alias token.
	Unwrap(token []byte) ([]byte, error)
}

// A LayeredSession is a Session that can negotiate integrity or privacy protection.
type LayeredSession interface {
	Session
	// Layer returns the negotiated security layer, or nil if frames are sent unprotected. It is valid once Step has
	// reported done.
	Layer() Layer
}

// layerOverhead is the number of bytes by which SASL wrapping may make a packet exceed MaxFrame.
const layerOverhead = 1 << 10

// startLayer enables the negotiated security layer, if any. The final response of the negotiation must already have
// been sent, since it is not wrapped.
func (c *conn) startLayer() {
	s, ok := c.sasl.session.(LayeredSession)
	if !ok {
		return
	}
	layer := s.Layer()
	if layer == nil {
		return
	}
	c.unwrapper = &unwrapper{conn: c, packets: bufio.NewReaderSize(c.in, readBufferSize), layer: layer}
	c.in = bufio.NewReaderSize(c.unwrapper, readBufferSize)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.layer = layer
}

// An unwrapper reads SASL packets and yields the stream of frames that they contain (Java's
// Server.Connection.unwrapPacketAndProcessRpcs). Frame and packet boundaries need not coincide: for a frame above 64
// KiB, a Hadoop 2.7 client sends the length prefix in a separate packet.
type unwrapper struct {
	*conn
	packets *bufio.Reader
	layer   Layer
	packet  frame
	// frameMemory is the reservation for the frames that are copied out of packet. It is acquired together with the
	// packet's own memory, because waiting for one reservation while holding another could deadlock.
	frameMemory lease
	plain       []byte // unwrapped bytes not yet read; may alias packet
	packetStart int64  // when the packet's first byte arrived, according to Server.clock
}

func (u *unwrapper) Read(p []byte) (int, error) {
	for len(u.plain) == 0 {
		u.release()
		size, err := u.awaitFrame(u.packets, u.srv.cfg.MaxFrame+layerOverhead)
		if err != nil {
			return 0, err
		}
		u.packetStart = u.lastRead.Load()
		if u.packet, err = u.readFrame(u.packets, size, 2); err != nil {
			return 0, err
		}
		u.frameMemory = u.packet.lease.split(len(*u.packet.buf))
		token, err := parseWrapToken(*u.packet.buf)
		if err == nil {
			u.plain, err = u.layer.Unwrap(token)
		}
		if err != nil {
			u.plain = nil
			return 0, fmt.Errorf("closed: %w", err)
		}
	}
	n := copy(p, u.plain)
	u.plain = u.plain[n:]
	if len(u.plain) == 0 {
		u.release()
	}
	return n, nil
}

func (u *unwrapper) release() {
	u.packet.release()
	u.frameMemory.release()
	u.packet = frame{}
	u.frameMemory = lease{}
}

var errNotWrapped = errors.New("the client sent a request without the negotiated SASL protection")

// Field numbers of RpcSaslProto.
const (
	saslStateField protowire.Number = 2
	saslTokenField protowire.Number = 3
)

// parseWrapToken returns the token of a SASL WRAP packet without copying it.
func parseWrapToken(frame []byte) ([]byte, error) {
	h, payload, headerErr := parseRequestHeader(frame)
	if headerErr != nil {
		return nil, headerErr
	}
	message, _, err := splitDelimited(payload)
	if err != nil || h.callID != callIDSasl {
		return nil, errNotWrapped
	}
	var token []byte
	wrap := false
	for len(message) > 0 {
		field, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return nil, errTruncated
		}
		size := protowire.ConsumeFieldValue(field, kind, message[n:])
		if size < 0 {
			return nil, errTruncated
		}
		value := message[n : n+size]
		switch {
		case field == saslStateField && kind == protowire.VarintType:
			state, _ := protowire.ConsumeVarint(value)
			wrap = state == uint64(rpcpb.RpcSaslProto_WRAP)
		case field == saslTokenField && kind == protowire.BytesType:
			token, _ = protowire.ConsumeBytes(value)
		}
		message = message[n+size:]
	}
	if !wrap || token == nil {
		return nil, errNotWrapped
	}
	return token, nil
}

// packetHeader is the encoded header of every outgoing SASL packet. As in Java, it contains only the call ID and the
// status.
var packetHeader = func() []byte {
	sasl := callIDSasl
	b := protowire.AppendTag(nil, 1, protowire.VarintType)
	b = protowire.AppendVarint(b, uint64(uint32(sasl)))
	b = protowire.AppendTag(b, 2, protowire.VarintType)
	return protowire.AppendVarint(b, uint64(rpcpb.RpcResponseHeaderProto_SUCCESS))
}()

// wrap returns the response as a SASL WRAP packet protected by layer.
func (a encodedResponse) wrap(layer Layer) []byte {
	message := *a.buf
	if len(a.tail) > 0 {
		message = slices.Concat(append([][]byte{message}, a.tail...)...)
	}
	token := layer.Wrap(message)
	body := protowire.SizeTag(saslStateField) + 1 + protowire.SizeTag(saslTokenField) + protowire.SizeBytes(len(token))
	size := protowire.SizeBytes(len(packetHeader)) + protowire.SizeBytes(body)
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 4+size), uint32(size))
	b = protowire.AppendBytes(b, packetHeader)
	b = protowire.AppendVarint(b, uint64(body))
	b = protowire.AppendTag(b, saslStateField, protowire.VarintType)
	b = protowire.AppendVarint(b, uint64(rpcpb.RpcSaslProto_WRAP))
	b = protowire.AppendTag(b, saslTokenField, protowire.BytesType)
	return protowire.AppendBytes(b, token)
}
