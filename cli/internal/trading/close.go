package trading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// closeTimeout exceeds the node's own time for closing, so that the user learns what remains.
const closeTimeout = 90 * time.Second

type closeOptions struct {
	credential, symbol, reason string
	yes, dryRun                bool
}

func newCloseCmd(sess *session.Session) *cobra.Command {
	var o closeOptions
	cmd := &cobra.Command{
		Use:   "close [BOT]",
		Short: "Cancel the orders and close the positions of a bot, a credential or a symbol",
		Long: `Halt entries, cancel the bots' orders, and close their positions at the market's price. The command shows its plan and asks first.
It needs no bot, passes halts and limits, and is safe to repeat.

A position in futures or margin is the account's. It is closed whoever has opened it, if the limit allows its symbol, and all orders for
that symbol are cancelled. On spot, only the bots' own coins are sold, and only their orders are cancelled. In a dedicated account, these
are all coins and orders of the limit's symbols.

A stop stays as long as possible, and is put back if the closing order fails. The exit code is 0 if nothing but dust remains, and 2 if
something has failed or is in doubt. Entries stay halted until you run the "warder resume" that the command prints.`,
		Example: `  warder close trading/grid --dry-run
  warder close --credential trading/main --symbol BTC/USDT --yes`,
		RunE: sess.Call(o.run),
	}
	cmd.Flags().StringVar(&o.credential, "credential", "", "only this credential, as NAME or NAMESPACE/NAME; NAMESPACE/* means all of a namespace, and */* all")
	cmd.Flags().StringVar(&o.symbol, "symbol", "", "only this symbol, in any spelling and in all markets that the limit allows")
	cmd.Flags().StringVar(&o.reason, "reason", "", "why the positions are closed; everybody whose orders are refused sees it")
	cmd.Flags().BoolVar(&o.dryRun, "dry-run", false, "only show the plan; halt, cancel and close nothing")
	command.AddYesFlag(cmd, &o.yes)
	addHaltSocketFlag(cmd)
	return cmd
}

func (o *closeOptions) run(c *session.Client) error {
	scope, err := o.scope(c)
	if err != nil {
		return err
	}
	call := func(dryRun bool) (*warderv1.ClosePositionsResponse, error) {
		ctx, cancel := context.WithTimeout(c.Context(), max(closeTimeout, c.Flags.Timeout))
		defer cancel()
		reason := strings.ToValidUTF8(o.reason[:min(len(o.reason), maxSentReason/2)], "?")
		return client.Service(c.Client, warderv1connect.NewCloseServiceClient).ClosePositions(ctx, &warderv1.ClosePositionsRequest{Scope: scope, DryRun: dryRun, Reason: reason})
	}
	if o.dryRun || !o.yes {
		plan, err := call(true)
		if err != nil {
			return err
		}
		if o.dryRun {
			return cmp.Or(showClosing(c, plan), closingFailure(plan, "the command could not close everything for"))
		}
		for _, line := range closingLines(plan) { // stdout is for the result
			c.Noticef("%s", strings.Join(line, "  "))
		}
		if err := c.Confirm(false, "halt the entries of %s, cancel these orders, and close these positions at the market's price", halts.ScopeText(scope)); err != nil {
			return err
		}
	}
	reply, err := call(false)
	if err != nil {
		return fmt.Errorf("%w (positions may be open; the command is safe to repeat)", err)
	}
	return cmp.Or(showClosing(c, reply), closingFailure(reply, "entries are halted, but something remains for"))
}

// scope returns what the arguments select. An empty value is an error, because it would select more.
func (o *closeOptions) scope(c *session.Client) (*warderv1.HaltScope, error) {
	for _, flag := range []string{"credential", "symbol"} {
		if f := c.Cmd.Flags().Lookup(flag); f.Changed && strings.TrimSpace(f.Value.String()) == "" {
			return nil, failure.New("give it a value, or leave it out", "--%s is empty", flag)
		}
	}
	if len(c.Args) == 0 && o.credential == "" && o.symbol == "" {
		return nil, failure.New("name a bot, --credential or --symbol; for everything, write --credential '*/*'", "nothing is selected")
	}
	scope := &warderv1.HaltScope{Symbol: o.symbol}
	if o.credential == "" && c.Flags.Namespace != "" {
		scope.Namespace = c.Settings.Namespace
	}
	if len(c.Args) > 0 {
		b, err := parseBotName(c.Args[0], c.Settings.Namespace)
		if err != nil {
			return nil, err
		}
		scope.Namespace, scope.Identity = b.namespace, b.principal()
		if o.credential == "" {
			scope.Credential, err = b.findCredential(c)
			return scope, err
		}
	}
	if o.credential != "" {
		namespace, name := input.SplitName(input.NormalizeName(o.credential), cmp.Or(scope.GetNamespace(), c.Settings.Namespace))
		if namespace == "" || name == "" {
			return nil, failure.New("write NAME or NAMESPACE/NAME", "--credential %s has an empty part", o.credential)
		}
		scope.Namespace, scope.Credential = emptyIfAny(namespace), emptyIfAny(name)
	}
	return scope, nil
}

// findCredential returns the credential that the bot's policy names. For a removed bot, and for callers who may not read policies, it
// returns the bot's name, which "bot add" gives the credential.
func (b tradingBot) findCredential(c *session.Client) (string, error) {
	if c.Cmd.Flags().Changed("socket") {
		return b.name, nil
	}
	policy, err := b.readPolicy(c.Context(), c)
	if err != nil && !errors.Is(err, client.ReasonError(warderv1.Reason_REASON_PERMISSION_DENIED)) {
		return "", err
	}
	if found, ok := b.withCredentialOf(policy); ok {
		return found.credential, nil
	}
	return b.name, nil
}

func showClosing(c *session.Client, reply *warderv1.ClosePositionsResponse) error {
	return c.Show(reply, func(t *output.Table) {
		for _, line := range closingLines(reply) {
			t.Row(line[0], line[1])
		}
	})
}

// closingLines describes a plan or a result. Each line has a title and a text.
func closingLines(reply *warderv1.ClosePositionsResponse) (lines [][]string) {
	add := func(title, text string) { lines = append(lines, []string{title, strings.ReplaceAll(text, "\n", "; ")}) }
	for _, r := range reply.GetResults() {
		add("credential", output.FullName(r.GetNamespace(), r.GetName()))
		for _, p := range r.GetPositions() {
			add(closeOutcomeText[p.GetOutcome()], closedPositionText(p, reply.GetHalt() == nil))
			for _, note := range p.GetNotes() {
				add("", note)
			}
		}
		for _, problem := range r.GetProblems() {
			add("failed", problem)
		}
		if len(r.GetPositions())+len(r.GetProblems()) == 0 {
			add("nothing", "the bots have no positions and no orders")
		}
		if slices.ContainsFunc(r.GetPositions(), func(p *warderv1.ClosedPosition) bool { return p.GetMarket() != "spot" }) {
			add("note", "a position in futures or margin is the account's, whoever has opened it; so are the orders for its symbol")
		}
		if kinds := r.GetNotCovered(); len(kinds) > 0 {
			add("not covered", strings.Join(kinds, "; "))
		}
	}
	if h := reply.GetHalt(); h != nil {
		add("halted", halts.ScopeText(h.GetScope())+"; still allowed: "+allowedDuringHalt(h))
		if h.GetOnlyThisNode() {
			add("", "this node has no quorum, so halt every other node that runs")
		}
		add("to resume", resumeCommand(h.GetScope()))
	}
	return lines
}

var closeOutcomeText = map[warderv1.CloseOutcome]string{
	warderv1.CloseOutcome_CLOSE_OUTCOME_PLANNED: "to close", warderv1.CloseOutcome_CLOSE_OUTCOME_CLOSED: "closed", warderv1.CloseOutcome_CLOSE_OUTCOME_DUST: "dust",
	warderv1.CloseOutcome_CLOSE_OUTCOME_IN_DOUBT: "in doubt", warderv1.CloseOutcome_CLOSE_OUTCOME_FAILED: "failed", warderv1.CloseOutcome_CLOSE_OUTCOME_OUTSIDE_LIMIT: "stays",
}

// closedPositionText returns a text such as "BTCUSDT futures, long 0.5; 2 orders cancelled".
func closedPositionText(p *warderv1.ClosedPosition, isPlan bool) string {
	text := p.GetSymbol() + " " + p.GetMarket()
	switch {
	case p.GetQuantity() == "0":
		text += ", no position"
	case p.GetIdentity() != nil:
		text += ", " + p.GetQuantity() + " of " + output.Principal(p.GetIdentity())
	default:
		text += map[string]string{"buy": ", long ", "sell": ", short "}[p.GetSide()] + p.GetQuantity()
	}
	if !isPlan && p.GetRemaining() != "0" {
		text += "; " + p.GetRemaining() + " left"
	}
	if p.GetInDoubt() != "" {
		text += "; " + p.GetInDoubt() + " in doubt"
	}
	if n := p.GetOrders(); n > 0 {
		text += "; " + strconv.FormatInt(n, 10) + map[bool]string{true: " order", false: " orders"}[n == 1] + map[bool]string{true: " to cancel", false: " cancelled"}[isPlan]
	}
	return text
}

// resumeCommand returns the command that ends the halt of a scope.
func resumeCommand(scope *warderv1.HaltScope) string {
	text := "warder resume"
	if scope.GetCredential() != "" {
		text += " --credential " + output.FullName(scope.GetNamespace(), scope.GetCredential())
	} else if scope.GetNamespace() != "" {
		text += " --credential '" + scope.GetNamespace() + "/*'"
	}
	if scope.GetSymbol() != "" {
		text += " --symbol '" + scope.GetSymbol() + "'"
	}
	if scope.GetIdentity() != nil {
		text += " --identity " + output.Principal(scope.GetIdentity())
	}
	return text
}

func closingFailure(reply *warderv1.ClosePositionsResponse, what string) error {
	var incomplete []string
	for _, r := range reply.GetResults() {
		if !r.GetComplete() {
			incomplete = append(incomplete, output.FullName(r.GetNamespace(), r.GetName()))
		}
	}
	if len(incomplete) == 0 {
		return nil
	}
	return failure.Refusal("repeat the command, or close the rest at the exchange", "%s %s", what, strings.Join(incomplete, ", "))
}
