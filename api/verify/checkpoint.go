package verify

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"
)

// MaxCheckpoint is the largest size of a signed checkpoint in bytes.
const MaxCheckpoint = 4 << 10

// ErrBadSignature means that a checkpoint is malformed, or that none of the node's audit keys signed it.
var ErrBadSignature = errors.New("invalid checkpoint signature")

// Origin identifies one log: the node's name, and a random id from when the log was created. If a node starts a new log, the
// origin changes, so that the loss of the old log is noticed.
type Origin struct {
	Node string
	Log  [8]byte
}

const originPrefix = "warder/audit/"

// String returns "warder/audit/<node>/<16 hexadecimal digits>", the first line of a checkpoint.
func (o Origin) String() string { return originPrefix + o.Node + "/" + hex.EncodeToString(o.Log[:]) }

// ParseOrigin is the inverse of String.
func ParseOrigin(s string) (Origin, error) {
	rest, found := strings.CutPrefix(s, originPrefix)
	node, id, cut := strings.Cut(rest, "/")
	raw, err := hex.DecodeString(id)
	origin := Origin{Node: node}
	if !found || !cut || err != nil || len(raw) != len(origin.Log) || fieldNode.check(node) != nil {
		return Origin{}, errors.New("an audit log's name must have the form warder/audit/<node>/<16 hexadecimal digits>")
	}
	copy(origin.Log[:], raw)
	if origin.String() != s {
		return Origin{}, errors.New("an audit log's name must not contain upper-case letters")
	}
	return origin, nil
}

// KeyName returns the name of a node's audit key in signed notes.
func KeyName(node string) string { return originPrefix + node }

// VerifierKey returns a node's public audit key as text, in the format of golang.org/x/mod/sumdb/note.
func VerifierKey(node string, key ed25519.PublicKey) (string, error) {
	return note.NewEd25519VerifierKey(KeyName(node), key)
}

// Checkpoint is a node's signed statement about its log: at Time, the log had Size entries and the root hash Root.
type Checkpoint struct {
	Origin Origin
	Size   uint64
	Root   Hash
	Time   time.Time // UTC, to the second
	Note   []byte    // the signed checkpoint (C2SP signed-note and tlog-checkpoint)
}

const timeLine = "time "

// treeText returns the three lines that every checkpoint has: origin, size and root hash (C2SP tlog-checkpoint).
func (c *Checkpoint) treeText() string {
	return fmt.Sprintf("%s\n%d\n%s\n", c.Origin, c.Size, base64.StdEncoding.EncodeToString(c.Root[:]))
}

// signedText adds the time as an extension line.
func (c *Checkpoint) signedText() string {
	return c.treeText() + timeLine + c.Time.UTC().Format(time.RFC3339) + "\n"
}

// SignCheckpoint signs the checkpoint with an Ed25519 key and sets c.Note. It rounds c.Time down to the second.
func SignCheckpoint(c *Checkpoint, key crypto.Signer) error {
	c.Time = c.Time.UTC().Truncate(time.Second)
	return c.sign(c.signedText(), key)
}

// SignCheckpointWithoutTime is like [SignCheckpoint], for a witness that accepts no extension line. [OpenWitnessedCheckpoint] opens the note.
func SignCheckpointWithoutTime(c *Checkpoint, key crypto.Signer) error {
	c.Time = time.Time{}
	return c.sign(c.treeText(), key)
}

func (c *Checkpoint) sign(text string, key crypto.Signer) error {
	public, ok := key.Public().(ed25519.PublicKey)
	if !ok {
		return errors.New("the audit key is not an Ed25519 key")
	}
	vkey, err := VerifierKey(c.Origin.Node, public)
	if err != nil {
		return fmt.Errorf("audit key: %w", err)
	}
	verifier, err := note.NewVerifier(vkey)
	if err != nil {
		return fmt.Errorf("audit key: %w", err)
	}
	signed, err := note.Sign(&note.Note{Text: text}, noteSigner{verifier, key})
	if err != nil {
		return fmt.Errorf("sign the audit checkpoint: %w", err)
	}
	c.Note = signed
	return nil
}

// noteSigner adapts a crypto.Signer with an Ed25519 key to note.Signer.
type noteSigner struct {
	note.Verifier
	key crypto.Signer
}

func (s noteSigner) Sign(msg []byte) ([]byte, error) {
	return s.key.Sign(rand.Reader, msg, crypto.Hash(0))
}

// OpenCheckpoint parses a signed checkpoint and verifies its signature with the given keys, which have the format of
// [VerifierKey]. It returns [ErrBadSignature] if no key matches or the checkpoint is malformed.
func OpenCheckpoint(signed []byte, verifierKeys ...string) (Checkpoint, error) {
	return openCheckpoint(signed, verifierKeys, true)
}

// OpenWitnessedCheckpoint is like [OpenCheckpoint], but also accepts a checkpoint without a time. [Witness.Verify] checks the cosignature.
func OpenWitnessedCheckpoint(signed []byte, verifierKeys ...string) (Checkpoint, error) {
	return openCheckpoint(signed, verifierKeys, false)
}

func openCheckpoint(signed []byte, verifierKeys []string, needsTime bool) (Checkpoint, error) {
	if len(signed) > MaxCheckpoint {
		return Checkpoint{}, fmt.Errorf("%w: longer than %d bytes", ErrBadSignature, MaxCheckpoint)
	}
	var known []note.Verifier
	for _, key := range verifierKeys {
		verifier, err := note.NewVerifier(key)
		if err != nil {
			return Checkpoint{}, fmt.Errorf("audit verifier key: %w", err)
		}
		known = append(known, verifier)
	}
	opened, err := note.Open(signed, note.VerifierList(known...))
	if err != nil {
		return Checkpoint{}, fmt.Errorf("%w: %w", ErrBadSignature, err)
	}
	for _, sig := range opened.Sigs {
		if _, err := base64.StdEncoding.Strict().DecodeString(sig.Base64); err != nil {
			return Checkpoint{}, fmt.Errorf("%w: base64 is not canonical (RFC 4648, section 3.5)", ErrBadSignature)
		}
	}
	c, err := parseCheckpoint(opened.Text, needsTime)
	if err != nil {
		return Checkpoint{}, fmt.Errorf("%w: %w", ErrBadSignature, err)
	}
	if name := KeyName(c.Origin.Node); opened.Sigs[0].Name != name {
		return Checkpoint{}, fmt.Errorf("%w: another node's key signed it", ErrBadSignature)
	}
	c.Note = append([]byte(nil), signed...)
	return c, nil
}

func parseCheckpoint(text string, needsTime bool) (Checkpoint, error) {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	hasTime := len(lines) == 4 && strings.HasPrefix(lines[3], timeLine)
	if !hasTime && (needsTime || len(lines) != 3) {
		return Checkpoint{}, errors.New("a checkpoint must have four lines: origin, size, root hash, time")
	}
	origin, err := ParseOrigin(lines[0])
	if err != nil {
		return Checkpoint{}, err
	}
	size, err := strconv.ParseUint(lines[1], 10, 63)
	if err != nil {
		return Checkpoint{}, errors.New("the second line is not a size")
	}
	root, err := base64.StdEncoding.DecodeString(lines[2])
	if err != nil || len(root) != len(Hash{}) {
		return Checkpoint{}, errors.New("the third line is not a root hash")
	}
	c := Checkpoint{Origin: origin, Size: size, Root: Hash(root)}
	canonical := c.treeText()
	if hasTime {
		at, err := time.Parse(time.RFC3339, strings.TrimPrefix(lines[3], timeLine))
		if err != nil {
			return Checkpoint{}, errors.New("the fourth line is not a time")
		}
		c.Time = at.UTC()
		canonical = c.signedText()
	}
	if canonical != text {
		return Checkpoint{}, errors.New("the text is not in canonical form")
	}
	return c, nil
}
