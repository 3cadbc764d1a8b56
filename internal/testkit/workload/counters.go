package workload

import (
	"context"
	"fmt"
	"sync"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/workload/history"
)

const (
	counterInterval = 1500 * time.Millisecond
	mostUses        = 6 // largest max_uses of a token
)

// startLimitedUseTokens starts a client that issues tokens with a use limit, and then tries to exceed that limit.
func (w *Workload) startLimitedUseTokens(ctx context.Context) {
	w.repeat(ctx, counterInterval, func(int) {
		uses := 1 + w.random.IntN(mostUses)
		issuer, err := w.dialNode(w.nodes[w.random.IntN(len(w.nodes))], w.tokenUser, "")
		if err != nil {
			w.reportViolation(err)
			return
		}
		defer issuer.Close()
		maxUses := uint32(uses)
		if w.simulateViolations {
			maxUses++
		}
		token, op := call(issuer, history.Op{Kind: "issue", Key: "a token"}, issuer.Tokens.IssueToken,
			tokenRequest(maxUses, signOrdersGrant()))
		if op.Outcome == history.Done {
			w.exhaustToken(token, uses)
		}
	})
}

// exhaustToken tries to use a token more often than its limit allows, at all nodes concurrently.
func (w *Workload) exhaustToken(token *warderv1.IssueTokenResponse, uses int) {
	nodes, err := w.dialAll(w.tokenUser, token.GetToken())
	if err != nil {
		w.reportViolation(err)
		return
	}
	defer closeAll(nodes)
	var all sync.WaitGroup
	for _, node := range nodes {
		all.Go(func() {
			for range uses/len(nodes) + 2 {
				op := history.Op{Kind: history.Use, Key: fmt.Sprintf("token %s", token.GetId()), Limit: uses}
				_, op = call(node, op, node.Credentials.SignWithCredential, orderRequest(), warderv1.Reason_REASON_TOKEN_USED_UP)
				w.record(op)
			}
		})
	}
	all.Wait()
}
