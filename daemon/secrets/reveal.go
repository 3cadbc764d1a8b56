package secrets

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
)

// This file has the part of CredentialService that returns values.

const consumerHeader = "Warder-Consumer"

// authorizedRead is the object of a request for a value.
type authorizedRead struct {
	consumer.Read     // as its audit record has it
	vaultPath     any // the path that the policies have seen, or nil
	getsTag       bool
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
	read.getsTag = header != "" && s.consumers.IsEnabled(ctx)
	if !read.getsTag && read.Sequence != 0 {
		read.ID, read.Sequence = "", 0 // without a tag, the consumer cannot report this version
	}
	target.Object, target.Notes, target.MayKnowError = read, notes, func(access.Caller) bool { return true }
	target.Check = func(access.Caller) error {
		found, err := s.consumers.Versions.Find(ctx, h, message.(*warderv1.RevealCredentialRequest).GetVersion())
		read.Version = found.Version
		read.Describe(notes)
		return err
	}
	return target, err
}

func (s credentialService) RevealCredential(
	ctx context.Context, request *warderv1.RevealCredentialRequest,
) (*warderv1.RevealCredentialResponse, error) {
	read := rpc.AuthorizedObject[*authorizedRead](ctx)
	for {
		response, err := s.reveal(ctx, request, read)
		if err != nil || request.GetVersion() != 0 {
			return response, err
		}
		// If the version was replaced before its read was noted, an all-clear may have missed the read.
		active, err := s.consumers.Versions.Find(ctx, read.Secret, 0)
		if err != nil || active.Version == read.Version {
			return response, err
		}
	}
}

// reveal reads a version, and notes that read.
func (s credentialService) reveal(
	ctx context.Context, request *warderv1.RevealCredentialRequest, read *authorizedRead,
) (*warderv1.RevealCredentialResponse, error) {
	read.Time = s.clock()
	values, version, err := s.credentials.Reveal(ctx, read.Secret, request.GetVersion(), read.Time)
	if err != nil {
		return nil, err
	}
	defer values.Wipe()
	if err := checkAuthorizedPath(ctx, request, values); err != nil {
		return nil, err
	}
	if actual := consumer.NewVersion(version.Number, version.Created); actual != read.Version { // rotated since the audit record
		read.Version = actual
		step := access.Target{Resource: read.Secret.Resource(), Notes: map[string]string{}}
		read.Describe(step.Notes)
		if err := rpc.GrantOf(ctx).RecordStep(ctx, step); err != nil {
			return nil, err
		}
	}
	response := &warderv1.RevealCredentialResponse{Version: version.Number, State: versionStates.Wire(version.State)}
	if read.getsTag {
		tags, err := s.consumers.Versions.TagsOf(read.Identity)
		if err != nil {
			return nil, err
		}
		response.Tag = tags.Issue(read.Secret, read.Version)
	}
	s.consumers.Note(read.Read)
	if !version.Destroyed.IsZero() {
		response.EndsIn = durationpb.New(version.Destroyed.Sub(read.Time))
	}
	for name, value := range values {
		response.Fields = append(response.Fields, &warderv1.SecretField{Name: name, Value: bytes.Clone(value.Reveal())})
	}
	slices.SortFunc(response.Fields, func(a, b *warderv1.SecretField) int { return strings.Compare(a.Name, b.Name) })
	return response, nil
}
