// Package firmware signs for builds, at two levels of knowledge. At the level exact, the cluster reads the image that it signs, and can refuse a
// rollback. At the level grant, it signs a limited number of digests for a build tool, and trusts the machine that runs the tool.
package firmware

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/secrets/signingkey"
	"warder/internal/mcuboot"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const highestPrefix = "firmware-highest"

// Errors of this package.
var (
	ErrImage      = problem.Public(problem.InvalidArgument, "the image cannot be signed")
	ErrBootLoader = problem.Public(problem.InvalidArgument, "the image's boot loader would refuse the signature",
		problem.Hint("sign with a key of its algorithm; if the devices get another boot loader, add --new-boot-loader"))
	ErrPurpose  = problem.Public(problem.InvalidArgument, "the key is not for firmware", problem.Hint("create one with: warder key create NAME --purpose firmware"))
	ErrRollback = problem.Public(problem.IllegalState, "the image is a rollback",
		problem.Hint("raise its version or security counter; if an earlier image was a mistake, run: warder firmware reset KEY"))
	ErrGrant = problem.Public(problem.PermissionDenied, "the grant does not cover this signature", problem.Hint("run the command again, with larger --signatures or --ttl if needed"))
)

// Signer signs with firmware keys. It is safe for concurrent use.
type Signer struct {
	db    *kv.DB
	keys  *signingkey.Keys
	clock func() time.Time
}

// New returns a signer.
func New(db *kv.DB, keys *signingkey.Keys, clock func() time.Time) *Signer {
	return &Signer{db, keys, clock}
}

// highest is the version and the security counter of the latest image that a key has signed, with any of its versions.
type highest struct {
	Version         mcuboot.Version `json:"version"`
	SecurityCounter uint32          `json:"security_counter"`
}

func highestKey(key signingkey.Key) kv.Key {
	return kv.K(highestPrefix, key.Namespace.String(), key.Name.String())
}

// Image is an image with the key that signs it.
type Image struct {
	mcuboot.Image
	Key    signingkey.Key
	Digest []byte

	input []byte // what the key signs
}

// NewImage parses the signed part of an image. If updateBootRecord is set, it names the key in the image's boot record.
// signatureTLV is from [mcuboot.File.SignatureTLV], or 0.
func NewImage(
	key signingkey.Key, signed []byte, scheme mcuboot.Scheme, updateBootRecord bool, signatureTLV uint16,
) (image Image, err error) {
	image.Key = key
	var bootKey mcuboot.Key
	version, _ := key.Signing() // the caller reports that error
	if image.Image, err = mcuboot.Parse(signed); err == nil {
		bootKey, err = mcuboot.NewKey(key.Spec.Scheme(), version.Public, scheme)
	}
	if err == nil && updateBootRecord {
		image.Image, err = image.WithSigner(bootKey)
	}
	if err != nil {
		return image, fmt.Errorf("%w: %w", ErrImage, err)
	} else if len(image.Rest) > 0 {
		return image, fmt.Errorf("%w: send only its header, code and protected TLVs", ErrImage)
	}
	if err := bootKey.CheckBootLoader(signatureTLV, scheme); err != nil {
		return image, fmt.Errorf("%w: %w", ErrBootLoader, err)
	}
	image.Digest, image.input = bootKey.Digest(image.Signed), bootKey.Input(image.Image)
	return image, nil
}

func (i Image) checkOrder(tx *kv.Tx) error {
	var last highest
	if _, err := kvjson.Find(tx, highestKey(i.Key), &last); err != nil {
		return err
	}
	if i.Version.Compare(last.Version) < 0 || i.SecurityCounter < last.SecurityCounter {
		return fmt.Errorf("%w: it has version %s and security counter %d, but the key has signed version %s with counter %d",
			ErrRollback, i.Version, i.SecurityCounter, last.Version, last.SecurityCounter)
	}
	return nil
}

// CheckImage refuses a rollback and changes nothing. So nobody is asked to approve one.
func (s *Signer) CheckImage(ctx context.Context, image Image) error {
	return s.db.View(ctx, image.checkOrder)
}

// SignImage signs an image unless it is a rollback, and completes and stores record.
func (s *Signer) SignImage(ctx context.Context, image Image, record *signingkey.Signed) (signingkey.Signature, error) {
	record.Level, record.ImageVersion, record.SecurityCounter = signingkey.LevelExact, image.Version.String(), image.SecurityCounter
	record.Digest = fmt.Sprintf("%x", image.Digest)
	return s.keys.SignAndRecord(ctx, image.Key, image.Key.Spec.Algorithm, image.input, record, func(tx *kv.Tx) error {
		if err := image.checkOrder(tx); err != nil {
			return err
		}
		return kvjson.Put(tx, highestKey(image.Key), highest{image.Version, image.SecurityCounter})
	})
}

// Reset lets a key sign any version again, and records that in its history.
func (s *Signer) Reset(ctx context.Context, key signingkey.Key, record *signingkey.Signed) error {
	record.Level = signingkey.LevelReset
	return s.keys.Record(ctx, key, record, func(tx *kv.Tx) error {
		tx.Delete(highestKey(key))
		return nil
	})
}
