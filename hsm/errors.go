package hsm

import (
	"errors"
	"time"
)

// LockoutRetry is the time between two logins after [ErrLockedOut]. A TPM does not count them as attacks.
const LockoutRetry = time.Minute

// The errors of every [Token]. The wrapping errors name the module, the token or the key, and say what to do. They never contain a PIN,
// a plaintext or key material.
var (
	// ErrKeyNotFound means that the token works but does not have the key.
	ErrKeyNotFound = errors.New("hsm key not found")
	// ErrPINRefused means that the token refused the PIN. Warder never sends the same PIN again, because the token could lock it.
	ErrPINRefused = errors.New("hsm PIN refused")
	// ErrPINLocked means that the token has locked its PIN. Only the token's security officer can unlock it.
	ErrPINLocked = errors.New("hsm PIN locked")
	// ErrLockedOut means that a TPM refuses all logins for a while. The PIN may be right, so try it again after [LockoutRetry].
	ErrLockedOut = errors.New("hsm locked out")
	// ErrModuleMissing means that the PKCS#11 library does not exist or cannot be loaded.
	ErrModuleMissing = errors.New("hsm module missing")
	// ErrTokenMissing means that the module works, but no token, or more than one, has the configured label and serial number.
	ErrTokenMissing = errors.New("hsm token missing")
	// ErrMechanism means that the token does not support an operation, or does not protect a key as required.
	ErrMechanism = errors.New("hsm mechanism missing")
	// ErrTokenFull means that the token has no space for another key.
	ErrTokenFull = errors.New("hsm token full")
	// ErrTimeout means that the module did not answer in time. The operation may have taken effect.
	ErrTimeout = errors.New("hsm timeout")
	// ErrUnavailable means that the token or its module does not work at present, or was closed.
	ErrUnavailable = errors.New("hsm unavailable")
	// ErrBadInput means that the token works, but the input is invalid.
	ErrBadInput = errors.New("hsm input refused")
)
