// Package issuerpreset has the defaults of an issuer's settings. Nodes fill them in, and "warder apply" compares files with them.
package issuerpreset

import "time"

// AccountClaim is the default claim that names a person's account.
const AccountClaim = "email"

// Defaults are the settings that an issuer has unless it states others.
type Defaults struct {
	URL string
	TTL time.Duration
	// SingleUse is false if the platform gives a workload the same token again. A restarted process could otherwise not sign in.
	SingleUse bool
}

// Of returns the defaults of a preset.
func Of(preset string) Defaults {
	const job, workload, workingDay = 15 * time.Minute, time.Hour, 10 * time.Hour
	switch preset {
	case "github-actions":
		return Defaults{URL: "https://token.actions.githubusercontent.com", TTL: job, SingleUse: true}
	case "gitlab":
		return Defaults{URL: "https://gitlab.com", TTL: job}
	case "google":
		return Defaults{URL: "https://accounts.google.com", TTL: workload}
	case "aws", "jwt":
		return Defaults{TTL: workload, SingleUse: true}
	case "oidc":
		return Defaults{TTL: workingDay, SingleUse: true}
	}
	return Defaults{TTL: workload}
}
