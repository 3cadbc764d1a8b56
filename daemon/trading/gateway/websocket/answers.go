package websocket

import (
	"bytes"
	"math/rand/v2"
	"strconv"
	"sync"

	"warder/daemon/core/storage/cache"
)

// The node's IDs have 15 digits, so that brokers accept them as numbers and as texts. The first digits are the same within a connection.
const (
	idDigits = 15
	// keptIDs is for how many messages a connection certainly restores the bot's ID. Some brokers repeat the ID in later events.
	keptIDs = 512
)

// answers finds the messages that a broker's frames answer. It is safe for concurrent use.
type answers struct {
	mu         sync.Mutex // guards the fields below
	prefix     []byte
	waiting    map[string]*message               // by the node's ID
	botIDs     cache.Generations[string, string] // by the node's ID
	unfinished int                               // messages whose answers the bot has not got
}

// newID returns an ID that the bot cannot guess. The generator is ChaCha8 with a random seed.
func (a *answers) newID() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.prefix == nil {
		a.prefix = strconv.AppendInt(nil, 20_000+rand.Int64N(70_000), 10) //nolint:gosec // see above
	}
	return string(a.prefix) + strconv.FormatInt(1e9+rand.Int64N(9e9), 10) //nolint:gosec // see above
}

// expect notes a message that is about to be sent. Whoever takes it must call finish.
func (a *answers) expect(m *message) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waiting == nil {
		a.waiting = map[string]*message{}
	}
	a.waiting[m.id] = m
	a.botIDs.Put(m.id, m.botID, keptIDs)
	a.unfinished++
}

// take returns the message that waits for an answer with this ID, or nil. It returns each message once.
func (a *answers) take(id string) *message {
	a.mu.Lock()
	defer a.mu.Unlock()
	m := a.waiting[id]
	delete(a.waiting, id)
	if m != nil {
		a.botIDs.Set(id, m.botID) // many later messages may have displaced it
	}
	return m
}

func (a *answers) finish() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.unfinished--
}

func (a *answers) isIdle() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.unfinished == 0
}

// restoreIDs replaces the node's IDs in a broker's frame by the bot's.
func (a *answers) restoreIDs(data []byte) []byte {
	a.mu.Lock()
	defer a.mu.Unlock()
	var restored []byte
	copied := 0
	for at := 0; a.prefix != nil; at++ {
		next := bytes.Index(data[at:], a.prefix)
		if at += next; next < 0 || at+idDigits > len(data) {
			break
		}
		if botID, isOwn := a.botID(string(data[at : at+idDigits])); isOwn {
			restored = append(append(restored, data[copied:at]...), botID...)
			copied = at + idDigits
			at = copied - 1
		}
	}
	if copied == 0 {
		return data
	}
	return append(restored, data[copied:]...)
}

func (a *answers) botID(id string) (botID string, isOwn bool) {
	if m := a.waiting[id]; m != nil {
		return m.botID, true
	}
	return a.botIDs.Get(id)
}
