package bots_test

import (
	"context"
	"encoding/base32"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/cli"
	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testcluster"
)

// typist reads a terminal outside virtual time, which would stand still meanwhile.
type typist struct {
	tasks chan func()
	ended chan struct{}
}

// newTypist must be called outside virtual time.
func newTypist(t *testing.T) typist {
	p := typist{make(chan func()), make(chan struct{}, 1)}
	go func() {
		for task := range p.tasks {
			task()
			p.ended <- struct{}{}
		}
	}()
	t.Cleanup(func() { close(p.tasks) })
	return p
}

// converse runs a command whose input and output are one terminal, as the question for a second factor needs. answer gets the output so
// far whenever it ends with a question. converse returns all output.
func (u *user) converse(person typist, command string, answer func(shown string) string) (output string, code int) {
	u.t.Helper()
	keyboard, terminal := testcluster.OpenTerminal(u.t)
	defer keyboard.Close()
	ctx, interrupt := context.WithTimeout(u.t.Context(), patience/2)
	defer interrupt()
	question := regexp.MustCompile(`(Password: |from the app: |\[y/N\] |to continue:\r\n)$`)
	person.tasks <- func() {
		for next := []byte{0}; ; {
			if _, err := keyboard.Read(next); err != nil {
				return
			}
			if output += string(next); question.MatchString(output[max(0, len(output)-20):]) {
				_, _ = keyboard.WriteString(answer(output) + "\n")
			}
		}
	}
	code = cli.Run(ctx, cli.Env{
		Args: u.arguments(command), Stdin: terminal, Stdout: terminal, Stderr: terminal,
		Getenv: func(name string) string { return u.env[name] }, Network: memnet.Of(u.t),
	})
	must(u.t, terminal.Close())
	<-person.ended
	return output, code
}

func TestProtectingChangesAtATerminal(t *testing.T) {
	person := newTypist(t)
	withNode(t, func(t *testing.T, f *fixture) {
		u := f.newUserAt(t, "binance")
		expect := func(command string, succeeds bool, answer func(string) string, pattern string) []string {
			t.Helper()
			output, code := u.converse(person, command, answer)
			found := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(output)
			if (code == 0) != succeeds || found == nil {
				t.Fatalf("%s: exit code %d, and the output must match %s:\n%s", command, code, pattern, output)
			}
			return found
		}
		says := func(answer string) func(string) string { return func(string) string { return answer } }
		const flags = " --exchange binance --symbols BTC/USDT --budget 1000 --max-drawdown none --dedicated-account" + keyFlags

		output, _ := u.atTerminal("bot add grid --out DIR/a" + flags)
		if !strings.Contains(output, "sudo warder policy protect --totp --context ") {
			t.Errorf("bot add does not advise a second factor:\n%s", output)
		}
		expect("limit delete grid", false, says("no"), "widens access: .*removes all bounds.*Type yes.*not done")
		u.run("limit show grid", "1000")
		u.refuse("policy protect", "no second factor", "sudo warder policy protect") // it would lock the only operator out

		var secret []byte
		now := time.Now() // the typist has the real time
		protected := expect("policy protect --totp --socket "+filepath.Join(f.node.Config.DataDir, "warder.sock"), true, func(shown string) string {
			secret, _ = base32.StdEncoding.DecodeString(regexp.MustCompile(`Set-up key for the app: (\w+)`).FindStringSubmatch(shown)[1])
			return factortest.Code(secret, now)
		}, `^.*password for the app's codes: (\S+).*system/confirm-changes.*`)
		if strings.Contains(protected[0], "can stop the exits") {
			t.Errorf("a false warning:\n%s", protected[0])
		}
		password := protected[1]
		u.run("policy protect", "system/confirm-changes")

		u.refuse("limit delete grid --yes", "SECOND_FACTOR_REQUIRED")
		u.refuse("bot check grid --test-order", "nothing was placed", "!MAY BE OPEN")
		u.run("halt --credential grid --reason test")
		u.run("close --credential grid --yes")
		u.refuse("resume --credential grid", "SECOND_FACTOR_REQUIRED")
		expect("bot remove grid", true, says("yes"), "interrupts: .*Type yes")

		now = time.Now()
		u, codes := f.newUserAt(t, "binance"), 0
		expect("bot add second --out DIR/a"+flags, true, func(shown string) string {
			if strings.HasSuffix(shown, "Password: ") {
				return password
			}
			codes++
			return factortest.Code(secret, now.Add(30*time.Second)) // the current code is used up
		}, "bot add on identity trading/second.*widens access: .*Password: ")
		if codes != 1 {
			t.Errorf("adding a bot took %d codes", codes)
		}
	})
}

//suite:slow
func TestTheFirstCommandAtADevelopmentNodeIsShort(t *testing.T) {
	person := newTypist(t)
	withNode(t, func(t *testing.T, f *fixture) {
		u := f.newUserAt(t, "binance")
		f.stubs["binance"].Account("binance").SetBalance("spot", "BTC", 10)
		add := "bot add grid --out DIR/a --exchange binance --symbols BTC/USDT --budget 1000" + keyFlags
		output, code := u.converse(person, add, func(string) string { return "n\n0\nn" })
		unwanted := regexp.MustCompile(`\[y/N\]|--socket|receiver`)
		if code != 0 || strings.Count(output, "\n") > 12 || unwanted.MatchString(output) {
			t.Errorf("exit code %d:\n%s", code, output)
		}
		if !strings.Contains(output, `"apiKey": "WARDERLEASE`) {
			t.Errorf("the lease is missing:\n%s", output)
		}
		u.run(add, "freqtrade", "ccxt, JavaScript") // a script gets all
	})
}
