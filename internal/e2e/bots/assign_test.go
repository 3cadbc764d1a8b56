package bots_test

import (
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
)

func TestAssignmentWarnsOnlyOfFillsThatItCannotRead(t *testing.T) {
	inLimitedMarkets(t, mainMarkets+"spot$", func(b *ordinaryBot) {
		wantWarning := func(want bool) {
			b.t.Helper()
			reply, err := b.node.owner.Risk.AssignCoins(b.t.Context(), &warderv1.AssignCoinsRequest{
				Namespace: namespace, Name: "bot", Identity: botIdentity(), Symbol: b.Symbols[0], Quantity: "0",
			})
			if err != nil || strings.Contains(reply.String(), "count a second time") != want {
				b.t.Fatalf("got %v, %v; want a warning: %t", reply, err, want)
			}
		}
		failLookups := func() (end func()) {
			return b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})
		}
		b.awaitReading()
		end := failLookups()
		wantWarning(false) // the bot has no order
		end()
		b.awaitReading()

		b.bid(200, 0.9)
		wantWarning(false)
		end = failLookups()
		wantWarning(true)
		end()
		b.awaitReading()
		wantWarning(false)
	})
}
