package pkcs11

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"golang.org/x/crypto/cryptobyte"

	"warder/hsm"
)

// Parent and child exchange frames over a socket pair. Integers are big-endian:
//
//	length u32 (of what follows) | id u32 | code u8 | field*      field = length u32 | bytes
//
// The code of a request is an operation, and that of an answer a status. An answer has the id of its request. Answers can arrive in
// any order.
const (
	frameHeader = 4 + 1
	maxFrame    = 64 << 10
	maxFields   = 16
)

// operation is a request of the parent to the child process.
type operation uint8

const (
	opOpen        operation = iota + 1 // see openRequest -> label, serial, hash, custody, detail, manufacturer, model
	opCheck                            // -> nothing
	opCreateRoot                       // label -> SPKI
	opFindRoot                         // fingerprint -> SPKI
	opDestroyRoot                      // fingerprint -> nothing
	opDecrypt                          // fingerprint, ciphertext -> plaintext
	opNodeKey                          // -> SPKI
	opSign                             // digest -> signature
	opCreateKEK                        // id -> nothing
	opHasKEK                           // id -> yes or no
	opTransport                        // -> SPKI
	opExportKEK                        // id, SPKI -> wrapped
	opImportKEK                        // id, wrapped -> nothing
	opGenerate                         // id, algorithm -> SPKI, blob
	opSignWrapped                      // id, algorithm, SPKI, blob, digest -> signature
	opTryRootKey                       // -> nothing
	opTryNodeKey                       // -> nothing
	opCreateToken                      // as opOpen, and in its place -> nothing
	opImportKey                        // id, algorithm, PKCS #8 -> SPKI, blob
	opSignSalted                       // as opSignWrapped, then the salt's length in decimal digits -> signature
	opForgetPIN                        // -> nothing
	opListKeys                         // -> JSON of []hsm.StoredKey
	opClaimRoot                        // fingerprint -> nothing
)

// requestFieldCount returns the number of fields in a request. known is false for an unknown operation.
func (op operation) requestFieldCount() (n int, known bool) {
	switch op {
	case opOpen, opCreateToken:
		return 10, true
	case opCheck, opNodeKey, opTransport, opTryRootKey, opTryNodeKey, opForgetPIN, opListKeys:
		return 0, true
	case opCreateRoot, opFindRoot, opClaimRoot, opDestroyRoot, opSign, opCreateKEK, opHasKEK:
		return 1, true
	case opDecrypt, opExportKEK, opImportKEK, opGenerate:
		return 2, true
	case opImportKey:
		return 3, true
	case opSignWrapped:
		return 5, true
	case opSignSalted:
		return 6, true
	}
	return 0, false
}

// isSlow reports whether the operation generates keys or starts the module. It then gets a longer time limit.
func (op operation) isSlow() bool {
	switch op {
	case opOpen, opCreateRoot, opNodeKey, opTransport, opCreateKEK, opGenerate, opTryRootKey, opTryNodeKey:
		return true
	}
	return false
}

// isRetryable reports whether the operation can safely be retried in a new child process.
func (op operation) isRetryable() bool {
	return op != opCreateRoot && op != opDestroyRoot && op != opCreateKEK
}

// replyStatus is the code of an answer: 0 for success, otherwise 1 + the error's index in errorsByStatus. New errors must be added at
// the end.
type replyStatus uint8

var errorsByStatus = []error{
	hsm.ErrKeyNotFound, hsm.ErrPINRefused, hsm.ErrPINLocked, hsm.ErrModuleMissing, hsm.ErrTokenMissing,
	hsm.ErrMechanism, hsm.ErrTokenFull, hsm.ErrTimeout, hsm.ErrUnavailable, hsm.ErrBadInput, hsm.ErrLockedOut, errLastAttempt,
}

func statusOf(err error) replyStatus {
	for i, sentinel := range slices.Backward(errorsByStatus) { // errLastAttempt wraps an earlier one
		if errors.Is(err, sentinel) {
			return replyStatus(i + 1)
		}
	}
	return statusOf(hsm.ErrUnavailable)
}

// err returns the error for a status. An unknown status means [hsm.ErrUnavailable].
func (s replyStatus) err() error {
	if int(s) <= len(errorsByStatus) {
		return errorsByStatus[s-1]
	}
	return hsm.ErrUnavailable
}

type frame struct {
	id     uint32
	code   uint8
	fields [][]byte
}

var errFrame = errors.New("malformed frame between daemon and module process")

func (f frame) encode() ([]byte, error) {
	size := frameHeader
	for _, field := range f.fields {
		size += 4 + len(field)
	}
	if size > maxFrame || len(f.fields) > maxFields {
		return nil, fmt.Errorf("%w: the request is too large", hsm.ErrBadInput)
	}
	buf := make([]byte, 0, 4+size)
	buf = binary.BigEndian.AppendUint32(buf, uint32(size)) //nolint:gosec // at most maxFrame
	buf = binary.BigEndian.AppendUint32(buf, f.id)
	buf = append(buf, f.code)
	for _, field := range f.fields {
		buf = binary.BigEndian.AppendUint32(buf, uint32(len(field))) //nolint:gosec // at most maxFrame
		buf = append(buf, field...)
	}
	return buf, nil
}

// readFrame reads one frame. The fields share one new buffer.
func readFrame(r io.Reader) (frame, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return frame{}, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < frameHeader || size > maxFrame {
		return frame{}, fmt.Errorf("%w: invalid frame length of %d bytes", errFrame, size)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return frame{}, fmt.Errorf("%w: the frame is truncated: %w", errFrame, err)
	}
	f := frame{id: binary.BigEndian.Uint32(body), code: body[4]}
	for rest := cryptobyte.String(body[frameHeader:]); !rest.Empty(); {
		var field []byte
		if len(f.fields) == maxFields || !rest.ReadUint32(&size) || !rest.ReadBytes(&field, int(size)) {
			return frame{}, errFrame
		}
		f.fields = append(f.fields, slices.Clip(field))
	}
	return f, nil
}
