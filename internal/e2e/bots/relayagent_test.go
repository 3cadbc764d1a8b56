package bots_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"

	"warder/api/gateway"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

func (r relayTest) entryPoints() {
	agent, roots := r.startAgent(), x509.NewCertPool()
	ca, err := os.ReadFile(agent.caFile)
	must(r.t, err)
	roots.AppendCertsFromPEM(ca)
	address, trust, ctx := agent.Addr().String(), &tls.Config{RootCAs: roots}, r.t.Context()
	toAgent := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return memnet.Of(r.t).Dial(ctx, network, address)
	}
	for name, dial := range map[string]func(string) (frameSocket, error){
		"prefix":   func(u string) (frameSocket, error) { return dialWith(ctx, newTransport(r.t), "ws://"+address+"/"+u) },
		"base URL": func(u string) (frameSocket, error) { return r.dialAgent(ctx, address, u) },
		"proxy": func(u string) (frameSocket, error) {
			proxy := http.ProxyURL(&url.URL{Scheme: "http", Host: address})
			return dialWith(ctx, &http.Transport{DialContext: toAgent, Proxy: proxy, TLSClientConfig: trust}, u)
		},
		"redirect": func(u string) (frameSocket, error) {
			return dialWith(ctx, &http.Transport{DialContext: toAgent, TLSClientConfig: trust}, u)
		},
	} {
		b, err := r.openSocketWith(r.tradeSocket(), dial)
		if err != nil {
			r.t.Fatalf("%s: %v", name, err)
		}
		expectAnswer(r.t, b.buy(100, 0.01), gateway.Answered, `"retCode":0`)
		if name != "base URL" {
			b.close()
		}
	}
	r.expectSockets(1)
	r.checkCanaries(agent)
}

func (r relayTest) throughAgent(agent *recordingAgent, spec *orderSocket) *botSocket {
	b, err := r.openSocketWith(spec, func(u string) (frameSocket, error) { return r.dialAgent(r.t.Context(), agent.Addr().String(), u) })
	must(r.t, err)
	return b
}

func (r relayTest) publicChannels() {
	isFromNode := func(m stubexchange.Request) bool { return m.Header.Get("User-Agent") == "warder" }
	agent := r.startAgent()
	public := r.throughAgent(agent, &orderSocket{URL: bybitPrivate})
	for range 10 {
		public.write(`{"op":"ping"}`)
	}
	public.write(`{"op":"unsubscribe","req_id":"before","args":["tickers"]}`)
	public.expectFrame(`"req_id":"before"`)
	if got := r.received("/v5/private"); slices.ContainsFunc(got, isFromNode) {
		r.t.Errorf("a connection without a login has used the node: %+v", got)
	}
	login, err := public.sign(r.newRequest(r.random, "WS "+bybitPrivate, r.tradeSocket().Login[0], order{}), "1")
	must(r.t, err)
	public.write(string(login))
	public.expectFrame(`"op":"auth"`, `"success":true`)
	if got := r.received(`"before"`); len(got) != 2 || !isFromNode(got[1]) || len(r.received("ping")) != 10+8 {
		r.t.Errorf("the node's connection has got %+v and %d pings, want the subscription and the first 8 pings", got[1:], len(r.received("ping"))-10)
	}
	r.expectSockets(1)
}

func (r relayTest) refusedLogin() {
	agent := r.startAgent()
	open := r.throughAgent(agent, r.privateSocket())
	open.expectFrame(`"op":"subscribe"`)
	r.revokeLease()
	open.expectEnd(1008, "the lease was revoked")
	refused := r.throughAgent(agent, r.tradeSocket())
	refused.expectEnd(1008, "the lease was revoked")
	must(r.t, refused.hasFrame(`"retCode":10005`, `"op":"auth"`, "the lease was revoked"))
}
