package localcopy

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
)

// callTimeout bounds a request that does not wait for changes.
const callTimeout = 7 * time.Second

var errUnreported = errors.New("the cluster lacks the copy's report")

// endedError says that a version is revoked or destroyed.
type endedError struct {
	name    string
	version uint32
}

func (e endedError) Error() string {
	return fmt.Sprintf("version %d of %s is revoked or destroyed", e.version, e.name)
}

// consumer stands for the file in the cluster.
type consumer struct {
	header
	service warderv1connect.ConsumerServiceClient
	store   *client.SecretStore
	program string
	maxAge  time.Duration

	reported rollout.Values // in the last report; nil if that has ended the consumer, or if it is new
	isStale  bool           // the cluster may have something else
}

// continueFrom takes over the consumer of an earlier run. Without one, it begins a new one.
func (c *consumer) continueFrom(h header) {
	const unwritten = 1 << 20 // more than the reports that the earlier run has sent after its last write
	c.header, c.isStale = h, h != header{}
	if !c.isStale {
		_, _ = rand.Read(c.consumer[:]) // it never fails
	}
	// The clock helps after the file was put back from a backup.
	c.sequence = max(h.sequence+unwritten, uint64(max(time.Now().UnixMicro(), 0))) //nolint:gosec // it is not negative
}

func (c *consumer) id() string { return fmt.Sprintf("copy-%x", c.consumer) }

// report tells the cluster which versions the file has, unless it knows that. Without any, the consumer ends.
func (c *consumer) report(ctx context.Context, stored rollout.Values) error {
	if !c.isStale && sameVersions(c.reported, stored) {
		return nil
	}
	ctx, cancel := context.WithTimeout(client.WithoutToken(ctx), callTimeout)
	defer cancel()
	host, _ := os.Hostname() // it may be empty
	c.sequence++
	_, err := c.service.ReportUse(ctx, &warderv1.ReportUseRequest{
		Consumer: c.id(), Sequence: c.sequence, Host: delivery.Shorten(host), Program: delivery.Shorten(c.program),
		Secrets: toHeld(stored), Ended: stored == nil, MaxAge: durationpb.New(c.maxAge), Expires: c.maxAge < client.Forever,
	})
	c.reported, c.isStale = stored, err != nil
	return err
}

func toHeld(values rollout.Values) (held []*warderv1.HeldSecret) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		held = append(held, &warderv1.HeldSecret{Name: name, Tag: values[name].Tag})
	}
	return held
}

// confirm waits for a change, and returns a time at which the caller could still use the values. It writes nothing to the
// cluster. If the values are the reported ones, the request also keeps the consumer from expiring.
func (c *consumer) confirm(ctx context.Context, values rollout.Values, timeout time.Duration) (time.Time, error) {
	request := &warderv1.WaitForSecretsRequest{Secrets: toHeld(values)}
	if sameVersions(c.reported, values) {
		request.Consumer, request.Sequence = c.id(), c.sequence
	}
	response, confirmedAt, err := c.store.WaitAtNode(ctx, request, timeout)
	if err != nil {
		return time.Time{}, err
	}
	if response.GetReportAgain() {
		c.isStale = true
		return time.Time{}, errUnreported
	}
	return confirmedAt, c.checkReplaced(ctx, values, response.GetReadAgain())
}

// checkReplaced asks about the versions that a node has not confirmed. Such a version is still good if it is only replaced.
func (c *consumer) checkReplaced(ctx context.Context, values rollout.Values, names []string) error {
	ctx, cancel := context.WithTimeout(client.WithoutToken(ctx), callTimeout)
	defer cancel()
	for _, name := range names {
		value := values[name]
		response, err := c.service.ReportTrial(ctx, &warderv1.ReportTrialRequest{
			Consumer: c.id(), Program: delivery.Shorten(c.program),
			Secrets: []*warderv1.TriedSecret{{Name: name, Tag: value.Tag, PreviousTag: value.Tag}},
		})
		if err != nil {
			return fmt.Errorf("confirm %s: %w", name, err)
		}
		if slices.ContainsFunc(response.GetTrials(), (*warderv1.Trial).GetPreviousEnded) {
			return endedError{name, value.Version}
		}
	}
	return nil
}
