package client_test

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/wait"
)

func TestLaterCallsUseTheNodeThatAnswered(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		first.refuse(warderv1.Reason_REASON_NO_LEADER)
		for range 3 {
			if got, err := status(t, c); err != nil || got != second.server.URL {
				t.Fatalf("got %q, %v", got, err)
			}
		}
		if first.calls.Load() != 1 || second.calls.Load() != 3 {
			t.Errorf("calls: %d and %d, want 1 and 3", first.calls.Load(), second.calls.Load())
		}
	})
}

func TestAnUnreachableNodeIsSkipped(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		first.server.Close()
		if got, err := status(t, c); err != nil || got != second.server.URL {
			t.Fatalf("got %q, %v", got, err)
		}
		second.server.Close()
		c = dial(t, ca, nil, first, second) // on a connection that was open, the change might have left
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		_, err := c.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{})
		if !errors.Is(err, client.ErrUnreachable) {
			t.Errorf("got %v, want ErrUnreachable", err)
		}
	})
}

func TestPermanentErrorsAreNotRetried(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		for _, why := range []warderv1.Reason{warderv1.Reason_REASON_PERMISSION_DENIED, warderv1.Reason_REASON_NOT_FOUND, warderv1.Reason_REASON_INTERNAL} {
			first.calls.Store(0)
			first.refuse(why)
			_, err := status(t, c)
			if client.Reason(err) != why || !errors.Is(err, client.ReasonError(why)) || first.calls.Load() != 1 || second.calls.Load() != 0 {
				t.Errorf("%s: got %v after %d and %d calls", why, err, first.calls.Load(), second.calls.Load())
			}
		}
	})
}

// TestLaterCallsUseTheNodeThatRefused checks that a node that refuses a request counts as a node that answers.
func TestLaterCallsUseTheNodeThatRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		first.refuse(warderv1.Reason_REASON_STALE)
		second.refuse(warderv1.Reason_REASON_NOT_FOUND)
		for range 3 {
			if _, err := status(t, c); !errors.Is(err, client.ErrNotFound) {
				t.Fatalf("got %v", err)
			}
		}
		if first.calls.Load() != 1 || second.calls.Load() != 3 {
			t.Errorf("calls: %d and %d, want 1 and 3", first.calls.Load(), second.calls.Load())
		}
	})
}

func TestEachNodeIsAskedOnceIfAllAreSealed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		first.refuse(warderv1.Reason_REASON_SEALED)
		second.refuse(warderv1.Reason_REASON_SEALED)
		_, err := status(t, c)
		if !errors.Is(err, client.ErrSealed) || first.calls.Load() != 1 || second.calls.Load() != 1 {
			t.Errorf("got %v after %d and %d calls", err, first.calls.Load(), second.calls.Load())
		}
	})
}

func TestOnlyIdempotentCallsAreRepeatedAfterALostAnswer(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		first.answerWith(func(context.Context) error { panic(http.ErrAbortHandler) })
		if got, err := status(t, c); err != nil || got != second.server.URL {
			t.Errorf("an idempotent call: got %q, %v", got, err)
		}
		second.answerWith(func(context.Context) error { panic(http.ErrAbortHandler) })
		first.calls.Store(0)
		second.calls.Store(0)
		_, err := c.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{})
		if !errors.Is(err, client.ErrOutcomeUnknown) {
			t.Errorf("a change: got %v, want ErrOutcomeUnknown", err)
		}
		if calls := first.calls.Load() + second.calls.Load(); calls != 1 {
			t.Errorf("the change was sent %d times", calls)
		}
	})
}

// TestANodeThatClosesTheConnectionIsNotUnreachable checks the error for a connection that the node closes: the node may have
// processed the request.
func TestANodeThatClosesTheConnectionIsNotUnreachable(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		n := newNode(t, ca)
		n.answerWith(func(context.Context) error { panic(http.ErrAbortHandler) })
		c := dial(t, ca, func(config *client.Config) { config.Retry.Attempts = 1 }, n)
		if _, err := status(t, c); err == nil || errors.Is(err, client.ErrUnreachable) {
			t.Errorf("got %v", err)
		}
	})
}

// TestAChangeIsRepeatedIfItHadNoEffect uses a reason that means that nothing was done.
func TestAChangeIsRepeatedIfItHadNoEffect(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first := newNode(t, ca)
		c := dial(t, ca, nil, first)
		first.answerWith(func(context.Context) error {
			if first.calls.Load() < 4 {
				return reason.New(warderv1.Reason_REASON_NO_LEADER, "no leader")
			}
			return nil
		})
		if _, err := c.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{}); err != nil {
			t.Errorf("got %v", err)
		}
	})
}

func TestNodeThatHangs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, func(config *client.Config) { config.AttemptTimeout = 100 * time.Millisecond }, first, second)
		first.answerWith(func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
		if got, err := status(t, c); err != nil || got != second.server.URL {
			t.Errorf("got %q, %v", got, err)
		}
	})
}

func TestCallThatReadsAnExchangeSharesItsTime(t *testing.T) {
	for name, delays := range map[string][]time.Duration{
		"the first node hangs": {time.Hour, 4 * time.Second},
		"both nodes are slow":  {4 * time.Second, 4 * time.Second},
		"one node is slower":   {9 * time.Second},
	} {
		memnet.Test(t, func(t *testing.T) {
			ca := newAuthority(t)
			var nodes []*node
			for _, delay := range delays {
				n := newNode(t, ca)
				n.answerWith(func(ctx context.Context) error { return wait.Sleep(ctx, delay) })
				nodes = append(nodes, n)
			}
			c := dial(t, ca, func(config *client.Config) { config.Timeout = 10 * time.Second }, nodes...)
			if _, err := c.Risk.GetAccount(t.Context(), &warderv1.GetAccountRequest{}); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

// TestAChangeIsNotCutShort makes a change that takes longer than AttemptTimeout. That limit must apply only to idempotent
// calls.
func TestAChangeIsNotCutShort(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		slow := newNode(t, ca)
		slow.answerWith(func(context.Context) error { time.Sleep(2 * time.Second); return nil })
		c := dial(t, ca, func(config *client.Config) { config.AttemptTimeout = time.Second }, slow)
		if _, err := c.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{}); err != nil {
			t.Error(err)
		}
	})
}

func TestTheClientWaitsAsLongAsTheServerSays(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first, second := newNode(t, ca), newNode(t, ca)
		c := dial(t, ca, nil, first, second)
		const pause = 60 * time.Millisecond
		first.answerWith(func(context.Context) error {
			if first.calls.Load() > 1 {
				return nil
			}
			return reason.With(&warderv1.ErrorInfo{Reason: warderv1.Reason_REASON_RATE_LIMITED, RetryAfter: durationpb.New(pause)}, "slow down")
		})
		began := time.Now()
		if got, err := status(t, c); err != nil || got != first.server.URL || time.Since(began) < pause {
			t.Errorf("got %q, %v after %s", got, err, time.Since(began))
		}
	})
}

func TestAttemptsAreLimited(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		first := newNode(t, ca)
		c := dial(t, ca, func(config *client.Config) { config.Retry.Attempts = 3 }, first)
		first.refuse(warderv1.Reason_REASON_OVERLOADED)
		_, err := status(t, c)
		failure, ok := errors.AsType[*client.Error](err)
		if !ok {
			t.Fatalf("got %v, want an error of the client", err)
		}
		if failure.Attempts != 3 || first.calls.Load() != 3 || failure.Hint == "" {
			t.Errorf("got %v after %d calls", err, first.calls.Load())
		}
	})
}

func TestABadNodeDoesNotEndTheWaitForAnElection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		sealed, electing := newNode(t, ca), newNode(t, ca)
		sealed.refuse(warderv1.Reason_REASON_SEALED)
		electing.refuse(warderv1.Reason_REASON_NO_LEADER)
		time.AfterFunc(time.Second, func() { electing.answer.Store(nil) })
		if _, err := status(t, dial(t, ca, nil, sealed, electing)); err != nil {
			t.Error(err)
		}
	})
}

func TestAServerThatRefusesTheHandshakeIsSkipped(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		memnet.SetLatency(t, time.Millisecond) // the alert then arrives after the request was written
		ca := newAuthority(t)
		strict, healthy := newNode(t, ca), newNode(t, ca)
		strict.server.TLS.ClientCAs = newAuthority(t).pool
		if _, err := dial(t, ca, nil, strict, healthy).Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{}); err != nil {
			t.Errorf("a change: %v", err)
		}
		gateway := newGateway(t, ca, answerWith("answered", http.StatusOK))
		response, err := dial(t, ca, nil, strict, gateway).SendToBroker(t.Context(), order)
		if err != nil {
			t.Fatalf("an order: %v", err)
		}
		response.Body.Close()
	})
}

func TestACallWithLittleTimeDoesNotMeetAFrozenNodeTwice(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		c := dial(t, ca, func(config *client.Config) {
			config.Timeout = time.Second
			config.Endpoints = append([]string{"https://" + memnet.Listen(t).Addr().String()}, config.Endpoints...)
		}, newNode(t, ca))
		if _, err := status(t, c); !errors.Is(err, client.ErrUnreachable) {
			t.Errorf("the first call: %v", err)
		}
		if _, err := status(t, c); err != nil {
			t.Errorf("the second call: %v", err)
		}
		time.Sleep(2 * time.Second) // the handshake with the frozen node ends
	})
}

func TestTheErrorNamesEachCauseIfAllNodesFail(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := newAuthority(t)
		untrusted, sealed, down := newNode(t, newAuthority(t)), newNode(t, ca), newNode(t, ca)
		sealed.refuse(warderv1.Reason_REASON_SEALED)
		down.server.Close()
		_, err := status(t, dial(t, ca, nil, untrusted, sealed, down))
		if !errors.Is(err, client.ErrSealed) {
			t.Fatalf("got %v", err)
		}
		for _, cause := range []string{untrusted.server.URL + ": .*not trusted", down.server.URL + ": cannot connect"} {
			if !regexp.MustCompile(cause).MatchString(err.Error()) {
				t.Errorf("the error lacks %q: %v", cause, err)
			}
		}
	})
}
