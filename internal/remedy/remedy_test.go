package remedy_test

import (
	"testing"

	"warder/internal/remedy"
)

func TestCommandsAreMinimal(t *testing.T) {
	own, shared := remedy.ScopeOf("t/pb", "workload:t/pb"), remedy.ScopeOf("t/main", "workload:t/pb")
	for _, c := range [][2]string{
		{remedy.Close(own), "warder close t/pb"},
		{remedy.Close(own.In("BTC/USDT:USDT")), "warder close t/pb --symbol BTC/USDT:USDT"},
		{remedy.Close(shared), "warder close t/pb --credential t/main"},
		{remedy.Close(remedy.ScopeOf("t/main", "operator:t/ann")), "warder close --credential t/main"},
		{remedy.Resume(remedy.Scope{}), "warder resume"},
		{remedy.Resume(own), "warder resume t/pb"},
		{remedy.Resume(remedy.Scope{Identity: "workload:t/pb"}), "warder resume t/pb"},
		{remedy.Resume(remedy.Scope{Identity: "operator:t/ann"}), "warder resume --identity operator:t/ann"},
		{remedy.AllowExits(remedy.Scope{Namespace: "t", Exchange: "okx"}), "warder resume --credential 't/*' --exchange okx --exits-only"},
		{remedy.HaltEntries(own), "warder halt t/pb --reduce-only"},
		{remedy.SetLimit("t/pb", "", "--symbols", "*/USDT"), "warder limit set t/pb --symbols '*/USDT'"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %s, want %s", c[0], c[1])
		}
	}
}

func TestASymbolCannotAddToACommand(t *testing.T) {
	const symbol = "BTC'; rm $HOME"
	for _, c := range [][2]string{
		{remedy.Close(remedy.Scope{Symbol: symbol}), `warder close --symbol 'BTC'\''; rm $HOME'`},
		{remedy.Assign("t/pb", "workload:t/pb", symbol, "0"), `warder limit assign t/pb --identity workload:t/pb 'BTC'\''; rm $HOME=0'`},
	} {
		if c[0] != c[1] {
			t.Errorf("got %s, want %s", c[0], c[1])
		}
	}
}
