package trading

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// botRemoval is the result of "warder bot remove".
type botRemoval struct {
	Bot               string `json:"bot"`
	Credential        string `json:"credential"`
	CredentialDeleted bool   `json:"credentialDeleted"`
	KeptBecause       string `json:"keptBecause,omitempty"`
	Orders            string `json:"orders"`
}

func newBotRemoveCmd(sess *session.Session) *cobra.Command {
	var yes, keepCredential bool
	cmd := &cobra.Command{
		Use:   "remove NAME",
		Short: "End a bot's access, and delete its key unless it is still needed",
		Long: `Permanently revoke a bot's access: its certificates and leases stop working, and its policy is deleted. Its identity stays,
disabled. You can add a bot with the same name again.

The command also deletes the credential that "warder bot add" has stored, with its limit. It keeps both if a policy permits anybody else
to use the credential, if Warder counts an open order or position, or if it cannot read the account. The API key itself stays valid at
the exchange.

Open orders and positions stay at the exchange, and the bot can no longer close them. To cancel and close them, run
"warder close NAME" before you remove the bot, or "warder close --credential NAME" afterwards.`,
		Example: "  warder bot remove trading/grid",
		RunE: sess.Call(func(c *session.Client) error {
			return removeBot(client.Linearizable(c.Context()), c, yes, keepCredential)
		}),
	}
	command.AddYesFlag(cmd, &yes)
	cmd.Flags().BoolVar(&keepCredential, "keep-credential", false, "keep the credential and its limit, for example to cancel its orders later")
	return cmd
}

func removeBot(ctx context.Context, c *session.Client, yes, keepCredential bool) error {
	b, o, err := findBot(ctx, c, c.Args[0])
	if err != nil {
		return err
	}
	result := botRemoval{Bot: b.String(), Credential: b.fullCredential(), Orders: "open orders and positions stay at the exchange, stop-losses too; "}
	if result.KeptBecause, err = b.reasonToKeepCredential(ctx, c, o, keepCredential); err != nil {
		return err
	}
	effect, orders := "end the access of the bot "+result.Bot, "its open orders and positions stay at the exchange"
	if o.credential != nil && o.sharedLimit.GetDeadMan() != nil {
		if result.KeptBecause == "" {
			return failure.Refusal("first run: warder limit set "+result.Credential+" --dead-man none, and wait some seconds; or end the bot's access now with --keep-credential",
				"not done: %s has a dead-man switch; without the credential, Warder cannot disarm the timer that cancels all open orders", result.Credential)
		}
		orders = "the dead-man switch cancels all open orders, stop-losses too, unless another bot is connected; positions stay at the exchange"
		result.Orders = orders + "; "
	}
	if result.KeptBecause == "" {
		effect += ", and delete the credential " + result.Credential + " unless something is open"
	}
	if !yes && input.IsTerminal(c.Stdin) {
		c.ShowEffects(c.DryRun(&warderv1.RevokeIdentityRequest{Principal: b.principal()}).GetEffects())
	}
	if err := c.Confirm(yes, "%s; %s", effect, orders); err != nil {
		return err
	}
	const incomplete = "%w (the bot is not removed completely: repeat the command to continue)"
	if err := runRemovalSteps(b.stepsToEndAccess(ctx, c, o)); err != nil {
		return fmt.Errorf(incomplete, err)
	}
	advice := "close them there, or cancel all orders of the account with: warder halt --credential " + result.Credential +
		" --cancel-open --reason REASON"
	if result.KeptBecause == "" && o.credential != nil { // only now, when the bot can open nothing more
		result.KeptBecause = b.describeOpenTrades(ctx, c, o)
		advice = "close them with: warder close --credential " + result.Credential + "; then run: warder credential delete " + result.Credential
	}
	if result.CredentialDeleted = result.KeptBecause == ""; result.CredentialDeleted {
		advice = "cancel and close them there"
	}
	result.Orders += advice
	if err := runRemovalSteps(b.stepsToDelete(ctx, c, o, result.CredentialDeleted)); err != nil {
		return fmt.Errorf(incomplete, err)
	}
	return c.Show(result, func(t *output.Table) {
		t.Row("removed", result.Bot+"; its certificates and leases no longer work")
		if result.CredentialDeleted {
			t.Row("credential", result.Credential+" is deleted; the API key stays valid until you delete it at the exchange")
		} else {
			t.Row("credential", result.Credential+" is kept, because "+result.KeptBecause)
		}
		t.Row("orders", result.Orders)
	})
}

// reasonToKeepCredential returns why the bot's credential must stay, or "".
func (b tradingBot) reasonToKeepCredential(ctx context.Context, c *session.Client, o botObjects, isWanted bool) (string, error) {
	if o.credential == nil {
		return "", nil
	}
	inspection, err := c.Bots.InspectBot(ctx, &warderv1.InspectBotRequest{Namespace: b.namespace, Name: b.credential, Identity: b.principal()})
	switch users := inspection.GetOtherUsers(); {
	case err != nil:
		return "", err
	case len(users) > 0:
		return "others may use it: " + strings.Join(session.NamesOf(users, output.Principal), ", "), nil
	case b.sharesCredential || (o.ownLimit != nil && o.sharedLimit == nil):
		return "it was stored before this bot; delete it with: warder credential delete " + b.fullCredential(), nil
	case isWanted:
		return "of --keep-credential", nil
	}
	return "", nil
}

// dustShare is the part of a position limit below which a bot's coins are no open trade. A sale leaves less than the exchange's step.
const dustShare = 0.001

// describeOpenTrades returns why "warder close" may still need the bot's credential, or "".
func (b tradingBot) describeOpenTrades(ctx context.Context, c *session.Client, o botObjects) string {
	account, err := c.Risk.GetAccount(ctx, &warderv1.GetAccountRequest{Namespace: b.namespace, Name: b.credential, Refresh: true})
	if err != nil {
		return "Warder cannot see whether something is open: " + err.Error()
	}
	open := account.GetUnassignedSymbols()
	for _, p := range account.GetPositions() {
		if p.GetMarket() != "spot" || parseNumber(p.GetValue()) > dustShare*parseNumber(o.sharedLimit.GetMaxPosition()) {
			open = append(open, p.GetSymbol())
		}
	}
	for _, coins := range account.GetCoins() {
		if parseNumber(coins.GetInOpenSales()) > 0 || parseNumber(coins.GetCredit()) > 0 {
			open = append(open, coins.GetSymbol())
		}
	}
	switch {
	case len(open) > 0:
		return "positions or orders are open in " + strings.Join(input.Unique(open), ", ")
	case account.GetRefreshError() != "":
		return "Warder cannot see whether something is open: " + account.GetRefreshError()
	}
	return ""
}

type removalStep struct {
	what     string
	isNeeded bool
	run      func() (any, error)
}

func (b tradingBot) stepsToEndAccess(ctx context.Context, c *session.Client, o botObjects) []removalStep {
	return []removalStep{
		{"revoke the certificates and leases", !o.isDisabled() || len(o.identity.GetKeyFingerprints()) > 0, func() (any, error) {
			reply, err := c.Identities.RevokeIdentity(ctx, &warderv1.RevokeIdentityRequest{Principal: b.principal()})
			c.LogWarnings(reply.GetWarnings())
			return reply, err
		}},
		{"disable the identity", !o.isDisabled(), func() (any, error) {
			return c.Identities.DisableIdentity(ctx, &warderv1.DisableIdentityRequest{Principal: b.principal()})
		}},
	}
}

// stepsToDelete has the policy last, so that a repeated command still finds the bot.
func (b tradingBot) stepsToDelete(ctx context.Context, c *session.Client, o botObjects, withCredential bool) []removalStep {
	return []removalStep{
		{"delete the credential", withCredential && o.credential != nil, func() (any, error) {
			return c.Credentials.DeleteCredential(ctx, &warderv1.DeleteCredentialRequest{Namespace: b.namespace, Name: b.credential})
		}},
		{"delete the credential's limit", withCredential && o.sharedLimit != nil, func() (any, error) {
			return c.Risk.DeleteLimit(ctx, &warderv1.DeleteLimitRequest{Namespace: b.namespace, Name: b.credential})
		}},
		{"delete the bot's limit", o.ownLimit != nil, func() (any, error) {
			return c.Risk.DeleteLimit(ctx, &warderv1.DeleteLimitRequest{Namespace: b.namespace, Name: b.credential, Identity: b.principal()})
		}},
		{"delete the policy", o.policy != nil, func() (any, error) {
			return c.Policies.DeletePolicy(ctx, &warderv1.DeletePolicyRequest{Namespace: b.namespace, Name: b.policy()})
		}},
	}
}

func runRemovalSteps(steps []removalStep) error {
	for _, step := range steps {
		if !step.isNeeded {
			continue
		}
		if _, err := step.run(); failure.IgnoreNotFound(err) != nil {
			return fmt.Errorf("%s: %w", step.what, err)
		}
	}
	return nil
}
