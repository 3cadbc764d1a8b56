// Package framing converts the frames of a WebSocket from and to the JSON that profiles describe. It knows Socket.IO, MessagePack,
// Binance's SBE and server-sent events. Begin with [Name.NewCodec].
package framing

import (
	"bytes"
	"fmt"

	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// Frame is one message on a WebSocket, as it is sent.
type Frame struct {
	Data     []byte
	IsBinary bool
}

// Codec converts the frames of one connection from and to JSON, which profiles describe.
// Only one goroutine calls ReadIncoming. The other methods are safe for concurrent use.
type Codec interface {
	// ReadOutgoing returns the JSON in a bot's frame. Its errors wrap [wire.ErrMalformed].
	ReadOutgoing(Frame) ([]byte, error)
	// Write returns a frame in the same form as the bot's frame like, with another content.
	Write(like Frame, json []byte) (Frame, error)
	// ReadIncoming returns the JSON in a broker's frame, or nil if there is none.
	ReadIncoming(Frame) []byte
}

// Name is the name of a framing in a profile. The default is json.
type Name string

// The framings that need more than a conversion of frames.
const SBE, Events Name = "binance-sbe", "events"

// UnmarshalText parses a framing in a profile.
func (n *Name) UnmarshalText(text []byte) error {
	if *n = Name(text); n.NewCodec() == nil {
		return fmt.Errorf("unknown framing %q", text)
	}
	return nil
}

// NewCodec returns the framing for one connection, or nil if the name is unknown.
func (n Name) NewCodec() Codec {
	return map[Name]Codec{
		"": jsonFraming{}, "json": jsonFraming{}, "bare-signature": signatureFraming{}, "msgpack": messagePackFraming{}, "socket.io": &socketIOFraming{},
		SBE: sbeFraming{}, Events: eventFraming{},
	}[n]
}

// jsonFraming has one JSON text in each frame.
type jsonFraming struct{}

func (jsonFraming) ReadOutgoing(f Frame) ([]byte, error) { return f.Data, nil }

func (jsonFraming) Write(like Frame, json []byte) (Frame, error) {
	return Frame{json, like.IsBinary}, nil
}

func (jsonFraming) ReadIncoming(f Frame) []byte { return f.Data }

// signatureFraming is jsonFraming, except that a frame can be a bare HMAC-SHA256 in base64. KuCoin's clients answer its challenge so.
// Profiles see that frame as {"signature": "…"}.
type signatureFraming struct{ jsonFraming }

var bareSignature = lazy.Regexp(`^[A-Za-z0-9+/]{43}=$`)

func (signatureFraming) ReadOutgoing(f Frame) ([]byte, error) {
	if bareSignature().Match(f.Data) {
		return []byte(`{"signature":"` + string(f.Data) + `"}`), nil
	}
	return f.Data, nil
}

func (signatureFraming) Write(like Frame, json []byte) (Frame, error) {
	if bareSignature().Match(like.Data) {
		if signature := wire.TextAt(wire.DecodeAnswer(json), "/signature"); signature != "" { // a refusal has none
			json = []byte(signature)
		}
	}
	return Frame{json, like.IsBinary}, nil
}

// eventFraming is for server-sent events (html.spec.whatwg.org, section 9.2): a response to GET that does not end. Each of its lines is a frame.
type eventFraming struct{}

func (eventFraming) ReadOutgoing(Frame) ([]byte, error) {
	return nil, wire.Malformedf("a stream of events takes no messages")
}

func (eventFraming) Write(_ Frame, json []byte) (Frame, error) { return Frame{Data: json}, nil }

func (eventFraming) ReadIncoming(f Frame) []byte {
	if data, isData := bytes.CutPrefix(f.Data, []byte("data:")); isData {
		return data
	}
	return nil
}

// MaxIncoming is the size in bytes above which Warder passes a frame on without parsing it.
const MaxIncoming = 1 << 20
