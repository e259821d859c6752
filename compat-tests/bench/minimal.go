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
	"gojn/compat-tests/wire"
)

// limitKind is the side of the minimal server.
const limitKind hadoop.Kind = "limit"

const (
	// minimalFile is how much the minimal server writes before it begins its file again.
	minimalFile = 32 << 20
	// minimalFrame is the longest frame that it takes.
	minimalFrame = 1 << 20
	// minimalProcs is how many goroutines may be in a system call that has just begun; with as few as this machine has CPUs,
	// connections would wait for each other's syncs.
	minimalProcs = 8
)

// minimalAnswer is RpcResponseHeaderProto of a call that succeeded, and an empty result.
var minimalAnswer = appendFrame(nil, wire.Message{}.Int(1, 0).Int(2, 0), nil)

// startMinimal runs the minimal server as a process of its own: in the client's it would be spared the wake-ups that any node pays.
// It ends with the run, or when this process dies.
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
	b.ends = append(b.ends, func() error { return errors.Join(in.Close(), cmd.Wait()) })
	_, err = fmt.Fscanln(out, &address)
	return address, err
}

// runMinimal is that process: it prints its address and serves until its input ends.
func runMinimal(dir string) error {
	address, err := serveMinimal(dir)
	if err != nil {
		return err
	}
	fmt.Println(address)
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// serveMinimal starts, in this process, the least that a JournalNode can be. Whatever it is called for, it writes the frame
// into a file that is as long as it will be, syncs that, and answers. It returns its address, and serves as long as the
// process lives.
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
				// The client learns of an error from the connection's end.
				_ = errors.Join(serveFrames(conn, dir), conn.Close())
			}()
		}
	}()
	return l.Addr().String(), nil
}

// serveFrames serves one connection until it ends.
func serveFrames(conn net.Conn, dir string) error {
	in := bufio.NewReaderSize(conn, minimalFrame)
	if err := skipGreeting(in); err != nil {
		return err
	}
	files := map[int]*minimalLog{} // by their pieces
	for {
		frame, err := peekFrame(in)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		piece := pieceFor(len(frame))
		if files[piece] == nil {
			if files[piece], err = newMinimalLog(dir, piece); err != nil {
				return err
			}
			defer files[piece].Close()
		}
		if err := files[piece].write(frame); err != nil {
			return err
		}
		if _, err := conn.Write(minimalAnswer); err != nil {
			return err
		}
		if _, err := in.Discard(len(frame)); err != nil {
			return err
		}
	}
}

// skipGreeting reads the preamble and the connection context, which nothing answers.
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

// pieceFor is in what pieces the file for such frames is first written. The page cache keeps it in pages of that size: with
// small ones a small write is synced faster, with large ones a large write.
func pieceFor(frame int) int {
	if frame < 32<<10 {
		return 4 << 10
	}
	return 1 << 20
}

// minimalLog is a file that is written from its begin to its end, again and again.
type minimalLog struct {
	*os.File
	at int64
}

// newMinimalLog writes and syncs the whole file.
func newMinimalLog(dir string, piece int) (*minimalLog, error) {
	file, err := os.CreateTemp(dir, "minimal-")
	if err != nil {
		return nil, err
	}
	padding := bytes.Repeat([]byte{0xff}, piece)
	for range minimalFile / piece {
		if _, err := file.Write(padding); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return &minimalLog{File: file}, file.Sync()
}

func (m *minimalLog) write(frame []byte) error {
	if m.at+int64(len(frame)) > minimalFile {
		m.at = 0
	}
	if _, err := m.WriteAt(frame, m.at); err != nil {
		return err
	}
	m.at += int64(len(frame))
	return unix.Fdatasync(int(m.Fd()))
}
