package authorization

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/kv"
)

// This file has the judges of the rows for identities, policies and approvals.

var (
	givesCertificate = givesAccess("issues a certificate, whose holder has all rights of the identity")
	judgeEnable      = givesAccess("enables the identity again")
)

// judgePutPolicy counts each new text as loosening: even a further forbid can demand approvers whom its author chooses.
func judgePutPolicy(_ context.Context, tx *kv.Tx, change *access.Change) error {
	at := change.Target.Resource
	document := policy.Document{ID: at.Name, Namespace: at.Namespace, Text: change.Message.(*warderv1.PutPolicyRequest).GetText()}
	change.Requires = policy.RequirementsToStore(document)
	change.RequiresBecause = "show one before you store this policy, so that it cannot lock you out"
	stored, exists, err := policy.FindTx(tx, at.Namespace, at.Name)
	change.Replaces(stored.Text)
	switch {
	case err != nil:
		return err
	case !exists:
		change.Add(effect.Loosens("adds a policy, which can permit more").AsTyped().GiveAccess())
	case stored.Text != document.Text, stored.HasDormantPermits():
		change.Add(effect.Loosens("replaces the policy's text, which can permit more or forbid less").GiveAccess())
	}
	return nil
}

func judgeDeletePolicy(_ context.Context, tx *kv.Tx, change *access.Change) error {
	at := change.Target.Resource
	stored, exists, err := policy.FindTx(tx, at.Namespace, at.Name)
	if prunesUnknownGrant(change.Message.(*warderv1.DeletePolicyRequest), stored) {
		return fmt.Errorf("%w: %s/%s", errUnknownGrant, at.Namespace, at.Name)
	}
	if exists {
		judgeDeletionOf(stored, change)
	} else {
		change.Replaces("")
	}
	return err
}

var errUnknownGrant = problem.Public(problem.IllegalState, "this program would delete a grant that it does not know as one",
	problem.Hint("upgrade the program that runs warder apply; to end the grant, run warder policy revoke"))

// prunesUnknownGrant reports whether "apply --prune" of release 0.9.0 takes a grant for a policy that has lost its file.
func prunesUnknownGrant(request *warderv1.DeletePolicyRequest, stored policy.Stored) bool {
	if stored.Grant == nil || request.ExpectedRevision == nil || request.GetIsGrant() {
		return false
	}
	return stored.Grant.IsPattern() || stored.NeedsRelease0100()
}

func judgeDeletionOf(stored policy.Stored, change *access.Change) {
	change.Replaces(stored.Text)
	switch {
	case policy.DeletionLoosens(stored):
		change.Add(effect.Loosens("deletes a policy that forbids something").GiveAccess())
	case change.Caller.Principal.Kind == identity.Workload && policy.MayApplyToOperators(stored):
		change.Add(effect.Loosens("deletes a policy that operators may need to watch or stop this workload"))
	}
}

func judgeCreateIdentity(_ context.Context, _ *kv.Tx, change *access.Change) error {
	control := change.Target.Control
	created := effect.Loosens("registers %s in %s", control.Identity, describeGroups(control.Groups)).AsTyped()
	if len(change.Message.(*warderv1.CreateIdentityRequest).GetCsr()) > 0 { // otherwise nobody can act as it yet
		created = effect.Loosens("%s, and gives it a certificate", created.Text).AsTyped().GiveAccess()
	}
	change.AddQuoting("", created)
	return nil
}

// givesAccess returns a judge that also notes an identity's first epoch, because the hashes of stored approvals cover that.
func givesAccess(text string) access.Judge {
	return func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		known, _ := registry.GetTx(tx, change.Target.Control.Identity) // the handler returns the error
		change.Replaces(max(known.Epoch, 1))                           // a factor can be shown before the identity is created
		change.AddQuoting("", effect.Loosens("%s", text).AsTyped().GiveAccess())
		return nil
	}
}

func judgeDisable(_ context.Context, _ *kv.Tx, change *access.Change) error {
	change.AddQuoting("", effect.Interrupts("ends all access of the identity; to undo that, run: warder identity enable %s", change.Target.Object))
	return nil
}

// judgeSetGroups counts fewer groups as loosening too, because a forbid can name a group.
func judgeSetGroups(_ context.Context, tx *kv.Tx, change *access.Change) error {
	control := change.Target.Control
	known, err := registry.GetTx(tx, control.Identity)
	if err != nil && !errors.Is(err, registry.ErrNotFound) {
		return err
	}
	if before, after := describeGroups(known.Groups), describeGroups(control.Groups); before != after {
		moved := effect.Loosens("moves %s from %s to %s", control.Identity, before, after).GiveAccess()
		moved.IsAsTyped = !slices.ContainsFunc(known.Groups, func(group identity.Name) bool { return !slices.Contains(control.Groups, group) })
		change.Add(moved)
	}
	return nil
}

func describeGroups(groups []identity.Name) string {
	names := slices.Compact(slices.Sorted(slices.Values(rpc.ConvertAll(groups, identity.Name.String))))
	switch len(names) {
	case 0:
		return "no group"
	case 1:
		return "the group " + names[0]
	}
	return "the groups " + strings.Join(names, ", ")
}

// judgeVote returns the judge of an approval or of break-glass. Both let a request pass that a policy holds back.
func judgeVote(verb string) access.Judge {
	return func(_ context.Context, _ *kv.Tx, change *access.Change) error {
		stored := change.Target.Object.(storedApproval)
		on := strings.TrimRight(fmt.Sprintf("%s %s/%s", stored.Resource.Type, stored.Resource.Namespace, stored.Resource.Name), "/")
		if stored.Entry != nil {
			change.Add(effect.Loosens("lets %s %s with the %s", stored.Requester, stored.Entry, on).AsTyped().Announce())
			return nil
		}
		change.Add(effect.Loosens("%s the request %s of %s: %s on %s", verb, stored.Hash, stored.Requester, stored.Action, on).AsTyped())
		return nil
	}
}
