package trading

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/lazy"
	"warder/internal/remedy"
	"warder/internal/slicesx"
)

// maxBotName leaves room for the prefix in the name of the bot's policy.
var maxBotName = 63 - len(remedy.BotPolicyPrefix)

var botNamePattern = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)

func newBotCmd(sess *session.Session) *cobra.Command {
	return command.Parent("bot", "Add a trading bot with safe limits in one step, and see what it can lose",
		newBotAddCmd(sess),
		newBotListCmd(sess),
		sess.CompleteArg(newBotShowCmd(sess), "policy.read", botNames),
		sess.CompleteArg(newBotCheckCmd(sess), "policy.read", botNames),
		sess.CompleteArg(newBotRemoveCmd(sess), "policy.read", botNames),
		command.Uses("format", newBotKeyCmd(sess)),
		command.Uses(session.LocalFlags+" endpoint", newBotConnectCmd(sess)),
	)
}

// tradingBot names the objects of a bot. All are in one namespace.
type tradingBot struct {
	namespace, name, credential string
	sharesCredential            bool // of a stored bot: it was added with a credential that is not its own
}

// parseBotName parses NAME or NAMESPACE/NAME. The bot's credential has the same name, until the caller changes that.
func parseBotName(text, namespace string) (tradingBot, error) {
	namespace, name := input.SplitName(text, namespace)
	if !botNamePattern().MatchString(namespace) || !botNamePattern().MatchString(name) || len(name) > maxBotName {
		return tradingBot{}, failure.New(fmt.Sprintf("write NAME or NAMESPACE/NAME, with at most %d lower-case letters, digits and hyphens: trading/grid-1", maxBotName),
			"%.80q is not the name of one bot", text)
	}
	return tradingBot{namespace: namespace, name: name, credential: name}, nil
}

func (b tradingBot) String() string { return output.FullName(b.namespace, b.name) }

func (b tradingBot) policy() string { return remedy.BotPolicyPrefix + b.name }

func (b tradingBot) fullCredential() string { return output.FullName(b.namespace, b.credential) }

func (b tradingBot) principal() *warderv1.Principal {
	return &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: b.namespace, Name: b.name}
}

// botObjects are the stored objects of a bot. Those that do not exist are nil.
type botObjects struct {
	credential *warderv1.Credential
	identity   *warderv1.Identity
	policy     *warderv1.Policy
	// sharedLimit applies to all users of the credential together, and ownLimit only to the bot.
	sharedLimit, ownLimit *warderv1.TradingLimit
}

func (o *botObjects) isDisabled() bool {
	return o.identity.GetState() == warderv1.IdentityState_IDENTITY_STATE_DISABLED
}

// limits returns the limits that apply to the bot.
func (o *botObjects) limits() []*warderv1.TradingLimit {
	return slices.DeleteFunc([]*warderv1.TradingLimit{o.sharedLimit, o.ownLimit}, func(l *warderv1.TradingLimit) bool { return l == nil })
}

func (b tradingBot) readPolicy(ctx context.Context, c *session.Client) (*warderv1.Policy, error) {
	reply, err := c.Policies.GetPolicy(ctx, &warderv1.GetPolicyRequest{Namespace: b.namespace, Name: b.policy()})
	return reply.GetPolicy(), failure.IgnoreNotFound(err)
}

func (b tradingBot) readObjects(ctx context.Context, c *session.Client) (o botObjects, err error) {
	if o.policy, err = b.readPolicy(ctx, c); err != nil {
		return o, err
	}
	credential, err := c.Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: b.namespace, Name: b.credential})
	if failure.IgnoreNotFound(err) != nil {
		return o, err
	}
	identity, err := c.Identities.GetIdentity(ctx, &warderv1.GetIdentityRequest{Principal: b.principal()})
	if failure.IgnoreNotFound(err) != nil {
		return o, err
	}
	shared, err := c.Risk.GetLimit(ctx, &warderv1.GetLimitRequest{Namespace: b.namespace, Name: b.credential})
	if failure.IgnoreNotFound(err) != nil {
		return o, err
	}
	own, err := c.Risk.GetLimit(ctx, &warderv1.GetLimitRequest{Namespace: b.namespace, Name: b.credential, Identity: b.principal()})
	o.credential, o.identity, o.sharedLimit, o.ownLimit = credential.GetCredential(), identity.GetIdentity(), shared.GetLimit(), own.GetLimit()
	return o, failure.IgnoreNotFound(err)
}

// findBot returns the bot with a name, and its objects.
func findBot(ctx context.Context, c *session.Client, text string) (tradingBot, botObjects, error) {
	b, err := parseBotName(text, c.Settings.Namespace)
	if err != nil {
		return b, botObjects{}, err
	}
	listed, err := b.lookUp(ctx, c)
	if err != nil {
		return b, botObjects{}, err
	}
	if listed == nil {
		return b, botObjects{}, failure.Refusal("see the bots with: warder bot list --namespace "+b.namespace, "there is no bot %s", b)
	}
	return readBot(ctx, c, b.namespace, listed)
}

// lookUp returns the node's description of the bot, or nil if there is no such bot.
func (b tradingBot) lookUp(ctx context.Context, c *session.Client) (*warderv1.Bot, error) {
	reply, err := c.Bots.ListBots(ctx, &warderv1.ListBotsRequest{Namespace: b.namespace})
	return slicesx.First(reply.GetBots(), func(listed *warderv1.Bot) bool { return listed.GetName() == b.name }), err
}

// readBot returns a bot that the node has listed, and its objects.
func readBot(ctx context.Context, c *session.Client, namespace string, listed *warderv1.Bot) (tradingBot, botObjects, error) {
	b := tradingBot{namespace: namespace, name: listed.GetName(), credential: listed.GetCredential()}
	b.sharesCredential = listed.GetSharesCredential()
	o, err := b.readObjects(ctx, c)
	if listed.GetPolicy() == "" { // a policy with its name is for something else
		o.policy = nil
	}
	return b, o, err
}

// botNames returns the names of the bots in a namespace.
func botNames(ctx context.Context, c *session.Client, namespace string) ([]string, error) {
	reply, err := c.Bots.ListBots(ctx, &warderv1.ListBotsRequest{Namespace: namespace})
	return slicesx.Map(reply.GetBots(), (*warderv1.Bot).GetName), err
}
