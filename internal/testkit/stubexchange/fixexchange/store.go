package fixexchange

import (
	"sync"

	"github.com/quickfixgo/quickfix"
)

// Stores makes message stores in memory. With quickfixgo's own, a program crashes if it sends while the session answers a resend request.
type Stores struct{}

// Create implements [quickfix.MessageStoreFactory].
func (Stores) Create(id quickfix.SessionID) (quickfix.MessageStore, error) {
	inner, err := quickfix.NewMemoryStoreFactory().Create(id)
	return &lockedStore{MessageStore: inner}, err
}

// lockedStore guards what senders use: the messages and their number.
type lockedStore struct {
	quickfix.MessageStore
	mu sync.Mutex
}

func (s *lockedStore) NextSenderMsgSeqNum() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.MessageStore.NextSenderMsgSeqNum()
}

func (s *lockedStore) SaveMessageAndIncrNextSenderMsgSeqNum(number int, message []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.MessageStore.SaveMessageAndIncrNextSenderMsgSeqNum(number, message)
}

func (s *lockedStore) Reset() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.MessageStore.Reset()
}

func (s *lockedStore) IterateMessages(first, last int, visit func([]byte) error) error {
	s.mu.Lock()
	messages, err := s.GetMessages(first, last)
	s.mu.Unlock() // visit waits for senders
	for i := 0; i < len(messages) && err == nil; i++ {
		err = visit(messages[i])
	}
	return err
}
