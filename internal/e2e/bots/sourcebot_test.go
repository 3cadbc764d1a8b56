package bots_test

import (
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/wsconn"
)

// sourceBot sends through an agent what the source of a bot sends. It signs by its own logic, and not with Warder's profiles.
type sourceBot struct {
	*session
	agent     *recordingAgent
	transport *http.Transport
	isBaseURL bool
	apiKey    string
}

// newSourceBot returns a bot that has the agent as its base URL. prepare, if set, can change the session before the agent starts.
func newSourceBot(t *testing.T, f *fixture, name string, env environment, prepare func(*session)) *sourceBot {
	e := f.withSockets[slices.IndexFunc(f.withSockets, func(e *exchange) bool { return e.name == name })]
	s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), env)
	if prepare != nil {
		prepare(s)
	}
	s.setLimit(s.socketLimit())
	b := &sourceBot{session: s, agent: s.startAgent(), transport: newTransport(t), isBaseURL: true, apiKey: string(s.leaseFields["api_key"])}
	t.Cleanup(b.transport.CloseIdleConnections)
	return b
}

// redirected makes the exchange's names and all their ports lead to the agent, as /etc/hosts and a firewall rule do.
func (b *sourceBot) redirected() *sourceBot {
	ca, err := os.ReadFile(b.agent.caFile)
	must(b.t, err)
	b.isBaseURL, b.transport.TLSClientConfig = false, &tls.Config{RootCAs: x509.NewCertPool()}
	b.transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(ca)
	b.transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return memnet.Of(b.t).Dial(ctx, network, b.agent.Addr().String())
	}
	return b
}

// useEd25519 replaces the session's credential and lease with ones that have Ed25519 keys.
func (s *session) useEd25519() {
	s.close()
	s.credential += "-ed25519"
	private, err := base64.StdEncoding.DecodeString(s.key.Secret)
	must(s.t, err)
	der, err := x509.MarshalPKCS8PrivateKey(ed25519.PrivateKey(private))
	must(s.t, err)
	_, err = s.operator.Credentials.PutCredential(s.t.Context(), &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: s.credential, Profile: s.name, Fields: []*warderv1.SecretField{
			{Name: "api_key", Value: []byte(s.key.ID)}, {Name: "ed25519_key", Value: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})},
		},
	})
	must(s.t, err)
	lease, err := s.bot.Leases.CreateLease(s.t.Context(), &warderv1.CreateLeaseRequest{Namespace: namespace, Name: s.credential, Ttl: durationpb.New(time.Hour), KeyType: "ed25519"})
	must(s.t, err)
	s.leaseFields = map[string][]byte{}
	for _, field := range lease.GetFields() {
		s.leaseFields[field.GetName()] = field.GetValue()
	}
}

func (b *sourceBot) hmac(text string) []byte {
	mac := hmac.New(sha256.New, b.leaseFields["secret"])
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// address returns the URL that the bot has in its settings for one of the exchange.
func (b *sourceBot) address(url string) string {
	if scheme, rest, _ := strings.Cut(url, "s://"); b.isBaseURL {
		return scheme + "://" + b.agent.Addr().String() + "/x/" + rest
	}
	return url
}

// call sends a request without a body, and returns the response's body.
func (b *sourceBot) call(method, url string, header http.Header) string {
	b.t.Helper()
	return b.callWithBody(method, url, header, "")
}

func (b *sourceBot) callWithBody(method, url string, header http.Header, content string) string {
	b.t.Helper()
	request, err := http.NewRequestWithContext(b.t.Context(), method, b.address(url), strings.NewReader(content))
	must(b.t, err)
	request.Header = header
	response, err := b.transport.RoundTrip(request)
	must(b.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	must(b.t, err)
	return string(body)
}

// standIn returns the token in a response, which must be a stand-in.
func (b *sourceBot) standIn(response, pointer string) string {
	b.t.Helper()
	token := wire.TextAt(wire.DecodeAnswer([]byte(response)), pointer)
	if !strings.HasPrefix(token, b.leaseText()) {
		b.t.Fatalf("the response has no stand-in: %s", response)
	}
	return token
}

func (b *sourceBot) dial(url string, header http.Header) *botSocket {
	b.t.Helper()
	conn, refusal, err := wsconn.Dial(b.t.Context(), b.transport, b.address(url), header)
	if conn == nil {
		must(b.t, err)
		b.t.Fatalf("%s: status %d: %s", url, refusal.Status, refusal.Body)
	}
	socket := &botSocket{session: b.session, socket: agentSocket{conn}, url: url, ended: make(chan struct{})}
	go socket.read()
	b.t.Cleanup(socket.close)
	return socket
}

// expectEvent lets the account's owner trade until the socket gets a frame with the texts. Not every subscription is acknowledged.
func (b *sourceBot) expectEvent(socket *botSocket, market string, texts ...string) {
	b.t.Helper()
	i := b.account.Instruments(market)[0]
	retry(b.t, "the bot gets an event", func() error {
		_, err := b.account.Place(engine.Order{Instrument: i, Side: engine.Buy, Qty: 1, Price: 1, TimeInForce: engine.IOC})
		must(b.t, err)
		return socket.hasFrame(texts...)
	})
}

// expectFills checks the number of orders that the exchange has filled.
func (b *sourceBot) expectFills(want int) {
	b.t.Helper()
	if fills := b.account.Fills(engine.Filter{}); len(fills) != want {
		b.t.Errorf("the exchange has the fills %+v, want %d", fills, want)
	}
}

func millis() int64 { return time.Now().UnixMilli() }
