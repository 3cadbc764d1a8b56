package broker_test

import (
	"bytes"
	"testing"

	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wsstream"
)

// sbeResponse has the status 200, one rate limit, the ID "node" and a message of fewer than 256 bytes.
func sbeResponse(message string) []byte {
	const start = "\x03\x00\x32\x00\x03\x00\x04\x00" + "\x00\xc8\x00" + "\x13\x00\x01\x00" + "0123456789012345678" + "\x04node"
	return append([]byte(start), append([]byte{byte(len(message)), 0, 0, 0}, message...)...)
}

const sbeAck = "\x08\x00\x2c\x01\x03\x00\x04\x00" + "\x39\x30\x00\x00\x00\x00\x00\x00"

func newSBEStream(t testing.TB) *wsstream.Stream {
	registry, _ := socketURLs(t)
	stream, err := wsstream.New("wss://ws-api.binance.com/ws-api/v3", registry.All())
	if err != nil {
		t.Fatal(err)
	}
	return stream
}

func TestAnswersInSBE(t *testing.T) {
	stream := newSBEStream(t)
	for message, want := range map[string]string{
		sbeAck: `{"orderId":12345}`,
		"\x0a\x00\x2e\x01\x03\x00\x04\x00" + "\xf8\xf8\x39\x30\x00\x00\x00\x00\x00\x00":             `{"orderId":12345}`,
		"\x02\x00\x33\x01\x03\x00\x04\x00" + "\x00\x00" + "\x01\x00x" + "\x10\x00\x00\x00" + sbeAck: `{"newOrderResponse":{"orderId":12345}}`,
		"\x02\x00\x64\x00\x03\x00\x04\x00" + "\x26\xf8":                                             `{"code":-2010}`,
		"\x02\x00\x64\x00\x03\x00\x04\x00" + "\x1b\xf8":                                             `{}`, // -2021
		sbeAck[:15]:                      `{}`,
		sbeAck[:4] + "\x04" + sbeAck[5:]: `{}`, // another schema
	} {
		incoming := stream.Read(framing.Frame{Data: sbeResponse(message), IsBinary: true})
		if incoming.AnswerTo != "node" {
			t.Fatalf("%q answers %q", message, incoming.AnswerTo)
		}
		if status, body := incoming.Answer(); status != 200 || string(body) != want {
			t.Errorf("%q: got %d %s, want %s", message, status, body, want)
		}
	}
	if !stream.Read(framing.Frame{Data: []byte("\x00\x00\x5b\x02\x03\x00\x04\x00"), IsBinary: true}).IsFill {
		t.Error("an execution report is no fill")
	}
}

// FuzzSBE checks that another ID changes nothing else in a frame.
func FuzzSBE(f *testing.F) {
	f.Add(sbeResponse(sbeAck))
	f.Add(sbeResponse("\x02\x00\x33\x01\x03\x00\x04\x00\x00\x00\x01\x00x\x10\x00\x00\x00" + sbeAck))
	f.Add([]byte(sbeAck))
	stream := newSBEStream(f)
	f.Fuzz(func(t *testing.T, data []byte) {
		frame, id := framing.Frame{Data: data, IsBinary: true}, []byte(nil)
		changed := stream.ReplaceIDs(frame, func(old []byte) []byte { id = old; return []byte("of-the-bot") })
		if stream.Read(frame).AnswerTo != "" && stream.Read(changed).AnswerTo != "of-the-bot" {
			t.Errorf("%q has become %q", data, changed.Data)
		}
		if back := stream.ReplaceIDs(changed, func([]byte) []byte { return id }); !bytes.Equal(back.Data, data) {
			t.Errorf("%q has come back as %q", data, back.Data)
		}
	})
}
