package group_test

import (
	"encoding/json"
	"testing"

	"warder/daemon/secrets/group"
)

func decodeMember(t *testing.T, text string) (m group.Member) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestStoredVerdictLateIsSuspected(t *testing.T) {
	m := decodeMember(t, `{"troubles":{"shop/a":{"verdict":"late"},"shop/b":{"verdict":"doubtful"}}}`)
	if a, b := m.Troubles["shop/a"].Verdict, m.Troubles["shop/b"].Verdict; a != group.Suspected || b != group.Doubtful {
		t.Errorf("got %s and %s, want suspected and doubtful", a, b)
	}
}
