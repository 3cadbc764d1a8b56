package secrets

import (
	"context"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/recentuse"
	"warder/daemon/secrets/signer"
)

var (
	onSigner    = []policy.ResourceType{policy.Signer}
	signerUsers = []identity.Kind{identity.Operator, identity.Workload, identity.Device}
	ttlFact     = policy.ContextAttribute{Name: "ttl", Type: policy.TypeLong, Doc: "requested validity period, in seconds"}
	accountFact = policy.ContextAttribute{
		Name: policy.LoginAttribute, Type: policy.TypeString, Doc: "usually an account on the servers, such as deploy",
	}

	signerWrite = policy.Declare(policy.ActionSpec{
		Name: "signer.write", Resources: onSigner, Principals: []identity.Kind{identity.Operator},
		MustBeNamed: true, ExceptForAdmins: true,
		Doc: "store a signer, and rotate or confirm its keys; outside the group system/admins, only a permit that names this action gives it",
	})
	signerRevoke = policy.Declare(policy.ActionSpec{
		Name: "signer.revoke", Resources: onSigner, Principals: []identity.Kind{identity.Operator},
		NeverLoosens: true, MayDestroy: true, MustBeNamed: true, ExceptForAdmins: true,
		Doc: "drop a signer's key, or delete the signer; outside the group system/admins, only a permit that names this action gives it",
	})
	signerRead = policy.Declare(policy.ActionSpec{
		Name: "signer.read", Resources: []policy.ResourceType{policy.Signer, policy.Namespace}, Principals: signerUsers,
		Doc: "list signers, or export their public keys",
	})
	tokenFederate = declareSigning("token.federate", "get an OIDC token about oneself for another system", ttlFact,
		policy.ContextAttribute{Name: policy.AudienceAttribute, Type: policy.TypeString, Doc: "the token's audience, such as sts.amazonaws.com"})
	sshSign    = declareSigning(policy.SSHSign, "get an SSH certificate for a principal", ttlFact, accountFact)
	sshForward = declareSigning("ssh.forward", "get an SSH certificate that also permits forwarding", accountFact,
		policy.ContextAttribute{Name: "forwards_ports", Type: policy.TypeBool, Doc: "whether it permits ssh -L, -R and -J"},
		policy.ContextAttribute{Name: "forwards_agent", Type: policy.TypeBool, Doc: "whether it permits ssh -A"},
		policy.ContextAttribute{Name: "forwards_x11", Type: policy.TypeBool, Doc: "whether it permits ssh -X"})
)

func declareSigning(name policy.Action, doc string, facts ...policy.ContextAttribute) policy.Action {
	return policy.Declare(policy.ActionSpec{
		Name: name, Resources: onSigner, Principals: signerUsers, Context: facts,
		NeverLoosens: true, Reveals: true, MustBeNamed: true, Doc: doc + "; only a permit that names this action gives it",
	})
}

// signerParts issues OIDC tokens and SSH certificates.
func signerParts(n *feature.Node, uses *recentuse.Log) feature.Parts {
	s := signerService{signer.Store{DB: n.DB, Clock: n.Clock}, n.Self.TrustDomain, n.Withhold, uses}
	return feature.Parts{
		Name:        "signers",
		Services:    []*rpc.Service{newSignerService(s)},
		Attention:   attention.Sources{{For: attention.Status | attention.Diagnosis | attention.Messages, Most: 10, Find: s.findStopped}},
		Resources:   feature.Resources{policy.Signer: signer.IDs},
		Review:      review.Source{List: s.listForReview},
		HeldSecrets: s.heldTokens,
	}
}

func signerResource(id signer.ID) policy.Resource {
	return policy.Resource{Type: policy.Signer, Namespace: id.Namespace, Name: id.Name}
}

func signerID(r policy.Resource) signer.ID { return signer.ID{Namespace: r.Namespace, Name: r.Name} }

func (s signerService) findStopped(ctx context.Context) (found []attention.Condition, _ error) {
	all, err := s.store.List(ctx, identity.Name{})
	for _, one := range all {
		if c := one.Trouble(); c.Problem != "" {
			c.Kind, c.Subject, c.Title = attention.SignerStopped, one.String(), "signer "+one.String()+" signs nothing"
			c.Namespace, c.IsUrgent = one.Namespace, true
			c.IsShownTo = func(ctx context.Context) bool { return rpc.Permits(ctx, signerRead, signerResource(one.ID)) }
			found = append(found, c)
		}
	}
	return found, err
}

func (s signerService) listForReview(ctx context.Context, namespace identity.Name) ([]review.Secret, error) {
	all, err := s.store.List(ctx, namespace)
	return rpc.ConvertAll(all, func(one *signer.Signer) review.Secret {
		secret := review.Secret{Resource: signerResource(one.ID), Created: one.Active().Created, Cannot: []policy.Action{sshSign, sshForward}}
		if one.IsSSH {
			secret.Cannot = []policy.Action{tokenFederate}
		}
		return secret
	}), err
}
