package pkcs11

import (
	"errors"
	"strings"
	"sync"

	p11 "github.com/miekg/pkcs11"
)

// tpm is the state of a token of tpm2-pkcs11. A TPM has room for three keys, and generating a key takes two of these places. The module
// loads each key at its first use, and unloads keys only at a logout. So the engine handles one request at a time, and logs in again
// before it uses another key.
type tpm struct {
	mu     sync.Mutex       // held during each request; then the engine's PIN and login need no other lock
	loaded p11.ObjectHandle // 0 if no key is loaded
	// needsReload is set after a destroyed key and after a failed decryption. tpm2-pkcs11 1.9 may then give a new key the handle of
	// another one, and refuse to destroy the key that has failed.
	needsReload bool
}

// isTPM reports whether the module is tpm2-pkcs11.
func (e *engine) isTPM() bool {
	info, err := e.ctx.GetInfo()
	return err == nil && strings.HasPrefix(info.ManufacturerID, "tpm2-software")
}

// makeRoomFor unloads any other key from a TPM. 0 unloads all keys.
func (e *engine) makeRoomFor(key p11.ObjectHandle) error {
	if e.tpm == nil || e.tpm.loaded == key {
		return nil
	}
	if e.tpm.loaded != 0 {
		if e.refused != nil {
			return e.refused
		}
		_ = e.ctx.Logout(e.login) // if the session is lost, the login says so
		if err := e.sendPIN(e.login); err != nil {
			return err
		}
	}
	e.tpm.loaded = key
	return nil
}

// markTPMForReload makes a TPM's module start anew before the next request.
func (e *engine) markTPMForReload() {
	if e.tpm != nil {
		e.tpm.needsReload = true
	}
}

// reloadTPM initializes the module again, if that is necessary, and replaces all sessions.
func (e *engine) reloadTPM() error {
	if !e.tpm.needsReload {
		return nil
	}
	_ = e.ctx.Logout(e.login) // if the module no longer works, the next calls say so
	e.tpm.loaded, e.pool.idle, e.canary.session, e.login = 0, nil, nil, 0
	if err := errors.Join(e.ctx.Finalize(), e.ctx.Initialize()); err != nil {
		return e.startupError("initializing the module again", err)
	}
	if err := e.rebuildSessions(e.generation.Load()); err != nil {
		return err
	}
	e.tpm.needsReload = false
	return nil
}
