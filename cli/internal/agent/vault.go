package agent

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/botproxy"
	"warder/cli/agent/delivery"
	"warder/cli/agent/vault"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/lazy"
	"warder/internal/usertext"
)

// vaultEngine is the flags of one of Vault's engines.
type vaultEngine interface {
	addFlags(*cobra.Command)
	// isUsed reports whether the flags list anything.
	isUsed() bool
	// parse checks the flags, and returns the credentials that the command must read at its start.
	parse(namespace string) (credentials []string, err error)
	// mount adds the engines and handlers for the parsed flags.
	mount(*delivery.Source, *vault.Server) error
	// checkNames asks the cluster for the objects that the flags name, after mount.
	checkNames(context.Context, *delivery.Source, reportName)
}

// vaultOptions are the flags for Vault's API.
type vaultOptions struct {
	listen, tokenFile string
	engines           []vaultEngine
}

func (o *vaultOptions) addFlags(cmd *cobra.Command, maxAge *time.Duration) {
	f := cmd.Flags()
	f.StringVar(&o.listen, "vault-listen", "", "`address` for Vault's API: a loopback address, or unix:///path")
	f.StringVar(&o.tokenFile, "vault-token-file", "", "`file` with the token that programs must send; created if it does not exist")
	o.engines = []vaultEngine{
		&kvOptions{maxAge: maxAge},
		&transitOptions{},
		&databaseOptions{},
	}
	for _, engine := range o.engines {
		engine.addFlags(cmd)
	}
}

func (o vaultOptions) servesVault() bool { return o.listen != "" }

// parseVault checks the flags, and returns the credentials that the engines need.
func (o vaultOptions) parseVault(namespace string) (credentials []string, err error) {
	if isOn := slices.ContainsFunc(o.engines, vaultEngine.isUsed); isOn != o.servesVault() || isOn != (o.tokenFile != "") {
		return nil, failure.New("give all three, or none", "--vault-listen, --vault-token-file and a flag such as --vault-path belong together")
	}
	for _, engine := range o.engines {
		more, err := engine.parse(namespace)
		if err != nil {
			return nil, err
		}
		credentials = append(credentials, more...)
	}
	return credentials, nil
}

// startVault opens the listener, and returns the function that serves it. Without --vault-listen, that function does nothing.
func (o vaultOptions) startVault(w *delivery.Source) (serve func(context.Context) error, err error) {
	if !o.servesVault() {
		return func(context.Context) error { return nil }, nil
	}
	token, err := readOrCreateVaultToken(o.tokenFile)
	if err != nil {
		return nil, err
	}
	server := vault.NewServer(token)
	for _, engine := range o.engines {
		if err := engine.mount(w, server); err != nil {
			return nil, err
		}
	}
	listener, err := listenLocally(w.Context(), w.Session, "--vault-listen", o.listen)
	if err != nil {
		return nil, err
	}
	w.Noticef("Vault's API listens on %s; its token is in %s; it serves %s", listener.Addr(), o.tokenFile, strings.Join(server.Paths(), ", "))
	return func(ctx context.Context) error {
		var checking sync.WaitGroup
		defer checking.Wait()
		checking.Go(func() { o.warnOfWrongNames(ctx, w) })
		return botproxy.ServeOwnUser(ctx, listener, server, w.Noticef)
	}, nil
}

// vaultPath matches a path in Vault without a slash at either end.
var vaultPath = lazy.Regexp(`^[^/\p{Cc}]+(/[^/\p{Cc}]+)*$`)

var vaultToken = lazy.Regexp(`^wva\.[A-Z2-7]{26}$`)

// readOrCreateVaultToken keeps the token across restarts, because programs read it only once. It accepts no token that it has not
// generated: that one could be weak, or be valid at a real Vault.
func readOrCreateVaultToken(path string) (string, error) {
	text, err := usertext.ReadFile(path)
	token := string(usertext.Trim(text))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		token = "wva." + rand.Text()
		return token, certfile.WriteNew(path, []byte(token), 0o600)
	case err != nil:
		return "", failure.New("check the path", "--vault-token-file: %w", err)
	case !vaultToken().MatchString(token):
		return "", failure.New("move the file away, or choose another path", "%s does not contain a token of the agent", path)
	}
	return token, certfile.CheckKeyPermissions(path)
}
