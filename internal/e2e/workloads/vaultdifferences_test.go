//go:build e2e

package workloads_test

import (
	"net/http"
	"slices"
	"strings"
)

// This file has all that [TestVaultIsTheSpecification] lets Warder do differently. "What Warder lacks" in from-vault.md follows it.

// ignoredFields are not compared. Each has its reason.
var ignoredFields = map[string]string{
	"created_by":             "the audit log says who has changed a secret",
	"deleted_by":             "the audit log says who has changed a secret",
	"last_updated_by":        "the audit log says who has changed a secret",
	"last_renewal":           "the audit log has a token's renewals",
	"last_renewal_time":      "the audit log has a token's renewals",
	"description":            "the agents' flags make the mounts, and describe none",
	"accessor":               "it is random",
	"uuid":                   "it is random",
	"running_plugin_version": "Warder has no plugins",
	"deprecation_status":     "Warder has no plugins",
}

// fact is what a [routeGroup] knows about one of its requests.
type fact string

const (
	// isImplied means that Vault's policy lacks the request, and has the right to the secret's data that Warder's action stands for.
	isImplied fact = "implied"
	// isInvalid means that the body or the query is malformed.
	isInvalid fact = "invalid"
	// isLeftOut means that the design leaves the route or the setting out.
	isLeftOut fact = "left out"
	// endsValues means that the request destroys versions, and that its role may do so for good.
	endsValues fact = "ends values"
)

// difference is a request to which the two sides have answered differently.
type difference struct {
	request           vaultRequest
	atVault, atWarder plainAnswer
	// isEffect means that the answers are those of a later read, because the request's own were the same.
	isEffect bool
}

func (d difference) has(f fact) bool { return slices.Contains(d.request.facts, f) }

// is reports whether the request's own answers have these statuses.
func (d difference) is(atVault, atWarder int) bool {
	return !d.isEffect && d.atVault.status == atVault && d.atWarder.status == atWarder
}

var intendedDifferences = []struct {
	name, reason string
	matches      func(difference) bool
}{{
	"one action covers several of Vault's paths",
	"a secret is one resource: who may read or change its data may do so with its metadata",
	func(d difference) bool {
		return d.has(isImplied) && !d.isEffect && d.atVault.status == http.StatusForbidden
	},
}, {
	"a malformed request is refused before the rights are checked",
	"the agent cannot ask a node about a request that it cannot translate; the answer says nothing about a secret",
	func(d difference) bool { return d.has(isInvalid) && d.is(http.StatusForbidden, http.StatusBadRequest) },
}, {
	"a body that is not JSON gets status 400, where Vault has 500",
	"clients repeat a request after status 500, and this one can never succeed",
	func(d difference) bool {
		isBlamed := d.is(http.StatusInternalServerError, http.StatusBadRequest)
		return d.has(isInvalid) && isBlamed && strings.Contains(d.atVault.errors, "malformed JSON")
	},
}, {
	"a patch of metadata stores a number as text, where Vault fails",
	"a write of metadata does so at both sides",
	func(d difference) bool {
		isAccepted := d.request.method == http.MethodPatch && d.is(http.StatusInternalServerError, http.StatusNoContent)
		return isAccepted && strings.Contains(d.atVault.errors, "cannot unmarshal number into Go struct field KeyMetadata.custom_metadata")
	},
}, {
	"left out, with Warder's way in the error",
	"response wrapping, administration, and settings that would drop history",
	func(d difference) bool {
		return d.has(isLeftOut) && d.atWarder.status == http.StatusMethodNotAllowed && strings.Contains(d.atWarder.errors, "warder ")
	},
}, {
	"a destruction is refused while another version, or a deleted path, has one of its values",
	"a destruction that reports success has destroyed the value",
	func(d difference) bool {
		return d.has(endsValues) && d.is(http.StatusNoContent, http.StatusBadRequest) && strings.Contains(d.atWarder.errors, "would live on")
	},
}, {
	"a destruction also takes the versions that have only its values",
	"a destruction that reports success has destroyed the value",
	func(d difference) bool {
		intact := func(a plainAnswer) string { return strings.ReplaceAll(a.body, `"destroyed":true`, `"destroyed":false`) }
		const mark = `"destroyed":true`
		hasMore := strings.Count(d.atWarder.body, mark) > strings.Count(d.atVault.body, mark)
		return d.has(endsValues) && hasMore && intact(d.atVault) == intact(d.atWarder)
	},
}, {
	"the refusal to patch a deleted version has no metadata",
	"the node's refusal carries none, and the caller may lack the right to read it",
	func(d difference) bool {
		return d.request.method == http.MethodPatch && d.is(http.StatusNotFound, http.StatusNotFound) && d.atWarder.body == "{}"
	},
}}

// intention returns the name of the intended difference, or "".
func (d difference) intention() string {
	for _, intended := range intendedDifferences {
		if intended.matches(d) {
			return intended.name
		}
	}
	return ""
}
