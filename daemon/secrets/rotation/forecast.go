package rotation

import (
	"context"
	"fmt"
	"strings"
	"time"

	"warder/keystore/kv"
)

// A plan stores a schedule without a trial at the server. So the leader makes one, long before the first rotation is due.

// The leader repeats a trial after forecastTime, or after recheckTime if that has failed or has found a loss.
const forecastTime, recheckTime = 24 * time.Hour, 10 * time.Minute

// Forecast has the rights that the first scheduled rotation would lose.
type Forecast struct {
	Losses []string  `json:"losses,omitempty"`
	Next   time.Time `json:"next,omitzero"` // of the next trial
}

// needsForecast reports whether a schedule has yet to replace the login from before the source.
func (r *Record) needsForecast() bool { return r.Settings.Every > 0 && r.isUnused() }

// ForecastLosses makes the trials that are due. The leader calls it regularly.
func (s *Store) ForecastLosses(ctx context.Context) error {
	all, err := s.List(ctx)
	for _, r := range all {
		if !r.needsForecast() || r.IsDue(s.Clock()) { // the rotation makes its own trial
			continue
		}
		if !r.Forecast.Next.After(s.Clock()) {
			s.forecast(ctx, r)
		}
	}
	return err
}

// forecast leaves its errors to the database's own check, and to the next trial.
func (s *Store) forecast(ctx context.Context, listed *Record) {
	r, err := s.Get(ctx, listed.Secret)
	if err != nil {
		return
	}
	limited, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	found, err := s.Databases.CompareWithRole(limited, r.role(), r.logins(r.Active.Fields))
	pause := forecastTime
	if err != nil || len(found.Losses) > 0 {
		pause = recheckTime
	}
	_, _ = s.update(ctx, r.Secret, func(_ *kv.Tx, stored *Record, now time.Time) error {
		stored.Forecast.Next = now.Add(pause)
		if err == nil {
			stored.Forecast.Losses = found.Losses
		}
		return nil
	})
}

// CheckForecast names a schedule whose first rotation will fail.
func (r *Record) CheckForecast() []FieldProblem {
	if !r.needsForecast() || len(r.Forecast.Losses) == 0 {
		return nil
	}
	return []FieldProblem{{
		fmt.Sprintf("the scheduled rotation of %s will fail, because the new login would lack something: %s",
			r.Secret, strings.Join(r.Forecast.Losses, "; ")),
		fmt.Sprintf("give that to the role, or run %s --accept-losses; Warder checks again within ten minutes", r.startCommand()),
	}}
}
