package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cedar-policy/cedar-go"

	"warder/daemon/core/base/identity"
)

// The annotations that turn a forbid statement into a requirement, and the ranges of their values.
const (
	secondFactorAnnotation = "second_factor"
	approvalsAnnotation    = "approvals"

	minSecondFactorAge = 30 * time.Second
	maxSecondFactorAge = 24 * time.Hour
	maxApprovals       = 16

	forEachChange = "each" // a value of @second_factor
)

// ConfirmationLifetime is how long after the second factor for a change its caller can make that change.
const ConfirmationLifetime = 5 * time.Minute

// Requirements are the steps that policies demand before a permitted request may run.
type Requirements struct {
	// SecondFactorWithin is how long ago the caller may have shown a second factor. It is 0 if the caller needs none.
	SecondFactorWithin time.Duration
	// FactorForEachChange means that the caller must have shown the factor for this very request. SecondFactorWithin is then set too.
	FactorForEachChange bool
	// Approvals has one element for each policy that demands approvals, sorted by the policy's name.
	Approvals []Demand
}

// Demand is a number of approvals that one policy demands. The approvers are the operators who have the action [ApprovalApprove] on
// that policy. So a namespace cannot choose the approvers for a policy of [System].
type Demand struct {
	Namespace identity.Name `json:"namespace"`
	Name      identity.Name `json:"name"`
	Count     int           `json:"count"`
}

// Policy returns the policy that demands the approvals.
func (d Demand) Policy() Resource {
	return Resource{Type: Policy, Namespace: d.Namespace, Name: d.Name}
}

// PolicyName returns the policy's "namespace/name".
func (d Demand) PolicyName() string { return d.Policy().id() }

// IsZero reports whether nothing is required.
func (r Requirements) IsZero() bool { return r.SecondFactorWithin == 0 && len(r.Approvals) == 0 }

// And returns the weakest requirements that include both r and other. It modifies neither.
func (r Requirements) And(other Requirements) Requirements {
	if within := other.SecondFactorWithin; within != 0 && (r.SecondFactorWithin == 0 || within < r.SecondFactorWithin) {
		r.SecondFactorWithin = within
	}
	r.FactorForEachChange = r.FactorForEachChange || other.FactorForEachChange
	if len(other.Approvals) > 0 {
		all := slices.Concat(r.Approvals, other.Approvals)
		slices.SortFunc(all, func(a, b Demand) int { return cmp.Or(cmp.Compare(a.PolicyName(), b.PolicyName()), b.Count-a.Count) })
		r.Approvals = slices.CompactFunc(all, func(a, b Demand) bool { return a.Policy() == b.Policy() })
	}
	return r
}

// Includes reports whether a request that meets r also meets other.
func (r Requirements) Includes(other Requirements) bool {
	both := r.And(other)
	return both.SecondFactorWithin == r.SecondFactorWithin && both.FactorForEachChange == r.FactorForEachChange && slices.Equal(both.Approvals, r.Approvals)
}

// OnlyFactor returns the requirements without their approvals.
func (r Requirements) OnlyFactor() Requirements {
	r.Approvals = nil
	return r
}

// SecondFactorMet reports whether the second factor of this sign-in is recent enough. It ignores FactorForEachChange.
func (r Requirements) SecondFactorMet(signIn SignIn) bool {
	age := signIn.SecondFactorAge
	return r.SecondFactorWithin == 0 || age.Known && age.Seconds < int64(r.SecondFactorWithin/time.Second)
}

// AllowsWith reports whether the request is allowed without further steps to a caller with this sign-in.
func (d Decision) AllowsWith(signIn SignIn) bool {
	return !d.Denied() && len(d.Requirements.Approvals) == 0 && !d.Requirements.FactorForEachChange && d.Requirements.SecondFactorMet(signIn)
}

// Denied reports whether the request is denied even to a caller who meets all requirements.
func (d Decision) Denied() bool { return !d.Allow && d.Requirements.IsZero() }

// requirements parses the statement's annotations.
// It refuses unknown annotations, because a misspelled requirement would not work as its author expects.
func (v *statementValidator) requirements() (found Requirements) {
	annotations := v.policy.Annotations()
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		switch name, value := string(key), string(annotations[key]); name {
		case "id", shareAnnotation, onlyAnnotation, untilAnnotation:
		case secondFactorAnnotation:
			if value == forEachChange {
				found.SecondFactorWithin, found.FactorForEachChange = ConfirmationLifetime, true
				continue
			}
			within, err := time.ParseDuration(value)
			if err != nil || within < minSecondFactorAge || within > maxSecondFactorAge {
				v.report(name, `@second_factor needs a time from 30s to 24h, or "each"`, `such as @second_factor("5m")`)
			}
			found.SecondFactorWithin = within
		case approvalsAnnotation:
			count, err := strconv.Atoi(value)
			if err != nil || count < 1 || count > maxApprovals {
				v.report(name, fmt.Sprintf("@approvals needs a number from 1 to %d", maxApprovals), `such as @approvals("2")`)
			}
			found.Approvals = []Demand{{Namespace: v.doc.Namespace, Name: v.doc.ID, Count: count}}
		default:
			known := []string{"id", secondFactorAnnotation, approvalsAnnotation, shareAnnotation, onlyAnnotation, untilAnnotation}
			v.report(name, fmt.Sprintf("unknown annotation @%.40s", name), spellingHint(name, known))
		}
	}
	if !found.IsZero() && v.policy.Effect() == cedar.Permit {
		v.report("permit", "only a forbid statement can have @second_factor or @approvals", "keep the permit, and add a forbid with the annotation")
	}
	return found
}

// RequirementsToStore returns the second factor that the author of a policy must show.
// A policy of [System] may demand a second factor for writing policies or for approving. Its author must then meet that demand first.
// Otherwise operators without any factor could lock themselves out.
func RequirementsToStore(doc Document) (required Requirements) {
	if doc.Namespace.String() != System || !strings.Contains(doc.Text, secondFactorAnnotation) {
		return required
	}
	compiled, err := compileDocument(doc)
	if err != nil {
		return required // Store.Put refuses the policy
	}
	for _, s := range compiled.statements {
		for _, action := range []Action{PolicyWrite, ApprovalApprove} {
			if s.coversAction(cedar.NewEntityUID("Action", cedar.String(action))) {
				required = required.And(s.requirements.OnlyFactor())
			}
		}
	}
	return required
}

// findRequirements checks whether a second factor or approvals could overcome a denial.
// It decides again without the forbid statements that have requirements.
// If the request is then allowed, the result lists those requirements.
func (s *Set) findRequirements(q *cedarQuery, denial Decision) Decision {
	var required Requirements
	for _, id := range denial.Policies {
		required = required.And(s.requirements[cedar.PolicyID(id)])
	}
	if required.IsZero() || len(denial.Errors) > 0 {
		return denial
	}
	others := q.evaluate(q.candidates(func(one statement) *cedar.Policy {
		if !one.requirements.IsZero() {
			return nil
		}
		return q.counted(one)
	}))
	if action := q.source.Action; action == ApprovalApprove || action == ApprovalBreakGlass {
		required.Approvals = nil // otherwise each approval would need further approvals
	}
	if !others.Allow || required.IsZero() {
		return others
	}
	policies := slices.Concat(denial.Policies, others.Policies)
	slices.Sort(policies)
	return Decision{Requirements: required, Policies: policies}
}
