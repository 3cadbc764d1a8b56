//go:build e2e

package e2e_test

import (
	"bufio"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/runbook"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testcluster"
)

// TestTutorial enters the commands of the tutorial, and of the guides to secrets and policies, in the shell of "make tutorial".
//
//suite:smoke
func TestTutorial(t *testing.T) {
	t.Parallel()
	enter := followPages(t, tutorialPage{"tutorial.md", ""}, tutorialPage{"guides/secrets.md", "web.cedar"})
	enter("ln -s bots.cedar services.cedar")
	followPagesIn(t, enter, tutorialPage{"guides/policies.md", ""}, tutorialPage{"guides/more-policies.md", "bots.cedar"})
}

func TestReadmeSession(t *testing.T) {
	t.Parallel()
	followPages(t, tutorialPage{"../README.md", ""})
}

// onlySecrets turns trading and devices off.
func onlySecrets(t *testing.T, enter func(string) (string, bool)) func(string) (string, bool) {
	for _, product := range []string{"trading", "devices"} {
		if output, ok := enter("warder operator product " + product + " off"); !ok {
			t.Fatal(output)
		}
	}
	return enter
}

func TestSecretsPageWithoutOtherProducts(t *testing.T) {
	t.Parallel()
	followPagesIn(t, onlySecrets(t, startTutorial(t)), tutorialPage{"guides/secrets.md", ""},
		tutorialPage{"guides/rotation.md", ""}, tutorialPage{"guides/rotation-programs.md", "rotator.cedar"})
}

func TestTutorialForSecrets(t *testing.T) {
	t.Parallel()
	shell := exec.Command("bash", "--norc")
	shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), "PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+os.Getenv("PATH"))
	enter := startShell(t, shell)
	// The node takes three ports in a row, so it gets an address of its own.
	enter("warder server --dev --data-dir dev --listen 127.0.83.1:18443 >node.log 2>&1 & node=$!")
	defer enter("kill $node; wait $node")
	if output, ok := enter("until grep -qs Ctrl-C node.log || ! kill -0 $node; do sleep 0.1; done; cat node.log; kill -0 $node"); !ok {
		t.Fatal(output)
	}
	onlySecrets(t, func(command string) (string, bool) { return enter("WARDER_CONTEXT=dev/client/context.yaml " + command) })
	followPagesIn(t, enter, tutorialPage{"first-secret.md", ""})
}

//suite:smoke
func TestPagesAboutDevices(t *testing.T) {
	t.Parallel()
	enter := startTutorial(t)
	enter("ln -s meters.cedar station.cedar")
	var leakedToken string
	followPagesIn(t, func(command string) (string, bool) {
		output, succeeded := enter(command)
		if strings.Contains(command, "--context station/") {
			leakedToken = regexp.MustCompile(`wet1\.\S+`).FindString(output)
		} else if strings.Contains(command, "token -n plant --label batch=7") && leakedToken != "" {
			if refusal, isEnrolled := enter("echo " + leakedToken + " | warder device enrol --enrolment-token - --out thief"); isEnrolled {
				t.Errorf("the leaked token works after %s:\n%s", command, refusal)
			}
		}
		return output, succeeded
	}, tutorialPage{"guides/devices.md", "meters.cedar"}, tutorialPage{"guides/firmware.md", "firmware.cedar"})
	if leakedToken == "" {
		t.Error("the station has printed no token")
	}
}

func TestMutualTLSPage(t *testing.T) {
	t.Parallel()
	followPages(t, tutorialPage{"guides/mtls.md", "broker.cedar"})
	page := readDocument(t, "../../docs/guides/mtls.md")
	commands := strings.Join(codeBlock.FindAllString(page, -1), "")
	for _, cell := range regexp.MustCompile("\\| `(.+?)`").FindAllStringSubmatch(page, -1) {
		if !strings.Contains(commands, cell[1]) {
			t.Errorf("the table of settings has %s, which no command has tried", cell[1])
		}
	}
}

func TestEncryptionPage(t *testing.T) {
	t.Parallel()
	followPagesIn(t, onlySecrets(t, startTutorial(t)), tutorialPage{"guides/encryption.md", "checkout.cedar"})
}

// TestApplyPage has a stub in place of GitHub.
// The node would fetch GitHub's keys, so the test adds those of the stub to the page's command.
func TestApplyPage(t *testing.T) {
	t.Parallel()
	github := stubissuer.New(t)
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"value":%q}`, github.Token(r.FormValue("audience"), stubissuer.GitHubActions("74")))
	}))
	defer tokens.Close()
	enter := startTutorial(t)
	enter("export ACTIONS_ID_TOKEN_REQUEST_URL=" + tokens.URL + " ACTIONS_ID_TOKEN_REQUEST_TOKEN=runner; echo '" + github.JWKS() + "' >keys.json")
	enter(`warder() { [ "$1 $2" != "issuer add" ] || set -- "$@" --keys-file keys.json --url ` + github.URL + `; command warder "$@"; }`)
	followPagesIn(t, enter, tutorialPage{"guides/apply.md", "rotator.cedar"})
}

// TestFreqtradePage has testdata/bin/freqtrade in place of the real program.
func TestFreqtradePage(t *testing.T) {
	t.Parallel()
	enter := followPages(t, tutorialPage{"guides/bots.md#Put Warder in front of freqtrade", ""})
	output, succeeded := enter("warder agent run --context freq/context.yaml -- freqtrade trade --config config.json")
	if _, entry, _ := strings.Cut(output, "the trade is closed"); succeeded || !strings.Contains(entry, "Warder: ") || strings.Contains(entry, "FILLED") {
		t.Errorf("above the enforced limit, the stop and the exit must pass, and no entry:\n%s", output)
	}
}

func TestYourOwnBot(t *testing.T) {
	t.Parallel()
	page := tutorialPage{"guides/bots.md#Your own bot", ""}
	enter := followPages(t, tutorialPage{"tutorial.md#2. Add a bot", ""})
	for _, program := range regexp.MustCompile("(?s)```\\w+\n# (\\S+)\n(.*?)```").FindAllStringSubmatch(page.read(t), -1) {
		enter("cat >" + program[1] + " <<'END'\n" + program[2] + "END")
	}
	followPagesIn(t, enter, page)
	enter("warder halt --reason test")
	if output, _ := enter("warder agent run --context grid/context.yaml -- python3 order.py"); !strings.Contains(output, "refused {") {
		t.Errorf("during a halt, the page's program prints:\n%s", output)
	}
}

func TestNoRealExchangeInTheTutorial(t *testing.T) {
	t.Parallel()
	enter := startTutorial(t)
	added, _ := enter("warder bot add grid --exchange binance --symbols BTC/USDT --budget 1000 --field api_key=@api-key --field secret=@secret")
	const run = "timeout 60 warder agent run --allow-real-keys --context grid/context.yaml -- "
	if output, _ := enter("unset BINANCE_API_KEY; " + run + "bot --once"); !strings.Contains(output, "set BINANCE_API_KEY") {
		t.Errorf("without the export, the bot prints:\n%s", output)
	}
	enter("export BINANCE_API_KEY=wrong BINANCE_SECRET=wrong")
	for _, command := range []string{run + "bot --once", "timeout 60 bot --once"} {
		if output, _ := enter(command); !strings.Contains(output, "<APIError> code=-") {
			t.Errorf("%s got no answer from the simulated exchange:\n%s", command, output)
		}
	}
	printed := regexp.MustCompile(`"proxyUrl": "http://(.*)/"`).FindStringSubmatch(added)
	if output, _ := enter(run + "sh -c 'echo $WARDER_AGENT'"); printed == nil || !strings.Contains(output, printed[1]) { // if the port is in use, a notice names it
		t.Errorf("agent run does not use the address of %q:\n%s", printed, output)
	}
}

// tutorialPage is a page with the file name of its policy. "PAGE#TITLE" selects one section.
type tutorialPage struct{ file, policy string }

// read returns the text of the page. In place of the lines before a selected section, it has empty ones, so that line numbers stay right.
func (p tutorialPage) read(t *testing.T) string {
	t.Helper()
	file, title, isSection := strings.Cut(p.file, "#")
	text := readDocument(t, "../../docs/"+file)
	if !isSection {
		return text
	}
	before, section, found := strings.Cut(text, "\n## "+title+"\n")
	if !found {
		t.Fatalf("docs/%s has no section %q", file, title)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return strings.Repeat("\n", strings.Count(before, "\n")+2) + section
}

// followPages enters the pages' commands in the tutorial's shell, and returns the function that enters further ones.
func followPages(t *testing.T, pages ...tutorialPage) func(command string) (output string, succeeded bool) {
	enter := startTutorial(t)
	followPagesIn(t, enter, pages...)
	return enter
}

// followPagesIn enters the pages' commands in a shell. It replaces the IDs that a page shows by the real ones.
func followPagesIn(t *testing.T, enter func(command string) (output string, succeeded bool), pages ...tutorialPage) {
	realIDs := map[string]string{}
	freqtrade := regexp.MustCompile(`(?s)"exchange": \{.*\n\}`)
	lease := regexp.MustCompile(`"apiKey": "(\w+)",\s+"secret": "(\S+)",`)
	for _, page := range pages {
		// The test itself takes the steps in the sh blocks: it starts the shell, and copies the lease.
		sections, err := runbook.Parse(strings.ReplaceAll(page.read(t), "```sh", "```text"))
		if err != nil {
			t.Fatal(err)
		}
		for _, section := range sections {
			for _, policy := range section.Files["cedar"] {
				enter("cat >" + page.policy + " <<'END'\n" + policy + "END")
			}
			for _, command := range section.Commands {
				for shown, id := range realIDs {
					command.Text = strings.ReplaceAll(command.Text, shown, id)
				}
				output, succeeded := enter(command.Text)
				ids, matches := command.Match(output)
				maps.Copy(realIDs, ids)
				if !matches || !succeeded && len(command.Output) == 0 {
					t.Errorf("docs/%s:%d: %s\n%s\nwant: %q", page.file, command.Line, command.Text, output, command.Output)
				}
				if pair := lease.FindStringSubmatch(output); pair != nil {
					enter("export BINANCE_API_KEY=" + pair[1] + " BINANCE_SECRET=" + pair[2])
				}
				if lines := freqtrade.FindString(output); lines != "" {
					enter("cat >config.json <<'END'\n{" + lines + "}\nEND")
				}
			}
		}
	}
}

// startTutorial runs the script of "make tutorial", and returns a function that enters a command in its shell.
func startTutorial(t *testing.T) func(command string) (output string, succeeded bool) {
	t.Helper()
	script, err := filepath.Abs("../tools/demo/tutorial")
	if err != nil {
		t.Fatal(err)
	}
	programs, err := filepath.Abs("testdata/bin")
	if err != nil {
		t.Fatal(err)
	}
	var ports []string
	for range 4 {
		_, port, _ := strings.Cut(testcluster.FreeAddress(t), ":")
		ports = append(ports, port)
	}
	shell := exec.Command(script)
	shell.Env = append(os.Environ(), "WARDER_TUTORIAL_PORTS="+strings.Join(ports, " "), "MOVING_PRICE=", "PATH="+programs+":"+os.Getenv("PATH"))
	shell.Env = append(shell.Env, "HTTPS_PROXY=http://"+testcluster.FreeAddress(t), "NO_PROXY=", "no_proxy=") // whatever the script does, no real exchange is reached
	return startShell(t, shell)
}

// startShell returns a function that enters a command in a shell.
func startShell(t *testing.T, shell *exec.Cmd) func(command string) (output string, succeeded bool) {
	t.Helper()
	input, err := shell.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	pipe, err := shell.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	shell.Stderr = shell.Stdout
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		input.Close()
		if err := shell.Wait(); err != nil {
			t.Errorf("the tutorial's script: %v", err)
		}
	})
	lines := bufio.NewScanner(pipe)
	enter := func(command string) (string, bool) {
		t.Helper()
		fmt.Fprintf(input, "{ %s\n} </dev/null; printf '\\nexit code %%d\\n' $?\n", command)
		var output strings.Builder
		for lines.Scan() {
			if code, found := strings.CutPrefix(lines.Text(), "exit code "); found {
				return output.String(), code == "0"
			}
			output.WriteString(lines.Text() + "\n")
		}
		t.Fatalf("the shell has ended:\n%s", output.String())
		return "", false
	}
	enter("true") // reads the greeting
	return enter
}
