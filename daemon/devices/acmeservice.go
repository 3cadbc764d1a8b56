package devices

import (
	"context"
	"encoding/base64"
	"fmt"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/acme"
)

type acmeService struct {
	store *acme.Store
	url   string // of this node
	clock func() time.Time
}

func newACMEService(store *acme.Store, url string, clock func() time.Time) *rpc.Service {
	s := acmeService{store, url, clock}
	return rpc.NewService[warderv1connect.ACMEServiceHandler](warderv1connect.RegisterACMEServiceHandler, s, rpc.Rows{
		"CreateACMEKey": {
			Action: policy.IdentityIssueCertificate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.ExistingIdentityTarget,
			Judge: access.Loosens("lets the key's holder order the certificates that policies permit to the workload"), JudgedFields: 6,
			ControlsIdentity: true,
		},
		"ListACMEAccounts": {Action: deviceRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
	})
}

func (s acmeService) CreateACMEKey(ctx context.Context, request *warderv1.CreateACMEKeyRequest) (*warderv1.CreateACMEKeyResponse, error) {
	workload := rpc.AuthorizedObject[identity.Principal](ctx)
	profile, err := identity.ParseName(request.GetProfile())
	if err != nil {
		return nil, err
	}
	key, err := s.store.Bind(ctx, rpc.CallerAsTokenCreator(ctx), workload, profile, request.GetTtl().AsDuration())
	return &warderv1.CreateACMEKeyResponse{
		DirectoryUrl: fmt.Sprintf("%s/acme/%s/%s/directory", s.url, workload.Namespace, profile),
		KeyId:        key.ID, HmacKey: base64.RawURLEncoding.EncodeToString(key.Secret), ExpiresAt: rpc.Timestamp(key.Expires),
	}, err
}

func (s acmeService) ListACMEAccounts(ctx context.Context, request *warderv1.ListACMEAccountsRequest) (*warderv1.ListACMEAccountsResponse, error) {
	of := identity.Principal{Namespace: rpc.AuthorizedResource(ctx).Namespace}
	if err := of.Name.UnmarshalText([]byte(request.GetWorkload())); err != nil {
		return nil, err
	}
	accounts, orders, err := s.store.List(ctx, of)
	certificates := map[string][]*warderv1.ACMECertificate{}
	for _, o := range orders {
		if o.IsValid(s.clock()) {
			certificates[o.Account] = append(certificates[o.Account], &warderv1.ACMECertificate{
				Serial: o.Issued.Serial, Names: o.Names, Ca: o.Issued.CA.String(), NotAfter: rpc.Timestamp(o.Issued.NotAfter),
			})
		}
	}
	return &warderv1.ListACMEAccountsResponse{Accounts: rpc.ConvertAll(accounts, func(a acme.Account) *warderv1.ACMEAccount {
		return &warderv1.ACMEAccount{
			Id: a.ID, Principal: rpc.FromPrincipal(a.Workload), Profile: a.Profile.String(), Status: a.Status, CreatedAt: rpc.Timestamp(a.Created),
			Certificates: certificates[a.ID],
		}
	})}, err
}

// holdings returns the valid certificates of all namespaces.
func (s acmeService) holdings(ctx context.Context) (all []review.Holding, _ error) {
	accounts, orders, err := s.store.List(ctx, identity.Principal{})
	profiles := map[string]policy.Resource{}
	for _, a := range accounts {
		profiles[a.ID] = policy.Resource{Type: policy.DeviceProfile, Namespace: a.Workload.Namespace, Name: a.Profile}
	}
	for _, o := range orders {
		if o.IsValid(s.clock()) {
			all = append(all, review.Holding{
				Holder: o.Workload, Action: policy.ACMEOrder, Resource: profiles[o.Account], Issued: o.Created, Expires: o.Expires,
				Kind: "certificate", Part: o.Issued.Serial, Next: "warder identity revoke " + o.Workload.String(),
			})
		}
	}
	return all, err
}
