package secrets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/effect"
	"warder/daemon/core/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/source"
	"warder/keystore/kv"
)

// This file has the part of ConsumerService with which one replica proves a version for the others.

func (s consumerService) ReportTrial(ctx context.Context, request *warderv1.ReportTrialRequest) (*warderv1.ReportTrialResponse, error) {
	who, response := rpc.CallerOf(ctx).Principal, &warderv1.ReportTrialResponse{}
	tags, err := s.consumers.Versions.TagsOf(who)
	if err := errors.Join(err, s.node.DB.Barrier(ctx)); err != nil {
		return nil, err
	}
	mayRead, mustWait := mayGetToken(ctx), false
	for _, asked := range request.GetSecrets() {
		h, next, isValid := tags.Verify(asked.GetName(), asked.GetTag())
		_, previous, wasValid := tags.Verify(asked.GetName(), asked.GetPreviousTag())
		if !isValid || !wasValid {
			return nil, fmt.Errorf("%w: no read of %q has returned these tags to the caller", rpc.ErrField, asked.GetName())
		}
		if s.readable(ctx, &heldSecret{handle: h, isValid: true}, mayRead).Number == 0 {
			return nil, access.ErrDenied
		}
		var state *warderv1.Trial
		err := s.node.DB.Update(ctx, func(tx *kv.Tx) error {
			now, use := s.node.Clock().UTC(), consumer.Use{Secret: h, Version: next}
			trial, err := consumer.UpdateTrial(tx, who, request.GetProgram(), use, asked.GetFields(), func(t *consumer.Trial) bool {
				t.NoteGood(previous)
				return applyTrialEvent(t, request, mustWait, previous == next, now)
			})
			state = fromTrial(trial, request.GetConsumer(), now)
			return errors.Join(err, describePrevious(tx, h, previous, asked.GetFields(), state))
		})
		if err != nil {
			return nil, err
		}
		mustWait = mustWait || (state.GetWait() || state.GetFailed()) && !state.GetPreviousEnded()
		response.Trials = append(response.Trials, state)
	}
	return response, nil
}

// applyTrialEvent lets no consumer begin that must wait for another secret. Otherwise, two could wait for each other.
func applyTrialEvent(t *consumer.Trial, request *warderv1.ReportTrialRequest, mustWait, isFresh bool, now time.Time) bool {
	id, duration := request.GetConsumer(), request.GetDuration().AsDuration()
	switch request.GetEvent() {
	case warderv1.TrialEvent_TRIAL_EVENT_BEGIN:
		return !mustWait && t.Begin(id, duration, now)
	case warderv1.TrialEvent_TRIAL_EVENT_PASS:
		return t.Pass(id, now.Add(-duration), now)
	case warderv1.TrialEvent_TRIAL_EVENT_FAIL:
		if isFresh && (t.First == "" || !t.Proven.IsZero()) { // outside of a trial, the version is an unlikely cause
			return false
		}
		return t.Fail(consumer.Failure{ID: id, Host: request.GetHost(), Cause: effect.OneLine(request.GetCause()), Time: now}, isFresh)
	default:
		return false
	}
}

func fromTrial(t *consumer.Trial, id string, now time.Time) *warderv1.Trial {
	if t == nil {
		return &warderv1.Trial{Wait: true}
	}
	state := &warderv1.Trial{Failed: len(t.Failures) > 0, Wait: t.AwaitsEarlier(id, now)}
	if t.First != "" && t.First != id {
		state.Wait, state.SinceBegin = t.IsRunning(now), durationpb.New(now.Sub(t.Began))
	}
	if !t.Proven.IsZero() {
		state.SinceProof = durationpb.New(now.Sub(t.Proven))
	}
	return state
}

// describePrevious says whether a program may keep a version.
func describePrevious(tx *kv.Tx, h credential.Handle, previous consumer.Version, fields []string, state *warderv1.Trial) error {
	secret, readErr := credential.Read(tx, h)
	r, hasSource, err := source.Find(tx, h)
	stored := time.Unix(0, previous.Stored)
	isKnown := slices.ContainsFunc(secret.Versions, func(v credential.Version) bool {
		return consumer.NewVersion(v.Number, v.Created) == previous
	})
	isUsed := func(field string) bool { return len(fields) == 0 || slices.Contains(fields, field) }
	state.PreviousEnded = secret.HasDestroyed(previous.Number, stored, isUsed) ||
		isKnown && r.MayHaveRevoked(previous.Number) && slices.ContainsFunc(slices.Concat(r.Fields, slices.Collect(maps.Keys(r.Stale))), isUsed)
	state.Restored = !isKnown && stored.After(secret.Active().Created) && (!hasSource || r.AwaitsOperator())
	return errors.Join(readErr, err)
}
