package alerts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/cluster"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

// observed returns a request of a bot. Its refusal can be nil.
func observed(purpose gateway.Purpose, refusal error) *gateway.Observed {
	namespace, name := identity.MustName("trading"), identity.MustName("grid")
	return &gateway.Observed{
		Sender: identity.Principal{Kind: identity.Workload, Namespace: namespace, Name: name}, Credential: credential.Handle{Namespace: namespace, Name: name},
		Exchange: "binance", Purpose: purpose, Refusal: refusal, Explanation: fmt.Sprint(refusal),
	}
}

func TestWhenABotIsBlocked(t *testing.T) {
	exit, entry, setting := observed(gateway.ToExit, risk.ErrLimit), observed(gateway.ToEnter, risk.ErrLimit), observed(gateway.ToPrepare, risk.ErrLimit)
	elsewhere := observed(gateway.ToExit, fmt.Errorf("only the leader sends it: %w", cluster.ErrNoLeader))
	usedUp := observed(gateway.ToEnter, risk.ErrLimit)
	usedUp.Refusal = risk.UsedUpError{}
	passed := func(purpose gateway.Purpose) *gateway.Observed { return observed(purpose, nil) }
	for name, c := range map[string]struct {
		bySecond map[int]*gateway.Observed
		want     string
	}{
		"the first exit":           {map[int]*gateway.Observed{0: exit}, "0 refused-exit"},
		"exits, once a minute":     {map[int]*gateway.Observed{0: exit, 1: exit, 59: exit, 60: exit}, "0 refused-exit, 60 refused-exit"},
		"an exit for another node": {map[int]*gateway.Observed{0: elsewhere}, ""},
		"a read":                   {map[int]*gateway.Observed{0: observed(0, access.ErrDenied), 60: observed(0, access.ErrDenied)}, ""},
		"entries for a minute":     {map[int]*gateway.Observed{0: entry, 59: entry, 60: entry, 61: entry}, "60 blocked-entries"},
		"a limit is reached":       {map[int]*gateway.Observed{0: usedUp, 1: usedUp, 2: passed(gateway.ToEnter), 3: usedUp, 60: entry}, "0 blocked-entries, 60 blocked-entries"},
		"an entry passes between":  {map[int]*gateway.Observed{0: entry, 30: passed(gateway.ToEnter), 60: entry}, ""},
		"others pass between":      {map[int]*gateway.Observed{0: entry, 20: passed(gateway.ToExit), 30: passed(gateway.ToPrepare), 300: entry}, "300 blocked-entries"},
		"the leverage":             {map[int]*gateway.Observed{0: setting, 60: setting}, "60 blocked-entries"},
		"entries hours apart":      {map[int]*gateway.Observed{0: entry, 7200: entry}, ""},
	} {
		var b blockades
		var got []string
		for second := range 7201 {
			if now := time.Unix(1_800_000_000+int64(second), 0); c.bySecond[second] != nil {
				b.note(c.bySecond[second], now)
				for _, f := range b.findings(now, "one", nil) {
					got = append(got, fmt.Sprint(second, " ", f.Kind))
				}
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAlertOfABlockedBotNamesACommand(t *testing.T) {
	namespace := identity.MustName("trading")
	halts := []risk.Halt{{Scope: risk.Scope{Broker: "kraken"}}, {Scope: risk.Scope{Namespace: namespace}, ReduceOnly: true}, {Scope: risk.Scope{Namespace: namespace, Broker: "binance"}}}
	for refusal, want := range map[error]string{
		risk.ErrHalted:   `"warder resume --credential 'trading/*' --exchange binance --exits-only"`,
		access.ErrDenied: `"warder policy list --namespace trading"`,
		broker.ErrClock:  `"warder diagnose"`,
		fmt.Errorf("%w: %s", risk.ErrLimit, strings.Repeat("ä", 1000)): `"warder limit show trading/grid"`,
	} {
		var b blockades
		now := time.Unix(1_800_000_000, 0)
		b.note(observed(gateway.ToExit, refusal), now)
		findings := b.findings(now, "one", halts)
		if !slices.ContainsFunc(findings, func(f detect.Finding) bool {
			return strings.Contains(f.Summary, want) && f.Summary == watch.OneLine(f.Summary)
		}) {
			t.Errorf("%.40s: got %v, want %s", refusal, findings, want)
		}
	}
}

func TestLatestRefusalIsReportedWithoutAFurtherOne(t *testing.T) {
	start := time.Unix(1_800_000_000, 0)
	refusals := map[int]error{0: risk.ErrHalted, 5: access.ErrDenied, 10: fmt.Errorf("%w: %w", risk.ErrLimit, risk.ErrLacksCoins)}
	var b blockades
	var seconds []int
	var last detect.Finding
	for second := range 200 {
		now := start.Add(time.Duration(second) * time.Second)
		if refusals[second] != nil {
			b.note(observed(gateway.ToExit, refusals[second]), now)
		}
		for _, last = range b.findings(now, "one", nil) {
			seconds = append(seconds, second)
		}
	}
	if !slices.Equal(seconds, []int{0, 60}) || last.Time.Sub(start) != 10*time.Second {
		t.Errorf("got findings at the seconds %v, the last about %s; want 0 and 60, about the last refusal", seconds, last.Time)
	}
	for _, want := range []string{"SYMBOL=QUANTITY", `"warder close trading/grid"`} {
		if !strings.Contains(last.Summary, want) {
			t.Errorf("got %q, want %s", last.Summary, want)
		}
	}
}

func TestOwnerGetsTheNextStepItself(t *testing.T) {
	o := observed(gateway.ToExit, fmt.Errorf("%w: it has 0; %w", risk.ErrLimit, risk.ErrLacksCoins))
	if advice := remedyOf(o, nil); !strings.HasSuffix(problemOf(o, advice), "it has 0") || !strings.Contains(advice, "warder limit assign") {
		t.Errorf("got %q with the step %q", problemOf(o, advice), advice)
	}
}

func TestAlertNamesTheLimitOfTheBot(t *testing.T) {
	o := observed(gateway.ToEnter, risk.ErrLimit)
	o.LimitOwner = o.Sender
	if got, want := remedyOf(o, nil), `"warder limit show trading/grid --identity workload:trading/grid"`; !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAdviceFollowsTheHalt(t *testing.T) {
	full := []risk.Halt{{Scope: risk.Scope{Broker: "binance"}}}
	weak, other := []risk.Halt{{Scope: full[0].Scope, ReduceOnly: true}}, []risk.Halt{{}}
	const reason = `the reason is: End the halt with "warder resume". `
	for _, c := range []struct {
		purpose gateway.Purpose
		halts   []risk.Halt
		want    string
	}{
		{gateway.ToExit, full, `Let exits pass with "warder resume --exchange binance --exits-only".`},
		{gateway.ToExit, weak, "That halt now lets exits pass."},
		{gateway.ToExit, other, "That halt has ended."},
		{gateway.ToEnter, weak, `End the halt with "warder resume --exchange binance".`},
		{gateway.ToEnter, nil, "That halt has ended."},
	} {
		o := observed(c.purpose, risk.ErrHalted)
		if got := withCurrentAdvice(reason+attention.Sentence(remedyOf(o, full)), haltAdviceOf(o, full), c.halts); got != reason+c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
