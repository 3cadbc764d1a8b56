package policy

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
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

// dependsOnSecretChanges reports whether the two rules make a difference to a statement.
func (s statement) dependsOnSecretChanges() bool {
	if permitsWorkloads(s.policy, CredentialDelete) || s.testsVaultPath() {
		return true
	}
	return s.mentions.vaultPath && slices.ContainsFunc(secretChanges, s.namesAction)
}

// dependsOnSecretChanges reports whether a policy that is stored now needs the mark [Stored.HasSecretChanges].
func (d *compiledDocument) dependsOnSecretChanges() bool {
	return slices.ContainsFunc(d.statements, statement.dependsOnSecretChanges)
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
