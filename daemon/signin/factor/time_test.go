package factor_test

import (
	"testing"
	"time"

	"warder/daemon/signin/factor"
	"warder/daemon/signin/factor/factortest"
)

const day = 24 * time.Hour

// The test makes enough guesses to overflow a time that doubles without a bound.
func TestLockDoublesUpToSeventeenHours(t *testing.T) {
	f := newFixture(t)
	password := f.addApp()
	for range 4 {
		f.want("a guess before the first lock", f.enter(password, "000000"), factor.ErrRefused)
	}
	lock := time.Minute
	for i := 0; i < 70 && !t.Failed(); i++ {
		f.want("a guess that begins a lock of "+lock.String(), f.enter(password, "000000"), factor.ErrRefused)
		f.wait(lock - 1)
		f.want("a guess at the end of "+lock.String(), f.enter(password, "000000"), factor.ErrLocked) // it must not extend the lock
		f.want("the right code at the end of "+lock.String(), f.enter(password, f.code(0)), factor.ErrLocked)
		f.wait(1)
		lock = min(2*lock, 1024*time.Minute)
	}
	f.want("the right code after the last lock", f.enter(password, f.code(0)), nil)

	for range 5 {
		f.want("a guess after a sign-in", f.enter(password, "000000"), factor.ErrRefused)
	}
	f.wait(time.Minute)
	f.want("the right code after the shortest lock", f.enter(password, f.code(0)), nil)
}

func TestSlowGuessesAddUp(t *testing.T) {
	f := newFixture(t)
	password := f.addApp()
	for range 5 {
		f.wait(30 * day)
		f.want("a guess", f.enter(password, "000000"), factor.ErrRefused)
	}
	f.want("the right code", f.enter(password, f.code(0)), factor.ErrLocked)
}

// Whoever has seen one code must not be able to reset the count of guesses with it, or to lock the app.
func TestRepeatedCodeChangesNoCount(t *testing.T) {
	f := newFixture(t)
	password := f.addApp()
	for range 4 {
		f.want("a guess", f.enter(password, "000000"), factor.ErrRefused)
		f.want("a used code", f.enter(password, f.code(0)), factor.ErrRefused)
	}
	f.want("the fifth guess", f.enter(password, "000000"), factor.ErrRefused)
	f.want("the right code", f.enter(password, f.code(1)), factor.ErrLocked)
}

func TestUsedProofsNeverWorkAgain(t *testing.T) {
	f := newFixture(t)
	password, key, invitation := f.addApp(), f.addKey(), f.invite(root, bob)
	used, code, assertion := f.now, f.code(1), f.sign(key)
	f.want("the code", f.enter(password, code), nil)
	f.want("the assertion", f.prove(assertion), nil)
	f.want("the invitation", f.register(invitation, factortest.NewKey()), nil)
	// The last age is that of a clock which was set back.
	for _, age := range []time.Duration{30 * time.Second, 89 * time.Second, 299 * time.Second, 59 * time.Minute, 400 * day, time.Second} {
		f.now = used.Add(age)
		f.want("a new assertion after "+age.String(), f.prove(f.sign(key)), nil)
		f.want("the code after "+age.String(), f.enter(password, code), factor.ErrRefused)
		f.want("the assertion after "+age.String(), f.prove(assertion), factor.ErrRefused)
		f.want("the invitation after "+age.String(), f.register(invitation, factortest.NewKey()), factor.ErrInvitation)
	}
}

func TestNonceIsValidForFiveMinutes(t *testing.T) {
	for age, want := range map[time.Duration]error{
		5*time.Minute - 1: nil, 5 * time.Minute: factor.ErrRefused,
		-5*time.Minute + 1: nil, -5 * time.Minute: factor.ErrRefused, // from a node whose clock is ahead
	} {
		f := newFixture(t)
		assertion := f.sign(f.addKey())
		f.wait(age)
		f.want("a nonce of the age "+age.String(), f.prove(assertion), want)
	}
}
