package cluster

import (
	"bytes"
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"warder/internal/format"
)

// This file tests the decoders of messages and log entries, which are not exported.

func FuzzGroup(f *testing.F) {
	f.Add(encodeGroup(nil))
	f.Add(encodeGroup([][]byte{[]byte("a"), {}, []byte("bcd")}))
	f.Fuzz(func(t *testing.T, data []byte) {
		entries, err := decodeGroup(data)
		if err != nil {
			if !errors.Is(err, errMalformedGroup) && !errors.Is(err, format.ErrUnknown) {
				t.Errorf("got %v, want %v", err, errMalformedGroup)
			}
			return
		}
		if !bytes.Equal(encodeGroup(entries), data) {
			t.Error("the group has a second encoding")
		}
	})
}

func FuzzFrame(f *testing.F) {
	f.Add(appendFrame(nil, frame{opPropose, 7, []byte("entry")}))
	f.Add(appendFrame(nil, frame{opState, 8, nil}))
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := readFrame(bytes.NewReader(data))
		if err != nil {
			return
		}
		if again := appendFrame(nil, got); !bytes.Equal(again, data[:len(again)]) {
			t.Error("the frame has a second encoding")
		}
	})
}

func FuzzMemberState(f *testing.F) {
	f.Add(memberState{demotedAt: 3, lastIndex: 9, ineligible: true, samples: []stateSample{{index: 1}, {index: 2}}}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := decodeMemberState(data)
		if err == nil && len(got.encode()) != len(data) {
			t.Error("the state has a second encoding")
		}
	})
}

func FuzzAdmit(f *testing.F) {
	f.Add([]byte("\x02n1127.0.0.1:80"))
	f.Fuzz(func(t *testing.T, data []byte) {
		id, hostPort, err := decodeAdmit(data)
		if err == nil && string(data) != string(rune(len(id)))+id+hostPort {
			t.Errorf("%q is decoded as %q at %q", data, id, hostPort)
		}
	})
}

// future is a completed raft.ApplyFuture.
type future struct {
	raft.ApplyFuture
	err      error
	response any
}

func (f future) Error() error  { return f.err }
func (f future) Response() any { return f.response }
func (f future) Index() uint64 { return 7 }

// TestRaftErrorsAreConverted checks which error callers get for an error of Raft. ErrNoLeader means that nothing was proposed, so it is
// allowed only if Raft has not added the entry to its log.
func TestRaftErrorsAreConverted(t *testing.T) {
	fault := errors.New("disk is full")
	for name, row := range map[string]struct {
		future
		want error
	}{
		"applied":                 {future{response: appliedGroup{term: 3}}, nil},
		"not the leader":          {future{err: raft.ErrNotLeader}, ErrNoLeader},
		"transferring leadership": {future{err: raft.ErrLeadershipTransferInProgress}, ErrNoLeader},
		"not accepted in time":    {future{err: raft.ErrEnqueueTimeout}, ErrNoLeader},
		"no longer the leader":    {future{err: raft.ErrLeadershipLost}, ErrOutcomeUnknown},
		"stopped":                 {future{err: raft.ErrRaftShutdown}, ErrOutcomeUnknown},
		"replaced by a snapshot":  {future{err: raft.ErrAbortedByRestore}, ErrOutcomeUnknown},
		"a failed write":          {future{err: fault}, ErrOutcomeUnknown},
		"a failed state machine":  {future{response: appliedGroup{err: fault}}, ErrOutcomeUnknown},
		"no result":               {future{}, ErrOutcomeUnknown},
	} {
		if _, _, err := awaitResult(row.future); !errors.Is(err, row.want) || errors.Is(err, ErrNoLeader) != (row.want == ErrNoLeader) { //nolint:errorlint // a table's own value
			t.Errorf("%s: got %v; want %v", name, err, row.want)
		}
	}
}

// failingMachine is a state machine whose Apply always returns a disk error.
type failingMachine struct {
	Machine
	fault error
	calls int
}

func (m *failingMachine) Applied() uint64 { return 0 }

func (m *failingMachine) Apply(uint64, [][]byte) ([][]byte, error) {
	m.calls++
	return nil, m.fault
}

// TestNothingIsAppliedAfterAFailure checks that a state machine gets no more entries after an error. Otherwise it could lack the
// failed entry.
func TestNothingIsAppliedAfterAFailure(t *testing.T) {
	machine := &failingMachine{fault: errors.New("disk is full")}
	var reported error
	f := newFSM(machine, func(err error) { reported = err })
	for index := uint64(1); index <= 3; index++ {
		answer := f.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: encodeGroup([][]byte{[]byte("entry")})})
		if err := answer.(appliedGroup).err; !errors.Is(err, machine.fault) {
			t.Errorf("entry %d: got %v, want %v", index, err, machine.fault)
		}
	}
	if machine.calls != 1 || f.lastApplied() != 0 || !errors.Is(reported, machine.fault) {
		t.Errorf("the machine got %d entries, want 1; the last applied index is %d, want 0; the reported error is %v", machine.calls, f.lastApplied(), reported)
	}
}

func TestLargeMessageIsRefusedBeforeItIsRead(t *testing.T) {
	head := appendFrame(nil, frame{kind: opPropose})
	head[0] = 0x7f
	if _, err := readFrame(bytes.NewReader(head)); !errors.Is(err, errMalformedFrame) {
		t.Errorf("got %v, want errMalformedFrame", err)
	}
}

func TestFindDivergence(t *testing.T) {
	at := func(index uint64, hash byte) memberState {
		return memberState{samples: []stateSample{{index, [32]byte{hash}}}}
	}
	for name, row := range map[string]struct {
		states   map[string]memberState
		index    uint64
		minority string
		decided  bool
	}{
		"all agree":                         {map[string]memberState{"a": at(5, 1), "b": at(5, 1), "c": at(5, 1)}, 0, "", false},
		"at different indexes":              {map[string]memberState{"a": at(5, 1), "b": at(6, 2), "c": at(7, 3)}, 0, "", false},
		"one differs":                       {map[string]memberState{"a": at(5, 1), "b": at(5, 1), "c": at(5, 2)}, 5, "c", true},
		"one differs, one does not respond": {map[string]memberState{"a": at(5, 1), "c": at(5, 2)}, 5, "", false},
		"a standby breaks no tie":           {map[string]memberState{"a": at(5, 1), "b": at(5, 2), "standby": at(5, 2)}, 5, "", false},
		"two against two":                   {map[string]memberState{"a": at(5, 1), "b": at(5, 1), "c": at(5, 2), "d": at(5, 2)}, 5, "", false},
	} {
		index, minority, decided := findDivergence(row.states, []string{"a", "b", "c", "d"}[:max(3, len(row.states))])
		if index != row.index || decided != row.decided || row.minority != "" && (len(minority) != 1 || minority[0] != row.minority) {
			t.Errorf("%s: got %d, %v, %v", name, index, minority, decided)
		}
	}
}
