package access

import "context"

// TokenMethod is the authentication method of a caller that has a certificate and one of the cluster's tokens.
const TokenMethod = "token"

// AuthorizeInlineToken is [Pipeline.Authorize] for a token that never leaves the node, because it serves only the request that
// asks for it. The caller must authorize that request next, with the token as its [Request.InlineToken].
//
// The record of a permitted token does not wait for the disk. The log keeps its order, so it is durable with that request's record.
func (p *Pipeline) AuthorizeInlineToken(ctx context.Context, issue *Operation, request *Request) (Caller, error) {
	grant := &Grant{pipeline: p, operation: issue, request: request, isForInlineToken: true}
	defer grant.Release()
	err := p.recordDecision(ctx, grant, grant.explainDenial(p.decideInLane(ctx, grant)))
	return grant.caller, err
}
