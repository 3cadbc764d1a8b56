package keyring

import (
	"encoding/binary"
	"fmt"
	"strings"

	"warder/internal/format"
)

// magic is the start of a sealed keyring. The digit is the version.
const magic = "WDRKEYR1"

// Sizes, in bytes.
const (
	bodyKeyBoxSize = nonceSize + keySize + tagSize
	bodyHeadSize   = 2*keySize + 4 + 1
	dataKeySize    = 4 + 1 + keySize // one data key in the body
	maxBodyBox     = nonceSize + bodyHeadSize + MaxDataKeys*dataKeySize + tagSize
)

// encode returns the encoded header:
//
//	magic | cluster ID u8+text | epoch u64 | commitment 32 | count u8 | (recipient ID u8+text)…
func (h Header) encode() ([]byte, error) {
	if n := len(h.Recipients); n == 0 || n > MaxRecipients {
		return nil, fmt.Errorf("the keyring has %d recipients; want 1 to %d", n, MaxRecipients)
	}
	out, err := appendID([]byte(magic), h.ClusterID)
	if err != nil {
		return nil, fmt.Errorf("invalid cluster ID: %w", err)
	}
	out = binary.BigEndian.AppendUint64(out, h.Epoch)
	out = append(out, h.Commitment[:]...)
	out = append(out, byte(len(h.Recipients)))
	seen := make(map[string]bool, len(h.Recipients))
	for _, id := range h.Recipients {
		if seen[id] {
			return nil, fmt.Errorf("recipient %s occurs twice", id)
		}
		seen[id] = true
		if out, err = appendID(out, id); err != nil {
			return nil, fmt.Errorf("invalid recipient ID: %w", err)
		}
	}
	return out, nil
}

func appendID(out []byte, id string) ([]byte, error) {
	if len(id) == 0 || len(id) > MaxID {
		return nil, fmt.Errorf("the ID has %d bytes; want 1 to %d", len(id), MaxID)
	}
	return append(append(out, byte(len(id))), id...), nil
}

// reader reads fields from the front of rest. If a field is missing or invalid, reader sets bad, and all later fields are zero.
type reader struct {
	rest []byte
	bad  bool
}

func (r *reader) take(n int) []byte {
	if r.bad || n > len(r.rest) {
		r.bad = true
		return nil
	}
	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *reader) uint(size int) (v uint64) {
	for _, b := range r.take(size) {
		v = v<<8 | uint64(b)
	}
	return v
}

func (r *reader) id() string {
	n := int(r.uint(1))
	r.bad = r.bad || n == 0
	return string(r.take(n))
}

func (r *reader) key() (key [keySize]byte) {
	copy(key[:], r.take(keySize))
	return key
}

// sealedParts are the parts of a sealed keyring. The slices point into the parsed bytes.
type sealedParts struct {
	header      Header
	headerBytes []byte
	entries     []recipientEntry // one for each recipient, in the same order
	beforeBody  []byte           // everything before the body, which is the body's additional data
	body        []byte           // encrypted
}

func parseSealed(sealed []byte) (sealedParts, error) {
	if len(sealed) > MaxSealed {
		return sealedParts{}, fmt.Errorf("%w: the sealed keyring has %d bytes; at most %d are allowed", ErrDamaged, len(sealed), MaxSealed)
	}
	r := &reader{rest: sealed}
	found := string(r.take(len(magic)))
	if !strings.HasPrefix(found, magic[:len(magic)-1]) { // the last character is the version
		return sealedParts{}, fmt.Errorf("%w: not a sealed keyring", ErrDamaged)
	}
	if found != magic {
		return sealedParts{}, format.Unknown("the sealed keyring", found)
	}
	p := sealedParts{header: r.header()}
	p.headerBytes = sealed[:len(sealed)-len(r.rest)]
	for range p.header.Recipients {
		p.entries = append(p.entries, r.entry())
	}
	p.beforeBody, p.body = sealed[:len(sealed)-len(r.rest)], r.rest
	if r.bad || len(p.body) > maxBodyBox {
		return sealedParts{}, fmt.Errorf("%w: the sealed keyring is malformed", ErrDamaged)
	}
	return p, nil
}

func (r *reader) header() (h Header) {
	h.ClusterID = r.id()
	h.Epoch = r.uint(8)
	h.Commitment = r.key()
	count := int(r.uint(1))
	r.bad = r.bad || count == 0 || count > MaxRecipients
	seen := map[string]bool{}
	for i := 0; i < count && !r.bad; i++ {
		id := r.id()
		r.bad = r.bad || seen[id]
		seen[id] = true
		h.Recipients = append(h.Recipients, id)
	}
	return h
}

func (r *reader) entry() recipientEntry {
	size := int(r.uint(2))
	r.bad = r.bad || size > MaxWrapped
	return recipientEntry{wrapped: r.take(size), bodyKey: r.take(bodyKeyBoxSize)}
}

// encode returns the body of a sealed keyring, not encrypted:
//
//	blinding key 32 | lineage secret 32 | last ID u32 | count u8 | (ID u32, state u8, key 32)…, ascending by ID
func (c *keyringSecrets) encode() []byte {
	out := make([]byte, 0, bodyHeadSize+len(c.keys)*dataKeySize)
	out = append(append(out, c.blind.secret[:]...), c.lineage[:]...)
	out = binary.BigEndian.AppendUint32(out, c.lastID)
	out = append(out, byte(len(c.keys)))
	for _, key := range c.keys {
		out = binary.BigEndian.AppendUint32(out, key.ID)
		out = append(append(out, byte(key.State)), key.secret[:]...)
	}
	return out
}

// decodeBody is the inverse of encode. It copies the secrets, so that the caller can wipe the body.
func decodeBody(body []byte) (*keyringSecrets, error) {
	r := &reader{rest: body}
	blind, lineage := r.key(), r.key()
	c := &keyringSecrets{active: -1, blind: newBlinder(&blind), lineage: &lineage, lastID: uint32(r.uint(4))}
	count := int(r.uint(1))
	if r.bad || len(r.rest) != count*dataKeySize || count > MaxDataKeys {
		return nil, errInvalidBody("invalid size")
	}
	for range count {
		public := DataKey{ID: uint32(r.uint(4)), State: State(r.uint(1))}
		secret := r.key()
		if err := c.checkNextDataKey(public); err != nil {
			return nil, err
		}
		key, err := newDataKey(public, &secret)
		if err != nil {
			return nil, err
		}
		c.keys = append(c.keys, key)
	}
	if c.active < 0 || c.lastID < c.keys[len(c.keys)-1].ID {
		return nil, errInvalidBody("no data key is active, or the last ID is too low")
	}
	return c, nil
}

// checkNextDataKey checks the next data key of a body. If the key is active, checkNextDataKey sets c.active.
func (c *keyringSecrets) checkNextDataKey(key DataKey) error {
	n := len(c.keys)
	switch {
	case n == 0 && key.ID == 0, n > 0 && key.ID <= c.keys[n-1].ID:
		return errInvalidBody("the data keys are not sorted by ID")
	case key.State < Pending || key.State > Retired:
		return errInvalidBody("a data key has an unknown state")
	case key.State == Active && c.active >= 0:
		return errInvalidBody("two data keys are active")
	case key.State == Active:
		c.active = n
	}
	return nil
}

func errInvalidBody(reason string) error {
	return fmt.Errorf("%w: the content of the sealed keyring is invalid: %s", ErrDamaged, reason)
}
