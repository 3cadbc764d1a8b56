package broker

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
)

// RateScope says which requests share a rate limit.
type RateScope string

// The scopes of rate limits.
const (
	PerAddress    RateScope = "address"    // all requests of a node
	PerCredential RateScope = "credential" // the requests with one credential
	PerEndpoint   RateScope = "endpoint"   // the requests with one credential, method and path
)

// RateLimit describes a rate limit of a broker. The listed hosts share the limit. Without a list, each host has its own.
type RateLimit struct {
	Match   `yaml:",inline"`
	Classes []Class        `yaml:"classes"` // empty for all classes
	Effects []trade.Effect `yaml:"effects"` // empty for all requests
	Per     RateScope      `yaml:"per"`
	Limit   int64          `yaml:"limit"` // in each Window; 0 if the profile does not know it
	Window  time.Duration  `yaml:"window"`
	// Refills means that the broker's counter falls steadily, by Limit in each Window. Otherwise a request counts for a whole Window.
	Refills bool `yaml:"refills"`
	// Response names the headers that report the state of the limit.
	Response struct {
		Used      string `yaml:"used"` // since the last multiple of Window
		Remaining string `yaml:"remaining"`
		Limit     string `yaml:"limit"`
		Reset     string `yaml:"reset"` // see resetTime
	} `yaml:"response"`
	// Exceeded, if set, describes the response with which the broker refuses a request because of this limit.
	Exceeded *struct {
		Status   int           `yaml:"status"`
		Contains string        `yaml:"contains"` // a text in the body
		Wait     time.Duration `yaml:"wait"`     // if the response has no Retry-After
	} `yaml:"exceeded"`
}

func (l *RateLimit) compile(p *Profile) error {
	h := &l.Response
	switch {
	case l.Per != PerAddress && l.Per != PerCredential && l.Per != PerEndpoint:
		return errors.New("per must be address, credential or endpoint")
	case l.Limit < 0 || (l.IsCountedLocally() || l.isReportedInHeaders()) != (l.Window > 0):
		return errors.New("window must be set together with a positive limit or response headers")
	case l.Refills && !l.IsCountedLocally():
		return errors.New("refills needs a limit, and cannot be combined with response")
	case h.Used != "" && (l.Limit == 0 || h.Remaining != ""):
		return errors.New("response.used needs a limit and cannot be combined with response.remaining")
	case l.Exceeded != nil && (http.StatusText(l.Exceeded.Status) == "" || l.Exceeded.Contains == "" || l.Exceeded.Wait < 0):
		return errors.New("exceeded needs an HTTP status and a text that the body contains")
	}
	for _, effect := range l.Effects {
		if !slices.Contains([]trade.Effect{trade.Increases, trade.Reduces, trade.Setting, trade.Stops}, effect) {
			return fmt.Errorf("unknown effect %q", effect)
		}
	}
	for _, class := range l.Classes {
		if !slices.ContainsFunc(p.Endpoints, func(e Endpoint) bool { return e.Class == class }) {
			return fmt.Errorf("no endpoint has the class %q", class)
		}
	}
	return l.check(p)
}

func (l *RateLimit) isReportedInHeaders() bool {
	return l.Response.Used != "" || l.Response.Remaining != ""
}

// IsCountedLocally reports whether the node must count requests itself, because the broker's responses do not report the usage.
func (l *RateLimit) IsCountedLocally() bool { return l.Limit > 0 && !l.isReportedInHeaders() }

// IsExceededBy reports whether a response is the broker's refusal because of this limit, as Exceeded describes it.
func (l *RateLimit) IsExceededBy(status int, body []byte) bool {
	return l.Exceeded != nil && status == l.Exceeded.Status && bytes.Contains(body, []byte(l.Exceeded.Contains))
}

// RateLimits returns the limits that apply to the request, in the profile's order. A response reports only one limit, so the result
// contains only the first limit with response headers.
func (c *Call) RateLimits() (limits []*RateLimit) {
	for i := range c.profile.RateLimits {
		l := &c.profile.RateLimits[i]
		if l.isReportedInHeaders() && slices.ContainsFunc(limits, (*RateLimit).isReportedInHeaders) {
			continue
		}
		if syntax.EmptyOrContains(l.Classes, c.Class()) && syntax.EmptyOrContains(l.Effects, c.Effect()) && l.Matches(c.profile, c.request) {
			limits = append(limits, l)
		}
	}
	return limits
}

// PublicRateLimits returns the limits that apply to requests without a credential.
func (p *Profile) PublicRateLimits(host string) (limits []*RateLimit) {
	for i := range p.RateLimits {
		if l := &p.RateLimits[i]; l.Per == PerAddress && syntax.EmptyOrContains(l.Hosts, p.listedHost(host)) {
			limits = append(limits, l)
		}
	}
	return limits
}

// Budget says how much of a rate limit is left, in the broker's unit.
type Budget struct {
	Left, Limit int64     // Limit is positive
	Resets      time.Time // when the whole limit is available again
}

// Budget returns what a response reports about the limit. ok is false if the response reports nothing.
func (l *RateLimit) Budget(header http.Header, now time.Time) (b Budget, ok bool) {
	if used, ok := headerNumber(header, l.Response.Used); ok {
		return Budget{Left: max(0, l.Limit-used), Limit: l.Limit, Resets: now.Truncate(l.Window).Add(l.Window)}, true
	}
	left, ok := headerNumber(header, l.Response.Remaining)
	if !ok {
		return Budget{}, false
	}
	limit, _ := headerNumber(header, l.Response.Limit)
	wait := l.Window // at most, so that a wrong clock or header cannot stop requests for long
	if reset, ok := headerNumber(header, l.Response.Reset); ok {
		wait = min(wait, resetTime(reset, now).Sub(now))
	}
	return Budget{Left: left, Limit: max(cmp.Or(limit, l.Limit), left, 1), Resets: now.Add(wait)}, true
}

func headerNumber(header http.Header, name string) (int64, bool) {
	text := header.Get(name)
	if text == "" {
		return 0, false
	}
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil && n >= 0
}

// resetTime interprets a number by its size: as Unix time in milliseconds, as Unix time in seconds, or as milliseconds from now.
func resetTime(n int64, now time.Time) time.Time {
	switch {
	case n >= 1e12:
		return time.UnixMilli(n)
	case n >= 1e9:
		return time.Unix(n, 0)
	}
	return now.Add(time.Duration(n) * time.Millisecond)
}
