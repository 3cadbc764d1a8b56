package bots_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

// writeContext writes the context file of an operator, and returns its path.
func writeContext(t *testing.T, n *testnode.Node, certificate *tls.Certificate, namespace string) string {
	t.Helper()
	var chain []byte
	for _, der := range certificate.Certificate {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	key, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	must(t, err)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"ca.pem": n.Authority, "certificate.pem": string(chain), "key.pem": string(testnode.PEMKey(key)),
		"context.yaml": fmt.Sprintf("{endpoints: [%q], trust_domain: %s, ca: ca.pem, certificate: certificate.pem, key: key.pem, namespace: %s}",
			"https://"+n.Config.API.Advertise, testnode.TrustDomain, namespace),
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return filepath.Join(dir, "context.yaml")
}

// user runs commands as the operator. It has a key for an exchange in its environment variables.
type user struct {
	*fixture
	t   *testing.T
	dir string
	env map[string]string
}

func (f *fixture) newUser(t *testing.T, key stubexchange.Key) *user {
	return &user{f, t, t.TempDir(), map[string]string{"WARDER_CONTEXT": f.contextFile, "api_key": key.ID, "secret": key.Secret, "passphrase": key.Passphrase}}
}

// newUserAt returns a user with a new key for an exchange.
func (f *fixture) newUserAt(t *testing.T, exchange string) *user {
	key, err := stubexchange.NewKey()
	must(t, err)
	f.stubs[exchange].ReplaceKey(key)
	return f.newUser(t, key)
}

// try runs a command. DIR stands for the user's directory.
func (u *user) try(command string) (stdout, stderr string, code int) {
	var out, problems bytes.Buffer
	code = cli.Run(u.t.Context(), cli.Env{
		Args: u.arguments(command), Stdin: strings.NewReader(""), Stdout: &out, Stderr: &problems,
		Getenv: func(name string) string { return u.env[name] }, Network: memnet.Of(u.t),
		Server: func(context.Context, []string) int { return 1 }, // upgrade check only asks whether there is one
	})
	return out.String(), problems.String(), code
}

// expect checks that a command succeeds or fails, and prints all of the texts. A text that begins with ! must be absent.
func (u *user) expect(succeeds bool, command string, texts ...string) (stdout string) {
	u.t.Helper()
	stdout, stderr, code := u.try(command)
	if (code == 0) != succeeds {
		u.t.Fatalf("%s: exit code %d\n%s%s", command, code, stdout, stderr)
	}
	for _, text := range append(texts, "!"+u.env["secret"]) {
		if text, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(stdout+stderr, text) == isUnwanted {
			u.t.Errorf("%s: contains %q is %v:\n%s%s", command, text, isUnwanted, stdout, stderr)
		}
	}
	return stdout
}

func (u *user) run(command string, texts ...string) string {
	u.t.Helper()
	return u.expect(true, command, texts...)
}

func (u *user) refuse(command string, texts ...string) {
	u.t.Helper()
	u.expect(false, command, texts...)
}

// arguments replaces DIR by the user's folder. It takes only the whole word, because a random ID can contain these letters.
func (u *user) arguments(command string) []string {
	return append(strings.Fields(regexp.MustCompile(`\bDIR\b`).ReplaceAllLiteralString(command, u.dir)), "--timeout=2m")
}

func (u *user) write(name, text string) {
	must(u.t, os.WriteFile(filepath.Join(u.dir, name), []byte(text), 0o600))
}

func (u *user) copyFiles(from, to string, names ...string) {
	must(u.t, os.MkdirAll(filepath.Join(u.dir, to), 0o700))
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(u.dir, from, name))
		must(u.t, err)
		u.write(filepath.Join(to, name), string(text))
	}
}

// addedBot is the output of "warder bot add".
type addedBot struct {
	Context   string
	Lease     struct{ Fields map[string]string }
	Libraries map[string]string
	Problems  []string
	WorstCase struct{ Summary string }
}

func (u *user) add(command string, texts ...string) (added addedBot) {
	u.t.Helper()
	must(u.t, json.Unmarshal([]byte(u.run(command+" --format json", texts...)), &added))
	return added
}

// setDefaultEnvironment makes the session's credential what "warder bot add" would have stored, so that the command continues with it.
func (s *session) setDefaultEnvironment() {
	_, err := s.operator.Credentials.SetCredentialEnvironment(s.t.Context(), &warderv1.SetCredentialEnvironmentRequest{
		Namespace: namespace, Name: s.credential, Environment: s.profile.DefaultEnvironment().Name,
	})
	must(s.t, err)
}

// addBot runs "warder bot add" for the session's key, with all of the exchange's symbols and markets.
func (s *session) addBot() addedBot { return s.addBotFor(s.Symbols, s.defaultLimit().GetMarkets()) }

func (s *session) addBotFor(symbols, markets []string) addedBot {
	s.setDefaultEnvironment()
	command := fmt.Sprintf("bot add %s/%s --out DIR --exchange %s --symbols %s --markets %s --budget %d%s",
		namespace, s.credential, s.name, strings.Join(symbols, ","), strings.Join(markets, ","), budget, keyFlags)
	if s.spec.SecretFields["passphrase"] != "" {
		command += " --field passphrase=env:passphrase"
	}
	u := s.newUser(s.t, s.key)
	if s.profile.UsesWallet() {
		u.env["api_key"], u.env["secret"] = s.key.Wallet()
		command = strings.Replace(command, "--field secret=", "--field private_key=", 1)
	}
	return u.add(strings.Replace(command, "--field secret=", "--field "+s.secretField()+"=", 1))
}

const (
	keyFlags  = " --field api_key=env:api_key --field secret=env:secret"
	atBinance = " --exchange binance --symbols BTC/USDT,ETH/USDT --budget 1000" + keyFlags
)

// hasLease reports whether the settings for freqtrade have the lease.
func hasLease(settings map[string]any, lease map[string]string) bool {
	if lease["private_key"] != "" {
		return settings["privateKey"] == lease["private_key"] && settings["walletAddress"] == lease["wallet_address"] && lease["wallet_address"] != ""
	}
	return settings["key"] == lease["api_key"]
}

//suite:slow
func TestBotAddWorksAtEachExchange(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		for _, e := range sample(t, f.exchanges) {
			step(t, e.name, func() {
				s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
				added := s.addBot()
				var freqtrade struct{ Exchange map[string]any }
				must(t, json.Unmarshal([]byte("{"+added.Libraries["freqtrade"]+"}"), &freqtrade))
				if got := freqtrade.Exchange; !hasLease(got, added.Lease.Fields) || (got["_ft_has_params"] != nil) != (e.name == "bitget") {
					t.Errorf("the lines for freqtrade are %v", got)
				}
				atRisk := "dollars (all collateral"
				if limit := s.defaultLimit(); limit.GetNoBorrowing() && len(limit.GetMarkets()) == 1 && limit.GetMarkets()[0] == "spot" {
					atRisk = "1560.5 "
				}
				if e.name == "alpaca" { // a stock broker, where a market order has no price limit
					atRisk = "all free cash"
				}
				f.newUser(t, s.key).run("bot show "+s.credential, "at a position of 1000 ", "at a turnover of 20000 ", "at a loss of 200 ", atRisk, "!cannot be read")
			})
		}
	})
}

//suite:slow
func TestBotCommands(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		f.newUser(t, stubexchange.Key{Secret: "unused"}).run("policy delete bots --yes") // it permits every workload to use every credential

		step(t, "mistakes store nothing", func() {
			u := f.newUserAt(t, "binance")
			const add = "bot add wrong --out DIR/wrong"
			u.refuse(add, "--exchange is missing")
			u.refuse(add+" --exchange binance --symbols BTC/USDT --budget 1", "--field api_key=@FILE --field secret=@FILE")
			u.refuse(add+atBinance+" --exchange binanse", "unknown exchange")
			u.refuse(add+atBinance+" --exchange binanceusdm", "did you mean binance?")
			u.refuse(add+atBinance+" --budget 0", "the budget must be")
			u.refuse(add+atBinance+" --symbols ETH/BTC", "one currency")
			u.refuse(add+atBinance+" --symbols BTX/USDT", "cannot find the symbol BTX/USDT")
			u.refuse(add+atBinance+" --symbols BTC/USDT:USDT --markets spot", "futures are not among the markets")
			u.refuse(add+atBinance+" --environment moon", "production")
			u.refuse(add+atBinance+" --adopt-orders=", "--adopt-orders is empty")
			u.refuse(add+atBinance+" --adopt-orders ,", "--adopt-orders is empty")
			u.refuse(add+atBinance+" --max-daily-loss 50", "warder limit set CREDENTIAL --max-daily-loss")
			u.refuse(add+atBinance+" --moon", "see warder bot add --help")
			u.env["secret"] = "not the secret"
			u.refuse(add+atBinance, "has not accepted the key")
			u.refuse("credential show wrong", "NOT_FOUND")
			u.refuse("identity show workload:wrong", "NOT_FOUND")
		})

		step(t, "nothing is overwritten", func() {
			u := f.newUserAt(t, "binance")
			u.run("identity create workload:taken")
			u.refuse("bot add taken --out DIR/a"+atBinance, "the identity workload:trading/taken exists")
			u.run("credential put other --profile binance --environment production --field api_key=env:api_key --field secret=env:passphrase")
			u.refuse("bot add other --out DIR/a"+atBinance, "exists with another key")
			u.run("bot add first --out DIR/a"+atBinance, "this key may withdraw", "trading/other has the same API key")
			u.run("bot add first --out DIR/a" + atBinance)
			u.refuse("bot add first --out DIR/a"+atBinance+" --budget 5000", "has another limit")
			u.refuse("bot add first --out DIR/b"+atBinance, "exists already")
			u.refuse("bot add third --out DIR/a"+atBinance, "has the files of another bot")
			u.run("bot show first", "trading/other has the same API key")
		})

		step(t, "show follows limits, halts and policies", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot add shown --out DIR/a"+atBinance, "trading/shown\ncan lose if stolen  1560.5 USDT", "drawdown 500 USDT")
			u.run("bot show shown", "1560.5 USDT: the drawdown of 500 USDT", "--max-position AMOUNT", "every 12 s", "!whole account", "!missing")
			u.run("bot show shown", "up to 1000 USDT in total while Warder is in doubt", "up to 200 USDT a day in place of fees", "that you deposit or buy in the hour")
			u.run("limit set shown --sell-in-doubt=false --no-fee-excess")
			u.run("bot show shown", "none of your other coins")
			u.run("limit set shown --dedicated-account", "the bots can now sell all its coins")
			u.run("bot show shown", "in this dedicated account")
			u.refuse("bot add alone --out DIR/c --dedicated-account"+atBinance, "keys of the same account")
			u.run("halt --identity workload:trading/shown --reduce-only --reason news")
			u.run("bot list", "trading/shown", "reduce-only")
			u.run("limit set shown --identity workload:trading/shown --orders-per-second 5")
			u.run("bot list", "!all symbols", "!NONE")
			u.run("limit delete shown --identity workload:trading/shown --yes")
			u.run("limit set shown --max-position none")
			u.run("bot show shown", "(news)", "only the turnover bounds its purchases", "warder limit set trading/shown --max-position AMOUNT")
			u.write("p.cedar", `permit (principal == Workload::"trading/shown", action == Action::"credential.use", resource == Credential::"trading/shown")
			when { context.class == "withdraw" && context.method == "POST" };`)
			u.run("policy put payouts DIR/p.cedar")
			u.run("bot show shown", "let the bot withdraw", "!let the bot transfer")
			u.run("bot add trend --out DIR/b --exchange binance --symbols BTC/USDT:USDT --budget 10"+keyFlags, "(futures)",
				"at most 3; a request for more is refused", "warder limit set trading/trend --max-leverage NUMBER")
			u.run("bot show trend", "dollars (all collateral", "subaccount")
			u = f.newUserAt(t, "binance")
			u.run("bot add alone --out DIR/c --dedicated-account" + atBinance)
			u.run("limit show alone", "dedicated")
		})

		step(t, "a second limit and a revocation are explained", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot add advised --out DIR/a" + atBinance)
			u.run("bot show advised", "because the node can sell", "!1 ×", "!revoked")
			const own = "limit set trading/advised --identity workload:trading/advised"
			u.run(own+" --symbols BTCUSDT --max-order-value 500", "!switched off")
			u.run(own+" --without-quorum none --sell-in-doubt=false", own+" --without-quorum 1h --sell-in-doubt")
			u.run(own+" --without-quorum 1h --sell-in-doubt", "!switched off", "!no effect")
			u.run(own+" --count-fills", "--count-fills has no effect")
			u.run(own+" --without-quorum none", "removed the time without quorum, which was 1h", "switched off")
			u.run(own + " --without-quorum 1h")
			u.run("limit set advised --max-position none")
			u.run("bot show advised", "the node can sell the bot's", "!each of 1")
			u.run("identity revoke workload:trading/advised --yes")
			u.run("bot show advised", "revoked", "warder close trading/advised", "!incomplete", "!bot add")
			u.run("bot show advised --format json", `"state": "incomplete"`, `"revoked": true`)
			u.run("bot remove advised --yes")
		})

		step(t, "add compares a dedicated account with the budget", func() {
			add := func(command, text string) {
				u := f.newUserAt(t, "binance")
				f.stubs["binance"].Account("binance").Deposit("spot", "BTC", 10)
				u.run(command, text)
			}
			const flags, warning = " --exchange binance --symbols BTC/USDT" + keyFlags, "every entry that buys will be refused"
			add("bot add full --out DIR/a --dedicated-account --budget 1000"+flags, warning)
			add("bot add roomy --out DIR/b --dedicated-account --budget 100000000"+flags, "!"+warning)
			add("bot add guest --out DIR/c --budget 1000"+flags, "!"+warning)
		})

		step(t, "add says why a bot could not trade", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot add narrow --out DIR/a --exchange binance --symbols BTC/USDT --budget 1000"+keyFlags, "!is halted")
			const add = "bot add wide --out DIR/b --credential narrow --budget 100 --symbols "
			u.refuse(add+"ETH/USDT", "warder limit set trading/narrow --symbols BTC/USDT,ETH/USDT")
			u.refuse(add+"BTC/USDT:USDT", "the market futures", "warder limit set trading/narrow --markets spot,futures", "!--symbols")
			u.refuse("identity show workload:wide", "NOT_FOUND")
			u.run("limit set trading/narrow --symbols BTC/USDT,ETH/USDT")
			u.run("halt --credential narrow --symbol BTCUSDT.P --reason rumours")
			u.run(add+"ETHUSDT,BTC/USDT", "but is halted", "rumours")
			u.run("bot show wide", "held, ordered or reserved")
			u.run("limit show narrow", "rumours")
			u.run("bot add apart --out DIR/c"+atBinance, "!rumours")
			u.run("limit show apart", "!rumours")
			u.run("resume --credential narrow --symbol BTC/USDT")
		})

		step(t, "a bot's own limit shows only its own coins", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot add large --out DIR/a" + atBinance)
			u.run("bot add small --out DIR/b --credential large --symbols BTC/USDT --budget 100")
			u.run("limit assign large --identity workload:large BTCUSDT=0.01")
			u.run("limit show large", "BTCUSDT spot long")
			u.run("limit show large --identity workload:small", "!BTCUSDT spot long")
			u.run("bot show small", "at a position of 100 USDT, open orders included; 0 long")
			u.run("limit assign large --identity workload:small BTCUSDT=0.001")
			u.run("limit show large --identity workload:small", "BTCUSDT spot long")
		})

		step(t, "leases keep the chosen type of key", func() {
			u := f.newUserAt(t, "binance")
			const add, pem = "bot add keyed --out DIR/a" + atBinance + " --key-type ", `"secret": "-----BEGIN PRIVATE KEY-----\n`
			u.refuse(add+"rsa", "use hmac or ed25519")
			u.refuse("credential show keyed", "NOT_FOUND")
			u.run(add+"ed25519", pem)
			u.run("bot connect DIR/a", pem)
			u.run("bot connect DIR/a --key-type hmac", "!PRIVATE KEY")
		})

		step(t, "a removed bot stays out", func() {
			u := f.newUserAt(t, "binance")
			old := u.add("bot add grid --out DIR/a" + atBinance)
			u.copyFiles("a", "stolen", "key.pem", "certificate.pem", "ca.pem", "context.yaml", "bot.json")
			u.run("bot add second --out DIR/b --credential grid --symbols ETH/USDT --budget 100", "no daily loss limit of its own")
			u.run("bot show grid", "workload:trading/second may use the same credential")
			u.refuse("bot remove * --yes", "not the name of one bot")
			u.refuse("bot remove gri --yes", "there is no bot")
			u.refuse("bot remove grid", "add --yes")
			u.run("bot remove grid --yes", "is kept", "stay at the exchange")
			u.run("bot list", "trading/second", "!\ntrading/grid ")
			u.run("bot add grid --out DIR/a" + atBinance)
			u.refuse("bot connect DIR/stolen")
			u.checkLeaseIsRevoked("a", old.Lease.Fields["api_key"])
			u.run("bot remove second --yes", "is kept")
			u.run("bot remove grid --yes", "is deleted")
			u.refuse("limit show grid", "NOT_FOUND")
			u.run("bot add grid --out DIR/a" + atBinance + " --budget 50")
		})

		step(t, "open coins keep the credential", func() {
			u := f.newUserAt(t, "binance")
			u.add("bot add holder --out DIR/a" + atBinance)
			u.run("limit assign holder --identity workload:trading/holder BTCUSDT=0.01")
			u.run("bot remove holder --yes", "is kept", "are open in BTCUSDT", "warder close --credential trading/holder")
			u.refuse("bot connect DIR/a")
			u.run("limit show holder")
		})

		step(t, "a dead-man switch keeps its credential", func() {
			u := f.newUserAt(t, "binance")
			u.add("bot add timed --out DIR/a" + atBinance)
			u.run("limit set timed --dead-man 60s --markets futures")
			u.refuse("credential delete timed --yes", "takes the key from bots", "workload:trading/timed", "--stop-programs")
			u.refuse("bot remove timed --yes", "warder limit set trading/timed --dead-man none")
			u.run("bot remove timed --yes --keep-credential", "the dead-man switch cancels all open orders")
			u.refuse("credential delete timed", "warder limit set trading/timed --dead-man none", "add --yes")
		})

		step(t, "the key stays on the bot's machine", func() {
			u := f.newUserAt(t, "binance")
			u.write("csr", u.run("bot key DIR/there"))
			const add = "bot add remote --out DIR/here --csr DIR/csr" + atBinance
			u.run(add, "warder bot connect", "!WARDERLEASE")
			if _, err := os.Stat(filepath.Join(u.dir, "here", "key.pem")); err == nil {
				t.Error("the operator's machine has a key")
			}
			u.copyFiles("here", "there", "certificate.pem", "ca.pem", "context.yaml", "bot.json")
			u.run("bot connect DIR/there", "WARDERLEASE", "ccxt.binance(")
			u.run("bot remove remote --yes")
			u.refuse(add, "the key of the removed bot")
			u.write("csr", u.run("bot key DIR/there --replace"))
			u.run(add)
		})

		step(t, "one approval covers the whole bot", func() {
			u := f.newUserAt(t, "binance")
			u.run("identity create operator:system/approver --group admins --out DIR/approver")
			u.write("p.cedar", `@approvals("1") forbid (principal, action in [Action::"credential.write", Action::"limit.write"], resource);
			permit (principal == Operator::"system/approver", action == Action::"approval.approve", resource);`)
			u.run("policy put system/review DIR/p.cedar")
			const add = "bot add slow --out DIR/a" + atBinance
			_, stderr, _ := u.try(add + " --format json")
			var report struct{ Error struct{ Approval string } }
			must(t, json.Unmarshal([]byte(stderr[strings.Index(stderr, "{"):]), &report))
			if parts := u.storedParts("slow"); parts != 0 {
				t.Errorf("%d parts are stored before the approval", parts)
			}
			u.run("approval show "+report.Error.Approval, "AddBot", "csr.key", "max_position")
			u.run("approval approve --yes --context DIR/approver/context.yaml " + report.Error.Approval)
			u.run(add, "WARDERLEASE")
		})
	})
}

// checkLeaseIsRevoked presents a lease with the certificate in a directory.
func (u *user) checkLeaseIsRevoked(dir, lease string) {
	c := u.dialBotIn(u.t, filepath.Join(u.dir, dir))
	_, err := c.Leases.RenewLease(u.t.Context(), &warderv1.RenewLeaseRequest{Lease: lease, Ttl: durationpb.New(patience)})
	if client.Reason(err) != warderv1.Reason_REASON_LEASE_REVOKED {
		u.t.Errorf("the lease of the removed bot got %v", err)
	}
}

//suite:slow
func TestNewLimitLetsExitsPassAndOnlyNoneRemovesABound(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "hyperliquid")
		set := "limit set " + s.credential + " --format json "
		const money = "--symbols BTC/USDC --max-order-value 500 --max-price-deviation 5 --orders-per-minute 60"
		defaults := []string{`"withoutQuorum": "3600s"`, `"sellInDoubt": true`, `"allowSlippage": true`, `"boundMarketEntries": true`}
		u.run(set+money, defaults...)
		u.refuse(set+"--max-order-value=", "empty")
		u.refuse(set+"--orders-per-minute 0", "write none")
		u.run(set+"--sell-in-doubt=false", "!"+defaults[1], defaults[0], `"maxOrderValue": "500"`, `"limit": "60"`)
		u.run(set+"--max-order-value 400", "!"+defaults[1])

		u.run("limit delete " + s.credential + " --yes")
		u.run(set+money+" --without-quorum none", "!"+defaults[0], defaults[1])
		u.run("limit delete " + s.credential + " --yes")
		u.run(set+"--orders-per-minute 60", "!"+defaults[0], "!"+defaults[1], "!"+defaults[3])
	})
}

//suite:slow
func TestCheckFailsIfTheBotCanEnterNowhere(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		u := f.newUserAt(t, "binance")
		u.run("bot add grid --out DIR/a --exchange binance --symbols BTC/USDT --budget 1000" + keyFlags)
		for _, c := range []struct{ change, text, undo string }{
			{"halt --symbol BTC/USDT --reason news", "BTC/USDT is halted", "resume --symbol BTC/USDT"},
			{"limit set grid --price-range BTC/USDT=1-2", "widen the range", "limit set grid --price-range none"},
			{"limit set grid --max-order-quantity BTC/USDT=0.0000001", "has the quantity", "limit set grid --max-order-quantity none"},
			{"limit set grid --identity workload:trading/grid --symbols ETH/USDT", "only one of its limits", "limit show grid"},
		} {
			u.run("bot check grid", "has passed")
			u.run(c.change)
			u.refuse("bot check grid", "!has passed", c.text)
			u.run(c.undo)
		}
	})
}
