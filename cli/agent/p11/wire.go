// Package p11 serves one signing key as a PKCS#11 token, over version 0 of p11-kit's RPC protocol. A tool loads p11-kit-client.so and needs
// nothing of Warder. A module written in Go would hang after the tool forks.
//
// Both sides first send one byte, their version. Then they exchange frames, whose integers are big-endian:
//
//	frame = serial u32 │ size of options u32 │ size of body u32 │ options │ body
//	body  = call u32 │ size u32, the types of the arguments as letters │ arguments
package p11

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"

	"golang.org/x/crypto/cryptobyte"
)

// maxFrame has room for an image that a tool passes to one C_Sign.
const maxFrame = 129 << 20

// Serve answers connections until ctx ends. It closes the listener.
func Serve(ctx context.Context, listener net.Listener, key Key) {
	var connections sync.WaitGroup
	defer connections.Wait()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		connections.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			_ = ServeConn(ctx, conn, key) // the tool reports a broken connection
		})
	}
}

// ServeConn answers the calls of one process, until the connection fails.
func ServeConn(ctx context.Context, conn io.ReadWriter, key Key) error {
	var header [12]byte
	if _, err := io.ReadFull(conn, header[:1]); err != nil {
		return err
	}
	t, response := newToken(key), []byte{0}
	for {
		if _, err := conn.Write(response); err != nil {
			return err
		}
		if _, err := io.ReadFull(conn, header[:]); err != nil {
			return err
		}
		options, size := binary.BigEndian.Uint32(header[4:]), binary.BigEndian.Uint32(header[8:])
		if options > maxFrame || size > maxFrame {
			return errors.New("the frame is too large")
		}
		var frame bytes.Buffer // grows only as the bytes arrive
		if _, err := io.CopyN(&frame, conn, int64(options+size)); err != nil {
			return err
		}
		body := t.answer(ctx, frame.Bytes()[options:])
		response = append(binary.BigEndian.AppendUint64(header[:4:4], uint64(len(body))), body...) // no options
	}
}

// request reads the arguments of a call. After a read has failed, broken is set and reads return zeros.
type request struct {
	cryptobyte.String
	broken bool
}

func (r *request) take(size int) (data []byte) {
	if !r.ReadBytes(&data, size) {
		r.broken = true
		return make([]byte, 8)
	}
	return data
}

func (r *request) byte() byte     { return r.take(1)[0] }
func (r *request) uint32() uint32 { return binary.BigEndian.Uint32(r.take(4)) }
func (r *request) ulong() uint64  { return binary.BigEndian.Uint64(r.take(8)) }

// sized reads bytes after their size. The largest size stands for a null pointer.
func (r *request) sized() []byte {
	if size := r.uint32(); size != 1<<32-1 {
		return r.take(int(min(size, maxFrame+1)))
	}
	return nil
}

// bytes reads an argument of the type "ay".
func (r *request) bytes() []byte {
	if r.byte() == 0 {
		r.uint32()
		return nil
	}
	return r.sized()
}

// response builds the results of a call.
type response struct{ cryptobyte.Builder }

func (w *response) ulongs(values ...uint64) {
	for _, value := range values {
		w.AddUint64(value)
	}
}

func (w *response) sized(data []byte) {
	w.AddUint32LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(data) })
}

// padded writes a text field of PKCS#11, which has a fixed size.
func (w *response) padded(text string, size int) { w.sized(fmt.Appendf(nil, "%-*s", size, text)) }

// list writes a result of the type "au". If the caller's buffer has no room, it writes only the count.
func (w *response) list(room uint32, values ...uint64) {
	if int64(room) < int64(len(values)) {
		w.AddUint8(0)
		w.AddUint32(uint32(len(values)))
		return
	}
	w.AddUint8(1)
	w.AddUint32(uint32(len(values)))
	w.ulongs(values...)
}
