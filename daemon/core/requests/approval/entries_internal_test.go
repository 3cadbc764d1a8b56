package approval

import (
	"fmt"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/internal/testkit/ruletest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestABotsLatestEntryHasTheHighestNumber(t *testing.T) {
	db, _ := keystoretest.Open(t)
	bot := ruletest.Must(identity.ParsePrincipal("workload:a/bot"))
	ruletest.Accepted(t, map[string]error{
		"the transaction": db.Update(t.Context(), func(tx *kv.Tx) error {
			for i, entry := range []*Entry{{Number: 1}, {Number: 3}, nil, {Number: 2}} {
				if err := kvjson.Put(
					tx, kv.K(requestPrefix, bot.String(), fmt.Sprint(i)), Request{Requester: bot, Entry: entry},
				); err != nil {
					return err
				}
			}
			return nil
		}),
	})
	latest := ruletest.Must(kvread.View(t.Context(), db, func(tx *kv.Tx) (Request, error) { return LatestEntry(tx, bot) }))
	ruletest.Equal(t, "its number", latest.Entry.Number, 3)
	end := time.Unix(10_000, 0)
	ruletest.Equal(t, "it is kept for its quiet time", Request{Entry: latest.Entry, Expires: end}.keptUntil(), end.Add(6*time.Hour))
	ruletest.Equal(t, "another request is not", Request{Expires: end}.keptUntil(), end)
}
