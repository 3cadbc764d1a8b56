package account

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/exchange/accountspec"
)

// SetTimer makes the broker cancel the account's open orders after the timeout, unless the timer is set again. A timeout of 0 stops the timer.
func (c Client) SetTimer(ctx context.Context, timer accountspec.Timer, timeout time.Duration) error {
	spec := c.Profile.Account.TimerSpec(timer.Name)
	if spec == nil {
		return c.unsupported("set the timer " + timer.Name)
	}
	request := &spec.Arm
	if timeout == 0 {
		request = spec.Disarm
	}
	call, err := c.Profile.OwnCall(request, c.environment(), accountspec.Arguments{Symbol: timer.Symbol, Now: c.Clock(), Timeout: timeout})
	if err != nil {
		return err
	}
	status, body, err := c.Send(ctx, call)
	if err == nil && !call.Succeeded(status, body) {
		err = fmt.Errorf("the exchange has refused the request (status %d): %s", status, Excerpt(body))
	}
	return err
}

// CheckTimers returns an error if the account cannot have one of the timers, as far as reading shows that. The timers must be the profile's.
func (c Client) CheckTimers(ctx context.Context, timers []accountspec.Timer) error {
	c = c.forOneCall(ctx)
	_, errs := inParallel(timers, maxConcurrent, func(timer accountspec.Timer) (none []struct{}, err error) {
		switch spec := c.Profile.Account.TimerSpec(timer.Name); {
		case !spec.Arm.ExistsIn(c.environment()):
			err = fmt.Errorf("it does not exist in the environment %s", c.environment().Name)
		case spec.Check != nil:
			_, err = c.readPage(ctx, spec.Check, accountspec.Arguments{Symbol: timer.Symbol})
		}
		if err != nil {
			err = fmt.Errorf("the timer for %s: %w", timer, err)
		}
		return none, err
	})
	return firstError(errs)
}
