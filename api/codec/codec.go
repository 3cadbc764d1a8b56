package codec

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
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
func HandlerOptions(maxBytes int) []connecthttp.Option {
	return []connecthttp.Option{
		connecthttp.WithCodecs(Binary(maxBytes), JSON(maxBytes)),
		connecthttp.WithCompressors(),
		connecthttp.WithReadMaxBytes(2 * maxBytes),
	}
}

// Codec is a codec for Connect that also works on a message's bytes.
type Codec interface {
	connect.Codec
	Marshal(message any) ([]byte, error)
	Unmarshal(data []byte, message any) error
}

// JSON returns the codec that HandlerOptions uses for application/json.
func JSON(maxBytes int) Codec { return jsonCodec{maxBytes: maxBytes} }

// Binary returns the codec that HandlerOptions uses for application/proto.
func Binary(maxBytes int) Codec { return binaryCodec{maxBytes: maxBytes} }

// These encode the responses. Their decoders are not strict, and must not get requests.
var (
	binaryEncoder = connectproto.BinaryCodec{}
	jsonEncoder   = connectproto.JSONCodec{MarshalOptions: protojson.MarshalOptions{EmitDefaultValues: true}}
)

// binaryCodec encodes messages in protobuf's binary format.
type binaryCodec struct{ maxBytes int }

func (binaryCodec) Name() string { return connect.CodecNameProto }

func (binaryCodec) Marshal(message any) ([]byte, error) {
	m, err := protoMessage(message)
	if err != nil {
		return nil, err
	}
	return proto.Marshal(m)
}

func (binaryCodec) MarshalWrite(ctx context.Context, dst io.Writer, message any) error {
	return binaryEncoder.MarshalWrite(ctx, dst, message)
}

func (c binaryCodec) UnmarshalRead(_ context.Context, src io.Reader, message any) error {
	data, err := readAll(src)
	if err != nil {
		return err
	}
	return c.Unmarshal(data, message)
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
type jsonCodec struct{ maxBytes int }

func (jsonCodec) Name() string { return connect.CodecNameJSON }

func (jsonCodec) Marshal(message any) ([]byte, error) {
	m, err := protoMessage(message)
	if err != nil {
		return nil, err
	}
	return jsonEncoder.MarshalOptions.Marshal(m)
}

func (jsonCodec) MarshalWrite(ctx context.Context, dst io.Writer, message any) error {
	return jsonEncoder.MarshalWrite(ctx, dst, message)
}

func (c jsonCodec) UnmarshalRead(_ context.Context, src io.Reader, message any) error {
	data, err := readAll(src)
	if err != nil {
		return err
	}
	return c.Unmarshal(data, message)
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

// readAll returns the bytes of a message. Connect passes them in a buffer, which saves a copy.
func readAll(src io.Reader) ([]byte, error) {
	if buffer, ok := src.(*bytes.Buffer); ok {
		return buffer.Next(buffer.Len()), nil
	}
	return io.ReadAll(src)
}

func protoMessage(message any) (proto.Message, error) {
	m, ok := message.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("codec: %T is not a protobuf message", message)
	}
	return m, nil
}
