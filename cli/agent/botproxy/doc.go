// Package botproxy is the agent of a bot: an HTTP server beside a bot that passes the bot's requests to brokers through Warder.
//
// The bot signs its requests with a lease, which is worth nothing to the broker. The agent finds the lease in a request and sends the
// request to a node. The node verifies it, asks the policies, signs it with the real credential, and sends it to the broker. The agent
// knows no broker's API and holds no broker's secret.
//
// A bot reaches the agent in one of four ways:
//
//	http://127.0.0.1:8450/https://api.example.com/api/v3/order    the whole URL after the agent's address (proxyUrl of ccxt)
//	http://127.0.0.1:8450/x/api.example.com/api/v3/order          another base URL
//	CONNECT api.example.com:443                                   HTTPS proxy; the agent decrypts TLS with its own CA certificate
//	TLS handshake for api.example.com                             name redirect: the bot's /etc/hosts leads to the agent's port
//
// Requests without a lease, such as those for candles, go to the broker directly. So does a WebSocket, until the bot logs in on it.
// If such a request is signed, the bot has a real key. The agent reports that to the cluster, and can refuse the request.
// A bot may use its own key at a service without orders, such as the API of its language model, unless it has a lease for that service.
//
// The agent answers two paths itself: / has its status, and /limits says what the bot may still do.
package botproxy
