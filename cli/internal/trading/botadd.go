package trading

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/access"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/halts"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/secrets"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
	"warder/internal/limitfield"
)

// botAddOptions are the flags of "warder bot add".
type botAddOptions struct {
	exchange, environment, budget, credential, keyType string
	withoutQuorum, drawdown, equity, approveAbove      string
	symbols, markets, fields, adopt                    []string
	realMoney, dedicated, statesAccount, observe, mcp  bool
	closeOnLoss                                        bool
	adoptOrders                                        []string
	files                                              session.CertificateFiles
}

func newBotAddCmd(sess *session.Session) *cobra.Command {
	var o botAddOptions
	var cmd *cobra.Command
	cmd = &cobra.Command{
		Use:   "add NAME",
		Short: "Store an API key, and create a bot that trades with it within a budget",
		Long: `Store an API key, and create a bot that trades with it. The command checks the symbols, the key's rights and the account at the
exchange, and refuses a set-up that cannot trade. Then it creates a credential, an identity, a limit, a policy and a lease, and prints the
lines for the bot's library. At a terminal, it asks for what is missing.

The bot may read, trade and cancel, but neither transfer nor withdraw. With a budget B, its limit is:

  positions          B, long and short each   price of an order  at most 5 % worse than the market's
  one order          1.1 B                    leverage           3
  daily turnover     20 B                     borrowing          only for --markets margin
  loss in a day      B / 5                    market entries     may get a limit price
  drawdown           B / 2

The result begins with the most that the bot can lose if it is stolen.

In futures and margin, a bot can lose all that the account holds.

The bot can sell what it has bought. If Warder cannot find out what that is, the bot may oversell by up to B in total. If the account
holds nothing of yours, add --dedicated-account: then the bot may sell all coins of its symbols. At a terminal, the command shows these
coins and asks.

At most exchanges, Warder sees no fills, so the account is the budget. There the command needs --dedicated-account, and every spot
sale passes. B then bounds each entry if Warder reads prices, and otherwise nothing. docs/reference/exchanges.md says where.

If the bot has a spot trade open, name its coins with --adopt. Otherwise they count as yours, and the bot can neither sell them nor
replace their stop. Name its open spot orders with --adopt-orders, so that their fills change its coins. Dedicated accounts, and
positions and orders in futures, need no adoption.

The command names each control that does not work at the exchange. Change the limit with "warder limit set". A bot
that sets a leverage above 3 cannot open positions until you raise --max-leverage.

At an exchange of binary options, the stakes of a day may add up to B. The bot may trade only in demo accounts, unless you
add --real-money.

With --mcp, the bot is an MCP server for a language model, and the command prints its entry for "mcpServers". Such a bot cannot repeat an
entry within a minute, or set a mode for all symbols. Add --approve-above to approve its large entries yourself. docs/guides/models.md
has the steps.

The node stores the whole bot or nothing, with at most one approval, and overwrites nothing. If the command is cut off, repeat it.

If the bot runs on another machine, begin with "warder bot key" there. Its private key then never leaves that machine.`,
		Example: `  warder bot add trading/grid --exchange EXCHANGE --symbols BTC/USDT,ETH/USDT --budget 1000

  # futures, without questions
  warder bot add trading/trend --exchange EXCHANGE --symbols BTC/USDT:USDT --budget 500 \
      --field api_key=@key.txt --field secret=env:SECRET

  # a running bot that has bought 0.006 BTC, and has open orders
  warder bot add trading/grid --exchange EXCHANGE --symbols BTC/USDT --budget 1000 \
      --adopt BTC/USDT=0.006 --adopt-orders all

  # a second bot with a key that is stored already; the credential's limit must allow its symbols
  # and markets
  warder bot add trading/second --credential grid --symbols BTC/USDT --budget 200`,
		RunE: sess.Call(func(c *session.Client) error {
			c.DescribesOwnEffects = true
			b, err := parseBotName(c.Args[0], c.Settings.Namespace)
			if err != nil {
				return err
			}
			for _, name := range []string{"max-drawdown", "max-equity", "approve-above", "without-quorum"} {
				if flag := cmd.Flag(name); flag.Changed && flag.Value.String() == "" {
					return failure.New("write a value, or none", "--%s is empty", name)
				}
			}
			if cmd.Flags().Changed("adopt-orders") && len(splitWords(strings.Join(o.adoptOrders, ","))) == 0 {
				return failure.New("write all, none, or symbols and IDs", "--adopt-orders is empty")
			}
			o.statesAccount = cmd.Flags().Changed("dedicated-account")
			adder := &botAdder{Client: c, options: o, bot: b, isTrial: c.IsInteractive() && isDevelopmentNode(c)}
			adder.mayAsk = sync.OnceValue(adder.isAnswerable)
			if err := adder.run(client.Linearizable(c.Context())); err != nil {
				return err
			}
			if !adder.isTrial { // a second factor protects nothing while the node's keys are in plain files
				return access.OfferProtection(c, adder.limitRemoval())
			}
			return nil
		}),
	}
	f := cmd.Flags()
	f.StringVar(&o.exchange, "exchange", "", `the exchange; "warder exchange list" shows all`)
	f.StringSliceVar(&o.symbols, "symbols", nil, "what the bot may trade: BTC/USDT is spot, BTC/USDT:USDT a futures contract, '*/USDT' every pair in USDT; all need the same quote currency")
	f.StringVar(&o.budget, "budget", "", "how much the bot may hold, in the quote currency of its symbols")
	f.StringArray("lowest-price", nil, "has no effect; only limits from before 0.10.0 need a lowest price")
	f.StringSliceVar(&o.markets, "markets", nil, "spot, margin, futures or options (default: what the symbols say)")
	f.StringVar(&o.environment, "environment", secrets.AnyEnvironment, secrets.EnvironmentHelp)
	f.StringArrayVar(&o.fields, "field", nil, "a part of the API key: "+secrets.FieldHelp)
	f.StringVar(&o.credential, "credential", "", "use this stored credential instead of a new key; the bot's limit then applies in addition to the credential's")
	f.StringVar(&o.files.Dir, "out", "", "directory for the bot's key, certificate and context (default ./NAME)")
	f.StringVar(&o.files.CsrFile, "csr", "", `for a bot on another machine: file with the output of "warder bot key"`)
	f.BoolVar(&o.realMoney, "real-money", false, "for binary options: permit real accounts too, and not only demo accounts")
	f.BoolVar(&o.dedicated, "dedicated-account", false, switchHelp("dedicated-account")+" (default: ask at a terminal, otherwise some are yours)")
	f.BoolVar(&o.observe, "observe", false, switchHelp("observe"))
	f.StringArrayVar(&o.adopt, "adopt", nil, "`SYMBOL=QUANTITY` of coins that the bot has bought before, and may sell; may be repeated (default: ask at a terminal, otherwise none)")
	f.StringSliceVar(&o.adoptOrders, "adopt-orders", nil, "the open spot `ORDERS` that are the bot's: all, none, or symbols and IDs (default: ask at a terminal, otherwise the sales that fit the adopted coins)")
	f.StringVar(&o.withoutQuorum, "without-quorum", "", limitfield.ByFlag("without-quorum").Help+" (default 1h)")
	f.StringVar(&o.drawdown, "max-drawdown", "", limitfield.ByFlag("max-drawdown").Help+", or none (default: half the budget)")
	f.StringVar(&o.equity, "max-equity", "", limitfield.ByFlag("max-equity").Help+"; or none (default: ask at a terminal, otherwise none)")
	f.BoolVar(&o.closeOnLoss, "close-on-loss", false, "close the positions at a loss limit; needs the action trading.close (default: ask at a terminal for futures and margin)")
	f.StringVar(&o.approveAbove, "approve-above", "", limitfield.ByFlag("approve-above").Help)
	f.BoolVar(&o.mcp, "mcp", false, `the bot is an MCP server for a language model: print its entry for "mcpServers"`)
	secrets.AddKeyTypeFlag(cmd, &o.keyType)
	command.GroupFlags(cmd, "an account that is in use", "adopt adopt-orders dedicated-account")
	command.GroupFlags(cmd, "the bot's files", "out csr key-type mcp")
	command.GroupFlags(cmd, "the limit",
		"markets lowest-price max-drawdown max-equity close-on-loss approve-above observe without-quorum real-money")
	command.CompleteFlagValues(cmd, "markets", "spot", "margin", "futures", "options")
	for _, other := range []string{"exchange", "field", "environment", "dedicated-account", "max-drawdown", "close-on-loss"} {
		cmd.MarkFlagsMutuallyExclusive("credential", other)
	}
	cmd.SetFlagErrorFunc(explainLimitFlag)
	return cmd
}

// explainLimitFlag says where a flag of "warder limit set" belongs.
func explainLimitFlag(cmd *cobra.Command, err error) error {
	if flag, isUnknown := strings.CutPrefix(err.Error(), "unknown flag: --"); isUnknown && limitfield.ByFlag(flag) != nil {
		return failure.New("--budget sets the limit; add the bot without this flag, and then run: warder limit set CREDENTIAL --"+flag+" …", "%w", err)
	}
	return cmd.Parent().FlagErrorFunc()(cmd, err)
}

// isDevelopmentNode returns false if the node does not say.
func isDevelopmentNode(c *session.Client) bool {
	status, _ := c.System.GetStatus(c.Context(), &warderv1.GetStatusRequest{})
	return status.GetDevMode()
}

// botAdder is one run of "warder bot add".
type botAdder struct {
	*session.Client
	options botAddOptions
	bot     tradingBot
	isTrial bool        // a person tries Warder at a development node, and gets neither optional questions nor a long result
	mayAsk  func() bool // isAnswerable, as it was before the first question

	// The checks set these fields.
	stored  botObjects
	broker  *warderv1.Broker
	request *warderv1.PlanBotRequest
	plan    *warderv1.PlanBotResponse
	dir     botDirectory

	hasChosenOrders bool // at a terminal
}

func (r *botAdder) run(ctx context.Context) error {
	if err := r.check(ctx); err != nil {
		return err
	}
	warnings := r.warnings()
	r.LogWarnings(warnings)
	added, err := r.store(ctx)
	if err != nil {
		return err
	}
	r.LogWarnings(added.GetWarnings())
	result := botSetup{Bot: r.bot.String(), Credential: r.bot.fullCredential(), Warnings: warnings, limit: r.plan.GetLimit()}
	result.Key, result.Limit = output.Enum(r.plan.GetKey()), output.MessageJSON(result.limit)
	result.Account, result.Problems, result.Adopted = r.plan.GetAccount(), r.plan.GetProblems(), adoptedTexts(r.request.GetAdopt())
	result.AdoptedOrders, result.OtherOrders = orderTexts(added.GetOrders()), orderTexts(r.otherOrders())
	result.Warnings = append(result.Warnings, added.GetWarnings()...)
	if result.worstCase = r.readWorstCase(ctx); result.worstCase != nil {
		result.WorstCase = output.MessageJSON(result.worstCase)
	}
	inspection, err := r.bot.inspect(ctx, r.Client)
	if err != nil {
		return stoppedAfterStoring("look for halts", err)
	}
	if r.broker.GetTakesStakes() {
		result.Accounts = accountsText(r.options.realMoney || inspection.GetMayUseRealMoney())
	}
	for _, h := range inspection.GetHalts() {
		result.Halts = append(result.Halts, halts.Text(h))
		result.resumes = append(result.resumes, resumeCommand(h))
	}
	if r.options.files.CsrFile != "" {
		return showRemoteSetup(r.Session, result, r.dir.path, r.botFile())
	}
	if err := connectBot(ctx, r.Session, r.dir.path, r.options.keyType, &result); err != nil {
		return stoppedAfterStoring("create the lease", err)
	}
	if r.isTrial && result.isOrdinary() {
		return showTrialSetup(r.Session, result)
	}
	return showSetup(r.Session, result)
}

// readWorstCase asks what the stored bot can lose. The bot is ready also if the node cannot say.
func (r *botAdder) readWorstCase(ctx context.Context) *warderv1.WorstCase {
	holdsCoins := r.plan.GetLimit().GetDedicatedAccount() || len(r.request.GetAdopt()) > 0 // only a reading values them
	request := &warderv1.GetAccountRequest{Namespace: r.bot.namespace, Name: r.bot.credential,
		EquityFor: r.bot.principal(), Refresh: holdsCoins}
	account, err := r.Risk.GetAccount(ctx, request)
	if err != nil {
		return &warderv1.WorstCase{Summary: fmt.Sprintf(`unknown (%s); run "warder bot show %s"`, failure.Summary(err), r.bot)}
	}
	return account.GetWorstCase()
}

func stoppedAfterStoring(step string, err error) error {
	return fmt.Errorf("%s: %w (the bot is stored: repeat the command for its files and its lease)", step, err)
}

// check does everything that can fail before anything is stored.
func (r *botAdder) check(ctx context.Context) (err error) {
	if text := r.options.credential; text != "" {
		var namespace string
		if namespace, r.bot.credential = input.SplitName(text, r.bot.namespace); namespace != r.bot.namespace {
			return failure.New("name the bot "+output.FullName(namespace, r.bot.name), "the credential %s is not in the bot's namespace, %s", text, r.bot.namespace)
		}
	}
	if r.stored, err = r.bot.readObjects(ctx, r.Client); err != nil {
		return err
	}
	if err := r.checkName(ctx); err != nil {
		return err
	}
	r.options.files.Dir = cmp.Or(r.options.files.Dir, r.bot.name)
	if r.dir, err = inspectBotDirectory(r.Session, r.options.files, r.bot, r.stored.identity); err != nil {
		return err
	}
	if r.request, err = r.completeRequest(ctx); err != nil {
		return err
	}
	if r.plan, err = r.planBot(ctx, r.request); err != nil {
		return err
	}
	if err := r.noteOpenOrders(); err != nil {
		return err
	}
	if r.askWhoseAccount() {
		r.request.DedicatedAccount = true
		r.plan, err = r.planBot(ctx, r.request) // the node now compares the coins with the budget
	} else if err = r.askForOpenTrades(ctx); err == nil && r.CheckInterrupted() == nil {
		err = r.askForOpenOrders(ctx)
	}
	if interrupted := r.CheckInterrupted(); interrupted != nil {
		return interrupted
	}
	if err != nil {
		return err
	}
	if err := r.askAboutLosses(ctx); err != nil {
		return err
	}
	limit := r.plan.GetLimit()
	limit.Observe, limit.CloseOnLoss = r.options.observe, limit.GetCloseOnLoss() || r.options.closeOnLoss
	if r.options.closeOnLoss && !limitfield.Has(limit, limitfield.Loss) {
		return failure.New("leave out --close-on-loss", "Warder supports no loss limit in this bot's markets")
	}
	return r.checkStoredObjects()
}

func (r *botAdder) planBot(ctx context.Context, request *warderv1.PlanBotRequest) (*warderv1.PlanBotResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, max(checkTimeout, r.Flags.Timeout))
	defer cancel()
	plan, err := r.Bots.PlanBot(ctx, request)
	return plan, failure.WithHint(err, client.ErrInvalidArgument, "nothing was stored; correct this, and repeat the command")
}

func (r *botAdder) sharesCredential() bool { return r.options.credential != "" }

func (r *botAdder) conflict(hint, format string, args ...any) error {
	return failure.Refusal("nothing was changed; choose another name"+hint, format, args...)
}

// checkName refuses a name that is taken, before anybody types a key. The node checks it again.
func (r *botAdder) checkName(ctx context.Context) error {
	listed, err := r.bot.lookUp(ctx, r.Client)
	who := output.Principal(r.bot.principal())
	switch stored := &r.stored; {
	case err != nil:
		return err
	case listed == nil && stored.identity != nil && !stored.isDisabled():
		return r.conflict("", `the identity %s exists, and does not come from "warder bot add"`, who)
	case listed != nil && stored.isDisabled():
		return r.conflict(fmt.Sprintf(`, or run "warder identity enable %s" or "warder bot remove %s"`, who, r.bot),
			"the bot %s exists, and is disabled", r.bot)
	case stored.credential == nil && r.sharesCredential():
		return failure.Refusal("see the credentials with: warder credential list --namespace "+r.bot.namespace,
			"there is no credential %s", r.bot.fullCredential())
	}
	return nil
}

// checkStoredObjects refuses a stored credential or limit that differs from the planned one. The bot can use an equal one.
func (r *botAdder) checkStoredObjects() error {
	credential, limit := r.stored.credential, r.storedLimit()
	switch {
	case credential != nil && !r.sharesCredential() && (!r.plan.GetIsStored() || credential.GetEnvironment() != r.plan.GetEnvironment()):
		return r.conflict(", or use the stored key with --credential "+r.bot.credential, "the credential %s exists with another key or environment", r.bot.fullCredential())
	case limit != nil && !isSameLimit(limit, r.plan.GetLimit()):
		return r.conflict(`, or change the limit with "warder limit set"`, "%s has another limit already", r.bot.fullCredential())
	}
	return nil
}

// storedLimit returns the stored limit that has the place of the planned one, or nil.
func (r *botAdder) storedLimit() *warderv1.TradingLimit {
	if r.sharesCredential() {
		return r.stored.ownLimit
	}
	return r.stored.sharedLimit
}

func isSameLimit(stored, planned *warderv1.TradingLimit) bool {
	stored = proto.CloneOf(stored)
	stored.Revision = 0
	for _, rate := range stored.GetRates() {
		rate.Used = ""
	}
	stored.SellInDoubt, stored.CountFills = planned.GetSellInDoubt(), planned.GetCountFills() // a limit from release 0.2.0 lacks them
	stored.WithoutQuorum, stored.AllowSlippage = planned.GetWithoutQuorum(), planned.GetAllowSlippage()
	stored.BoundMarketEntries = planned.GetBoundMarketEntries()
	return proto.Equal(stored, planned)
}

func (r *botAdder) warnings() []string {
	warnings := []string{}
	if r.couldTradeBefore() {
		warnings = append(warnings, "the bot "+r.bot.String()+" is stored already; this command completes its files, and gives it a new lease")
	}
	switch title := r.broker.GetTitle(); r.plan.GetKey() {
	case warderv1.KeyCheck_KEY_CHECK_MAY_WITHDRAW:
		warnings = append(warnings, "this key may withdraw. The bot may not, but the key does not need that right: remove it at "+title)
	case warderv1.KeyCheck_KEY_CHECK_RIGHTS_UNKNOWN:
		warnings = append(warnings, "Warder cannot tell whether this key may withdraw; make sure at "+title+" that it may not")
	case warderv1.KeyCheck_KEY_CHECK_NOT_SUPPORTED:
		if r.broker.GetLoginGrant() == secrets.PersonsGrant {
			warnings = append(warnings, "the bot can trade only after a person has logged in at "+title+": run warder credential login "+r.bot.fullCredential())
			break
		}
		warnings = append(warnings, "Warder cannot check a key at "+title+", so it cannot tell whether this one works, or may withdraw")
	}
	if shared := r.stored.sharedLimit; r.sharesCredential() && shared != nil {
		warnings = append(warnings, fmt.Sprintf("the limit of %s applies to all its bots together, with the symbols %s; see: warder limit show %[1]s",
			r.bot.fullCredential(), cmp.Or(strings.Join(shared.GetSymbols(), ","), "of each")))
	}
	if r.stored.credential != nil && r.stored.identity == nil && !r.sharesCredential() {
		warnings = append(warnings, "the credential "+r.bot.fullCredential()+" has this key already; the bot's limit applies to all who use it")
	}
	return append(warnings, slices.Concat(r.accountWarnings(), r.orderWarnings(), r.plan.GetWarnings())...)
}

func (r *botAdder) botFile() settings.BotFile {
	file := settings.BotFile{Bot: r.bot.String(), Credential: r.bot.fullCredential(), Exchange: r.broker.GetName(), Markets: r.plan.GetLimit().GetMarkets(), KeyType: r.options.keyType}
	file.TakesStakes, file.ExperimentalNote = r.broker.GetTakesStakes(), r.broker.GetExperimentalNote()
	file.LoginGrant, file.Agent = r.broker.GetLoginGrant(), agentAddress
	if r.options.mcp {
		file.ForModel, file.Agent = true, modelAddress(file.Bot)
	}
	if r.broker.GetOnlyFix() {
		file.FIXGateway = append(r.broker.GetFixGateways(), "HOST:PORT")[0]
	}
	for i, e := range r.broker.GetEnvironments() {
		if e.GetName() == r.plan.GetEnvironment() {
			if file.Environment = e.GetName(); i > 0 {
				file.Address = strings.Join(slices.Concat(e.GetHosts(), e.GetHeaders()), ", ")
			}
		}
	}
	return file
}
