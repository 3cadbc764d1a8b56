package console

import (
	"slices"
	"strings"

	"warder/cli/internal/failure"
)

// resourceTypes are those of the audit log.
var resourceTypes = []string{
	"audit", "backup", "cluster", "credential", "database", "databaserole", "device", "deviceca", "deviceprofile", "identity", "issuer",
	"key", "namespace", "policy", "signer", "token",
}

// resourceForSearch returns TYPE or TYPE:NAME as the audit log has it. It refuses an unknown type, which would only match nothing.
func resourceForSearch(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	kind, name, _ := strings.Cut(text, ":")
	kind = strings.ToLower(kind)
	if kind == "secret" {
		kind = "credential"
	}
	if !slices.Contains(resourceTypes, kind) {
		return "", failure.New("write it like secret:shop/db; the other types are "+strings.Join(resourceTypes, ", "),
			"the resource %q has no known type", text)
	}
	return strings.TrimSuffix(kind+":"+name, ":"), nil
}
