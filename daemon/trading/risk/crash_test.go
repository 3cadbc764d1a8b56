package risk

import (
	"testing"

	"warder/api/verify"
)

func TestTurnoverOfAnAuditRecord(t *testing.T) {
	limits := verify.Input{Name: verify.NoteLimits, Text: "within limit bot; counts 50"}
	if value, err := turnoverOf(verify.Record{Inputs: []verify.Input{limits}}); err != nil || value.String() != "50" {
		t.Errorf("an order of release 0.8.0: got %s and %v, want 50", value, err)
	}
	noted := verify.Input{Name: verify.NoteTurnover, Text: "60"}
	if value, err := turnoverOf(verify.Record{Inputs: []verify.Input{limits, noted}}); err != nil || value.String() != "60" {
		t.Errorf("an order with the note: got %s and %v, want 60", value, err)
	}
	if value, err := turnoverOf(verify.Record{}); err != nil || !value.IsZero() {
		t.Errorf("a request without an order: got %s and %v, want 0", value, err)
	}
}
