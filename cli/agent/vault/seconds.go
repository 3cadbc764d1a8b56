package vault

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// seconds is a duration as Vault's API takes it: a number of seconds, or a text such as "90m" or "2d".
type seconds int64

func (s *seconds) UnmarshalJSON(data []byte) error {
	text, unit := strings.Trim(string(data), `"`), int64(1)
	if text == "" || text == "null" {
		return nil
	}
	if days, inDays := strings.CutSuffix(text, "d"); inDays {
		text, unit = days, 24*60*60
	}
	if number, err := strconv.ParseUint(text, 10, 32); err == nil {
		*s = seconds(min(int64(number)*unit, math.MaxUint32))
		return nil
	}
	duration, err := time.ParseDuration(text)
	if err != nil || unit != 1 || duration < 0 {
		return fmt.Errorf("invalid duration %s", data)
	}
	*s = seconds(min(math.Ceil(duration.Seconds()), math.MaxUint32))
	return nil
}

func (s seconds) duration() time.Duration { return time.Duration(s) * time.Second }

// Increment returns how long a request to renew a token asks it to last, or 0 if the request does not say.
func Increment(r *Request) (time.Duration, error) {
	var body struct{ Increment seconds }
	err := r.Decode(&body)
	return body.Increment.duration(), err
}
