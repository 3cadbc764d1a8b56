package bots_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"warder/api/client"
	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
	"warder/internal/wsconn"
)

// recordingAgent is an agent in the test's process. It records what bots send and get, which is readable unless they use TLS.
type recordingAgent struct {
	net.Listener
	served *botproxy.Agent
	caFile string

	mu    sync.Mutex
	conns []*recordedConn // guarded by mu, like their buffers
}

type recordedConn struct {
	net.Conn
	agent          *recordingAgent
	fromBot, toBot bytes.Buffer
}

// startAgent starts an agent that reaches only the simulated exchanges.
func (s *session) startAgent(configure ...func(*botproxy.Config)) *recordingAgent {
	t, roots := s.t, x509.NewCertPool()
	authorities, err := os.ReadFile(s.caFile)
	must(t, err)
	roots.AppendCertsFromPEM(authorities)
	config := botproxy.Config{
		Client: s.bot, Identity: "bot", Dir: t.TempDir(), LeaseTTL: time.Hour, KeptKey: string(s.leaseFields["api_key"]), AnyUser: true, Log: t.Logf,
		Proxy: http.ProxyURL(&url.URL{Scheme: "http", Host: s.proxy}), Roots: roots, Network: memnet.Of(t),
		ExchangeKeys: map[string]string{s.name: string(s.leaseFields["api_key"])},
	}
	for _, change := range configure {
		change(&config)
	}
	served, err := botproxy.New(t.Context(), config)
	must(t, err)
	a := &recordingAgent{served: served, caFile: served.CAFile(), Listener: memnet.Listen(t)}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- served.Serve(ctx, a) }()
	t.Cleanup(func() { stop(); must(t, <-ended) })
	return a
}

// agentSocket is a bot's WebSocket to an agent.
type agentSocket struct{ conn *websocket.Conn }

// dialAgent opens a WebSocket with the agent as the base URL.
func (s *session) dialAgent(ctx context.Context, agent, url string) (frameSocket, error) {
	return dialWith(ctx, newTransport(s.t), "ws://"+agent+"/x/"+strings.TrimPrefix(url, "wss://"))
}

func newTransport(t *testing.T) *http.Transport {
	return &http.Transport{DialContext: memnet.Of(t).Dial}
}

func dialWith(ctx context.Context, transport *http.Transport, url string) (frameSocket, error) {
	conn, refusal, err := wsconn.Dial(ctx, transport, url, nil)
	if refusal != nil {
		return nil, fmt.Errorf("status %d: %s", refusal.Status, refusal.Body)
	} else if err != nil {
		return nil, err
	}
	conn.SetReadLimit(-1)
	return agentSocket{conn}, nil
}

func (s agentSocket) Read(ctx context.Context) (data []byte, isBinary bool, err error) {
	kind, data, err := s.conn.Read(ctx)
	if err != nil {
		status, reason := wsconn.CloseReason(err, err.Error())
		return nil, false, &client.SocketClosedError{Status: int(status), Reason: reason}
	}
	return data, kind == websocket.MessageBinary, nil
}

func (s agentSocket) Write(data []byte, isBinary bool) error {
	return wsconn.Write(s.conn, data, isBinary, patience)
}

func (s agentSocket) Close() { wsconn.Close(s.conn, websocket.StatusNormalClosure, "") }

func (a *recordingAgent) Accept() (net.Conn, error) {
	conn, err := a.Listener.Accept()
	if err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	recorded := &recordedConn{Conn: conn, agent: a}
	a.conns = append(a.conns, recorded)
	return recorded, nil
}

func (c *recordedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.agent.mu.Lock()
	defer c.agent.mu.Unlock()
	c.fromBot.Write(p[:n])
	return n, err
}

func (c *recordedConn) Write(p []byte) (int, error) {
	c.agent.mu.Lock()
	c.toBot.Write(p)
	c.agent.mu.Unlock()
	return c.Conn.Write(p)
}

// recorded returns all that bots have sent, without the masks of WebSocket frames, and all that they have got.
func (a *recordingAgent) recorded() (fromBots, toBots string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range a.conns {
		sent := c.fromBot.Bytes()
		if at := bytes.Index(bytes.ToLower(sent), []byte("upgrade: websocket")); at >= 0 {
			_, frames, _ := bytes.Cut(sent[at:], []byte("\r\n\r\n"))
			fromBots += unmask(frames)
		}
		fromBots, toBots = fromBots+string(sent), toBots+c.toBot.String()
	}
	return fromBots, toBots
}

// unmask returns the contents of a client's frames (RFC 6455, section 5.2), which must be shorter than 64 KiB.
func unmask(frames []byte) string {
	var text []byte
	for len(frames) >= 6 {
		size, start := int(frames[1]&0x7f), 6
		if size == 126 {
			size, start = int(binary.BigEndian.Uint16(frames[2:])), 8
		}
		if start+size > len(frames) {
			break
		}
		for i, b := range frames[start : start+size] {
			text = append(text, b^frames[start-4+i%4])
		}
		frames = frames[start+size:]
	}
	return string(text)
}

var possibleSecret = regexp.MustCompile(`[A-Za-z0-9]{20,}`)

// addedClientID matches the name that Warder gives to a purchase without one. The exchange's answers repeat it.
var addedClientID = regexp.MustCompile(`^[0-9a-f]{24}$`)

// checkCanaries makes the exchange repeat all that it has got on its open WebSockets. Then it checks that the bots have got no part of the key,
// and no long word that the node has added to a request: those are the signatures and tokens.
func (s *session) checkCanaries(a *recordingAgent) {
	t, echoes := s.t, s.stub.EchoSockets("all was repeated")
	retry(t, "the bot has got the repeated messages", func() error {
		if _, got := a.recorded(); strings.Count(got, "all was repeated") < min(echoes, s.stub.OpenSockets()) {
			return context.DeadlineExceeded
		}
		return nil
	})
	sent, got := a.recorded()
	canaries := []string{s.key.ID, s.key.Secret, s.key.Passphrase}
	for _, r := range s.stub.Requests()[s.firstRequest:] {
		header := r.Header.Clone()
		header.Del("Sec-Websocket-Key")
		query, _ := url.QueryUnescape(r.Query)
		for _, word := range possibleSecret.FindAllString(strings.Join([]string{r.Path, query, r.Body, toJSON(header)}, " "), -1) {
			isAddedClientID := addedClientID.MatchString(word) && word == cmp.Or(r.Param("newClientOrderId"), r.Param("orderLinkId"))
			if strings.ContainsAny(word, "0123456789") && !strings.Contains(sent, word) && !isAddedClientID {
				canaries = append(canaries, word)
			}
		}
	}
	for _, canary := range canaries {
		if at := strings.Index(got, canary); at >= 0 {
			t.Errorf("the bot has got the secret %s, in %q", canary, got[max(0, at-150):min(len(got), at+150)])
		}
	}
	if echoes == 0 {
		t.Error("no WebSocket was open, so the check proves little")
	}
}
