package botstate_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/alerts/watch/botstate"
)

const bot, key = "workload:trading/grid", "trading/grid"

// scene has a bot whose requests go to three nodes. Its agent has just reported.
type scene struct {
	botstate.Facts
	nodes [3]botstate.Notes
	node  int
}

func newScene() *scene {
	s := &scene{Now: time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC), Identity: bot, Credential: key, nodes: [3]botstate.Notes{{}, {}, {}}}
	s.HowToClose = `with "warder close trading/grid"`
	s.live(time.Second)
	return s
}

// live lets time pass in which the bot uses its agent for public requests.
func (s *scene) live(d time.Duration) {
	s.Now = s.Now.Add(d)
	s.nodes[s.node].AddAgent(bot, s.Now, s.Now)
}

func (s *scene) send(count int, r botstate.Request) {
	for range count {
		s.Now = s.Now.Add(time.Second)
		s.nodes[s.node].AddRequest(bot, key, s.Now, r)
	}
}

func (s *scene) halt(h botstate.Halt) {
	h.At, h.Resume = s.Now, "warder resume"
	s.Halts = append(s.Halts, h)
}

func (s *scene) later() time.Time {
	s.live(time.Second)
	return s.Now
}

// judge stores the nodes' notes in an order.
func (s *scene) judge(t *testing.T, order ...int) botstate.Status {
	stored := []byte("{}")
	for _, node := range order {
		s.Record = &botstate.Record{}
		err := json.Unmarshal(stored, s.Record)
		if notes := s.nodes[node][bot]; notes != nil && err == nil {
			s.Record.Merge(notes)
			stored, err = json.Marshal(s.Record)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return botstate.Judge(s.Facts)
}

func rejected(kind botstate.Kind, status int) botstate.Request {
	return botstate.Request{Kind: kind, Failed: &botstate.Failure{Text: "rejected", Status: status}, IsOrdinary: status == 400}
}

func refused(kind botstate.Kind, cause botstate.Cause) botstate.Request {
	return botstate.Request{Kind: kind, Refused: &botstate.Failure{Text: "too much", Cause: cause, Remedy: "Raise it."}}
}

func TestStates(t *testing.T) {
	entry, exit, read := botstate.Request{Kind: botstate.Entry}, botstate.Request{Kind: botstate.Exit}, botstate.Request{Kind: botstate.Other}
	unauthorized, tooLarge := rejected(botstate.Entry, 401), refused(botstate.Entry, botstate.ByLimit)
	for name, c := range map[string]struct {
		play func(*scene)
		want botstate.State
		text string
	}{
		"never started":       {func(s *scene) { clear(s.nodes[0]) }, botstate.Offline, "neither the bot nor its agent"},
		"only the agent":      {func(s *scene) { clear(s.nodes[0]); s.nodes[0].AddAgent(bot, s.Now, time.Time{}) }, botstate.Offline, "no bot has used it"},
		"only reads":          {func(s *scene) { s.send(5, read) }, botstate.Idle, "no order yet"},
		"an order":            {func(s *scene) { s.send(1, entry) }, botstate.Trading, "09:00:02"},
		"an old order":        {func(s *scene) { s.send(1, entry); s.live(16 * time.Minute) }, botstate.Idle, "no order since"},
		"the agent dies":      {func(s *scene) { s.send(1, entry); s.Now = s.Now.Add(75 * time.Second) }, botstate.Offline, "warder close trading/grid"},
		"the bot dies":        {func(s *scene) { s.Now = s.Now.Add(10 * time.Minute); s.nodes[1].AddAgent(bot, s.Now, time.Time{}) }, botstate.Offline, "has not used it since"},
		"an old agent pauses": {func(s *scene) { clear(s.nodes[0]); s.send(1, read); s.Now = s.Now.Add(9 * time.Minute) }, botstate.Idle, ""},
		"an old agent dies":   {func(s *scene) { clear(s.nodes[0]); s.send(1, read); s.Now = s.Now.Add(10 * time.Minute) }, botstate.Offline, "sent no request"},
		"a model waits": {func(s *scene) {
			s.IsModel, s.Now = true, s.Now.Add(time.Hour)
			s.nodes[1].AddAgent(bot, s.Now, time.Time{})
		}, botstate.Idle, ""},
		"silence":               {func(s *scene) { s.Silence = s.Now.Add(time.Second) }, botstate.Offline, ""},
		"silence has ended":     {func(s *scene) { s.Silence = s.Now; s.send(1, read) }, botstate.Idle, ""},
		"30 times 401":          {func(s *scene) { s.send(1, entry); s.send(30, unauthorized) }, botstate.Failing, "last 30 orders"},
		"401, and offline":      {func(s *scene) { s.send(30, unauthorized); s.Now = s.Now.Add(time.Hour) }, botstate.Offline, "last 30 orders"},
		"a key that only reads": {func(s *scene) { s.send(3, unauthorized); s.live(9 * time.Hour); s.send(9, read) }, botstate.Failing, "credential rotate"},
		"401, and a new key":    {func(s *scene) { s.send(3, unauthorized); s.KeyStored = s.later() }, botstate.Idle, ""},
		"two rejections":        {func(s *scene) { s.send(1, entry); s.send(2, rejected(botstate.Entry, 400)) }, botstate.Trading, "last 2 orders"},
		"old rejections":        {func(s *scene) { s.send(3, rejected(botstate.Exit, 400)); s.live(2 * time.Hour) }, botstate.Idle, ""},
		"unknown orders":        {func(s *scene) { s.send(9, rejected(botstate.Other, 400)) }, botstate.Idle, ""},
		"the exchange is down":  {func(s *scene) { s.send(3, rejected(botstate.Other, 503)) }, botstate.Failing, "last 3 requests"},
		"an unread account":     {func(s *scene) { s.send(3, refused(botstate.Entry, botstate.ByReading)) }, botstate.Failing, "cannot be read"},
		"failures at all nodes": {func(s *scene) {
			for s.node = range 3 {
				s.send(1, unauthorized)
			}
		}, botstate.Failing, "last 3 orders"},
		"success at another node": {func(s *scene) { s.send(30, unauthorized); s.node = 1; s.send(1, entry) }, botstate.Trading, ""},
		"a success in between": {func(s *scene) {
			s.send(30, unauthorized)
			s.node = 1
			s.send(1, entry)
			s.node = 0
			s.send(1, unauthorized)
		}, botstate.Trading, "last order"},
		"a dead key":             {func(s *scene) { s.send(1, entry); s.DeadKey = s.later(); s.send(3, read) }, botstate.Failing, "rejected the key"},
		"the key works again":    {func(s *scene) { s.DeadKey = s.Now; s.AccountRead = s.later() }, botstate.Idle, ""},
		"one large entry":        {func(s *scene) { s.send(1, tooLarge) }, botstate.Idle, "last entry"},
		"three, and reads":       {func(s *scene) { s.send(3, tooLarge); s.send(1, read) }, botstate.Blocked, "last 3 entries"},
		"the limit was raised":   {func(s *scene) { s.send(3, tooLarge); s.LimitRevision++ }, botstate.Idle, ""},
		"refusals after failure": {func(s *scene) { s.send(3, unauthorized); s.send(3, tooLarge) }, botstate.Blocked, "last 3 orders"},
		"a used-up limit":        {func(s *scene) { s.send(1, refused(botstate.Entry, botstate.ByUsedUp)) }, botstate.Blocked, "Raise it."},
		"too much equity": {func(s *scene) {
			s.send(1, entry)
			s.EquityExcess.Problem, s.EquityExcess.Remedy = "it holds more", "move it"
		}, botstate.Blocked, "It holds more."},
		"an exit makes room":    {func(s *scene) { s.send(1, refused(botstate.Entry, botstate.ByUsedUp)); s.send(1, exit) }, botstate.Trading, ""},
		"a refused exit":        {func(s *scene) { s.send(1, refused(botstate.Exit, botstate.ByLimit)); s.send(1, entry) }, botstate.Blocked, "last exit"},
		"other orders pass":     {func(s *scene) { s.send(3, tooLarge); s.send(1, exit) }, botstate.Blocked, "Other orders still pass"},
		"the policy was mended": {func(s *scene) { s.send(3, refused(botstate.Other, botstate.ByPolicy)); s.PolicyChanged = s.later() }, botstate.Idle, ""},
		"a revoked lease":       {func(s *scene) { s.send(1, entry); s.nodes[1].AddRefusedLease(bot, s.later(), "revoked") }, botstate.Blocked, "bot connect"},
		"a new lease":           {func(s *scene) { s.nodes[1].AddRefusedLease(bot, s.Now, "revoked"); s.send(1, read) }, botstate.Idle, ""},
		"halted and offline":    {func(s *scene) { s.halt(botstate.Halt{ReduceOnly: true}); s.Now = s.Now.Add(time.Hour) }, botstate.Halted, "has not called"},
		"resumed":               {func(s *scene) { s.send(9, refused(botstate.Exit, botstate.ByHalt)) }, botstate.Idle, ""},
		"another symbol halted": {func(s *scene) { s.halt(botstate.Halt{IsPartial: true}); s.send(1, entry) }, botstate.Trading, "A halt of"},
		"its symbol halted": {func(s *scene) {
			s.halt(botstate.Halt{IsPartial: true})
			s.send(3, refused(botstate.Entry, botstate.ByHalt))
		}, botstate.Blocked, "A halt of"},
		"disabled and halted": {func(s *scene) {
			s.halt(botstate.Halt{})
			s.Obstacle.Problem, s.Obstacle.Remedy = "It is disabled.", "Enable it."
		}, botstate.Blocked, "disabled"},
	} {
		s := newScene()
		c.play(s)
		for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 0, 2}} {
			got := s.judge(t, order...)
			text := strings.Join(append([]string{got.Reason, got.NextStep}, got.Notes...), " ")
			if needsNothing := slices.Contains([]botstate.State{botstate.Trading, botstate.Idle}, got.State); got.State != c.want || !strings.Contains(text, c.text) || needsNothing != (got.NextStep == "") {
				t.Errorf("%s, stored in the order %v: got %s (%s), want %s (%s)", name, order, got.State, text, c.want, c.text)
			}
		}
	}
}

func TestARequestAllocatesNothing(t *testing.T) {
	notes, now := botstate.Notes{}, time.Now()
	if got := testing.AllocsPerRun(10, func() { notes.AddRequest(bot, key, now, botstate.Request{Kind: botstate.Entry}) }); got > 0 {
		t.Errorf("got %v allocations", got)
	}
}

func TestAStreamCanOpenAtAnotherNode(t *testing.T) {
	s := newScene()
	s.send(1, botstate.Request{Kind: botstate.Other, GetsToken: true})
	s.nodes[1].AddOpenSocket(bot, key, s.later())
	s.live(time.Minute)
	if without, with := s.judge(t, 0).Notes, s.judge(t, 1, 0).Notes; len(without) != 1 || len(with) != 0 {
		t.Errorf("got the notes %q without the WebSocket, and %q with it", without, with)
	}
}
