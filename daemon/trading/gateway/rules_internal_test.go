package gateway

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/ruletest"
)

func TestAnExchangeBlocksANodeForThreeDaysAtMost(t *testing.T) {
	wait := func(seconds string) time.Duration { return retryAfter(http.Header{"Retry-After": {seconds}}) }
	ruletest.Equal(t, "a minute", wait("60"), time.Minute)
	ruletest.Equal(t, "a year", wait("31536000"), 72*time.Hour)
	ruletest.Equal(t, "a negative time", wait("-1"), 0)
}

func TestWhichResponsesAreFiles(t *testing.T) {
	ruletest.True(t, map[string]bool{
		"an archive": isFileType("application/zip"),
		"zlib":       hasZlibHeader([]byte{0x78, 0x9c}),
		"NUL":        isControl(0),
	})
	ruletest.False(t, map[string]bool{
		"no type":               isFileType(""),
		"XML":                   isFileType("application/xml"),
		"one byte":              hasZlibHeader([]byte{0x78}),
		"a wrong check of zlib": hasZlibHeader([]byte{0x78, 0x9d}),
		"white space":           strings.ContainsFunc("\t\r\n ", isControl),
	})
}

func TestWhichDatesAreFromOneClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now()
		// next returns the best date after a second one, which is some time ahead of the first.
		next := func(ahead time.Duration) (time.Duration, bool) {
			d := brokerDate{date: now, seen: now, spread: time.Second}
			agrees := d.update(brokerDate{date: now.Add(ahead), seen: now, spread: 2 * time.Second})
			return d.date.Sub(now), agrees
		}
		for ahead, want := range map[time.Duration]bool{
			2 * time.Second: true, 2*time.Second + 1: false, -3 * time.Second: true, -3*time.Second - 1: false,
		} {
			_, agrees := next(ahead)
			ruletest.Equal(t, ahead.String(), agrees, want)
		}
		kept, _ := next(-time.Second)
		replaced, _ := next(-2 * time.Second)
		ruletest.Equal(t, "the first is the better bound", kept, 0)
		ruletest.Equal(t, "the first is beyond the second's spread", replaced, -2*time.Second)
	})
}

func TestWhatIsKnownAboutAnEnvironmentBelongsToTheNewestKey(t *testing.T) {
	var all environments
	testnet := &wire.Environment{}
	all.update(credential.Handle{}, 2, func(*knownEnvironment) {})
	all.update(credential.Handle{}, 1, func(known *knownEnvironment) { known.confirmed = testnet })
	ruletest.Equal(t, "after a late answer for the old key", all.get(credential.Handle{}, 2).confirmed, nil)
}

func TestWhatATurnLeavesOfItsNonce(t *testing.T) {
	now := time.Unix(10_000, 0)
	end := func(isSent, wasOffered bool) *nonceQueue {
		q := &nonceQueue{
			last: 8, used: map[leaseNonce]time.Time{{"old", 1}: now.Add(-10*time.Minute - 1), {"recent", 1}: now.Add(-10 * time.Minute)},
		}
		(&nonceTurn{queue: q, previous: 7, began: now, request: leaseNonce{"new", 1}, wasOffered: wasOffered}).end(isSent)
		return q
	}
	ruletest.Equal(t, "unsent", end(false, false).last, 7)
	ruletest.Equal(t, "unsent, but another turn may have begun", end(false, true).last, 8)
	ruletest.Equal(t, "sent", end(true, false).used, map[leaseNonce]time.Time{{"recent", 1}: now.Add(-10 * time.Minute), {"new", 1}: now})
	ruletest.Equal(t, "an unsent one is remembered", end(false, true).used[leaseNonce{"new", 1}], time.Time{})
}
