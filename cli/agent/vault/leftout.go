package vault

import "strings"

// leftOut has the parts of Vault's API that Warder's agents do not serve, by their paths. Each has the rest of the text for [Unsupported].
var leftOut = map[string]string{
	"sys/wrapping": `wrap responses; give the program its own login, with "warder issuer add"`,
	"cubbyhole":    "have cubbyholes; store the value in a key-value mount",
	"sys/policy":   administration("policies", "policy"),
	"sys/policies": administration("policies", "policy"),
	"sys/auth":     administration("auth methods", "issuer"),
	"auth":         administration("roles, users or other tokens", "issuer"),
	"identity":     administration("entities and groups", "identity"),
	"sys/audit":    administration("the audit log", "audit"),
	"sys/storage":  administration("storage", "backup"),
	"sys":          `serve this path; "warder help from-vault" has Warder's commands`,
}

func administration(subject, command string) string {
	return "manage " + subject + ` through Vault's API; use "warder ` + command + `", and see "warder help from-vault"`
}

// refuseLeftOut returns nil for a path that Vault has only if somebody mounts an engine there.
func refuseLeftOut(path string) error {
	if known, _, found := longestPrefix(leftOut, path); found {
		return Unsupported(strings.Replace(leftOut[known], "this path", path, 1))
	}
	return nil
}
