package framing

import (
	"encoding/json"
	"reflect"
	"testing"

	"warder/daemon/exchange/wire"
)

func TestSocketIOReadsFramesOfTheBroker(t *testing.T) {
	framing := &socketIOFraming{}
	for _, step := range []struct {
		frame    string
		isBinary bool
		want     string
	}{
		{`0{"sid":"a"}`, false, `{"packet":"0"}`},
		{`41`, false, `{"packet":"41"}`},
		{`42["NotAuthorized"]`, false, `{"event":"NotAuthorized"}`},
		{`451-["successopenOrder",{"_placeholder":true,"num":0}]`, false, ""},
		{`2`, false, `{"packet":"2"}`},
		{`{"id":1.50}`, true, `{"event":"successopenOrder","data":{"id":1.50}}`},
		{`{"id":2}`, true, ""},
		{`451-["updateStream",{"_placeholder":true,"num":0}]`, false, ""},
		{`1,"event":"successauth"`, true, ""},
		{`42/other,["successauth"]`, false, ""},
	} {
		if got := framing.ReadIncoming(Frame{[]byte(step.frame), step.isBinary}); string(got) != step.want {
			t.Errorf("%s: got %s, want %s", step.frame, got, step.want)
		}
	}
}

// The broker must get the event that the profile has read, and no other.
func FuzzSocketIO(f *testing.F) {
	for _, seed := range []string{`42["a",{"b":1e2}]`, `42[ "a" , null ] `, `42["a",1,2]`, `421["a"]`, `451-["a",{}]`, `42["a"]["b"]`, `42[1]`, "40"} {
		f.Add([]byte(seed), []byte(`{"b":1}`))
	}
	f.Fuzz(func(t *testing.T, frame, attachment []byte) {
		framing := &socketIOFraming{}
		for _, incoming := range []Frame{{Data: frame}, {attachment, true}} {
			if text := framing.ReadIncoming(incoming); text != nil && !json.Valid(text) && len(text) < 10000 { // longer ones can be nested too deep
				t.Fatalf("%q is read as %q", incoming.Data, text)
			}
		}
		object, err := framing.ReadOutgoing(Frame{Data: frame})
		if err != nil {
			return
		}
		written, err := framing.Write(Frame{}, object)
		if err != nil {
			t.Fatalf("%q cannot be written: %v", object, err)
		}
		read, sent := wire.DecodeAnswer(object).(map[string]any), wire.DecodeAnswer(written.Data[2:]).([]any)
		if !reflect.DeepEqual(sent, wire.DecodeAnswer(frame[2:])) || len(read) != len(sent) || !reflect.DeepEqual(sent, []any{read["event"], read["data"]}[:len(sent)]) {
			t.Fatalf("%q is read as %q, and sent as %q", frame, object, written.Data)
		}
	})
}
