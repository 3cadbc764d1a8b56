package listener

import "net"

// ReplaceAPIListener closes the first TCP listener, and makes Run accept connections from inner instead.
func (s *Server) ReplaceAPIListener(inner net.Listener) error {
	limited := s.listeners[0].Listener.(*limitedListener)
	tcp := limited.Listener
	limited.Listener = inner
	return tcp.Close()
}
