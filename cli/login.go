package cli

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/oidc"
)

// loginTimeout is how long a person has to sign in.
const loginTimeout = 10 * time.Minute

// loginOptions are the flags of "warder login".
type loginOptions struct {
	issuer                   string
	securityKey, totp        bool
	device, noBrowser, fresh bool
	port                     uint16
}

func (a *app) newLoginCmd() *cobra.Command {
	var o loginOptions
	cmd := &cobra.Command{
		Use:   "login",
		Short: "Sign in, and get a certificate for the working day",
		Long: `Sign in at your organisation's identity provider, like "vault login -method=oidc". The command opens your browser. On a
machine without a browser, give --device and enter a code on another machine.

The first time, give --endpoint (like VAULT_ADDR) and --ca (like VAULT_CACERT). The command saves both in a context file. Your
administrator knows them, and must have linked your account with "warder issuer link". You need no role.

Without an identity provider, give --security-key or --totp. First add the key or the app with "warder factor add".

You get a certificate instead of a token, by default for 10 hours. All commands use it until you run "warder logout". It is
stored with its key beside the context file, as context.login.pem. If the context has a certificate of its own, that certificate stays
unchanged. "warder whoami" shows who you are.`,
		Example: `  warder login --endpoint https://warder.example.com:8443 --ca ca.pem   # the first time
  warder login                                                          # every morning
  warder login --security-key                                           # without an identity provider
  warder login --device                                                 # over SSH
  warder login --fresh                                                  # if a policy demands a recent sign-in`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.logIn(cmd.Context(), func(ctx context.Context, c *client.Client, csr []byte) (*warderv1.Certificate, error) {
				if o.securityKey || o.totp {
					return a.signInWithFactor(ctx, c, csr, o)
				}
				return a.exchangeIDToken(ctx, c, csr, o)
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.issuer, "provider", "", "name of the identity provider's issuer, if the cluster has several")
	f.BoolVar(&o.device, "device", false, "show a code to enter in a browser on any machine")
	f.BoolVar(&o.noBrowser, "no-browser", false, "only print the address, instead of opening $BROWSER or the default browser")
	f.BoolVar(&o.fresh, "fresh", false, "ask the provider to check your password and second factor again")
	f.Uint16Var(&o.port, "port", 0, "port of the redirect address http://127.0.0.1:PORT/callback, if the provider demands a fixed one")
	f.BoolVar(&o.securityKey, "security-key", false, "use a security key that you have added to Warder")
	f.BoolVar(&o.totp, "totp", false, useAppHelp)
	for _, providerFlag := range []string{"provider", "device", "port"} {
		cmd.MarkFlagsMutuallyExclusive("security-key", "totp", providerFlag)
	}
	return cmd
}

// exchangeIDToken lets the person sign in at an identity provider, and exchanges the ID token for a certificate.
func (a *app) exchangeIDToken(ctx context.Context, c *client.Client, csr []byte, o loginOptions) (*warderv1.Certificate, error) {
	provider, err := chooseProvider(ctx, c, o.issuer)
	if err != nil {
		return nil, err
	}
	request, err := x509.ParseCertificateRequest(csr)
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(request.RawSubjectPublicKeyInfo)
	flow := oidc.Flow{Provider: provider, Nonce: hex.EncodeToString(key[:]), Fresh: o.fresh}
	var token string
	if o.device {
		token, err = flow.WithDeviceCode(ctx, func(address, code string) {
			a.printNoticef("to sign in, open %s and enter the code %s", address, code)
		})
	} else {
		token, err = flow.WithBrowser(ctx, o.port, func(address string) { a.openBrowser(address, o.noBrowser) })
	}
	if err != nil {
		return nil, errorWithHint("try again; see warder login --help for other ways to sign in", "sign in at %s: %w", terminalSafe(provider.GetUrl()), err)
	}
	reply, err := c.Issuers.ExchangeProof(ctx, &warderv1.ExchangeProofRequest{Namespace: provider.GetNamespace(), Name: provider.GetName(), Proof: token, Csr: csr})
	return reply.GetCertificate(), withHint(err, client.ErrUnauthenticated,
		"your account may not be linked; an operator can see the cause with: warder issuer show "+fullName(provider.GetNamespace(), provider.GetName()))
}

// chooseProvider returns the named provider. Without a name, it returns the only one.
func chooseProvider(ctx context.Context, c *client.Client, name string) (*warderv1.LoginProvider, error) {
	providers, err := c.LoginProviders(ctx)
	if err != nil {
		return nil, err
	}
	if len(providers) == 0 {
		return nil, errorWithHint("give --security-key or --totp; or an administrator can add a provider: see warder issuer add --help", "the cluster has no identity provider")
	}
	for _, p := range providers {
		if name == p.GetName() || name == fullName(p.GetNamespace(), p.GetName()) || name == "" && len(providers) == 1 {
			return p, nil
		}
	}
	names := strings.Join(namesOf(providers, (*warderv1.LoginProvider).GetName), ", ")
	return nil, errorWithHint("give --provider with one of: "+terminalSafe(names), "choose one of the cluster's identity providers")
}

// openBrowser prints an address, and opens it in the person's browser unless printOnly is set.
func (a *app) openBrowser(address string, printOnly bool) {
	a.printNoticef("continue in your browser: %s", address)
	if printOnly {
		return
	}
	program := "xdg-open"
	if chosen := a.env.Getenv("BROWSER"); chosen != "" {
		program = chosen
	} else if runtime.GOOS == "darwin" {
		program = "open"
	}
	browser := exec.Command(program, address) //nolint:gosec // the user's own program
	if err := browser.Start(); err != nil {
		a.printNoticef("open the address yourself, because the browser did not start: %v", err)
		return
	}
	_ = browser.Process.Release() // the browser outlives this command
}

func (a *app) newLogoutCmd() *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "End your session, and delete its certificate and key",
		Long: `End the session that "warder login" started, and delete its certificate and key. Copies of them stop working too.

If the context has a certificate of its own, commands use that certificate again. You stay signed in at your identity provider.`,
		Example: "  warder logout",
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.logOut(cmd.Context()) },
	}
}

func (a *app) logOut(ctx context.Context) error {
	certificate, err := a.readLogin()
	if errors.Is(err, fs.ErrNotExist) {
		return a.show(map[string]bool{"signedOut": false}, func(t *table) { t.row("you are not signed in") })
	}
	if err != nil {
		return err
	}
	notEnded := a.endLogin(ctx, certificate)
	if err := os.Remove(a.loginPath()); err != nil {
		return errorWithHint("delete the file yourself", "delete the session's key: %w", err)
	}
	if notEnded != nil {
		return errorWithHint("if somebody may have copied the key, ask an operator to run: warder identity revoke "+principalOf(certificate),
			"the key is deleted, but its session lasts until %s: %s", certificate.NotAfter.UTC().Format(time.RFC3339), shortError(notEnded))
	}
	return a.show(map[string]bool{"signedOut": true}, func(t *table) { t.row("signed out " + principalOf(certificate)) })
}
