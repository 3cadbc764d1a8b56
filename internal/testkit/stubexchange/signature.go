package stubexchange

import (
	"crypto/hmac"
	"hash"
	"strconv"
	"time"
)

// mac returns the HMAC of a message.
func mac(algorithm func() hash.Hash, secret []byte, message string) []byte {
	h := hmac.New(algorithm, secret)
	h.Write([]byte(message))
	return h.Sum(nil)
}

// maxAhead is how far a timestamp may be in the future.
const maxAhead = time.Second

// isRecentUnixTime reports whether a Unix timestamp is no older than age. unit is the timestamp's resolution, such as time.Millisecond.
func isRecentUnixTime(timestamp string, unit, age time.Duration) bool {
	count, err := strconv.ParseInt(timestamp, 10, 64)
	return err == nil && isRecent(time.Unix(0, count*int64(unit)), age)
}

func isRecent(t time.Time, age time.Duration) bool {
	passed := time.Since(t)
	return -maxAhead <= passed && passed <= age
}
