package secrets

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
)

// useOf names a use of a version of the request's key.
func useOf(ctx context.Context, kind signingkey.UseKind, version uint32) signingkey.UseRef {
	at := rpc.AuthorizedResource(ctx)
	return signingkey.UseRef{Namespace: at.Namespace, Name: at.Name, Version: version, Kind: kind}
}

// addUses adds who last used each version to the message of a key.
func (s keyService) addUses(ctx context.Context, key signingkey.Key, message *warderv1.Key) error {
	all, err := s.keys.Evidence(ctx, key)
	versions := allVersions(message)
	for i, evidence := range all {
		version := versions[i]
		version.LastUse, version.LastDecryption = fromUse(evidence.LastUse), fromUse(evidence.LastDecryption)
		version.UnrecordedUntil = rpc.Timestamp(evidence.UnrecordedUntil)
	}
	return err
}

func fromUse(use signingkey.Use) *warderv1.KeyUse {
	if use.Time.IsZero() {
		return nil
	}
	return &warderv1.KeyUse{Identity: rpc.FromPrincipal(use.Identity), Time: rpc.Timestamp(use.Time)}
}

func (s encryptionService) judgeMinVersion(_ context.Context, tx *kv.Tx, change *access.Change) error {
	minimum := change.Message.(*warderv1.SetMinKeyVersionRequest).GetMinVersion()
	key, err := s.keys.Read(tx, change.Target.Resource.Namespace, change.Target.Resource.Name)
	if err != nil {
		return err
	}
	change.Replaces(key.Spec.MinVersion)
	if minimum < key.Spec.MinVersion {
		change.Add(effect.Loosens("lets versions from %d on decrypt again", minimum).AsTyped())
		return nil
	}
	change.Add(effect.Interrupts("data of versions below %d can no longer be decrypted", minimum))
	if minimum > key.Newest().Number { // the request fails for that
		return nil
	}
	passed, err := s.keys.EvidenceBelow(tx, key, minimum)
	if stops, isInUse := stopsDecryption(passed, s.clock()); isInUse {
		change.AddQuoting(policy.KeyRead, stops.StopPrograms())
	}
	return err
}

// stopsDecryption describes the best evidence that programs still need one of some versions. isInUse is false if there is none.
func stopsDecryption(versions []signingkey.Evidence, now time.Time) (_ effect.Effect, isInUse bool) {
	for _, v := range versions {
		if last := v.LastDecryption; v.HasDecrypted(now) {
			const text = "stops version %d, with which %s last decrypted at %s"
			return effect.Interrupts(text, v.Version, last.Identity, last.Time.Format(time.RFC3339)), true
		}
	}
	for _, v := range versions {
		if v.LacksRecords(now) {
			const text = "stops version %d, which may be in use: after an import, an upgrade or a restore, its records begin at %s"
			return effect.Interrupts(text, v.Version, v.UnrecordedUntil.UTC().Format(time.RFC3339)), true
		}
	}
	return effect.Effect{}, false
}

// judgeDestruction reports that programs stop if the version can sign, and has signed lately.
func (s keyService) judgeDestruction(_ context.Context, tx *kv.Tx, change *access.Change) error {
	change.Add(effect.Interrupts("destroys a version, which can then neither sign nor decrypt").Destroy())
	key, _ := s.keys.Read(tx, change.Target.Resource.Namespace, change.Target.Resource.Name) // a damaged key can be destroyed too
	key.Chosen = change.Message.(*warderv1.DestroyKeyVersionRequest).GetVersion()
	last, err := s.keys.RecentSignature(tx, key)
	if !last.Time.IsZero() {
		const text = "stops version %d, with which %s last signed at %s"
		change.AddQuoting(policy.KeyRead, effect.Interrupts(text, key.Chosen, last.Identity, last.Time.Format(time.RFC3339)).StopPrograms())
	}
	return err
}
