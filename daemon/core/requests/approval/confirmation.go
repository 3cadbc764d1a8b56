package approval

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// maxConfirmations is how many unused confirmations an operator has. A further one replaces the oldest.
const maxConfirmations = 128

// confirmation says that an operator has shown a second factor for one change. The key of an operator's list is
// approval-confirmation/<operator>.
type confirmation struct {
	// Change is the SHA-256 of the change's ID, which covers secrets.
	Change  []byte    `json:"change"`
	Expires time.Time `json:"expires"`
}

func confirmationsKey(operator identity.Principal) kv.Key {
	return kv.K("approval-confirmation", operator.String())
}

func hashOfChange(id string) []byte {
	sum := sha256.Sum256([]byte(id))
	return sum[:]
}

// IdentifyChange implements [access.Confirmations].
func (s *Store) IdentifyChange(asked access.ApprovalRequest) string {
	asked.Demands = nil // they are not known yet when the first policy demands the factor
	_, digest := describeRequest(asked, asked.Message.(proto.Message))
	id := sha256.Sum256(append(digest, asked.ClientSecret...))
	return hex.EncodeToString(id[:])
}

// Confirm lets an operator make each of the changes once. The operator must just have proved a second factor for them.
func (s *Store) Confirm(ctx context.Context, operator identity.Principal, changes []string) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		all, err := s.readConfirmations(tx, operator)
		if err != nil {
			return err
		}
		for _, id := range changes {
			all = slices.DeleteFunc(all, func(c confirmation) bool { return bytes.Equal(c.Change, hashOfChange(id)) })
			all = append(all, confirmation{hashOfChange(id), s.cfg.Clock().Add(policy.ConfirmationLifetime).UTC()})
		}
		return kvjson.Put(tx, confirmationsKey(operator), all[max(0, len(all)-maxConfirmations):])
	})
}

// FindConfirmation implements [access.Confirmations]. Only one of several parallel attempts can use a confirmation.
func (s *Store) FindConfirmation(ctx context.Context, caller access.Caller, change string, use bool) (found bool, err error) {
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		all, err := s.readConfirmations(tx, caller.Principal)
		at := slices.IndexFunc(all, func(c confirmation) bool { return bytes.Equal(c.Change, hashOfChange(change)) })
		found = at >= 0
		switch {
		case err != nil || !found || !use:
			return err
		case len(all) == 1:
			tx.Delete(confirmationsKey(caller.Principal))
			return nil
		}
		return kvjson.Put(tx, confirmationsKey(caller.Principal), slices.Delete(all, at, at+1))
	})
	return found, err
}

// readConfirmations returns those of an operator that have not expired.
func (s *Store) readConfirmations(tx *kv.Tx, operator identity.Principal) (all []confirmation, err error) {
	_, err = kvjson.Find(tx, confirmationsKey(operator), &all)
	return slices.DeleteFunc(all, func(c confirmation) bool { return !s.cfg.Clock().Before(c.Expires) }), err
}
