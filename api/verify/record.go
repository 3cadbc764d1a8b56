package verify

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Decision says whether a request was allowed.
type Decision uint8

// The decisions. The zero value is invalid.
const (
	Allow Decision = 1
	Deny  Decision = 2
)

// String returns "allow" or "deny".
func (d Decision) String() string {
	switch d {
	case Allow:
		return "allow"
	case Deny:
		return "deny"
	}
	return fmt.Sprintf("decision(%d)", uint8(d))
}

// MarshalText returns the same text as String.
func (d Decision) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText parses "allow" or "deny".
func (d *Decision) UnmarshalText(text []byte) error {
	switch string(text) {
	case "allow":
		*d = Allow
	case "deny":
		*d = Deny
	default:
		return errors.New("a decision must be allow or deny")
	}
	return nil
}

// CertificateHash is the SHA-256 of the caller's DER-encoded certificate (x5t#S256 in RFC 8705, section 3.1). It is zero if the
// caller presented no certificate.
type CertificateHash [32]byte

// MarshalText returns lower-case hexadecimal digits, or nothing for the zero hash.
func (h CertificateHash) MarshalText() ([]byte, error) {
	if h == (CertificateHash{}) {
		return nil, nil
	}
	return hex.AppendEncode(nil, h[:]), nil
}

// UnmarshalText parses what MarshalText returns.
func (h *CertificateHash) UnmarshalText(text []byte) error {
	*h = CertificateHash{}
	if len(text) == 0 {
		return nil
	}
	if len(text) != hex.EncodedLen(len(h)) {
		return errors.New("a certificate hash must have 64 hexadecimal digits")
	}
	_, err := hex.Decode(h[:], text)
	return err
}

// Resource identifies the object that a request acts on.
type Resource struct {
	Type      string `json:"type,omitempty"`      // as in policies, such as "credential"; ≤ 64 bytes of [A-Za-z0-9._-]
	Namespace string `json:"namespace,omitempty"` // ≤ 63 bytes of [a-z0-9-]
	Name      string `json:"name,omitempty"`      // ≤ 64 bytes of [A-Za-z0-9._-]
}

// Record describes one decision. To keep secrets out of the log, it has fields for identifiers, hashes, numbers and the
// attributes that policies use, but none for headers, bodies, results or messages. Every text has a maximum length and a set of
// allowed characters, which are checked when a record is encoded and decoded.
type Record struct {
	Time           time.Time       `json:"time"`                  // UTC, to the nanosecond, 1970 to 2262
	RequestID      string          `json:"request_id"`            // 1..64 bytes of [A-Za-z0-9_-]
	Node           string          `json:"node"`                  // the node that made the decision: 1..63 bytes of [a-z0-9-]
	Principal      string          `json:"principal,omitempty"`   // "kind:namespace/name", empty if the caller is unknown; ≤ 160 bytes of [a-z0-9:/-]
	Authn          string          `json:"authn,omitempty"`       // how the caller was authenticated: "mtls", "token" or "unix"; ≤ 32 bytes of [a-z0-9-]
	Certificate    CertificateHash `json:"certificate,omitempty"` // hash of the caller's certificate
	TokenID        string          `json:"token_id,omitempty"`    // the token's jti, ≤ 64 bytes of [A-Za-z0-9_-]
	Method         string          `json:"method"`                // the RPC, such as "warder.v1.CredentialService/Sign": 1..128 bytes of [A-Za-z0-9._/:-]
	Action         string          `json:"action,omitempty"`      // such as "credential.sign"; ≤ 64 bytes of [a-z0-9._-]
	Resource       Resource        `json:"resource,omitzero"`
	Decision       Decision        `json:"decision"`
	Reason         string          `json:"reason,omitempty"`          // the reason of a refusal, required for Deny: ≤ 64 bytes of [A-Za-z0-9._-]
	Policies       []string        `json:"policies,omitempty"`        // the policies that decided, sorted: ≤ 32 of 1..200 bytes of [A-Za-z0-9._/:#-]
	PolicyRevision uint64          `json:"policy_revision,omitempty"` // revision of the policies
	Inputs         []Input         `json:"inputs,omitempty"`          // the attributes that the policies used, sorted by name: ≤ 32
	BrokerMethod   string          `json:"broker_method,omitempty"`   // of a broker request: the HTTP method, ≤ 16 bytes of [A-Za-z0-9_-]
	BrokerPath     string          `json:"broker_path,omitempty"`     // of a broker request: the path, without the query; ≤ 255 bytes of [A-Za-z0-9._/:#-]
	Remote         netip.AddrPort  `json:"remote,omitzero"`           // address of the caller; zero for the unix socket
	// Count is 0 in the record of a single request. Refusals of unknown callers are combined in one record. Count is then
	// their number, First and Time are the times of the first and the last one, and RequestID is that of the first.
	Count uint64    `json:"count,omitempty"`
	First time.Time `json:"first,omitzero"`

	format0 bool // the record was written before release 0.1.0, and its encoding lacks BrokerMethod and BrokerPath
}

// Kind is the type of an [Input].
type Kind uint8

// The types of inputs.
const (
	Text   Kind = 1 // ≤ 128 bytes of printable ASCII
	Number Kind = 2 // int64
	Flag   Kind = 3 // bool
)

// String returns "text", "number" or "flag".
func (k Kind) String() string {
	switch k {
	case Text:
		return "text"
	case Number:
		return "number"
	case Flag:
		return "flag"
	}
	return fmt.Sprintf("kind(%d)", uint8(k))
}

// MarshalText returns the same text as String.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText parses "text", "number" or "flag".
func (k *Kind) UnmarshalText(text []byte) error {
	for _, kind := range []Kind{Text, Number, Flag} {
		if string(text) == kind.String() {
			*k = kind
			return nil
		}
	}
	return errors.New("an input's kind must be text, number or flag")
}

// Input is an attribute of the request that policies used for the decision.
type Input struct {
	Name   string `json:"name"` // 1..64 bytes of [a-z0-9_.]
	Kind   Kind   `json:"kind"`
	Text   string `json:"text,omitempty"`   // if Kind is Text
	Number int64  `json:"number,omitempty"` // if Kind is Number
	Flag   bool   `json:"flag,omitempty"`   // if Kind is Flag
}

// NotePrefix starts the name of each input that is recorded for information only. Policies do not see such inputs.
const (
	NotePrefix    = "note_"
	NoteLimits    = NotePrefix + "limits"     // which trading limit or halt decided
	NoteClientID  = NotePrefix + "client_id"  // the ID that a bot has given its order
	NoteDryRun    = NotePrefix + "dry_run"    // "true" if a request to close positions has asked only for the plan
	NoteResult    = NotePrefix + "result"     // rejected, partly-rejected or unclear, if an exchange's answer shows that
	NoteBatchSize = NotePrefix + "batch_size" // the number of orders in a batch
	NoteOrder     = NotePrefix + "order_"     // followed by two digits: one of the first orders of a batch

	NoteDatabaseUser = NotePrefix + "database_user" // the name of a user in a database
	NoteSerial       = NotePrefix + "serial"        // of the certificate that a name has got into, in hexadecimal
)

// Notes about a federated token or an SSH certificate.
const (
	NoteIssuedFor = NotePrefix + "issued_for" // free text: the whole audience, or all principals
	NoteSignerKey = NotePrefix + "signer_key" // the ID of the key that signs
	NoteSSHKey    = NotePrefix + "ssh_key"    // the fingerprint of the user's key
	NoteForwards  = NotePrefix + "forwards"   // the certificate's extensions besides permit-pty
)

// NoteTurnover is the value of a request's entries as a decimal number, if a limit's turnover counts fills.
const NoteTurnover = NotePrefix + "turnover"

// NoteChanged is a free text with the parameters that Warder has set in an order, or removed from it; see [DecodeFreeText].
const NoteChanged = NotePrefix + "changed"

// Notes about what an operator or a bot has asked for. NoteReason and NoteNewLimit are free texts; see [DecodeFreeText].
const (
	NoteReason   = NotePrefix + "reason"    // of a halt
	NoteNewLimit = NotePrefix + "new_limit" // the trading limit that a request sets
	NoteTrigger  = NotePrefix + "trigger"   // the price at which a stop order becomes active
)

// Notes about an order under a trading limit that only observes. The amounts are decimal numbers in the limit's currency.
const (
	NoteWouldRefuse = NotePrefix + "would_refuse" // why the limit would refuse or change the order
	NoteValue       = NotePrefix + "value"        // of the request's entries
	NotePosition    = NotePrefix + "position"     // on the entries' side, with them
	NoteLoss        = NotePrefix + "loss"         // of the day so far
)

// The notes about a signature with a key.
const (
	NoteProfile    = NotePrefix + "profile"     // the stored profile that a request changes or selects; NoteDigest is then that of its file
	NoteDigest     = NotePrefix + "digest"      // the digest that is signed, or the SHA-256 of the message, in hexadecimal
	NoteKeyVersion = NotePrefix + "key_version" // the version that signs
)

// Notes about a read of a secret.
const (
	NoteVersion = NotePrefix + "version" // the number of the version that the node returns
	// NoteStored is when that version was stored, in nanoseconds since 1970. Numbers alone repeat after a deletion.
	NoteStored   = NotePrefix + "stored"
	NoteConsumer = NotePrefix + "consumer" // the request's header Warder-Consumer
)

// The notes about an alert that a node raises, or responds to.
const (
	NoteAlert         = NotePrefix + "alert" // its ID
	NoteAlertKind     = NotePrefix + "alert_kind"
	NoteAlertResponse = NotePrefix + "alert_response"
	NoteAlertIdentity = NotePrefix + "alert_identity" // that the alert is about, if any
)

// The notes that say how the caller signed in.
const (
	NoteSignIn        = NotePrefix + "sign_in" // method, ages and factors, as name=value pairs with spaces between them
	NoteSignInIssuer  = NotePrefix + "sign_in_issuer"
	NoteSignInSubject = NotePrefix + "sign_in_subject"
	NoteSignInRun     = NotePrefix + "sign_in_run" // the ID of a CI job's run
	// NoteSignInGroups has the session's groups from an identity provider, with spaces between them. It is free text: see [DecodeFreeText].
	NoteSignInGroups = NotePrefix + "mapped_groups"
)

// The notes about approval by others. The reasons are free text: see [DecodeFreeText].
const (
	NoteApproval   = NotePrefix + "approval"    // the hash of the request that needs approvals
	NoteRejection  = NotePrefix + "rejection"   // the reason for rejecting it
	NoteBreakGlass = NotePrefix + "break_glass" // the reason for skipping its approvals
)

// Inputs converts the context of a policy decision to sorted inputs. Values must have the type string, int64 or bool; for others,
// Inputs returns [ErrBadRecord].
func Inputs(context map[string]any) ([]Input, error) {
	inputs := make([]Input, 0, len(context))
	for name, value := range context {
		switch v := value.(type) {
		case string:
			inputs = append(inputs, Input{Name: name, Kind: Text, Text: v})
		case int64:
			inputs = append(inputs, Input{Name: name, Kind: Number, Number: v})
		case bool:
			inputs = append(inputs, Input{Name: name, Kind: Flag, Flag: v})
		default:
			return nil, fmt.Errorf("%w: input has type %T; use string, int64 or bool", ErrBadRecord, value)
		}
	}
	slices.SortFunc(inputs, func(a, b Input) int { return strings.Compare(a.Name, b.Name) })
	return inputs, nil
}

// ErrBadRecord means that a record or an encoded record is invalid. The message names the field and the rule, never the value.
var ErrBadRecord = errors.New("invalid audit record")

// The inputs in the record of a deletion by a node's retention.
const (
	NoteDeletedFrom = "deleted_from" // the index of the first deleted entry
	NoteDeletedTo   = "deleted_to"   // the index of the last
	NoteRetention   = "retention"    // the node's settings
	NoteArchived    = "archived"     // whether the node has verified a copy in the backups
)
