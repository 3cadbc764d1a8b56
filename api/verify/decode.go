package verify

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/crypto/cryptobyte"

	"warder/internal/format0"
)

// LeafTime returns the time of an encoded record in nanoseconds since 1970, without decoding the rest. It returns 0 if the
// encoding is too short.
func LeafTime(leaf []byte) int64 {
	if len(leaf) < 1+8 {
		return 0
	}
	return int64(binary.BigEndian.Uint64(leaf[1:]))
}

// UnmarshalBinary decodes a canonical encoding. It returns [ErrBadRecord] for everything that MarshalBinary would not write:
// a later version, a length or character outside the limits, a wrong order, or extra bytes at the end.
func (r *Record) UnmarshalBinary(data []byte) error {
	if len(data) > MaxRecord {
		return fieldError("record", "is longer than 16 KiB")
	}
	d := reader{b: data}
	if version := d.readUint8(); d.err == nil && version != recordVersion {
		return fieldError("record", fmt.Sprintf("unsupported version %d; use a newer warder", version))
	}
	read := Record{
		Time:        time.Unix(0, int64(d.readUint64())).UTC(),
		RequestID:   d.readText(&fieldRequestID),
		Node:        d.readText(&fieldNode),
		Principal:   d.readText(&fieldPrincipal),
		Authn:       d.readText(&fieldAuthn),
		Certificate: d.readCertificateHash(),
		TokenID:     d.readText(&fieldTokenID),
		Method:      d.readText(&fieldMethod),
		Action:      d.readText(&fieldAction),
		Resource: Resource{
			Type:      d.readText(&fieldType),
			Namespace: d.readText(&fieldNamespace),
			Name:      d.readText(&fieldName),
		},
		Decision:       Decision(d.readUint8()),
		Reason:         d.readText(&fieldReason),
		Policies:       d.readPolicyIDs(),
		PolicyRevision: d.readUint64(),
		Inputs:         d.readInputs(),
	}
	if read.format0 = format0.EndsAuditRecord(d.b); !read.format0 {
		read.BrokerMethod, read.BrokerPath = d.readText(&fieldVerb), d.readText(&fieldPath)
	}
	read.Remote = d.readRemoteAddr()
	if d.err == nil && len(d.b) > 0 {
		read.Count, read.First = d.readUint64(), time.Unix(0, int64(d.readUint64())).UTC()
		d.fail(checkTimeRange(read.First))
		if read.Count == 0 || len(d.b) > 0 {
			d.fail(fieldError("record", "has extra bytes at the end"))
		}
	}
	if d.err == nil {
		d.fail(checkTimeRange(read.Time))
		d.fail(checkDecision(read.Decision, read.Reason))
		d.fail(checkCombinedRefusals(&read))
	}
	if d.err != nil {
		return d.err
	}
	*r = read
	return nil
}

func checkTimeRange(t time.Time) error {
	if t.Year() < 1970 || t.Year() > 2261 {
		return fieldError("time", "must be between 1970 and 2261")
	}
	return nil
}

// reader decodes fields from the start of b. It keeps the first error, and returns zero values from then on.
type reader struct {
	b   cryptobyte.String
	err error
}

func (d *reader) fail(err error) {
	if d.err == nil {
		d.err = err
	}
}

// expect fails unless a read has succeeded.
func (d *reader) expect(ok bool) {
	if !ok {
		d.fail(fieldError("record", "is truncated"))
	}
}

func (d *reader) readUint8() (v uint8) {
	d.expect(d.err == nil && d.b.ReadUint8(&v))
	return v
}

func (d *reader) readUint64() (v uint64) {
	d.expect(d.err == nil && d.b.ReadUint64(&v))
	return v
}

func (d *reader) readText(f *textField) string {
	var text cryptobyte.String
	if d.expect(d.b.ReadUint8LengthPrefixed(&text)); d.err != nil {
		return ""
	}
	s := string(text)
	d.fail(f.check(s))
	return s
}

func (d *reader) readCertificateHash() (h CertificateHash) {
	switch d.readUint8() {
	case 0:
	case 1:
		d.expect(d.b.CopyBytes(h[:]))
		if d.err == nil && h == (CertificateHash{}) {
			d.fail(fieldError("certificate", "must be encoded as absent if it is zero"))
		}
	default:
		d.fail(fieldError("certificate", "must be encoded as present (1) or absent (0)"))
	}
	return h
}

func (d *reader) readPolicyIDs() []string {
	n := int(d.readUint8())
	if n > maxPolicies {
		d.fail(fieldError("policies", "must not be more than 32"))
	}
	var ids []string
	for i := 0; i < n && d.err == nil; i++ {
		ids = append(ids, d.readText(&fieldPolicy))
		if i > 0 && ids[i] <= ids[i-1] {
			d.fail(fieldError("policies", "must be sorted, without duplicates"))
		}
	}
	return ids
}

func (d *reader) readInputs() []Input {
	n := int(d.readUint8())
	if n > maxInputs {
		d.fail(fieldError("inputs", "must not be more than 32"))
	}
	var inputs []Input
	for i := 0; i < n && d.err == nil; i++ {
		inputs = append(inputs, d.readInput())
		if i > 0 && inputs[i].Name <= inputs[i-1].Name {
			d.fail(fieldError("inputs", "must be sorted by name, without duplicates"))
		}
	}
	return inputs
}

func (d *reader) readInput() Input {
	in := Input{Name: d.readText(&fieldInput), Kind: Kind(d.readUint8())}
	switch in.Kind {
	case Text:
		in.Text = d.readText(&fieldText)
	case Number:
		in.Number = int64(d.readUint64())
	case Flag:
		v := d.readUint8()
		if v > 1 {
			d.fail(fieldError("input flag", "must be 0 or 1"))
		}
		in.Flag = v == 1
	default:
		d.fail(fieldError("input kind", "must be text, number or flag"))
	}
	return in
}

func (d *reader) readRemoteAddr() netip.AddrPort {
	n := d.readUint8()
	if n == 0 {
		return netip.AddrPort{}
	}
	if n != 4 && n != 16 {
		d.fail(fieldError("remote", "must have 0, 4 or 16 bytes"))
		return netip.AddrPort{}
	}
	var ip []byte
	var port uint16
	d.expect(d.b.ReadBytes(&ip, int(n)) && d.b.ReadUint16(&port))
	addr, _ := netip.AddrFromSlice(ip)
	if d.err != nil {
		return netip.AddrPort{}
	}
	if addr.Is4In6() {
		d.fail(fieldError("remote", "is an IPv4 address mapped into IPv6"))
	}
	return netip.AddrPortFrom(addr, port)
}
