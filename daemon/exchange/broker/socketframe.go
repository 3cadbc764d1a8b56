package broker

import (
	"bytes"
	"fmt"
	"regexp"
)

// Frame is one message on a WebSocket, as it is sent.
type Frame struct {
	Data     []byte
	IsBinary bool
}

// framing converts the frames of one connection from and to JSON, which profiles describe.
// One goroutine calls readIncoming, and another one the other methods.
type framing interface {
	// readOutgoing returns the JSON in a bot's frame. Its errors wrap [ErrMalformed].
	readOutgoing(Frame) ([]byte, error)
	// write returns a frame in the same form as the bot's frame like, with another content.
	write(like Frame, json []byte) (Frame, error)
	// readIncoming returns the JSON in a broker's frame, or nil if there is none.
	readIncoming(Frame) []byte
}

// framingName is the name of a framing in a profile. The default is json.
type framingName string

// The framings that need more than a conversion of frames.
const framingSBE, framingEvents framingName = "binance-sbe", "events"

// UnmarshalText parses a framing in a profile.
func (n *framingName) UnmarshalText(text []byte) error {
	if *n = framingName(text); n.newFraming() == nil {
		return fmt.Errorf("unknown framing %q", text)
	}
	return nil
}

// newFraming returns the framing for one connection, or nil if the name is unknown.
func (n framingName) newFraming() framing {
	return map[framingName]framing{
		"": jsonFraming{}, "json": jsonFraming{}, "bare-signature": signatureFraming{}, "msgpack": messagePackFraming{}, "socket.io": &socketIOFraming{},
		framingSBE: sbeFraming{}, framingEvents: eventFraming{},
	}[n]
}

// jsonFraming has one JSON text in each frame.
type jsonFraming struct{}

func (jsonFraming) readOutgoing(f Frame) ([]byte, error) { return f.Data, nil }

func (jsonFraming) write(like Frame, json []byte) (Frame, error) {
	return Frame{json, like.IsBinary}, nil
}

func (jsonFraming) readIncoming(f Frame) []byte { return f.Data }

// signatureFraming is jsonFraming, except that a frame can be a bare HMAC-SHA256 in base64. KuCoin's clients answer its challenge so.
// Profiles see that frame as {"signature": "…"}.
type signatureFraming struct{ jsonFraming }

var bareSignature = regexp.MustCompile(`^[A-Za-z0-9+/]{43}=$`)

func (signatureFraming) readOutgoing(f Frame) ([]byte, error) {
	if bareSignature.Match(f.Data) {
		return []byte(`{"signature":"` + string(f.Data) + `"}`), nil
	}
	return f.Data, nil
}

func (signatureFraming) write(like Frame, json []byte) (Frame, error) {
	if bareSignature.Match(like.Data) {
		if signature := TextAt(DecodeAnswer(json), "/signature"); signature != "" { // a refusal has none
			json = []byte(signature)
		}
	}
	return Frame{json, like.IsBinary}, nil
}

// eventFraming is for server-sent events (html.spec.whatwg.org, section 9.2): a response to GET that does not end. Each of its lines is a frame.
type eventFraming struct{}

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

// maxIncoming is the size in bytes above which Warder passes a frame on without parsing it.
const maxIncoming = 1 << 20
