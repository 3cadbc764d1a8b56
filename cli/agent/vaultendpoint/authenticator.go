package vaultendpoint

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"
	"golang.org/x/sync/semaphore"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/agent/host"
	"warder/cli/agent/vault"
	"warder/cli/agent/vaulttoken"
	"warder/cli/internal/failure"
	"warder/internal/wait"
)

const (
	// Calls at the cluster at a time. Together they stay below a node's 256 connections for an address, even if each had to connect.
	// Logins have their own, so that a flood of them delays no read.
	maxRequests = 128
	maxLogins   = 64
	// clusterTimeout outlasts an election.
	clusterTimeout = 15 * time.Second
	// maxBody fits the largest secret, of 1 MiB, in most of its spellings.
	maxBody = 4 << 20

	keyInterval = 30 * time.Second
	keyRetry    = 2 * time.Second
)

// errBadToken has the words after which Vault Agent logs in again.
var errBadToken = vault.Errorf(http.StatusForbidden, "permission denied: invalid token")

// authenticator implements [vault.Authenticator].
type authenticator struct {
	cluster   *host.Cluster
	endpoints warderv1connect.EndpointServiceClient
	mounts    map[string]AuthMount
	noticef   func(format string, args ...any)
	metrics   *metrics

	requests, logins *semaphore.Weighted
	failures         failures

	sealer      atomic.Pointer[vaulttoken.Sealer] // nil until the cluster has answered
	isConnected atomic.Bool                       // the last request for the key has succeeded
	loggedAt    atomic.Int64                      // the minute of the last line about a failed call
	hasFailed   atomic.Bool                       // a call has failed since the last request for the key
}

// readConnections leaves room for seven endpoints within the default of limits.connections_per_address.
const readConnections = 32

func newAuthenticator(config Config, metrics *metrics) (*authenticator, error) {
	own := config.Cluster.Config
	own.Token, own.ProveSecondFactor, own.WaitForApproval, own.OnLoosening, own.OnSideEffect = nil, nil, nil, nil, nil
	own.Timeout, own.ReadConnections = clusterTimeout, readConnections
	own.BeforeCall = func(ctx context.Context, _ *client.Client, _ proto.Message) error {
		if c, isCallers := ctx.Value(callerKey{}).(*caller); isCallers {
			c.hasReachedNode.Store(true)
		}
		return nil
	}
	cluster, err := config.Cluster.Dial(own)
	if err != nil {
		return nil, err
	}
	return &authenticator{
		cluster: cluster, endpoints: client.Service(cluster.Client, warderv1connect.NewEndpointServiceClient),
		mounts: config.Logins, noticef: config.Host.Noticef, metrics: metrics,
		requests: semaphore.NewWeighted(maxRequests), logins: semaphore.NewWeighted(maxLogins),
	}, nil
}

// refreshKey gets the key for tokens. That also shows whether the cluster answers, and accepts the endpoint.
func (a *authenticator) refreshKey(ctx context.Context) error {
	reply, err := a.endpoints.GetEndpointKey(ctx, &warderv1.GetEndpointKeyRequest{})
	var next *vaulttoken.Sealer
	if err == nil {
		next, err = vaulttoken.NewSealer(reply.GetKey())
	}
	if err == nil {
		a.sealer.Store(next)
	}
	a.isConnected.Store(err == nil)
	a.hasFailed.Store(err != nil)
	return err
}

// keepKey calls refreshKey until ctx ends. It does so sooner after a failed call, so that health checks follow an outage quickly.
func (a *authenticator) keepKey(ctx context.Context) {
	for askedAt := time.Now(); wait.Sleep(ctx, keyRetry) == nil; {
		if !a.hasFailed.Load() && time.Since(askedAt) < keyInterval {
			continue
		}
		wasConnected := a.isConnected.Load()
		askedAt = time.Now()
		switch err := a.refreshKey(ctx); {
		case ctx.Err() != nil:
		case err != nil:
			a.noteFailure(err)
		case !wasConnected:
			a.noticef("the endpoint can use the cluster again")
		}
	}
}

// noteFailure writes at most one line in a minute.
func (a *authenticator) noteFailure(err error) {
	a.hasFailed.Store(true)
	if minute := time.Now().Unix() / 60; a.loggedAt.Swap(minute) != minute {
		a.noticef("the endpoint cannot use the cluster: %s", failure.Summary(err))
	}
}

// caller is who has sent a request with a valid token.
type caller struct {
	vaulttoken.Token
	text           string
	hasReachedNode atomic.Bool
}

type callerKey struct{}

func callerOf(ctx context.Context) *caller { return ctx.Value(callerKey{}).(*caller) }

// Guard implements [vault.Authenticator].
func (a *authenticator) Guard(ctx context.Context, r *vault.Request, next vault.Handler) (*vault.Response, error) {
	sealer := a.sealer.Load()
	if sealer == nil {
		return nil, errOutage
	}
	presented, isValid := sealer.Open(r.Token)
	if !isValid || !time.Now().Before(presented.Ends) {
		return nil, errBadToken
	}
	if err := checkNamespace(r, presented.Namespace); err != nil {
		return nil, err
	}
	markAuthenticated(ctx)
	if err := r.ReadBody(maxBody); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	if a.requests.Acquire(ctx, 1) != nil {
		return nil, errBusy
	}
	defer a.requests.Release(1)

	c := &caller{Token: presented, text: r.Token}
	ctx = client.InSession(context.WithValue(ctx, callerKey{}, c), presented.Certificate)
	response, err := next(ctx, r)
	if !c.hasReachedNode.Load() { // only a node knows whether the session has ended
		if _, err := a.endpoints.CheckSession(client.Linearizable(ctx), &warderv1.CheckSessionRequest{}); err != nil {
			return nil, a.explain(err)
		}
	}
	return response, a.explain(err)
}

// checkNamespace refuses a client that expects another namespace of Vault Enterprise, because it would get this one's secrets.
func checkNamespace(r *vault.Request, own string) error {
	if named := strings.Trim(r.Header.Get("X-Vault-Namespace"), "/"); named != "" && named != own {
		return vault.Errorf(http.StatusForbidden, "permission denied: X-Vault-Namespace must be absent, %s, or a value of --vault-namespace", own)
	}
	return nil
}

var (
	errOutage = vault.Errorf(http.StatusServiceUnavailable, "Warder's endpoint cannot use the cluster; try again")
	errBusy   = vault.Errorf(http.StatusServiceUnavailable, "Warder's endpoint has too many requests; try again")
)

// explain turns an error of the cluster into Vault's. Only a refusal of the caller gets 403, because clients then drop their token.
func (a *authenticator) explain(err error) error {
	remote, isRemote := errors.AsType[*client.Error](err)
	switch {
	case !isRemote:
		return err
	case remote.Reason == warderv1.Reason_REASON_TOKEN_REVOKED:
		return errBadToken
	case remote.Approval != "":
		return vault.Errorf(http.StatusForbidden,
			"permission denied: the request %s needs an approval; repeat it after: warder approval approve %[1]s", remote.Approval)
	case remote.Reason == warderv1.Reason_REASON_OUTCOME_UNKNOWN:
		return vault.Errorf(http.StatusServiceUnavailable, "the cluster has not answered, and may have made the change")
	case remote.Reason == warderv1.Reason_REASON_DATABASE_UNAVAILABLE: // the cluster itself is well
		return err
	case remote.Reason == warderv1.Reason_REASON_CANCELED: // the client has gone
		return errOutage
	}
	status := vault.StatusOf(err)
	isAboutEndpoint := reason.Lookup(remote.Reason).Code == connect.CodeUnauthenticated
	switch {
	case isAboutEndpoint, status == http.StatusServiceUnavailable:
		a.noteFailure(err)
		return errOutage
	case status == http.StatusForbidden:
		return vault.Errorf(status, "permission denied: %s", remote.Message)
	}
	return err
}
