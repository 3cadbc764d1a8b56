// Package codec decodes and validates the requests of warder.v1. It refuses unknown and duplicate fields, oversized
// requests and values that break the rules in the .proto files, each with a stable reason (docs/reference/errors.md).
//
// If a codec fails, Connect answers without a reason and, for JSON, quotes a part of the body, which may contain secrets.
// The codecs of this package therefore never fail on a request's content. They store the error in the message, and
// [Checker.Check] returns it. So a server must call Check for every request, after it has authenticated the caller and
// before it uses the message.
//
// The rules are protovalidate's options, but this package checks them itself: protovalidate would link an interpreter for CEL into
// every program. It supports only the rules that warder.v1 uses, and [NewChecker] refuses any other. Add a new one in valuerules.go.
package codec
