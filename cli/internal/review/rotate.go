package review

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// rotate starts all rotations, and then waits for them. One that fails stops no other; rotate returns the first error.
func (e exposure) rotate(c *session.Client, who *warderv1.Principal, revokeAfter time.Duration) (first error) {
	fields := slices.DeleteFunc(slices.Clone(e.items), func(item *warderv1.Exposure) bool { return !item.GetRotatable() })
	var started []*warderv1.Source
	for _, secret := range slices.Compact(session.NamesOf(fields, (*warderv1.Exposure).GetName)) {
		request := &warderv1.StartRotationRequest{ExposedTo: who, RevokeAfter: durationpb.New(revokeAfter)}
		request.Namespace, request.Name, _ = strings.Cut(secret, "/")
		reply, err := c.Sources.StartRotation(c.Context(), request)
		if err != nil {
			c.Noticef("%s: not started: %s", secret, failure.Summary(err))
			if first == nil {
				first = fmt.Errorf("rotate %s: %w", secret, err)
			}
			continue
		}
		started = append(started, reply.GetSource())
	}
	for _, source := range started {
		if failed := awaitRotation(c, source); first == nil {
			first = failed
		}
	}
	return first
}

// awaitRotation shows a rotation's steps until it has ended, or needs a person. It waits a minute for a cluster that does not respond.
func awaitRotation(c *session.Client, source *warderv1.Source) error {
	request := &warderv1.GetSourceRequest{Namespace: source.GetNamespace(), Name: source.GetName()}
	secret, shown := source.GetNamespace()+"/"+source.GetName(), ""
	for responded := time.Now(); session.Sleep(c.Context(), time.Second) == nil; {
		reply, err := c.Sources.GetSource(client.Linearizable(c.Context()), request)
		if failure.IsTemporary(err) && time.Since(responded) < time.Minute {
			continue
		} else if err != nil {
			return fmt.Errorf("follow the rotation of %s, which goes on: %w", secret, err)
		}
		source, responded = reply.GetSource(), time.Now()
		if source.GetSummary() != shown {
			shown = source.GetSummary()
			c.Noticef("%s: %s", secret, shown)
		}
		if source.GetRemedy() != "" {
			return failure.Refusal(source.GetRemedy(), "%s: %s", secret, cmp.Or(source.GetFailure(), shown))
		} else if source.GetStep() == warderv1.RotationStep_ROTATION_STEP_UNSPECIFIED {
			c.LogWarnings(source.GetWarnings())
			return nil
		}
	}
	return failure.New("see warder rotation status", "interrupted; the rotations go on")
}
