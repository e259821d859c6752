package hadooprpc

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc/rpcpb"
)

// responseHeader holds the values to encode in an RpcResponseHeaderProto.
type responseHeader struct {
	callID     int32
	retryCount int32
	clientID   []byte
	err        *Error // nil if the call succeeded
}

// appendHeader appends the encoded header to b, in field number order and with minimal varints. The encoding must be
// canonical because a Hadoop 2.x client checks the frame length against the size that it computes from the parsed
// header.
func (r *responseHeader) appendHeader(b []byte) []byte {
	varint := func(num protowire.Number, v uint64) {
		b = protowire.AppendTag(b, num, protowire.VarintType)
		b = protowire.AppendVarint(b, v)
	}
	text := func(num protowire.Number, s string) {
		b = protowire.AppendTag(b, num, protowire.BytesType)
		b = protowire.AppendString(b, s)
	}
	status := rpcpb.RpcResponseHeaderProto_SUCCESS
	if r.err != nil {
		status = rpcpb.RpcResponseHeaderProto_ERROR
		if r.err.Fatal {
			status = rpcpb.RpcResponseHeaderProto_FATAL
		}
	}
	varint(1, uint64(uint32(r.callID)))
	varint(2, uint64(status))
	varint(3, ipcVersion)
	if r.err != nil {
		text(4, r.err.Class)
		text(5, r.err.Message)
		varint(6, uint64(r.err.Code))
	}
	b = protowire.AppendTag(b, 7, protowire.BytesType)
	b = protowire.AppendBytes(b, r.clientID)
	varint(8, protowire.EncodeZigZag(int64(r.retryCount)))
	return b
}

var errResponseTooLong = errors.New("response longer than 2 GiB")

// encode builds a response frame in a buffer from getBuffer. The result argument is ignored if r.err is set. The Parts
// of a ZeroCopyResponse are not copied; the caller must send them after the buffer.
func (r *responseHeader) encode(result proto.Message) (*[]byte, error) {
	scratch := [256]byte{}
	header := r.appendHeader(scratch[:0])
	size := protowire.SizeBytes(len(header))
	var resultSize, partsSize int
	zeroCopy, _ := result.(*ZeroCopyResponse)
	if r.err == nil {
		if zeroCopy != nil {
			resultSize = zeroCopy.encodedSize()
			partsSize = zeroCopy.partsSize()
		} else {
			resultSize = proto.Size(result)
		}
		size += protowire.SizeBytes(resultSize)
	}
	if size > math.MaxInt32 {
		return nil, errResponseTooLong
	}
	buf := getBuffer(4 + size - partsSize)
	b := binary.BigEndian.AppendUint32(*buf, uint32(size))
	b = protowire.AppendBytes(b, header)
	if r.err == nil {
		b = protowire.AppendVarint(b, uint64(resultSize))
		var err error
		if zeroCopy != nil {
			b, err = zeroCopy.appendHead(b)
		} else {
			b, err = proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(b, result)
		}
		if err != nil {
			putBuffer(buf)
			return nil, err
		}
	}
	*buf = b
	return buf, nil
}

// A ZeroCopyResponse is a result whose final bytes field is written to the socket directly from the caller's buffers,
// unless a SASL security layer has to wrap it. The client receives an ordinary Message with that field set.
type ZeroCopyResponse struct {
	proto.Message // all fields except the final bytes field
	// Field is the number of the bytes field. It must be higher than the number of any field that is set in Message, so
	// that the fields are sent in numerical order, as in Java.
	Field protowire.Number
	// Parts, concatenated, is the field's value. The caller must never modify or reuse these buffers.
	Parts [][]byte
	// Holds is the number of bytes that Parts keeps from being garbage collected, if that exceeds their total length.
	// It counts against Config.AnswerMemory until the response has been written.
	Holds int64
}

// partsSize returns the total length of t.Parts.
func (t *ZeroCopyResponse) partsSize() int {
	n := 0
	for _, p := range t.Parts {
		n += len(p)
	}
	return n
}

// encodedSize returns the length of the encoded message, including t.Parts.
func (t *ZeroCopyResponse) encodedSize() int {
	return proto.Size(t.Message) + protowire.SizeTag(t.Field) + protowire.SizeBytes(t.partsSize())
}

// appendHead appends to b the portion of the encoded message that precedes t.Parts.
func (t *ZeroCopyResponse) appendHead(b []byte) ([]byte, error) {
	b, err := proto.MarshalOptions{}.MarshalAppend(b, t.Message)
	if err != nil {
		return nil, err
	}
	b = protowire.AppendTag(b, t.Field, protowire.BytesType)
	return protowire.AppendVarint(b, uint64(t.partsSize())), nil
}

// errBadResponse is wrapped by the errors that the client returns for responses that violate the protocol.
var errBadResponse = errors.New("bad RPC response")

// readResponse reads one frame of at most limit bytes. A negative limit means no limit. The buffer grows as data
// arrives, so a bogus length cannot cause a large allocation.
func readResponse(r *bufio.Reader, limit int) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	n := int32(binary.BigEndian.Uint32(length[:]))
	if n <= 0 {
		return nil, fmt.Errorf("%w: length %d", errBadResponse, n)
	}
	if limit >= 0 && int(n) > limit {
		return nil, fmt.Errorf("%w: length %d exceeds the maximum of %d", errBadResponse, n, limit)
	}
	var b bytes.Buffer
	b.Grow(min(int(n), readBufferSize))
	if _, err := io.CopyN(&b, r, int64(n)); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, err
	}
	return b.Bytes(), nil
}

// splitResponse splits a frame into its header and result. Like Java's ipc.Client.Connection.receiveRpcResponse, it
// requires exactly one delimited result after a success header, and nothing after an error header.
func splitResponse(frame []byte) (h *rpcpb.RpcResponseHeaderProto, result []byte, err error) {
	msg, rest, err := splitDelimited(frame)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: header: %w", errBadResponse, err)
	}
	h = &rpcpb.RpcResponseHeaderProto{}
	if err := unmarshal(msg, h); err != nil {
		return nil, nil, fmt.Errorf("%w: header: %w", errBadResponse, err)
	}
	if h.GetStatus() == rpcpb.RpcResponseHeaderProto_SUCCESS {
		if result, rest, err = splitDelimited(rest); err != nil {
			return nil, nil, fmt.Errorf("%w: result: %w", errBadResponse, err)
		}
	}
	if len(rest) > 0 {
		return nil, nil, fmt.Errorf("%w: %d bytes too long", errBadResponse, len(rest))
	}
	return h, result, nil
}

func remoteError(h *rpcpb.RpcResponseHeaderProto) *RemoteError {
	e := &RemoteError{
		Class: "ServerDidNotSetExceptionClassName", Message: "ServerDidNotSetErrorMsg",
		Fatal: h.GetStatus() == rpcpb.RpcResponseHeaderProto_FATAL, Code: CodeFatalUnknown,
	}
	if h.ExceptionClassName != nil {
		e.Class = h.GetExceptionClassName()
	}
	if h.ErrorMsg != nil {
		e.Message = h.GetErrorMsg()
	}
	if h.ErrorDetail != nil {
		e.Code = ErrorCode(h.GetErrorDetail())
	}
	return e
}
