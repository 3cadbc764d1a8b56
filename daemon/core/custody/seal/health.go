package seal

import (
	"context"
	"errors"
	"time"

	"warder/hsm"
)

// hsmRetryInterval is the longest time between two health checks of an HSM that does not work.
const hsmRetryInterval = 5 * time.Second

// reconnecting is a token that connects and logs in again by itself.
type reconnecting interface {
	// IsFailing reports whether an operation has failed since the last health check, without asking the HSM.
	IsFailing() bool
	// AllowLogin permits another login after the token has stopped trying.
	AllowLogin()
}

// HSMError returns nil if the HSM works. An HSM that passes its health check still does not work if it keeps the node sealed.
func (k *Keeper) HSMError() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.hsmErr == nil && k.epoch == 0 && isFaultOfHSM(k.lastErr) {
		return k.lastErr
	}
	return k.hsmErr
}

func isFaultOfHSM(err error) bool {
	return errors.Is(err, hsm.ErrMechanism) || errors.Is(err, hsm.ErrUnavailable) || errors.Is(err, hsm.ErrTokenFull)
}

func (k *Keeper) checkInterval() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	token, reconnects := k.token.(reconnecting)
	if k.hsmErr != nil || reconnects && token.IsFailing() {
		return min(k.cfg.CheckInterval, hsmRetryInterval)
	}
	return k.cfg.CheckInterval
}

// CheckHSM runs the HSM's health check and logs when its result changes.
func (k *Keeper) CheckHSM(ctx context.Context) {
	token, err := k.Token()
	if err == nil {
		err = token.Check(ctx)
	}
	if ctx.Err() != nil {
		return
	}
	k.mu.Lock()
	before := k.hsmErr
	k.hsmErr = err
	k.mu.Unlock()
	if (err == nil) != (before == nil) {
		k.cfg.Logger.Warn("HSM health changed", "healthy", err == nil, "error", errorText(err))
	}
}
