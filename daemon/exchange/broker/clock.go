package broker

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/money"
)

// maxFutureOffset is how far in the future a request's timestamp may be. Brokers compute the end of a request's validity from its
// timestamp, so a later timestamp would make the signed request valid for longer.
const maxFutureOffset = 5 * time.Second

// unitAny is the time unit of brokers that accept any number as a nonce, if each nonce is greater than the one before. Warder requires the
// current time in seconds or a smaller unit, whose first ten digits are the seconds. After a nonce that is far too large, the broker
// would refuse every later request of the API key.
const unitAny = "any"

// unitMSOrUS is the time unit of brokers that accept milliseconds and microseconds. Warder's own requests have milliseconds.
const unitMSOrUS = "ms_or_us"

// firstMicrosecond is the smallest timestamp that unitMSOrUS reads as microseconds. It has 16 digits, and is in the year 2001.
const firstMicrosecond = 1e15

const (
	layoutMS = "2006-01-02T15:04:05.000Z"
	layoutS  = "2006-01-02T15:04:05"
)

// formatTime writes a time as the broker expects it. It returns "" if the unit is unknown.
func formatTime(unit string, t time.Time) string {
	t = t.UTC()
	switch unit {
	case "ns":
		return strconv.FormatInt(t.UnixNano(), 10)
	case "us":
		return strconv.FormatInt(t.UnixMicro(), 10)
	case "ms", unitMSOrUS:
		return strconv.FormatInt(t.UnixMilli(), 10)
	case "s", unitAny:
		return strconv.FormatInt(t.Unix(), 10)
	case "iso_ms":
		return t.Format(layoutMS)
	case "iso_s":
		return t.Format(layoutS)
	}
	return ""
}

// parseTime parses a timestamp in the given unit.
func parseTime(unit, written string) (time.Time, error) {
	if strings.HasPrefix(unit, "iso") {
		return time.Parse(layoutS, strings.TrimSuffix(written, "Z")) // Parse also accepts a fraction of a second
	}
	if unit == unitAny {
		if len(written) < 10 || len(written) > 19 || strings.Trim(written, "0123456789") != "" {
			return time.Time{}, fmt.Errorf("a nonce needs 10 to 19 digits")
		}
		written = written[:10]
	}
	n, err := strconv.ParseInt(written, 10, 64)
	switch {
	case unit == "ns":
		return time.Unix(0, n), err
	case unit == "us", unit == unitMSOrUS && n >= firstMicrosecond:
		return time.UnixMicro(n), err
	case unit == "ms", unit == unitMSOrUS:
		return time.UnixMilli(n), err
	}
	return time.Unix(n, 0), err
}

func checkTimeUnit(literals []string) error {
	if formatTime(literals[0], time.Unix(0, 0)) == "" {
		return fmt.Errorf("unknown time unit %q; use ns, us, ms, ms_or_us, s, iso_ms, iso_s or any", literals[0])
	}
	return nil
}

// checkTimestamp refuses a timestamp that is older than the broker accepts or more than maxFutureOffset in the future.
func (e *signer) checkTimestamp(written string) error {
	clock := e.profile.Clock
	t, err := parseTime(clock.Unit, written)
	if err != nil && clock.Unit == unitAny {
		return malformed("the nonce must be the current time in seconds or a smaller unit")
	}
	if err != nil {
		return malformed("the timestamp must be in the unit that %s expects: %s", e.profile.Title, clock.Unit)
	}
	// Sub saturates at 292 years, and the smallest duration has no negative. So each direction needs its own subtraction.
	if age := e.now.Sub(t); age > clock.Window {
		return fmt.Errorf("%w: the request is %s old; at most %s is allowed", ErrClock, age.Round(time.Millisecond), clock.Window)
	}
	if ahead := t.Sub(e.now); ahead > maxFutureOffset {
		return fmt.Errorf("%w: the timestamp is %s in the future; at most %s is allowed", ErrClock, ahead.Round(time.Millisecond), maxFutureOffset)
	}
	return nil
}

// checkExpiry refuses a request that has expired, or that the broker would accept for longer than the profile allows.
func (e *signer) checkExpiry(written string) error {
	clock := e.profile.Clock
	t, err := parseTime(clock.Unit, written)
	if err != nil {
		return malformed("the end of the request's validity must be in the unit that %s expects: %s", e.profile.Title, clock.Unit)
	}
	if ago := e.now.Sub(t); ago > 0 {
		return fmt.Errorf("%w: the request expired %s ago", ErrClock, ago.Round(time.Millisecond))
	}
	if left := t.Sub(e.now); left > clock.Window {
		return fmt.Errorf("%w: the request expires in %s; at most %s is allowed", ErrClock, left.Round(time.Millisecond), clock.Window)
	}
	return nil
}

// limitValidityWindow refuses a request whose validity window is longer than the profile allows. written is the window in milliseconds, or ""
// if the request sets none. If the window's place is known, the gateway shortens it instead, after the lease has been verified.
func (e *signer) limitValidityWindow(at *place, written string) error {
	asked, isNumber := money.ParsePlain(written)
	switch allowed := e.profile.Clock.Window; {
	case written == "" || isNumber && !money.Int(allowed.Milliseconds()).Less(asked):
		return nil
	case at == nil || !isNumber || e.purpose == signing:
		return fmt.Errorf("%w: the request asks the exchange to accept it for longer than %s", ErrClock, allowed)
	case e.purpose == verifying:
		return nil
	default:
		return e.request.put(*at, strconv.FormatInt(allowed.Milliseconds(), 10))
	}
}
