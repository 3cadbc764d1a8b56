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
	"warder/daemon"
	"warder/daemon/core/config"
	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/testcluster"
)

// converse runs a command whose input and output are one terminal, as the question for a second factor needs. answer gets the output so
// far whenever it ends with a question. converse returns all output.
func (u *user) converse(command string, answer func(shown string) string) (output string, code int) {
	u.t.Helper()
	keyboard, terminal := testcluster.OpenTerminal(u.t)
	defer keyboard.Close()
	ctx, interrupt := context.WithTimeout(u.t.Context(), patience/2)
	defer interrupt()
	question, ended := regexp.MustCompile(`(Password: |from the app: |\[y/N\] |to continue:\r\n)$`), make(chan struct{})
	go func() {
		defer close(ended)
		for next := []byte{0}; ; {
			if _, err := keyboard.Read(next); err != nil {
				return
			}
			if output += string(next); question.MatchString(output[max(0, len(output)-20):]) {
				_, _ = keyboard.WriteString(answer(output) + "\n")
			}
		}
	}()
	code = cli.Run(ctx, cli.Env{
		Args: append(strings.Fields(strings.ReplaceAll(command, "DIR", u.dir)), "--timeout=2m"), Stdin: terminal, Stdout: terminal, Stderr: terminal,
		Getenv: func(name string) string { return u.env[name] },
	})
	must(u.t, terminal.Close())
	<-ended
	return output, code
}

func TestProtectingChangesAtATerminal(t *testing.T) {
	f := newFixture(t)
	var socket string
	f.prepare = func(cfg *config.Config, _ *daemon.Program) { socket = filepath.Join(cfg.DataDir, "warder.sock") }
	f.startNode(t)
	u := f.newUserAt(t, "binance")
	expect := func(command string, succeeds bool, answer func(string) string, pattern string) []string {
		t.Helper()
		output, code := u.converse(command, answer)
		found := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(output)
		if (code == 0) != succeeds || found == nil {
			t.Fatalf("%s: exit code %d, and the output must match %s:\n%s", command, code, pattern, output)
		}
		return found
	}
	says := func(answer string) func(string) string { return func(string) string { return answer } }
	const flags = " --exchange binance --symbols BTC/USDT --budget 1000 --max-drawdown none --dedicated-account" + keyFlags

	expect("bot add grid --out DIR/a"+flags, true, says("unexpected"), "sudo warder policy protect --totp --context ")
	expect("limit delete grid", false, says("no"), "loosens: .*removes all bounds.*Type yes.*not done")
	u.run("limit show grid", "1000")
	u.refuse("policy protect", "no second factor", "sudo warder policy protect") // it would lock the only operator out

	var secret []byte
	protected := expect("policy protect --totp --socket "+socket, true, func(shown string) string {
		secret, _ = base32.StdEncoding.DecodeString(regexp.MustCompile(`Set-up key for the app: (\w+)`).FindStringSubmatch(shown)[1])
		return factortest.Code(secret, time.Now())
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

	u, codes := f.newUserAt(t, "binance"), 0
	expect("bot add second --out DIR/a"+flags, true, func(shown string) string {
		if strings.HasSuffix(shown, "Password: ") {
			return password
		}
		codes++
		return factortest.Code(secret, time.Now().Add(30*time.Second)) // the current code is used up
	}, "for these changes:.*loosens: .*Password: ")
	if codes != 1 {
		t.Errorf("adding a bot took %d codes", codes)
	}
}
