package gateway

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"warder/daemon/core/audit"
	"warder/daemon/core/requests/access"
	"warder/internal/testkit/memnet"
)

func TestReadsDoNotUseUpTheRoomOfExits(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n, exchange := newTestNode(t, "binance"), answering(http.StatusOK, "{}")
		read := func() Result { return n.send(exchange, n.binance("GET", "/api/v3/order", "symbol=BTCUSDT&orderId=1")) }
		read()
		n.access.FillDisk(t)
		n.access.Audit.SetReserve(1, time.Hour)
		if got := read(); got.Status != http.StatusOK {
			t.Fatalf("a read is %s: %s", got.Outcome, got.Message)
		}
		for record := n.access.AuditRecords(t)[0]; n.access.Audit.Charge(audit.Share{Bot: record.Principal}, record); {
		}
		before := n.access.Audit.Size()
		if got := read(); !errors.Is(got.Err, access.ErrDiskFull) || n.access.Audit.Size() != before {
			t.Errorf("a read beyond the share is %s, and has %d records: %s", got.Outcome, n.access.Audit.Size()-before, got.Message)
		}
		for name, request := range map[string]Request{
			"a cancellation": n.binance("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=1"),
			"a sale":         n.binance("POST", "/api/v3/order", "symbol=BTCUSDT&type=MARKET&quantity=0.001&side=SELL"),
		} {
			if got := n.send(exchange, request); got.Status != http.StatusOK {
				t.Errorf("%s is %s: %s", name, got.Outcome, got.Message)
			}
		}
	})
}
