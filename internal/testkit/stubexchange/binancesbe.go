package stubexchange

import (
	"context"
	"encoding/binary"

	"github.com/coder/websocket"
)

func (b *binanceSocket) isSBE() bool { return b.queryFields().text("responseFormat") == "sbe" }

// sendInFormat sends an answer or an event as JSON, or in SBE if the URL asks for that (sbe/schemas/spot_3_4.xml). Only the envelope, an
// order's ID and an error's code are real SBE. The rest of a message is the JSON.
func (b *binanceSocket) sendInFormat(value object) {
	if !b.isSBE() {
		b.send(value)
		return
	}
	f := messageFields(mustMarshalJSON(value))
	id := f.text("id")
	delete(f, "id")
	content := append(binanceSBEContent(f), mustMarshalJSON(f)...)
	frame := sbeMessage(50, uint8(0), uint16(max(200, f.number("status"))))
	frame = sbeAppend(frame, uint16(19), uint16(0), uint8(len(id)), []byte(id), uint32(len(content)), content) //nolint:gosec // they are short
	_ = b.conn.Write(context.Background(), websocket.MessageBinary, frame)
}

func binanceSBEContent(f fields) []byte {
	order := func(o fields) []byte { return sbeMessage(302, int8(-8), int8(-8), int64(o.number("orderId"))) }
	switch result := f.object("result"); {
	case f["error"] != nil:
		return sbeMessage(100, int16(f.object("error").number("code")))
	case f.object("event").text("e") == "executionReport":
		return sbeMessage(603)
	case result["newOrderResponse"] != nil:
		placed := order(result.object("newOrderResponse"))
		return sbeAppend(sbeMessage(307, uint8(0), uint8(0)), uint16(0), uint32(len(placed)), placed) //nolint:gosec // it is short
	case result["orderId"] != nil:
		return order(result)
	}
	return sbeMessage(0)
}

// sbeMessage returns a header of the schema 3:4, and a block with the values.
func sbeMessage(template uint16, values ...any) []byte {
	block := sbeAppend(nil, values...)
	return sbeAppend(nil, uint16(len(block)), template, uint16(3), uint16(4), block) //nolint:gosec // it is short
}

func sbeAppend(data []byte, values ...any) []byte {
	for _, value := range values {
		data, _ = binary.Append(data, binary.LittleEndian, value) // cannot fail for numbers and bytes
	}
	return data
}
