package secrets

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/recentuse"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file has the part of CredentialService that returns values.

const (
	consumerHeader = "Warder-Consumer"
	// servedHeader says that an agent hands the value on in a response, and leaves it in no file.
	servedHeader = "Warder-Served"
)

// secretRead is the object of a request for a value. It implements [access.Read].
type secretRead struct {
	consumer.Read // as its audit record has it
	request       *warderv1.RevealCredentialRequest
	versions      *consumer.Versions
	getsTag       bool
	needsPath     bool           // a policy reads the path in Vault
	atEndpoint    *recentuse.Use // nil unless the caller is a client of an endpoint
	end           func()         // see [consumer.Tracker.BeginRead]

	found    credential.Found
	response *warderv1.RevealCredentialResponse
	err      error
}

// revealTarget resolves a request for a value. It reads nothing that is stored.
func (s credentialService) revealTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Credential, message)
	target := access.Target{Resource: resource, MayKnowError: func(access.Caller) bool { return true }}
	if err != nil {
		return target, err
	}
	read := &secretRead{request: message.(*warderv1.RevealCredentialRequest), versions: s.consumers.Versions}
	if read.request.VaultVersion != nil && read.request.GetVersion() != 0 { // policies would see the path of another version
		return target, fmt.Errorf("%w: set either version or vault_version", rpc.ErrField)
	}
	header := rpc.HeaderOf(ctx, consumerHeader)
	read.Read, err = consumer.NewRead(caller.Principal, credential.Handle{Namespace: resource.Namespace, Name: resource.Name}, header)
	if err != nil {
		return target, err
	}
	if rpc.HeaderOf(ctx, servedHeader) != "" && caller.Principal.Kind != identity.Operator { // a person's read would block no rotation
		read.IsByProgram = false
	}
	if caller.SignIn.IsThroughEndpoint() {
		read.atEndpoint = new(recentUse(caller, resource))
		read.atEndpoint.VaultPath = read.request.GetVaultPath()
	}
	read.getsTag, read.needsPath = header != "" || read.request.GetForCopy(), s.policies.Latest(ctx).ReadsVaultPath()
	read.end = s.consumers.BeginRead(ctx) // before the snapshot, so that no all-clear overlooks a read of the version that it has
	read.Time = s.clock()
	target.Object, target.Read = read, read
	return target, nil
}

// Facts implements [access.Read]. If the request names a path in Vault, policies see that one, and Load returns no value with another.
func (r *secretRead) Facts(tx *kv.Tx) (_ access.Facts, err error) {
	r.found = credential.Find(tx, r.Secret)
	path := r.request.GetVaultPath()
	if path == "" && r.needsPath {
		path, _, err = credential.VaultPathIn(tx, r.Secret, r.request.GetVersion())
	}
	return access.Facts{Context: credential.ContextOfPath(path), IsRestricted: r.found.IsKey()}, err
}

// Load implements [access.Read].
func (r *secretRead) Load(tx *kv.Tx) map[string]string {
	r.response, r.err = r.newResponse(tx)
	notes := map[string]string{}
	r.Describe(notes)
	return notes
}

// Abandon implements [access.Read].
func (r *secretRead) Abandon() { r.end() }

func (r *secretRead) newResponse(tx *kv.Tx) (*warderv1.RevealCredentialResponse, error) {
	response := &warderv1.RevealCredentialResponse{}
	values, version, err := r.reveal(tx, response)
	defer values.Wipe()
	if err != nil {
		return nil, err
	}
	if values == nil { // a client of Vault learns that the version is deleted
		return response, nil
	}
	r.Version = consumer.NewVersion(version.Number, version.Created)
	response.Version, response.State = version.Number, versionStates.Wire(version.State)
	if r.getsTag {
		tags, err := r.versions.TagsOf(r.Identity)
		if err != nil {
			return nil, err
		}
		response.Tag, response.CreatedAt = tags.Issue(r.Secret, r.Version), rpc.Timestamp(version.Created)
	}
	if !version.Destroyed.IsZero() {
		response.EndsIn = durationpb.New(version.Destroyed.Sub(r.Time))
	}
	response.Fields = fromValues(values)
	return response, nil
}

// reveal returns the version that the request names. If that is by Vault's number, it describes the version in the response.
func (r *secretRead) reveal(tx *kv.Tx, response *warderv1.RevealCredentialResponse) (credential.Values, keystore.Version, error) {
	path := r.request.GetVaultPath()
	if r.request.VaultVersion != nil {
		read, err := r.found.RevealForVault(tx, path, r.request.GetVaultVersion(), r.Time)
		response.VaultVersion, response.VaultLabels = fromVaultVersion(read.Version), fromVaultLabels(read.Labels)
		return read.Values, read.Stored, err
	}
	values, version, err := r.found.Reveal(tx, r.request.GetVersion(), r.Time)
	if err == nil && path != "" && path != values.Origin().FullPath() {
		err = fmt.Errorf("%w: %s", credential.ErrNotFound, r.Secret)
	}
	return values, version, err
}

// RevealCredential returns what [secretRead.Load] has read. The audit log has that version by now.
func (s credentialService) RevealCredential(
	ctx context.Context, _ *warderv1.RevealCredentialRequest,
) (*warderv1.RevealCredentialResponse, error) {
	read := rpc.AuthorizedObject[*secretRead](ctx)
	defer read.end()
	if read.err != nil {
		return nil, read.err
	}
	if len(read.response.GetFields()) == 0 {
		return read.response, nil
	}
	s.consumers.Note(read.Read)
	if read.atEndpoint != nil {
		s.consumers.Unreported.Note(*read.atEndpoint)
	}
	return read.response, ctx.Err() // once the request has ended, an all-clear no longer waits for it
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
