package kv

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Status is the outcome of applying a batch.
type Status byte

// The statuses. After any status except StatusOK and StatusReplayed, nothing has changed. The numbers are sent between nodes,
// so they never change.
const (
	StatusOK        Status = 1 // all changes were made
	StatusConflict  Status = 2 // a precondition is false
	StatusLimit     Status = 3 // an Add would exceed its limit, or a watermark would not increase
	StatusMalformed Status = 4 // the entry is not a valid batch
	StatusReplayed  Status = 5 // the entry was applied earlier; its result is no longer known
	StatusStaleKey  Status = 6 // a value is encrypted with a data key below the floor (the minimum key ID)
)

var statusNames = map[Status]string{
	StatusOK: "ok", StatusConflict: "conflict", StatusLimit: "limit", StatusMalformed: "malformed", StatusReplayed: "replayed", StatusStaleKey: "stale key",
}

// String returns the status's name.
func (s Status) String() string {
	if name, ok := statusNames[s]; ok {
		return name
	}
	return fmt.Sprintf("status %d", byte(s))
}

// Result is the result of applying a batch. docs/develop/formats.md, "Result", describes the encoding.
type Result struct {
	Status   Status
	Revision uint64 // the batch's revision, if Status is StatusOK
	Failed   int    // the index of the If, Put or Add that caused StatusConflict or StatusLimit
}

const (
	resultVersion = 1
	resultSize    = 1 + 1 + 8 + 2
)

var errResult = errors.New("malformed result of a batch")

// Encode returns the result's bytes.
func (r Result) Encode() []byte {
	b := append(make([]byte, 0, resultSize), resultVersion, byte(r.Status))
	b = binary.BigEndian.AppendUint64(b, r.Revision)
	return binary.BigEndian.AppendUint16(b, uint16(r.Failed))
}

// DecodeResult is the inverse of [Result.Encode].
func DecodeResult(data []byte) (Result, error) {
	if len(data) != resultSize || data[0] != resultVersion {
		return Result{}, fmt.Errorf("%w: unsupported encoding (%d bytes)", errResult, len(data))
	}
	r := Result{Status: Status(data[1]), Revision: binary.BigEndian.Uint64(data[2:]), Failed: int(binary.BigEndian.Uint16(data[10:]))}
	if r.Status < StatusOK || r.Status > StatusStaleKey {
		return Result{}, fmt.Errorf("%w: unknown %v", errResult, r.Status)
	}
	return r, nil
}
