//go:build e2e && mcp

package e2e_test

import (
	"bufio"
	"bytes"
	"encoding/base32"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/runbook"
	"warder/internal/testkit/testcluster"
)

// TestModelsPage enters the commands of the guide for models. OKX's unmodified MCP server runs from the printed entry, with a script as its model.
//
//suite:mcp
func TestModelsPage(t *testing.T) {
	o := newModelOwner(t)
	text, err := os.ReadFile("../../docs/guides/models.md")
	o.check(err)
	sections, err := runbook.Parse(string(text))
	o.check(err)
	added := o.follow(sections[2])
	o.follow(sections[3])

	entry := entryIn(t, added)
	server := o.startServer(entry)
	order := func(side, size string) map[string]any {
		return map[string]any{"instId": "BTC-USDT", "tdMode": "cash", "side": side, "ordType": "limit", "px": "50000", "sz": size}
	}
	server.succeeds("market_get_ticker", map[string]any{"instId": "BTC-USDT"}, "50000")
	server.succeeds("account_get_balance", nil, "USDT")
	server.succeeds("spot_place_order", order("buy", "0.002"), "ordId")
	server.fails("spot_place_order", order("buy", "0.002"), "the same entry")
	server.fails("spot_place_order", order("buy", "1"), "one order may have a value of at most 1100")
	server.fails("account_transfer", map[string]any{"ccy": "USDT", "amt": "5", "from": "18", "to": "6"}, "may read, trade and cancel, but not transfer")
	refusal := server.fails("spot_place_order", order("buy", "0.01"), "a person must approve")
	shown := runbook.Command{Output: []string{strings.Join(strings.Fields(sections[4].Files["text"][0]), " ")}}
	if _, matches := shown.Match(regexp.MustCompile(`Warder: [^"]*`).FindString(refusal)); !matches {
		t.Errorf("the page shows another refusal than: %s", refusal)
	}
	if output, succeeded := o.enter("warder approval approve --yes " + hashIn(refusal)); succeeded || !strings.Contains(output, "second factor") {
		t.Errorf("the model's shell has approved its own entry:\n%s", output)
	}
	o.agent = server.agent
	o.follow(sections[4])
	server.succeeds("spot_place_order", order("buy", "0.01"), "ordId")
	server.succeeds("spot_place_order", order("sell", "0.0119"), "ordId")
	server.stop()
	o.wantExecuted("buy 0.002", "buy 0.01", "sell 0.0119")

	at := slices.Index(entry.Args, "--")
	entry.Args = slices.Insert(entry.Args, at, "--env=OKX_API_BASE_URL={agent}/x/www.okx.com") // the page's line for an older Node
	o.startServer(entry).succeeds("account_get_balance", nil, "USDT")

	for _, c := range []struct {
		command string
		passes  bool
	}{ // what the page says of the model's shell
		{"credential show trading/model --reveal", false}, {"limit set trading/model --approve-above none", false}, {"orders search", true},
		{"limit set trading/model --approve-above 50", true}, {"halt trading/model --reduce-only --reason test", true}, {"close trading/model --yes", true},
	} {
		if output, succeeded := o.enter("warder " + c.command); succeeded != c.passes || !c.passes && !strings.Contains(output, "second factor") {
			t.Errorf("%s:\n%s", c.command, output)
		}
	}
}

// TestMCPServerOfCCXT runs a second unmodified server, which takes the lease from its model.
//
//suite:mcp
func TestMCPServerOfCCXT(t *testing.T) {
	o := newModelOwner(t)
	o.enter("warder bot add trading/model --mcp --exchange binance --symbols BTC/USDT --budget 1000 --approve-above 200 --field api_key=@api-key --field secret=@secret")
	connected, _ := o.enter("warder bot connect model")
	entry, lease := entryIn(t, connected), regexp.MustCompile(`api_key: (\S+)\s+secret: (\S+)`).FindStringSubmatch(connected)
	entry.Args = append(entry.Args[:slices.Index(entry.Args, "--")],
		"--env=USE_PROXY=true", "--env=PROXY_URL={agent}/", "--", "npx", "-y", "@mcpfun/mcp-server-ccxt@1.2.1")
	server := o.startServer(entry)
	account := map[string]any{"exchange": "binance", "apiKey": lease[1], "secret": lease[2]}
	order := func(side string, amount float64) map[string]any {
		return map[string]any{"exchange": "binance", "apiKey": lease[1], "secret": lease[2], "symbol": "BTC/USDT", "side": side, "amount": amount}
	}
	server.succeeds("account-balance", account, "USDT")
	server.succeeds("place-market-order", order("buy", 0.002), "FILLED")
	server.fails("place-market-order", order("buy", 0.002), "the same entry")
	refusal := server.fails("place-market-order", order("buy", 0.01), "a person must approve")
	if output, succeeded := o.enter("warder approval approve --yes " + hashIn(refusal)); !succeeded {
		t.Fatal(output)
	}
	server.succeeds("place-market-order", order("buy", 0.01), "FILLED")
	server.succeeds("place-market-order", order("sell", 0.0119), "FILLED")
	server.stop()
	o.wantExecuted("buy 0.002", "buy 0.01", "sell 0.0119")
}

func hashIn(refusal string) string {
	return regexp.MustCompile(`[0-9a-f]{32}`).FindString(refusal)
}

// modelOwner is a person in the tutorial's shell, who has an authenticator app.
type modelOwner struct {
	t     *testing.T
	enter func(command string) (output string, succeeded bool)
	env   []string // of the shell
	dir   string
	agent string            // its address, once a server runs
	ids   map[string]string // the real IDs for those on the page

	password  string
	appSecret []byte
	lastCode  time.Time
}

func newModelOwner(t *testing.T) *modelOwner {
	o := &modelOwner{t: t, enter: startTutorial(t), ids: map[string]string{}}
	variables, _ := o.enter("env")
	o.env = regexp.MustCompile(`(?m)^(PATH|HTTPS_PROXY|NO_PROXY|SSL_CERT_FILE|XDG_STATE_HOME|WARDER_CONTEXT)=.*$`).FindAllString(variables, -1)
	dir, _ := o.enter("pwd")
	o.dir = strings.TrimSpace(dir)
	return o
}

func (o *modelOwner) check(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

// follow enters the commands of a section, and returns the last output. The tutorial's node runs as the test's user.
func (o *modelOwner) follow(section *runbook.Section) (output string) {
	for _, command := range section.Commands {
		line := strings.NewReplacer("sudo ", "", "/var/lib/warder", "node", "~/.config/warder", "operator", "127.0.0.1:18555", o.agent).Replace(command.Text)
		for shown, real := range o.ids {
			line = strings.ReplaceAll(line, shown, real)
		}
		var succeeded bool
		if regexp.MustCompile(`^warder (policy protect|approval approve)`).MatchString(line) {
			output, succeeded = o.atTerminal(line)
		} else {
			output, succeeded = o.enter(line)
		}
		ids, matches := command.Match(output)
		if !matches || succeeded == strings.Contains(line, "limit set") {
			o.t.Fatalf("models.md:%d: %s\n%s\nwant: %q", command.Line, line, output, command.Output)
		}
		maps.Copy(o.ids, ids)
	}
	return output
}

var endsWithQuestion = regexp.MustCompile(`.*(: |\] |to continue:\n)$`)

// atTerminal runs a command, and answers its questions.
func (o *modelOwner) atTerminal(line string) (output string, succeeded bool) {
	keyboard, terminal := testcluster.OpenTerminal(o.t)
	defer keyboard.Close()
	command := exec.CommandContext(o.t.Context(), "bash", "-c", "timeout --foreground 90 "+line)
	command.Dir, command.Env, command.Stdin, command.Stdout, command.Stderr = o.dir, o.env, terminal, terminal, terminal
	o.check(command.Start())
	o.check(terminal.Close())
	buffer := make([]byte, 64<<10)
	for answered := 0; ; {
		n, err := keyboard.Read(buffer)
		if err != nil { // the command has ended
			break
		}
		output += strings.ReplaceAll(string(buffer[:n]), "\r", "")
		if question := endsWithQuestion.FindString(output[answered:]); question != "" {
			answered = len(output)
			fmt.Fprintln(keyboard, o.answer(strings.ToLower(question), output))
		}
	}
	if password := regexp.MustCompile(`Your password for the app's codes: (\S+)`).FindStringSubmatch(output); password != nil {
		o.password = password[1]
	}
	return output, command.Wait() == nil
}

func (o *modelOwner) answer(question, screen string) string {
	switch {
	case strings.Contains(question, "password"):
		return o.password
	case !strings.Contains(question, "code"):
		return "yes"
	}
	if key := regexp.MustCompile(`Set-up key for the app: (\w+)`).FindStringSubmatch(screen); key != nil {
		var err error
		o.appSecret, err = base32.StdEncoding.DecodeString(key[1])
		o.check(err)
	}
	const step = 30 * time.Second // each code works once, and a node accepts the next one too
	o.lastCode = slices.MaxFunc([]time.Time{time.Now(), o.lastCode.Add(step)}, time.Time.Compare).Truncate(step)
	time.Sleep(time.Until(o.lastCode.Add(-step)))
	return factortest.Code(o.appSecret, o.lastCode)
}

// wantExecuted compares the orders in the simulated exchange's log.
func (o *modelOwner) wantExecuted(want ...string) {
	log, err := os.ReadFile(filepath.Join(o.dir, "stubexchange.log"))
	o.check(err)
	var got []string
	for line := range bytes.Lines(log) {
		var order struct{ Side, Quantity string }
		if json.Unmarshal(line, &order) == nil {
			got = append(got, strings.ToLower(order.Side)+" "+order.Quantity)
		}
	}
	if !slices.Equal(got, want) {
		o.t.Errorf("the exchange has executed %q, want %q:\n%s", got, want, log)
	}
}

// mcpEntry is an entry of "mcpServers".
type mcpEntry struct {
	Command string
	Args    []string
}

func entryIn(t *testing.T, output string) mcpEntry {
	var config struct{ MCPServers map[string]mcpEntry }
	if err := json.Unmarshal([]byte("{"+regexp.MustCompile(`(?s)"mcpServers": \{.*\n\}`).FindString(output)+"}"), &config); err != nil || len(config.MCPServers) != 1 {
		t.Fatalf("%v in:\n%s", err, output)
	}
	return config.MCPServers["model"]
}

// mcpClient speaks the Model Context Protocol over a server's standard streams.
type mcpClient struct {
	t      *testing.T
	input  io.Writer
	output *bufio.Reader
	lastID int
	agent  string // its address
	stop   func()
}

// startServer starts an entry as a model's client does. npx finds the package in clients/mcp. The agent's own proxy is the simulated
// exchange, which leads to no other host.
func (o *modelOwner) startServer(entry mcpEntry) *mcpClient {
	home := o.t.TempDir()
	o.check(os.Mkdir(filepath.Join(home, ".okx"), 0o700))
	checked := fmt.Sprintf(`{"@okx_ai/okx-trade-mcp": {"latestVersion": "1.2.9", "checkedAt": %d}}`, time.Now().UnixMilli())
	o.check(os.WriteFile(filepath.Join(home, ".okx", "update-check.json"), []byte(checked), 0o600)) // so that the server looks for no update
	address := testcluster.FreeAddress(o.t)
	command := exec.Command(entry.Command, slices.Insert(slices.Clone(entry.Args), 2, "--listen", address)...)
	command.Dir, command.Env = "clients/mcp", slices.Concat(o.env, []string{"HOME=" + home, "npm_config_offline=true", "npm_config_update_notifier=false"})
	var log bytes.Buffer
	command.Stderr = &log
	input, err := command.StdinPipe()
	o.check(err)
	output, err := command.StdoutPipe()
	o.check(err)
	o.check(command.Start())
	c := &mcpClient{t: o.t, input: input, output: bufio.NewReader(output), agent: address}
	c.stop = sync.OnceFunc(func() {
		input.Close()
		signal := time.AfterFunc(5*time.Second, func() { command.Process.Signal(syscall.SIGTERM) })
		defer signal.Stop()
		if command.Wait(); o.t.Failed() {
			o.t.Logf("the server's log:\n%s", &log)
		}
	})
	o.t.Cleanup(c.stop)
	c.request("initialize", map[string]any{"protocolVersion": "2025-06-18", "capabilities": struct{}{}, "clientInfo": map[string]any{"name": "script", "version": "1"}})
	fmt.Fprintln(input, `{"jsonrpc": "2.0", "method": "notifications/initialized"}`)
	return c
}

// request returns the result of a call. Each line of the output must be a message: the agent must write nothing there.
func (c *mcpClient) request(method string, params any) json.RawMessage {
	c.t.Helper()
	c.lastID++
	if err := json.NewEncoder(c.input).Encode(map[string]any{"jsonrpc": "2.0", "id": c.lastID, "method": method, "params": params}); err != nil {
		c.t.Fatal(err)
	}
	for {
		var message struct {
			ID     int
			Result json.RawMessage
		}
		line, _ := c.output.ReadBytes('\n')
		if err := json.Unmarshal(line, &message); err != nil || message.ID == c.lastID && message.Result == nil {
			c.t.Fatalf("%s: the server has written %q", method, line)
		}
		if message.ID == c.lastID {
			return message.Result
		}
	}
}

func (c *mcpClient) call(tool string, arguments map[string]any, wantsError bool, want string) (text string) {
	c.t.Helper()
	var result struct {
		IsError bool
		Content []struct{ Text string }
	}
	if arguments == nil {
		arguments = map[string]any{}
	}
	raw := c.request("tools/call", map[string]any{"name": tool, "arguments": arguments})
	if json.Unmarshal(raw, &result) != nil || len(result.Content) == 0 || result.IsError != wantsError || !strings.Contains(result.Content[0].Text, want) {
		c.t.Fatalf("%s: want %q, got %s", tool, want, raw)
	}
	if text = result.Content[0].Text; regexp.MustCompile(`warder [a-z]+ [a-z]`).MatchString(text) {
		c.t.Errorf("%s: the model is told a command: %s", tool, text)
	}
	return text
}

func (c *mcpClient) succeeds(tool string, arguments map[string]any, want string) {
	c.t.Helper()
	c.call(tool, arguments, false, want)
}

func (c *mcpClient) fails(tool string, arguments map[string]any, want string) string {
	c.t.Helper()
	return c.call(tool, arguments, true, want)
}
