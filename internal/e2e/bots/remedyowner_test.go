package bots_test

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
)

// followedCommands are the suggested commands that tests have run. It is safe for concurrent use.
type followedCommands struct {
	mu    sync.Mutex
	lines []string
}

func (f *followedCommands) add(line string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lines = append(f.lines, line)
}

// adviceTaker is an operator who types what Warder suggests into a terminal.
type adviceTaker struct {
	t        *testing.T
	followed *followedCommands
	// execute runs a command, and answers the questions of a dialogue. See [screen].
	execute func(args, dialogue []string) (output string, code int)
}

var shellWords = regexp.MustCompile(`'[^']*'|\S+`)

func (a adviceTaker) try(line string, dialogue ...string) (output string, code int) {
	args := shellWords.FindAllString(strings.TrimPrefix(line, "warder "), -1)
	for i := range args {
		args[i] = strings.Trim(args[i], "'")
	}
	return a.execute(args, dialogue)
}

// types runs a command that must succeed, and returns its output.
func (a adviceTaker) types(line string, dialogue ...string) string {
	a.t.Helper()
	output, code := a.try(line, dialogue...)
	if code != 0 {
		a.t.Fatalf("%s: exit code %d\n%s", line, code, output)
	}
	return output
}

// isSuggestedBy checks that a text has exactly this command: nothing but the end of a quotation, a clause or a line follows it.
func (a adviceTaker) isSuggestedBy(text, command string) {
	a.t.Helper()
	if !regexp.MustCompile(regexp.QuoteMeta(command) + "([\"`;,\n]|$)").MatchString(text) {
		a.t.Fatalf("%q is not suggested by:\n%s", command, text)
	}
	a.followed.add(command)
}

// follow runs a command as a text suggests it.
func (a adviceTaker) follow(text, command string, dialogue ...string) string {
	a.t.Helper()
	a.isSuggestedBy(text, command)
	return a.types(command, dialogue...)
}

// fillIn is like follow, for a command with a placeholder. The command must fail as long as it has that.
func (a adviceTaker) fillIn(text, command, placeholder, value string) string {
	a.t.Helper()
	a.isSuggestedBy(text, command)
	if output, code := a.try(command); code == 0 {
		a.t.Fatalf("%s works with its placeholder:\n%s", command, output)
	}
	return a.types(strings.Replace(command, placeholder, value, 1))
}

func (a adviceTaker) expect(text string, wanted ...string) {
	a.t.Helper()
	for _, want := range wanted {
		if want, isUnwanted := strings.CutPrefix(want, "!"); strings.Contains(text, want) == isUnwanted {
			a.t.Fatalf("contains %q is %v:\n%s", want, isUnwanted, text)
		}
	}
}

// typeAtTerminal returns [adviceTaker.execute] for a context file.
func typeAtTerminal(t *testing.T, contextFile string) func(args, dialogue []string) (string, int) {
	return func(args, dialogue []string) (string, int) {
		keyboard, terminal := testcluster.OpenTerminal(t)
		defer keyboard.Close()
		defer terminal.Close()
		unexpected := []string{"Type yes", "no"}
		s := &screen{dialogue: slices.Concat(dialogue, unexpected), keyboard: keyboard}
		code := cli.Run(t.Context(), cli.Env{Args: args, Stdin: terminal, Stdout: s, Stderr: s, Getenv: func(name string) string {
			return map[string]string{"WARDER_CONTEXT": contextFile}[name]
		}})
		if len(s.dialogue) != len(unexpected) {
			t.Errorf("%q has not asked exactly %q:\n%s", args, dialogue, s)
		}
		return s.String(), code
	}
}

// commandBridge lets commands reach a node in virtual time. They run outside it, because they use sockets. Meanwhile the test's goroutine
// serves their requests, and virtual time passes only while it does.
type commandBridge struct {
	commands chan [2][]string // arguments and a dialogue
	requests chan bridgedRequest
	results  chan bridgedResult
}

type bridgedRequest struct {
	path   string
	header http.Header
	body   []byte
	answer chan *http.Response
}

type bridgedResult struct {
	output string
	code   int
}

// newCommandBridge must be called outside virtual time.
func newCommandBridge(t *testing.T) *commandBridge {
	b := &commandBridge{make(chan [2][]string), make(chan bridgedRequest), make(chan bridgedResult)}
	dir, err := os.MkdirTemp("", "bridge") // t.TempDir can be too long for a socket
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the node refuses a part
		request := bridgedRequest{r.URL.Path, r.Header, body, make(chan *http.Response)}
		b.requests <- request
		response := <-request.answer
		defer response.Body.Close()
		for name, values := range response.Header {
			w.Header()[name] = values
		}
		w.WriteHeader(response.StatusCode)
		_, _ = io.Copy(w, response.Body)
	}))
	must(t, server.Listener.Close())
	server.Listener, err = net.Listen("unix", filepath.Join(dir, "node"))
	must(t, err)
	server.Start()
	t.Cleanup(server.Close)

	anyCA, err := stubexchange.New(stubexchange.Key{}) // a context needs one, although a socket has no TLS
	must(t, err)
	contextFile := filepath.Join(dir, "context.yaml")
	must(t, os.WriteFile(filepath.Join(dir, "ca.pem"), anyCA.CA(), 0o600))
	must(t, os.WriteFile(contextFile, []byte(`{endpoints: ["unix://`+dir+`/node"], ca: ca.pem, namespace: elsewhere}`), 0o600))
	var running sync.WaitGroup
	running.Go(func() {
		for command := range b.commands {
			output, code := typeAtTerminal(t, contextFile)(command[0], command[1])
			b.results <- bridgedResult{output, code}
		}
	})
	t.Cleanup(func() { close(b.commands); running.Wait() })
	return b
}

// to returns [adviceTaker.execute] for the owner of a bot.
func (b *commandBridge) to(w *twin) func(args, dialogue []string) (string, int) {
	return func(args, dialogue []string) (string, int) {
		b.commands <- [2][]string{args, dialogue}
		for {
			select {
			case result := <-b.results:
				return result.output, result.code
			case r := <-b.requests:
				time.Sleep(100 * time.Millisecond) // an operator's requests have a rate limit
				request := httptest.NewRequestWithContext(w.t.Context(), http.MethodPost, virtualURL+r.path, bytes.NewReader(r.body))
				request.Header = r.header
				response, _ := w.ownersClient().Do(request) // it never fails, and the bridge's server closes the body
				r.answer <- response
			}
		}
	}
}
