package loss_test

import (
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/loss"
)

func TestOnlyALossOfItsSizeCompletesAListedWithdrawal(t *testing.T) {
	withdrawal := money.Int(-100)
	listed := []money.Amount{withdrawal}
	jumps, _ := loss.Jumps{}.Add(loss.Step{Loss: withdrawal, Inflow: withdrawal, Transfers: listed})
	jumps, unreal := jumps.Add(loss.Step{Loss: money.Int(17), Transfers: listed})
	if len(unreal) > 0 {
		t.Errorf("a loss of 17 has taken back %v", unreal)
	}
	_, unreal = jumps.Add(loss.Step{Loss: money.Int(100), Transfers: listed})
	if len(unreal) != 1 || unreal[0].Loss != withdrawal {
		t.Errorf("a loss of 100 has taken back %v, want the withdrawal", unreal)
	}
}
