package secrets

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/identity"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
)

// This file has the part of CredentialService that returns values.

const (
	consumerHeader = "Warder-Consumer"
	// servedHeader says that an agent hands the value on in a response, and leaves it in no file.
	servedHeader = "Warder-Served"
)

// authorizedRead is the object of a request for a value.
type authorizedRead struct {
	consumer.Read     // as its audit record has it
	vaultPath     any // the path that the policies have seen, or nil
	getsTag       bool
	response      *warderv1.RevealCredentialResponse
	err           error
	end           func() // see [consumer.Tracker.BeginRead]
}

// revealTarget resolves a request for a value. Its audit record gets the version, but only if the policies permit it.
func (s credentialService) revealTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := s.targetWithVaultPath(ctx, caller, message)
	if err != nil {
		return target, err
	}
	h := credential.Handle{Namespace: target.Resource.Namespace, Name: target.Resource.Name}
	read, notes := &authorizedRead{vaultPath: target.Object}, map[string]string{}
	header := rpc.HeaderOf(ctx, consumerHeader)
	read.Read, err = consumer.NewRead(caller.Principal, h, header)
	read.getsTag = header != "" || message.(*warderv1.RevealCredentialRequest).GetForCopy()
	if rpc.HeaderOf(ctx, servedHeader) != "" && caller.Principal.Kind != identity.Operator { // a person's read would block no rotation
		read.IsByProgram = false
	}
	target.Object, target.Notes, target.MayKnowError = read, notes, func(access.Caller) bool { return true }
	target.Check = func(access.Caller) error {
		read.end = s.consumers.BeginRead(ctx) // the node may still refuse the request, and then calls no handler
		read.response, read.err = s.prepare(ctx, message.(*warderv1.RevealCredentialRequest), read)
		if s.policies.Current().Decide(caller.PolicyRequest(policy.CredentialReveal, target.Resource, target.Context)).Denied() {
			return access.ErrDenied // a key may have taken the name of a shared secret meanwhile
		}
		read.Describe(notes)
		return nil
	}
	return target, err
}

func (s credentialService) RevealCredential(
	ctx context.Context, _ *warderv1.RevealCredentialRequest,
) (*warderv1.RevealCredentialResponse, error) {
	read := rpc.AuthorizedObject[*authorizedRead](ctx)
	defer read.end()
	if read.err != nil {
		return nil, read.err
	}
	s.consumers.Note(read.Read)
	return read.response, ctx.Err() // once the request has ended, an all-clear no longer waits for it
}

// prepare reads a version before the audit record is written, so that no rotation can come between the two.
func (s credentialService) prepare(
	ctx context.Context, request *warderv1.RevealCredentialRequest, read *authorizedRead,
) (*warderv1.RevealCredentialResponse, error) {
	read.Time = s.clock()
	values, version, err := s.credentials.Reveal(ctx, read.Secret, request.GetVersion(), read.Time)
	if err != nil {
		return nil, err
	}
	defer values.Wipe()
	if err := checkAuthorizedPath(read, request, values); err != nil {
		return nil, err
	}
	read.Version = consumer.NewVersion(version.Number, version.Created)
	response := &warderv1.RevealCredentialResponse{Version: version.Number, State: versionStates.Wire(version.State)}
	if read.getsTag {
		tags, err := s.consumers.Versions.TagsOf(read.Identity)
		if err != nil {
			return nil, err
		}
		response.Tag, response.CreatedAt = tags.Issue(read.Secret, read.Version), rpc.Timestamp(version.Created)
	}
	if !version.Destroyed.IsZero() {
		response.EndsIn = durationpb.New(version.Destroyed.Sub(read.Time))
	}
	response.Fields = fromValues(values)
	return response, nil
}

// mayReveal reports whether the caller may read a version now, and whether it may at least after a second factor or approvals.
func mayReveal(ctx context.Context, credentials *credential.Store, h credential.Handle, number uint32) (now, withSteps bool) {
	caller := rpc.CallerOf(ctx)
	path, err := VaultPathContext(ctx, credentials, h.Resource(), number)
	if err != nil || !caller.InScope(policy.CredentialReveal, h.Resource()) {
		return false, false
	}
	asked := caller.PolicyRequest(policy.CredentialReveal, h.Resource(), path)
	decision := rpc.PipelineOf(ctx).Policies.Current().Decide(asked)
	return decision.AllowsWith(asked.SignIn), !decision.Denied()
}

func fromValues(values credential.Values) (fields []*warderv1.SecretField) {
	for name, value := range values {
		fields = append(fields, &warderv1.SecretField{Name: name, Value: bytes.Clone(value.Reveal())})
	}
	slices.SortFunc(fields, func(a, b *warderv1.SecretField) int { return strings.Compare(a.Name, b.Name) })
	return fields
}
