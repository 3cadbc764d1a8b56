package secrets

import (
	"context"
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/recentuse"
	"warder/daemon/secrets/signer"
	"warder/keystore/kv"
)

type signerService struct {
	store       signer.Store
	trustDomain string
	withhold    error // see feature.Node.Withhold
	uses        *recentuse.Log
}

func newSignerService(s signerService) *rpc.Service {
	byName := rpc.TargetByName(policy.Signer)
	change := func(action policy.Action, judge access.Judge, fields int) access.Operation {
		return access.Operation{
			Action: action, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: byName, Judge: judge, JudgedFields: fields,
		}
	}
	return rpc.NewService[warderv1connect.SignerServiceHandler](warderv1connect.RegisterSignerServiceHandler, s, rpc.Rows{
		"PutSigner":         change(signerWrite, s.judgePutSigner, 5),
		"PrepareSignerKey":  change(signerWrite, access.Neutral, 2),
		"ActivateSignerKey": change(signerWrite, judgeSignerKeys, 3),
		"ConfirmSigner":     change(signerWrite, judgeSignerKeys, 2),
		"DropSignerKey":     change(signerRevoke, judgeSignerKeys, 3),
		"DeleteSigner":      change(signerRevoke, judgeSignerKeys, 2),
		"ListSigners":       {Action: signerRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
		"ExportSigner":      {Action: signerRead, Callers: access.Registered, Limit: ratelimit.Federation, Resolve: byName},
		"FederateToken":     {Action: tokenFederate, Callers: access.Registered, Limit: ratelimit.Federation, Resolve: s.tokenTarget},
		"SignSSHKey":        {Action: sshSign, Callers: access.Registered, Limit: ratelimit.Federation, Resolve: s.sshTarget},
	}).WithSteps(rpc.NewStep(s.PutSigner)).ForWorkloads("PutSigner")
}

func (s signerService) judgePutSigner(_ context.Context, tx *kv.Tx, change *access.Change) error {
	wanted := change.Message.(*warderv1.PutSignerRequest).GetSettings()
	stored, _ := signer.Read(tx, signerID(change.Target.Resource)) // it may be missing
	change.Replaces(stored.Settings)
	if wanted.GetSsh() {
		change.AddQuoting("", effect.Loosens("signs SSH certificates for those whom policies permit").AsTyped())
		return nil
	}
	change.AddQuoting("", effect.Loosens("signs tokens as %s for those whom policies permit", wanted.GetIssuerUrl()).AsTyped())
	if stored.IssuerURL != "" && stored.IssuerURL != wanted.GetIssuerUrl() {
		change.Add(effect.Interrupts("verifiers that trust %s refuse its new tokens", stored.IssuerURL).ToAccept())
		s.addTokenUsers(tx, change)
	}
	return nil
}

// addTokenUsers names the programs that have got a token from the signer within a day.
func (s signerService) addTokenUsers(tx *kv.Tx, change *access.Change) {
	uses, _ := s.uses.Of(tx, change.Target.Resource) // a damaged record must not stop the change
	var names []string
	for _, use := range uses {
		if use.Identity.Kind != identity.Operator {
			names = append(names, use.Identity.String())
		}
	}
	if len(names) > 0 {
		const text = "stops %s, whose tokens of the last day had the old URL"
		change.AddQuoting(policy.IdentityRead, effect.Interrupts(text, effect.NameSome(names)).StopPrograms())
	}
}

func judgeSignerKeys(_ context.Context, tx *kv.Tx, change *access.Change) error {
	stored, _ := signer.Read(tx, signerID(change.Target.Resource)) // it may be missing
	change.Replaces(stored.Settings, stored.Active().ID, rpc.ConvertAll(stored.Keys, func(k signer.Key) string { return k.ID }))
	switch request := change.Message.(type) {
	case *warderv1.ActivateSignerKeyRequest:
		change.AddQuoting("", effect.Loosens("signs with the key %s", request.GetKeyId()).AsTyped())
		if stored.NeedsConfirmation() {
			change.Add(effect.Interrupts("destroys the keys from the backup"))
		}
	case *warderv1.DropSignerKeyRequest:
		if request.GetKeyId() == stored.Active().ID {
			change.Add(effect.Interrupts("signs nothing until another key is activated"))
		}
	case *warderv1.DeleteSignerRequest:
		change.AddQuoting("", effect.Interrupts("destroys its keys, and signs nothing more").Destroy())
	default:
		change.AddQuoting("", effect.Loosens("uses and exports the keys from a backup again").AsTyped())
	}
	return nil
}

var errIssuerTaken = problem.Public(problem.InvalidArgument, "the issuer's URL is taken",
	problem.Hint("give each signer a URL of its own, such as another path"))

func (s signerService) PutSigner(ctx context.Context, request *warderv1.PutSignerRequest) (*warderv1.PutSignerResponse, error) {
	settings := signer.Settings{IssuerURL: request.GetSettings().GetIssuerUrl(), IsSSH: request.GetSettings().GetSsh()}
	earlier, err := s.store.List(ctx, identity.Name{})
	if err != nil {
		return nil, err
	}
	id, caller := signerID(rpc.AuthorizedResource(ctx)), rpc.CallerOf(ctx)
	isUnchanged := slices.ContainsFunc(earlier, func(e *signer.Signer) bool { return e.ID == id && e.Settings == settings })
	for _, e := range earlier {
		isTaken := !e.IsSSH && e.Settings == settings
		if isTaken && !isUnchanged && caller.Sees(e.Namespace) {
			return nil, fmt.Errorf("%w: each export would replace the keys of another signer in %s", errIssuerTaken, e.Namespace)
		}
	}
	stored, err := s.store.Put(ctx, id, settings)
	if err != nil {
		return nil, err
	}
	return &warderv1.PutSignerResponse{Signer: fromSigner(stored)}, nil
}

func (s signerService) ListSigners(ctx context.Context, _ *warderv1.ListSignersRequest) (*warderv1.ListSignersResponse, error) {
	all, err := s.store.List(ctx, rpc.AuthorizedResource(ctx).Namespace)
	return &warderv1.ListSignersResponse{Signers: rpc.ConvertAll(all, fromSigner)}, err
}

func (s signerService) ExportSigner(ctx context.Context, _ *warderv1.ExportSignerRequest) (*warderv1.ExportSignerResponse, error) {
	if err := s.store.DB.Barrier(ctx); err != nil { // a node that lags would export a dropped key
		return nil, err
	}
	stored, err := s.store.Get(ctx, signerID(rpc.AuthorizedResource(ctx)))
	if err != nil {
		return nil, err
	}
	response := &warderv1.ExportSignerResponse{Settings: fromSigner(stored).GetSettings()}
	if stored.IsSSH {
		response.SshKeys, err = stored.ExportSSH()
	} else {
		response.Discovery, response.Jwks, err = stored.ExportIssuer()
	}
	return response, err
}

func (s signerService) update(ctx context.Context, change func(*signer.Signer) error) (*warderv1.Signer, error) {
	stored, err := s.store.Update(ctx, signerID(rpc.AuthorizedResource(ctx)), change)
	if err != nil {
		return nil, err
	}
	return fromSigner(stored), nil
}

func (s signerService) PrepareSignerKey(ctx context.Context, _ *warderv1.PrepareSignerKeyRequest) (*warderv1.PrepareSignerKeyResponse, error) {
	changed, err := s.update(ctx, func(stored *signer.Signer) error { return stored.Prepare(s.store.Clock()) })
	return &warderv1.PrepareSignerKeyResponse{Signer: changed}, err
}

func (s signerService) ActivateSignerKey(ctx context.Context, request *warderv1.ActivateSignerKeyRequest) (*warderv1.ActivateSignerKeyResponse, error) {
	changed, err := s.update(ctx, func(stored *signer.Signer) error { return stored.Activate(request.GetKeyId()) })
	return &warderv1.ActivateSignerKeyResponse{Signer: changed}, err
}

func (s signerService) DropSignerKey(ctx context.Context, request *warderv1.DropSignerKeyRequest) (*warderv1.DropSignerKeyResponse, error) {
	changed, err := s.update(ctx, func(stored *signer.Signer) error { return stored.Drop(request.GetKeyId()) })
	return &warderv1.DropSignerKeyResponse{Signer: changed}, err
}

func (s signerService) ConfirmSigner(ctx context.Context, _ *warderv1.ConfirmSignerRequest) (*warderv1.ConfirmSignerResponse, error) {
	changed, err := s.update(ctx, func(stored *signer.Signer) error { stored.Confirm(); return nil })
	return &warderv1.ConfirmSignerResponse{Signer: changed}, err
}

func (s signerService) DeleteSigner(ctx context.Context, _ *warderv1.DeleteSignerRequest) (*warderv1.DeleteSignerResponse, error) {
	return &warderv1.DeleteSignerResponse{}, s.store.Delete(ctx, signerID(rpc.AuthorizedResource(ctx)))
}

func fromSigner(s *signer.Signer) *warderv1.Signer {
	return &warderv1.Signer{
		Namespace: s.Namespace.String(), Name: s.Name.String(), Warning: s.Trouble().Warning(),
		Settings: &warderv1.SignerSettings{IssuerUrl: s.IssuerURL, Ssh: s.IsSSH},
		Keys: rpc.ConvertAll(s.Keys, func(k signer.Key) *warderv1.SignerKey {
			return &warderv1.SignerKey{Id: k.ID, State: string(k.State), CreatedAt: rpc.Timestamp(k.Created), Unconfirmed: s.IsUnconfirmed(k)}
		}),
	}
}
