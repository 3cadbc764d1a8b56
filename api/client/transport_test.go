package client_test

import (
	"net/http"
	"sync/atomic"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
)

// The status 404 alone would mean that the node is too old for the method.
func TestErrorThatBreaksOffIsALostResponse(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, n := newAuthority(t), &node{}
		var breaksOff atomic.Bool
		n.serve(t, ca, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if breaksOff.Swap(false) {
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(http.StatusNotFound)
				http.NewResponseController(w).Flush()
				panic(http.ErrAbortHandler)
			}
			n.handler().ServeHTTP(w, r)
		}))
		n.refuse(warderv1.Reason_REASON_NOT_FOUND)
		c := dial(t, ca, nil, n)

		breaksOff.Store(true)
		if _, err := status(t, c); client.Reason(err) != warderv1.Reason_REASON_NOT_FOUND {
			t.Errorf("a read: got %v; want the error of a second attempt", err)
		}
		breaksOff.Store(true)
		_, err := c.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Name: "some"})
		if client.Reason(err) != warderv1.Reason_REASON_OUTCOME_UNKNOWN {
			t.Errorf("a write: got %v; want an unknown outcome", err)
		}
		_, err = c.Cluster.ListMembers(t.Context(), &warderv1.ListMembersRequest{})
		if client.Reason(err) != warderv1.Reason_REASON_METHOD_UNKNOWN {
			t.Errorf("a service that the node lacks: got %v; want an unknown method", err)
		}
	})
}
