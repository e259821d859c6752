package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"

	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// baselineKind identifies the side that runs the minimal server.
const baselineKind hadoop.Kind = "limit"

const (
	// minimalFileSize is the size of the minimal server's files. Writes wrap around at the end.
	minimalFileSize = 32 << 20
	// minimalFrameLimit is the size of the largest frame that the minimal server accepts.
	minimalFrameLimit = 1 << 20
	// minimalProcs is the lower bound for GOMAXPROCS. A goroutine keeps its scheduler slot for the first part of a
	// system call, so on a machine with few CPUs, connections would otherwise wait for each other's syncs.
	minimalProcs = 8
)

// minimalResponse is a frame that contains a successful RpcResponseHeaderProto and an empty result.
var minimalResponse = appendFrame(nil, wire.Message{}.Int(1, 0).Int(2, 0), nil)

// startMinimal starts the minimal server in a child process and returns its address. Inside the client's process, the
// server would avoid the wake-up costs that every real node pays. The child exits when the run ends or this process
// dies.
func (b *bench) startMinimal(dir string) (address string, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	cmd := exec.Command(self, "-minimal", dir)
	cmd.Stderr = os.Stderr
	in, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut, cmd.Start()); err != nil {
		return "", err
	}
	b.cleanups = append(b.cleanups, func() error { return errors.Join(in.Close(), cmd.Wait()) })
	_, err = fmt.Fscanln(out, &address)
	return address, err
}

// runMinimal is the main function of the minimal server's process. It prints its address and serves until standard
// input is closed.
func runMinimal(dir string) error {
	address, err := serveMinimal(dir)
	if err != nil {
		return err
	}
	fmt.Println(address)
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// serveMinimal starts a server that does the least work that any JournalNode must do: it writes each request to a
// preallocated file, syncs the file, and responds. It returns the server's address. The server runs until the process
// exits.
func serveMinimal(dir string) (string, error) {
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), minimalProcs))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				// The client sees an error as a closed connection.
				_ = errors.Join(serveFrames(conn, dir), conn.Close())
			}()
		}
	}()
	return l.Addr().String(), nil
}

// serveFrames serves one connection until it ends.
func serveFrames(conn net.Conn, dir string) error {
	in := bufio.NewReaderSize(conn, minimalFrameLimit)
	if err := skipGreeting(in); err != nil {
		return err
	}
	files := map[int]*minimalLog{} // keyed by the result of preallocChunkSize
	for {
		frame, err := peekFrame(in)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		piece := preallocChunkSize(len(frame))
		if files[piece] == nil {
			if files[piece], err = newMinimalLog(dir, piece); err != nil {
				return err
			}
			defer files[piece].Close()
		}
		if err := files[piece].write(frame); err != nil {
			return err
		}
		if _, err := conn.Write(minimalResponse); err != nil {
			return err
		}
		if _, err := in.Discard(len(frame)); err != nil {
			return err
		}
	}
}

// skipGreeting discards the preamble and the connection context, which need no response.
func skipGreeting(in *bufio.Reader) error {
	if _, err := in.Discard(len(preamble)); err != nil {
		return err
	}
	context, err := peekFrame(in)
	if err != nil {
		return err
	}
	_, err = in.Discard(len(context))
	return err
}

// preallocChunkSize returns the write size with which to preallocate a file for frames of the given size. The page
// cache keeps the file in units of that size. Small units make small writes faster to sync, and large units do the same
// for large writes.
func preallocChunkSize(frame int) int {
	if frame < 32<<10 {
		return 4 << 10
	}
	return 1 << 20
}

// A minimalLog is a preallocated file that is written as a circular buffer.
type minimalLog struct {
	*os.File
	at int64
}

// newMinimalLog creates a file in dir, fills it with padding in writes of the given size, and syncs it.
func newMinimalLog(dir string, piece int) (*minimalLog, error) {
	file, err := os.CreateTemp(dir, "minimal-")
	if err != nil {
		return nil, err
	}
	padding := bytes.Repeat([]byte{0xff}, piece)
	for range minimalFileSize / piece {
		if _, err := file.Write(padding); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return &minimalLog{File: file}, file.Sync()
}

func (m *minimalLog) write(frame []byte) error {
	if m.at+int64(len(frame)) > minimalFileSize {
		m.at = 0
	}
	if _, err := m.WriteAt(frame, m.at); err != nil {
		return err
	}
	m.at += int64(len(frame))
	return unix.Fdatasync(int(m.Fd()))
}
