package access

import (
	"context"
	"crypto/rand"
	"encoding/base32"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"
	"rsc.io/qr"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/cli/securitykey"
)

func newFactorAddCmd(sess *session.Session) *cobra.Command {
	var source, name string
	var useApp bool
	cmd := &cobra.Command{
		Use:   "add",
		Short: "Add a security key or an authenticator app, with an invitation",
		Long: `Add a security key, or with --totp an authenticator app. You need an invitation from "warder factor invite", but no certificate.

A security key must support passkeys (FIDO2), and check a PIN or a fingerprint.
For an app, Warder generates a password that you enter with each code. Keep it in your password manager.`,
		Example: `  warder factor add --endpoint https://warder.example.com:8443 --ca ca.pem
  warder factor add --totp --name phone --invitation @invitation.txt`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			reply, err := addFactor(cmd.Context(), sess, source, name, useApp)
			return sess.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("added", reply.GetFactor().GetName())
				t.Row("sign in with", "warder login --"+output.Enum(reply.GetFactor().GetKind()))
				if useApp {
					t.Row("password", reply.GetPassword())
					t.AppendText("\nSave the password now: Warder cannot show it again. To sign in, wait for the app's next code.\n")
				}
			})
		},
	}
	cmd.Flags().StringVar(&source, "invitation", "-", "the invitation, as @file, env:VARIABLE, or - to enter it")
	cmd.Flags().StringVar(&name, "name", "", "name of the factor in lists (default: its kind)")
	cmd.Flags().BoolVar(&useApp, "totp", false, "add an authenticator app instead of a security key")
	return cmd
}

// enrolment is a factor that is being added.
type enrolment struct {
	*session.Client
	request           *warderv1.AddFactorRequest
	operator, cluster string
}

func addFactor(ctx context.Context, sess *session.Session, source, name string, useApp bool) (*warderv1.AddFactorResponse, error) {
	c, err := dialWithoutCertificate(sess)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	request := &warderv1.AddFactorRequest{Name: name}
	if source == "-" {
		request.Token, err = sess.ReadSecretLine("Invitation")
	} else {
		request.Token, err = sess.ReadSecretText("--invitation", source)
	}
	if err != nil {
		return nil, err
	}
	return redeemInvitation(ctx, c, request, useApp)
}

// dialWithoutCertificate is for an invitation, which replaces a certificate that may be missing or expired.
func dialWithoutCertificate(sess *session.Session) (*session.Client, error) {
	s, err := sess.ReadSettings()
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // "warder login" will create the context file
		return nil, err
	}
	s.Certificate = ""
	return sess.DialWithoutToken(s)
}

func redeemInvitation(ctx context.Context, c *session.Client, request *warderv1.AddFactorRequest, useApp bool) (*warderv1.AddFactorResponse, error) {
	invited, err := c.Factors.GetInvitation(ctx, &warderv1.GetInvitationRequest{Token: request.GetToken()})
	if err != nil {
		return nil, err
	}
	e := enrolment{Client: c, request: request, operator: output.Principal(invited.GetPrincipal()), cluster: invited.GetTrustDomain()}
	if useApp {
		return e.addAuthenticatorApp(ctx)
	}
	return e.addSecurityKey(ctx)
}

// addSecurityKey prints the page's URL instead of starting a browser.
// Other local users could read the URL in the browser's command line, and then add their own key.
func (e enrolment) addSecurityKey(ctx context.Context) (reply *warderv1.AddFactorResponse, err error) {
	page := securitykey.Request{Title: "Add a security key for " + e.operator, Cluster: e.cluster, NewAccount: e.operator, Challenge: challenge.Enrolment(e.request.GetToken())}
	show := func(url string) {
		e.Logf("To add your security key, open this page in a browser on this machine:\n\n  %s\n", url)
	}
	err = securitykey.Ask(ctx, e.Env.Network, page, show, func(registration []byte) (err error) {
		e.request.Factor = &warderv1.AddFactorRequest_Registration{Registration: registration}
		reply, err = e.Factors.AddFactor(ctx, e.request)
		return err
	})
	return reply, err
}

func (e enrolment) addAuthenticatorApp(ctx context.Context) (*warderv1.AddFactorResponse, error) {
	secret := make([]byte, 20) // RFC 4226, section 4
	_, _ = rand.Read(secret)   // never returns an error
	text := base32.StdEncoding.EncodeToString(secret)
	if input.IsTerminal(e.Stderr) {
		account := strings.ReplaceAll(strings.TrimPrefix(e.operator, "operator:"), "/", ".")
		code, err := qr.Encode(fmt.Sprintf("otpauth://totp/Warder:%s@%s?secret=%s&issuer=Warder", account, e.cluster, text), qr.L)
		if err != nil {
			return nil, fmt.Errorf("create the QR code: %w", err)
		}
		e.Logf("Scan this with your authenticator app:\n")
		_, _ = fmt.Fprintln(e.Stderr, drawQRCode(code)) // Logf would escape the colours
	}
	e.Logf("Set-up key for the app: %s", text)
	for {
		code, err := e.ReadCode()
		if err != nil {
			return nil, err
		}
		e.request.Factor = &warderv1.AddFactorRequest_App{App: &warderv1.AuthenticatorApp{Secret: secret, Code: code}}
		reply, err := e.Factors.AddFactor(ctx, e.request)
		if !errors.Is(err, client.ReasonError(warderv1.Reason_REASON_FACTOR_REFUSED)) {
			return reply, err
		}
		e.Logf("That code is wrong. Check the phone's clock, and try again.")
	}
}

// drawQRCode draws two rows of the code in each line of text. It sets the colours, because scanners need black on white.
func drawQRCode(code *qr.Code) string {
	const margin = 4
	blocks := map[[2]bool]rune{{false, false}: ' ', {true, false}: '▀', {false, true}: '▄', {true, true}: '█'}
	var out strings.Builder
	for y := -margin; y < code.Size+margin; y += 2 {
		out.WriteString("\x1b[30;107m")
		for x := -margin; x < code.Size+margin; x++ {
			out.WriteRune(blocks[[2]bool{code.Black(x, y), code.Black(x, y+1)}])
		}
		out.WriteString("\x1b[0m\n")
	}
	return out.String()
}
