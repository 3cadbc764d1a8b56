package issuer

import (
	"fmt"
	"strings"

	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// The first parts of this package's record keys. All values are JSON.
const (
	issuerPrefix   = "issuer"        // namespace, name → Issuer
	linkPrefix     = "issuer-link"   // namespace, name, account → Link
	changePrefix   = "issuer-change" // registration → change
	usedPrefix     = "issuer-used"   // hash of a token → usedToken
	secretIDPrefix = "issuer-secret" // namespace, hash of a role ID and a secret → SecretID

	personPrefix      = "issuer-person"   // hash of a provider's URL, subject → person
	peopleCountPrefix = "issuer-people"   // hash of a provider's URL → a counter
	unlinkedPrefix    = "issuer-unlinked" // hash of a provider's URL, "subject" or "account", its value → person
)

func issuerKey(id ID) kv.Key { return kv.K(issuerPrefix, id.Namespace.String(), id.Name.String()) }

// FindRevocations reports the issuers and links that were removed or replaced between two states.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	object := func(key kv.Key) string { return "issuer " + strings.Join(key.Parts()[1:3], "/") }
	err := earlier.EachChanged(kv.K(issuerPrefix), later, func(item kv.Item, _ []byte) error {
		report(object(item.Key), "was removed or replaced")
		return nil
	})
	if err != nil {
		return err
	}
	return earlier.EachChanged(kv.K(linkPrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[*Link](item.Value)
		if err != nil {
			return err
		}
		after, _ := kvjson.Decode[*Link](laterValue) // nil if the link is gone
		isReplaced := after == nil || after.Identity != before.Identity || after.Registration != before.Registration
		if isReplaced || before.Subject != "" && after.Subject != before.Subject {
			report(object(item.Key), fmt.Sprintf("lost the link from %s to %s", before.Account, before.Identity))
		}
		return nil
	})
}

// IDs returns all issuers as policies name them.
func IDs(tx *kv.Tx) ([]string, error) { return kvread.IDs(tx, issuerPrefix) }
