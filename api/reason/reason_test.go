package reason_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

func TestEveryReasonHasACompleteRow(t *testing.T) {
	rows := 0
	for row := range reason.Rows() {
		rows++
		if _, exists := warderv1.Reason_name[int32(row.Reason)]; !exists {
			t.Errorf("the enum has no reason %d", row.Reason)
		}
		if row.Meaning == "" || row.Advice == "" {
			t.Errorf("%s: the row has no meaning or no advice", row.Reason)
		}
	}
	if want := len(warderv1.Reason_name) - 1; rows != want {
		t.Errorf("the table has %d rows, but the enum has %d reasons", rows, want)
	}
	if reason.Known(warderv1.Reason_REASON_UNSPECIFIED) {
		t.Error("REASON_UNSPECIFIED has a row")
	}
}

var update = flag.Bool("update", false, "rewrite the generated part of docs/reference/errors.md")

// TestPageOfErrors checks that the lists in docs/reference/errors.md are those that the reasons generate.
func TestPageOfErrors(t *testing.T) {
	const file, start, end = "../../docs/reference/errors.md", "<!-- generated: reasons -->\n", "<!-- end -->"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(page), start)
	_, after, ok := strings.Cut(rest, end)
	if !ok {
		t.Fatalf("%s has no part between %s and %s", file, start, end)
	}
	var codes []connect.Code // in the order of their first use
	rows := map[connect.Code]string{}
	for row := range reason.Rows() {
		if rows[row.Code] == "" {
			codes = append(codes, row.Code)
		}
		name := strings.TrimPrefix(row.Reason.String(), "REASON_")
		rows[row.Code] += fmt.Sprintf("- `%s` (%d): %s", name, row.Reason, row.Meaning)
		if row.Retry.String() != "no" {
			rows[row.Code] += fmt.Sprintf(" **Retry: %s.**", row.Retry)
		}
		if row.Advice != "" {
			rows[row.Code] += fmt.Sprintf(" Remedy: %s", row.Advice)
		}
		rows[row.Code] += "\n"
	}
	var lists string
	for _, code := range codes {
		lists += fmt.Sprintf("## `%s`\n\n%s\n", code, rows[code])
	}
	want := before + start + "\n" + lists + end + after
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if want != string(page) {
		t.Errorf("%s differs from the table of reasons; run this test with -update, and review the difference", file)
	}
}

func TestWrappedErrorKeepsItsDetails(t *testing.T) {
	err := reason.With(&warderv1.ErrorInfo{
		Reason:     warderv1.Reason_REASON_RATE_LIMITED,
		IncidentId: "i-1",
		RetryAfter: durationpb.New(3e9),
	}, "too many requests")
	if err.Code() != connect.CodeResourceExhausted || err.Message() != "too many requests" {
		t.Errorf("got %v %q", err.Code(), err.Message())
	}
	info, ok := reason.Info(fmt.Errorf("wrapped: %w", err))
	if !ok || info.GetReason() != warderv1.Reason_REASON_RATE_LIMITED || info.GetIncidentId() != "i-1" || info.GetHint() == "" || info.GetRetryAfter().AsDuration() != 3e9 {
		t.Errorf("got %v", info)
	}
}

func TestUnknownReasonBecomesInternal(t *testing.T) {
	for _, unknown := range []warderv1.Reason{-1, 89, 9999} {
		err := reason.New(unknown, "something")
		if err.Code() != connect.CodeInternal || reason.Of(err) != warderv1.Reason_REASON_INTERNAL {
			t.Errorf("%d: got %v %v", unknown, err.Code(), reason.Of(err))
		}
	}
	if got := reason.Of(errors.New("no reason")); got != warderv1.Reason_REASON_UNSPECIFIED {
		t.Errorf("an error without a reason has reason %v", got)
	}
}
