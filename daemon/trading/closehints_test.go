package trading_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

func TestCloseSaysWhichNameIsUnknown(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := testnode.NewRotationFixture(t)
		f.Warder("bot add trading/bot --exchange binance --symbols BTC/USDT --budget 1000 " +
			"--field api_key=@$DIR/key --field secret=@$DIR/secret --out $DIR/bot")
		f.Fails("close --credential trading/bot --symbol BTCUSTD --dry-run", "leave out --symbol", "!warder resume")
		f.Fails("close --credential trading/bot --symbol BTCUSTD --yes", "leave out --symbol", "warder resume")
		f.Warder("identity create workload:trading/other --out $DIR/other")
		f.Fails("close trading/other --dry-run", "add --credential NAME")
	})
}
