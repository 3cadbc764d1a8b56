package seal

import (
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// firstEpoch is the version number of a new cluster's encrypted keyring.
const firstEpoch = 1

// InitCluster writes a new cluster's first records: the sealed keyring, the first member and, unless custody is nil, the id of
// the custody key.
func InitCluster(tx *kv.Tx, ring *keyring.Keyring, clusterID string, member Member, custody *CustodyKEK) error {
	if err := kvjson.Put(tx, memberKey(member.Node), member); err != nil {
		return err
	}
	if custody != nil {
		if err := kvjson.Put(tx, custodyKey(), *custody); err != nil {
			return err
		}
	}
	return sealKeyring(tx, ring, clusterID, firstEpoch, []RootKey{member.Root})
}
