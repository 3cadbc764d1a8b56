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
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/remedy"
)

// closeTimeout exceeds the node's own time for closing, so that the user learns what remains.
const closeTimeout = 3 * time.Minute

type closeOptions struct {
	credential, symbol singleValue
	reason             string
	yes, dryRun        bool
}

// singleValue is a flag that notices if it gets several values. A plain flag would keep the last, and the user would think that all are closed.
type singleValue struct {
	text       string
	hasSeveral bool
}

func (v *singleValue) String() string { return v.text }

func (*singleValue) Type() string { return "string" }

func (v *singleValue) Set(text string) error {
	v.hasSeveral = v.hasSeveral || strings.Contains(text, ",") || v.text != "" && v.text != text
	v.text = text
	return nil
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
something has failed or is unknown. Entries stay halted until you run the "warder resume" that the command prints.`,
		Example: `  warder close trading/grid --dry-run
  warder close --credential trading/main --symbol BTC/USDT --yes`,
		RunE: sess.Call(func(c *session.Client) error { return withSocketHint(o.run(c)) }),
	}
	cmd.Flags().Var(&o.credential, "credential", "only this credential, as NAME or NAMESPACE/NAME; NAMESPACE/* means all of a namespace, and */* all")
	cmd.Flags().Var(&o.symbol, "symbol", "only this symbol, in any spelling and in all markets that the limit allows")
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
		reply, err := client.Service(c.Client, warderv1connect.NewCloseServiceClient).ClosePositions(ctx, &warderv1.ClosePositionsRequest{Scope: scope, DryRun: dryRun, Reason: reason})
		return reply, o.explainNotFound(err, scope, dryRun)
	}
	if o.dryRun || !o.yes {
		plan, err := call(true)
		if err != nil {
			return err
		}
		if o.dryRun {
			if err := showClosing(c, plan); err != nil {
				return err
			}
			return closingFailure(plan, "the command could not close everything for")
		}
		showPlan(c, plan)
		if err := c.Confirm(false, "halt the entries of %s, cancel these orders, and close these positions at the market's price", halts.ScopeText(scope)); err != nil {
			return err
		}
	}
	reply, err := call(false)
	if errors.Is(err, client.ErrNotFound) {
		return err
	} else if err != nil {
		return fmt.Errorf("%w (positions may be open; the command is safe to repeat)", err)
	}
	if err := showClosing(c, reply); err != nil {
		return err
	}
	return closingFailure(reply, "entries are halted, but something remains for")
}

// explainNotFound says what to do about a symbol that matches nothing, and about a credential whose name the command has guessed.
func (o *closeOptions) explainNotFound(err error, scope *warderv1.HaltScope, dryRun bool) error {
	refused, ok := errors.AsType[*client.Error](err)
	switch {
	case !ok:
	case refused.Cause == warderv1.ErrorCause_ERROR_CAUSE_UNKNOWN_SYMBOL:
		if refused.Hint = "check the spelling, or leave out --symbol and add --dry-run to see the positions"; !dryRun {
			refused.Hint += "; to end the halt, run: " + remedy.Resume(selectorOf(scope))
		}
	case o.credential.text == "" && scope.GetIdentity() != nil && refused.Cause == warderv1.ErrorCause_ERROR_CAUSE_UNKNOWN_CREDENTIAL:
		refused.Hint = "if the bot's credential has another name than the bot, add --credential NAME"
	}
	return err
}

// scope returns what the arguments select. An empty value is an error, because it would select more.
func (o *closeOptions) scope(c *session.Client) (*warderv1.HaltScope, error) {
	for _, flag := range []string{"credential", "symbol"} {
		if f := c.Cmd.Flags().Lookup(flag); f.Changed && strings.TrimSpace(f.Value.String()) == "" {
			return nil, failure.New("give it a value, or leave it out", "--%s is empty", flag)
		}
	}
	switch {
	case o.symbol.hasSeveral:
		return nil, failure.New("run the command once for each symbol, or leave out --symbol to close all", "nothing was closed, because --symbol takes only one symbol")
	case o.credential.hasSeveral:
		return nil, failure.New("run the command once for each credential, or write --credential 'NAMESPACE/*'", "nothing was closed, because --credential takes only one credential")
	case len(c.Args) == 0 && o.credential.text == "" && o.symbol.text == "":
		return nil, failure.New("name a bot, --credential or --symbol; for everything, write --credential '*/*'", "nothing is selected")
	}
	scope := &warderv1.HaltScope{Symbol: o.symbol.text}
	if o.credential.text == "" && c.Flags.Namespace != "" {
		scope.Namespace = c.Settings.Namespace
	}
	if len(c.Args) > 0 {
		b, err := parseBotName(c.Args[0], c.Settings.Namespace)
		if err != nil {
			return nil, err
		}
		scope.Namespace, scope.Identity = b.namespace, b.principal()
		if o.credential.text == "" {
			scope.Credential, err = b.findCredential(c)
			return scope, err
		}
	}
	if o.credential.text != "" {
		namespace, name := input.SplitName(input.NormalizeName(o.credential.text), cmp.Or(scope.GetNamespace(), c.Settings.Namespace))
		if namespace == "" || name == "" {
			return nil, failure.New("write NAME or NAMESPACE/NAME", "--credential %s has an empty part", o.credential.text)
		}
		scope.Namespace, scope.Credential = emptyIfAny(namespace), emptyIfAny(name)
	}
	return scope, nil
}

// findCredential returns the bot's credential. If the node does not list the bot, or will not say, it returns the bot's name, which
// "bot add" gives the credential.
func (b tradingBot) findCredential(c *session.Client) (string, error) {
	if c.Cmd.Flags().Changed("socket") {
		return b.name, nil
	}
	listed, err := b.lookUp(c.Context(), c)
	if errors.Is(err, client.ErrPermissionDenied) {
		return b.name, nil
	}
	return cmp.Or(listed.GetCredential(), b.name), err
}

func showClosing(c *session.Client, reply *warderv1.ClosePositionsResponse) error {
	return c.Show(reply, func(t *output.Table) {
		for _, line := range append(closingLines(reply), haltLines(c, reply.GetHalt())...) {
			t.Row(line[0], line[1])
		}
	})
}

// showPlan prints the plan before the question. It uses stderr, because stdout is for the result.
func showPlan(c *session.Client, plan *warderv1.ClosePositionsResponse) {
	if !c.JSON() {
		printer := output.Printer{Stdout: c.Stderr}
		_ = printer.Show(plan, func(t *output.Table) { // there is nowhere left to report an error
			for _, line := range closingLines(plan) {
				t.Row(line[0], line[1])
			}
		})
		return
	}
	for _, line := range closingLines(plan) {
		c.Noticef("%s", strings.Join(line, "  "))
	}
}

// closingLines describes a plan or a result. Each line has a title and a text.
func closingLines(reply *warderv1.ClosePositionsResponse) (lines [][]string) {
	add := func(title, text string) { lines = append(lines, []string{title, strings.ReplaceAll(text, "\n", "; ")}) }
	for _, r := range reply.GetResults() {
		add("credential", output.FullName(r.GetNamespace(), r.GetName()))
		for _, p := range r.GetPositions() {
			add(closeOutcomeText[p.GetOutcome()], closedPositionText(p, reply.GetHalt() == nil))
			for _, note := range p.GetNotes() {
				add("note", note)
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
	return lines
}

// haltLines describes the halt of a result, and the full halts that take away the exits which it allows. h is nil for a plan.
func haltLines(c *session.Client, h *warderv1.Halt) [][]string {
	if h == nil {
		return nil
	}
	var notes [][]string
	effective := proto.CloneOf(h)
	all, err := c.Risk.ListHalts(c.Context(), &warderv1.ListHaltsRequest{})
	if err != nil && h.GetReduceOnly() {
		notes = append(notes, []string{"note", "if a full halt applies too, bots can only cancel"})
	}
	for _, other := range all.GetHalts() {
		covers, overlaps := compareScopes(other.GetScope(), h.GetScope())
		if other.GetReduceOnly() || !overlaps {
			continue
		}
		effective.ReduceOnly = effective.GetReduceOnly() && !covers
		notes = append(notes, []string{"full halt", halts.ScopeText(other.GetScope()) + "; to allow exits there, run: " + remedy.AllowExits(selectorOf(other.GetScope()))})
	}
	resume := resumeCommand(h)
	if socket, _ := c.Cmd.Flags().GetString("socket"); socket != "" {
		resume += " --socket " + shellWord(socket)
	}
	if h.GetOnlyThisNode() {
		notes = append(notes, []string{"note", "this node has no quorum, so halt every other node that runs"})
	}
	halted := []string{"halted", halts.ScopeText(h.GetScope()) + "; still allowed: " + allowedDuringHalt(effective)}
	return slices.Concat([][]string{halted}, notes, [][]string{{"to resume", resume}})
}

// compareScopes reports whether a includes all of b, and whether they may have a request in common.
func compareScopes(a, b *warderv1.HaltScope) (covers, overlaps bool) {
	selectors := func(s *warderv1.HaltScope) []string {
		pair, _, _ := strings.Cut(strings.ToUpper(s.GetSymbol()), ":")
		return []string{s.GetNamespace(), s.GetCredential(), s.GetBroker(), output.Principal(s.GetIdentity()), strings.NewReplacer("/", "", "-", "", "_", "").Replace(pair)}
	}
	covers, overlaps = true, true
	inner := selectors(b)
	for i, outer := range selectors(a) {
		if outer != "" && outer != inner[i] {
			covers, overlaps = false, overlaps && inner[i] == ""
		}
	}
	return covers, overlaps
}

var closeOutcomeText = map[warderv1.CloseOutcome]string{
	warderv1.CloseOutcome_CLOSE_OUTCOME_PLANNED: "to close", warderv1.CloseOutcome_CLOSE_OUTCOME_CLOSED: "closed", warderv1.CloseOutcome_CLOSE_OUTCOME_DUST: "dust",
	warderv1.CloseOutcome_CLOSE_OUTCOME_IN_DOUBT: "unknown", warderv1.CloseOutcome_CLOSE_OUTCOME_FAILED: "failed", warderv1.CloseOutcome_CLOSE_OUTCOME_OUTSIDE_LIMIT: "stays",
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
		if p.GetOutcome() == warderv1.CloseOutcome_CLOSE_OUTCOME_DUST && parseNumber(p.GetRemaining()) < parseNumber(p.GetQuantity()) {
			text += " after closing"
		}
	}
	if p.GetInDoubt() != "" {
		text += "; " + p.GetInDoubt() + " in doubt"
	}
	if n := p.GetOrders(); n > 0 {
		text += "; " + strconv.FormatInt(n, 10) + map[bool]string{true: " order", false: " orders"}[n == 1] + map[bool]string{true: " to cancel", false: " cancelled"}[isPlan]
	}
	return text
}

// selectorOf converts a scope for package remedy.
func selectorOf(s *warderv1.HaltScope) remedy.Scope {
	return remedy.Scope{Namespace: s.GetNamespace(), Credential: s.GetCredential(), Exchange: s.GetBroker(), Symbol: s.GetSymbol(), Identity: output.Principal(s.GetIdentity())}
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
