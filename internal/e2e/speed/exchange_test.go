//go:build e2e

package speed_test

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/rawhttp"
)

// exchangeEnv is the environment variable that makes this program run the exchange. Its value is the path of the file to which the exchange
// writes its certificate.
const exchangeEnv = "WARDER_E2E_EXCHANGE"

// exchangeHost is the name under which clients reach the exchange.
const exchangeHost = "api.binance.com"

// apiKey signs requests as Binance requires it.
type apiKey struct{ id, secret string }

// realKey returns the API key that is registered at the exchange. Like Binance's keys, both parts have 64 letters and digits.
func realKey() apiKey { return apiKey{strings.Repeat("Key1", 16), strings.Repeat("Secret12", 8)} }

func (k apiKey) sign(query string) string {
	mac := hmac.New(sha256.New, []byte(k.secret))
	mac.Write([]byte(query))
	return hex.EncodeToString(mac.Sum(nil))
}

// exchangeRequest is a kind of request to the exchange.
type exchangeRequest struct{ name, method, path, params string }

// signed returns requests that are signed with the key. base is what comes before the path.
func (r exchangeRequest) signed(key apiKey, base string) requestFunc {
	return func(int64) []byte {
		query := fmt.Sprintf("%stimestamp=%d", r.params, time.Now().UnixMilli())
		return fmt.Appendf(nil, "%s %s%s?%s&signature=%s HTTP/1.1\r\nHost: localhost\r\nX-MBX-APIKEY: %s\r\nContent-Length: 0\r\n\r\n", r.method, base, r.path, query, key.sign(query), key.id)
	}
}

// Binance's response to an order that is filled at once. The order's ID comes between the two parts.
const (
	beforeOrderID = `{"symbol":"BTCUSDT","orderId":`
	afterOrderID  = `,"orderListId":-1,"clientOrderId":"6gCrw2kRUAF9CvJDGP16IP","transactTime":1507725176595,"price":"50000.00","origQty":"0.00001","executedQty":"0.00001",` +
		`"cummulativeQuoteQty":"0.5","status":"FILLED","timeInForce":"GTC","type":"LIMIT","side":"BUY",` +
		`"fills":[{"price":"50000.00","qty":"0.00001","commission":"0.00000001","commissionAsset":"BTC","tradeId":56}]}`
)

// afterSaleID is afterOrderID for a sale, whose fee is in money.
var afterSaleID = strings.NewReplacer(`"BUY"`, `"SELL"`, `"0.00000001","commissionAsset":"BTC"`, `"0.0005","commissionAsset":"USDT"`).Replace(afterOrderID)

// publicResponses are the responses that need no signature, by path. A node needs the tick size to bound the price of a market order.
var publicResponses = map[string]string{
	"/api/v3/ticker/price": `[{"symbol":"BTCUSDT","price":"50000.00"},{"symbol":"ETHUSDT","price":"2500.00"}]`,
	"/api/v3/exchangeInfo": `{"symbols":[{"symbol":"BTCUSDT","status":"TRADING","filters":[{"filterType":"PRICE_FILTER","tickSize":"0.01"},` +
		`{"filterType":"LOT_SIZE","minQty":"0.00001","maxQty":"9000","stepSize":"0.00001"}]}]}`,
}

// accountResponses are the responses to what a node reads by itself, by path.
var accountResponses = map[string]string{
	"/api/v3/openOrders":               `[]`,
	"/sapi/v1/algo/spot/openOrders":    `{"total":0,"orders":[]}`,
	"/sapi/v1/account/apiRestrictions": `{"enableWithdrawals":false}`,
}

// runExchange runs an exchange that only checks the signature of each request, so that it uses little CPU time.
func runExchange(in io.Reader, out io.Writer) error {
	certificate, err := selfSigned(exchangeHost, socketHost, idleHost, fixHost)
	if err != nil {
		return err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]})
	if err := os.WriteFile(os.Getenv(exchangeEnv), text, 0o600); err != nil {
		return err
	}
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	key := realKey()
	var lastOrder atomic.Int64
	exchange := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == socketPath || r.URL.Path == idlePath {
			serveSocket(w, r)
			return
		}
		if response, isPublic := publicResponses[r.URL.Path]; isPublic {
			_, _ = io.WriteString(w, response)
			return
		}
		query, signature, _ := strings.Cut(r.URL.RawQuery, "&signature=")
		if r.Header.Get("X-Mbx-Apikey") != key.id || signature != key.sign(query) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.Header()["Content-Type"] = []string{"application/json"}
		response, isAccount := accountResponses[r.URL.Path]
		if !isAccount && strings.Contains(query, "side=SELL") {
			response = beforeOrderID + strconv.FormatInt(lastOrder.Add(1), 10) + afterSaleID
		} else if !isAccount {
			response = beforeOrderID + strconv.FormatInt(lastOrder.Add(1), 10) + afterOrderID
		}
		_, _ = io.WriteString(w, response) // the client may have disconnected
	})}
	return serveUntilClosed(exchange, proxyListener{inner, &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{certificate}}}, in, out)
}

// proxyListener accepts connections of clients that use the server as an HTTPS proxy. Nodes connect to local addresses only in this way.
// It serves FIX connections itself. A client may also begin with TLS, as nginx does.
type proxyListener struct {
	net.Listener
	config *tls.Config
}

func (l proxyListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	reader := bufio.NewReader(conn)
	const handshakeRecord = 22
	if first, err := reader.Peek(1); err == nil && first[0] == handshakeRecord {
		return tls.Server(bufferedConn{conn, reader}, l.config), nil
	}
	request, err := http.ReadRequest(reader)
	if err == nil {
		_, err = io.WriteString(conn, "HTTP/1.1 200 OK\r\n\r\n")
	}
	if err != nil {
		_ = conn.Close() // the next read or write by the server reports that the client has disconnected
	} else if strings.HasPrefix(request.Host, fixHost) {
		go serveFIX(tls.Server(conn, l.config))
		return l.Accept()
	}
	return tls.Server(conn, l.config), nil
}

type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

// dialExchange opens connections to the exchange itself.
func dialExchange(t testing.TB, exchange *server, certificateFile string, count int) []*rawhttp.Conn {
	t.Helper()
	return dialPlain(t, exchange.address, count, tunnelTo(t, exchangeHost, certificateFile))
}

// tunnelTo returns a function that begins TLS with one of the exchange's hosts on a connection to the exchange.
func tunnelTo(t testing.TB, host, certificateFile string) func(net.Conn) (net.Conn, error) {
	t.Helper()
	text, err := os.ReadFile(certificateFile)
	expectNoError(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	return func(conn net.Conn) (net.Conn, error) {
		_, writeErr := fmt.Fprintf(conn, "CONNECT %[1]s:443 HTTP/1.1\r\nHost: %[1]s:443\r\n\r\n", host)
		response, readErr := http.ReadResponse(bufio.NewReader(conn), nil)
		if err := errors.Join(writeErr, readErr); err != nil {
			return nil, err
		}
		if response.StatusCode != http.StatusOK {
			return nil, errors.New(response.Status)
		}
		secure := tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, ServerName: host})
		return secure, secure.HandshakeContext(t.Context())
	}
}

// dialPlain opens TCP connections. prepare is called for each one and returns the connection to use.
func dialPlain(t testing.TB, address string, count int, prepare func(net.Conn) (net.Conn, error)) []*rawhttp.Conn {
	t.Helper()
	conns := make([]*rawhttp.Conn, count)
	for i := range conns {
		conn, err := net.Dial("tcp", address)
		expectNoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		conn, err = prepare(conn)
		expectNoError(t, err)
		conns[i] = rawhttp.New(conn)
	}
	return conns
}
