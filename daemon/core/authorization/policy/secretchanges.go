package policy

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/version"
	"warder/keystore/kv"
)

// This file has two rules that count only in a policy that release 0.9.0 or later has stored, so that an upgrade adds no power:
//
//   - A permit can let a workload delete a secret.
//   - The actions that change a secret have context.vault_path.

// secretChanges has names, because [Declare] reads lists of actions.
var secretChanges = []Action{"credential.write", "credential.rotate", "credential.delete"}

// ChangesSecret reports whether the action stores, replaces or deletes a credential.
func (a Action) ChangesSecret() bool { return slices.Contains(secretChanges, a) }

// testsVaultPath reports whether a statement has the term "context has vault_path".
func (s statement) testsVaultPath() bool {
	for term := range terms(s.tree().Conditions) {
		if has, isTest := term.(ast.NodeTypeHas); isTest && has.Value == VaultPathAttribute {
			return true
		}
	}
	return false
}

// needsSecretChanges reports whether earlier releases may refuse the statement.
func (s statement) needsSecretChanges() bool {
	if permitsWorkloads(s.policy, CredentialDelete) {
		return true
	}
	return s.mentions.vaultPath && !s.testsVaultPath() && slices.ContainsFunc(secretChanges, s.namesAction)
}

// dependsOnSecretChanges reports whether the two rules make a difference to a policy.
func (d *compiledDocument) dependsOnSecretChanges() bool {
	return slices.ContainsFunc(d.statements, func(s statement) bool { return s.needsSecretChanges() || s.testsVaultPath() })
}

// getsSecretChanges reports whether a policy that is stored now needs the mark [Stored.HasSecretChanges].
func (d *compiledDocument) getsSecretChanges(tx *kv.Tx) (bool, error) {
	if slices.ContainsFunc(d.statements, statement.needsSecretChanges) {
		return true, upgrade.Require(tx, version.Release090, "a workload's permit to delete, or context.vault_path in a write")
	}
	if !d.dependsOnSecretChanges() {
		return false, nil
	}
	return upgrade.Enabled(tx, version.Release090)
}

// withoutPathInChanges returns the statement as earlier releases read it: "context has vault_path" is false for a change of a secret.
// It edits Cedar's JSON format, in which no string can look like a term.
func (s statement) withoutPathInChanges() (*cedar.Policy, error) {
	const test = `{"has":{"left":{"Var":"context"},"attr":"vault_path"}}`
	const isAction = `{"==":{"left":{"Var":"action"},"right":{"Value":{"__entity":{"type":"Action","id":%q}}}}}`
	narrowed := test
	for _, action := range secretChanges {
		narrowed = fmt.Sprintf(`{"&&":{"left":%s,"right":{"!":{"arg":`+isAction+`}}}}`, narrowed, action)
	}
	encoded, err := s.policy.MarshalJSON()
	if err != nil {
		return nil, err
	}
	var policy cedar.Policy
	return &policy, policy.UnmarshalJSON(bytes.ReplaceAll(encoded, []byte(test), []byte(narrowed)))
}
