//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
)

// recording collects the bytes of several connections.
type recording struct {
	mu    sync.Mutex
	bytes bytes.Buffer
}

func (r *recording) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.bytes.Write(p)
}

func (r *recording) contains(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return bytes.Contains(r.bytes.Bytes(), []byte(text))
}

// recordConnections returns the address of a TCP proxy for a server, and what its clients send and receive.
func recordConnections(t *testing.T, server string) (address string, sent, received *recording) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	sent, received = &recording{}, &recording{}
	var copying sync.WaitGroup
	t.Cleanup(func() { listener.Close(); copying.Wait() })
	copying.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			upstream, err := net.Dial("tcp", server)
			if err != nil {
				client.Close()
				continue
			}
			copying.Go(func() { io.Copy(upstream, io.TeeReader(client, sent)); upstream.Close() })
			copying.Go(func() { io.Copy(client, io.TeeReader(upstream, received)); client.Close() })
		}
	})
	return listener.Addr().String(), sent, received
}

// TestNoKeyOrSignatureReachesABot trades with ccxt at exchanges that repeat each request in their response. Every long word that an exchange has
// received, and the bot has not sent, is a part of a key or a signature. The agent passes responses on unchanged.
func TestNoKeyOrSignatureReachesABot(t *testing.T) {
	t.Parallel()
	f := newTradingFixture(t)
	f.exchanges.Header = func(r *stubexchange.Request) http.Header { return http.Header{"Your-Request": {fmt.Sprint(*r)}} }
	var accounts []account
	for _, exchange := range ccxtExchanges {
		accounts = append(accounts, f.lease(t, exchange))
	}
	agent := testcluster.StartAgent(t, f.context, f.egress...)
	address, sent, received := recordConnections(t, agent.Address)
	f.checkTrades(t, accounts, "50000", trade(t, ccxtBot("50000", "proxyUrl", "http://"+address, agent.CAFile), accounts))
	longWord, hosts := regexp.MustCompile(`[A-Za-z0-9]{16,}`), map[string]bool{}
	for _, r := range f.exchanges.Requests() {
		for _, word := range longWord.FindAllString(fmt.Sprint(r), -1) {
			if isNonce := strings.Trim(word, "0123456789") == ""; isNonce || sent.contains(word) {
				continue
			}
			if hosts[r.Host] = true; received.contains(word) {
				t.Errorf("the bot has received %s from %+v", word, r)
			}
		}
	}
	if len(hosts) < len(ccxtExchanges) || !received.contains("removed-by-warder") {
		t.Errorf("the test has found secrets only for %v, or the exchanges have not repeated them", hosts)
	}
}
