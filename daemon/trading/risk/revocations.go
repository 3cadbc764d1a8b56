package risk

import (
	"warder/daemon/trading/risk/ledger"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// FindRevocations reports the halts and limits that were set or changed between two states, and the coins that bots have sold.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	err := later.EachChanged(kv.K(haltPrefix), earlier, func(item kv.Item, _ []byte) error {
		halt, err := kvjson.Decode[Halt](item.Value)
		if err != nil {
			return err
		}
		report(halt.Scope.String(), "was halted")
		return nil
	})
	if err != nil {
		return err
	}
	if err := ledger.FindRevocations(earlier, later, report); err != nil {
		return err
	}
	return later.EachChanged(kv.K(limitPrefix), earlier, func(item kv.Item, _ []byte) error {
		limit, err := decodeLimit(item.Value, item.Rev)
		if err != nil {
			return err
		}
		report("trading limit of "+limit.limitScope().String(), "was set or changed")
		return nil
	})
}
