// Package oldnode has the facts about exchanges that nodes before 0.3.0 do not send. It gains no entries: later nodes take these facts
// from their profiles.
package oldnode

import warderv1 "warder/api/warder/v1"

// SampleURL is the request that `warder bench` signs if the node names none.
const SampleURL = "https://api.binance.com/api/v3/account?recvWindow=5000"

// ClientHints returns the hints for an exchange, or nil if its libraries need the usual settings.
func ClientHints(exchange string) *warderv1.ClientHints {
	return map[string]*warderv1.ClientHints{
		"bitget": {FreqtradeSpot: `"_ft_has_params": {"stoploss_blocks_assets": true}`},
		"kucoin": {CcxtFuturesClass: "kucoinfutures"},
		"oanda":  {NoCcxt: true},
		"deriv": {Lines: []*warderv1.ClientLines{
			{Name: "derivApi", Title: "@deriv/deriv-api, with the legacy API", Text: `const api = new DerivAPIBasic({ endpoint: "{wss}ws.derivws.com/", app_id: 1 }); // any app ID works
await api.authorize("{api_key}");`},
			{Name: "client", Title: "any client", Text: `POST {https}api.derivws.com/trading/v1/options/accounts/ACCOUNT/otp
Authorization: Bearer {api_key}
Deriv-App-ID: 1
then connect to data.url of the answer; replace ACCOUNT by the ID of your account at Deriv; any app ID works`},
		}},
	}[exchange]
}
