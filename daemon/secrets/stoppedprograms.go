package secrets

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/secrets/credential"
	"warder/internal/envfields"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file finds the running programs that a change of a secret would stop. Only a dry run looks for them: the client decides whether
// to go on, and a write through an endpoint, which cannot be confirmed, must not pay for the search.

// Replacement has the fields of a secret before and after a change. After is empty for a deletion.
type Replacement struct{ Before, After credential.Values }

// ReplacementJudges returns the judges for each RPC that replaces or deletes a secret's value. They call judge in the dry run of a valid
// change, unless its purpose is to end a leaked value. judge must not keep the values.
func ReplacementJudges(
	clock func() time.Time, judge func(context.Context, *kv.Tx, *access.Change, Replacement) error,
) map[string]access.Judge {
	withValues := func(ctx context.Context, tx *kv.Tx, change *access.Change) error {
		if !change.IsOnlyChecked() {
			return nil
		}
		h := credential.Handle{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name}
		before, _, err := credential.Find(tx, h).Reveal(tx, 0, clock())
		if err != nil {
			return nil // no program can read a missing or damaged secret, and it must stay deletable
		}
		defer before.Wipe()
		after, isChecked := valuesAfter(tx, h, change.Message, clock())
		defer after.Wipe()
		if !isChecked {
			return nil
		}
		return judge(ctx, tx, change, Replacement{before, after})
	}
	return map[string]access.Judge{
		warderv1connect.CredentialServiceRotateCredentialProcedure: withValues,
		warderv1connect.CredentialServiceDeleteCredentialProcedure: withValues,
		warderv1connect.SecretServiceRestoreSecretProcedure:        withValues,
	}
}

// valuesAfter returns the fields that a request makes active. isChecked is false if the request ends a leaked value, or is invalid.
func valuesAfter(tx *kv.Tx, h credential.Handle, message any, now time.Time) (_ credential.Values, isChecked bool) {
	switch request := message.(type) {
	case *warderv1.RotateCredentialRequest:
		if destroysReplaced(request) {
			return nil, false
		}
		next := credential.Change{
			Values: credential.Values{}, Keep: request.GetKeepOtherFields(), Remove: request.GetRemoveFields(), From: request.GetKeepFromVersion(),
		}
		defer next.Values.Wipe()
		for _, field := range request.GetFields() {
			next.Values[field.GetName()] = keystore.NewSecret(bytes.Clone(field.GetValue()))
		}
		values, err := credential.ValuesAfter(tx, h, next, now)
		return values, err == nil && len(values) > 0
	case *warderv1.RestoreSecretRequest:
		values, err := credential.ValuesToRestore(tx, h, selectorOf(request), now)
		return values, err == nil
	}
	return nil, true
}

// judgeReplacement names the programs that can read a secret now, and would lose it or one of their fields, or fail at their next start.
func (r runningPrograms) judgeReplacement(ctx context.Context, tx *kv.Tx, change *access.Change, values Replacement) error {
	h := credential.Handle{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name}
	pathBefore, pathAfter := values.Before.Origin().FullPath(), values.After.Origin().FullPath()
	policies, isKey := r.node.Policies.Current(), credential.Find(tx, h).IsKey()
	mayRead := func(p program, request access.ProgramRequest, path string) bool {
		request.Facts = access.Facts{Context: credential.ContextOfPath(path), IsRestricted: isKey}
		return (p.vaultPath == "" || p.vaultPath == path) && request.IsAllowedBy(policies)
	}
	programs, _ := r.holding(ctx, h) // a damaged report must not stop a write
	var losses, harmful, harmed []string
	for _, p := range programs {
		known, _ := r.node.Identities.Lookup(p.Holder)
		for _, request := range p.Request(known).Ages() {
			switch lost := values.lostFields(p.fields); {
			case !mayRead(p, request, pathBefore):
			case len(values.After) == 0, !mayRead(p, request, pathAfter):
				losses = append(losses, p.Loss(change.Caller, ""))
			case len(lost) > 0:
				losses = append(losses, p.Loss(change.Caller, "the field "+strings.Join(lost, " and ")))
			default:
				if fields := r.harmfulFields(tx, p, values); len(fields) > 0 {
					harmful, harmed = append(harmful, fields...), append(harmed, p.Loss(change.Caller, ""))
				}
			}
		}
	}
	if len(losses) > 0 {
		change.Add(feature.StopsPrograms(losses))
	}
	if len(harmed) > 0 {
		const text = "takes %s at the next start, because the field %s would set a variable twice, set one such as PATH, or not fit into one"
		change.Add(effect.Interrupts(text, effect.NameSome(harmed), effect.NameSome(harmful)).StopPrograms())
	}
	return nil
}

// lostFields returns those of a program's fields that the change removes. A program that names none uses all.
func (r Replacement) lostFields(declared []string) []string {
	used := slices.DeleteFunc(slices.Clone(declared), envfields.IsMark)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Before)), func(name string) bool {
		_, isKept := r.After[name]
		isUsed := len(used) == 0 || slices.Contains(used, name)
		return isKept || !isUsed || name == vaultorigin.Field
	})
}
