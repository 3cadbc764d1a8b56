package rest

import (
	"context"
	"time"

	"warder/api/gateway"
	"warder/daemon/access"
	"warder/daemon/broker"
	"warder/daemon/credential"
)

// execute sends an authorized request to the broker, signed with the credential.
func (g *Gateway) execute(ctx context.Context, asked *botRequest, grant *access.Grant) answer {
	grant.Release() // the broker may be slow
	call := grant.Object().(broker.LeasedCall)
	if _, isOrdered := call.Nonce(); !isOrdered {
		return g.sendSigned(ctx, asked, grant)
	}
	g.releaseUnsent(asked) // a waiting request uses no limits; Reauthorize counts it again
	call, done, err := g.sequences.assignNonceInTurn(ctx, grantedCredential(grant), grant.Caller(), call)
	if err != nil {
		return g.refuseAuthorizedRequest(ctx, asked, grant, err)
	}
	isSent := false
	defer func() { done(isSent) }()
	if err := grant.Reauthorize(ctx); err != nil { // trading may have been halted while the request waited
		return g.refuseAuthorizedRequest(ctx, asked, grant, err)
	}
	g.sign(ctx, asked, grantedCredential(grant), call)
	result := g.sendSigned(ctx, asked, grant)
	isSent = result.outcome == gateway.Answered || result.outcome == gateway.Unknown
	return result
}

func grantedCredential(grant *access.Grant) credential.Handle {
	return credential.Handle{Namespace: grant.Resource().Namespace, Name: grant.Resource().Name}
}

// refuseAuthorizedRequest returns the answer to a request that was granted but cannot be sent.
func (g *Gateway) refuseAuthorizedRequest(ctx context.Context, asked *botRequest, grant *access.Grant, err error) answer {
	g.releaseUnsent(asked)
	result := g.refuse(asked, err)
	g.recordOutcome(ctx, asked, grant, access.Outcome{Outcome: string(result.outcome), Status: result.status})
	return result
}

func (g *Gateway) sendSigned(ctx context.Context, asked *botRequest, grant *access.Grant) answer {
	if asked.invalid != nil {
		return g.refuseAuthorizedRequest(ctx, asked, grant, asked.invalid)
	}
	defer g.releaseInFlight(asked)
	signed, sent := &asked.signed, time.Now()
	result := g.send(ctx, asked, signed)
	if result.outcome == gateway.Unsent {
		asked.used.Release()
	}
	if signed.Class == broker.ClassRead {
		return result
	}
	outcome := access.Outcome{
		Outcome: string(result.outcome), Status: result.status, BeforeSending: sent.Sub(asked.arrived), AtBroker: time.Since(sent),
	}
	if signed.Class == broker.ClassTrade {
		outcome.OrderID = signed.OrderID(result.body)
	}
	if result.outcome != gateway.Unsent {
		asked.used.MarkSent(g.Clock(), outcome.OrderID != "")
	}
	g.recordOutcome(ctx, asked, grant, outcome)
	return result
}

// recordOutcome adds a request's outcome to the audit log. If that fails, the bot must still get the broker's response.
func (g *Gateway) recordOutcome(ctx context.Context, asked *botRequest, grant *access.Grant, outcome access.Outcome) {
	if err := grant.RecordOutcome(ctx, outcome); err != nil {
		g.Logger.Error("cannot write the outcome of a broker request to the audit log", "request", asked.id, "error", err)
	}
}
