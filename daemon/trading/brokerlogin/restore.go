package brokerlogin

import (
	"context"
	"fmt"

	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// FindRevocations reports the logins that a restore would bring back, although they were ended or replaced later.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return earlier.EachChanged(kv.K(prefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[record](item.Value)
		if err != nil || !before.NeedsPerson || before.isFragile() { // nobody can use a fragile login after a restore
			return err
		}
		var after record
		if laterValue != nil {
			after, err = kvjson.Decode[record](laterValue)
		}
		if err == nil && !after.Began.Equal(before.Began) {
			report("login of "+before.Credential.String(), "was ended or replaced")
		}
		return err
	})
}

// RestoreWarnings says what a restore of db does to the logins that need a person.
func RestoreWarnings(ctx context.Context, db *kv.DB) (warnings []string, err error) {
	records, err := kvread.List[record](ctx, db, kv.K(prefix))
	for _, r := range records {
		if r.isFragile() {
			warnings = append(warnings, fmt.Sprintf("the restore ends the login of %s, because its refresh token may have been used since the backup: "+
				"afterwards, run warder credential login %[1]s", r.Credential))
		} else if r.NeedsPerson {
			warnings = append(warnings, fmt.Sprintf("the restored cluster continues the login of %s, if the exchange still accepts it: afterwards, see warder credential logins", r.Credential))
		}
	}
	return warnings, err
}

// EndFragileLogins ends the logins in a restored state whose refresh token may work only once. A second use could also end the login of a
// cluster that still runs.
func EndFragileLogins(tx *kv.Tx) error {
	records, err := kvjson.List[record](tx, kv.K(prefix))
	for _, r := range records {
		if err == nil && r.isFragile() {
			r.end("it comes from a backup")
			r.Tokens, r.Expires = nil, r.Renewed
			err = kvjson.Put(tx, r.key(), r)
		}
	}
	return err
}
