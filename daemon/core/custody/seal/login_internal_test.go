package seal

import (
	"testing"
	"time"

	"warder/hsm"
	"warder/internal/testkit/ruletest"
)

func TestWhenANodeLogsInAgainByItself(t *testing.T) {
	ruletest.True(t, map[string]bool{
		"after an outage":          mayLogInAgain(hsm.ErrUnavailable, 0),
		"a minute after a lockout": mayLogInAgain(hsm.ErrLockedOut, time.Minute),
	})
	ruletest.False(t, map[string]bool{
		"earlier":      mayLogInAgain(hsm.ErrLockedOut, time.Minute-1),
		"a wrong PIN":  mayLogInAgain(hsm.ErrPINRefused, time.Hour),
		"a locked PIN": mayLogInAgain(hsm.ErrPINLocked, time.Hour),
	})
}
