package feed

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// The limits of a feed, in bytes.
const (
	MaxData   = 64 << 10
	MaxLine   = 8 * MaxData // JSON can write a byte as six
	maxStream = 64
)

// The token is repeated after this many readings, or this time.
const (
	repeatAfterReadings = 100
	repeatAfterTime     = time.Minute
)

// line is a token or a reading.
type line struct {
	Token     string `json:"token,omitempty"`
	TokenID   string `json:"jti,omitempty"`
	Stream    string `json:"stream,omitempty"`
	Sequence  uint64 `json:"seq,omitempty"`
	Time      int64  `json:"time,omitempty"`
	Data      string `json:"data,omitempty"`
	Signature []byte `json:"sig,omitempty"`
}

func (l *line) check() error {
	switch {
	case l.Stream == "" || len(l.Stream) > maxStream || strings.Contains(l.Stream, "\n") || l.Sequence == 0:
		return fmt.Errorf("%w: a reading needs a stream of at most %d bytes, and a number from 1", ErrMalformed, maxStream)
	case len(l.Data) > MaxData:
		return fmt.Errorf("%w: the reading has more than %d KiB", ErrMalformed, MaxData>>10)
	case !utf8.ValidString(l.Data):
		return fmt.Errorf("%w: the reading is not text in UTF-8", ErrMalformed)
	}
	return nil
}

// input returns what the key signs: the message, or for ECDSA its digest.
func (l *line) input(key crypto.PublicKey) ([]byte, crypto.Hash) {
	message := append(make([]byte, 0, 160+len(l.Data)), "warder-feed-v1\n"...)
	message = append(append(message, l.TokenID...), '\n')
	message = append(append(message, l.Stream...), '\n')
	message = append(strconv.AppendUint(message, l.Sequence, 10), '\n')
	message = append(append(strconv.AppendInt(message, l.Time, 10), '\n'), l.Data...)
	if _, ok := key.(ed25519.PublicKey); ok {
		return message, 0
	}
	digest := sha256.Sum256(message)
	return digest[:], crypto.SHA256
}

func (l *line) hasSignatureOf(key crypto.PublicKey) bool {
	input, _ := l.input(key)
	if key, ok := key.(ed25519.PublicKey); ok {
		return ed25519.Verify(key, input, l.Signature)
	}
	return ecdsa.VerifyASN1(key.(*ecdsa.PublicKey), input, l.Signature)
}

// Position says how far a stream has come. Store it before you send a reading: a verifier refuses a number that it has seen.
type Position struct {
	Stream   string `json:"stream"`
	Sequence uint64 `json:"seq"`  // of the last reading
	TokenID  string `json:"jti"`  // of the last reading
	Uses     uint32 `json:"uses"` // of that token
}

// Signer signs the readings of one stream with one token. It is not safe for concurrent use.
type Signer struct {
	Position
	key       crypto.Signer
	text      string
	token     Token
	announced time.Time // when the token was last written
}

// NewSigner returns a signer that continues at a position. The zero position starts a new stream.
func NewSigner(token string, key crypto.Signer, at Position) (*Signer, error) {
	signed, err := parseToken(token)
	if err != nil {
		return nil, err
	}
	if !signed.Key.(interface{ Equal(crypto.PublicKey) bool }).Equal(key.Public()) {
		return nil, errors.New("the token is for another key")
	}
	if at.Stream == "" {
		at.Stream = rand.Text()[:12]
	}
	if at.TokenID != signed.ID {
		at.TokenID, at.Uses = signed.ID, 0
	}
	return &Signer{Position: at, key: key, text: token, token: signed.Token}, nil
}

// Append signs a reading, and appends its line to out. Now and then, the token's line comes first. After an error, out is unchanged.
func (s *Signer) Append(out []byte, data string, at time.Time) ([]byte, error) {
	reading := line{TokenID: s.TokenID, Stream: s.Stream, Sequence: s.Sequence + 1, Time: at.UnixMilli(), Data: data}
	err := s.token.checkUse(at, s.Uses)
	if err == nil {
		err = reading.check()
	}
	if err == nil {
		input, hash := reading.input(s.token.Key)
		reading.Signature, err = s.key.Sign(rand.Reader, input, hash)
	}
	if err != nil {
		return out, err
	}
	if at.Sub(s.announced) >= repeatAfterTime || s.Uses%repeatAfterReadings == 0 {
		s.announced, out = at, line{Token: s.text}.append(out)
	}
	s.Sequence, s.Uses = s.Sequence+1, s.Uses+1
	return reading.append(out), nil
}

func (l line) append(out []byte) []byte {
	text, _ := json.Marshal(l) // cannot fail for these types
	return append(append(out, text...), '\n')
}

// checkUse returns an error unless the token, after so many uses, covers a reading at a time.
func (t Token) checkUse(at time.Time, used uint32) error {
	switch {
	case at.After(t.Expires) || at.Before(t.Issued.Add(-maxSkew)):
		return fmt.Errorf("%w: it is valid only from %s to %s", ErrToken, t.Issued.UTC().Format(time.RFC3339), t.Expires.UTC().Format(time.RFC3339))
	case t.Uses > 0 && used >= t.Uses:
		return fmt.Errorf("%w: its %d uses are spent", ErrToken, t.Uses)
	}
	return nil
}
