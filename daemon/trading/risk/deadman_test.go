package risk_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/keystore/keystoretest"
)

func TestDeadManSwitchProtectsTheTimer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		n := newNode(t, db)
		limit := risk.Limit{Credential: handle("trading", "kraken"), DeadMan: time.Minute}
		cancel := risk.Request{Principal: bot("one"), Credential: limit.Credential, Profile: profile("kraken"), Class: broker.ClassCancel, Effect: trade.Stops}
		timer, login := cancel, cancel
		timer.SetsTimer, login.Class, login.Effect = true, broker.ClassToken, ""
		queued, err := n.Admission.Reserve(t.Context(), timer)
		if err != nil {
			t.Fatalf("without a switch: %v", err)
		}
		defer queued.Settle(n.now, risk.Settlement{})
		if _, err := n.Limits.Set(t.Context(), limit, nil); err != nil {
			t.Fatal(err)
		}

		_, reserving := n.Admission.Reserve(t.Context(), timer)
		for what, err := range map[string]error{
			"a request": reserving, "a request that has waited": queued.Recheck(t.Context()),
			"a signature": n.Admission.CheckSigning(t.Context(), timer,
				false), "a signature for a login": n.Admission.CheckSigning(t.Context(), login, false),
		} {
			if !errors.Is(err, risk.ErrLimit) || !strings.Contains(err.Error(), "dead-man switch") {
				t.Errorf("%s: got %v", what, err)
			}
		}
		if err := n.Admission.CheckSigning(t.Context(), cancel, true); !errors.Is(err, risk.ErrLimit) {
			t.Errorf("a signature that fits other paths: got %v", err)
		}

		n.currentErr = errors.New("stale")
		timer.Credential = handle("trading", "other")
		if _, err := n.Admission.Reserve(t.Context(), timer); !errors.Is(err, n.currentErr) {
			t.Errorf("a node that may have missed a switch: got %v", err)
		}
		if _, err := n.Admission.Reserve(t.Context(), cancel); err != nil {
			t.Errorf("a cancellation must always pass: %v", err)
		}
	})
}
