package apply

import (
	"slices"

	"github.com/cedar-policy/cedar-go"
	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
)

// stage orders the steps of a plan. An object comes after those that it needs. What restricts comes before what permits, and goes after it.
// So a run that stops half way leaves no bot with its policy and without its limit.
type stage int

const (
	createIdentities stage = iota
	putLimits
	putForbids
	updateIdentities
	putPolicies
	afterPolicies
	enableIdentities
	putProfiles
	removeLinks // an account may go to another operator
	putIssuers
	putLinks
	putApprovals // their approvers must be ready
	afterApprovals
	removeIssuers
	pruneIdentities
	deletePolicies
	deleteRest
)

// maxGroups is how many groups a node lets an identity have.
const maxGroups = 64

// step is one request of a change. A node writes the policies of steps that follow each other in one transaction.
type step struct {
	*change
	stage   stage
	request *warderv1.PlanStep
}

// stepsOf returns the steps of changes, in the order of their stages.
func stepsOf(changes []*change) (steps []step) {
	policyStages, lastPermit := stagePolicies(changes)
	for _, ch := range changes {
		switch {
		case ch.ref.kind.isIdentity():
			steps = append(steps, ch.identitySteps(changes, lastPermit+1)...)
		case ch.file == nil:
			steps = append(steps, ch.removal())
		case ch.ref.kind == policy:
			steps = append(steps, step{ch, policyStages[ch], ch.putPolicy(ch.file.policyText(), ch.revision())})
		case ch.needsRemoval():
			removal := ch.removal()
			removal.stage = min(removal.stage, putIssuers)
			steps = append(steps, removal, ch.put())
		default:
			steps = append(steps, ch.put())
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int { return int(a.stage - b.stage) })
	return steps
}

// stagePolicies returns the stage of each policy that is stored, and the last stage that adds a permit. A statement may move between files.
// So no policy drops a permit before the last one is added, and the same holds for forbids.
func stagePolicies(changes []*change) (stages map[*change]stage, lastPermit stage) {
	stages = map[*change]stage{}
	for _, ch := range changes {
		switch all := ch.statements.all; {
		case ch.ref.kind != policy || ch.file == nil:
		case slices.ContainsFunc(all, func(s statement) bool { return s.demandsApprovals }):
			stages[ch] = putApprovals
		case all.has(cedar.Forbid):
			stages[ch] = putForbids
		default:
			stages[ch] = putPolicies
		}
	}
	last := map[cedar.Effect]stage{cedar.Permit: putPolicies} // a permit may also move to a group that an identity joins
	for hasMoved := true; hasMoved; {
		hasMoved = false
		for ch, at := range stages {
			for _, effect := range []cedar.Effect{cedar.Permit, cedar.Forbid} {
				if ch.statements.added.has(effect) && last[effect] < at {
					last[effect], hasMoved = at, true
				}
				if ch.statements.dropped.has(effect) && stages[ch] < last[effect] {
					stages[ch], hasMoved = last[effect], true
				}
			}
		}
	}
	return stages, last[cedar.Permit]
}

// identitySteps returns the steps for an identity. It leaves a group only in the stage late, when what replaces the group's permits is
// stored. But it leaves a group before that gets a new permit.
func (ch *change) identitySteps(all []*change, late stage) (steps []step) {
	who, groups, at := ch.ref.principal(), ch.file.groups(), updateIdentities
	add := func(at stage, request *warderv1.PlanStep) { steps = append(steps, step{ch, at, request}) }
	setGroups := func(at stage, groups []string) {
		request := &warderv1.SetIdentityGroupsRequest{Principal: who, Groups: groups}
		add(at, &warderv1.PlanStep{Request: &warderv1.PlanStep_SetIdentityGroups{SetIdentityGroups: request}})
	}
	switch {
	case ch.isPruned:
		at = pruneIdentities
	case ch.stored == nil:
		at = createIdentities
		request := &warderv1.CreateIdentityRequest{Principal: who, Groups: groups}
		add(at, &warderv1.PlanStep{Request: &warderv1.PlanStep_CreateIdentity{CreateIdentity: request}})
	}
	if ch.file.isDisabled() && !ch.stored.isDisabled() {
		request := &warderv1.DisableIdentityRequest{Principal: who, Prune: ch.isPruned}
		add(at, &warderv1.PlanStep{Request: &warderv1.PlanStep_DisableIdentity{DisableIdentity: request}})
	}
	if ch.Action == enable {
		request := &warderv1.EnableIdentityRequest{Principal: who}
		add(enableIdentities, &warderv1.PlanStep{Request: &warderv1.PlanStep_EnableIdentity{EnableIdentity: request}})
	}
	if ch.stored == nil || slices.Equal(groups, ch.stored.groups()) {
		return steps
	}
	meanwhile := slices.DeleteFunc(slices.Clone(ch.stored.groups()), func(group string) bool {
		return slices.ContainsFunc(all, func(other *change) bool { return other.statements.added.permitGroup(ch.ref.namespace, group) })
	})
	meanwhile = slices.Compact(slices.Sorted(slices.Values(append(meanwhile, groups...))))
	if slices.Equal(meanwhile, groups) || len(meanwhile) > maxGroups || ch.file.isDisabled() {
		setGroups(at, groups)
		return steps
	}
	if !slices.Equal(meanwhile, ch.stored.groups()) {
		setGroups(at, meanwhile)
	}
	setGroups(late, groups)
	return steps
}

// revision returns the revision that the stored policy or limit must still have.
func (ch *change) revision() *uint64 {
	if ch.stored == nil {
		return new(uint64(0))
	}
	return &ch.stored.version
}

func (ch *change) putPolicy(text string, revision *uint64) *warderv1.PlanStep {
	request := &warderv1.PutPolicyRequest{Namespace: ch.ref.namespace, Name: ch.ref.name, Text: text, ExpectedRevision: revision}
	return &warderv1.PlanStep{Request: &warderv1.PlanStep_PutPolicy{PutPolicy: request}}
}

// put returns the step that stores a limit, a device profile, a signer, a database role, a source, an issuer or a link.
func (ch *change) put() step {
	r, put := ch.ref, step{change: ch, request: &warderv1.PlanStep{}}
	switch s := proto.Clone(ch.file.settings).(type) {
	case *warderv1.TradingLimit:
		s.Namespace, s.Name, s.Identity = r.namespace, r.name, r.principal()
		put.stage = putLimits
		put.request.Request = &warderv1.PlanStep_SetLimit{SetLimit: &warderv1.SetLimitRequest{Limit: s, ExpectedRevision: ch.revision()}}
	case *warderv1.DeviceProfile:
		s.Namespace, s.Name = r.namespace, r.name
		put.stage = putProfiles
		put.request.Request = &warderv1.PlanStep_PutDeviceProfile{PutDeviceProfile: &warderv1.PutDeviceProfileRequest{Profile: s}}
	case *warderv1.SignerSettings:
		put.stage = putProfiles
		put.request.Request = &warderv1.PlanStep_PutSigner{PutSigner: &warderv1.PutSignerRequest{Namespace: r.namespace, Name: r.name, Settings: s}}
	case *warderv1.DatabaseRole: // its kind sorts before the sources, which need it
		put.stage, put.request.Request = putProfiles, &warderv1.PlanStep_PutDatabaseRole{PutDatabaseRole: putRoleRequest(r, s)}
	case *warderv1.SourceSettings:
		request := &warderv1.PutSourceRequest{Namespace: r.namespace, Name: r.name, Settings: s}
		put.stage, put.request.Request = putProfiles, &warderv1.PlanStep_PutSource{PutSource: request}
	case *warderv1.IssuerSettings:
		put.stage = putIssuers
		put.request.Request = &warderv1.PlanStep_AddIssuer{AddIssuer: &warderv1.AddIssuerRequest{
			Namespace: r.namespace, Name: r.name, Settings: s, Replace: ch.Action == replace && !ch.needsRemoval(),
		}}
	case *warderv1.AccountLink:
		request := &warderv1.LinkAccountRequest{
			Namespace: r.namespace, Name: r.name, Principal: r.principal(), Account: s.GetAccount(), Audiences: s.GetAudiences(),
		}
		put.stage, put.request.Request = putLinks, &warderv1.PlanStep_LinkAccount{LinkAccount: request}
	}
	return put
}

// removal returns the step that deletes a stored object that is no identity.
func (ch *change) removal() step {
	r, removal := ch.ref, step{ch, deleteRest, &warderv1.PlanStep{}}
	switch r.kind {
	case policy:
		request := &warderv1.DeletePolicyRequest{Namespace: r.namespace, Name: r.name, ExpectedRevision: ch.revision()}
		request.IsGrant = ch.stored != nil && ch.stored.grant != nil
		removal.stage, removal.request.Request = deletePolicies, &warderv1.PlanStep_DeletePolicy{DeletePolicy: request}
	case limit:
		request := &warderv1.DeleteLimitRequest{Namespace: r.namespace, Name: r.name, Identity: r.principal()}
		removal.request.Request = &warderv1.PlanStep_DeleteLimit{DeleteLimit: request}
	case profile:
		request := &warderv1.DeleteDeviceProfileRequest{Namespace: r.namespace, Name: r.name}
		removal.request.Request = &warderv1.PlanStep_DeleteDeviceProfile{DeleteDeviceProfile: request}
	case issuer:
		request := &warderv1.RemoveIssuerRequest{Namespace: r.namespace, Name: r.name}
		removal.stage, removal.request.Request = removeIssuers, &warderv1.PlanStep_RemoveIssuer{RemoveIssuer: request}
	default:
		request := &warderv1.UnlinkAccountRequest{Namespace: r.namespace, Name: r.name, Principal: r.principal()}
		removal.stage, removal.request.Request = removeLinks, &warderv1.PlanStep_UnlinkAccount{UnlinkAccount: request}
	}
	return removal
}
