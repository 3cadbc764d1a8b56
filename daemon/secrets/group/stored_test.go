package group_test

import (
	"encoding/json"
	"strings"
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

func TestHealthIsStoredAsTheFlagsOfEarlierReleases(t *testing.T) {
	for flags, want := range map[string]group.Health{
		`"rejected":1`: group.Healthy, `"interrupted":true`: group.Interrupted,
		`"broken":true`: group.Broken, `"broken":true,"looping":true`: group.Looping,
	} {
		m := decodeMember(t, `{"id":"web",`+flags+`}`)
		if m.Health != want || m.ID != "web" {
			t.Errorf("%s: got the health %d and the ID %q, want %d and web", flags, m.Health, m.ID, want)
		}
		if text, err := json.Marshal(&m); err != nil || !strings.HasSuffix(string(text), flags+"}") {
			t.Errorf("%s is stored again as %s: %v", flags, text, err)
		}
	}
}
