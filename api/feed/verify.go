package feed

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// The errors of [Verifier.Verify].
var (
	ErrMalformed = errors.New("malformed line")
	ErrToken     = errors.New("invalid token")
	ErrRevoked   = errors.New("revoked token")
	ErrPurpose   = errors.New("wrong purpose or subject")
	ErrSignature = errors.New("wrong signature")
	ErrStale     = errors.New("stale reading")
	ErrRepeat    = errors.New("repeated or reordered reading")
	ErrOldTrust  = errors.New("the trust is too old to rule out a revocation")
	// ErrGap comes with a reading that is valid, but follows missing ones.
	ErrGap = errors.New("gap")
	// ErrNoToken wraps [ErrToken]. It is normal for a verifier that joins a feed late: verify the reading again after its token.
	ErrNoToken = fmt.Errorf("%w: no valid token with this reading's ID has come", ErrToken)
)

// Forever turns a check of age off, for example for an archive.
const Forever time.Duration = 1<<63 - 1

const (
	maxSkew = time.Minute // by which a signer's clock may be ahead of the verifier's, or behind the cluster's
	// maxRemembered is how many tokens and streams of one subject a verifier remembers.
	maxRemembered = 16
)

// Options says which readings a verifier accepts.
type Options struct {
	Purpose     string           // default "telemetry"
	Subjects    []string         // such as device:plant/meter-7; the default is every identity of the trust's namespace
	MaxAge      time.Duration    // of a reading; default 5 minutes
	MaxTrustAge time.Duration    // default 24 hours
	FromStart   bool             // a stream that does not begin with its first reading has a gap
	Clock       func() time.Time // default time.Now
}

// Reading is a verified reading.
type Reading struct {
	Subject  string    `json:"subject"`
	Stream   string    `json:"stream"`
	Sequence uint64    `json:"seq"`
	Time     time.Time `json:"time"`
	Data     string    `json:"data"`
}

// Verifier checks the lines of a feed in their order. The feed can mix many signers. A verifier is not safe for concurrent use.
type Verifier struct {
	options  Options
	trust    *Trust
	tokens   map[string]*knownToken // by ID
	subjects map[string]*subject
}

type knownToken struct {
	Token
	text    string
	uses    uint32
	refusal error // by the current trust
}

type subject struct {
	tokens  []*knownToken
	streams []stream
	// Forgetting a token or stream must not make its readings new again.
	forgottenTokens  time.Time // when the newest forgotten token was issued
	forgottenStreams int64     // the time of the latest reading in a forgotten stream
}

type stream struct {
	id       string
	sequence uint64
	latest   int64
}

// NewVerifier returns a verifier for the tokens of a namespace.
func NewVerifier(trust *Trust, options Options) *Verifier {
	options.Purpose, options.MaxAge, options.MaxTrustAge = cmp.Or(options.Purpose, "telemetry"), cmp.Or(options.MaxAge, 5*time.Minute), cmp.Or(options.MaxTrustAge, 24*time.Hour)
	if options.Clock == nil {
		options.Clock = time.Now
	}
	return &Verifier{options: options, trust: trust, tokens: map[string]*knownToken{}, subjects: map[string]*subject{}}
}

// SetTrust replaces the trust. Its revocations and keys also apply to the tokens that the verifier has seen.
func (v *Verifier) SetTrust(trust *Trust) {
	hasAllKeys := trust.Namespace == v.trust.Namespace && trust.hasKeysOf(v.trust)
	isOlder := trust.Time.Before(v.trust.Time)
	v.trust = trust
	for token := range maps.Values(v.tokens) {
		wasHeld := errors.Is(token.refusal, errHeld)
		switch {
		case token.refusal != nil && !wasHeld: // an older trust must not undo a revocation
		case wasHeld && isOlder:
		case wasHeld || !hasAllKeys:
			_, token.refusal = trust.VerifyToken(token.text)
		default:
			token.refusal = trust.checkNotRevoked(token.Token)
		}
	}
}

// Verify checks one line. It returns a reading only if that is valid: the error is then nil, or wraps [ErrGap]. For a valid token,
// both results are nil.
func (v *Verifier) Verify(text []byte) (*Reading, error) {
	var l line
	if len(text) > MaxLine || json.Unmarshal(text, &l) != nil {
		return nil, fmt.Errorf("%w: it is not a JSON object of a feed", ErrMalformed)
	}
	now := v.options.Clock()
	if now.Sub(v.trust.Time) > v.options.MaxTrustAge {
		return nil, fmt.Errorf("%w: it is from %s", ErrOldTrust, v.trust.Time.Format(time.RFC3339))
	}
	if l.Token != "" {
		return nil, v.addToken(l.Token)
	}
	token, at := v.tokens[l.TokenID], time.UnixMilli(l.Time).UTC()
	switch err := l.check(); {
	case err != nil:
		return nil, err
	case token == nil:
		return nil, ErrNoToken
	case token.refusal != nil:
		return nil, token.refusal
	case !l.hasSignatureOf(token.Key):
		return nil, fmt.Errorf("%w: the reading is not from %s", ErrSignature, token.Subject)
	case now.Sub(at) > v.options.MaxAge || at.Sub(now) > maxSkew:
		return nil, fmt.Errorf("%w: its time is %s", ErrStale, at.Format(time.RFC3339))
	}
	position, err := v.subjects[token.Subject].find(&l)
	if err != nil {
		return nil, err
	}
	if err := token.checkUse(at, token.uses); err != nil {
		return nil, err
	}
	if l.Sequence > position.sequence+1 && (position.sequence > 0 || v.options.FromStart) {
		err = fmt.Errorf("%w: readings %d to %d of %s are missing", ErrGap, position.sequence+1, l.Sequence-1, token.Subject)
	}
	token.uses, position.sequence, position.latest = token.uses+1, l.Sequence, max(position.latest, l.Time)
	return &Reading{Subject: token.Subject, Stream: l.Stream, Sequence: l.Sequence, Time: at, Data: l.Data}, err
}

// TokenID returns the ID of the token that a line is, or that a reading names. It verifies nothing, and returns "" for a malformed line.
func TokenID(text []byte) (id string, isToken bool) {
	var l line
	if json.Unmarshal(text, &l) != nil {
		return "", false
	}
	if l.Token == "" {
		return l.TokenID, false
	}
	token, err := parseToken(l.Token)
	if err != nil {
		return "", false
	}
	return token.ID, true
}

func (v *Verifier) addToken(text string) error {
	if seen, err := parseToken(text); err != nil {
		return err
	} else if known := v.tokens[seen.ID]; known != nil && known.text == text {
		return known.refusal
	}
	token, err := v.trust.VerifyToken(text)
	switch {
	case err != nil || v.tokens[token.ID] != nil: // ECDSA gives a token a second valid signature, which must not reset its uses
		return err
	case token.Purpose != v.options.Purpose || len(v.options.Subjects) > 0 && !slices.Contains(v.options.Subjects, token.Subject):
		return fmt.Errorf("%w: the token is for %s by %s", ErrPurpose, token.Purpose, token.Subject)
	}
	of := cmp.Or(v.subjects[token.Subject], &subject{})
	if !token.Issued.After(of.forgottenTokens) {
		return fmt.Errorf("%w: %s has %d newer ones", ErrToken, token.Subject, maxRemembered)
	}
	v.subjects[token.Subject], v.tokens[token.ID] = of, &knownToken{Token: token, text: text}
	if of.tokens = append(of.tokens, v.tokens[token.ID]); len(of.tokens) > maxRemembered {
		slices.SortStableFunc(of.tokens, func(a, b *knownToken) int { return a.Issued.Compare(b.Issued) })
		delete(v.tokens, of.tokens[0].ID)
		of.forgottenTokens, of.tokens = of.tokens[0].Issued, slices.Delete(of.tokens, 0, 1)
	}
	return nil
}

// find returns the stream of a reading, or an error if the reading is not new.
func (s *subject) find(l *line) (*stream, error) {
	if at := slices.IndexFunc(s.streams, func(known stream) bool { return known.id == l.Stream }); at >= 0 {
		if last := s.streams[at].sequence; l.Sequence <= last {
			return nil, fmt.Errorf("%w: number %d comes after %d", ErrRepeat, l.Sequence, last)
		}
		return &s.streams[at], nil
	}
	if l.Time <= s.forgottenStreams {
		return nil, fmt.Errorf("%w: its signer has %d newer streams", ErrRepeat, maxRemembered)
	}
	if len(s.streams) == maxRemembered {
		slices.SortFunc(s.streams, func(a, b stream) int { return cmp.Compare(a.latest, b.latest) })
		s.forgottenStreams, s.streams = max(s.forgottenStreams, s.streams[0].latest), slices.Delete(s.streams, 0, 1)
	}
	s.streams = append(s.streams, stream{id: l.Stream})
	return &s.streams[len(s.streams)-1], nil
}
