// Package admission authenticates devices and nodes that are not registered yet, by the single-use token that an operator made for
// them.
package admission

import (
	"context"
	"errors"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/access"
	"warder/keystore/kv"
)

const method = "admission"

// Evidence is a single-use token.
type Evidence struct {
	Token string
	Kind  identity.Kind // Device for an enrolment token, Node for a join token
}

// Method implements access.Evidence.
func (Evidence) Method() string { return method }

// Verified implements access.Evidence.
func (Evidence) Verified() bool { return false }

// InspectFunc returns whom an enrolment token admits, and who has created it. It leaves the token valid.
type InspectFunc func(ctx context.Context, token string) (device identity.Principal, creator identity.Creator, err error)

// ErrEnrolmentRefused is returned for every invalid enrolment token, so that callers cannot find out which tokens exist.
var ErrEnrolmentRefused = problem.Public(problem.Unauthenticated, "the enrolment token is not valid: it is unknown, used or expired, or its creator was revoked",
	problem.Hint("ask an operator for a new enrolment token: warder device token NAME"))

type authenticator struct {
	enrolment InspectFunc
	keeper    *seal.Keeper
	db        *kv.DB
}

// New returns an authenticator that verifies single-use tokens without consuming them.
func New(enrolment InspectFunc, keeper *seal.Keeper, db *kv.DB) access.Authenticator {
	return access.NewAuthenticator(method, access.Admitted, authenticator{enrolment, keeper, db}.authenticate)
}

// authenticate first waits until this node has applied every acknowledged change: the token may
// have been made, or its creator revoked, a moment ago on another node.
func (a authenticator) authenticate(ctx context.Context, presented Evidence) (access.Caller, error) {
	if err := a.db.Barrier(ctx); err != nil {
		return access.Caller{Method: method}, err
	}
	admitted, err := a.principalForToken(ctx, presented)
	if err != nil {
		return access.Caller{Method: method}, err
	}
	return access.Caller{Principal: admitted, Method: method}, nil
}

func (a authenticator) principalForToken(ctx context.Context, presented Evidence) (identity.Principal, error) {
	if presented.Kind == identity.Device {
		device, creator, err := a.enrolment(ctx, presented.Token)
		if err != nil {
			return identity.Principal{}, err
		}
		return device, a.checkCreator(ctx, creator, ErrEnrolmentRefused)
	}
	token, err := a.keeper.CheckJoinToken(ctx, presented.Token)
	if err != nil {
		return identity.Principal{}, err
	}
	name, err := identity.ParseName(token.Node)
	if err != nil {
		return identity.Principal{}, err
	}
	return identity.Principal{Kind: identity.Node, Namespace: identity.MustName(policy.System), Name: name}, a.checkCreator(ctx, token.Creator, seal.ErrJoinRefused)
}

// checkCreator returns refusal if the token's creator has been revoked or disabled since creating the token.
// The check happens when the token is used, because nobody can list an operator's tokens to revoke them.
func (a authenticator) checkCreator(ctx context.Context, creator identity.Creator, refusal error) error {
	err := a.db.View(ctx, func(tx *kv.Tx) error { return registry.CheckCreatorTx(tx, creator) })
	if errors.Is(err, registry.ErrEpoch) || errors.Is(err, registry.ErrNotFound) {
		return refusal
	}
	return err
}

// InMessage returns a function that reads the token of a device or node from a request, for [access.Operation].
func InMessage(kind identity.Kind) func(message any) access.Evidence {
	return func(message any) access.Evidence {
		return Evidence{Token: message.(interface{ GetToken() string }).GetToken(), Kind: kind}
	}
}
