package testnode

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

// RealKey is the credential that is registered at the exchanges. Its secret is valid base64, because Kraken requires that.
var RealKey = stubexchange.Key{ID: "real-key-known-only-to-nodes", Secret: "realSecretThatOnlyTheNodesKnow00", Passphrase: "real-passphrase"}

// StartTrading starts a node that reaches exchanges only through the stub, and stores the credential "binance".
func StartTrading(t testing.TB) (*Node, *stubexchange.Server) {
	t.Helper()
	return StartTradingWith(t, RealKey)
}

// StartTradingWith is StartTrading with another key at the exchanges.
func StartTradingWith(t testing.TB, key stubexchange.Key) (*Node, *stubexchange.Server) {
	t.Helper()
	exchange, err := stubexchange.New(key)
	if err != nil {
		t.Fatal(err)
	}
	proxy := memnet.NewServer(t, exchange)
	n := New(t, "one")
	n.Config.Brokers.Proxy = strings.TrimPrefix(proxy.URL, "http://")
	n.Config.Brokers.CAFile = filepath.Join(t.TempDir(), "exchanges.pem")
	if err := os.WriteFile(n.Config.Brokers.CAFile, exchange.CA(), 0o600); err != nil {
		t.Fatal(err)
	}
	run := n.Launch(t)
	t.Cleanup(func() {
		if err := run.End(); err != nil {
			t.Errorf("the node ended with %v\n%s", err, n.Output)
		}
	})
	n.InitCluster(t)
	_, err = n.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: "default", Name: "binance", Profile: "binance",
		Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}, {Name: "secret", Value: []byte(key.Secret)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return n, exchange
}

// Bot is a workload with a lease.
type Bot struct {
	*client.Client
	Certificate     *tls.Certificate
	Id, Key, Secret string
	Text            string            // the part of the key that begins with WARDERLEASE
	Fields          map[string][]byte // all fields of the lease
}

func (n *Node) Bot(t testing.TB, name string) *Bot {
	t.Helper()
	return n.BotWith(t, name, "binance")
}

// BotWith returns a workload with a lease for a credential.
func (n *Node) BotWith(t testing.TB, name, credential string) *Bot {
	t.Helper()
	who := n.Workload(t, "default", name)
	b := &Bot{Client: n.Dial(t, who), Certificate: who.Certificate, Fields: map[string][]byte{}}
	created, err := b.Leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: "default", Name: credential, Ttl: durationpb.New(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	b.Id = created.GetId()
	for _, field := range created.GetFields() {
		b.Fields[field.GetName()] = field.GetValue()
	}
	b.Key, b.Secret = string(b.Fields["api_key"]), string(b.Fields["secret"])
	b.Text = regexp.MustCompile(`WARDERLEASE[A-Z2-7]+`).FindString(b.Key)
	return b
}

// Dial returns a client with the caller's certificate.
func (n *Node) Dial(t testing.TB, who Caller) *client.Client {
	t.Helper()
	return Dial(t, client.Config{
		Endpoints: []string{"https://" + n.Config.API.Advertise}, CA: n.Roots, TrustDomain: TrustDomain, Certificate: client.StaticCertificate(*who.Certificate),
	})
}

// Sign returns a request as Binance's clients sign it, with all parameters in the query.
func (b *Bot) Sign(method, path, params string) client.BrokerRequest {
	params = strings.TrimPrefix(fmt.Sprintf("%s&timestamp=%d", params, time.Now().UnixMilli()), "&")
	mac := hmac.New(sha256.New, []byte(b.Secret))
	mac.Write([]byte(params))
	return client.BrokerRequest{
		Method: method, URL: "https://api.binance.com" + path + "?" + params + "&signature=" + hex.EncodeToString(mac.Sum(nil)),
		Header: http.Header{"X-Mbx-Apikey": {b.Key}}, Lease: b.Key,
	}
}

// SentTo is what a bot's request led to.
type SentTo struct {
	Outcome gateway.Outcome
	Status  int
	Header  http.Header
	Body    string
}

func (b *Bot) Send(t testing.TB, r client.BrokerRequest) SentTo {
	t.Helper()
	passMoment(t)
	response, err := b.SendToBroker(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return SentTo{gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)), response.StatusCode, response.Header, string(body)}
}

const LimitOrder = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=50000"

// NewRotationFixture starts a node with an adjustable clock and simulated exchanges. The files key, secret and wrong are for --field.
func NewRotationFixture(t *testing.T, setUp ...func(*stubexchange.Server)) (*Fixture, *stubexchange.Server) {
	exchange, err := stubexchange.New(RealKey)
	FailOn(t, err)
	for _, change := range setUp {
		change(exchange)
	}
	proxy := memnet.NewServer(t, exchange)
	f := &Fixture{T: t, Dir: t.TempDir(), Node: New(t, "one")}
	for name, text := range map[string]string{"ca.pem": string(exchange.CA()), "key": RealKey.ID, "secret": RealKey.Secret, "wrong": "wrongSecretThatNobodyHasIssued00"} {
		f.WriteFile(name, []byte(text))
	}
	f.Node.Config.Brokers.Proxy, f.Node.Config.Brokers.CAFile = proxy.Listener.Addr().String(), filepath.Join(f.Dir, "ca.pem")
	f.Node.Clock = func() time.Time { return time.Now().Add(time.Duration(f.ClockOffset.Load())) }
	f.Run = f.Node.Launch(t)
	f.Node.SocketClient(t)
	f.Warder("operator init --socket $SOCKET")
	return f, exchange
}

func BinanceFields(apiKey string) []*warderv1.SecretField {
	return []*warderv1.SecretField{{Name: "api_key", Value: []byte(apiKey)}, {Name: "secret", Value: []byte(RealKey.Secret)}}
}

func PutBinanceKey(t *testing.T, by *client.Client, namespace, name, apiKey string) (warnings string) {
	t.Helper()
	stored, err := by.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: name, Profile: "binance", Fields: BinanceFields(apiKey),
	})
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(stored.GetWarnings(), "\n")
}
