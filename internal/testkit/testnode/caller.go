package testnode

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/rpc"
	"warder/internal/testkit/memnet"
)

// Caller is a client of the API.
type Caller struct {
	Certificate *tls.Certificate // nil for an anonymous caller
	Token       string
	HTTP        *http.Client
}

// NewCSR returns a new key and a certificate request for it.
func NewCSR(t testing.TB) (*ecdsa.PrivateKey, []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		t.Fatal(err)
	}
	return key, request
}

// CertificateOf combines a certificate in PEM with its key.
func CertificateOf(t testing.TB, chain string, key *ecdsa.PrivateKey) *tls.Certificate {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair([]byte(chain), PEMKey(der))
	if err != nil {
		t.Fatal(err)
	}
	return &certificate
}

// Caller returns a caller that uses the certificate; nil stands for none.
func (n *Node) Caller(t testing.TB, certificate *tls.Certificate) Caller {
	t.Helper()
	transport := &http.Transport{
		DialContext:         memnet.Of(t).Dial,
		MaxIdleConnsPerHost: 64, // with the default of 2, most parallel requests need a handshake
		TLSClientConfig: &tls.Config{
			InsecureSkipVerify: true, //nolint:gosec // these tests do not check the server
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				if certificate == nil {
					return &tls.Certificate{}, nil
				}
				return certificate, nil
			},
		},
	}
	t.Cleanup(transport.CloseIdleConnections)
	return Caller{Certificate: certificate, HTTP: &http.Client{Transport: transport, Timeout: Timeout}}
}

// Local returns a caller that uses the node's local socket.
func (n *Node) Local(t testing.TB) Caller {
	t.Helper()
	transport := &http.Transport{DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return memnet.Of(t).Dial(ctx, "unix", filepath.Join(n.Config.DataDir, "warder.sock"))
	}}
	t.Cleanup(transport.CloseIdleConnections)
	return Caller{HTTP: &http.Client{Transport: transport, Timeout: Timeout}}
}

// Workload registers a workload and returns it as a caller.
func (n *Node) Workload(t testing.TB, namespace, name string) Caller {
	t.Helper()
	key, request := NewCSR(t)
	answer, err := n.Client.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: namespace, Name: name}, Csr: request,
	})
	if err != nil {
		t.Fatal(err)
	}
	return n.Caller(t, CertificateOf(t, answer.GetCertificate().GetChainPem(), key))
}

// WithToken returns the caller with a new token. body is the request to issue it.
func (n *Node) WithToken(t testing.TB, who Caller, body string) Caller {
	t.Helper()
	answer := n.Post(t, who, "/warder.v1.TokenService/IssueToken", body)
	if answer.Status != http.StatusOK {
		t.Fatalf("issue a token: %d %s", answer.Status, answer.Body)
	}
	var issued struct{ Token string }
	if err := json.Unmarshal(answer.Body, &issued); err != nil {
		t.Fatal(err)
	}
	who.Token = issued.Token
	return who
}

// Answer is the answer to an HTTP request.
type Answer struct {
	Status          int
	Reason          string // without REASON_; empty if the request was not refused
	Header, Trailer http.Header
	Body            []byte
}

// Request returns an HTTP request that calls an RPC with a JSON body and the caller's token.
func (n *Node) Request(ctx context.Context, who Caller, procedure string, body []byte) *http.Request {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+n.Config.API.Advertise+procedure, bytes.NewReader(body))
	if err != nil {
		panic(err) // the node's address is invalid
	}
	request.Header.Set("Content-Type", "application/json")
	if who.Token != "" {
		request.Header.Set("Authorization", "Bearer "+who.Token)
	}
	return request
}

// Ask sends a request and reads the complete answer.
func (c Caller) Ask(t testing.TB, request *http.Request) Answer {
	t.Helper()
	passMoment(t)
	response, err := c.HTTP.Do(request)
	if err != nil {
		t.Fatalf("%s: %v", request.URL.Path, err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatalf("%s: %v", request.URL.Path, err)
	}
	return Answer{response.StatusCode, ReasonIn(text), response.Header, response.Trailer, text}
}

// Post calls an RPC with a JSON body.
func (n *Node) Post(t testing.TB, who Caller, procedure, body string) Answer {
	t.Helper()
	return n.Send(t, who, procedure, "application/json", []byte(body))
}

// Send calls an RPC with a body of the given content type.
func (n *Node) Send(t testing.TB, who Caller, procedure, contentType string, body []byte) Answer {
	t.Helper()
	if rpc.IsStream(procedure) && contentType == "application/json" {
		contentType = "application/connect+json"
		body = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body...)
	}
	request := n.Request(t.Context(), who, procedure, body)
	request.Header.Set("Content-Type", contentType)
	return who.Ask(t, request)
}

// ReasonIn returns the reason in an answer's JSON, or an empty string. In a stream, the reason is in the last message.
func ReasonIn(text []byte) string {
	const mark = `"reason":"REASON_`
	_, after, found := bytes.Cut(text, []byte(mark))
	if !found {
		return ""
	}
	reason, _, _ := bytes.Cut(after, []byte(`"`))
	return string(reason)
}

// CallJSON makes a linearizable call as the operator, and returns the decoded answer.
func (n *Node) CallJSON(t *testing.T, method, body string) (decoded map[string]any) {
	t.Helper()
	request := n.Request(t.Context(), n.Operator, "/warder.v1."+method, []byte(body))
	request.Header.Set("Warder-Consistency", "linearizable")
	got := n.Operator.Ask(t, request)
	if got.Status != http.StatusOK {
		t.Fatalf("%s %s: %s\n%s", method, body, got.Body, n.Output)
	}
	FailOn(t, json.Unmarshal(got.Body, &decoded))
	return decoded
}

func PEMKey(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// Framed adds gRPC's prefix to a message.
func Framed(flag byte, message []byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{flag}, uint32(len(message))), message...)
}

func ClaimsOf(t *testing.T, token string) string {
	t.Helper()
	text, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (n *Node) MustPost(t testing.TB, who Caller, procedure, body string) {
	t.Helper()
	if got := n.Post(t, who, procedure, body); got.Status != http.StatusOK {
		t.Fatalf("%s: %d %s", procedure, got.Status, got.Body)
	}
}
