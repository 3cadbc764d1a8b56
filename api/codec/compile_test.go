package codec_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"warder/api/codec"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

func TestUnsupportedRulesAreRefused(t *testing.T) {
	field := func(kind, rules string) string {
		return fmt.Sprintf(`field { name: "f" number: 1 %s options { [buf.validate.field] { %s } } }`, kind, rules)
	}
	const text, texts = "type: TYPE_STRING", "type: TYPE_STRING label: LABEL_REPEATED"
	const entry = `nested_type { name: "FEntry" options { map_entry: true }
		field { name: "key" number: 1 type: TYPE_STRING } field { name: "value" number: 2 type: TYPE_STRING } }`
	for _, test := range []struct{ inner, want string }{
		{field(text, `string { email: true }`), "StringRules.email"},
		{field(text, `string { pattern: "(" }`), "missing closing )"},
		{field(text, `cel { expression: "false" }`), "FieldRules.cel"},
		{field(text, `bytes { len: 1 }`), "FieldRules.bytes"},
		{field(text, `ignore: IGNORE_ALWAYS`), "IGNORE_ALWAYS"},
		{field(texts, `string { len: 1 }`), "FieldRules.string"},
		{field(texts, `repeated { items { required: true } }`), "FieldRules.required"},
		{field(texts, `repeated { items { string { uri: true } } }`), "StringRules.uri"},
		{field("type: TYPE_BYTES label: LABEL_REPEATED", `repeated { unique: true }`), "unique"},
		{field("type: TYPE_BYTES", `bytes { prefix: "a" }`), "BytesRules.prefix"},
		{field("type: TYPE_INT32", `int32 { gt: 1 }`), "FieldRules.int32"},
		{field("type: TYPE_UINT32", `uint32 { lt: 1 }`), "UInt32Rules.lt"},
		{field("type: TYPE_UINT32", `uint32 { gte: 2 lte: 1 }`), "upper bound"},
		{field(`type_name: "FEntry" label: LABEL_REPEATED`, "") + entry, "maps"},
		{`options { [buf.validate.message] { cel { expression: "false" } } }`, "MessageRules.cel"},
	} {
		request := requestAround(t, test.inner)
		if _, err := codec.NewChecker(request); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want an error about %s", test.inner, err, test.want)
		}
		for range 2 { // the first failure must leave no incomplete rules behind
			if err := newChecker(t).Check(request); reason.Of(err) != warderv1.Reason_REASON_INTERNAL {
				t.Errorf("%s: got %v, want an internal error", test.inner, err)
			}
		}
	}
}

// requestAround returns an empty request with one field. The field's type is a message with the given DescriptorProto, in text format.
func requestAround(t *testing.T, inner string) proto.Message {
	t.Helper()
	text := `name: "rules.proto" package: "rules" syntax: "proto3"
		message_type { name: "Request" field { name: "inner" number: 1 type_name: "Inner" } }
		message_type { name: "Inner" ` + inner + ` }`
	source := &descriptorpb.FileDescriptorProto{}
	if err := prototext.Unmarshal([]byte(text), source); err != nil {
		t.Fatal(err)
	}
	file, err := protodesc.NewFile(source, protoregistry.GlobalFiles)
	if err != nil {
		t.Fatal(err)
	}
	return dynamicpb.NewMessage(file.Messages().Get(0))
}
