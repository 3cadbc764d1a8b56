package workload

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/workload/history"
)

const signInterval = 150 * time.Millisecond

// errWrongSignature means that a signature matches no version of the key.
var errWrongSignature = errors.New("the signature matches no version of the key")

// brokerSecrets are all secrets that the broker credential ever had, the newest last. A signature shows which of them the node
// used. The history checks therefore treat signing as a read of the credential.
type brokerSecrets struct {
	mu  sync.Mutex
	all []string // guarded by mu
}

func (s *brokerSecrets) newSecret() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = append(s.all, fmt.Sprintf("secret number %d", len(s.all)))
	return s.all[len(s.all)-1]
}

// secretUsedFor returns the secret with which a URL was signed, or "" if it is none of them.
func (s *brokerSecrets) secretUsedFor(url string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, query, _ := strings.Cut(url, "?")
	payload, encoded, _ := strings.Cut(query, "&signature=")
	signature, err := hex.DecodeString(encoded)
	if err != nil {
		return ""
	}
	for _, v := range slices.Backward(s.all) {
		mac := hmac.New(sha256.New, []byte(v))
		mac.Write([]byte(payload))
		if hmac.Equal(mac.Sum(nil), signature) {
			return v
		}
	}
	return ""
}

func brokerFields(secret string) []*warderv1.SecretField {
	return []*warderv1.SecretField{{Name: "api_key", Value: []byte("an api key")}, {Name: "secret", Value: []byte(secret)}}
}

// orderRequest builds a request to sign an order.
func orderRequest() *warderv1.SignWithCredentialRequest {
	return &warderv1.SignWithCredentialRequest{Namespace: namespace, Name: brokerCredential, Request: &warderv1.HttpRequest{
		Method: warderv1.HttpMethod_HTTP_METHOD_POST, Url: "https://api.binance.com/api/v3/order?symbol=LTCBTC&side=BUY&type=MARKET&quantity=1",
	}}
}

// startSigners starts clients that request and verify signatures of orders at every node.
func (w *Workload) startSigners(ctx context.Context) {
	nodes, err := w.dialAll(w.bot, w.botToken)
	if err != nil {
		w.reportViolation(err)
		return
	}
	for i, node := range nodes {
		w.repeat(ctx, signInterval, func(count int) { w.signOrder(node, (count+i)%2 == 0) })
	}
}

// signOrder requests a signature, and records which secret the node used.
func (w *Workload) signOrder(node *nodeClient, linearizable bool) {
	response, op := call(node, history.Op{Kind: history.Read, Key: brokerCredential, Linearizable: linearizable}, node.Credentials.SignWithCredential, orderRequest())
	if op.Outcome == history.Done {
		op.Value = w.brokerKeys.secretUsedFor(response.GetRequest().GetUrl())
		if op.Value == "" {
			w.reportViolation(fmt.Errorf("%s: %w", op, errWrongSignature))
		}
	}
	w.record(op)
}
