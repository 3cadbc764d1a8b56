package broker

import (
	"bytes"
	"slices"
	"sync"
	"time"
)

const (
	// keptSecrets is how many secrets a connection never forgets, besides its tokens. Those of the login come first.
	keptSecrets = 32
	// secretLife is how long a connection looks for a later secret, such as a message's signature, in the broker's frames.
	secretLife = time.Minute
	// maxSecrets bounds the secrets of one connection.
	maxSecrets = 16384
)

// streamSecrets are the keys, signatures and tokens that a broker's frames could repeat. It is safe for concurrent use.
type streamSecrets struct {
	mu      sync.Mutex
	byStart map[[minHidden]byte][]*streamSecret // guarded by mu, like the fields below
	count   int
	swept   time.Time
}

type streamSecret struct {
	text        []byte
	replacement string
	expires     time.Time // zero if the secret is kept
}

// add adds the secrets in a signed message.
func (s *streamSecrets) add(signed *Signed) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := signed.at
	if now.Sub(s.swept) > secretLife/4 {
		s.sweep(now)
	}
	if len(signed.hidden) > 0 && s.count >= maxSecrets {
		return malformed("the connection has sent too many signed messages in a minute")
	}
	for _, token := range signed.tokens {
		s.addOne([]byte(token.real), token.standIn, time.Time{}) // it outlives any signature
	}
	for _, text := range signed.hidden {
		s.addOne(text, removed, now.Add(secretLife))
	}
	return nil
}

// addOne adds a secret. With a zero time, it is kept.
func (s *streamSecrets) addOne(text []byte, replacement string, expires time.Time) {
	if len(text) < minHidden {
		return
	}
	start := [minHidden]byte(text)
	list := s.byStart[start]
	at := slices.IndexFunc(list, func(known *streamSecret) bool { return bytes.Equal(known.text, text) })
	if at >= 0 {
		if !list[at].expires.IsZero() {
			list[at].expires = expires
		}
		return
	}
	added := &streamSecret{text: text, replacement: replacement}
	if s.count++; s.count > keptSecrets {
		added.expires = expires
	}
	if s.byStart == nil {
		s.byStart = map[[minHidden]byte][]*streamSecret{}
	}
	list = append(list, added)
	slices.SortStableFunc(list, func(a, b *streamSecret) int { return len(b.text) - len(a.text) }) // a secret can begin with another one
	s.byStart[start] = list
}

func (s *streamSecrets) sweep(now time.Time) {
	s.swept = now
	for start, list := range s.byStart {
		left := slices.DeleteFunc(list, func(secret *streamSecret) bool { return !secret.expires.IsZero() && now.After(secret.expires) })
		s.count -= len(list) - len(left)
		if s.byStart[start] = left; len(left) == 0 {
			delete(s.byStart, start)
		}
	}
}

// remove returns the frame's data without the secrets. A binary frame keeps its length, because its format can state lengths.
func (s *streamSecrets) remove(f Frame) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var cleaned []byte
	copied := 0
	for at := 0; at+minHidden <= len(f.Data); at++ {
		for _, secret := range s.byStart[[minHidden]byte(f.Data[at:])] {
			if !bytes.HasPrefix(f.Data[at:], secret.text) {
				continue
			}
			replacement := []byte(secret.replacement)
			if f.IsBinary {
				replacement = bytes.Repeat([]byte{'x'}, len(secret.text))
			}
			cleaned = append(append(cleaned, f.Data[copied:at]...), replacement...)
			copied = at + len(secret.text)
			at = copied - 1
			break
		}
	}
	if copied == 0 {
		return f.Data
	}
	return append(cleaned, f.Data[copied:]...)
}

// Redact returns a broker's frame without the connection's keys and signatures, and with stand-ins for its tokens.
func (s *Stream) Redact(f Frame) Frame {
	return Frame{s.socket.profile.redactFields(s.secrets.remove(f)), f.IsBinary}
}
