package session

import (
	"cmp"
	"context"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/settings"
	"warder/cli/securitykey"
)

// FactorPrompt asks a person for a factor.
type FactorPrompt struct {
	Title, Cluster string
	UseApp         bool
	NoBrowser      bool // only print the page's URL
	Purpose        challenge.Purpose
	Nonce          []byte
	Submit         func(*warderv1.FactorProof) error // sends the proof to the cluster
}

func (sess *Session) AskForFactor(ctx context.Context, p FactorPrompt) error {
	if p.UseApp {
		sess.Logf("%s with your authenticator app.", p.Title)
		password, err := sess.ReadSecretLine("Password")
		if err != nil {
			return err
		}
		code, err := sess.ReadCode()
		if err != nil {
			return err
		}
		return p.Submit(&warderv1.FactorProof{Password: password, Code: code})
	}
	show := func(url string) {
		sess.Logf("%s with your security key.", p.Title)
		sess.OpenBrowser(url, p.NoBrowser)
	}
	page := securitykey.Request{Title: p.Title, Cluster: p.Cluster, Challenge: p.Purpose.Challenge(p.Nonce)}
	return securitykey.Ask(ctx, sess.Env.Network, page, show, func(assertion []byte) error {
		return p.Submit(&warderv1.FactorProof{Nonce: p.Nonce, Assertion: assertion})
	})
}

// ProveOwnFactor asks a signed-in operator for a security key, or for a code if the operator has no key.
func (c *Client) ProveOwnFactor(ctx context.Context, p FactorPrompt) error {
	own, err := c.Factors.ListOwnFactors(client.Linearizable(ctx), &warderv1.ListOwnFactorsRequest{})
	if err != nil {
		return err
	}
	if len(own.GetFactors()) == 0 {
		return failure.Refusal("to add a factor, see warder factor invite --help; "+
			"to satisfy a policy with your identity provider's second factor, run warder login --fresh",
			"this command needs a second factor, and you have no security key or authenticator app in Warder")
	}
	hasKey := slices.ContainsFunc(own.GetFactors(), func(f *warderv1.Factor) bool { return f.GetKind() == warderv1.FactorKind_FACTOR_KIND_SECURITY_KEY })
	p.Cluster, p.Nonce, p.UseApp = ClusterLabel(c.Settings), own.GetNonce(), p.UseApp || !hasKey
	return c.AskForFactor(ctx, p)
}

// ProveSecondFactor presents a second factor for the context's certificate. It also confirms the changes with the given IDs.
func (c *Client) ProveSecondFactor(ctx context.Context, useApp bool, changes ...string) error {
	own, err := certfile.Read(c.Settings.Certificate)
	if err != nil {
		return err
	}
	title := "Confirm that you are " + certfile.Principal(own)
	if len(changes) > 0 {
		title = "Confirm the change that your terminal shows"
	}
	return c.ProveOwnFactor(ctx, FactorPrompt{
		Title: title, Purpose: challenge.Change(own.RawSubjectPublicKeyInfo, changes), UseApp: useApp,
		Submit: func(proof *warderv1.FactorProof) error {
			_, err := c.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Proof: proof, Changes: changes})
			return err
		},
	})
}

// secondFactorPrompt returns the function for [client.Config].ProveSecondFactor. It returns nil unless an operator is at a terminal.
// Calls that are refused at the same time share one prompt, unless each needs a factor of its own.
func (sess *Session) secondFactorPrompt(s settings.Context) func(context.Context) error {
	if !input.IsTerminal(sess.Stdin) || !input.IsTerminal(sess.Stderr) {
		return nil
	}
	if own, err := certfile.Read(s.Certificate); err != nil || !strings.HasPrefix(certfile.Principal(own), "operator:") {
		return nil
	}
	var mu sync.Mutex
	var answered time.Time
	var result error
	return func(ctx context.Context) error {
		refusal, refused := client.RefusalOf(ctx), time.Now()
		mu.Lock()
		defer mu.Unlock()
		if refusal.Change != "" {
			sess.Logf("%s", output.Safe(strings.Replace(refusal.Message, "a policy", "A policy", 1)))
			sess.ShowEffects(refusal.Effects)
			return with(sess.DialWithCertificate, func(c *Client) error { return c.ProveSecondFactor(ctx, false, refusal.Change) })
		}
		if answered.Before(refused) {
			sess.Logf("A policy demands a recent second factor for this command.")
			sess.ShowEffects(refusal.Effects)
			result = with(sess.DialWithCertificate, func(c *Client) error { return c.ProveSecondFactor(ctx, false) })
			answered = time.Now()
		}
		return result
	}
}

func ClusterLabel(s settings.Context) string {
	return cmp.Or(s.TrustDomain, strings.Join(s.Endpoints, ", "))
}

// OpenBrowser prints an address, and opens it in the person's browser unless printOnly is set.
func (sess *Session) OpenBrowser(address string, printOnly bool) {
	sess.Noticef("continue in your browser: %s", address)
	if printOnly {
		return
	}
	command := []string{"xdg-open"}
	switch {
	case sess.Getenv("BROWSER") != "":
		command = []string{sess.Getenv("BROWSER")}
	case runtime.GOOS == "darwin":
		command = []string{"open"}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	}
	browser := exec.Command(command[0], append(command[1:], address)...) //nolint:gosec // the user's own program
	if err := browser.Start(); err != nil {
		sess.Noticef("open the address yourself, because the browser did not start: %v", err)
		return
	}
	_ = browser.Process.Release() // the browser outlives this command
}
