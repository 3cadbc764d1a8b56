package attention_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/attention"
)

func TestEachOutputRendersTheSameCondition(t *testing.T) {
	c := attention.Condition{Problem: "the key fails (status: 401)", Remedy: `run "warder rotation check t/a"`, IsFault: true}
	hidden := attention.Condition{Problem: "of another namespace", IsShownTo: func(context.Context) bool { return false }}
	sources := attention.Sources{
		{For: attention.Status | attention.Diagnosis, Find: func(context.Context) ([]attention.Condition, error) { return []attention.Condition{hidden, c}, nil }},
		attention.From(attention.Status, func(context.Context) []attention.Condition {
			return attention.Notices([]string{"no remedy", "a: b: c"})
		}),
		{For: attention.Messages}, // asking it would panic
	}
	var status warderv1.GetStatusResponse
	sources.AddWarnings(t.Context(), &status)
	if got, want := status.GetWarnings(), []string{c.Problem + ": " + c.Remedy, "no remedy", "a: b: c"}; !slices.Equal(got, want) {
		t.Errorf("the warnings are %q, want %q", got, want)
	}
	got := sources.Findings(t.Context())
	if len(got) != 1 || got[0].GetMessage() != c.Problem || got[0].GetRemedy() != c.Remedy || got[0].GetSeverity() != warderv1.Severity_SEVERITY_FAULT {
		t.Errorf("the findings are %v", got)
	}
	if got, want := c.Summary(600), `The key fails (status: 401). Run "warder rotation check t/a".`; got != want {
		t.Errorf("the summary is %s, want %s", got, want)
	}
}

func TestALongSummaryKeepsItsCommand(t *testing.T) {
	c := attention.Condition{Problem: "workload:t/a says " + strings.Repeat("ä", 100), Remedy: `run "warder close t/a"`}
	for bytes := 60; bytes < 260; bytes++ {
		got := c.Summary(bytes)
		if len(got) > bytes || !strings.HasPrefix(got, "workload:t/a") || !strings.HasSuffix(got, `. Run "warder close t/a".`) || strings.ToValidUTF8(got, "?") != got {
			t.Fatalf("in %d bytes: %s", bytes, got)
		}
	}
}
