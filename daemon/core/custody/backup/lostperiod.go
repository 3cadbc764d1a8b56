package backup

import (
	"context"
	"time"

	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// LostPeriod is the time before the last restore or quorum recovery. The cluster does not know what it has issued then.
type LostPeriod struct {
	Until          time.Time `json:"until,omitzero"` // zero if there was none, or if release 0.9.0 or an earlier one has restored
	IsAcknowledged bool      `json:"acknowledged,omitempty"`
}

func lostPeriodKey() kv.Key { return kv.K("backup", "lost-period") }

// NoteLostPeriod records that the cluster may have lost changes until now.
func NoteLostPeriod(tx *kv.Tx, now time.Time) error {
	return kvjson.Put(tx, lostPeriodKey(), LostPeriod{Until: now.UTC()})
}

// ReadLostPeriod returns the last period, or the zero value.
func ReadLostPeriod(tx *kv.Tx) (period LostPeriod, err error) {
	_, err = kvjson.Find(tx, lostPeriodKey(), &period)
	return period, err
}

// AcknowledgeLostPeriod records that an operator has dealt with the last period, and returns it.
func (s *Service) AcknowledgeLostPeriod(ctx context.Context) (period LostPeriod, err error) {
	err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if period, err = ReadLostPeriod(tx); err != nil {
			return err
		}
		period.IsAcknowledged = true
		return kvjson.Put(tx, lostPeriodKey(), period)
	})
	return period, err
}
