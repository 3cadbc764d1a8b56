package backup

import "warder/keystore/kv"

// FindRevocations reports whether the earlier state's schedule would delete backups that the later state's schedule keeps.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	before, err := readStatus(earlier)
	if err != nil || before.Schedule.Keep == 0 {
		return err
	}
	after, err := readStatus(later)
	if err == nil && (after.Schedule.Keep == 0 || after.Schedule.Keep > before.Schedule.Keep) {
		report("backup schedule", "was changed to keep backups longer")
	}
	return err
}
