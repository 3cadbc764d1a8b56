package broker_test

import (
	"testing"

	"warder/daemon/exchange/framing"
)

func TestEarlySaleAtIQOptionHasTheAccountOfItsPosition(t *testing.T) {
	stream := streamAt(t, "iqoption.com/echo/websocket")
	for _, frame := range []string{
		`{"name":"balances","msg":[{"id":11,"type":1},{"id":14,"type":4}]}`,
		`{"name":"position-changed","msg":{"external_id":1,"user_balance_id":14}}`,
		`{"name":"positions","msg":{"positions":[{"external_id":2,"user_balance_id":11},{"external_id":3,"user_balance_id":14}]}}`,
	} {
		stream.Read(framing.Frame{Data: []byte(frame)})
	}
	for sale, want := range map[string]string{
		`"sell-options","body":{"options_ids":[1]}`:                 "demo",
		`"digital-options.close-position","body":{"position_id":3}`: "demo",
		`"sell-options","body":{"options_ids":[2]}`:                 "real",
		`"sell-options","body":{"options_ids":[1,2]}`:               "real",
		`"sell-options","body":{"options_ids":[4]}`:                 "real",
		`"sell-options","body":{"options_ids":[1,3]}`:               "demo",
		`"sell-options","body":{"options_ids":[1,4]}`:               "real",
		`"sell-options","body":{"options_ids":[]}`:                  "real",

		`"digital-options.close-position-batch","body":{"position_ids":[[1,3]]}`: "demo",
		`"digital-options.close-position-batch","body":{"position_ids":[1,[2]]}`: "real",
		`"digital-options.close-position-batch","body":{"position_ids":{"2":1}}`: "real",
	} {
		call, err := stream.Parse(framing.Frame{Data: []byte(`{"name":"sendMessage","msg":{"name":` + sale + `}}`)})
		if err != nil {
			t.Fatal(err)
		}
		if got := call.PolicyContext()["account"]; got != want {
			t.Errorf("%s: the account is %v, want %s", sale, got, want)
		}
	}
}
