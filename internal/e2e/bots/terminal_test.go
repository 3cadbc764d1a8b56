package bots_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testcluster"
)

const ctrlC = "^C"

// screen collects a command's output, and types an answer when its question appears.
type screen struct {
	strings.Builder
	dialogue  []string // questions and their answers, in turns
	keyboard  *os.File
	interrupt func()
}

func (s *screen) Write(text []byte) (int, error) {
	if len(s.dialogue) > 0 && strings.Contains(string(text), s.dialogue[0]) {
		if s.dialogue[1] == ctrlC {
			s.interrupt()
		} else if _, err := s.keyboard.WriteString(s.dialogue[1] + "\n"); err != nil {
			return 0, err
		}
		s.dialogue = s.dialogue[2:]
	} else if text := string(text); strings.HasSuffix(text, ": ") || strings.HasSuffix(text, "] ") {
		_, _ = s.keyboard.WriteString("unexpected\n") // so that the test fails instead of waiting
	}
	return s.Builder.Write(text)
}

// atTerminal runs a command with a terminal as its input, and returns all its output.
func (u *user) atTerminal(command string, dialogue ...string) (output string, code int) {
	u.t.Helper()
	keyboard, terminal := testcluster.OpenTerminal(u.t)
	defer keyboard.Close()
	defer terminal.Close()
	ctx, interrupt := context.WithCancel(u.t.Context())
	defer interrupt()
	s := &screen{dialogue: dialogue, keyboard: keyboard, interrupt: interrupt}
	code = cli.Run(ctx, cli.Env{
		Args: u.arguments(command), Stdin: terminal, Stdout: s, Stderr: s,
		Getenv: func(name string) string { return u.env[name] }, Network: memnet.Of(u.t),
	})
	if state, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS); err != nil || state.Lflag&unix.ECHO == 0 || len(s.dialogue) > 0 {
		u.t.Errorf("%s: the terminal has lost its echo (%v), or these questions are missing: %q\n%s", command, err, s.dialogue, s)
	}
	return s.String(), code
}

func TestBotAddAtATerminal(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		const add = "bot add typed --out DIR/a --exchange binance --symbols BTC/USDT --budget 1000"

		step(t, "other input is checked before the key", func() {
			u := f.newUserAt(t, "binance")
			for flags, want := range map[string]string{
				"--budget 1,000": "comma", "--symbols BTX/USDT": "cannot find the symbol", "--symbols ETH/BTC": "one currency", "--environment moon": "production",
				"--markets moon": "unknown market", "--adopt ETH/USDT=1": "not among", "--field api_key=- --field secret=@DIR/missing": "check the path",
			} {
				if output, code := u.atTerminal(add + " " + flags); code == 0 || !strings.Contains(output, want) || strings.Contains(output, "field api_key: ") {
					t.Errorf("%s: exit code %d\n%s", flags, code, output)
				}
			}
		})

		step(t, "Ctrl-C ends each prompt", func() {
			u := f.newUserAt(t, "binance")
			for _, c := range [][2]string{
				{add, "field api_key"}, {"bot add typed --out DIR/a", "exchange"}, {"bot add typed --out DIR/a --exchange binance", "symbols"},
				{add + keyFlags, "May the bot sell"}, {"bot add typed --out DIR/a --exchange alpaca --symbols AAPL --budget 1000", "field api_key"},
			} {
				if output, code := u.atTerminal(c[0], c[1], ctrlC); code == 0 || !strings.Contains(output, "interrupted") {
					t.Errorf("%s: exit code %d\n%s", c[1], code, output)
				}
			}
			u.refuse("credential show typed", "NOT_FOUND")
		})

		step(t, "an open trade is adopted", func() {
			u := f.newUserAt(t, "binance")
			f.stubs["binance"].Account("binance").SetBalance("spot", "BTC", 10)
			output, code := u.atTerminal(add, "field api_key", u.env["api_key"], "field secret", u.env["secret"], "May the bot sell", "n",
				"has the bot bought", "11", "has the bot bought", "0.006",
				"500 USDT below", "half", "500 USDT below", "0", "500 USDT below", "300")
			if code != 0 || !strings.Contains(output, "the account has only") {
				t.Errorf("exit code %d\n%s", code, output)
			}
			u.run("limit show typed", "own coins", "0.006")
			u.run("bot show typed", "at a drawdown of 300 USDT")
		})

		step(t, "half the budget is proposed as the drawdown", func() {
			for name, c := range map[string]struct {
				flags    string
				dialogue []string
				want     string
			}{
				"accepted": {"", []string{"500 USDT below", ""}, "at a drawdown of 500 USDT"},
				"declined": {"", []string{"500 USDT below", "n"}, "!at a drawdown"},
				"stated":   {" --max-drawdown none", nil, "!at a drawdown"},
			} {
				u := f.newUserAt(t, "binance")
				add := "bot add " + name + " --out DIR/a --exchange binance --symbols BTC/USDT:USDT --budget 1000" + keyFlags + c.flags
				for _, dialogue := range [][]string{append(c.dialogue, "holds more than", "n", "--close-on-loss", "n"), nil} { // a repetition asks nothing
					if output, code := u.atTerminal(add, dialogue...); code != 0 {
						t.Errorf("%s: exit code %d\n%s", name, code, output)
					}
				}
				u.run("bot show "+name, c.want, "!holds more than", "closes no position")
			}
		})
	})
}

//suite:slow
func TestBotAddLeavesPastedCommandsToTheShell(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		u := f.newUserAt(t, "binance")
		f.stubs["binance"].Account("binance").SetBalance("spot", "BTC", 10)
		for i, c := range []struct{ waiting, left, want string }{
			{"warder bot show trading/grid\n", "warder bot show trading/grid\n", "asks nothing"},
			{"n\n0.006\n300\n", "", "drawdown 300 USDT"}, // answers that were typed ahead
		} {
			keyboard, terminal := testcluster.OpenTerminal(t)
			defer keyboard.Close()
			defer terminal.Close()
			_, err := keyboard.WriteString(c.waiting + "\x04\x04\x04") // Ctrl-D ends a read that would otherwise wait forever
			must(t, err)
			var output strings.Builder
			add := fmt.Sprintf("bot add pasted-%d --out DIR/%[1]d --exchange binance --symbols BTC/USDT --budget 1000", i)
			code := cli.Run(t.Context(), cli.Env{
				Args: u.arguments(add + keyFlags), Stdin: terminal, Stdout: &output, Stderr: &output,
				Getenv: func(name string) string { return u.env[name] }, Network: memnet.Of(t),
			})
			left, _ := io.ReadAll(terminal)
			if code != 0 || string(left) != c.left || !strings.Contains(output.String(), c.want) {
				t.Errorf("after %q, the exit code is %d, and the shell gets %q:\n%s", c.waiting, code, left, &output)
			}
		}
	})
}
