// Package plugin connects stored profiles to a node.
package plugin

import (
	"context"
	"errors"
	"fmt"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/access"
	"warder/daemon/core/diagnose"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/ratelimit"
	"warder/daemon/core/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profile"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// Feature returns the feature. It must come after that of trading.
func Feature(trading *builtin.Trading) feature.Feature {
	return feature.New("exchange-profiles", func(n *feature.Node) (feature.Parts, error) {
		s := service{trading.Credentials.Profiles(), trading.Profiles, trading.Credentials, trading.Risk, n.Clock}
		change := access.Operation{Action: policy.ExchangeConfigure, Callers: access.Registered, Limit: ratelimit.Write, Resolve: changeTarget}
		read := access.Operation{Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: readTarget}
		return feature.Parts{
			Services: []*rpc.Service{rpc.NewService[warderv1connect.ExchangeServiceHandler](warderv1connect.NewExchangeServiceHandler, s, rpc.Rows{
				"PutExchangeProfile": change, "DeleteExchangeProfile": change, "ListExchangeProfiles": read, "GetExchangeProfile": read,
				"SetCredentialProfile": {Action: policy.CredentialReveal, Callers: access.Registered, Limit: ratelimit.Write, Resolve: moveTarget},
			})},
			Warnings: s.warnings,
			Diagnose: func(context.Context) diagnose.Findings {
				return diagnose.FromWarnings(warderv1.Check_CHECK_SERVICE, s.warnings())
			},
		}, nil
	}, func(earlier, later *kv.Tx, report func(object, change string)) error {
		return errors.Join(profile.FindRevocations(earlier, later, report), credential.FindMoves(earlier, later, report))
	})
}

// changeTarget is the cluster. The audit record names the profile, and the digest of a new file.
func changeTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.ClusterTarget(ctx, caller, message)
	switch request := message.(type) {
	case *warderv1.PutExchangeProfileRequest:
		target.Notes = map[string]string{verify.NoteProfile: broker.NameInFile([]byte(request.GetFile())), verify.NoteDigest: profile.Digest(request.GetFile())}
	case *warderv1.DeleteExchangeProfileRequest:
		target.Notes = map[string]string{verify.NoteProfile: profile.Pin{Name: request.GetName(), Version: request.GetVersion()}.String()}
	}
	return target, err
}

// readTarget admits the operators of all namespaces, because they choose the profiles of their credentials.
func readTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.ClusterTarget(ctx, caller, message)
	target.Check = func(caller access.Caller) error {
		if caller.Principal.Kind != identity.Operator {
			return fmt.Errorf("%w: only operators can read stored profiles", access.ErrDenied)
		}
		return nil
	}
	return target, err
}

func moveTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
	target.Also = &access.Permission{Action: policy.CredentialRotate, Resource: target.Resource}
	target.Notes = map[string]string{verify.NoteProfile: wantedPin(message.(*warderv1.SetCredentialProfileRequest)).String()}
	return target, err
}

func wantedPin(request *warderv1.SetCredentialProfileRequest) profile.Pin {
	return profile.Pin{Name: request.GetProfile(), Version: request.GetVersion()}
}

// warnings names the versions that this release would not store.
func (s service) warnings() (warnings []string) {
	all, _ := s.profiles.List(context.Background()) // a sealed node has a warning of its own
	for _, history := range all {
		for _, v := range history.Versions {
			if pin := (profile.Pin{Name: history.Name, Version: v.Number}); len(s.describe(context.Background(), pin, v).GetProblems()) > 0 {
				warnings = append(warnings, fmt.Sprintf("the stored profile %s has mistakes or does not fit this release: see warder exchange show %[1]s, "+
					"store a corrected version, move its credentials with warder credential set-profile, and delete this one", pin))
			}
		}
	}
	return warnings
}
