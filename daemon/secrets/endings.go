package secrets

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file has what CredentialService needs to follow a value into its copies, and the jobs that end old values.

// readOriginal returns the version from which a caller has copied its fields, or nil if it names none.
func (s credentialService) readOriginal(ctx context.Context, source *warderv1.CopySource) (*credential.Original, error) {
	if source == nil {
		return nil, nil
	}
	tags, err := s.consumers.Versions.TagsOf(rpc.CallerOf(ctx).Principal)
	if err != nil {
		return nil, err
	}
	h, version, isValid := tags.Verify(source.GetSecret(), source.GetTag())
	if !isValid {
		return nil, fmt.Errorf("%w: a tag in copied_from is not one that you have got for that secret", rpc.ErrField)
	}
	return s.credentials.ReadOriginal(ctx, h, version.Number, time.Unix(0, version.Stored), s.clock())
}

// recordCopy serves a write whose fields the secret already has. The two tags prove that the caller has read both versions.
func (s credentialService) recordCopy(ctx context.Context, source *warderv1.CopySource, change credential.Change) error {
	h := AuthorizedCredential(ctx)
	present, err := s.readOriginal(ctx, &warderv1.CopySource{Secret: h.String(), Tag: source.GetPresentTag()})
	if err != nil {
		return err
	}
	return s.credentials.RecordCopy(ctx, change.CopiedFrom, present, change.Values)
}

// endingRequest is a request that can destroy a value.
type endingRequest interface{ GetRefuseIfHeld() bool }

// newEnding prepares the destruction of a value of the request's credential.
func (s credentialService) newEnding(ctx context.Context, request endingRequest) *credential.Ending {
	h := AuthorizedCredential(ctx)
	ending := &credential.Ending{RefusesIfHeld: request.GetRefuseIfHeld()}
	ending.MayReadNow, ending.MayCompare = mayReveal(ctx, s.credentials, h, 0)
	ending.SourceKeeps = func(view *kv.Tx, matches func(field, text string) bool) bool {
		r, err := rotation.Load(view, h) // most credentials have no source
		return err == nil && r.Keeps(matches)
	}
	if caller := rpc.CallerOf(ctx).Principal; caller.Kind == identity.Operator {
		ending.Operator = caller
	}
	return ending
}

// describeEnding says what a request has destroyed, and what still has the values.
func describeEnding(ctx context.Context, ending *credential.Ending) *warderv1.Ending {
	return &warderv1.Ending{AlsoDestroyed: ending.AlsoDestroyed, Holders: describeHolders(ctx, ending), NoValueEnded: ending.KeepsAllValues}
}

// explainRefusal adds the holders to [credential.ErrHeld].
func explainRefusal(ctx context.Context, ending *credential.Ending, err error) error {
	if !errors.Is(err, credential.ErrHeld) {
		return err
	}
	return fmt.Errorf("%w in: %s", credential.ErrHeld, strings.Join(describeHolders(ctx, ending), "; and in: "))
}

func describeHolders(ctx context.Context, ending *credential.Ending) []string {
	holders := describeSharing(ending.Sharing)
	for _, c := range ending.Copies {
		holders = append(holders, describeCopy(ctx, c))
	}
	if ending.IsInSource {
		holders = append(holders, "the running rotation, until it ends; see warder rotation status "+AuthorizedCredential(ctx).String())
	}
	return holders
}

// describeSharing has one text for all versions that share the same fields.
func describeSharing(versions []credential.SharingVersion) (holders []string) {
	byFields := map[string][]uint32{}
	for _, v := range versions {
		fields := strings.Join(v.Fields, ", ")
		byFields[fields] = append(byFields[fields], v.Number)
	}
	for fields, numbers := range byFields {
		const format = "version %s, which shares the field %s, but has other values too; --with-sharing-versions destroys it as well"
		holders = append(holders, fmt.Sprintf(format, numberRanges(numbers), fields))
	}
	slices.Sort(holders)
	return holders
}

func describeCopy(ctx context.Context, c credential.Copy) string {
	if !readsSecret(c.Secret)(ctx) {
		return "another secret, which you may not see; ask an administrator"
	}
	newest := c.Versions[0]
	// Without the flag, that command would refuse in turn, because this secret or a third one still has the value.
	next := fmt.Sprintf("run warder secret destroy %s %d --keep-copies", c.Secret, newest.Number)
	if newest.State == keystore.Active {
		next = "store a new value there, and then " + next
	}
	numbers := make([]uint32, len(c.Versions))
	for i, v := range c.Versions {
		numbers[i] = v.Number
	}
	return fmt.Sprintf("the secret %s, in version %s; %s", c.Secret, numberRanges(numbers), next)
}

// numberRanges writes numbers as in "1-3, 7".
func numberRanges(numbers []uint32) string {
	numbers = slices.Compact(slices.Sorted(slices.Values(numbers)))
	var ranges []string
	for len(numbers) > 0 {
		length := 1
		for length < len(numbers) && numbers[length] == numbers[length-1]+1 {
			length++
		}
		text := strconv.FormatUint(uint64(numbers[0]), 10)
		if length > 1 {
			text += "-" + strconv.FormatUint(uint64(numbers[length-1]), 10)
		}
		ranges, numbers = append(ranges, text), numbers[length:]
	}
	return strings.Join(ranges, ", ")
}

// thinningJob keeps each secret's history bounded.
func thinningJob(n *feature.Node, credentials *credential.Store, consumers *consumer.Tracker) feature.Job {
	return n.CleanUp(10*time.Second, func(ctx context.Context, _ time.Time) error {
		collect := sync.OnceValues(func() ([]string, error) { return consumers.Collect(ctx) }) // a program may just have read a version
		return credentials.Thin(ctx, credential.Thinning{
			InUse: func(ctx context.Context, h credential.Handle) ([]uint32, error) {
				if _, err := collect(); err != nil {
					return nil, err
				}
				return consumers.InUse(ctx, h)
			},
			Audit: func(ctx context.Context, h credential.Handle, numbers []uint32) error {
				return n.AuditOwnStep(ctx, feature.OwnStep{
					Name: "ThinSecretHistory", Action: policy.CredentialDelete, Resource: h.Resource(),
					Facts: map[string]any{verify.NoteVersion: numberRanges(numbers)},
				})
			},
		})
	})
}
