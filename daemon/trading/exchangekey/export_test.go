package exchangekey

// Cached returns the number of credentials whose fields are in memory.
func (s *Store) Cached() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.cache)
}
