package client

import (
	"context"
	"fmt"
	"sync/atomic"

	"connectrpc.com/connect/v2"

	"warder/api/warder/v1/warderv1connect"
)

// Client calls a cluster. It is safe for concurrent use. Do not change its fields.
type Client struct {
	System      warderv1connect.SystemServiceClient
	Cluster     warderv1connect.ClusterServiceClient
	Diagnosis   warderv1connect.DiagnosisServiceClient
	Upgrades    warderv1connect.UpgradeServiceClient
	Identities  warderv1connect.IdentityServiceClient
	Issuers     warderv1connect.IssuerServiceClient
	Policies    warderv1connect.PolicyServiceClient
	Approvals   warderv1connect.ApprovalServiceClient
	Credentials warderv1connect.CredentialServiceClient
	Consumers   warderv1connect.ConsumerServiceClient
	Sources     warderv1connect.SourceServiceClient
	Keys        warderv1connect.KeyServiceClient
	Encryption  warderv1connect.EncryptionServiceClient
	Databases   warderv1connect.DatabaseServiceClient
	Signers     warderv1connect.SignerServiceClient
	Devices     warderv1connect.DeviceServiceClient
	Tokens      warderv1connect.TokenServiceClient
	Backups     warderv1connect.BackupServiceClient
	Restore     warderv1connect.RestoreServiceClient
	Leases      warderv1connect.LeaseServiceClient
	Audit       warderv1connect.AuditServiceClient
	Quorum      warderv1connect.QuorumServiceClient
	Recovery    warderv1connect.RecoveryServiceClient
	Factors     warderv1connect.FactorServiceClient
	Risk        warderv1connect.RiskServiceClient
	Exchanges   warderv1connect.ExchangeServiceClient
	Bots        warderv1connect.BotServiceClient

	config    Config
	endpoints []*endpoint
	transport *transport
	overHTTP  connect.Transport
	once      *connect.Client // sends one attempt of a unary call
	rpcs      *connect.Client // for the generated clients
	longPolls longPoller
	preferred atomic.Uint32 // index of the endpoint that last answered
	// needsTokens is the result of [Client.isWorkloadOrDevice], once that has read a certificate. A renewal keeps the identity.
	needsTokens atomic.Pointer[bool]
	// leader has taken the last request to a broker. It is nil if one of the configured endpoints has.
	leader atomic.Pointer[endpoint]
}

// Dial checks the configuration and returns a client. The client connects when it is first used.
func Dial(config Config) (*Client, error) {
	config = config.withDefaults()
	endpoints, err := config.endpoints()
	if err != nil {
		return nil, err
	}
	c := &Client{config: config, endpoints: endpoints, transport: newTransport(config)}
	c.overHTTP = newRPCTransport(c)
	c.once, c.rpcs, c.longPolls = connect.NewClient(c.overHTTP), c.newRPCs(nil), c
	c.System = Service(c, warderv1connect.NewSystemServiceClient)
	c.Cluster = Service(c, warderv1connect.NewClusterServiceClient)
	c.Diagnosis = Service(c, warderv1connect.NewDiagnosisServiceClient)
	c.Upgrades = Service(c, warderv1connect.NewUpgradeServiceClient)
	c.Identities = Service(c, warderv1connect.NewIdentityServiceClient)
	c.Issuers = Service(c, warderv1connect.NewIssuerServiceClient)
	c.Policies = Service(c, warderv1connect.NewPolicyServiceClient)
	c.Approvals = Service(c, warderv1connect.NewApprovalServiceClient)
	c.Credentials = Service(c, warderv1connect.NewCredentialServiceClient)
	c.Consumers = Service(c, warderv1connect.NewConsumerServiceClient)
	c.Sources = Service(c, warderv1connect.NewSourceServiceClient)
	c.Keys = Service(c, warderv1connect.NewKeyServiceClient)
	c.Encryption = Service(c, warderv1connect.NewEncryptionServiceClient)
	c.Databases = Service(c, warderv1connect.NewDatabaseServiceClient)
	c.Signers = Service(c, warderv1connect.NewSignerServiceClient)
	c.Devices = Service(c, warderv1connect.NewDeviceServiceClient)
	c.Tokens = Service(c, warderv1connect.NewTokenServiceClient)
	c.Backups = Service(c, warderv1connect.NewBackupServiceClient)
	c.Restore = Service(c, warderv1connect.NewRestoreServiceClient)
	c.Leases = Service(c, warderv1connect.NewLeaseServiceClient)
	c.Audit = Service(c, warderv1connect.NewAuditServiceClient)
	c.Quorum = Service(c, warderv1connect.NewQuorumServiceClient)
	c.Recovery = Service(c, warderv1connect.NewRecoveryServiceClient)
	c.Factors = Service(c, warderv1connect.NewFactorServiceClient)
	c.Exchanges = Service(c, warderv1connect.NewExchangeServiceClient)
	c.Bots = Service(c, warderv1connect.NewBotServiceClient)
	c.Risk = Service(c, warderv1connect.NewRiskServiceClient)
	return c, nil
}

// Service returns the client of a service for which [Client] has no field. newClient is its generated constructor. The service's calls use
// the endpoints, credentials and retries of c.
func Service[S any](c *Client, newClient func(*connect.Client) S) S { return newClient(c.rpcs) }

// Close closes idle connections. It does not interrupt calls.
func (c *Client) Close() { c.transport.close() }

// Endpoints returns the endpoints of the configuration.
func (c *Client) Endpoints() []string {
	texts := make([]string, len(c.endpoints))
	for i, e := range c.endpoints {
		texts[i] = e.text
	}
	return texts
}

type endpointKey struct{}

// At returns a context for calls to a single endpoint, for example to read the status or the audit log of one node. The
// endpoint must be one of [Client.Endpoints].
func At(ctx context.Context, endpoint string) context.Context {
	return context.WithValue(ctx, endpointKey{}, endpoint)
}

// Linearizable returns a context for calls whose answer includes every change that any node acknowledged before the call. The
// node asks a majority of the cluster first. Answers to other calls may be out of date by the nodes' staleness bound.
func Linearizable(ctx context.Context) context.Context {
	return withHeader(ctx, consistencyHeader, "linearizable")
}

// anyEndpoint is the index that stands for "no single endpoint requested".
const anyEndpoint = -1

// requestedEndpoint returns the index of the endpoint that the context requests with [At], or anyEndpoint.
func (c *Client) requestedEndpoint(ctx context.Context) (int, error) {
	text, requested := ctx.Value(endpointKey{}).(string)
	if !requested {
		return anyEndpoint, nil
	}
	for i, e := range c.endpoints {
		if e.text == text {
			return i, nil
		}
	}
	return anyEndpoint, fmt.Errorf("the client's configuration does not contain endpoint %q", text)
}
