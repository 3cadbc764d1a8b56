package trading

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/secrets"
	"warder/cli/internal/session"
)

// completeRequest returns the request for the flags. At a terminal, it asks for what they leave out.
func (r *botAdder) completeRequest(ctx context.Context) (request *warderv1.PlanBotRequest, err error) {
	o := r.options
	if r.sharesCredential() {
		o.exchange = secrets.Pin(r.stored.credential.GetProfile(), r.stored.credential.GetProfileVersion())
	}
	if o.exchange == "" && input.IsTerminal(r.Stdin) {
		_, _ = fmt.Fprint(r.Stderr, `exchange (a name from "warder exchange list"): `)
		o.exchange = r.ReadAnswer()
	}
	if o.exchange == "" {
		if err := r.CheckInterrupted(); err != nil {
			return nil, err
		}
		return nil, failure.New("add it; see the exchanges with: warder exchange list", "--exchange is missing")
	}
	if r.broker, err = findExchange(ctx, r.Client, o.exchange); err != nil {
		return nil, err
	}
	if err := checkKeyType(r.broker, o.keyType); err != nil {
		return nil, err
	}
	if err := r.checkRealMoney(); err != nil {
		return nil, err
	}
	symbols := strings.Join(o.symbols, ",")
	example, currency := "BTC/USDT,ETH/USDT", "the symbols' quote currency"
	if r.broker.GetTakesStakes() {
		example, currency = "R_100", "the account's currency"
	}
	if err := askIfEmpty(r.Session, &symbols, "--symbols", "symbols", example); err != nil {
		return nil, err
	}
	if err := askIfEmpty(r.Session, &o.budget, "--budget", "budget in "+currency, "1000"); err != nil {
		return nil, err
	}
	request = &warderv1.PlanBotRequest{
		Namespace: r.bot.namespace, Name: r.bot.credential, Profile: secrets.Pin(r.broker.GetName(), r.broker.GetVersion()), Environment: secrets.ToEnvironment(o.environment), Budget: o.budget,
		Symbols: splitWords(symbols), Markets: splitWords(strings.ToLower(strings.Join(o.markets, ","))), DedicatedAccount: o.dedicated,
	}
	if o.withoutQuorum != "" {
		if request.WithoutQuorum, err = parseWithoutQuorum(o.withoutQuorum); err != nil {
			return nil, err
		}
	}
	request.NoRepeats, request.NoAccountModes = o.mcp, o.mcp
	request.MaxDrawdown, request.MaxEquity, request.ApproveAbove = o.drawdown, o.equity, o.approveAbove
	for _, flag := range []string{"max-drawdown", "max-equity", "approve-above"} {
		if bound := boundIn(request, flag); *bound != "" {
			*bound, err = parseBound(flag, *bound)
		}
		if err != nil {
			return nil, err
		}
	}
	if request.Adopt, err = r.parseAdopted(); err != nil {
		return nil, err
	}
	if !r.couldTradeBefore() {
		request.AdoptOrders = splitWords(strings.Join(o.adoptOrders, ","))
	}
	if strings.HasSuffix(o.exchange, "@builtin") { // a stored profile can have the same name
		request.Profile = o.exchange
	}
	if r.sharesCredential() {
		request.Identity = r.bot.principal()
		return request, nil
	}
	request.Fields, err = r.readKeyFields(ctx, request)
	return request, err
}

// isAnswerable reports whether the command can ask the questions that a script need not answer.
func (r *botAdder) isAnswerable() bool {
	if r.isTrial || !input.IsTerminal(r.Stdin) {
		return false
	}
	if r.HasPastedCommands() {
		r.Notice("more lines were pasted, so this command asks nothing, as in a script: the account's coins stay yours, " +
			"and only flags such as --max-equity add further bounds")
		return false
	}
	return true
}

// checkKeyType refuses a key type before anything is stored. The node sees it only in the last step.
func checkKeyType(exchange *warderv1.Broker, keyType string) error {
	types := exchange.GetLeaseKeyTypes()
	if keyType == "" || slices.Contains(types, keyType) {
		return nil
	}
	hint := "leave out --key-type"
	if len(types) > 1 {
		hint = "use " + strings.Join(types, " or ")
	}
	return failure.New(hint, "a lease for %s cannot have the key type %.20q", exchange.GetTitle(), keyType)
}

// splitWords returns the items of a list, without repetitions.
func splitWords(list string) []string {
	items, _ := input.SplitLists([]string{list})
	return input.Unique(items)
}

// askIfEmpty asks for the value of a flag that is not set. Without a terminal, it returns an error.
func askIfEmpty(sess *session.Session, value *string, flag, what, example string) error {
	if *value == "" && input.IsTerminal(sess.Stdin) {
		_, _ = fmt.Fprintf(sess.Stderr, "%s (for example %s): ", what, example)
		*value = sess.ReadAnswer()
	}
	if *value == "" {
		if err := sess.CheckInterrupted(); err != nil {
			return err
		}
		return failure.New(fmt.Sprintf("add it, for example: %s %s", flag, example), "%s is missing", flag)
	}
	return nil
}

func findExchange(ctx context.Context, c *session.Client, name string) (*warderv1.Broker, error) {
	reply, err := c.Leases.ListBrokers(ctx, &warderv1.ListBrokersRequest{})
	if err != nil {
		return nil, err
	}
	stored, err := c.Exchanges.GetExchangeProfile(ctx, &warderv1.GetExchangeProfileRequest{Profile: name})
	if exchange := stored.GetProfile().GetExchange(); len(exchange.GetHosts()) > 0 {
		return exchange, nil
	} else if err != nil && strings.Contains(name, "@") {
		return nil, err
	}
	hint := "see the exchanges with: warder exchange list"
	for _, broker := range reply.GetBrokers() {
		if strings.HasPrefix(strings.ToLower(name), broker.GetName()) { // ccxt appends the market to some names
			hint = "did you mean " + broker.GetName() + "? --symbols chooses the market, for example BTC/USDT:USDT for futures"
		}
		if strings.ReplaceAll(broker.GetName(), "-", "") == strings.ToLower(name) {
			name = broker.GetName()
		}
		if strings.EqualFold(broker.GetName(), name) {
			return broker, nil
		}
	}
	return nil, failure.New(hint, "unknown exchange %.40q", name)
}

// readKeyFields reads the parts of the API key. At a terminal, it prompts for those that have no --field, but only after it has
// checked all other input.
func (r *botAdder) readKeyFields(ctx context.Context, request *warderv1.PlanBotRequest) ([]*warderv1.SecretField, error) {
	sources := slices.Clone(r.options.fields)
	var missing []string
	for _, field := range r.broker.GetKeyFields() {
		alternatives := strings.Split(field, "|")
		if !slices.ContainsFunc(sources, func(source string) bool {
			name, _, _ := strings.Cut(source, "=")
			return slices.Contains(alternatives, name)
		}) {
			missing = append(missing, alternatives[0])
		}
	}
	if len(missing) > 0 && !input.IsTerminal(r.Stdin) {
		return nil, failure.New("add --field "+strings.Join(missing, "=@FILE --field ")+"=@FILE; a value can also come from stdin (-) or env:VARIABLE",
			"a key for %s needs the fields %s", r.broker.GetTitle(), strings.Join(r.broker.GetKeyFields(), ", "))
	}
	for _, name := range missing {
		sources = append(sources, name+"=-")
	}
	isTyped := func(source string) bool { return strings.HasSuffix(source, "=-") }
	if input.IsTerminal(r.Stdin) && slices.ContainsFunc(sources, isTyped) {
		early := proto.CloneOf(request)
		early.WithoutKey = true
		if _, err := r.planBot(ctx, early); err != nil {
			return nil, err
		}
		typed := slices.DeleteFunc(slices.Clone(sources), func(source string) bool { return !isTyped(source) })
		sources = append(slices.DeleteFunc(sources, isTyped), typed...)
	}
	return secrets.ReadFields(r.Session, sources)
}
