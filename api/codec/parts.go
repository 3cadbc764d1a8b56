package codec

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxParts limits the number of fields and list elements in a request, nested messages included. An element of two bytes
// takes about a hundred bytes in memory once it is decoded, and requests are decoded before the caller is authenticated.
// Valid requests have less than a tenth of this number, except for plans.
const maxParts = 4096

// partsFor returns how many parts a request of up to maxBytes may have. Once decoded, they need no more memory than the request itself.
func partsFor(maxBytes int) int { return max(maxParts, maxBytes/128) }

// tooManyFields reports whether a message in protobuf's binary format has more than limit fields and list elements. If the data is
// malformed, only the parts before the error count.
func tooManyFields(data []byte, message protoreflect.MessageDescriptor, limit int) bool {
	const smallestPart = 2 // bytes
	return len(data) > smallestPart*limit && remainingFieldBudget(data, message, limit, maxDepth) < 0
}

// remainingFieldBudget subtracts the number of fields and list elements in data from limit. It stops counting once the result is negative.
func remainingFieldBudget(data []byte, message protoreflect.MessageDescriptor, limit, depth int) int {
	for len(data) > 0 && limit >= 0 {
		number, wireType, n := protowire.ConsumeTag(data)
		if n < 0 {
			return limit
		}
		size := protowire.ConsumeFieldValue(number, wireType, data[n:])
		if size < 0 {
			return limit
		}
		value := data[n : n+size]
		data = data[n+size:]
		limit--
		field := message.Fields().ByNumber(number)
		if wireType != protowire.BytesType || field == nil || depth == 0 {
			continue
		}
		content, _ := protowire.ConsumeBytes(value)
		switch {
		case field.Message() != nil:
			limit = remainingFieldBudget(content, field.Message(), limit, depth-1)
		case field.IsPacked():
			limit -= len(content)
		}
	}
	return limit
}

// tooManyJSONFields reports whether a message in JSON has more than limit fields and list elements.
func tooManyJSONFields(data []byte, limit int) bool {
	return len(data) > limit && countJSONFields(data) > limit
}

// countJSONFields counts the characters outside strings that start an object or a list or separate their elements. The
// result is at least the number of fields and elements. Counting the tokens of a jsontext.Decoder takes 40 % longer or more.
func countJSONFields(data []byte) (parts int) {
	inString, escaped := false, false
	for _, c := range data {
		switch {
		case escaped:
			escaped = false
		case inString:
			escaped, inString = c == '\\', c != '"'
		case c == '"':
			inString = true
		case c == ',' || c == '{' || c == '[':
			parts++
		}
	}
	return parts
}
