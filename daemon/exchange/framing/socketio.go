package framing

import (
	"bytes"
	"encoding/json"
	"slices"

	"warder/daemon/exchange/wire"
)

// socketIOFraming is Socket.IO 5 on Engine.IO 4, in the default namespace and without acknowledgements. Profiles see each packet as an object:
//
//	42["name",DATA]                                   {"event":"name","data":DATA}
//	451-["name",{"_placeholder":true,"num":0}]        nothing; the next binary frame has DATA
//	0{…}  40{…}  41  2                                {"packet":"0"}, and so on
//
// A bot may send only events in one frame. The other packets that it needs belong into keep_alives.
type socketIOFraming struct {
	announced json.RawMessage // the name of the event whose data the next binary frame has, or nil
}

const (
	SocketIOEvent       = "42"
	socketIOBinaryEvent = "451-" // with one attachment
)

// SocketIOPacket is an event as profiles see it.
type SocketIOPacket struct {
	Event json.RawMessage `json:"event"`
	Data  json.RawMessage `json:"data"`
}

// ParseSocketIOEvent parses a list with the event's name and at most one argument.
func ParseSocketIOEvent(list []byte) (p SocketIOPacket, ok bool) {
	var parts []json.RawMessage
	if !bytes.HasPrefix(list, []byte("[")) || json.Unmarshal(list, &parts) != nil || len(parts) == 0 || len(parts) > 2 || parts[0][0] != '"' {
		return p, false
	}
	if p.Event = parts[0]; len(parts) == 2 {
		p.Data = parts[1]
	}
	return p, true
}

// object keeps the bytes of both parts, which json.Marshal would not.
func (p SocketIOPacket) object() []byte {
	if p.Data == nil {
		return slices.Concat([]byte(`{"event":`), p.Event, []byte("}"))
	}
	return slices.Concat([]byte(`{"event":`), p.Event, []byte(`,"data":`), p.Data, []byte("}"))
}

func (*socketIOFraming) ReadOutgoing(f Frame) ([]byte, error) {
	if list, isEvent := bytes.CutPrefix(f.Data, []byte(SocketIOEvent)); isEvent && !f.IsBinary {
		if p, ok := ParseSocketIOEvent(list); ok {
			return p.object(), nil
		}
	}
	return nil, wire.Malformedf(`the message must be a Socket.IO event in a text frame, such as 42["name",{…}]`)
}

func (*socketIOFraming) Write(_ Frame, object []byte) (Frame, error) {
	var p SocketIOPacket
	if json.Unmarshal(object, &p) != nil || p.Event == nil {
		return Frame{}, wire.Malformedf("a Socket.IO event needs a name")
	}
	data := slices.Concat([]byte(SocketIOEvent+"["), p.Event)
	if p.Data != nil {
		data = slices.Concat(data, []byte(","), p.Data)
	}
	return Frame{Data: append(data, ']')}, nil
}

func (s *socketIOFraming) ReadIncoming(f Frame) []byte {
	if f.IsBinary {
		p := SocketIOPacket{s.announced, f.Data}
		if s.announced = nil; p.Event == nil || !json.Valid(p.Data) {
			return nil
		}
		return p.object()
	}
	list := bytes.TrimLeft(f.Data, "0123456789-")
	switch kind := string(f.Data[:len(f.Data)-len(list)]); kind {
	case SocketIOEvent:
		if p, ok := ParseSocketIOEvent(list); ok {
			return p.object()
		}
	case socketIOBinaryEvent:
		p, _ := ParseSocketIOEvent(list) // without a name, the attachment is ignored
		s.announced = p.Event
	case "0", "2", "40", "41", "44":
		return []byte(`{"packet":"` + kind + `"}`)
	}
	return nil
}
