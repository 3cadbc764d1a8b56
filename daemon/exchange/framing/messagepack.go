package framing

import (
	"strconv"
	"unicode/utf8"

	"github.com/tinylib/msgp/msgp"

	"warder/daemon/exchange/wire"
)

// messagePackFraming has MessagePack in binary frames, and JSON in text frames. It reads only texts, whole numbers, booleans, nil, lists and
// maps. Bots send nothing else, and a broker's frame with other types has market data, which Warder need not know.
type messagePackFraming struct{}

func (messagePackFraming) ReadOutgoing(f Frame) ([]byte, error) {
	if !f.IsBinary {
		return f.Data, nil
	}
	text, rest, ok := appendAsJSON(nil, f.Data, wire.MaxJSONDepth)
	if !ok || len(rest) > 0 {
		return nil, wire.Malformedf("a binary message must be one value in MessagePack, without fractions, binary data or extensions")
	}
	return text, nil
}

func (messagePackFraming) Write(like Frame, json []byte) (Frame, error) {
	if !like.IsBinary {
		return Frame{Data: json}, nil
	}
	x, err := wire.ParseJSON(json)
	if err != nil {
		return Frame{}, err
	}
	packed, err := x.AppendMessagePack(nil, 0)
	return Frame{packed, true}, err
}

func (m messagePackFraming) ReadIncoming(f Frame) []byte {
	if len(f.Data) > MaxIncoming {
		return nil
	}
	text, _ := m.ReadOutgoing(f) // nil after an error
	return text
}

// appendAsJSON appends the first value of packed, and returns the bytes after it. Lists and maps may be nested depth times.
func appendAsJSON(out, packed []byte, depth int) (text, rest []byte, ok bool) {
	switch kind := msgp.NextType(packed); kind { //nolint:exhaustive // the other types are refused
	case msgp.NilType:
		return append(out, "null"...), packed[1:], true
	case msgp.BoolType:
		v, rest, err := msgp.ReadBoolBytes(packed)
		return strconv.AppendBool(out, v), rest, err == nil
	case msgp.IntType:
		v, rest, err := msgp.ReadInt64Bytes(packed)
		return strconv.AppendInt(out, v, 10), rest, err == nil
	case msgp.UintType:
		v, rest, err := msgp.ReadUint64Bytes(packed)
		return strconv.AppendUint(out, v, 10), rest, err == nil
	case msgp.StrType:
		v, rest, err := msgp.ReadStringBytes(packed)
		return append(out, wire.QuoteJSON(v)...), rest, err == nil && utf8.ValidString(v)
	case msgp.ArrayType, msgp.MapType:
		if depth > 0 {
			return appendMembersAsJSON(out, packed, kind == msgp.MapType, depth-1)
		}
	}
	return nil, nil, false
}

func appendMembersAsJSON(out, packed []byte, isMap bool, depth int) (text, rest []byte, ok bool) {
	readHeader, brackets := msgp.ReadArrayHeaderBytes, "[]"
	if isMap {
		readHeader, brackets = msgp.ReadMapHeaderBytes, "{}"
	}
	count, packed, err := readHeader(packed)
	out, ok = append(out, brackets[0]), err == nil
	for i := uint32(0); ok && i < count; i++ {
		if i > 0 {
			out = append(out, ',')
		}
		if isMap {
			if msgp.NextType(packed) != msgp.StrType {
				return nil, nil, false
			}
			if out, packed, ok = appendAsJSON(out, packed, depth); !ok {
				break
			}
			out = append(out, ':')
		}
		out, packed, ok = appendAsJSON(out, packed, depth)
	}
	return append(out, brackets[1]), packed, ok
}
