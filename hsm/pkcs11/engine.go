package pkcs11

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

// reservedSessions is the number of sessions besides Config.Sessions: one holds the login, one is for the canary.
const reservedSessions = 2

// engine performs all operations on the token. It runs in the child process.
type engine struct {
	config Config // has only the fields of openRequest
	info   hsm.Info
	ctx    *p11.Ctx
	slot   uint
	token  p11.TokenInfo // read before the login
	wrap   keyWrapMethod
	unwrap unwrapTemplateKind
	tpm    *tpm // nil for any other module

	keyOwner string // in the labels of the node key and the transport key, see chooseOwner

	pool sessionPool
	// generation counts how often rebuildSessions has replaced all sessions. Sessions and handles of an earlier generation are invalid.
	generation atomic.Uint64

	// probing guards the next two fields, and what a repeated probe of key wrapping sets: wrap, unwrap, and the info about custody.
	probing        sync.Mutex
	probeFoundFull error // of the last probe
	wasFull        bool  // at any probe

	creating sync.Mutex // held while a key is searched for and generated if it is missing

	// objects prevents searches (read lock) while a key on the token is stored or destroyed (write lock). In SoftHSM 2.6.1, a
	// search can damage a key that another session is storing; see DESIGN.md. Signing and decrypting need no search and
	// therefore no lock. Do not take another lock while holding this one.
	objects sync.RWMutex

	mu        sync.Mutex // guards the fields below
	pin       []byte     // wiped after it was refused
	refused   error      // why the PIN was refused; every later login fails with this error
	login     p11.SessionHandle
	handles   map[string]p11.ObjectHandle // handles that a search has returned before, by key name
	expected  keySet
	destroyed map[string]bool // keys that Warder has destroyed itself, by name

	canary canary
}

func newEngine(config Config, pin []byte, expected keySet) *engine {
	return &engine{config: config, pin: pin, handles: map[string]p11.ObjectHandle{}, expected: expected, destroyed: map[string]bool{}}
}

// open loads the module, finds the token, logs in, and finds out what the token can do. It fails if the token lacks one of
// the expected keys.
func (e *engine) open() error {
	steps := []func() error{e.loadModule, e.findToken, e.firstLogin, e.initCanary, e.chooseOwner, e.checkHealth, e.probeKeyWrapping}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (e *engine) loadModule() error {
	if err := checkModule(e.config.Module); err != nil {
		return err
	}
	if e.ctx = p11.New(e.config.Module); e.ctx == nil {
		return fmt.Errorf("%w: module %s cannot be loaded: run `ldd %s` and install the missing libraries", hsm.ErrModuleMissing, e.config.Module, e.config.Module)
	}
	var options []p11.InitializeOption
	if e.config.Init != "" {
		argument := append([]byte(e.config.Init), 0)
		options = append(options, p11.InitializeWithReserved(unsafe.Pointer(&argument[0])))
	}
	if err := e.ctx.Initialize(options...); err != nil {
		return e.errorf(hsm.ErrUnavailable, "the module does not initialise (%s): check its configuration, and that its service runs", codeName(err))
	}
	if e.isTPM() {
		e.tpm = &tpm{}
	}
	return nil
}

// findToken finds the only token that matches the configured label and serial number. Slot numbers cannot identify a token,
// because they change.
func (e *engine) findToken() error {
	slots, err := e.ctx.GetSlotList(true)
	if err != nil {
		return e.errorf(hsm.ErrUnavailable, "listing tokens failed (%s): check that the HSM is connected", codeName(err))
	}
	var seen []string
	var matches int
	for _, slot := range slots {
		t, err := e.ctx.GetTokenInfo(slot)
		if err != nil {
			continue // the unreadable slot may hold an unrelated token
		}
		label, serial := trimPadding(t.Label), trimPadding(t.SerialNumber)
		if t.Flags&p11.CKF_TOKEN_INITIALIZED != 0 {
			seen = append(seen, fmt.Sprintf("%q (serial %q)", label, serial))
		}
		if (e.config.Label == "" || e.config.Label == label) && (e.config.Serial == "" || e.config.Serial == serial) {
			matches++
			e.slot, e.token = slot, t
			e.info = hsm.Info{Module: e.config.Module, Label: label, Serial: serial, Manufacturer: trimPadding(t.ManufacturerID), Model: trimPadding(t.Model)}
		}
	}
	const hidden = "check that the HSM is connected, and that this user has the permissions for its device or token files"
	list := strings.Join(seen, ", ")
	switch {
	case matches == 1:
		return nil
	case matches > 1:
		return e.errorf(hsm.ErrTokenMissing, "%d tokens match: give the serial number too; the module shows %s", matches, list)
	case list == "" && e.isOpenSC():
		return e.errorf(hsm.ErrTokenMissing, "not found; the module shows no token at all: %s", polkitAdvice())
	case len(e.expected) > 0:
		return e.errorf(hsm.ErrTokenMissing, "the token with this node's keys is missing: connect it or put it back, "+
			"or correct its label and serial number (another token cannot replace it); the module shows %s; %s", cmp.Or(list, "none"), hidden)
	case list == "":
		return e.errorf(hsm.ErrTokenMissing, "not found; the module shows no token at all: %s; otherwise initialise one", hidden)
	}
	return e.errorf(hsm.ErrTokenMissing, "not found: initialise it, or correct the label; the module shows %s; %s", list, hidden)
}

// trimPadding removes padding: spaces according to the standard, and NUL bytes from some modules.
func trimPadding(s string) string { return strings.Trim(s, " \x00") }

// checkBeforeLogin refuses a login that could lock the PIN, or that cannot succeed. A service that is restarted again and again
// with a wrong PIN must not use the last attempt.
func (e *engine) checkBeforeLogin(token p11.TokenInfo) error {
	need := uint(e.config.Sessions) + reservedSessions //nolint:gosec // 1 to 64
	switch flags, most := token.Flags, min(sessionLimit(token.MaxSessionCount), sessionLimit(token.MaxRwSessionCount)); {
	case flags&p11.CKF_USER_PIN_LOCKED != 0 && e.tpm != nil:
		return e.loginError(p11.Error(p11.CKR_PIN_LOCKED))
	case flags&p11.CKF_USER_PIN_LOCKED != 0:
		return e.errorf(hsm.ErrPINLocked, "the PIN is locked, so no login was tried: let the token's security officer reset the PIN")
	case flags&p11.CKF_USER_PIN_FINAL_TRY != 0:
		return e.errorf(errLastAttempt, "one attempt is left before the PIN is locked, so no login was tried: "+
			"correct the PIN where the node reads it, then log in once with the vendor's tool")
	case most < need: // all of Warder's sessions are read/write
		return e.errorf(hsm.ErrUnavailable, "allows only %d sessions, but Warder needs %d: reduce hsm.sessions (Warder opens two more than configured)", most, need)
	}
	return nil
}

// sessionLimit converts a limit of CK_TOKEN_INFO. An unlimited one becomes CK_UNAVAILABLE_INFORMATION, which is the largest number.
func sessionLimit(count uint) uint {
	if count == p11.CK_EFFECTIVELY_INFINITE {
		return p11.CK_UNAVAILABLE_INFORMATION
	}
	return count
}

func (e *engine) firstLogin() error {
	if err := e.checkBeforeLogin(e.token); err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.logIn()
}

// logIn opens the session that keeps the login, and logs in. If the PIN is refused, logIn returns the same error from then on.
// The caller holds mu.
func (e *engine) logIn() error {
	if e.refused != nil {
		return e.refused
	}
	handle, err := e.openSession()
	if err != nil {
		return e.errorf(hsm.ErrUnavailable, "opening a session failed (%s): check that the HSM is connected and has free sessions", codeName(err))
	}
	if err := e.sendPIN(handle); err != nil {
		if !isTokenError(err) {
			err = e.loginError(err)
		}
		return errors.Join(err, e.ctx.CloseSession(handle))
	}
	e.login = handle
	return nil
}

// sendPIN logs in. If the PIN is refused, it wipes it and sets e.refused.
func (e *engine) sendPIN(session p11.SessionHandle) error {
	err := e.ctx.Login(session, p11.CKU_USER, string(e.pin))
	if errors.Is(err, p11.Error(p11.CKR_USER_ALREADY_LOGGED_IN)) {
		return nil
	}
	switch class := classify(err); {
	case class == classPIN, class == classLocked:
		e.refused = e.loginError(err)
	case e.isYubiHSM() && errors.Is(err, p11.Error(p11.CKR_ARGUMENTS_BAD)):
		e.refused = e.errorf(hsm.ErrPINRefused, "a YubiHSM's PIN is the ID of an authentication key in 4 hex digits, and then a password of "+
			"8 to 64 characters, as in 0001password (%s): correct the PIN where the node reads it, then run `warder operator unseal` there, "+
			"or repeat init or join", codeName(err))
	default:
		return err
	}
	clear(e.pin)
	return e.refused
}

// rebuildSessions replaces all sessions and handles and logs in again. It does nothing if another caller has done so since the given
// generation.
func (e *engine) rebuildSessions(generation uint64) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.generation.Load() != generation {
		return e.refused
	}
	e.generation.Add(1)
	clear(e.handles)
	for s := e.pool.pop(); s != nil; s = e.pool.pop() {
		e.closeSession(s)
	}
	e.closeCanarySession()          // YubiHSM's module forgets an expired login only when its last session is closed
	_ = e.ctx.CloseSession(e.login) // the session is probably invalid already
	if err := e.checkSameToken(); err != nil {
		return err
	}
	if err := e.logIn(); err != nil {
		return err
	}
	return e.resetCanary()
}

// checkSameToken checks that the slot still contains the same token, and that a login is safe. The PIN must not be sent to another one.
func (e *engine) checkSameToken() error {
	now, err := e.ctx.GetTokenInfo(e.slot)
	if err != nil {
		return e.errorf(hsm.ErrUnavailable, "reading the token's serial number failed (%s): check that the HSM is connected", codeName(err))
	}
	if now.SerialNumber != e.token.SerialNumber || now.Label != e.token.Label {
		return e.errorf(hsm.ErrTokenMissing, "another token is in its slot now (serial %q): put the node's token back", strings.TrimRight(now.SerialNumber, " \x00"))
	}
	return e.checkBeforeLogin(now)
}

// runWithRetry runs work on a session and retries once if that may help. If the return code does not reveal the cause of a failure, it runs
// the health check. If the token passes, the returned error has the kind whenHealthy.
func (e *engine) runWithRetry(what string, whenHealthy error, work func(*session) ([][]byte, error)) ([][]byte, error) {
	out, generation, err := e.runOnSession(work)
	if err != nil && !isTokenError(err) {
		retry, fatal := e.prepareRetry(what, generation, err)
		if fatal != nil {
			return nil, fatal
		}
		if retry {
			out, _, err = e.runOnSession(work)
		}
	}
	if err == nil || isTokenError(err) {
		return out, err
	}
	if permanent := e.permanentError(what, err); permanent != nil {
		return nil, permanent
	}
	if err := e.checkHealthAfterError(what, err); err != nil {
		return nil, err
	}
	if c := classify(err); c == classDevice || c == classSession {
		whenHealthy = hsm.ErrUnavailable // the input is not the cause
	}
	return nil, e.errorf(whenHealthy, "%s failed (%s), although the token passes its health check", what, codeName(err))
}

// prepareRetry rebuilds the sessions or runs the health check, as err requires. retry is false if a second attempt is useless.
func (e *engine) prepareRetry(what string, generation uint64, err error) (retry bool, fatal error) {
	switch classify(err) {
	case classSession:
		return true, e.rebuildSessions(generation)
	case classDevice:
		return true, e.checkHealthAfterError(what, err)
	case classBusy:
		return true, nil
	}
	return false, nil
}

// checkHealthAfterError runs the health check after an operation has failed with err. It returns nil if the token still works.
func (e *engine) checkHealthAfterError(what string, err error) error {
	checkErr := e.checkCanary()
	if checkErr == nil || !errors.Is(checkErr, hsm.ErrUnavailable) {
		return checkErr
	}
	return e.errorf(hsm.ErrUnavailable, "%s failed (%s), and so did the health check: %s", what, codeName(err), e.advice(err))
}

// runOnSession runs work on a pooled session. Any error other than a tokenError closes the session, because the session may be broken.
func (e *engine) runOnSession(work func(*session) ([][]byte, error)) ([][]byte, uint64, error) {
	generation := e.generation.Load()
	s, err := e.acquireSession()
	if err != nil {
		return nil, generation, err
	}
	out, err := work(s)
	if err == nil || isTokenError(err) {
		e.releaseSession(s)
	} else {
		e.closeSession(s)
	}
	return out, s.generation, err
}

func isTokenError(err error) bool {
	_, ok := errors.AsType[*tokenError](err)
	return ok
}
