package logstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"warder/internal/durable"
	"warder/internal/format"
)

// ErrDamaged means that a file is missing, or that its content is not what was written. The error message names the file and the
// reason.
var ErrDamaged = errors.New("damaged")

// A sealed file is a small file with a checksum. Every change replaces the whole file:
//
//	"WRDF" | kind u8 | version u8 = 1 | zero u16 | payload length u32 | payload | SHA-256 of all before
const (
	sealedMagic  = "WRDF"
	sealedHeader = 12
	maxSealed    = 1 << 20

	kindMeta   = 1 // raft-wal's list of segments
	kindStable = 2 // term and vote
	// KindEligibility is the kind of the file in which package cluster records whether a node may take part in elections.
	KindEligibility = 3
	// KindErasure is the kind of the file in which a node records which entries it must erase, and which it has erased.
	KindErasure = 4
)

// damagedError returns an error that wraps ErrDamaged.
func damagedError(path, reason string, args ...any) error {
	return fmt.Errorf("%s: %s: %w", path, fmt.Sprintf(reason, args...), ErrDamaged)
}

// WriteChecksummed creates or replaces a sealed (checksummed) file, and returns when the change is on disk. The payload can have up to 1 MiB.
func WriteChecksummed(path string, kind byte, payload []byte) error {
	if len(payload) > maxSealed {
		return fmt.Errorf("write %s: the payload has %d bytes, and at most %d are allowed", path, len(payload), maxSealed)
	}
	data := make([]byte, sealedHeader, sealedHeader+len(payload)+sha256.Size)
	copy(data, sealedMagic)
	data[4], data[5] = kind, 1
	binary.BigEndian.PutUint32(data[8:], uint32(len(payload)))
	data = append(data, payload...)
	sum := sha256.Sum256(data)
	return durable.WriteFile(path, append(data, sum[:]...), 0o600)
}

// ReadChecksummed returns the payload of a sealed (checksummed) file. The error wraps fs.ErrNotExist if there is no file, and ErrDamaged if the file
// is damaged.
func ReadChecksummed(path string, kind byte) ([]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return decodeChecksummed(path, kind, data)
}

func decodeChecksummed(path string, kind byte, data []byte) ([]byte, error) {
	if len(data) < sealedHeader+sha256.Size || string(data[:4]) != sealedMagic {
		return nil, damagedError(path, "the file has an unknown format")
	}
	body, sum := data[:len(data)-sha256.Size], data[len(data)-sha256.Size:]
	if got := sha256.Sum256(body); !bytes.Equal(got[:], sum) {
		return nil, damagedError(path, "wrong checksum")
	}
	if body[5] != 1 {
		return nil, format.Unknown(path, body[5])
	}
	if body[4] != kind {
		return nil, damagedError(path, "the file has the kind %d, want %d", body[4], kind)
	}
	if int(binary.BigEndian.Uint32(body[8:])) != len(body)-sealedHeader {
		return nil, damagedError(path, "wrong length")
	}
	return body[sealedHeader:], nil
}
