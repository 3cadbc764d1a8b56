package p11_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"testing"

	"warder/cli/agent/p11"
	"warder/internal/signing"
)

// frame encodes a call. The arguments are integers of a fixed size, and bytes.
func frame(call uint32, arguments ...any) []byte {
	var body []byte
	for _, value := range append([]any{call, uint32(0)}, arguments...) {
		body, _ = binary.Append(body, binary.BigEndian, value)
	}
	return append(binary.BigEndian.AppendUint32(make([]byte, 8), uint32(len(body))), body...)
}

// FuzzServeConn checks that only whole digests reach the cluster. The end-to-end tests run real tools.
func FuzzServeConn(f *testing.F) {
	const one, ecdsa = uint64(1), uint32(0x1041)
	f.Add(slices.Concat([]byte{2}, frame(10, one, one), frame(26, one, uint32(1), uint32(0), uint8(1), uint32(8), uint64(3)), frame(27, one, uint32(4)),
		frame(24, one, one, uint32(1), uint32(0x181), uint32(99)), frame(42, one, ecdsa, one), frame(43, one, uint8(1), uint32(32), make([]byte, 32), uint32(64))))
	algorithm := signing.All()[0]
	private, err := algorithm.Generate()
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		key := p11.Key{Algorithm: algorithm, Public: private.Public(), Refused: func(error) {}, Sign: func(_ context.Context, digest []byte) ([]byte, error) {
			if len(digest) != 32 {
				t.Errorf("a digest has %d bytes", len(digest))
			}
			return nil, errors.New("refused")
		}}
		if p11.ServeConn(t.Context(), struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(input), io.Discard}, key) == nil {
			t.Error("the connection has ended without an error")
		}
	})
}
