package machine_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"warder/daemon/secrets/rotation/machine"
	"warder/internal/testkit/seedtest"
)

// world has the truth: which passwords a source accepts, and which ones the programs use.
type world struct {
	*testing.T
	random   *rand.Rand
	now      time.Time
	state    machine.State
	works    map[string]bool
	programs [3]string
	late     []func() // operations of former leaders
	made     int
	isFaulty bool
}

func password(v machine.Value) string { return v.Fields["password"] }

func (w *world) chance(in int) bool { return w.isFaulty && w.random.IntN(in) == 0 }

// operation returns the present operation, which may run at any later time.
func (w *world) operation() func() {
	operation, value := w.state.Operation()
	attempt := w.state.Attempt
	return func() {
		isCurrent := attempt == w.state.Attempt
		result := machine.Result{IsAccepted: w.works[password(value)]}
		switch {
		case w.chance(6):
			result.Failure = "the request is lost"
		case operation != machine.Test && (w.chance(8) || w.isFaulty && w.made%5 == 0): // the source claims success, and does nothing
		case operation == machine.Create && isCurrent: // the lock in the server
			w.works[password(value)] = true
		case operation == machine.Revoke:
			delete(w.works, password(value))
		}
		if w.chance(6) {
			result.Failure = "the response is lost"
		}
		if isCurrent && operation != "" && !w.chance(6) { // or the leader is killed
			w.state.Apply(result, w.now)
		}
	}
}

func (w *world) step() {
	w.now = w.now.Add(time.Minute)
	active := password(w.state.Active)
	switch {
	case w.state.CanStart() && w.chance(2):
		w.made++
		w.state.Start(map[string]string{"password": fmt.Sprint(w.made)}, machine.Urgency{}, w.now)
	case w.state.IsRunning() && w.chance(15):
		w.state.Cancel(w.now)
	case w.chance(60): // from a backup of this moment
		w.state.Restore(w.now)
	case w.chance(8):
		w.late = append(w.late, w.operation())
	case len(w.late) > 0 && w.chance(6):
		w.late[w.random.IntN(len(w.late))]()
	case w.state.Step == machine.Waiting && w.programs == [3]string{active, active, active}:
		w.state.Proceed(w.now)
	case w.state.Step == machine.Waiting:
		w.programs[w.random.IntN(3)] = active
	default:
		w.operation()()
	}
	stored, _ := json.Marshal(w.state)
	w.state = machine.State{}
	if err := json.Unmarshal(stored, &w.state); err != nil {
		w.Fatal(err)
	}
	active = password(w.state.Active)
	for _, used := range append(w.programs[:], active) {
		if !w.works[used] {
			w.Fatalf("the password %s is in use, and is refused: %s", used, stored)
		}
	}
	if !w.state.IsRunning() && !maps.Equal(w.works, map[string]bool{active: true}) {
		w.Fatalf("after a rotation, %v work: %s", w.works, stored)
	}
}

func TestHistories(t *testing.T) {
	random, outcomes := seedtest.Rand(t), map[machine.Outcome]bool{}
	for range 60 {
		w := world{T: t, random: random, works: map[string]bool{"0": true}, programs: [3]string{"0", "0", "0"}, isFaulty: true}
		w.state.Active = machine.Value{Fields: map[string]string{"password": "0"}, IsManaged: true}
		for range 300 {
			w.step()
			outcomes[w.state.Outcome] = true
		}
		w.isFaulty = false
		for steps := 0; w.state.IsRunning(); steps++ {
			if steps > 500 {
				t.Fatalf("the rotation does not end: %+v", w.state)
			}
			w.step()
		}
	}
	if len(outcomes) != 5 {
		t.Errorf("the histories had only the outcomes %v", outcomes)
	}
}
