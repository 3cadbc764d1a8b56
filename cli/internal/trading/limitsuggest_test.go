package trading

import (
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
)

func TestSuggestionNamesWhatIsMissingToRecordPositions(t *testing.T) {
	perSymbol := []*warderv1.SymbolLimit{{Symbol: "BTCUSDT", MaxPosition: "5"}}
	for _, c := range []struct {
		limit *warderv1.TradingLimit
		want  string
	}{
		{nil, "a limit with --max-position and --observe"},
		{&warderv1.TradingLimit{Observe: true}, "a limit with --max-position"},
		{&warderv1.TradingLimit{MaxPosition: "5"}, "a limit with --observe"},
		{&warderv1.TradingLimit{SymbolLimits: perSymbol}, "a limit with --observe"},
		{&warderv1.TradingLimit{MaxPosition: "5", Observe: true}, "repeat the command after the next one"},
	} {
		if got := strings.Join(new(orderHistory).warnings(c.limit), "\n"); !strings.HasSuffix(got, c.want) {
			t.Errorf("%v: got %q, want %q", c.limit, got, c.want)
		}
	}
}
