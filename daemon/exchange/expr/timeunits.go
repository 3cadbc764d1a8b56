package expr

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// UnitAny is the time unit of brokers that accept any number as a nonce, if each nonce is greater than the one before. Warder requires the
// current time in seconds or a smaller unit, whose first ten digits are the seconds. After a nonce that is far too large, the broker
// would refuse every later request of the API key.
const UnitAny = "any"

// unitMSOrUS is the time unit of brokers that accept milliseconds and microseconds. Warder's own requests have milliseconds.
const unitMSOrUS = "ms_or_us"

// firstMicrosecond is the smallest timestamp that unitMSOrUS reads as microseconds. It has 16 digits, and is in the year 2001.
const firstMicrosecond = 1e15

const (
	LayoutMS = "2006-01-02T15:04:05.000Z"
	layoutS  = "2006-01-02T15:04:05"
)

// FormatTime writes a time as the broker expects it. It returns "" if the unit is unknown.
func FormatTime(unit string, t time.Time) string {
	t = t.UTC()
	switch unit {
	case "ns":
		return strconv.FormatInt(t.UnixNano(), 10)
	case "us":
		return strconv.FormatInt(t.UnixMicro(), 10)
	case "ms", unitMSOrUS:
		return strconv.FormatInt(t.UnixMilli(), 10)
	case "s", UnitAny:
		return strconv.FormatInt(t.Unix(), 10)
	case "iso_ms":
		return t.Format(LayoutMS)
	case "iso_s":
		return t.Format(layoutS)
	}
	return ""
}

// ParseTime parses a timestamp in the given unit.
func ParseTime(unit, written string) (time.Time, error) {
	if strings.HasPrefix(unit, "iso") {
		return time.Parse(layoutS, strings.TrimSuffix(written, "Z")) // Parse also accepts a fraction of a second
	}
	if unit == UnitAny {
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

func CheckTimeUnit(literals []string) error {
	if FormatTime(literals[0], time.Unix(0, 0)) == "" {
		return fmt.Errorf("unknown time unit %q; use ns, us, ms, ms_or_us, s, iso_ms, iso_s or any", literals[0])
	}
	return nil
}
