package pki

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"

	"warder/api/signedtime"
	"warder/daemon/core/base/problem"
	"warder/internal/lazy"
)

var (
	validNonce = lazy.Regexp(`^[A-Za-z0-9]{16,64}$`)
	errNonce   = problem.Public(problem.InvalidArgument, "a nonce must have 16 to 64 letters and digits")
)

// SignTime signs the current time for a nonce. The CA's key signs, because it is the only one that a new device trusts.
func (a *Authority) SignTime(ctx context.Context, nonce string) (answer signedtime.Answer, err error) {
	if !validNonce().MatchString(nonce) {
		return answer, errNonce
	}
	s, err := a.load(ctx)
	if err != nil {
		return answer, err
	}
	answer.Time, answer.Chain = a.clock().Unix(), string(EncodePEM(s.ca.cross...))
	digest := sha256.Sum256(signedtime.Message(nonce, answer.Time))
	answer.Signature, err = s.ca.key.Sign(rand.Reader, digest[:], crypto.SHA256)
	return answer, err
}
