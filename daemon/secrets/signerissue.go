package secrets

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/signer"
	"warder/keystore/kv"
)

// issuance is an authorized request for a token or an SSH certificate.
type issuance struct {
	signer  *signer.Signer
	seconds int64
	ssh     *signer.SSHRequest // nil for a token
}

func (i *issuance) lifetime(caller access.Caller, now time.Time) signer.Lifetime {
	return signer.Lifetime{Now: now, TTL: time.Duration(i.seconds) * time.Second, NotAfter: caller.NotAfter()}
}

// issuanceTarget reads the signer. Only a permitted caller learns that it cannot sign, and the audit log then has a refusal.
func (s signerService) issuanceTarget(ctx context.Context, message any, i *issuance, issuedFor string) (access.Target, error) {
	resource, err := rpc.NamedResource(policy.Signer, message)
	if err != nil {
		return access.Target{}, err
	}
	notes, fits := verify.EncodeFreeText(verify.NoteIssuedFor, issuedFor)
	if !fits {
		return access.Target{}, fmt.Errorf("%w: the principals have more than 384 characters together", signer.ErrInvalid)
	}
	if err := s.store.DB.Barrier(ctx); err != nil { // a node that lags would sign with a dropped key
		return access.Target{}, err
	}
	unusable := s.withhold
	if unusable == nil {
		i.signer, unusable = s.store.Get(ctx, signerID(resource))
	}
	if unusable == nil {
		notes[verify.NoteSignerKey], unusable = i.signer.Active().ID, i.signer.CheckSigns(i.ssh != nil)
	}
	return access.Target{Resource: resource, Object: i, Notes: notes, Check: func(access.Caller) error { return unusable }}, nil
}

func (s signerService) tokenTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.FederateTokenRequest)
	i := &issuance{seconds: cmp.Or(request.GetTtl().GetSeconds(), 15*60)}
	target, err := s.issuanceTarget(ctx, message, i, request.GetAudience())
	target.Context = tokenContext(request.GetAudience(), i.seconds)
	return target, err
}

// tokenContext returns what policies see of a request for a token.
func tokenContext(audience string, seconds int64) map[string]any {
	return map[string]any{policy.AudienceAttribute: audience, "ttl": seconds}
}

// heldTokens is [feature.Parts].HeldSecrets. A program that has got a token within a day will ask for the same again.
func (s signerService) heldTokens(ctx context.Context) ([]feature.HeldSecret, error) {
	return kvread.View(ctx, s.store.DB, func(tx *kv.Tx) (held []feature.HeldSecret, _ error) {
		uses, err := s.uses.Of(tx, policy.Resource{Type: policy.Signer})
		exists := map[policy.Resource]bool{}
		for _, u := range uses {
			if _, isKnown := exists[u.Resource()]; !isKnown {
				_, readErr := signer.Read(tx, signerID(u.Resource()))
				exists[u.Resource()] = readErr == nil
			}
			if exists[u.Resource()] {
				held = append(held, feature.HeldSecret{
					Holder: u.Identity, SignIn: u.SignIn, Program: "tokens for " + u.Audience, Secret: u.Resource(), Action: tokenFederate,
					Facts: func() access.Facts { return access.Facts{Context: tokenContext(u.Audience, u.TTL)} },
				})
			}
		}
		return held, err
	})
}

func (s signerService) FederateToken(ctx context.Context, request *warderv1.FederateTokenRequest) (*warderv1.FederateTokenResponse, error) {
	i, caller, now := rpc.AuthorizedObject[*issuance](ctx), rpc.CallerOf(ctx), s.store.Clock()
	subject := caller.Principal.SPIFFE(s.trustDomain).String()
	token, expires, err := i.signer.SignToken(subject, request.GetAudience(), i.lifetime(caller, now))
	if err == nil {
		use := recentUse(caller, rpc.AuthorizedResource(ctx))
		use.Audience, use.TTL = request.GetAudience(), i.seconds
		s.uses.Note(use)
	}
	return &warderv1.FederateTokenResponse{
		Token: token, ExpiresAt: rpc.Timestamp(expires), ExpiresIn: durationpb.New(expires.Sub(now)),
	}, err
}

// sshTarget lets the policies decide about each principal.
func (s signerService) sshTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.SignSSHKeyRequest)
	key, err := signer.ParseSSHKey(request.GetPublicKey())
	if err != nil {
		return access.Target{}, err
	}
	i := &issuance{seconds: cmp.Or(request.GetTtl().GetSeconds(), 60*60), ssh: &signer.SSHRequest{Key: key, Principals: request.GetPrincipals()}}
	target, err := s.issuanceTarget(ctx, message, i, strings.Join(request.GetPrincipals(), ","))
	if err != nil {
		return access.Target{}, err
	}
	for _, principal := range request.GetPrincipals() {
		target.Parts = append(target.Parts, map[string]any{"ssh_principal": principal, "ttl": i.seconds})
		target.AlsoParts = append(target.AlsoParts, map[string]any{"ssh_principal": principal})
	}
	target.Context = map[string]any{"ttl": i.seconds}
	if len(target.Parts) == 1 {
		target.Context = target.Parts[0]
	}
	forwarding := &access.Permission{Action: sshForward, Resource: target.Resource}
	forwards := func(fact, extension string, isWanted bool) {
		for _, facts := range target.AlsoParts {
			facts[fact] = isWanted
		}
		if isWanted {
			target.Also, i.ssh.Extensions = forwarding, append(i.ssh.Extensions, extension)
		}
	}
	forwards("forwards_ports", "permit-port-forwarding", request.GetForwardsPorts())
	forwards("forwards_agent", "permit-agent-forwarding", request.GetForwardsAgent())
	forwards("forwards_x11", "permit-X11-forwarding", request.GetForwardsX11())
	target.Notes[verify.NoteSSHKey], target.Notes[verify.NoteForwards] = ssh.FingerprintSHA256(key), strings.Join(i.ssh.Extensions, " ")

	// Each run of "warder ssh" makes a new key, so an approval names the caller's own key. With --sign-in, that is new each time too.
	shown := proto.CloneOf(request)
	shown.PublicKey, target.Shown = "", shown
	if own := caller.Certificate; own != nil && (caller.Principal.Kind == identity.Operator || !caller.SignIn.IsTemporary()) {
		shown.PublicKey = fmt.Sprintf("chosen by the holder of the key %x", sha256.Sum256(own.RawSubjectPublicKeyInfo))
	}
	return target, nil
}

func (s signerService) SignSSHKey(ctx context.Context, _ *warderv1.SignSSHKeyRequest) (*warderv1.SignSSHKeyResponse, error) {
	i, caller, now := rpc.AuthorizedObject[*issuance](ctx), rpc.CallerOf(ctx), s.store.Clock()
	i.ssh.KeyID = caller.Principal.String() + " request " + rpc.GrantOf(ctx).RequestID()
	line, expires, err := i.signer.SignSSH(*i.ssh, i.lifetime(caller, now))
	return &warderv1.SignSSHKeyResponse{Certificate: line, ExpiresAt: rpc.Timestamp(expires), ExpiresIn: durationpb.New(expires.Sub(now))}, err
}
