package factor

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha1"
	"encoding/binary"
	"fmt"
	"time"

	"warder/daemon/core/base/identity"
	"warder/internal/wait"
)

// Codes have six digits and use HMAC-SHA-1 (RFC 6238). Many authenticator apps support nothing else.
const (
	stepSeconds = 30
	// After wrongCodesBeforeLock wrong codes, an app is locked for firstLock. Each further wrong code doubles the time (RFC 4226, section 7.3).
	wrongCodesBeforeLock = 5
	firstLock            = time.Minute
	longestLock          = 1024 * firstLock // about 17 hours
)

type appState struct {
	Secret []byte `json:"secret"`
	// LastStep is the time step of the last accepted code. Only later steps are accepted (RFC 6238, section 5.2).
	LastStep int64 `json:"last_step"`
}

// AddApp redeems an invitation for an authenticator app. code shows that the app has the secret. AddApp returns the generated
// password that must accompany each code.
func (s *Store) AddApp(ctx context.Context, invitation string, name identity.Name, secret []byte, code string) (added Info, password string, err error) {
	step, ok := findStep(secret, code, s.clock())
	if !ok {
		return Info{}, "", ErrRefused
	}
	password = passwordPrefix + rand.Text()
	added, err = s.redeem(ctx, invitation, storedFactor{
		Name: name, Kind: TOTP, Hash: hashPassword(password), App: &appState{Secret: secret, LastStep: step},
	})
	if err != nil {
		return Info{}, "", err
	}
	return added, password, nil
}

// useCode accepts a code once, or counts it as wrong.
func (f *storedFactor) useCode(code string, now time.Time) error {
	if now.Before(f.LockedUntil) {
		return fmt.Errorf("%w: try again at %s", ErrLocked, f.LockedUntil.Format(time.RFC3339))
	}
	step, ok := findStep(f.App.Secret, code, now)
	if !ok {
		if f.WrongCodes++; f.WrongCodes >= wrongCodesBeforeLock {
			lock := wait.Backoff{First: firstLock, Max: longestLock}.Delay(int(f.WrongCodes - wrongCodesBeforeLock))
			f.LockedUntil = now.Add(lock).UTC()
		}
		return errWrongCode
	}
	if step <= f.App.LastStep {
		return ErrRefused // a repeated code is not a guess, so it does not count
	}
	f.App.LastStep, f.WrongCodes, f.LockedUntil = step, 0, time.Time{}
	return nil
}

// findStep returns the latest time step whose code is exactly this text. It allows for a clock that is one step ahead or behind.
func findStep(secret []byte, code string, now time.Time) (found int64, ok bool) {
	current := now.Unix() / stepSeconds
	for step := current - 1; step <= current+1; step++ {
		if hmac.Equal([]byte(code), codeOfStep(secret, step)) {
			found, ok = step, true
		}
	}
	return found, ok
}

// codeOfStep implements RFC 4226, section 5.3.
func codeOfStep(secret []byte, step int64) []byte {
	mac := hmac.New(sha1.New, secret)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(step)))
	sum := mac.Sum(nil)
	number := binary.BigEndian.Uint32(sum[sum[len(sum)-1]&0x0f:]) & 0x7fffffff
	return fmt.Appendf(nil, "%06d", number%1_000_000)
}
