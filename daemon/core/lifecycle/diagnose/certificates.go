package diagnose

import (
	"time"

	warderv1 "warder/api/warder/v1"
)

// A certificate causes a warning when it has less than this time left. Renewal is due at least a month earlier, so a warning means that
// renewal is failing. The alerts have the same limits.
const (
	nodeExpiryWarning      = 90 * 24 * time.Hour
	authorityExpiryWarning = 900 * 24 * time.Hour
)

// Expiries contains the facts for [Certificates].
type Expiries struct {
	Node, Authority time.Time
	// OverdueCallers is the number of identities that have not renewed their certificate in time.
	OverdueCallers int
}

// Certificates checks whether certificates have expired or expire soon.
func Certificates(now time.Time, expiries Expiries) Findings {
	r := Report{Check: warderv1.Check_CHECK_CERTIFICATES}
	check := func(name string, expiry time.Time, warning time.Duration, remedy string) {
		switch date := expiry.UTC().Format(time.RFC3339); {
		case now.After(expiry):
			r.fault(remedy, "%s expired at %s", name, date)
		case expiry.Sub(now) < warning:
			r.Warn(remedy, "%s expires at %s", name, date)
		default:
			r.OK("%s is valid until %s", name, date)
		}
	}
	check("the node's certificate", expiries.Node, nodeExpiryWarning, "make sure that the node is unsealed, reaches a leader and has the right time; it then renews the certificate")
	check("the authority's certificate", expiries.Authority, authorityExpiryWarning, "check the node's clock, then run warder operator rotate authority")
	if expiries.OverdueCallers > 0 {
		r.Warn("warder status names them; each runs warder identity renew, or gets a new certificate from warder identity issue",
			"identities whose certificate expires soon or has expired: %d", expiries.OverdueCallers)
	}
	return r.Findings
}
