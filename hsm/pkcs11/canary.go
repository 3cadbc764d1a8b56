package pkcs11

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/subtle"
	"errors"
	"sync"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

// canarySize is the length in bytes of the secret that the canary encrypts.
const canarySize = 32

// canaryBits is the size of the temporary RSA key that the health check uses while the token has no root key.
const canaryBits = 2048

// canary is a ciphertext that the token must be able to decrypt. The health check uses it, because C_GetSessionInfo succeeds on
// some tokens that no longer work.
type canary struct {
	mu      sync.Mutex // guards the fields below; held while the session is in use
	session *session
	key     p11.ObjectHandle
	plain   []byte
	sealed  []byte
}

var errCanary = errors.New("the HSM returned the wrong plaintext for the health check's test ciphertext")

// initCanary prepares the health check's first test ciphertext. It also detects which OAEP hash the module supports: SHA-256, or else SHA-1.
func (e *engine) initCanary() error {
	e.canary.mu.Lock()
	defer e.canary.mu.Unlock()
	public, err := e.chooseCanaryKey()
	if err != nil {
		return e.startupError("finding or generating an RSA key for the health check", err)
	}
	var last error
	for _, h := range []hsm.Hash{hsm.SHA256, hsm.SHA1} {
		if last = e.encryptCanary(public, h); last == nil {
			e.info.OAEP = h
			return nil
		}
	}
	return e.startupError("decrypting with RSA-OAEP (tried SHA-256 and SHA-1)", last)
}

// startupError converts a PKCS#11 error to an error of package hsm during startup, when the health check cannot run yet.
func (e *engine) startupError(what string, err error) error {
	if isTokenError(err) {
		return err
	}
	if permanent := e.permanentError(what, err); permanent != nil {
		return permanent
	}
	return e.errorf(hsm.ErrUnavailable, "%s failed (%s): check that the HSM is connected and its service runs", what, codeName(err))
}

// resetCanary prepares a new test ciphertext for the health check after the engine has replaced all sessions.
func (e *engine) resetCanary() error {
	e.canary.mu.Lock()
	defer e.canary.mu.Unlock()
	if e.canary.session != nil {
		e.closeSession(e.canary.session)
		e.canary.session = nil
	}
	public, err := e.chooseCanaryKey()
	if err == nil {
		err = e.encryptCanary(public, e.info.OAEP)
	}
	if err != nil {
		return e.errorf(hsm.ErrUnavailable, "the token does not decrypt after logging in again (%s)", codeName(err))
	}
	return nil
}

// chooseCanaryKey selects a root key, so that the health check shows that root keys work. If there is none, it generates a key
// that ends with the session. The caller holds canary.mu.
func (e *engine) chooseCanaryKey() (*rsa.PublicKey, error) {
	if e.canary.session == nil {
		s, err := e.acquireSession()
		if err != nil {
			return nil, err
		}
		e.canary.session = s
	}
	s := e.canary.session
	roots, err := e.findObjects(s, rootKeySearchTemplate()...)
	if err != nil {
		return nil, err
	}
	for _, root := range roots {
		if public, err := e.rsaPublic(s, root); err == nil && public.N.BitLen() == hsm.RSABits {
			e.canary.key = root
			return public, nil
		}
	}
	publicKey, private, err := e.generateRSA(s, canaryBits, "warder-canary", p11.CKA_DECRYPT, false)
	if err != nil {
		return nil, err
	}
	e.canary.key = private
	public, err := e.rsaPublic(s, publicKey)
	return public, errors.Join(err, e.destroyObjects(s, publicKey))
}

// encryptCanary encrypts a new secret and checks that the token decrypts it. The caller holds canary.mu.
func (e *engine) encryptCanary(public *rsa.PublicKey, h hsm.Hash) error {
	plain := make([]byte, canarySize)
	rand.Read(plain)
	sealed, err := hsm.EncryptOAEP(public, h, plain)
	if err != nil {
		return err
	}
	e.canary.plain, e.canary.sealed = plain, sealed
	return e.decryptCanary(h)
}

// decryptCanary decrypts the canary and compares the result. The caller holds canary.mu.
func (e *engine) decryptCanary(h hsm.Hash) error {
	plain, err := e.decryptOAEP(e.canary.session, e.canary.key, h, e.canary.sealed)
	if err != nil {
		return err
	}
	if subtle.ConstantTimeCompare(plain, e.canary.plain) != 1 {
		return errCanary
	}
	return nil
}

// checkCanary checks that the token decrypts the test ciphertext.
func (e *engine) checkCanary() error {
	return e.useCanarySession("the health check", func(*session) error { return e.decryptCanary(e.info.OAEP) })
}

// useCanarySession runs a check on the canary's session. If the sessions were lost, it logs in again and repeats the check.
func (e *engine) useCanarySession(what string, check func(*session) error) error {
	once := func() (generation uint64, err error) {
		e.canary.mu.Lock()
		defer e.canary.mu.Unlock()
		if e.canary.session == nil {
			return e.generation.Load(), p11.Error(p11.CKR_SESSION_CLOSED)
		}
		return e.canary.session.generation, check(e.canary.session)
	}
	generation, err := once()
	if err != nil && (classify(err) == classSession || classify(err) == classBusy) {
		if err := e.rebuildSessions(generation); err != nil {
			return err
		}
		_, err = once()
	}
	if err == nil || isTokenError(err) {
		return err
	}
	return e.errorf(hsm.ErrUnavailable, "%s failed (%s): check that the HSM is connected and its service runs", what, codeName(err))
}

// refreshCanary selects the health check's key again after the engine has created or destroyed a root key. If that fails, it closes the
// canary's session, so that the next health check logs in again.
func (e *engine) refreshCanary() {
	e.canary.mu.Lock()
	defer e.canary.mu.Unlock()
	if e.canary.session == nil {
		return
	}
	public, err := e.chooseCanaryKey()
	if err == nil {
		err = e.encryptCanary(public, e.info.OAEP)
	}
	if err != nil {
		e.closeSession(e.canary.session)
		e.canary.session = nil
	}
}
