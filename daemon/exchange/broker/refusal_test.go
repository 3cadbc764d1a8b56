package broker_test

import (
	"encoding/json"
	"strings"
	"testing"

	"warder/daemon/exchange/wire"
)

// A refusal must be valid JSON that contains its reason, also if the request is not valid.
func TestRefusalsContainTheReason(t *testing.T) {
	for _, name := range registry(t).Names() {
		p := profile(t, name)
		for _, host := range p.Hosts {
			for _, r := range []wire.Request{{Method: "POST", URL: "https://" + host + "/v2/x"}, {Method: "POST", URL: "https://" + host + "/v1/x"}, {Method: "none"}} {
				status, body := p.RefusalResponse(r, nil, `policy "bots" permits no orders`)
				if status < 200 || status >= 500 || !json.Valid(body) || !strings.Contains(string(body), `policy \"bots\" permits no orders`) {
					t.Errorf("%s: got status %d and %s; want JSON that contains the reason", name, status, body)
				}
			}
		}
	}
}
