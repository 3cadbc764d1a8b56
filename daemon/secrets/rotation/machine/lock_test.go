package machine_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"warder/daemon/secrets/rotation/machine"
	"warder/internal/testkit/seedtest"
)

// lockWorld has a database, and programs that all claim to use the active password, whichever they have.
type lockWorld struct {
	*testing.T
	random         *rand.Rand
	now            time.Time
	state          machine.State
	works, locked  map[string]bool
	programs       map[machine.Prober]string
	probers        []machine.Prober
	made           int
	isFaulty       bool
	mayCutPrograms bool // a person has ended this rotation's wait
	seen           map[machine.Step]bool
}

func (w *lockWorld) chance(in int) bool { return w.isFaulty && w.random.IntN(in) == 0 }

func (w *lockWorld) accepts(password string) bool { return w.works[password] && !w.locked[password] }

func (w *lockWorld) operate() {
	operation, value := w.state.Operation()
	result := machine.Result{IsAccepted: w.accepts(password(value))}
	switch {
	case w.chance(8):
		result.Failure = "the request is lost"
	case operation == machine.Create:
		w.works[password(value)] = true
	case operation == machine.Lock, operation == machine.Unlock:
		w.locked[password(value)] = operation == machine.Lock
	case operation == machine.Revoke:
		delete(w.works, password(value))
	}
	if w.chance(8) {
		result.Failure = "the response is lost"
	}
	if w.chance(8) { // the leader is killed
		w.state.Interrupt("a new leader", w.now)
		return
	}
	w.state.Apply(result, w.now)
}

func (w *lockWorld) probe() {
	var passed, failed []machine.Prober
	for _, p := range w.state.LockTest.Asked {
		switch {
		case w.chance(12): // it does not answer
		case w.accepts(w.programs[p]):
			passed = append(passed, p)
		default:
			failed = append(failed, p)
		}
	}
	w.state.Probed(passed, failed, w.now)
}

// wait restarts the programs that the rotation names, and reloads some others.
func (w *lockWorld) wait() {
	active := password(w.state.Active)
	for _, p := range w.state.LockTest.Needing {
		if w.programs[p] == active && password(w.state.Other) != active && w.state.Outcome == "" {
			w.Fatalf("%v is blamed, but has the active password", p)
		}
		w.programs[p] = active
	}
	for _, p := range w.probers {
		if !w.works[w.programs[p]] || !w.chance(2) {
			w.programs[p] = active
		}
	}
	w.state.BeginLockTest(w.probers, w.now)
}

func (w *lockWorld) step() {
	w.now = w.now.Add(time.Minute)
	switch {
	case !w.state.IsRunning():
		w.made++
		w.mayCutPrograms = false
		for _, p := range w.probers {
			w.programs[p] = password(w.state.Active)
		}
		w.state.Start(fields(fmt.Sprint(w.made)), machine.Urgency{}, w.now)
	case w.chance(30):
		w.state.Cancel(w.now)
	case w.chance(30):
		w.mayCutPrograms = w.state.Finish(w.now) || w.mayCutPrograms
	case w.state.Step == machine.Waiting:
		w.wait()
	case w.state.IsProbing():
		w.probe()
	default:
		w.operate()
	}
	w.check()
}

func (w *lockWorld) check() {
	stored, _ := json.Marshal(w.state)
	w.state = machine.State{}
	if err := json.Unmarshal(stored, &w.state); err != nil {
		w.Fatal(err)
	}
	w.seen[w.state.Step] = true
	if !w.accepts(password(w.state.Active)) {
		w.Fatalf("the active password is refused: %s", stored)
	}
	for locked, isLocked := range w.locked {
		if isLocked && (!w.state.MayBeLocked() || locked != password(w.state.Other)) {
			w.Fatalf("the password %s stays locked: %s", locked, stored)
		}
	}
	for p, used := range w.programs {
		if !w.works[used] && !w.mayCutPrograms {
			w.Fatalf("the password of %v is revoked: %s", p, stored)
		}
	}
}

func TestLockHistories(t *testing.T) {
	random, seen := seedtest.Rand(t), map[machine.Step]bool{}
	for range seedtest.Size(20, 2000) {
		w := lockWorld{
			T: t, random: random, isFaulty: true, seen: seen, probers: []machine.Prober{{ID: "web"}, {ID: "worker"}},
			works: map[string]bool{"0": true}, locked: map[string]bool{}, programs: map[machine.Prober]string{},
		}
		w.state.Adopt(machine.Value{Fields: fields("0"), IsManaged: true})
		for range 200 {
			w.step()
		}
		w.isFaulty = false
		for steps := 0; w.state.IsRunning(); steps++ {
			if steps > 100 {
				t.Fatalf("the rotation does not end: %+v", w.state)
			}
			w.step()
		}
	}
	if !seen[machine.ProbingUnlocked] || !seen[machine.Returning] {
		t.Errorf("the histories had only the steps %v", seen)
	}
}

func TestLoginThatDoesNotWorkIsNeverUnlocked(t *testing.T) {
	s, probers := waiting(), []machine.Prober{{ID: "web"}}
	s.BeginLockTest(probers, start)
	s.Probed(probers, nil, start)
	s.Apply(machine.Result{IsAccepted: false}, start)
	if s.Step != machine.Retesting {
		t.Errorf("the next step is %s", s.Step)
	}
}
