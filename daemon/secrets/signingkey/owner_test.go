package signingkey_test

import (
	"testing"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/signingkey"
	"warder/internal/testkit/ruletest"
)

func TestWhoMaySignWithAKeyThatHasAnOwner(t *testing.T) {
	owner, device, job := ruletest.Must(
		identity.ParsePrincipal("device:plant/a"),
	), ruletest.Must(identity.ParsePrincipal("device:plant/b")), ruletest.Must(
		identity.ParsePrincipal("workload:plant/build"),
	)
	check := func(purpose signingkey.Purpose, isEnforced bool, signer identity.Principal) error {
		return signingkey.Spec{Purpose: purpose, Owner: owner, OwnerEnforced: isEnforced}.CheckSigner(signer)
	}
	ruletest.Accepted(t, map[string]error{
		"its owner":                      check(signingkey.PurposeTelemetry, true, owner),
		"a build job, for firmware":      check(signingkey.PurposeFirmware, true, job),
		"anybody, if it is not enforced": check(signingkey.PurposeTelemetry, false, device),
	})
	ruletest.RefusedAs(t, signingkey.ErrNotOwner, map[string]error{
		"a build job, for telemetry":   check(signingkey.PurposeTelemetry, true, job),
		"another device, for firmware": check(signingkey.PurposeFirmware, true, device),
	})
}
