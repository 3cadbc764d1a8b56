package access

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/challenge"
	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/oidc"
)

// loginTimeout is how long a person has to sign in.
const loginTimeout = 10 * time.Minute

// maxIDToken is the longest token that a node accepts, in bytes.
const maxIDToken = 16 << 10

// loginOptions are the flags of "warder login".
type loginOptions struct {
	issuer                   string
	securityKey, totp        bool
	device, noBrowser, fresh bool
	port                     uint16
}

func newLoginCmd(sess *session.Session) *cobra.Command {
	var o loginOptions
	cmd := &cobra.Command{
		Use:   "login",
		Short: "Sign in, and get a certificate for the working day",
		Long: `Sign in at your organisation's identity provider, like "vault login -method=oidc". The command opens your browser. On a
machine without a browser, give --device and enter a code on another machine.

The first time, give --endpoint (like VAULT_ADDR) and --ca (like VAULT_CACERT). The command saves both in a context file. Your
administrator knows them, and must have mapped one of your groups, or linked your account. You need no role.

Without an identity provider, give --security-key or --totp. First add the key or the app with "warder factor add".

You get a certificate instead of a token, by default for 10 hours. All commands use it until you run "warder logout". It is
stored with its key beside the context file, as context.login.pem. If the context has a certificate of its own, that certificate stays
unchanged. "warder whoami" shows who you are.`,
		Example: `  warder login --endpoint https://warder.example.com:8443 --ca ca.pem   # the first time
  warder login                                                          # every morning
  # without an identity provider
  warder login --security-key
  warder login --device                                                 # over SSH
  # if a policy demands a recent sign-in
  warder login --fresh`,
		RunE: func(cmd *cobra.Command, _ []string) error { return logIn(cmd.Context(), sess, o) },
	}
	f := cmd.Flags()
	f.StringVar(&o.issuer, "issuer", "", "name of the identity provider's issuer, if the cluster has several")
	f.BoolVar(&o.device, "device", false, "show a code to enter in a browser on any machine")
	f.BoolVar(&o.noBrowser, "no-browser", false, "only print the address, instead of opening $BROWSER or the default browser")
	f.BoolVar(&o.fresh, "fresh", false, "ask the provider to check your password and second factor again")
	f.Uint16Var(&o.port, "port", 0, "port of the redirect address http://127.0.0.1:PORT/callback, if the provider demands a fixed one")
	f.BoolVar(&o.securityKey, "security-key", false, "use a security key that you have added to Warder")
	f.BoolVar(&o.totp, "totp", false, useAppHelp)
	for _, providerFlag := range []string{"issuer", "device", "port"} {
		cmd.MarkFlagsMutuallyExclusive("security-key", "totp", providerFlag)
	}
	return cmd
}

// signInResponse is what both ways to sign in return.
type signInResponse interface {
	GetCertificate() *warderv1.Certificate
	GetEndpoints() []string
}

// exchangeIDToken lets the person sign in at an identity provider, and exchanges the ID token for a certificate.
func exchangeIDToken(ctx context.Context, c *session.Client, csr *x509.CertificateRequest, o loginOptions) (signInResponse, error) {
	provider, err := chooseProvider(ctx, c, o.issuer)
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256(csr.RawSubjectPublicKeyInfo)
	flow := oidc.Flow{Provider: provider, Nonce: hex.EncodeToString(key[:]), Fresh: o.fresh, Network: c.Env.Network}
	var token string
	if o.device {
		token, err = flow.WithDeviceCode(ctx, func(address, code string) {
			c.Noticef("to sign in, open %s and enter the code %s", address, code)
		})
	} else {
		token, err = flow.WithBrowser(ctx, o.port, func(address string) { c.OpenBrowser(address, o.noBrowser) })
	}
	if err != nil {
		return nil, failure.New("try again; see warder login --help for other ways to sign in", "sign in at %s: %w", output.Safe(provider.GetUrl()), err)
	}
	if len(token) > maxIDToken {
		return nil, failure.New("ask the provider's administrator to send only the groups that Warder maps",
			"the ID token has %d bytes, and a node accepts %d", len(token), maxIDToken)
	}
	reply, err := c.Issuers.ExchangeProof(ctx, &warderv1.ExchangeProofRequest{Namespace: provider.GetNamespace(), Name: provider.GetName(), Proof: token, Csr: csr.Raw})
	if groups := reply.GetMappedGroups(); len(groups) > 0 {
		c.Noticef("your groups from the provider: %s", output.Safe(strings.Join(groups, " ")))
	}
	return reply, failure.WithHint(err, client.ErrUnauthenticated,
		"your account may lack a link or a mapped group; an operator can see the cause with: warder issuer show "+
			output.FullName(provider.GetNamespace(), provider.GetName()))
}

// chooseProvider returns the named provider. Without a name, it returns the only one.
func chooseProvider(ctx context.Context, c *session.Client, name string) (*warderv1.LoginProvider, error) {
	providers, err := c.LoginProviders(ctx)
	if err != nil {
		return nil, err
	}
	if len(providers) == 0 {
		return nil, failure.New("give --security-key or --totp; or an administrator can add a provider: see warder issuer add --help", "the cluster has no identity provider")
	}
	for _, p := range providers {
		if name == p.GetName() || name == output.FullName(p.GetNamespace(), p.GetName()) || name == "" && len(providers) == 1 {
			return p, nil
		}
	}
	names := strings.Join(session.NamesOf(providers, (*warderv1.LoginProvider).GetName), ", ")
	return nil, failure.New("give --issuer with one of: "+output.Safe(names), "choose one of the cluster's identity providers")
}

func newLogoutCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "End your session, and delete its certificate and key",
		Long: `End the session that "warder login" started, and delete its certificate and key. Copies of them stop working too.

If the context has a certificate of its own, commands use that certificate again. You stay signed in at your identity provider.`,
		Example: "  warder logout",
		RunE:    func(cmd *cobra.Command, _ []string) error { return logOut(cmd.Context(), sess) },
	}
}

func logOut(ctx context.Context, sess *session.Session) error {
	certificate, err := readLogin(sess)
	if errors.Is(err, fs.ErrNotExist) {
		return sess.Show(map[string]bool{"signedOut": false}, func(t *output.Table) { t.Row("you are not signed in") })
	}
	if err != nil {
		return err
	}
	notEnded := endLogin(ctx, sess, certificate)
	if err := os.Remove(sess.LoginPath()); err != nil {
		return failure.New("delete the file yourself", "delete the session's key: %w", err)
	}
	if notEnded != nil {
		return failure.New("if somebody may have copied the key, ask an operator to run: warder identity revoke "+certfile.Principal(certificate),
			"the key is deleted, but its session lasts until %s: %s", certificate.NotAfter.UTC().Format(time.RFC3339), failure.Summary(notEnded))
	}
	return sess.Show(map[string]bool{"signedOut": true}, func(t *output.Table) { t.Row("signed out " + certfile.Principal(certificate)) })
}

const useAppHelp = "use your authenticator app; without a terminal, stdin has one line with the password and one with the code"

// signInWithFactor gets a certificate for a certificate request. It uses a security key unless o.totp is set.
func signInWithFactor(
	ctx context.Context, c *session.Client, csr *x509.CertificateRequest, o loginOptions,
) (issued signInResponse, err error) {
	p := session.FactorPrompt{Title: "Sign in", Cluster: session.ClusterLabel(c.Settings), UseApp: o.totp, NoBrowser: o.noBrowser, Purpose: challenge.SignIn(csr.RawSubjectPublicKeyInfo)}
	p.Submit = func(proof *warderv1.FactorProof) error {
		reply, err := c.Factors.SignInWithFactor(ctx, &warderv1.SignInWithFactorRequest{Csr: csr.Raw, Proof: proof})
		issued = reply
		return err
	}
	if !p.UseApp {
		err := p.Submit(nil) // a node refuses a request without a proof, and sends the nonce in its error
		refusal, _ := reason.Info(err)
		if p.Nonce = refusal.GetNonce(); p.Nonce == nil {
			return issued, err
		}
	}
	err = c.AskForFactor(ctx, p)
	return issued, err
}
