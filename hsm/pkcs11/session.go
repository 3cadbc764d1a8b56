package pkcs11

import (
	"crypto/sha256"
	"slices"
	"sync"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

// cachedKeys is the number of unwrapped device keys that a session keeps. Closing the session destroys them.
const cachedKeys = 16

// session is a PKCS#11 session. It has only one user at a time.
type session struct {
	handle     p11.SessionHandle
	generation uint64 // the engine's generation when the session was opened
	keys       map[[sha256.Size]byte]p11.ObjectHandle
	order      [][sha256.Size]byte // least recently used first
}

// sessionPool contains the idle sessions. The session that was used last is taken first, because its cache probably contains the next
// device key. The pool does not limit how many sessions are open; the parent process does.
type sessionPool struct {
	mu   sync.Mutex
	idle []*session
}

// acquireSession returns an idle session, or opens a new one.
func (e *engine) acquireSession() (*session, error) {
	if s := e.pool.pop(); s != nil {
		return s, nil
	}
	generation := e.generation.Load()
	handle, err := e.openSession()
	if err != nil && classify(err) != classSession {
		return nil, e.errorf(hsm.ErrUnavailable, "opening a session failed (%s): check that the HSM is connected and has free sessions", codeName(err))
	}
	if err != nil {
		return nil, err
	}
	return &session{handle: handle, generation: generation, keys: map[[sha256.Size]byte]p11.ObjectHandle{}}, nil
}

func (p *sessionPool) pop() *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	s := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	return s
}

// releaseSession returns a session to the pool. It closes the session if rebuildSessions has replaced all sessions since.
func (e *engine) releaseSession(s *session) {
	e.pool.mu.Lock()
	if s.generation == e.generation.Load() {
		e.pool.idle = append(e.pool.idle, s)
		s = nil
	}
	e.pool.mu.Unlock()
	if s != nil {
		e.closeSession(s)
	}
}

// closeSession closes a session. It ignores errors, because the session may be lost already.
func (e *engine) closeSession(s *session) { _ = e.ctx.CloseSession(s.handle) }

func (e *engine) openSession() (p11.SessionHandle, error) {
	return e.ctx.OpenSession(e.slot, p11.CKF_SERIAL_SESSION|p11.CKF_RW_SESSION)
}

// cachedDeviceKey returns the handle of an unwrapped device key, and marks the key as recently used.
func (s *session) cachedDeviceKey(key [sha256.Size]byte) (p11.ObjectHandle, bool) {
	handle, ok := s.keys[key]
	if ok {
		s.touch(key)
	}
	return handle, ok
}

// touch moves a device key to the end of s.order.
func (s *session) touch(key [sha256.Size]byte) {
	s.order = slices.DeleteFunc(s.order, func(k [sha256.Size]byte) bool { return k == key })
	s.order = append(s.order, key)
}

// cacheDeviceKey adds the handle of an unwrapped device key. If the cache is full, it returns the handle that the caller must destroy.
func (s *session) cacheDeviceKey(key [sha256.Size]byte, handle p11.ObjectHandle) (evicted p11.ObjectHandle, full bool) {
	if len(s.order) == cachedKeys {
		oldest := s.order[0]
		evicted, full = s.keys[oldest], true
		delete(s.keys, oldest)
		s.order = s.order[1:]
	}
	s.keys[key] = handle
	s.touch(key)
	return evicted, full
}
