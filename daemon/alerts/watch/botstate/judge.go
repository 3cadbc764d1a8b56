package botstate

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/attention"
)

// State is a bot's state, as programs get it.
type State string

// The states.
const (
	Trading State = "trading"
	Idle    State = "idle"
	Offline State = "offline"
	Failing State = "failing"
	Blocked State = "blocked"
	Halted  State = "halted"
)

// States returns the states, those that need attention first.
func States() []State { return []State{Failing, Blocked, Halted, Offline, Trading, Idle} }

// Title returns the state for people.
func (s Status) Title() string {
	if s.State == Offline && s.isNew {
		return "not seen yet"
	}
	return cmp.Or(map[State]string{Failing: "failing at the exchange", Blocked: "blocked by Warder"}[s.State], string(s.State))
}

const (
	// agentTimeout is after how long without a call an agent counts as gone. It reports three times as often.
	agentTimeout = 75 * time.Second
	// botTimeout is the same for a bot.
	botTimeout = 10 * time.Minute
	// tradingTime is how long a bot counts as trading after an order.
	tradingTime = 15 * time.Minute
	// failureTime is how long a failure counts that the bot does not repeat.
	failureTime = time.Hour
	// openingTime is how long a bot may take to open the WebSocket for which it has got a token.
	openingTime = time.Minute
	// minFailures is how many failures in a row change the state.
	minFailures = 3
)

// Halt is a halt that applies to some or all orders of a bot.
type Halt struct {
	Scope, Reason string
	Resume        string // the command that ends it
	At            time.Time
	ReduceOnly    bool
	IsPartial     bool // the bot can trade other symbols
}

func (h Halt) remedy() string { return fmt.Sprintf(`When the cause is gone, run "%s".`, h.Resume) }

// Facts is all that a bot's state depends on.
type Facts struct {
	Now        time.Time
	Identity   string // such as workload:trading/grid
	Credential string // such as trading/grid
	Record     *Record
	IsModel    bool   // a language model drives the bot, and may pause for any time
	HowToClose string // the words that follow "close its positions"

	// Obstacle says why Warder refuses all requests of the bot, or is empty.
	Obstacle      attention.Condition
	EquityExcess  attention.Condition // set while --max-equity stops the bot's entries
	Halts         []Halt
	LimitRevision uint64
	PolicyChanged time.Time
	KeyStored     time.Time
	AccountRead   time.Time // when Warder has last read the account with the key
	// DeadKey and Silence are the times of the last such alerts about the credential and the bot.
	DeadKey, Silence time.Time
}

// Status is a state with its explanation.
type Status struct {
	State            State
	Reason, NextStep string
	Notes            []string
	UnopenedStream   string // one of the notes, or empty
	isNew            bool   // the bot has never sent a request
}

// finding is one thing that applies to a bot. Without a state, it is only a note.
type finding struct {
	state State
	attention.Condition
}

func newFinding(state State, problem, advice string) finding {
	return finding{state, attention.Condition{Problem: problem, Remedy: advice}}
}

// Judge returns a bot's state. Of several that apply, the first in this order counts, and the others become notes: an obstacle, a halt,
// offline, a dead key, the latest series of failures, and too much equity.
func Judge(f Facts) Status {
	var all []finding
	if f.Obstacle.Problem != "" {
		all = append(all, finding{Blocked, f.Obstacle})
	}
	all = append(all, f.halts()...)
	use := cmp.Or(f.Record.Uses[f.Credential], &Use{})
	all = slices.Concat(all, f.offline(), f.deadKey(use), f.failures(use))
	unopened := f.Record.UnopenedStream(f.Credential, f.Now, failureTime)
	if unopened != "" {
		all = append(all, newFinding("", unopened, ""))
	}
	if excess := f.EquityExcess; excess.Problem != "" {
		all = append(all, newFinding(Blocked, attention.Sentence(excess.Problem), attention.Sentence(excess.Remedy)))
	}
	status := Status{UnopenedStream: unopened, isNew: f.Record.lastSeen().IsZero()}
	for _, one := range all {
		if one.state != "" && status.State == "" {
			status.State, status.Reason, status.NextStep = one.state, one.Problem, one.Remedy
		} else if !slices.Contains(status.Notes, one.Problem) {
			status.Notes = append(status.Notes, one.Problem)
		}
	}
	if status.State == "" {
		usual := f.usual(use)
		status.State, status.Reason, status.NextStep = usual.state, usual.Problem, usual.Remedy
	}
	return status
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func (f *Facts) usual(use *Use) finding {
	accepted := use.Orders.Passed
	switch {
	case accepted.IsZero():
		return newFinding(Idle, "The bot runs, and has placed no order yet.", "")
	case f.Now.Sub(accepted) > tradingTime:
		return newFinding(Idle, "The bot runs, and has placed no order since "+stamp(accepted)+".", "")
	}
	return newFinding(Trading, "The exchange accepted an order at "+stamp(accepted)+".", "")
}

// halts returns the full halts first.
func (f *Facts) halts() []finding {
	var full, others []finding
	for _, h := range f.Halts {
		one, passes := newFinding(Halted, "", h.remedy()), "only cancellations pass"
		if h.IsPartial {
			one.state = ""
		}
		if h.ReduceOnly {
			passes = "it is reduce-only, so exits pass"
		}
		one.Problem = fmt.Sprintf("A halt of %s applies since %s (%s); %s.", h.Scope, stamp(h.At), h.Reason, passes)
		if h.ReduceOnly {
			others = append(others, one)
		} else {
			full = append(full, one)
		}
	}
	return append(full, others...)
}

func (f *Facts) offline() []finding {
	r := f.Record
	seen := r.lastSeen()
	contact := latest(seen, r.Agent)
	hasAgent := !r.Agent.IsZero() && seen.Sub(r.Agent) < botTimeout // the bot may go on without its agent
	orClose := " Its orders and positions stay open; you can close them " + f.HowToClose + "."
	switch {
	case contact.IsZero():
		return []finding{newFinding(Offline, "Warder has seen neither the bot nor its agent yet.",
			`Start "warder agent" with the bot's context, and then the bot. That shows here after a few seconds.`)}
	case hasAgent && f.Now.Sub(contact) >= agentTimeout:
		return []finding{newFinding(Offline, "The bot's agent has not called since "+stamp(contact)+".", "Start the agent, or read in its log why it cannot reach a node."+orClose)}
	case hasAgent && f.IsModel:
		return nil
	case seen.IsZero():
		return []finding{newFinding(Offline, "The agent runs, but no bot has used it yet.", `Start the bot with the settings that "warder bot connect" prints.`)}
	case f.Now.Sub(seen) < botTimeout && !f.Silence.After(seen):
		return nil
	case hasAgent:
		return []finding{newFinding(Offline, "The agent runs, but the bot has not used it since "+stamp(seen)+".", "Start the bot."+orClose)}
	}
	return []finding{newFinding(Offline, "The bot has sent no request since "+stamp(seen)+".", "Start the agent and the bot."+orClose)}
}

// UnopenedStream describes a bot that has got a token, and has gone on without a WebSocket. Otherwise it returns "". A token counts for
// some time after its WebSocket was due.
func (r *Record) UnopenedStream(credential string, now time.Time, countsFor time.Duration) string {
	s := cmp.Or(r.Uses[credential], &Use{}).Stream
	if s.Count == 0 || now.Sub(s.First) < openingTime || now.Sub(s.Last) > openingTime+countsFor || !latest(r.Agent, r.lastSeen()).After(s.First) {
		return ""
	}
	return fmt.Sprintf("The bot %s got the token for a private stream at %s, but has opened no WebSocket through Warder, "+
		"so it may miss its fills. Its WebSocket library may ignore the proxy; docs/guides/websockets.md has the settings.",
		r.Identity, stamp(s.First))
}

func (f *Facts) keyRemedy() string {
	return fmt.Sprintf(`Check the key's rights and allowed addresses at the exchange, or store a new key with "warder credential rotate %s".`, f.Credential)
}

// deadKey does not ask whether the alert is open: to acknowledge it repairs no key.
func (f *Facts) deadKey(use *Use) []finding {
	if !f.DeadKey.After(latest(f.KeyStored, latest(f.AccountRead, use.Orders.Passed))) {
		return nil
	}
	return []finding{newFinding(Failing, fmt.Sprintf("The exchange rejected the key in %s at %s, so the bot can neither enter nor exit.", f.Credential, stamp(f.DeadKey)), f.keyRemedy())}
}

// failures returns the latest series of failures at the exchange, and the latest of refusals. The later one comes first.
func (f *Facts) failures(use *Use) (found []finding) {
	type candidate struct {
		Series
		finding
	}
	var failing, blocked []candidate
	search := fmt.Sprintf(`See "warder orders search --identity %s"`, f.Identity)
	addFailure := func(s Series, what string) {
		isUnauthorized := s.Latest.Status == http.StatusUnauthorized
		if s.Count == 0 || !s.Last.After(f.KeyStored) || f.Now.Sub(s.Last) > failureTime && !isUnauthorized {
			return
		}
		one := newFinding(Failing, s.describe(what, "failed at the exchange"), search+", and the exchange's answer in the bot's log.")
		switch {
		case isUnauthorized:
			one.Remedy = f.keyRemedy()
		case s.Latest.Status == 0:
			one.Remedy = search + `, and check the way to the exchange with "warder diagnose".`
		}
		if s.Count < minFailures {
			one.state = ""
		}
		failing = append(failing, candidate{s, one})
	}
	addRefusal := func(s Series, what string, isEnough bool) {
		if s.Count == 0 || f.Now.Sub(s.Last) > failureTime || !f.wouldRepeat(&s, use, what == "exit") {
			return
		}
		one := newFinding(Blocked, s.describe(what, "did not pass Warder"), s.Latest.Remedy)
		if s.Latest.Cause == ByReading {
			one.state, one.Remedy = Failing, fmt.Sprintf(`See why the account cannot be read with "warder limit show %s".`, f.Credential)
		}
		if use.Orders.Passed.After(s.Last) {
			one.Problem += " Other orders still pass: the exchange accepted one at " + stamp(use.Orders.Passed) + "."
		}
		if !isEnough && s.Count < minFailures && s.Last.Sub(s.First) < time.Minute {
			one.state = ""
		}
		blocked = append(blocked, candidate{s, one})
	}
	if lease := f.Record.Lease; lease.Count > 0 {
		found = append(found, newFinding(Blocked, lease.describe("request", "had no valid lease"), `Run "warder bot connect DIRECTORY", and give the bot the new key pair.`))
	}
	addFailure(use.Orders, "order")
	addFailure(use.Answers, "request")
	addRefusal(use.Exits, "exit", true)
	addRefusal(use.Entries, "entry", use.Entries.Latest.Cause == ByUsedUp)
	addRefusal(use.Requests, "request", false)

	// The series of one side overlap, so the first that sets a state stands for all.
	var chosen []candidate
	for _, side := range [][]candidate{failing, blocked} {
		if len(side) > 0 {
			chosen = append(chosen, side[max(0, slices.IndexFunc(side, func(c candidate) bool { return c.state != "" }))])
		}
	}
	slices.SortStableFunc(chosen, func(a, b candidate) int { return b.Last.Compare(a.Last) })
	for _, c := range chosen {
		found = append(found, c.finding)
	}
	return found
}

// wouldRepeat reports whether the rule behind a refusal is unchanged.
func (f *Facts) wouldRepeat(s *Series, use *Use, isExit bool) bool {
	switch s.Latest.Cause {
	case ByHalt: // another halt explains itself
		return slices.ContainsFunc(f.Halts, func(h Halt) bool { return h.IsPartial && !h.At.After(s.Last) && (!isExit || !h.ReduceOnly) })
	case ByUsedUp: // an exit makes room
		return s.Latest.LimitRevision == f.LimitRevision && !use.Exits.Passed.After(s.Last)
	case ByLimit:
		return s.Latest.LimitRevision == f.LimitRevision
	case ByPolicy:
		return !f.PolicyChanged.After(s.Last)
	}
	return true
}

func (s *Series) describe(what, happened string) string {
	if s.Count == 1 {
		return fmt.Sprintf("The bot's last %s %s at %s: %s.", what, happened, stamp(s.Last), s.Latest.Text)
	}
	plural := strings.Replace(what+"s", "ys", "ies", 1)
	return fmt.Sprintf("The bot's last %d %s %s, the latest at %s: %s.", s.Count, plural, happened, stamp(s.Last), s.Latest.Text)
}
