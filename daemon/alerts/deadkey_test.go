package alerts

import (
	"net/http"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
)

func TestRepeatedStatus401IsADeadKey(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	profile, err := profiles.Get("binance")
	if err != nil {
		t.Fatal(err)
	}
	order := wire.Request{Method: http.MethodPost, URL: "https://api.binance.com/api/v3/order?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1"}
	read := wire.Request{Method: http.MethodGet, URL: "https://api.binance.com/api/v3/account"}
	for name, c := range map[string]struct {
		request  wire.Request
		statuses []int
		checkErr error
		isDead   bool
	}{
		"a key that may only read": {order, []int{401, 401, 503, 401}, nil, true},
		"an order passes between":  {order, []int{401, 401, 200, 401}, nil, false},
		"other rejections":         {order, []int{400, 400, 400}, nil, false},
		"reads without a right":    {read, []int{401, 401, 401}, nil, false},
		"a key without a check":    {read, []int{401, 401, 401}, account.ErrUnsupported, true},
	} {
		var keys suspectKeys
		o, now := observed(0, nil), time.Unix(1_800_000_000, 0)
		if o.Call, err = profile.Parse(c.request); err != nil {
			t.Fatal(err)
		}
		for round, wantAlert := range []bool{c.isDead, false} { // a key that stays dead is reported once
			for _, o.Status = range c.statuses {
				o.Outcome = protocol.Answered
				keys.note(o, o.Status != http.StatusOK)
			}
			if now = now.Add(time.Hour); len(keys.takeDue(now)) != 1 || len(keys.takeDue(now)) != 0 {
				t.Errorf("%s: want one check", name)
			}
			if proof := keys.judge(o.Credential, c.checkErr); (proof != "") != wantAlert {
				t.Errorf("%s, round %d: got the proof %q", name, round, proof)
			}
		}
	}
}
