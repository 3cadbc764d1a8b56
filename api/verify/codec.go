package verify

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"time"
)

// MaxRecord is the largest size of an encoded record in bytes. The limits of the fields keep every record below it.
const MaxRecord = 16 << 10

const (
	recordVersion = 1
	maxPolicies   = 32
	maxInputs     = 32
)

// alphabet is the set of characters that a field may contain.
type alphabet uint8

const (
	lower  alphabet = 1 << iota // [a-z0-9-]
	code                        // [a-z0-9._-]
	word                        // [A-Za-z0-9_-]
	dotted                      // [A-Za-z0-9._-]
	path                        // [A-Za-z0-9._/:#-]
	caller                      // [a-z0-9:/-]
	label                       // [a-z0-9_.]
	print                       // 0x20..0x7e
)

// alphabets maps each byte to the bit set of the alphabets that allow that byte.
var alphabets = func() (table [256]alphabet) {
	for c := range table {
		b := byte(c)
		small := b >= 'a' && b <= 'z' || b >= '0' && b <= '9'
		large := b >= 'A' && b <= 'Z'
		set := func(a alphabet, in bool) {
			if in {
				table[c] |= a
			}
		}
		set(lower, small || b == '-')
		set(code, small || b == '-' || b == '_' || b == '.')
		set(word, small || large || b == '-' || b == '_')
		set(dotted, small || large || b == '-' || b == '_' || b == '.')
		set(path, small || large || b == '-' || b == '_' || b == '.' || b == '/' || b == ':' || b == '#')
		set(caller, small || b == ':' || b == '/' || b == '-')
		set(label, small || b == '_' || b == '.')
		set(print, b >= 0x20 && b <= 0x7e)
	}
	return table
}()

// textField describes a text field: its name for error messages, its alphabet, and its shortest and longest length in bytes.
type textField struct {
	name     string
	allowed  alphabet
	min, max int
}

var (
	fieldRequestID = textField{"request id", word, 1, 64}
	fieldNode      = textField{"node", lower, 1, 63}
	fieldPrincipal = textField{"principal", caller, 0, 160}
	fieldAuthn     = textField{"authentication method", lower, 0, 32}
	fieldTokenID   = textField{"token id", word, 0, 64}
	fieldMethod    = textField{"method", path, 1, 128}
	fieldAction    = textField{"action", code, 0, 64}
	fieldType      = textField{"resource type", dotted, 0, 64}
	fieldNamespace = textField{"resource namespace", lower, 0, 63}
	fieldName      = textField{"resource name", dotted, 0, 64}
	fieldReason    = textField{"reason", dotted, 0, 64}
	fieldPolicy    = textField{"policy", path, 1, 200}
	fieldVerb      = textField{"broker request's method", word, 0, 16}
	fieldPath      = textField{"broker request's path", path, 0, 255}
	fieldInput     = textField{"input name", label, 1, 64}
	fieldText      = textField{"input text", print, 0, 128}
)

func fieldError(field, rule string) error { return fmt.Errorf("%w: %s: %s", ErrBadRecord, field, rule) }

func (f *textField) check(s string) error {
	if len(s) < f.min || len(s) > f.max {
		return fieldError(f.name, fmt.Sprintf("must have %d to %d bytes, but has %d", f.min, f.max, len(s)))
	}
	all := f.allowed
	for i := range len(s) {
		all &= alphabets[s[i]]
	}
	if all != f.allowed {
		return fieldError(f.name, "contains a character that is not allowed")
	}
	return nil
}

// AppendBinary appends the record's encoding to b. Equal records have equal encodings. If the record is invalid, AppendBinary
// returns b unchanged and [ErrBadRecord].
func (r *Record) AppendBinary(b []byte) ([]byte, error) {
	w := writer{b: b}
	w.writeUint8(recordVersion)
	w.writeTime(r.Time)
	w.writeText(&fieldRequestID, r.RequestID)
	w.writeText(&fieldNode, r.Node)
	w.writeText(&fieldPrincipal, r.Principal)
	w.writeText(&fieldAuthn, r.Authn)
	w.writeCertificateHash(&r.Certificate)
	w.writeText(&fieldTokenID, r.TokenID)
	w.writeText(&fieldMethod, r.Method)
	w.writeText(&fieldAction, r.Action)
	w.writeText(&fieldType, r.Resource.Type)
	w.writeText(&fieldNamespace, r.Resource.Namespace)
	w.writeText(&fieldName, r.Resource.Name)
	w.fail(checkDecision(r.Decision, r.Reason))
	w.writeUint8(uint8(r.Decision))
	w.writeText(&fieldReason, r.Reason)
	w.writePolicyIDs(r.Policies)
	w.writeUint64(r.PolicyRevision)
	w.writeInputs(r.Inputs)
	if !r.format0 || r.BrokerMethod != "" || r.BrokerPath != "" || r.Count != 0 { // a decoded record keeps its leaf hash
		w.writeText(&fieldVerb, r.BrokerMethod)
		w.writeText(&fieldPath, r.BrokerPath)
	}
	w.writeRemoteAddr(r.Remote)
	w.writeRefusalCount(r)
	if w.err != nil {
		return b, w.err
	}
	return w.b, nil
}

// MarshalBinary returns the record's encoding.
func (r *Record) MarshalBinary() ([]byte, error) { return r.AppendBinary(nil) }

func checkDecision(d Decision, reason string) error {
	if d != Allow && d != Deny {
		return fieldError("decision", "must be allow or deny")
	}
	if d == Deny && reason == "" {
		return fieldError("reason", "must not be empty if the decision is deny")
	}
	return nil
}

// writer encodes fields. It keeps the first error.
type writer struct {
	b   []byte
	err error
}

func (w *writer) fail(err error) {
	if w.err == nil {
		w.err = err
	}
}

func (w *writer) writeUint8(v uint8)   { w.b = append(w.b, v) }
func (w *writer) writeUint64(v uint64) { w.b = binary.BigEndian.AppendUint64(w.b, v) }

func (w *writer) writeText(f *textField, s string) {
	if err := f.check(s); err != nil {
		w.fail(err)
		return
	}
	w.b = append(append(w.b, uint8(len(s))), s...)
}

func (w *writer) writeTime(t time.Time) {
	w.fail(checkTimeRange(t.UTC()))
	w.writeUint64(uint64(t.UnixNano()))
}

func (w *writer) writeCertificateHash(h *CertificateHash) {
	if *h == (CertificateHash{}) {
		w.writeUint8(0)
		return
	}
	w.writeUint8(1)
	w.b = append(w.b, h[:]...)
}

func (w *writer) writePolicyIDs(ids []string) {
	if len(ids) > maxPolicies {
		w.fail(fieldError("policies", "must not be more than 32"))
		return
	}
	w.writeUint8(uint8(len(ids)))
	for i := range ids {
		if i > 0 && ids[i] <= ids[i-1] {
			w.fail(fieldError("policies", "must be sorted, without duplicates"))
		}
		w.writeText(&fieldPolicy, ids[i])
	}
}

func (w *writer) writeInputs(inputs []Input) {
	if len(inputs) > maxInputs {
		w.fail(fieldError("inputs", "must not be more than 32"))
		return
	}
	w.writeUint8(uint8(len(inputs)))
	for i := range inputs {
		if i > 0 && inputs[i].Name <= inputs[i-1].Name {
			w.fail(fieldError("inputs", "must be sorted by name, without duplicates"))
		}
		w.writeInput(&inputs[i])
	}
}

func (w *writer) writeInput(in *Input) {
	w.writeText(&fieldInput, in.Name)
	w.writeUint8(uint8(in.Kind))
	other := *in
	switch in.Kind {
	case Text:
		w.writeText(&fieldText, in.Text)
		other.Text = ""
	case Number:
		w.writeUint64(uint64(in.Number))
		other.Number = 0
	case Flag:
		var v uint8
		if in.Flag {
			v = 1
		}
		w.writeUint8(v)
		other.Flag = false
	default:
		w.fail(fieldError("input kind", "must be text, number or flag"))
	}
	if other.Text != "" || other.Number != 0 || other.Flag {
		w.fail(fieldError("input", "has a value that does not match its kind"))
	}
}

// writeRefusalCount encodes the number of combined refusals and the time of the first. It adds nothing for the record of a single
// request.
func (w *writer) writeRefusalCount(r *Record) {
	w.fail(checkCombinedRefusals(r))
	if r.Count > 0 {
		w.writeUint64(r.Count)
		w.writeTime(r.First)
	}
}

func checkCombinedRefusals(r *Record) error {
	if r.Count == 0 && !r.First.IsZero() {
		return fieldError("first", "is allowed only in a record that combines several refusals")
	}
	if r.Count > 0 && (r.Decision != Deny || r.Principal != "" || r.First.After(r.Time)) {
		return fieldError("count", "is allowed only for refusals of unknown callers, and the first time must not be after the last")
	}
	return nil
}

func (w *writer) writeRemoteAddr(a netip.AddrPort) {
	addr := a.Addr()
	switch {
	case a == netip.AddrPort{}:
		w.writeUint8(0)
	case !addr.IsValid() || addr.Zone() != "" || addr.Is4In6():
		w.fail(fieldError("remote", "must be an IPv4 or IPv6 address without a zone, not IPv4 mapped into IPv6"))
	default:
		w.writeUint8(uint8(addr.BitLen() / 8))
		w.b, _ = addr.AppendBinary(w.b) // never returns an error
		w.b = binary.BigEndian.AppendUint16(w.b, a.Port())
	}
}
