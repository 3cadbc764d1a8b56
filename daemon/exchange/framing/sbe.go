package framing

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"

	"golang.org/x/crypto/cryptobyte"
)

// sbeFraming is JSON, but the broker's binary frames have Binance's Simple Binary Encoding. It reads of them only what the limits need.
// The layouts are from sbe/schemas/spot_3_4.xml in binance-spot-api-docs. Numbers are little-endian.
//
//	message   block length u16 │ template u16 │ schema u16 │ version u16 │ block │ groups and data
//	response  block: deprecated u8, status u16 │ entry length u16, count u16, entries │ length u8, ID │ length u32, message
type sbeFraming struct{ jsonFraming }

const sbeSchema = 3

// The templates of messages.
const (
	sbeResponse        = 50
	sbeError           = 100
	sbeOrderAck        = 300
	sbeOrderResult     = 301
	sbeOrderFull       = 302
	sbeCancelReplace   = 307
	sbeExecutionReport = 603
)

// The errors of a cancelReplace, which do not say what became of the new order.
const cancelReplacePartlyFailed, cancelReplaceFailed = -2021, -2022

// sbeMessage is a message in SBE. Its template is 0 if it is malformed, or belongs to another schema.
type sbeMessage struct {
	template    int
	block, rest cryptobyte.String
}

func parseSBE(data cryptobyte.String) (m sbeMessage) {
	size, template, schema := readLittleEndian(&data, 2), readLittleEndian(&data, 2), readLittleEndian(&data, 2)
	if schema != sbeSchema || !data.Skip(2) || !data.ReadBytes((*[]byte)(&m.block), size) {
		return sbeMessage{}
	}
	m.template, m.rest = template, data
	return m
}

// readLittleEndian reads a number of at most 4 bytes. It returns -1 if the data is too short, or the number too large.
func readLittleEndian(data *cryptobyte.String, size int) int {
	var digits [4]byte
	if !data.CopyBytes(digits[:size]) || binary.LittleEndian.Uint32(digits[:]) > math.MaxInt32 {
		return -1
	}
	return int(binary.LittleEndian.Uint32(digits[:]))
}

// readPrefixed reads data after its length, which has size bytes. ok is false if there is less.
func readPrefixed(data *cryptobyte.String, size int) (content []byte, ok bool) {
	ok = data.ReadBytes(&content, readLittleEndian(data, size))
	return content, ok
}

// readResponse returns a response's status, its ID, and what follows the ID.
func (m sbeMessage) readResponse() (status int, id []byte, rest cryptobyte.String, ok bool) {
	if m.template != sbeResponse || !m.block.Skip(1) {
		return 0, nil, nil, false
	}
	status = readLittleEndian(&m.block, 2)
	entrySize, count := readLittleEndian(&m.rest, 2), readLittleEndian(&m.rest, 2)
	if min(status, entrySize, count) < 0 || !m.rest.Skip(entrySize*count) {
		return 0, nil, nil, false
	}
	id, ok = readPrefixed(&m.rest, 1)
	return status, id, m.rest, ok
}

// ReadIncoming returns the members that the frame would have in JSON, as far as the profile reads them.
func (sbeFraming) ReadIncoming(f Frame) []byte {
	if !f.IsBinary {
		return f.Data
	}
	members, message := map[string]any{}, parseSBE(f.Data)
	if status, id, rest, ok := message.readResponse(); ok {
		content, _ := readPrefixed(&rest, 4) // without it, the result is empty
		members["id"], members["status"], message = string(id), status, parseSBE(content)
	}
	if members["result"] = message.result(); message.template == sbeExecutionReport {
		members["event"] = map[string]string{"e": "executionReport"}
	}
	text, _ := json.Marshal(members) // cannot fail for texts and numbers
	return text
}

// result returns an order's ID, or an error's code.
func (m sbeMessage) result() map[string]any {
	var digits [8]byte
	switch m.template {
	case sbeError:
		code := int16(readLittleEndian(&m.block, 2)) //nolint:gosec // it has a sign
		if code != -1 && code != cancelReplacePartlyFailed && code != cancelReplaceFailed {
			return map[string]any{"code": code}
		}
	case sbeOrderAck, sbeOrderResult, sbeOrderFull:
		if (m.template == sbeOrderAck || m.block.Skip(2)) && m.block.CopyBytes(digits[:]) { // the others begin with two exponents
			return map[string]any{"orderId": binary.LittleEndian.Uint64(digits[:])}
		}
	case sbeCancelReplace:
		_, hasCancel := readPrefixed(&m.rest, 2)
		content, _ := readPrefixed(&m.rest, 4) // without it, the result is empty
		if placed := parseSBE(content); hasCancel && placed.template != sbeCancelReplace {
			return map[string]any{"newOrderResponse": placed.result()}
		}
	}
	return map[string]any{}
}

// ReplaceIDInSBE returns a binary frame after replace has changed the ID in it.
func ReplaceIDInSBE(f Frame, replace func([]byte) []byte) Frame {
	_, id, rest, ok := parseSBE(f.Data).readResponse()
	if other := replace(id); ok && len(other) <= math.MaxUint8 {
		before := f.Data[:len(f.Data)-len(rest)-len(id)-1]
		f.Data = slices.Concat(before, []byte{byte(len(other))}, other, rest) //nolint:gosec // checked above
	}
	return f
}
