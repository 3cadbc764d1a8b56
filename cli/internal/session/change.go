package session

import (
	"context"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/internal/lazy"
)

// ShowEffects prints what a change does, for a person who is about to be asked.
func (sess *Session) ShowEffects(effects []*warderv1.Effect) {
	for _, e := range effects {
		kind := output.Enum(e.GetKind())
		if e.GetKind() == warderv1.EffectKind_EFFECT_KIND_LOOSENS {
			kind = "widens access"
		}
		sess.Logf("  %s: %s", kind, output.Safe(e.GetText()))
		sess.shownEffects.Store(e.GetText(), true)
	}
}

// noteLoosening prints how a change has widened access beyond what the user has typed, unless the command has already shown that.
// With --format json, it prints nothing:
// scripts parse stderr as one error.
func (sess *Session) noteLoosening(effect string) {
	if sess.JSON() || sess.DescribesOwnEffects {
		return
	}
	if _, isShown := sess.shownEffects.LoadOrStore(effect, true); !isShown {
		sess.Notice("widens access: " + effect)
	}
}

// dryRunTimeout is short, because a node that cannot answer must not hold back a revocation.
const dryRunTimeout = 3 * time.Second

// dryRun returns what a request would do. It returns nil if the node does not say: then the request itself shows why.
func dryRun(ctx context.Context, c *client.Client, request proto.Message) *warderv1.CheckChangeResponse {
	ctx, cancel := context.WithTimeout(ctx, dryRunTimeout)
	defer cancel()
	verdict, _ := c.CheckChange(ctx, request)
	return verdict
}

// DryRun returns what a request would do, or nil if the node does not say.
func (c *Client) DryRun(request proto.Message) *warderv1.CheckChangeResponse {
	return dryRun(c.Context(), c.Client, request)
}

// IsInteractive reports whether a person reads the output and can answer. An optional question needs that,
// because a script that captures the output would wait forever.
func (sess *Session) IsInteractive() bool {
	return input.IsTerminal(sess.Stdin) && input.IsTerminal(sess.Stdout) && input.IsTerminal(sess.Stderr) && !sess.JSON()
}

// SearchProgress returns what shows the progress of a search in audit logs.
func (sess *Session) SearchProgress() *output.SearchProgress {
	return sess.NewSearchProgress(input.IsTerminal(sess.Stderr) && !sess.HidesProgress)
}

// ConfirmChange is [input.Reader.Confirm] for a command whose next request that does not only read makes the change. At a terminal, the
// question waits for that request, so that it can follow the node's list of effects.
func (sess *Session) ConfirmChange(yes bool, format string, args ...any) error {
	if yes || !input.IsTerminal(sess.Stdin) {
		return sess.Confirm(yes, format, args...)
	}
	var once sync.Once
	var answer error
	sess.askBeforeChange = func(ctx context.Context, c *client.Client, request proto.Message) error {
		once.Do(func() {
			sess.ShowEffects(dryRun(ctx, c, request).GetEffects())
			answer = sess.Confirm(false, format, args...)
		})
		return answer
	}
	return nil
}

// beforeCall is for [client.Config].BeforeCall.
func (sess *Session) beforeCall(ctx context.Context, c *client.Client, request proto.Message) error {
	if sess.askBeforeChange == nil || onlyReads().MatchString(string(request.ProtoReflect().Descriptor().Name())) {
		return nil
	}
	return sess.askBeforeChange(ctx, c, request)
}

var onlyReads = lazy.Regexp(`^(Get|List|Count|CheckChange|ExchangeProof|IssueToken|EndSession|RenewCertificate)`)
