package brokerlogin_test

import (
	"slices"
	"testing"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/trading/brokerlogin"
)

func TestOnlyLoginsThatHaveWorkedCauseMessages(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	var kinds []string
	for _, trouble := range brokerlogin.Troubles([]brokerlogin.Status{
		{State: brokerlogin.Working, Began: began}, {State: brokerlogin.Unused}, {State: brokerlogin.LoggedOut, Trouble: attention.New("", "needs a person")},
		{State: brokerlogin.Ending, Began: began, Trouble: attention.New("", "ends")}, {State: brokerlogin.Failing, Began: began, Trouble: attention.New("", "fails")},
		{State: brokerlogin.LoggedOut, Began: began, Trouble: attention.New("", "is lost")},
	}, nil) {
		kinds = append(kinds, trouble.Kind.String()+" "+trouble.Warning())
	}
	if want := []string{" needs a person", "login-ending ends", "login-failing fails", "login-ended is lost"}; !slices.Equal(kinds, want) {
		t.Errorf("got %q, want %q", kinds, want)
	}
}
