package policy

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// The attributes that the context of every action has.
const (
	// LoosensAttribute is true if the request lets somebody do or risk more, or lets less be noticed.
	LoosensAttribute = "loosens"
	revealsAttribute = "reveals"
	// DestroysAttribute is true if the request destroys a key or a secret for good.
	DestroysAttribute = "destroys"
)

const changeSchema = `
        loosens: Bool,
        reveals: Bool,
        destroys: Bool,`

// The built-in actions with [ActionSpec.NeverLoosens], besides those that end with ".read", and those with [ActionSpec.Reveals].
var (
	neverLoosening = []Action{
		SystemStatus, SystemDebug, SystemSeal, ClusterRemove, ClusterStepDown, ClusterRotateRoot, ClusterRotateAuthority, ClusterRotateData,
		RecoveryChallenge, RecoveryDrill, IdentityRevoke, IssuerRemove, PolicyTest, CredentialReveal, CredentialSign, CredentialUse,
		KeySign, KeyEncrypt, KeyDecrypt, KeyRewrap, KeyDestroy, DeviceRenew, TokenIssue, TokenInspect, TokenRevoke,
		BackupCreate, BackupExport, TradingHalt,
	}
	revealing = []Action{CredentialReveal, KeyDecrypt, BackupExport}
)

// forEmergencies are the built-in actions with [ActionSpec.ForEmergencies], besides those that end with ".revoke".
var forEmergencies = []Action{
	TradingHalt, TradingResume, BackupCreate, BackupExport, BackupRead, BackupSchedule, RecoveryChallenge, RecoveryDrill,
	ApprovalApprove, ApprovalBreakGlass, SystemSeal, ClusterRemove, ClusterJoinToken, ClusterStepDown, ClusterRotateRoot,
	ClusterRotateAuthority, ClusterRotateData, IdentityUpdate, IssuerRemove, KeyDestroy, AuditAcknowledge,
}

// completeSpec sets what the table of built-in actions leaves out.
func completeSpec(spec ActionSpec) ActionSpec {
	spec.NeverLoosens = spec.NeverLoosens || strings.HasSuffix(string(spec.Name), ".read") || slices.Contains(neverLoosening, spec.Name)
	spec.Reveals = spec.Reveals || slices.Contains(revealing, spec.Name)
	spec.ForEmergencies = spec.ForEmergencies || strings.HasSuffix(string(spec.Name), ".revoke") || slices.Contains(forEmergencies, spec.Name)
	spec.HasParts = spec.HasParts || spec.Name == ACMEOrder
	spec.MayDestroy = spec.MayDestroy || spec.Name == KeyDestroy || spec.Name == CredentialDelete || spec.Name == CredentialRotate
	return spec
}

// MayLoosen reports whether a request with the action loosens if nothing else is known about it.
func (a Action) MayLoosen() bool {
	spec, exists := actionSpecs()[a]
	return exists && !spec.NeverLoosens
}

// Reveals reports whether the action gives its caller a secret.
func (a Action) Reveals() bool { return actionSpecs()[a].Reveals }

// IsUse reports whether the action uses its resource, and does not just describe, manage or stop it.
func (a Action) IsUse() bool {
	return a.Spec().NeverLoosens && !a.Spec().ForEmergencies && !strings.HasSuffix(string(a), ".read")
}

// Reader returns the action that reads what this one changes, such as limit.read for limit.write, or "" if there is none.
func (a Action) Reader() Action {
	subject, _, _ := strings.Cut(string(a), ".")
	return actionSpecs()[Action(subject+".read")].Name
}

// loosens returns the value of context.loosens.
func (r *Request) loosens() bool {
	if r.Loosens != nil {
		return *r.Loosens
	}
	if r.Principal.Kind == identity.Operator && (r.Action == CredentialUse || r.Action == CredentialSign) {
		// Administrators may send anything, and a bot's limit need not apply to them. So their key would be a way around the limit.
		class, effect := r.Context["class"], r.Context["effect"]
		return class != "read" && class != "cancel" && effect != "reduces" && effect != "stops"
	}
	return r.Action.MayLoosen()
}

// destroys returns the value of context.destroys.
func (r *Request) destroys() bool {
	if r.Destroys != nil {
		return *r.Destroys
	}
	return r.Action.Spec().MayDestroy
}

// withChange adds context.loosens, context.reveals and context.destroys to a request's context.
func withChange(context types.Record, r *Request) types.Record {
	all := types.RecordMap{LoosensAttribute: types.Boolean(r.loosens()), revealsAttribute: types.Boolean(r.Action.Reveals())}
	all[DestroysAttribute] = types.Boolean(r.destroys())
	maps.Insert(all, context.All())
	return types.NewRecord(all)
}

func isChangeAttribute(name string) bool {
	return name == LoosensAttribute || name == revealsAttribute || name == DestroysAttribute
}

// DeletionLoosens reports whether somebody could do more without a stored policy. That is not so if it only permits, and
// cannot fail: a damaged policy denies, and so does one that fails to evaluate.
func DeletionLoosens(stored Stored) bool {
	compiled, err := compileDocument(stored.Document)
	return err != nil || stored.Fault != nil || slices.ContainsFunc(compiled.statements, func(s statement) bool {
		return s.policy.Effect() == cedar.Forbid || s.mayFail() || s.namesAction(DeviceRenew) // renewal is open unless a policy names it
	})
}

// mayFail reports whether a valid statement has a term that is not known to evaluate always. Arithmetic can overflow, and only a request's
// own entities have attributes.
func (s statement) mayFail() bool {
	for term := range terms(s.tree().Conditions) {
		switch term := term.(type) {
		case ast.NodeValue, ast.NodeTypeVariable, ast.NodeTypeAnd, ast.NodeTypeOr, ast.NodeTypeNot, ast.NodeTypeIfThenElse,
			ast.NodeTypeEquals, ast.NodeTypeNotEquals, ast.NodeTypeLessThan, ast.NodeTypeLessThanOrEqual, ast.NodeTypeGreaterThan,
			ast.NodeTypeGreaterThanOrEqual, ast.NodeTypeIn, ast.NodeTypeIs, ast.NodeTypeIsIn, ast.NodeTypeHas, ast.NodeTypeLike,
			ast.NodeTypeSet, ast.NodeTypeContains, ast.NodeTypeContainsAll, ast.NodeTypeContainsAny, ast.NodeTypeIsEmpty:
		case ast.NodeTypeAccess:
			switch term.Arg.(type) {
			case ast.NodeTypeVariable, ast.NodeTypeAccess:
			default:
				return true
			}
		default:
			return true
		}
	}
	return false
}

// MayApplyToOperators reports whether the scope of one of a policy's statements can match an operator.
func MayApplyToOperators(stored Stored) bool {
	compiled, err := compileDocument(stored.Document)
	return err != nil || slices.ContainsFunc(compiled.statements, func(s statement) bool {
		return !scopeNamesKind(s.policy, "Workload") && !scopeNamesKind(s.policy, "Device")
	})
}

// FindTx reads a policy as part of a transaction. A damaged one has its Fault set.
func FindTx(tx *kv.Tx, namespace, name identity.Name) (stored Stored, found bool, err error) {
	key := Document{ID: name, Namespace: namespace}.key()
	value, revision, err := tx.Get(key)
	if errors.Is(err, kv.ErrNotFound) {
		return Stored{}, false, nil
	} else if err != nil {
		return Stored{}, false, err
	}
	stored, err = decode(kv.Item{Key: key, Value: value, Rev: revision})
	return stored, true, err
}
