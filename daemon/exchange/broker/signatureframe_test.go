package broker_test

import (
	"encoding/json"
	"strings"
	"testing"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wsstream"
)

// FuzzBareSignature checks that each frame for KuCoin's orders is either parsed, or refused in JSON.
func FuzzBareSignature(f *testing.F) {
	for _, seed := range []string{strings.Repeat("A", 43) + "=", strings.Repeat("A", 42) + `"=`, `{"signature":"a"}`, `{"id":"1","op":"ping"}`} {
		f.Add([]byte(seed))
	}
	profiles, err := catalog.Builtin()
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		stream, err := wsstream.New("wss://wsapi.kucoin.com/v1/private", profiles.All())
		if err != nil {
			t.Fatal(err)
		}
		frame := framing.Frame{Data: data}
		call, err := stream.Parse(frame)
		if err == nil && !json.Valid(data) && call.MessageName() != "signature" {
			t.Errorf("%q is no JSON, but counts as the message %s", data, call.MessageName())
		}
		if refusal := stream.Refusal(frame, err, false, "refused")[0]; !json.Valid(refusal.Data) {
			t.Errorf("the refusal of %q is %q", data, refusal.Data)
		}
	})
}
