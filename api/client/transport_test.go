package client_test

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect/v2"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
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

// A node that lacks a method answers with a status alone. An error in Connect's format means that the node knows the method.
func TestOnlyAPlain404LeadsToTheNextNode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		old, refusing, current := &node{}, newNode(t, ca), newNode(t, ca)
		old.serve(t, ca, http.NotFoundHandler())
		refusing.answerWith(func(context.Context) error { return connect.NewError(connect.CodeUnimplemented, "not here") })

		if id, err := status(t, dial(t, ca, nil, old, current)); id != current.server.URL {
			t.Errorf("after a plain 404: got %q, %v; want the second node", id, err)
		}
		if _, err := status(t, dial(t, ca, nil, refusing, current)); client.Reason(err) != warderv1.Reason_REASON_METHOD_UNKNOWN {
			t.Errorf("after an error in Connect's format: got %v; want an unknown method", err)
		}
	})
}

func TestCallThatGetsATokenKeepsItsOwnHeaders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca, n := newAuthority(t), &node{}
		n.serve(t, ca, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == warderv1connect.TokenServiceIssueTokenProcedure {
				w.Header().Set("Warder-Loosens", "token")
			}
			n.handler().ServeHTTP(w, r)
		}))
		issuer := dial(t, ca, nil, n)
		c := dial(t, ca, func(config *client.Config) {
			config.Token = func(ctx context.Context) (string, error) {
				issued, err := issuer.Tokens.IssueToken(ctx, &warderv1.IssueTokenRequest{})
				return issued.GetToken(), err
			}
			config.OnLoosening = func(effect string) { t.Errorf("the call reports the effect %q of another call", effect) }
		}, n)
		if _, err := status(t, c); err != nil {
			t.Error(err)
		}
	})
}
