package lease

import (
	"slices"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
)

// Misuse records that an identity presented a lease that it does not own. The lease works only for its owner, but it was probably stolen, so the owner's
// machine may be compromised.
type Misuse struct {
	Lease     ID
	Owner, By identity.Principal
	Time      time.Time // of the first attempt
	Request   string    // its ID
}

// maxMisuses is how many misuses a node remembers. The audit log has all of them.
const maxMisuses = 32

// misuseLog records each identity's first attempt to use another identity's lease. It is safe for concurrent use.
type misuseLog struct {
	mu   sync.Mutex
	list []Misuse // guarded by mu
}

func (m *misuseLog) add(found Misuse) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if slices.ContainsFunc(m.list, func(other Misuse) bool { return other.Lease == found.Lease && other.By == found.By }) {
		return
	}
	if len(m.list) == maxMisuses {
		m.list = slices.Delete(m.list, 0, 1)
	}
	m.list = append(m.list, found)
}

// Misuses returns the latest misuses that this node has seen since it started.
func (s *Service) Misuses() []Misuse {
	s.misuses.mu.Lock()
	defer s.misuses.mu.Unlock()
	return slices.Clone(s.misuses.list)
}
