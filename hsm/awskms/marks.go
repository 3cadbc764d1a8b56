package awskms

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/kms/types"

	"warder/hsm"
	"warder/internal/kmsnames"
)

// deletionDays is the shortest wait that KMS allows.
const deletionDays = 7

// kind is what a key must be.
type kind struct {
	spec  types.KeySpec
	usage types.KeyUsageType
}

var (
	rootKind = kind{types.KeySpecRsa3072, types.KeyUsageTypeEncryptDecrypt}
	nodeKind = kind{types.KeySpecEccNistP256, types.KeyUsageTypeSignVerify}

	errDeleting = errors.New("awaits deletion")
	errUnmarked = errors.New("lacks this node's tags")
)

func (t *token) tags() []types.Tag {
	return []types.Tag{
		{TagKey: aws.String(kmsnames.TrustDomainTag), TagValue: &t.config.TrustDomain},
		{TagKey: aws.String(kmsnames.NodeTag), TagValue: &t.config.Node},
	}
}

// locate returns the ID of the key with this alias or ID, unless the key awaits deletion or is of another kind.
func (t *token) locate(ctx context.Context, name string, k kind) (string, error) {
	out, err := call(ctx, t, t.client.DescribeKey, &kms.DescribeKeyInput{KeyId: &name})
	if err != nil {
		return "", err
	}
	found := out.KeyMetadata
	if found == nil || found.KeySpec != k.spec || found.KeyUsage != k.usage || found.Origin != types.OriginTypeAwsKms {
		return "", fmt.Errorf("%w: %s is not a key %s that AWS KMS has generated: find out who has changed the alias", hsm.ErrMechanism, name, k.spec)
	}
	id := aws.ToString(found.KeyId)
	if found.KeyState == types.KeyStatePendingDeletion {
		return "", fmt.Errorf("%w: the key %s %w: to keep it, run `aws kms cancel-key-deletion --key-id %s`, then `enable-key`",
			hsm.ErrUnavailable, name, errDeleting, id)
	}
	return id, nil
}

// locateOwn is locate for a key that also has the token's tags.
func (t *token) locateOwn(ctx context.Context, name string, k kind) (string, error) {
	id, err := t.locate(ctx, name, k)
	if err != nil {
		return "", err
	}
	out, err := call(ctx, t, t.client.ListResourceTags, &kms.ListResourceTagsInput{KeyId: &id}) // one page holds all 50 tags
	if err != nil {
		return "", err
	}
	for _, want := range t.tags() {
		isSame := func(tag types.Tag) bool {
			return aws.ToString(tag.TagKey) == *want.TagKey && aws.ToString(tag.TagValue) == *want.TagValue
		}
		if !slices.ContainsFunc(out.Tags, isSame) {
			return "", fmt.Errorf("%w: the key %s %w: find out who has changed them, or the alias", hsm.ErrUnavailable, name, errUnmarked)
		}
	}
	return id, nil
}

// load returns the token's key with this alias or ID. Later calls use the ID, so that a changed alias does not redirect them.
func (t *token) load(ctx context.Context, name string, k kind) (*key, error) {
	id, err := t.locateOwn(ctx, name, k)
	if err != nil {
		return nil, err
	}
	out, err := call(ctx, t, t.client.GetPublicKey, &kms.GetPublicKeyInput{KeyId: &id})
	if err != nil {
		return nil, err
	}
	public, err := x509.ParsePKIXPublicKey(out.PublicKey)
	if err != nil || !k.fits(public) {
		return nil, fmt.Errorf("%w: AWS KMS returns no public key %s for %s: check the endpoint", hsm.ErrMechanism, k.spec, name)
	}
	fp, err := hsm.FingerprintOf(public)
	return &key{t, id, fp, public}, err
}

// addAlias names a key, once. KMS never moves an alias that exists, so the caller must look up which key has it.
func (t *token) addAlias(ctx context.Context, alias, id string) error {
	if t.notes.get(alias).HasAlias {
		return nil
	}
	_, err := call(ctx, t, t.client.CreateAlias, &kms.CreateAliasInput{AliasName: &alias, TargetKeyId: &id})
	if err != nil && !hasCode(err, codeExists) {
		return err
	}
	return t.notes.set(alias, note{KeyID: id, Changed: time.Now(), HasAlias: true})
}

// scheduleDeletion leaves the alias, which KMS deletes with the key. So a key is found again if its deletion is cancelled.
func (t *token) scheduleDeletion(ctx context.Context, id string) error {
	_, err := call(ctx, t, t.client.ScheduleKeyDeletion, &kms.ScheduleKeyDeletionInput{KeyId: &id, PendingWindowInDays: aws.Int32(deletionDays)})
	return err
}

// orNotReady returns [hsm.ErrNotReady] if the youth of the noted key can explain err, and otherwise err.
func (t *token) orNotReady(name string, err error) error {
	if t.notes.get(name).mayBeLate() && (hasCode(err, codeNotFound, codeDenied, codeState) || errors.Is(err, errUnmarked)) {
		return fmt.Errorf("%w, which can take five minutes (%s)", hsm.ErrNotReady, err.Error())
	}
	return err
}

// settle is [hsm.Await] for the time of one call. A young key can be missing again after it was seen, if another server responds.
func settle[Result any](ctx context.Context, t *token, try func() (Result, error)) (Result, error) {
	limited, cancel := context.WithTimeout(ctx, t.config.Timeout)
	defer cancel()
	return hsm.Await(limited, func(context.Context) (Result, error) { return try() })
}
