package trading

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/secrets"
	"warder/cli/internal/session"
)

// botSummary is a row of "warder bot list".
type botSummary struct {
	Bot         string           `json:"bot"`
	State       string           `json:"state"`
	Credential  string           `json:"credential"`
	Exchange    string           `json:"exchange"`
	Environment string           `json:"environment"`
	Limits      []json.Marshaler `json:"limits"`

	ExperimentalNote string `json:"experimentalNote,omitempty"`
	// IsRevoked means that the state is "incomplete" because the bot has had no certificate since a revocation.
	IsRevoked bool `json:"revoked,omitempty"`
	// Status is the state that the nodes give the bot. State says only whether its set-up and the halts let it trade.
	Status json.Marshaler `json:"status,omitempty"`

	status *warderv1.BotStatus
	limits []*warderv1.TradingLimit
}

// stateText returns the state for people. In JSON, a revoked bot keeps the state that programs know.
func (s botSummary) stateText() string {
	if s.status != nil {
		return output.BotState(s.status)
	}
	if s.IsRevoked {
		return "revoked"
	}
	return s.State
}

func summarizeBot(b tradingBot, o botObjects, halts []*warderv1.Halt) botSummary {
	return botSummary{
		Bot: b.String(), State: botState(o, halts), Credential: b.fullCredential(), Exchange: o.credential.GetProfile(),
		Environment: cmp.Or(o.credential.GetEnvironment(), secrets.AnyEnvironment), Limits: output.MessageListJSON(o.limits()),
		ExperimentalNote: o.credential.GetExperimentalNote(), limits: o.limits(),
		IsRevoked: !o.isDisabled() && o.policy != nil && o.identity.GetEpoch() > 1 && len(o.identity.GetKeyFingerprints()) == 0,
	}
}

// botState returns active, halted, reduce-only, disabled or incomplete. A halt of single symbols does not change the state.
func botState(o botObjects, halts []*warderv1.Halt) string {
	switch {
	case o.isDisabled():
		return "disabled"
	case o.credential == nil || o.policy == nil || len(o.identity.GetKeyFingerprints()) == 0:
		return "incomplete"
	}
	state := "active"
	for _, h := range halts {
		switch {
		case h.GetScope().GetSymbol() != "":
		case h.GetReduceOnly():
			state = "reduce-only"
		default:
			return "halted"
		}
	}
	return state
}

// inspect returns nil if the bot's credential does not exist.
func (b tradingBot) inspect(ctx context.Context, c *session.Client) (*warderv1.InspectBotResponse, error) {
	inspection, err := c.Bots.InspectBot(ctx, &warderv1.InspectBotRequest{Namespace: b.namespace, Name: b.credential, Identity: b.principal()})
	return inspection, failure.IgnoreNotFound(err)
}

func newBotListCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the bots",
		Long: `List the bots that "warder bot add" has created, in all namespaces that you may read, or in that of --namespace.

A bot is trading, idle, offline, failing at the exchange, blocked by Warder, or halted.

In JSON, "bots" has those of your namespace, and "otherBots" the rest. "status" has a bot's state. The older "state" says only whether its
set-up and the halts let it trade.`,
		Example: "  warder bot list\n  warder bot list --namespace trading",
		RunE:    sess.Call(listBots),
	}
}

func listBots(c *session.Client) error {
	ctx, namespace := c.Context(), c.Settings.Namespace
	bots, err := summarizeBots(ctx, c, namespace)
	if err != nil {
		return err
	}
	others := []botSummary{}
	for _, other := range otherNamespaces(ctx, c) {
		more, err := summarizeBots(ctx, c, other)
		if err != nil && !errors.Is(err, client.ErrPermissionDenied) {
			c.LogWarnings([]string{"the bots of the namespace " + other + " are missing: " + failure.Summary(err)})
		}
		others = append(others, more...)
	}
	if len(bots)+len(others) == 0 && !c.JSON() {
		c.Logf(`the namespace %s has no bots; choose another one with --namespace, or run "warder bot add"`, namespace)
	}
	var notes secrets.ExperimentalNotes
	defer notes.Log(c)
	rows := [][]any{{"BOT", "STATE", "EXCHANGE", "CREDENTIAL", "MAY TRADE", "LIMIT"}}
	for _, s := range slices.Concat(bots, others) {
		traded, amounts := summarizeLimits(s.limits)
		rows = append(rows, []any{s.Bot, s.stateText(), notes.Mark(s.Exchange, s.ExperimentalNote), s.Credential, traded, amounts})
	}
	return c.Show(map[string]any{"bots": bots, "otherBots": others}, func(t *output.Table) {
		for _, row := range rows {
			t.Row(row...)
		}
		t.AppendText(explainStates(slices.Concat(bots, others)))
	})
}

// otherNamespaces returns the other namespaces whose credentials the caller may list. With --namespace, it returns none.
func otherNamespaces(ctx context.Context, c *session.Client) []string {
	if c.Flags.Namespace != "" {
		return nil
	}
	request := &warderv1.ListCredentialsRequest{Namespace: c.Settings.Namespace, WithOtherNamespaces: true}
	reply, err := pages.FetchAll(ctx, c.Credentials.ListCredentials, request)
	if err != nil && !errors.Is(err, client.ErrPermissionDenied) {
		c.LogWarnings([]string{"the bots of other namespaces are missing: " + failure.Summary(err)})
	}
	return reply.GetOtherNamespaces()
}

func summarizeBots(ctx context.Context, c *session.Client, namespace string) ([]botSummary, error) {
	reply, err := c.Bots.ListBots(ctx, &warderv1.ListBotsRequest{Namespace: namespace})
	if err != nil {
		return nil, err
	}
	bots := []botSummary{}
	if len(reply.GetBots()) == 0 {
		return bots, nil
	}
	statuses := readBotStatuses(ctx, c, namespace)
	for _, listed := range reply.GetBots() {
		b, o, err := readBot(ctx, c, namespace, listed)
		if err != nil {
			return nil, err
		}
		inspection, err := b.inspect(ctx, c)
		if err != nil {
			return nil, err
		}
		summary := summarizeBot(b, o, inspection.GetHalts())
		summary.addStatus(statuses)
		bots = append(bots, summary)
	}
	return bots, nil
}

// summarizeLimits returns what a bot may trade, and the amounts of money, under limits that all apply.
func summarizeLimits(limits []*warderv1.TradingLimit) (traded, amounts string) {
	var allowed, bounds []string
	for _, limit := range limits {
		if len(limit.GetSymbols())+len(limit.GetMarkets()) > 0 {
			allowed = append(allowed, tradedText(limit))
		}
		if summary := limitSummary(limit); summary != "" {
			bounds = append(bounds, summary)
		}
	}
	return cmp.Or(strings.Join(input.Unique(allowed), ", and of these only "), tradedText(nil)), cmp.Or(strings.Join(input.Unique(bounds), "; "), "NONE")
}

// botReport is the result of "warder bot show".
type botReport struct {
	botSummary
	Account       json.Marshaler `json:"account"`
	MayTrade      []string       `json:"mayTrade"`
	Halts         []string       `json:"halts"`
	NotEnforced   []string       `json:"notEnforced"`
	Blocked       []string       `json:"blocked"`
	EntriesStop   []string       `json:"entriesStop"`
	DeadMan       []string       `json:"deadMan"`
	WithoutQuorum []string       `json:"withoutQuorum"`
	Readings      []string       `json:"readings"`
	WorstCase     json.Marshaler `json:"worstCase"`
	AtRisk        []string       `json:"atRisk"`
	Bounds        json.Marshaler `json:"bounds"`
	OwnersCoins   json.Marshaler `json:"ownersCoins"`
	SameAccount   []string       `json:"sameAccount"`
	MissingLimits []missingLimit `json:"missingLimits"`

	worstCase    *warderv1.WorstCase
	furtherRisks []string
}

func newBotShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "show NAME",
		Short: "Show the most that a bot can lose, and when its entries stop",
		Long: `Show the most that a bot can lose if it is stolen, and the step that lowers that most. Then show its limits on position,
turnover, daily loss and drawdown, and how much of each is used. At a limit, Warder refuses entries: orders that can increase a position.

The command also states who else uses the account, and which limits are missing. It reads the
account at the exchange, unless the last snapshot is only seconds old.`,
		Example: "  warder bot show trading/grid",
		RunE:    sess.Call(showBot),
	}
}

func showBot(c *session.Client) (err error) {
	ctx := c.Context()
	var f botFacts
	if f.bot, f.botObjects, err = findBot(ctx, c, c.Args[0]); err != nil {
		return err
	}
	if f.credential == nil {
		return failure.Refusal(fmt.Sprintf(`run "warder bot remove %s", and add the bot again`, f.bot), "the bot cannot trade: its credential %s does not exist", f.bot.fullCredential())
	}
	request := &warderv1.GetAccountRequest{Namespace: f.bot.namespace, Name: f.bot.credential, Refresh: true, EquityFor: f.bot.principal()}
	if f.account, err = c.Risk.GetAccount(ctx, request); err != nil {
		return err
	}
	if f.inspection, err = f.bot.inspect(ctx, c); err != nil { // after the reading, because some bounds follow the value of the bot's coins
		return err
	}
	r := botReport{
		botSummary: summarizeBot(f.bot, f.botObjects, f.inspection.GetHalts()), Account: output.MessageJSON(f.account),
		Halts: f.halts(), Readings: f.readings(), SameAccount: f.sameAccount(), MissingLimits: f.missingLimits(),
		Bounds: output.MessageJSON(f.inspection.GetBounds()), OwnersCoins: output.MessageJSON(f.inspection.GetOwnersCoins()),
		DeadMan: f.deadMan(), WithoutQuorum: f.withoutQuorum(),
	}
	r.addStatus(readBotStatuses(ctx, c, f.bot.namespace))
	r.NotEnforced = f.dropObservingLimits()
	r.MayTrade, r.EntriesStop, r.furtherRisks = f.mayTrade(), f.entriesStop(), f.furtherRisks()
	r.worstCase, r.WorstCase = f.account.GetWorstCase(), output.MessageJSON(f.account.GetWorstCase())
	r.AtRisk = append(worstCaseLines(r.worstCase), r.furtherRisks...)
	if r.Blocked, err = f.bot.blocked(ctx, c); err != nil {
		return err
	}
	held, most := parseAmount(f.account.GetEquity().GetValue()), f.inspection.GetBounds().GetMaxEquity()
	if most != "" && held.Cmp(parseAmount(most)) > 0 {
		r.Blocked = append(r.Blocked, fmt.Sprintf("entries in futures and margin are refused now: the account holds %s dollars, and --max-equity is %s; "+
			"move the excess out of it, or raise the limit", amountText(held), most))
	}
	return c.Show(r, r.addRows)
}

// blocked returns what the open alerts say about the bot's refused exits and entries, and about its sales in doubt. A caller who may not read alerts gets nothing.
func (b tradingBot) blocked(ctx context.Context, c *session.Client) ([]string, error) {
	open, err := pages.FetchAll(ctx, client.Service(c.Client, warderv1connect.NewAlertServiceClient).ListAlerts,
		&warderv1.ListAlertsRequest{Namespace: b.namespace, State: warderv1.AlertState_ALERT_STATE_OPEN})
	summaries := []string{}
	if errors.Is(err, client.ErrPermissionDenied) {
		return summaries, nil
	}
	for _, a := range open.GetAlerts() {
		if slices.Contains([]string{"refused-exit", "blocked-entries", "sale-in-doubt", "oversold", "lost-stop"}, a.GetKind()) && proto.Equal(a.GetIdentity(), b.principal()) {
			summaries = append(summaries, a.GetSummary()+" This is an open alert, whose cause may have ended. Acknowledge it with: warder alert ack "+
				output.FullName(b.namespace, a.GetId()))
		}
	}
	return summaries, err
}

func (r botReport) addRows(t *output.Table) {
	t.Row("bot", r.Bot)
	addWorstCaseRows(t, r.worstCase)
	r.addStateRows(t)
	t.Row("credential", fmt.Sprintf("%s at %s (%s)", r.Credential, r.Exchange, r.Environment))
	t.RowIfSet("experimental", r.ExperimentalNote)
	var missing []string
	for _, m := range r.MissingLimits {
		missing = append(missing, m.Limit+": "+cmp.Or(m.Command, "not supported at this exchange"))
	}
	for _, section := range []struct {
		title string
		lines []string
	}{
		{"not enforced", r.NotEnforced}, {"blocked", r.Blocked}, {"may trade", r.MayTrade}, {"halted", r.Halts}, {"entries stop", r.EntriesStop}, {"dead-man switch", r.DeadMan}, {"readings", r.Readings},
		{"without quorum", r.WithoutQuorum},
		{"also at risk", r.furtherRisks}, {"same account", r.SameAccount}, {"missing limits", missing},
	} {
		for i, line := range section.lines {
			if i > 0 {
				section.title = " "
			}
			t.Row(section.title, strings.TrimSpace(line))
		}
	}
}
