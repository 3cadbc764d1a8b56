package devices_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

func TestExposureListsTheDevicesThatSomebodyHasEnrolled(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const exposure = "identity exposure operator:system/admin"
		f := newFleetFixture(t, "")
		f.Warder("identity create operator:plant/bystander")
		for _, name := range []string{"first", "second"} {
			f.obtain(nil, enrolPath, f.token(name), newDeviceKey(t))
		}
		f.WantExit(2, exposure, "issued +device +plant/first .*warder device revoke plant/first", "issued +device +plant/second")
		f.Warder("device revoke plant/first --yes")
		f.Warder("device suspend plant/second")
		f.WantExit(2, exposure, "!plant/first", "issued +device +plant/second")
		f.WantExit(2, "identity exposure operator:plant/bystander", "!device")
	})
}
