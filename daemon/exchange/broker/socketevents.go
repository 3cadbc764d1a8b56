package broker

import "bytes"

// eventFraming is for server-sent events (html.spec.whatwg.org, section 9.2): a response to GET that does not end. Each of its lines is a frame.
type eventFraming struct{}

// IsEventStream reports whether the broker serves the stream as server-sent events, and not as a WebSocket.
func (s *Stream) IsEventStream() bool { return s.socket.Framing == framingEvents }

func (eventFraming) readOutgoing(Frame) ([]byte, error) {
	return nil, malformed("a stream of events takes no messages")
}

func (eventFraming) write(_ Frame, json []byte) (Frame, error) { return Frame{Data: json}, nil }

func (eventFraming) readIncoming(f Frame) []byte {
	if data, isData := bytes.CutPrefix(f.Data, []byte("data:")); isData {
		return data
	}
	return nil
}
