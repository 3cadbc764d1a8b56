package devices

import (
	"context"
	"errors"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/review"
	"warder/daemon/devices/fleet"
)

// enrolledBy lists the devices for which an identity has got an enrolment token, until they are revoked. It may have their private keys.
func enrolledBy(ctx context.Context, devices *fleet.Store, trail review.Trail) (all []review.Exposure, _ error) {
	for _, u := range trail.Uses {
		if u.Action != policy.DeviceEnrolmentToken {
			continue
		}
		device, err := devices.Get(ctx, fleet.Principal(u.Resource.Namespace, u.Resource.Name))
		if errors.Is(err, fleet.ErrNotFound) || device.State == fleet.Revoked {
			continue
		} else if err != nil {
			return nil, err
		}
		all = append(all, review.Exposure{State: warderv1.ExposureState_EXPOSURE_STATE_ISSUED,
			Kind: "device", Resource: u.Resource, Issued: u.Last,
			Next: fmt.Sprintf("if it has kept the private key: warder device revoke %s/%s", u.Resource.Namespace, u.Resource.Name),
		})
	}
	return all, nil
}
