package workload

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

// StalenessBound is the default of staleness_bound: the maximum age of the data that a response is based on. clockTolerance allows
// for differences between the clocks of this process and the nodes.
const (
	StalenessBound = 5 * time.Second
	clockTolerance = 250 * time.Millisecond
)

const (
	useInterval   = 120 * time.Millisecond
	useBefore     = 1500 * time.Millisecond // how long a temporary workload uses its rights before they are revoked
	useAfter      = 2 * time.Second         // how long the workload keeps trying after the staleness bound
	revokeTimeout = 20 * time.Second        // how long the operator tries to revoke
)

// startRevocations creates temporary workload identities, and revokes their access while they send requests to every node.
func (w *Workload) startRevocations(ctx context.Context) {
	for method, revoke := range revokeMethods() {
		w.repeat(ctx, time.Second, func(count int) {
			if temp := w.newTempWorkload(fmt.Sprintf("temp-%s-%d", method, count), method, revoke); temp != nil {
				temp.run(ctx)
			}
		})
	}
}

// revokeFunc revokes the rights of a temporary workload through one node.
type revokeFunc func(*tempWorkload, *nodeClient) history.Op

// revokeMethods returns the ways in which an operator can revoke rights.
func revokeMethods() map[string]revokeFunc {
	return map[string]revokeFunc{byToken: revokeToken, "identity": revokeIdentity, "policy": deletePolicy}
}

// These suffixes of history keys distinguish the permissions of a temporary workload identity.
const (
	signRight  = ": sign orders"
	tokenRight = ": request tokens"
)

// byToken names the method that revokes only the token. Unlike the other methods, it still lets the workload request new tokens.
const byToken = "token"

// tempWorkload is a workload identity that exists only to have its access revoked. It has its own policy and token.
type tempWorkload struct {
	*Workload
	name, method string
	revoke       revokeFunc
	certificate  *tls.Certificate
	token        *warderv1.IssueTokenResponse
}

// newTempWorkload creates a temporary workload, or returns nil if a request fails.
func (w *Workload) newTempWorkload(name, method string, revoke revokeFunc) *tempWorkload {
	node := w.randomOperator()
	temp := &tempWorkload{Workload: w, name: name, method: method, revoke: revoke, certificate: createWorkload(node, name)}
	if temp.certificate == nil {
		return nil
	}
	who := fmt.Sprintf("principal == Workload::%q", namespace+"/"+name)
	_, op := call(node, history.Op{Kind: "put policy", Key: name}, node.Policies.PutPolicy, &warderv1.PutPolicyRequest{Namespace: namespace, Name: name, Text: fmt.Sprintf(
		"permit (%s, action == Action::\"credential.sign\", resource is Credential);\npermit (%s, action == Action::\"token.issue\", resource is Token);", who, who)})
	if op.Outcome != history.Done {
		return nil
	}
	sameNode := slices.IndexFunc(w.nodes, func(n *testcluster.Node) bool { return n.ID == node.node }) // the others may not know the identity yet
	issuer, err := w.dialNode(w.nodes[sameNode], temp.certificate, "")
	if err != nil {
		w.reportViolation(err)
		return nil
	}
	defer issuer.Close()
	temp.token, op = call(issuer, history.Op{Kind: "issue", Key: name}, issuer.Tokens.IssueToken, tokenRequest(0, signOrdersGrant()))
	if op.Outcome != history.Done {
		return nil
	}
	return temp
}

// run sends requests as the workload and then revokes its access. It keeps sending past StalenessBound, when every node must refuse the requests.
func (temp *tempWorkload) run(ctx context.Context) {
	using, stop := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer stop()
	all.Go(func() { temp.sendRequests(using) })
	if sleep(ctx, useBefore) && temp.revokeAccess(ctx, temp.operators) {
		sleep(ctx, StalenessBound+useAfter)
	}
}

// sendRequests signs orders and requests tokens at every node until ctx ends.
func (temp *tempWorkload) sendRequests(ctx context.Context) {
	withToken, err := temp.dialAll(temp.certificate, temp.token.GetToken())
	if err != nil {
		temp.reportViolation(err)
		return
	}
	defer closeAll(withToken)
	withoutToken, err := temp.dialAll(temp.certificate, "")
	if err != nil {
		temp.reportViolation(err)
		return
	}
	defer closeAll(withoutToken)
	var all sync.WaitGroup
	for i := range withToken {
		all.Go(func() { temp.sendRequestsToNode(ctx, withToken[i], withoutToken[i]) })
	}
	all.Wait()
}

// sendRequestsToNode signs orders with the token, and requests new tokens with the certificate alone.
func (temp *tempWorkload) sendRequestsToNode(ctx context.Context, withToken, withoutToken *nodeClient) {
	for count := 0; sleep(ctx, useInterval); count++ {
		op := history.Op{Kind: history.UsePermission, Key: temp.name + signRight, Linearizable: count%3 == 0}
		_, op = call(withToken, op, withToken.Credentials.SignWithCredential, orderRequest(), revocationReasons()...)
		temp.record(op)
		if count%4 == 1 {
			op := history.Op{Kind: history.UsePermission, Key: temp.name + tokenRight, Linearizable: count%8 == 1}
			if temp.method == byToken {
				op.Key = temp.name + ": request other tokens" // this right is not revoked
			}
			_, op = call(withoutToken, op, withoutToken.Tokens.IssueToken, tokenRequest(0, signOrdersGrant()), revocationReasons()...)
			temp.record(op)
		}
	}
}

// revocationReasons returns the error reasons to expect after a revocation. A lagging node may also return them for a newly created workload.
func revocationReasons() []warderv1.Reason {
	return []warderv1.Reason{
		warderv1.Reason_REASON_TOKEN_REVOKED, warderv1.Reason_REASON_CERTIFICATE_UNKNOWN, warderv1.Reason_REASON_CERTIFICATE_WRONG_KEY,
		warderv1.Reason_REASON_PERMISSION_DENIED,
	}
}

// revokeAccess tries to revoke the rights through one of the nodes, and reports whether a node acknowledged it.
func (temp *tempWorkload) revokeAccess(ctx context.Context, through []*nodeClient) bool {
	for start := temp.history.Elapsed(); temp.history.Elapsed() < start+revokeTimeout; {
		node := through[temp.random.IntN(len(through))]
		op := history.Op{Node: node.node, Call: temp.history.Elapsed(), Return: temp.history.Elapsed(), Outcome: history.Done}
		if !temp.simulateViolations {
			op = temp.revoke(temp, node)
		}
		temp.recordRevocation(op)
		if op.Outcome == history.Done {
			return true
		}
		if !sleep(ctx, useInterval) {
			return false
		}
	}
	return false
}

// recordRevocation adds a revocation to the history of each right that it revokes.
func (temp *tempWorkload) recordRevocation(op history.Op) {
	op.Kind, op.Key = history.Revoke, temp.name+signRight
	temp.record(op)
	if temp.method != byToken {
		op.Key = temp.name + tokenRight
		temp.record(op)
	}
}

func revokeToken(target *tempWorkload, operator *nodeClient) history.Op {
	_, op := call(operator, history.Op{Kind: history.Revoke, Key: target.name}, operator.Tokens.RevokeToken, &warderv1.RevokeTokenRequest{Id: target.token.GetId()})
	return op
}

func revokeIdentity(target *tempWorkload, operator *nodeClient) history.Op {
	_, op := call(operator, history.Op{Kind: history.Revoke, Key: target.name}, operator.Identities.RevokeIdentity,
		&warderv1.RevokeIdentityRequest{Principal: workloadPrincipal(target.name)}, warderv1.Reason_REASON_NOT_FOUND, warderv1.Reason_REASON_CONFLICT)
	return op
}

func deletePolicy(target *tempWorkload, operator *nodeClient) history.Op {
	_, op := call(operator, history.Op{Kind: history.Revoke, Key: target.name}, operator.Policies.DeletePolicy,
		&warderv1.DeletePolicyRequest{Namespace: namespace, Name: target.name}, warderv1.Reason_REASON_NOT_FOUND, warderv1.Reason_REASON_CONFLICT)
	return op
}

// Revocation lets a test revoke rights at a moment of its choice. It has a temporary workload for each revocation method, and each
// uses its rights at every node until Stop.
type Revocation struct {
	targets []*tempWorkload
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// StartRevocation creates one identity per revocation method and starts sending requests as each. name is their name prefix and must be unique.
func (w *Workload) StartRevocation(t testing.TB, name string) *Revocation {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	r := &Revocation{cancel: cancel}
	t.Cleanup(r.Stop)
	for method, revoke := range revokeMethods() {
		var temp *tempWorkload
		attempt := 0
		testcluster.Eventually(t, "a temporary workload is created", time.Minute, func() error {
			attempt++
			temp = w.newTempWorkload(fmt.Sprintf("%s-%s-%d", name, method, attempt), method, revoke)
			if temp == nil {
				return fmt.Errorf("attempt %d failed", attempt)
			}
			return nil
		})
		r.targets = append(r.targets, temp)
		r.running.Go(func() { temp.sendRequests(ctx) })
	}
	return r
}

// Revoke revokes the rights of all temporary workloads through the given nodes, and returns when that is acknowledged.
func (r *Revocation) Revoke(t testing.TB, through ...*testcluster.Node) {
	t.Helper()
	for _, target := range r.targets {
		operators := slices.DeleteFunc(slices.Clone(target.operators), func(operator *nodeClient) bool {
			return !slices.ContainsFunc(through, func(n *testcluster.Node) bool { return n.ID == operator.node })
		})
		if !target.revokeAccess(t.Context(), operators) {
			t.Fatalf("cannot revoke the rights of %s", target.name)
		}
	}
}

// Stop stops the temporary workloads.
func (r *Revocation) Stop() {
	r.cancel()
	r.running.Wait()
}
