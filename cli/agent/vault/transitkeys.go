package vault

import (
	"context"
	"slices"
	"sync"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/host"
)

// transitKeys implements [Encrypter] and [KeyService]. It keeps a token for each key and action, so that a call is one request.
type transitKeys struct {
	cluster *host.Cluster
	mu      sync.Mutex
	tokens  map[keyAction]*client.TokenSource // guarded by mu
}

// newTransitKeys opens a client of its own, whose calls carry the token that [withToken] chooses.
func newTransitKeys(cluster *host.Cluster) (*transitKeys, error) {
	config := cluster.Config
	if cluster.MustRequestTokens() {
		config.Token = func(ctx context.Context) (string, error) {
			return ctx.Value(tokenSourceKey{}).(*client.TokenSource).Token(ctx)
		}
	}
	own, err := cluster.Dial(config)
	return &transitKeys{cluster: own, tokens: map[keyAction]*client.TokenSource{}}, err
}

type keyAction struct{ action, namespace, name string }

type keyRequest interface {
	GetNamespace() string
	GetName() string
}

type tokenSourceKey struct{}

func (k *transitKeys) Encrypt(ctx context.Context, request *warderv1.EncryptRequest) (*warderv1.EncryptResponse, error) {
	return withToken(ctx, k, "key.encrypt", k.cluster.Encryption.Encrypt, request)
}

func (k *transitKeys) Decrypt(ctx context.Context, request *warderv1.DecryptRequest) (*warderv1.DecryptResponse, error) {
	return withToken(ctx, k, "key.decrypt", k.cluster.Encryption.Decrypt, request)
}

func (k *transitKeys) Rewrap(ctx context.Context, request *warderv1.RewrapRequest) (*warderv1.RewrapResponse, error) {
	return withToken(ctx, k, "key.rewrap", k.cluster.Encryption.Rewrap, request)
}

func (k *transitKeys) GetKey(ctx context.Context, request *warderv1.GetKeyRequest) (*warderv1.GetKeyResponse, error) {
	return withToken(ctx, k, "key.read", k.cluster.Keys.GetKey, request)
}

func (k *transitKeys) SignWithKey(ctx context.Context, request *warderv1.SignWithKeyRequest) (*warderv1.SignWithKeyResponse, error) {
	return withToken(ctx, k, "key.sign", k.cluster.Keys.SignWithKey, request)
}

// withToken repeats a call with a new token if the cluster refuses the kept one, as it does after the renewal of a certificate.
func withToken[Request keyRequest, Reply any](
	ctx context.Context, k *transitKeys, action string, call func(context.Context, Request) (Reply, error), request Request,
) (Reply, error) {
	use := keyAction{action, request.GetNamespace(), request.GetName()}
	source := k.tokenSource(use, nil)
	reply, err := call(context.WithValue(ctx, tokenSourceKey{}, source), request)
	outdated := []warderv1.Reason{
		warderv1.Reason_REASON_TOKEN_NOT_BOUND, warderv1.Reason_REASON_TOKEN_EXPIRED,
		warderv1.Reason_REASON_TOKEN_REVOKED, warderv1.Reason_REASON_TOKEN_INVALID,
	}
	if slices.Contains(outdated, client.Reason(err)) {
		return call(context.WithValue(ctx, tokenSourceKey{}, k.tokenSource(use, source)), request)
	}
	return reply, err
}

// tokenSource returns the kept source, and replaces it first if it is the refused one.
func (k *transitKeys) tokenSource(use keyAction, refused *client.TokenSource) *client.TokenSource {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.tokens[use] == refused {
		k.tokens[use] = k.cluster.NewTokenSource(use.action, &warderv1.Resource{Type: "key", Namespace: use.namespace, Name: use.name})
	}
	return k.tokens[use]
}
