package stubexchange

import "net/http"

// binomo imitates what BinomoAPI expects. The token is the key's ID, and the device is its passphrase. Amounts count whole units, which is
// the worse of the two possibilities.
func binomo() exchange {
	return exchange{name: "binomo", hosts: []string{"api.binomo.com"}, serve: serveBinomo, sockets: socketAPI{
		hosts: map[string]string{"ws.binomo.com": "production"},
		refuse: func(_ *Server, key Key, r *Request) int {
			cookies := fields{}
			for _, cookie := range (&http.Request{Header: r.Header}).Cookies() {
				cookies[cookie.Name] = cookie.Value
			}
			if !hasBinomoHeaders(key, r) || cookies["authtoken"] != key.ID || cookies["device_id"] != key.Passphrase {
				return http.StatusUnauthorized
			}
			return 0
		},
		open: func(c *socket) func([]byte) {
			return (&binomoSocket{socket: c, joined: map[string]bool{"phoenix": true}}).handle
		},
	}}
}

func hasBinomoHeaders(key Key, r *Request) bool {
	return r.Header.Get("Authorization-Token") == key.ID && r.Header.Get("Device-Id") == key.Passphrase && r.Header.Get("Device-Type") == "web"
}

func serveBinomo(_ *Server, key Key, r *Request) Response {
	switch {
	case r.Path != "/bank/v1/read":
		return notFound(r)
	case !hasBinomoHeaders(key, r):
		return Response{http.StatusUnauthorized, object{"success": false}}
	}
	balance := func(account string) object {
		return object{"account_type": account, "amount": maxStake, "currency": "USD"}
	}
	return Response{http.StatusOK, object{"success": true, "data": list{balance("demo"), balance("real")}}}
}

type binomoSocket struct {
	*socket
	joined map[string]bool // by topic
}

func (b *binomoSocket) handle(message []byte) {
	f := messageFields(message)
	topic, deal, status, response := f.text("topic"), f.object("payload"), "ok", object{}
	switch event := f.text("event"); {
	case event == "phx_join":
		b.joined[topic] = true
	case !b.joined[topic]:
		status, response["reason"] = "error", "unmatched topic"
	case topic == "bo" && event == "create":
		if id := b.openOption("binomo", deal.text("ric"), deal.text("trend"), deal.number("amount"), deal.text("deal_type") == "demo"); id != 0 {
			response["id"] = id
		} else {
			status, response["reasons"] = "error", list{object{"field": "amount", "validation": "amount_balance"}}
		}
	}
	b.send(object{"topic": topic, "event": "phx_reply", "ref": f["ref"], "payload": object{"status": status, "response": response}})
}
