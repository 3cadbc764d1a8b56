package bots_test

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestDeadManSwitchWithAWebSocket(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		for name, c := range map[string]struct {
			timeout, renewal string
			disarm           []string // a message for each of the exchange's sockets
		}{
			"hyperliquid": {"10s", "scheduleCancel", []string{
				`{method: post, id: "#$message_id", request: {type: action, payload: {nonce: "#$nonce", action: {type: scheduleCancel}}}}`,
			}},
			"kraken": {"5s", "CancelAllOrdersAfter", []string{
				`{method: cancel_all_orders_after, req_id: "#$message_id", params: {timeout: 0, token: $token}}`,
				`{event: cancelAllOrdersAfter, reqid: "#$message_id", timeout: 0, token: $token}`,
			}},
		} {
			step(t, name, func() {
				s, u := f.newSessionAt(t, name)
				var sockets []*botSocket
				for _, spec := range s.sockets.Orders {
					socket, err := s.openSocket(f.bot, spec)
					must(t, err)
					sockets = append(sockets, socket)
				}
				u.run("limit set " + s.credential + " --dead-man " + c.timeout)
				retry(t, "the open connections alone cause a renewal", func() error {
					renewals := 0
					for _, r := range s.stub.Requests() {
						renewals += strings.Count(r.Path+r.Body, c.renewal)
					}
					if renewals < 2 {
						return fmt.Errorf("the timer was set %d times", renewals)
					}
					return nil
				})
				for i, text := range c.disarm {
					var message any
					must(t, yaml.Unmarshal([]byte(text), &message))
					got := sockets[i].send(s.newRequest(s.random, "WS "+s.sockets.Orders[i].URL, message, order{}))
					if got.isAdmitted() || !strings.Contains(got.body, "dead-man switch") {
						t.Errorf("%s: got %v", text, got)
					}
				}
				s.waitForTimers(1)
				for _, socket := range sockets {
					socket.close()
				}
				if name == "kraken" { // its timer is the shortest
					s.waitForTimers(0)
				}
			})
		}
	})
}
