package devices

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const (
	pending   = warderv1.DeviceState_DEVICE_STATE_PENDING
	active    = warderv1.DeviceState_DEVICE_STATE_ACTIVE
	expired   = warderv1.DeviceState_DEVICE_STATE_EXPIRED
	suspended = warderv1.DeviceState_DEVICE_STATE_SUSPENDED
	revoked   = warderv1.DeviceState_DEVICE_STATE_REVOKED
)

// deviceChange is what a command does to one device, or to each selected device to which it applies.
type deviceChange struct {
	applies func(*warderv1.Device) bool
	// check can refuse the whole command before any change. It is optional.
	check func(*session.Client, batch) error
	// notice returns what the user must know before the change of some devices. It is optional.
	notice func(devices string) string
	// effect is for the confirmation. If it is empty, the command asks for none.
	effect string
	do     func(*session.Client, *warderv1.Device, *result) error
}

// withDevices completes a command that changes devices.
func withDevices(sess *session.Session, cmd *cobra.Command, change deviceChange) *cobra.Command {
	var selected selector
	yes := change.effect == ""
	if selected.addFlags(cmd); !yes {
		command.AddYesFlag(cmd, &yes)
	}
	cmd.RunE = sess.Call(func(c *session.Client) error {
		b, err := selected.selectDevices(c, change.applies)
		if err != nil {
			return err
		}
		b.saySkipped(c)
		if err := b.checkNotEmpty(c); err != nil {
			return err
		}
		if change.check != nil {
			if err := change.check(c, b); err != nil {
				return err
			}
		}
		if change.notice != nil {
			c.Notice(change.notice(b.describe()))
		}
		if err := c.Confirm(yes, "%s %s", change.effect, b.describe()); err != nil {
			return err
		}
		return b.run(c, func(d *warderv1.Device, r *result) error { return change.do(c, d, r) })
	})
	return cmd
}

// setState sends a request for a device, whose name it fills in.
func setState(c *session.Client, d *warderv1.Device, request *warderv1.SetDeviceStateRequest, r *result) error {
	request.Namespace, request.Name = d.GetNamespace(), d.GetName()
	reply, err := fleetService(c).SetDeviceState(c.Context(), request)
	r.ID, r.State = cmp.Or(reply.GetDevice().GetId(), r.ID), output.Enum(reply.GetDevice().GetState())
	r.missedTokensExpire = reply.GetMissedTokensExpireAt()
	r.missedCertificates = reply.GetWarnings()
	return err
}

func changeTo(state warderv1.DeviceState) func(*session.Client, *warderv1.Device, *result) error {
	return func(c *session.Client, d *warderv1.Device, r *result) error {
		return setState(c, d, &warderv1.SetDeviceStateRequest{State: state}, r)
	}
}

func newDeviceSuspendCmd(sess *session.Session) *cobra.Command {
	cmd := withDevices(sess, &cobra.Command{
		Use: "suspend [NAME]", Short: "Refuse devices until they are resumed, and put their certificates and readings on hold",
		Long: `Refuse devices until they are resumed, and put their certificates and delegated tokens on hold.

Verifiers refuse all their readings from the next trust file on, and accept them again after "warder device resume".`,
		Example: "  warder device suspend --namespace plant --label batch=7",
	}, deviceChange{applies: inState(pending, active, expired, suspended), do: changeTo(suspended)})
	cmd.Flags().Bool("yes", false, "has no effect, because the command asks no question")
	return cmd
}

func newDeviceResumeCmd(sess *session.Session) *cobra.Command {
	return withDevices(sess, &cobra.Command{
		Use: "resume [NAME]", Short: "Accept suspended devices, their certificates and their readings again",
		Example: "  warder device resume plant/meter-7",
	}, deviceChange{applies: inState(suspended), do: changeTo(active)})
}

func newDeviceRevokeCmd(sess *session.Session) *cobra.Command {
	var keep bool
	cmd := &cobra.Command{
		Use: "revoke [NAME]", Short: "Revoke the certificates and tokens of devices; only a new enrolment readmits them",
		Long: `Revoke the certificates and tokens of devices. Only a new enrolment readmits them.

All their readings stop verifying, also those that a replacement has kept. To retire a device that was not stolen, give --keep-readings.`,
		Example: "  warder device revoke plant/meter-7",
	}
	addKeepReadingsFlag(cmd, &keep)
	return withDevices(sess, cmd, deviceChange{
		applies: anyDevice, effect: "revoke all certificates and tokens of",
		notice: func(devices string) string { return describeReadings(devices, keep) },
		do: func(c *session.Client, d *warderv1.Device, r *result) error {
			return setState(c, d, &warderv1.SetDeviceStateRequest{State: revoked, KeepReadings: keep}, r)
		},
	})
}

func newDeviceDeleteCmd(sess *session.Session) *cobra.Command {
	neverEnrolled := func(d *warderv1.Device) bool { return !d.GetHasEnrolled() }
	return withDevices(sess, &cobra.Command{
		Use: "delete [NAME]", Short: "Delete devices that have never enrolled, and end their enrolment tokens",
		Long: `Delete a device that has never enrolled, or all such devices with a label. To undo an import without a label, repeat it with --label first.

The name and the ID become free. If the device was revoked or suspended, a manufacturer's certificate with its ID stays refused.`,
		Example: "  warder device delete --namespace plant --label batch=7",
	}, deviceChange{applies: neverEnrolled, effect: "delete", do: func(c *session.Client, d *warderv1.Device, r *result) error {
		reply, err := fleetService(c).DeleteDevice(c.Context(), &warderv1.DeleteDeviceRequest{Namespace: d.GetNamespace(), Name: d.GetName()})
		if err == nil {
			r.State, r.missedCertificates = "deleted", reply.GetWarnings()
		}
		return err
	}})
}

func newDeviceReplaceCmd(sess *session.Session) *cobra.Command {
	var o tokenOptions
	var id string
	var keep bool
	cmd := &cobra.Command{
		Use: "replace [NAME]", Short: "Revoke devices, and create the tokens with which others take their names",
		Long: `Revoke a device, and create an enrolment token for its replacement. The name, labels, groups and signing keys stay.

If the device has had a delegated token, say what happens to its readings. Give --keep-readings if the hardware is broken,
or --keep-readings=false if it may be stolen: they then stop verifying.

With --id, the device gets that ID, and hardware with a manufacturer's certificate for it can enrol without the token.`,
		Example: "  warder device replace plant/meter-7 --id SN-0108 --keep-readings",
		PreRunE: func(*cobra.Command, []string) error {
			if o.ttl < minTokenTTL || o.ttl > 30*output.Day { // before anything is revoked
				return failure.New("give a --ttl of 10s to 30d", "--ttl is out of range")
			}
			return nil
		},
	}
	command.DurationVar(cmd.Flags(), &o.ttl, "ttl", 7*output.Day, "lifetime of the token, at most 30d")
	cmd.Flags().StringVar(&id, "id", "", "the maker's ID of the new hardware")
	addKeepReadingsFlag(cmd, &keep)
	o.addDropGroupsFlag(cmd)
	replace := func(c *session.Client, d *warderv1.Device, r *result) error {
		request := &warderv1.SetDeviceStateRequest{State: revoked, Id: id, KeepReadings: keep}
		if id != "" {
			request.State = pending
		}
		if err := setState(c, d, request, r); err != nil {
			return err
		}
		if err := o.createInto(c, d, r); err != nil {
			return fmt.Errorf("the device is revoked, and still needs a token from \"warder device token\": %w", err)
		}
		return nil
	}
	withDevices(sess, cmd, deviceChange{
		applies: anyDevice, effect: "revoke and replace", do: replace,
		check:  func(c *session.Client, b batch) error { return requireReadingsChoice(c, b, anyDevice) },
		notice: func(devices string) string { return describeReadings(devices, keep) },
	})
	cmd.MarkFlagsMutuallyExclusive("id", "label")
	cmd.MarkFlagsMutuallyExclusive("id", "admitted-by")
	return cmd
}
