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
		if !vaultPath.MatchString(inVault) || mount == "." || key == "" || engine.Keys[name] != "" || engine.SigningKeys[name] != "" {
			return failure.New("name each key once, as in "+flag+" transit/app=shop/app", "invalid %s %q", flag, text)
		}
		into(engine)[name] = fullName(key, namespace)
	}
	return nil
}

func (o *transitOptions) mount(w *watcher, server *vault.Server) (err error) {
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

type tokenSourceKey struct{}

func (k *transitKeys) Encrypt(ctx context.Context, request *warderv1.EncryptRequest) (reply *warderv1.EncryptResponse, err error) {
	err = k.withToken(ctx, keyAction{"key.encrypt", request.GetNamespace(), request.GetName()}, func(ctx context.Context) error {
		reply, err = k.cluster.Encryption.Encrypt(ctx, request)
		return err
	})
	return reply, err
}

func (k *transitKeys) Decrypt(ctx context.Context, request *warderv1.DecryptRequest) (reply *warderv1.DecryptResponse, err error) {
	err = k.withToken(ctx, keyAction{"key.decrypt", request.GetNamespace(), request.GetName()}, func(ctx context.Context) error {
		reply, err = k.cluster.Encryption.Decrypt(ctx, request)
		return err
	})
	return reply, err
}

func (k *transitKeys) GetKey(ctx context.Context, request *warderv1.GetKeyRequest) (reply *warderv1.GetKeyResponse, err error) {
	err = k.withToken(ctx, keyAction{"key.read", request.GetNamespace(), request.GetName()}, func(ctx context.Context) error {
		reply, err = k.cluster.Keys.GetKey(ctx, request)
		return err
	})
	return reply, err
}

func (k *transitKeys) SignWithKey(ctx context.Context, request *warderv1.SignWithKeyRequest) (reply *warderv1.SignWithKeyResponse, err error) {
	err = k.withToken(ctx, keyAction{"key.sign", request.GetNamespace(), request.GetName()}, func(ctx context.Context) error {
		reply, err = k.cluster.Keys.SignWithKey(ctx, request)
		return err
	})
	return reply, err
}

// withToken repeats a call with a new token if the cluster refuses the kept one, as it does after the renewal of a certificate.
func (k *transitKeys) withToken(ctx context.Context, use keyAction, call func(context.Context) error) error {
	source := k.tokenSource(use, nil)
	err := call(context.WithValue(ctx, tokenSourceKey{}, source))
	outdated := []warderv1.Reason{
		warderv1.Reason_REASON_TOKEN_NOT_BOUND, warderv1.Reason_REASON_TOKEN_EXPIRED, warderv1.Reason_REASON_TOKEN_REVOKED, warderv1.Reason_REASON_TOKEN_INVALID,
	}
	if slices.Contains(outdated, client.Reason(err)) {
		return call(context.WithValue(ctx, tokenSourceKey{}, k.tokenSource(use, source)))
	}
	return err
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
