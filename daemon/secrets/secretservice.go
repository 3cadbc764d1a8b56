package secrets

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/keystore"
	"warder/keystore/kv"
)

var (
	credentialRestore = policy.Declare(policy.ActionSpec{
		Name: "credential.restore", Resources: []policy.ResourceType{policy.Credential}, Principals: []identity.Kind{identity.Operator},
		ForEmergencies: true, MayDestroy: true, Doc: "bring back a deleted or replaced secret",
		Context: []policy.ContextAttribute{
			{Name: policy.RestoredPathAttribute, Type: policy.TypeString, Default: "", Doc: "the restored version's path in Vault, or empty"},
			policy.MovesContext(),
		},
	})
	setRecoveryWindow = policy.Declare(policy.ActionSpec{
		Name: "cluster.recovery-window", Resources: []policy.ResourceType{policy.Cluster}, Principals: []identity.Kind{identity.Operator},
		MayDestroy: true, Doc: "set how long deleted and replaced secrets are kept",
	})
)

var errPartialRestore = problem.Public(problem.IllegalState, "nothing was restored, because the secret would not work as before",
	problem.Hint("to restore the rest, add --partial"))

type secretService struct {
	credentialService // only for its store, its conversions and its resolver
	node              *feature.Node
	sources           *rotation.Store
}

// secretParts serves warder.v1.SecretService, and reminds of secrets that expire.
func secretParts(
	n *feature.Node, credentials *credential.Store, consumers *consumer.Tracker, sources *rotation.Store, exchanges Exchanges,
) feature.Parts {
	s := secretService{credentialService{
		Exchanges: exchanges, credentials: credentials, policies: n.Policies, consumers: consumers, clock: n.Clock, lister: rpc.NewLister(),
	}, n, sources}
	byName := rpc.TargetByName(policy.Credential)
	rows := rpc.Rows{
		"ListSecrets": {
			Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.OperatorTarget,
			Asks: access.Asks{access.Shows: {policy.CredentialRead, policy.CredentialReveal}},
		},
		"GetSecretHistory": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.targetWithVaultPath,
			OmitsUnreadFacts: true, Asks: access.Asks{access.Prepares: actionsOnSecret()},
		},
		"ListSecretReaders": {
			Action: policy.PolicyTest, Callers: access.Registered, Limit: ratelimit.Read, Resolve: s.readersTarget,
			Asks: access.Asks{access.Prepares: {policy.GrantRead}},
		},
		"AnnotateSecret": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: byName, ForWorkloads: true,
			Judge: withPresent(n.Clock, judgeAnnotation), JudgedFields: 9,
		},
		"RestoreSecret": {
			Action: credentialRestore, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.restoreTarget,
			Judge: access.Both(withHistory(n.Clock, judgeRestore), s.judgeRestoredSource), JudgedFields: 6,
			Asks: access.Asks{access.MayNeed: {policy.CredentialRotate, rotationConfigure}, access.MayNeedElsewhere: {databaseWrite}},
		},
		"GetRecoveryWindow": {Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.OperatorTarget},
		"SetRecoveryWindow": {
			Action: setRecoveryWindow, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.ClusterTarget,
			Judge: judgeWindow, JudgedFields: 1,
		},
	}
	return feature.Parts{
		Name: "secret-recovery",
		Services: []*rpc.Service{
			rpc.NewService[warderv1connect.SecretServiceHandler](warderv1connect.RegisterSecretServiceHandler, s, rows),
			newVaultSecretService(s),
		},
		Jobs: []feature.Job{s.datingJob()},
		Attention: attention.Sources{
			{For: attention.Status | attention.Diagnosis, Check: warderv1.Check_CHECK_KEYS, Most: rpc.MaxNotices, Find: s.expiring},
			{For: attention.Messages, Find: s.newlyExpiring},
			{For: attention.Diagnosis, Check: warderv1.Check_CHECK_KEYS, Find: s.missingWindow},
		},
	}
}

func (s secretService) GetSecretHistory(
	ctx context.Context, _ *warderv1.GetSecretHistoryRequest,
) (*warderv1.GetSecretHistoryResponse, error) {
	history, err := s.credentials.History(ctx, AuthorizedCredential(ctx), s.clock())
	if err != nil {
		return nil, err
	}
	response := &warderv1.GetSecretHistoryResponse{}
	if history.Exists() {
		response.Credential = s.fromCredential(ctx, history.Credential)
		response.Credential.Versions = nil
	}
	for _, v := range history.All() {
		message := &warderv1.SecretVersion{
			Version: fromCredentialVersion(v.Version), RestorableUntil: rpc.Timestamp(v.Until), Deleted: v.IsDeleted, Restored: v.RestoredFrom != "",
			GivenIn: v.GivenIn(),
		}
		if v.IsKept {
			message.KeptId = v.ID
		}
		if rpc.Sees(ctx, history.Handle.Namespace) {
			message.StoredBy = v.By
		}
		response.Versions = append(response.Versions, message)
	}
	if len(response.GetVersions()) == 0 {
		return nil, fmt.Errorf("%w: %s", credential.ErrNotFound, history.Handle)
	}
	response.CallerActions = s.callerActions(ctx, history.Handle)
	return response, nil
}

func actionsOnSecret() []policy.Action {
	return []policy.Action{policy.CredentialRead, policy.CredentialReveal, policy.CredentialRotate, policy.CredentialDelete, credentialRestore}
}

// callerActions returns what the policies may permit the caller to do with a secret, so that a user interface offers only that.
func (s secretService) callerActions(ctx context.Context, h credential.Handle) (names []string) {
	caller, policies := rpc.CallerOf(ctx), s.policies.Latest(ctx)
	facts := map[string]any{}
	if policies.ReadsVaultPath() {
		facts[policy.VaultPathAttribute], _ = s.credentials.VaultPath(ctx, h, 0) // a deleted secret has none
	}
	for _, action := range actionsOnSecret() {
		if mayBePermitted(policies, caller.PolicyRequest(action, h.Resource(), nil), facts) {
			names = append(names, string(action))
		}
	}
	return names
}

func (s secretService) AnnotateSecret(
	ctx context.Context, request *warderv1.AnnotateSecretRequest,
) (*warderv1.AnnotateSecretResponse, error) {
	metadata := toMetadata(request.GetMetadata())
	metadata.NotSecret = request.NotSecret
	stored, err := s.credentials.Annotate(ctx, AuthorizedCredential(ctx), metadata, request.IfRevision)
	return &warderv1.AnnotateSecretResponse{Credential: s.fromCredential(ctx, stored)}, err
}

func (s secretService) RestoreSecret(ctx context.Context, request *warderv1.RestoreSecretRequest) (*warderv1.RestoreSecretResponse, error) {
	change := credential.Change{Grace: defaultGrace, By: rpc.CallerOf(ctx).Principal, IfRevision: request.IfRevision}
	change.IsDefaultGrace = true
	change.InUse, _ = s.consumers.InUse(ctx, AuthorizedCredential(ctx)) // a damaged report must not stop a write
	var warnings []string
	change.AfterRestore = func(tx *kv.Tx, v credential.PastVersion) (err error) {
		warnings, err = s.restoreSource(tx, AuthorizedCredential(ctx), v)
		if err == nil && len(warnings) > 0 && !request.GetPartial() {
			return fmt.Errorf("%w: %s", errPartialRestore, strings.Join(warnings, "; "))
		}
		return err
	}
	stored, earlier, err := s.credentials.Restore(ctx, AuthorizedCredential(ctx), selectorOf(request), change, s.clock())
	return &warderv1.RestoreSecretResponse{
		Credential: s.fromCredential(ctx, stored), Source: fromCredentialVersion(earlier), RestorableUntil: s.replacedUntil(ctx, stored),
		Warnings: warnings,
	}, err
}

func (s secretService) GetRecoveryWindow(
	ctx context.Context, _ *warderv1.GetRecoveryWindowRequest,
) (*warderv1.GetRecoveryWindowResponse, error) {
	window, err := s.credentials.RecoveryWindow(ctx)
	return &warderv1.GetRecoveryWindowResponse{Window: durationpb.New(window)}, err
}

func (s secretService) SetRecoveryWindow(
	ctx context.Context, request *warderv1.SetRecoveryWindowRequest,
) (*warderv1.SetRecoveryWindowResponse, error) {
	err := s.credentials.SetRecoveryWindow(ctx, request.GetWindow().AsDuration(), s.node.SteadyClock())
	return &warderv1.SetRecoveryWindowResponse{Window: request.GetWindow()}, err
}

// replacedUntil returns until when the version before a secret's newest one can be restored.
func (s credentialService) replacedUntil(ctx context.Context, stored credential.Credential) *timestamppb.Timestamp {
	if stored.Profile != credential.Static || len(stored.Versions) < 2 {
		return nil
	}
	replaced := stored.Versions[len(stored.Versions)-2]
	if replaced.State != keystore.Retired {
		return nil
	}
	window, _ := s.credentials.RecoveryWindow(ctx) // the change is made, and its grace period is certain
	return rpc.Timestamp(replaced.Ends.Add(window))
}

func selectorOf(message any) credential.Selector {
	request := message.(interface {
		GetVersion() uint32
		GetKeptId() string
	})
	return credential.Selector{Number: request.GetVersion(), KeptID: request.GetKeptId()}
}

func toMetadata(message *warderv1.SecretMetadata) (m credential.Metadata) {
	switch {
	case message == nil:
		return m
	case message.GetExpiresAt() != nil:
		m.Expires = new(message.GetExpiresAt().AsTime())
	case message.GetNeverExpires():
		m.Expires = new(time.Time)
	}
	m.Description, m.Owner = message.Description, message.Owner
	return m
}
