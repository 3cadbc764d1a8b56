package rpctest_test

import (
	"context"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/custody/witness"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/rpc/rpctest"
	"warder/daemon/core/services/authorization"
	"warder/daemon/core/services/custody"
	"warder/daemon/core/services/lifecycle"
	"warder/daemon/core/services/requests"
	"warder/daemon/devices"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/signin"
	"warder/daemon/trading"
	"warder/daemon/trading/exchangekey"
)

// testServer serves the products' services, because the framework has none. Beside the internal tests of rpc, these tests would
// compile all products again.
type testServer struct {
	*rpctest.Server
	Credentials *exchangekey.Store
}

func newServer(t testing.TB, methods ...func(*registry.Registry, *token.Service) []access.Authenticator) *testServer {
	t.Helper()
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	p := accesstest.New(t, rpc.ReasonText, methods...)
	credentials := exchangekey.New(p.DB, profiles)
	return &testServer{rpctest.New(t, p, services(p, credentials)...), credentials}
}

// services returns most services. The tests call none that needs a nil argument.
func services(p *accesstest.Pipeline, credentials *exchangekey.Store) []*rpc.Service {
	var self seal.NodeIdentity
	return []*rpc.Service{
		lifecycle.NewSystemService(nil, nil, nil, nil, self), lifecycle.NewClusterService(nil, nil, nil, nil, nil, self, nil, nil),
		lifecycle.NewQuorumService(nil, nil, self, nil, nil),
		lifecycle.NewDiagnosisService(nil), lifecycle.NewUpgradeService(nil), custody.NewRecoveryService(nil), custody.NewBackupService(nil),
		lifecycle.NewRestoreService(nil),
		requests.NewAuditService(nil, nil, witness.Set{}, self, nil),
		authorization.NewIdentityService(nil, nil, nil, "", nil), authorization.NewTokenService(nil, nil, nil),
		authorization.NewPolicyService(nil, nil, nil, nil), authorization.NewApprovalService(nil),
		authorization.NewPlanService(nil, nil, nil, nil), authorization.NewChangeService(),
		signin.NewIssuerService(nil, nil, nil, feature.Self{}, nil), signin.NewFactorService(nil, nil, nil, nil, "", nil),
		secrets.NewCredentialService(credentials.Store, noExchanges{},
			p.Policies, p.Tokens, nil, consumer.New(consumer.Config{DB: p.DB}), &rotation.Store{DB: p.DB}, time.Now),
		secrets.NewKeyService(nil, nil),
		trading.NewLeaseService(nil, nil, nil, nil, nil, nil, nil),
		trading.NewRiskService(nil, nil, nil, nil, nil, trading.Leadership{}, nil, nil),
		trading.NewBotService(&feature.Node{}, nil, nil, nil, trading.Leadership{}, nil, nil),
		devices.NewDeviceService(nil, nil),
	}
}

// noExchanges is enough for credentials that are secrets.
type noExchanges struct{ secrets.Exchanges }

func (noExchanges) SigningTarget(context.Context, access.Caller, any) (access.Target, error) {
	return access.Target{}, credential.ErrNotFound
}
func (noExchanges) ExperimentalNote(context.Context, credential.Credential) string { return "" }
func (noExchanges) LoginWarnings(context.Context, credential.Credential) []string  { return nil }
