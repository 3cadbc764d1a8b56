package trading

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/botproxy"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/secrets"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
	"warder/internal/remedy"
	"warder/internal/slicesx"
	"warder/internal/wait"
)

const (
	// botLeaseTTL is how long the user has to start the agent. From then on, the agent renews the lease.
	botLeaseTTL  = 30 * output.Day
	agentAddress = "127.0.0.1:8450"
	agentURL     = "http://" + agentAddress + "/"
)

func newBotKeyCmd(sess *session.Session) *cobra.Command {
	var replace bool
	cmd := &cobra.Command{
		Use:   "key DIRECTORY",
		Short: "On the bot's own machine: create its private key, and print a certificate request",
		Long: `Create a private key in the directory, and print a certificate request for "warder bot add --csr". The request is not secret, and the
key never leaves this machine. The command calls no node.`,
		Example: `  ssh bots.example.org warder bot key grid >grid.csr
  warder bot add trading/grid --csr grid.csr --exchange EXCHANGE --symbols BTC/USDT --budget 1000
  scp -r grid bots.example.org:
  ssh bots.example.org warder bot connect grid`,
		RunE: func(_ *cobra.Command, args []string) error {
			d := botDirectory{path: args[0], isOutdated: replace}
			if !replace && certfile.CheckNotExist(d.file(botCertificateFile), d.file(botContextFile)) != nil {
				return failure.New("choose another directory; if you have removed that bot, add --replace", "%s has the certificate of a bot", d.path)
			}
			if err := d.moveOldFilesAside(); err != nil {
				return err
			}
			csr, err := d.certificateRequest("bot")
			if err != nil {
				return err
			}
			text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr.Raw}))
			return sess.Show(map[string]string{"csr": text}, func(t *output.Table) { t.AppendText(text) })
		},
	}
	cmd.Flags().BoolVar(&replace, "replace", false, "move the files of a removed bot into a subdirectory, and create a new key")
	return cmd
}

func newBotConnectCmd(sess *session.Session) *cobra.Command {
	var keyType string
	cmd := &cobra.Command{
		Use:   "connect DIRECTORY",
		Short: "On the bot's machine: create a new lease, and print the lines for the bot's library",
		Long: `Create a lease with the files that "warder bot add" has written, and print the lines for the bot's library. Use it on the machine of a bot
that was added with --csr, and if a lease is lost or has expired. Earlier leases stay valid. Restart a running agent afterwards.

Without --key-type, the lease has the same type of key as the bot's last one.`,
		Example: "  warder bot connect grid",
		RunE: func(cmd *cobra.Command, args []string) error {
			result := botSetup{Warnings: []string{}}
			if err := connectBot(cmd.Context(), sess, args[0], keyType, &result); err != nil {
				return err
			}
			return showSetup(sess, result)
		},
	}
	secrets.AddKeyTypeFlag(cmd, &keyType)
	return cmd
}

// botSetup is the result of "warder bot add" and "warder bot connect".
type botSetup struct {
	Bot              string         `json:"bot"`
	Credential       string         `json:"credential"`
	Exchange         string         `json:"exchange"`
	Environment      string         `json:"environment"`
	ExperimentalNote string         `json:"experimentalNote,omitempty"`
	Accounts         string         `json:"accounts,omitempty"` // for binary options
	Key              string         `json:"key,omitempty"`
	Limit            json.Marshaler `json:"limit,omitempty"`
	WorstCase        json.Marshaler `json:"worstCase,omitempty"`
	Halts            []string       `json:"halts,omitempty"`
	Problems         []string       `json:"problems,omitempty"` // while there are any, entries are refused
	Account          []string       `json:"account,omitempty"`
	Adopted          []string       `json:"adopted,omitempty"`
	AdoptedOrders    []string       `json:"adoptedOrders,omitempty"`
	OtherOrders      []string       `json:"otherOrders,omitempty"` // the open spot orders that the bot has not got
	Context          string         `json:"context"`
	// Lease, Libraries and Agent are empty until "warder bot connect" has run on the bot's machine.
	Lease     *botLease         `json:"lease,omitempty"`
	Libraries map[string]string `json:"libraries,omitempty"`
	Agent     string            `json:"agent,omitempty"`
	// MCPServers is set instead of Libraries and Agent for a model's bot.
	MCPServers map[string]mcpServer `json:"mcpServers,omitempty"`
	Next       []string             `json:"next"`
	Warnings   []string             `json:"warnings"`

	resumes   []string // a command for each of Halts
	limit     *warderv1.TradingLimit
	worstCase *warderv1.WorstCase
	hints     *warderv1.ClientHints
}

type botLease struct {
	ID        string            `json:"id"`
	ExpiresAt string            `json:"expiresAt"`
	Fields    map[string]string `json:"fields"`
}

func (s *botSetup) describe(dir string, file settings.BotFile) {
	s.Bot, s.Credential, s.Exchange, s.Environment = file.Bot, file.Credential, file.Exchange, cmp.Or(file.Environment, secrets.AnyEnvironment)
	s.Context, s.ExperimentalNote = filepath.Join(dir, botContextFile), file.ExperimentalNote
}

// connectBot creates a lease as the bot whose files are in dir, and adds it to the result. An empty keyType means that of the last lease.
func connectBot(ctx context.Context, sess *session.Session, dir, keyType string, result *botSetup) error {
	file, err := settings.ReadBotFile(dir)
	if err != nil {
		return err
	}
	result.describe(dir, file)
	bot := session.New(sess.Env)
	bot.Flags = session.Flags{Context: result.Context, Endpoints: sess.Flags.Endpoints, Timeout: sess.Flags.Timeout}
	c, err := bot.DialWithCertificate()
	if err != nil {
		return err
	}
	defer c.Close()
	file.KeyType = cmp.Or(keyType, file.KeyType)
	lease, err := createBotLease(ctx, c, file)
	if err != nil {
		return err
	}
	result.Lease = &botLease{ID: lease.GetId(), ExpiresAt: output.Time(lease.GetExpiresAt()), Fields: map[string]string{}}
	for _, field := range lease.GetFields() {
		result.Lease.Fields[field.GetName()] = string(field.GetValue())
	}
	result.hints = lease.GetClientHints()
	if file.ForModel {
		err = result.addMCPServer(ctx, sess, file)
	} else {
		result.addLibraries(file)
	}
	if err != nil {
		return err
	}
	if file.Address != "" {
		result.Next = append(result.Next, fmt.Sprintf("set the bot's library to the environment %s (%s); Warder refuses requests to others", file.Environment, file.Address))
	}
	file.LeaseKey = result.Lease.Fields["api_key"]
	return file.Write(dir)
}

// addLibraries adds the settings of client libraries, and the steps that follow.
func (s *botSetup) addLibraries(file settings.BotFile) {
	s.Libraries = libraryLines(file, s.hints, s.Lease.Fields)
	s.Agent = "warder agent --context " + shellWord(s.Context)
	if file.FIXGateway != "" {
		s.Agent += " --fix 127.0.0.1:9001=" + file.FIXGateway
	}
	s.Next = []string{"start the agent, and enter the lines below in the bot's configuration; the secret is shown only once"}
	if s.Lease.Fields["wallet_address"] != "" {
		s.Next = append(s.Next, "restart a running agent; it uses only the newest lease for this exchange")
	}
	if !file.TakesStakes && file.LoginGrant+file.FIXGateway == "" && !s.hints.GetNoCcxt() {
		s.Next = append(s.Next, "ccxt ignores proxyUrl for WebSockets; docs/guides/websockets.md has the lines for those")
	}
	if !botproxy.ChecksUsers {
		s.Next = append(s.Next, "replace TOKEN by the content of the file that the agent names when it starts")
	}
}

// refusalsOfALateNode are what a node answers while it does not know a new identity, key or policy.
var refusalsOfALateNode = []warderv1.Reason{
	warderv1.Reason_REASON_UNAUTHENTICATED, warderv1.Reason_REASON_CERTIFICATE_UNKNOWN, warderv1.Reason_REASON_CERTIFICATE_WRONG_KEY,
	warderv1.Reason_REASON_PERMISSION_DENIED,
}

// createBotLease tries for some seconds, because a node may not know a new certificate or policy yet.
func createBotLease(ctx context.Context, c *session.Client, file settings.BotFile) (*warderv1.CreateLeaseResponse, error) {
	request := &warderv1.CreateLeaseRequest{Ttl: durationpb.New(botLeaseTTL), KeyType: file.KeyType}
	request.Namespace, request.Name = input.SplitName(file.Credential, "")
	backoff := wait.Backoff{First: 100 * time.Millisecond, Max: 2 * time.Second}
	for pause := backoff.First; ; pause = backoff.Next(pause) {
		lease, err := c.Leases.CreateLease(client.Linearizable(ctx), request)
		if pause > time.Second || !slices.Contains(refusalsOfALateNode, client.Reason(err)) {
			return lease, err
		}
		if session.Sleep(ctx, pause) != nil {
			return nil, err
		}
	}
}

// libraryLines returns the settings for the usual libraries, by library.
func libraryLines(file settings.BotFile, hints *warderv1.ClientHints, lease map[string]string) map[string]string {
	base := agentURL
	if !botproxy.ChecksUsers {
		base += "TOKEN/"
	}
	socketBase := "ws" + strings.TrimPrefix(base, "http") + "x/"
	if len(hints.GetLines()) > 0 {
		lines := map[string]string{}
		for _, library := range hints.GetLines() {
			lines[library.GetName()] = strings.NewReplacer("{api_key}", lease["api_key"], "{https}", base+"x/", "{wss}", socketBase).Replace(library.GetText())
		}
		return lines
	}
	if file.TakesStakes { // ccxt and freqtrade do not support binary options
		return map[string]string{"client": fmt.Sprintf("session or token: %s\naddress: write %s instead of wss://\n"+
			"for a client with fixed addresses, see docs/reference/brokers.md#binary-options", lease["api_key"], socketBase)}
	}
	if file.FIXGateway != "" {
		return fixEngineLines(lease)
	}
	if file.LoginGrant != "" || hints.GetNoCcxt() {
		return loginClientLines(file, lease, base+"x/")
	}
	hasOnlyFutures := slices.Equal(file.Markets, []string{"futures"})
	class := strings.ReplaceAll(file.Exchange, "-", "")
	if hasOnlyFutures {
		class = cmp.Or(hints.GetCcxtFuturesClass(), class)
	}
	var settings []string
	ccxtNames := map[string]string{"api_key": "apiKey", "passphrase": "password", "ec_key": "secret", "ed25519_key": "secret", "ed25519_seed": "secret", "rsa_key": "secret"}
	usesWallet := lease["wallet_address"] != ""
	if usesWallet { // such requests have no API key; the agent adds the lease
		lease = map[string]string{"privateKey": lease["private_key"], "walletAddress": lease["wallet_address"]}
	}
	for _, name := range slices.Sorted(maps.Keys(lease)) {
		settings = append(settings, fmt.Sprintf("%q: %s", cmp.Or(ccxtNames[name], name), strconv.Quote(lease[name])))
	}
	proxy := fmt.Sprintf(`"proxyUrl": %q`, base)
	ccxt := append(slices.Clone(settings), proxy)
	config := proxy
	if usesWallet { // a market order is a limit order, by default 5 % beyond the market's price, where the collar would refuse it
		const slippage = `"options": {"defaultSlippage": 0.02}`
		ccxt, config = append(ccxt, slippage), proxy+", "+slippage
	} else if hasOnlyFutures {
		ccxt = append(ccxt, `"options": {"defaultType": "swap"}`)
	}
	freqtrade := slices.Concat([]string{fmt.Sprintf(`"name": %q`, class)}, settings, []string{`"ccxt_config": {` + config + "}"})
	if i := slices.IndexFunc(freqtrade, func(line string) bool { return strings.HasPrefix(line, `"apiKey"`) }); i >= 0 {
		freqtrade[i] = strings.Replace(freqtrade[i], "apiKey", "key", 1)
	}
	if hints.GetFreqtradeSpot() != "" && slices.Contains(file.Markets, "spot") {
		freqtrade = append(freqtrade, hints.GetFreqtradeSpot())
	}
	object := func(members []string) string { return "{\n    " + strings.Join(members, ",\n    ") + "\n}" }
	return map[string]string{
		"ccxtPython":     fmt.Sprintf("exchange = ccxt.%s(%s)", class, object(ccxt)),
		"ccxtJavaScript": fmt.Sprintf("const exchange = new ccxt.%s(%s);", class, object(ccxt)),
		"freqtrade":      `"exchange": ` + object(freqtrade),
	}
}

// fixEngineLines returns the settings for a FIX engine.
func fixEngineLines(lease map[string]string) map[string]string {
	lines := []string{"SocketConnectHost=127.0.0.1", "SocketConnectPort=9001", "SocketUseSSL=N", "in the Logon, use these in place of the real values:"}
	for _, name := range slices.Sorted(maps.Keys(lease)) {
		lines = append(lines, "  "+name+": "+lease[name])
	}
	return map[string]string{"client": strings.Join(append(lines, "docs/guides/websockets.md#fix has the rest"), "\n")}
}

// showRemoteSetup prints the result for a bot whose key is on another machine. Only the bot itself can create its lease.
func showRemoteSetup(sess *session.Session, result botSetup, dir string, file settings.BotFile) error {
	result.describe(dir, file)
	result.Next = []string{
		fmt.Sprintf("copy the files in %s to the directory with the key on the bot's machine; they contain no secret", dir),
		"run there: warder bot connect DIRECTORY",
	}
	return showSetup(sess, result)
}

// isOrdinary reports whether the bot can trade with the settings for ccxt, and the result has nothing else that its owner must read.
func (s *botSetup) isOrdinary() bool {
	remarks := slices.Concat(s.Problems, s.Halts, s.Adopted, s.AdoptedOrders, s.OtherOrders)
	return len(remarks) == 0 && s.ExperimentalNote == "" && s.Libraries["ccxtPython"] != ""
}

// heading names the bot, and says so if no limit holds it to its budget.
func (s *botSetup) heading() string {
	if s.limit != nil && turnoverLimit(s.limit) == "" {
		return s.Bot + "; the account is the budget"
	}
	return s.Bot
}

// showTrialSetup prints the main lines of [showSetup].
func showTrialSetup(sess *session.Session, result botSetup) error {
	return sess.Show(result, func(t *output.Table) {
		t.Row("bot", result.heading())
		t.RowIfSet("can lose if stolen", result.worstCase.GetSummary())
		t.Row("may trade", tradedText(result.limit))
		t.Row("limit", limitSummary(result.limit))
		t.RowIfSet("leverage", leverageText(result.limit))
		t.Row("next", "run the bot with warder agent run; for other libraries than ccxt: warder bot connect "+
			shellWord(filepath.Dir(result.Context)))
		t.AppendText(output.Escape(result.Libraries["ccxtPython"] + "\n"))
	})
}

func showSetup(sess *session.Session, result botSetup) error {
	return sess.Show(result, func(t *output.Table) {
		t.Row("bot", result.heading())
		addWorstCaseRows(t, result.worstCase)
		t.Row("exchange", fmt.Sprintf("%s (%s)", result.Exchange, result.Environment))
		t.RowIfSet("experimental", result.ExperimentalNote)
		t.RowIfSet("accounts", result.Accounts)
		if result.limit != nil {
			verdict := "works"
			if len(result.Problems) > 0 {
				verdict = "is accepted"
			}
			t.Row("key", map[string]string{
				"cannot-withdraw": verdict + ", and cannot withdraw", "may-withdraw": verdict + ", and MAY WITHDRAW", "rights-unknown": verdict, "not-supported": "not checked",
			}[result.Key])
			t.Rows("NOT READY", result.Problems)
			t.Rows("account", result.Account)
			t.RowIfSet("adopted", strings.Join(result.Adopted, ", "))
			t.Rows("the bot's orders", firstOrders(result.AdoptedOrders))
			t.Rows("other orders", firstOrders(result.OtherOrders))
			t.Row("may trade", tradedText(result.limit))
			for i, halt := range result.Halts {
				t.Row("but is halted", halt+"; end it with: "+result.resumes[i])
			}
			t.Row("limit", limitSummary(result.limit))
			t.RowIfSet("leverage", leverageText(result.limit))
			t.Row("further risks", "warder bot show "+result.Bot)
		}
		if lease := result.Lease; lease != nil {
			t.Row("lease", lease.ID)
			t.RowIfSet("agent", result.Agent)
		}
		t.Rows("next", result.Next)
		t.AppendText(result.mcpText())
		libraries := result.hints.GetLines()
		if len(libraries) == 0 {
			libraries = []*warderv1.ClientLines{
				{Name: "ccxtPython", Title: "ccxt, Python"}, {Name: "ccxtJavaScript", Title: "ccxt, JavaScript"},
				{Name: "freqtrade", Title: "freqtrade, config.json"}, {Name: "client", Title: "any client"},
			}
		}
		for _, library := range libraries {
			if text := result.Libraries[library.GetName()]; text != "" {
				t.AppendText(output.Escape(fmt.Sprintf("\n%s:\n%s\n", library.GetTitle(), text))) // a stored profile can choose the text
			}
		}
	})
}

// tradedText describes the symbols and markets that a limit allows.
func tradedText(l *warderv1.TradingLimit) string {
	return fmt.Sprintf("%s (%s)", cmp.Or(strings.Join(l.GetSymbols(), ", "), "all symbols"), cmp.Or(strings.Join(l.GetMarkets(), ", "), "all markets"))
}

// limitSummary lists the main bounds of a limit.
func limitSummary(l *warderv1.TradingLimit) string {
	var parts []string
	if l.GetObserve() {
		parts = append(parts, notEnforced)
	}
	for _, part := range [][2]string{
		{"position", l.GetMaxPosition()}, {"one order", l.GetMaxOrderValue()}, {"turnover in a day", dailyTurnover(l).GetLimit()}, {"loss in a day", l.GetMaxDailyLoss()},
		{"drawdown", l.GetMaxDrawdown()}, {"without approval in an hour", l.GetApproveAbove()},
	} {
		if part[1] != "" {
			parts = append(parts, part[0]+" "+moneyText(part[1], l))
		}
	}
	if l.GetMaxEquity() != "" {
		parts = append(parts, "equity "+l.GetMaxEquity()+" dollars")
	}
	for _, rate := range l.GetRates() {
		if rate.GetKind() == warderv1.TradingRateKind_TRADING_RATE_KIND_ORDERS_PER_DAY {
			parts = append(parts, "orders per day "+rate.GetLimit())
		}
	}
	if l.GetCloseOnLoss() {
		parts = append(parts, "closes at a loss limit")
	}
	return strings.Join(parts, ", ")
}

// leverageText explains the bound on leverage, which stops the entries of some bots that set more. It returns "" for a bot on spot.
func leverageText(l *warderv1.TradingLimit) string {
	if l.GetMaxLeverage() == "" || slices.Equal(l.GetMarkets(), []string{"spot"}) {
		return ""
	}
	raise := remedy.SetLimit(output.FullName(l.GetNamespace(), l.GetName()), output.Principal(l.GetIdentity()), "--max-leverage", "NUMBER")
	return fmt.Sprintf("at most %s; a request for more is refused, unless you run: %s", l.GetMaxLeverage(), raise)
}

const notEnforced = "NOT ENFORCED"

func moneyText(amount string, l *warderv1.TradingLimit) string {
	return strings.TrimSpace(amount + " " + l.GetCurrency())
}

// dailyTurnover returns a limit's value per day, or nil.
func dailyTurnover(l *warderv1.TradingLimit) *warderv1.TradingRate {
	return slicesx.First(l.GetRates(), func(rate *warderv1.TradingRate) bool {
		return rate.GetKind() == warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_DAY
	})
}
