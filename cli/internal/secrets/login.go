package secrets

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/oidc"
)

// browserTime is how long a node accepts the result of a login with a browser.
const browserTime = 15 * time.Minute

// PersonsGrant is the grant of a login that only a person can begin.
const PersonsGrant = "authorization_code"

func loginService(c *session.Client) warderv1connect.BrokerLoginServiceClient {
	return client.Service(c.Client, warderv1connect.NewBrokerLoginServiceClient)
}

func newCredentialLoginCmd(sess *session.Session) *cobra.Command {
	var redirect string
	var noBrowser bool
	cmd := &cobra.Command{
		Use:   "login NAME",
		Short: "Log a credential in at an exchange that wants OAuth or a password",
		Long: `Log a stored credential in at its exchange. The cluster keeps the tokens and renews them. Neither you nor a bot sees one.

If the exchange wants a person, the command opens its page in your browser. Afterwards the exchange sends the browser to the redirect URL
of your application. If that begins with http://127.0.0.1 or http://localhost, the command receives it. Otherwise, or if the browser runs
on another machine, the page does not load: copy the address from the browser, and paste it at once.

The new login replaces the earlier one, and bots keep their leases. "warder status" warns before a login ends.

With a password or client credentials, the cluster logs in by itself. The command then only tries that now.`,
		Example: `  warder credential login trading/main

  # if your application has another callback than the default
  warder credential login trading/main --redirect-url https://127.0.0.1:9000/callback`,
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			begun, err := loginService(c).BeginBrokerLogin(c.Context(), &warderv1.BeginBrokerLoginRequest{Namespace: namespace, Name: name, RedirectUrl: redirect})
			if err != nil {
				return err
			}
			if begun.GetAuthorizationUrl() == "" {
				return showLogins(c, begun.GetLogins())
			}
			code, err := awaitCode(c, begun, noBrowser)
			if err != nil {
				return err
			}
			finished, err := loginService(c).FinishBrokerLogin(c.Context(), &warderv1.FinishBrokerLoginRequest{
				Namespace: namespace, Name: name, RedirectUrl: begun.GetRedirectUrl(), State: begun.GetState(), Code: code,
			})
			if err != nil {
				return err
			}
			return showLogins(c, finished.GetLogins())
		}),
	}
	cmd.Flags().StringVar(&redirect, "redirect-url", "", "the callback that your application has registered at the exchange (default: the usual one for the exchange)")
	cmd.Flags().BoolVar(&noBrowser, "no-browser", false, "only print the address, instead of opening $BROWSER or the default browser")
	return cmd
}

// awaitCode sends the person to the exchange, and returns the authorization code from the browser or from a pasted address.
func awaitCode(c *session.Client, begun *warderv1.BeginBrokerLoginResponse, noBrowser bool) (string, error) {
	const again = "nothing was changed; repeat the command"
	if !strings.HasPrefix(begun.GetAuthorizationUrl(), "https://") { // a launcher such as xdg-open would open files too
		return "", failure.New("check the credential's profile", "the exchange's login page does not use HTTPS")
	}
	ctx, cancel := context.WithTimeout(c.Context(), browserTime)
	defer cancel()
	received, stop, err := oidc.Receive(c.Env.Network, begun.GetRedirectUrl(), begun.GetState())
	if err == nil {
		defer stop()
	}
	c.OpenBrowser(begun.GetAuthorizationUrl(), noBrowser)
	if err == nil {
		c.Noticef("if the browser runs on another machine, its last page does not load; then paste that page's address here:")
	} else {
		c.Noticef("the last page, at %s, will not load (%v); paste its whole address here:", begun.GetRedirectUrl(), err)
	}
	pasted := make(chan string, 1)
	go func() { pasted <- c.ReadAnswer() }() // only Ctrl-C ends a read of stdin
	var response url.Values
	for response == nil {
		select {
		case <-ctx.Done():
			return "", failure.New(again, "wait for the browser: %w", ctx.Err())
		case response = <-received:
		case text := <-pasted:
			if text == "" && received != nil {
				continue
			}
			address, err := url.Parse(strings.Trim(text, `"'`))
			if err != nil || address.RawQuery == "" {
				return "", failure.New(again+", and paste the whole address from the browser's address bar", "the input is no address with ?code=")
			}
			response = address.Query()
		}
	}
	switch {
	case response.Get("state") != begun.GetState():
		return "", failure.New(again+", and use the page that it opens", "the address does not belong to this login")
	case response.Has("error"):
		return "", failure.Refusal(again, "the exchange has refused the login: %.200q", strings.TrimSpace(response.Get("error")+" "+response.Get("error_description")))
	case response.Get("code") == "":
		return "", failure.New(again+", and paste the address of the last page, after you have logged in", "the address has no code")
	}
	return response.Get("code"), nil
}

func showLogins(c *session.Client, logins []*warderv1.BrokerLogin) error {
	return c.Show(&warderv1.ListBrokerLoginsResponse{Logins: logins}, func(t *output.Table) {
		t.Row("CREDENTIAL", "EXCHANGE", "STATE", "RENEWED", "NEEDS A PERSON")
		for _, l := range logins {
			exchange, ends := l.GetProfile(), "never"
			if l.GetRecipe() != "default" {
				exchange += " (" + l.GetRecipe() + ")"
			}
			if l.GetState() == warderv1.BrokerLoginState_BROKER_LOGIN_STATE_NEEDS_PERSON {
				ends = "now"
			} else if l.GetEndsAt() != nil {
				ends = "by " + output.Time(l.GetEndsAt())
			} else if l.GetGrant() == PersonsGrant {
				ends = "no end is known"
			}
			t.Row(output.FullName(l.GetNamespace(), l.GetName()), exchange, output.Enum(l.GetState()), cmp.Or(output.Time(l.GetRenewedAt()), "-"), ends)
		}
	})
}

func newCredentialLoginsCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "logins [NAME]", Short: "Show the logins at exchanges of a namespace or of one credential, and when they end",
		Long: `Show the logins at exchanges of a namespace or of one credential, and when they end.
"warder status" says why a login fails.`,
		Example: "  warder credential logins --namespace trading\n  warder credential logins trading/main",
		RunE: sess.Call(func(issuer *session.Client) error {
			namespace, name := issuer.Settings.Namespace, ""
			if len(issuer.Args) > 0 {
				namespace, name = input.SplitName(issuer.Args[0], namespace)
			}
			c, err := issuer.DialWithGrant(session.NewGrant("credential.read", "namespace", namespace, ""), time.Minute)
			if err != nil {
				return err
			}
			defer c.Close()
			reply, err := loginService(c).ListBrokerLogins(issuer.Context(), &warderv1.ListBrokerLoginsRequest{Namespace: namespace})
			if err != nil {
				return err
			}
			if len(issuer.Args) > 0 {
				if reply.Logins = slices.DeleteFunc(reply.Logins, func(l *warderv1.BrokerLogin) bool { return l.GetName() != name }); len(reply.Logins) == 0 {
					return failure.Refusal("see: warder credential list --namespace "+namespace, "there is no credential %s whose exchange wants a login", output.FullName(namespace, name))
				}
			}
			if len(reply.GetLogins()) == 0 {
				issuer.Noticef("namespace %s has no login; --namespace selects another, and warder status warns about all", namespace)
			}
			return showLogins(issuer, reply.GetLogins())
		}),
	}
}

func newCredentialLogoutCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "logout NAME", Short: "Delete the tokens of a credential's login at its exchange",
		Long: `Delete the tokens that the cluster keeps for a credential. The command does not revoke them at the exchange.

If the login needs a person, bots cannot trade or cancel with the credential until the next "warder credential login". With a password or
client credentials, the cluster logs in again at the next request. To stop bots, use "warder halt".`,
		Example: "  warder credential logout trading/main",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if err := c.ConfirmChange(yes, "delete the tokens of %s, without which bots can neither trade nor cancel", output.FullName(namespace, name)); err != nil {
				return err
			}
			reply, err := loginService(c).EndBrokerLogin(c.Context(), &warderv1.EndBrokerLoginRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("credential", output.FullName(namespace, name))
				t.Row("had tokens", output.YesNo(reply.GetHadLogin()))
				next := "warder credential login " + output.FullName(namespace, name)
				if slices.ContainsFunc(reply.GetLogins(), func(l *warderv1.BrokerLogin) bool { return l.GetGrant() != PersonsGrant }) {
					next = "the cluster logs in again at the next request"
				}
				t.Row("next", next)
			})
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}
