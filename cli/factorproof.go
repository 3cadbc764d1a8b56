package cli

import (
	"cmp"
	"context"
	"crypto/x509"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/api/challenge"
	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/cli/securitykey"
)

const useAppHelp = "use your authenticator app; without a terminal, stdin has one line with the password and one with the code"

// factorPrompt asks a person for a factor.
type factorPrompt struct {
	title, cluster string
	useApp         bool
	noBrowser      bool // only print the page's URL
	purpose        challenge.Purpose
	nonce          []byte
	submit         func(*warderv1.FactorProof) error // sends the proof to the cluster
}

func (a *app) askForFactor(ctx context.Context, p factorPrompt) error {
	if p.useApp {
		a.logf("%s with your authenticator app.", p.title)
		password, err := a.readSecretLine("Password")
		if err != nil {
			return err
		}
		code, err := a.readCode()
		if err != nil {
			return err
		}
		return p.submit(&warderv1.FactorProof{Password: password, Code: code})
	}
	show := func(url string) {
		a.logf("%s with your security key.", p.title)
		a.openBrowser(url, p.noBrowser)
	}
	page := securitykey.Request{Title: p.title, Cluster: p.cluster, Challenge: p.purpose.Challenge(p.nonce)}
	return securitykey.Ask(ctx, page, show, func(assertion []byte) error {
		return p.submit(&warderv1.FactorProof{Nonce: p.nonce, Assertion: assertion})
	})
}

// signInWithFactor gets a certificate for a certificate request. It uses a security key unless o.totp is set.
func (a *app) signInWithFactor(ctx context.Context, c *client.Client, csr []byte, o loginOptions) (issued *warderv1.Certificate, err error) {
	request, err := x509.ParseCertificateRequest(csr)
	if err != nil {
		return nil, err
	}
	s, _ := a.settings() // at the first sign-in, the context file may not exist yet
	p := factorPrompt{title: "Sign in", cluster: clusterLabel(s), useApp: o.totp, noBrowser: o.noBrowser, purpose: challenge.SignIn(request.RawSubjectPublicKeyInfo)}
	p.submit = func(proof *warderv1.FactorProof) error {
		reply, err := c.Factors.SignInWithFactor(ctx, &warderv1.SignInWithFactorRequest{Csr: csr, Proof: proof})
		issued = reply.GetCertificate()
		return err
	}
	if !p.useApp {
		err := p.submit(nil) // a node refuses a request without a proof, and sends the nonce in its error
		refusal, _ := reason.Info(err)
		if p.nonce = refusal.GetNonce(); p.nonce == nil {
			return issued, err
		}
	}
	err = a.askForFactor(ctx, p)
	return issued, err
}

// proveOwnFactor asks a signed-in operator for a security key, or for a code if the operator has no key.
func (a *app) proveOwnFactor(ctx context.Context, c *client.Client, p factorPrompt) error {
	own, err := c.Factors.ListOwnFactors(client.Linearizable(ctx), &warderv1.ListOwnFactorsRequest{})
	if err != nil {
		return err
	}
	if len(own.GetFactors()) == 0 {
		return &refusalError{errorWithHint("to add a factor, see warder factor invite --help; "+
			"to satisfy a policy with your identity provider's second factor, run warder login --fresh",
			"this command needs a second factor, and you have no security key or authenticator app in Warder")}
	}
	hasKey := slices.ContainsFunc(own.GetFactors(), func(f *warderv1.Factor) bool { return f.GetKind() == warderv1.FactorKind_FACTOR_KIND_SECURITY_KEY })
	p.nonce, p.useApp = own.GetNonce(), p.useApp || !hasKey
	return a.askForFactor(ctx, p)
}

// proveSecondFactor presents a second factor for the context's certificate.
func (a *app) proveSecondFactor(ctx context.Context, s settings, useApp bool) error {
	c, err := a.dialWithoutToken(s)
	if err != nil {
		return err
	}
	defer c.Close()
	own, err := readCertificate(s.Certificate)
	if err != nil {
		return err
	}
	return a.proveOwnFactor(ctx, c, factorPrompt{
		title: "Confirm that you are " + principalOf(own), cluster: clusterLabel(s), purpose: challenge.SecondFactor(own.RawSubjectPublicKeyInfo), useApp: useApp,
		submit: func(proof *warderv1.FactorProof) error {
			_, err := c.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: proof})
			return err
		},
	})
}

// secondFactorPrompt returns the function for [client.Config].ProveSecondFactor. It returns nil unless an operator is at a terminal.
// Calls that are refused at the same time share one prompt.
func (a *app) secondFactorPrompt(s settings) func(context.Context) error {
	_, canRead := a.terminalFD(a.env.Stdin)
	_, canShow := a.terminalFD(a.env.Stderr)
	if !canRead || !canShow {
		return nil
	}
	if own, err := readCertificate(s.Certificate); err != nil || !strings.HasPrefix(principalOf(own), "operator:") {
		return nil
	}
	var mu sync.Mutex
	var answered time.Time
	var result error
	return func(ctx context.Context) error {
		refused := time.Now()
		mu.Lock()
		defer mu.Unlock()
		if answered.Before(refused) {
			a.logf("A policy demands a recent second factor for this command.")
			result = a.proveSecondFactor(ctx, s, false)
			answered = time.Now()
		}
		return result
	}
}

func (a *app) dialWithoutToken(s settings) (*client.Client, error) {
	config, err := a.configWithoutToken(s)
	if err != nil {
		return nil, err
	}
	return newClient(config)
}

func clusterLabel(s settings) string { return cmp.Or(s.TrustDomain, strings.Join(s.Endpoints, ", ")) }

// readCode reads a one-time code. Apps show it with a space, which is not part of the code.
func (a *app) readCode() (string, error) {
	code, err := a.readSecretLine("Code from the app")
	return strings.ReplaceAll(code, " ", ""), err
}

// readSecretLine prompts for a line at a terminal. Otherwise it reads one line of stdin, and leaves the rest unread.
func (a *app) readSecretLine(what string) (string, error) {
	if _, terminal := a.terminalFD(a.env.Stdin); terminal {
		line, err := a.readStdin(what)
		return strings.TrimSpace(string(line)), err
	}
	const maxLine = 256
	var line []byte
	for next := []byte{0}; next[0] != '\n' && len(line) < maxLine; line = append(line, next[0]) {
		if _, err := io.ReadFull(a.env.Stdin, next); err != nil {
			break
		}
	}
	if len(line) == 0 {
		return "", errorWithHint("run the command at a terminal, or pipe in one line for each value", "stdin has no line with the %s", strings.ToLower(what))
	}
	return strings.TrimSpace(string(line)), nil
}
