package agent

import (
	"cmp"
	"context"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/agent/vault"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// transitOptions are the flags for Vault's transit engine.
type transitOptions struct {
	keys, signingKeys []string
	engines           map[string]*vault.Transit // by their mounts
}

func (o *transitOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.keys, "vault-key", nil, "transit key in Vault and the key behind it, as `MOUNT/NAME=KEY`; may be repeated")
	command.NotList(cmd, "vault-key")
	cmd.Flags().StringArrayVar(&o.signingKeys, "vault-signing-key", nil, "transit key that signs and verifies, as `MOUNT/NAME=KEY`; may be repeated")
	command.NotList(cmd, "vault-signing-key")
}

func (o *transitOptions) isUsed() bool { return len(o.keys)+len(o.signingKeys) > 0 }

func (o *transitOptions) parse(namespace string) ([]string, error) {
	o.engines = map[string]*vault.Transit{}
	return nil, cmp.Or(
		o.addKeys("--vault-key", o.keys, namespace, func(t *vault.Transit) map[string]string { return t.Keys }),
		o.addKeys("--vault-signing-key", o.signingKeys, namespace, func(t *vault.Transit) map[string]string { return t.SigningKeys }),
	)
}

// addKeys puts the values of a flag into one map of their mounts' engines.
func (o *transitOptions) addKeys(flag string, values []string, namespace string, into func(*vault.Transit) map[string]string) error {
	for _, text := range values {
		inVault, key := cutAtLastEquals(text)
		mount, name := path.Dir(inVault), path.Base(inVault)
		if o.engines[mount] == nil {
			o.engines[mount] = &vault.Transit{Keys: map[string]string{}, SigningKeys: map[string]string{}}
		}
		engine := o.engines[mount]
		if !vaultPath().MatchString(inVault) || mount == "." || key == "" || engine.Keys[name] != "" || engine.SigningKeys[name] != "" {
			return failure.New("name each key once, as in "+flag+" transit/app=shop/app", "invalid %s %q", flag, text)
		}
		into(engine)[name] = delivery.FullName(key, namespace)
	}
	return nil
}

func (o *transitOptions) mount(w *delivery.Source, server *vault.Server) (err error) {
	if !o.isUsed() {
		return nil
	}
	keys, config := &transitKeys{tokens: map[keyAction]*client.TokenSource{}}, w.Config
	if config.Token == nil && w.NeedsToken(w.Settings) {
		config.Token = func(ctx context.Context) (string, error) {
			return ctx.Value(tokenSourceKey{}).(*client.TokenSource).Token(ctx)
		}
	}
	if keys.cluster, err = w.NewClient(w.Settings, config); err != nil {
		return err
	}
	context.AfterFunc(w.Context(), keys.cluster.Close)
	for mount, engine := range o.engines {
		engine.Cluster, engine.KeyService = keys, keys
		if err := server.Mount(mount, engine); err != nil {
			return err
		}
	}
	return nil
}

// transitKeys implements [vault.Encrypter] and [vault.KeyService]. It keeps a token for each key and action, so that a call is one request.
type transitKeys struct {
	cluster *session.Client
	mu      sync.Mutex
	tokens  map[keyAction]*client.TokenSource // guarded by mu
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
		warderv1.Reason_REASON_TOKEN_NOT_BOUND, warderv1.Reason_REASON_TOKEN_EXPIRED, warderv1.Reason_REASON_TOKEN_REVOKED, warderv1.Reason_REASON_TOKEN_INVALID,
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
		k.tokens[use] = client.NewTokenSource(k.cluster.Client, []*warderv1.Grant{session.NewGrant(use.action, "key", use.namespace, use.name)}, time.Minute)
	}
	return k.tokens[use]
}
