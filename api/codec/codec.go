package codec

import (
	"encoding/json"
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// maxDepth limits how deeply a request's messages are nested. The deepest request of warder.v1 has five levels.
const maxDepth = 16

// HandlerOptions returns the options for every handler of warder.v1: strict codecs for requests of up to maxBytes, and no
// compression. A small compressed request could expand to a large one, and the size of a compressed response would tell
// something about the secrets in it.
//
// Requests of up to twice maxBytes are still read, so that the refusal can carry the reason TOO_LARGE. Connect rejects
// larger ones without a reason.
func HandlerOptions(maxBytes int) []connect.HandlerOption {
	return []connect.HandlerOption{
		connect.WithCodec(binaryCodec{maxBytes: maxBytes}),
		connect.WithCodec(jsonCodec{name: "json", maxBytes: maxBytes}),
		connect.WithCodec(jsonCodec{name: "json; charset=utf-8", maxBytes: maxBytes}),
		connect.WithCompression("gzip", nil, nil),
		connect.WithReadMaxBytes(2 * maxBytes),
	}
}

// JSON returns the codec that HandlerOptions uses for application/json.
func JSON(maxBytes int) connect.Codec { return jsonCodec{name: "json", maxBytes: maxBytes} }

// Binary returns the codec that HandlerOptions uses for application/proto.
func Binary(maxBytes int) connect.Codec { return binaryCodec{maxBytes: maxBytes} }

// binaryCodec encodes messages in protobuf's binary format.
type binaryCodec struct{ maxBytes int }

func (binaryCodec) Name() string { return "proto" }

func (binaryCodec) Marshal(message any) ([]byte, error) {
	m, err := protoMessage(message)
	if err != nil {
		return nil, err
	}
	return proto.Marshal(m)
}

func (binaryCodec) MarshalAppend(dst []byte, message any) ([]byte, error) {
	m, err := protoMessage(message)
	if err != nil {
		return nil, err
	}
	return proto.MarshalOptions{}.MarshalAppend(dst, m)
}

func (c binaryCodec) Unmarshal(data []byte, message any) error {
	m, err := protoMessage(message)
	if err != nil {
		return err
	}
	if len(data) > c.maxBytes || tooManyFields(data, m.ProtoReflect().Descriptor(), partsFor(c.maxBytes)) {
		storeDecodeError(m, tooLarge, "")
		return nil
	}
	options := proto.UnmarshalOptions{RecursionLimit: maxDepth}
	if err := options.Unmarshal(data, m); err != nil {
		storeDecodeError(m, malformed, "")
	}
	return nil
}

// jsonCodec encodes messages in protobuf's JSON format. Responses include the fields that have their default value.
type jsonCodec struct {
	name     string
	maxBytes int
}

func (c jsonCodec) Name() string { return c.name }

func (jsonCodec) Marshal(message any) ([]byte, error) {
	m, err := protoMessage(message)
	if err != nil {
		return nil, err
	}
	return protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(m)
}

func (c jsonCodec) Unmarshal(data []byte, message any) error {
	m, err := protoMessage(message)
	if err != nil {
		return err
	}
	if len(data) > c.maxBytes || tooManyJSONFields(data, partsFor(c.maxBytes)) {
		storeDecodeError(m, tooLarge, "")
		return nil
	}
	if len(data) == 0 {
		return nil
	}
	options := protojson.UnmarshalOptions{DiscardUnknown: false, RecursionLimit: maxDepth}
	if err := options.Unmarshal(data, m); err != nil {
		storeJSONError(m, data, err)
	} else if !json.Valid(data) { // protojson accepts a number such as 1e
		storeDecodeError(m, malformed, "")
	}
	return nil
}

func protoMessage(message any) (proto.Message, error) {
	m, ok := message.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("codec: %T is not a protobuf message", message)
	}
	return m, nil
}
