package websocket

import (
	"strings"
	"testing"
)

// FuzzRestoreIDs puts the node's IDs between any texts.
func FuzzRestoreIDs(f *testing.F) {
	f.Add(`{"id":`, "7", "}")
	f.Add("", "", "")
	f.Add("123", `a\"b`, "20000")
	f.Fuzz(func(t *testing.T, before, botID, after string) {
		var a answers
		m := &message{id: a.newID(), botID: botID}
		a.expect(m)
		for range 3 * keptIDs {
			other := &message{id: a.newID()}
			a.expect(other)
			a.take(other.id)
		}
		if a.take(m.id) != m || a.take(m.id) != nil {
			t.Error("the message was not returned exactly once")
		}
		cut := m.id[:idDigits-1]
		if got, want := a.restoreIDs([]byte(before+m.id+after+m.id+" "+cut)), strings.Join([]string{before, after, " " + cut}, botID); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
