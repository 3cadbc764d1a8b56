package devices

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// exitUnfinished is the exit code of a change that was made, but may have missed a delegated token or a certificate.
const exitUnfinished = 3

func addKeepReadingsFlag(cmd *cobra.Command, keep *bool) {
	cmd.Flags().BoolVar(keep, "keep-readings", false,
		"let the device's earlier readings still verify; only if its hardware is broken or retired, and not stolen")
}

// describeReadings says what the end of some devices' certificates does to their readings.
func describeReadings(devices string, keep bool) string {
	if keep {
		return "the valid readings of " + devices + " stay valid, so whoever has the old hardware's key can still sign readings " +
			"for the days of its tokens; a later revocation voids them"
	}
	return session.ReadingsEnd(devices) + "; if the hardware was not stolen, --keep-readings prevents that"
}

// requireReadingsChoice refuses a command that gives devices other hardware, unless the caller has said what happens to their readings.
// isAffected selects the states in which the command would void them.
func requireReadingsChoice(c *session.Client, b batch, isAffected func(*warderv1.Device) bool) error {
	const next = "add --keep-readings if the hardware is broken or retired, or --keep-readings=false if it may be stolen"
	if c.Cmd.Flags().Changed("keep-readings") {
		return nil
	}
	devices := b.chosen
	if len(c.Args) > 0 { // the batch has only the device's name
		request := &warderv1.GetDeviceRequest{Namespace: devices[0].GetNamespace(), Name: devices[0].GetName()}
		reply, err := fleetService(c).GetDevice(client.Linearizable(c.Context()), request)
		if errors.Is(err, client.ReasonError(warderv1.Reason_REASON_PERMISSION_DENIED)) {
			return failure.Refusal(next, "not done: you may not read whether %s has signed readings", b.describe())
		}
		if err != nil {
			return failure.IgnoreNotFound(err)
		}
		devices = []*warderv1.Device{reply.GetDevice()}
	}
	at := slices.IndexFunc(devices, func(d *warderv1.Device) bool { return d.GetMayHaveReadings() && isAffected(d) })
	if at < 0 {
		return nil
	}
	return failure.Refusal(next, "not done: %s may have signed readings, and they would stop verifying for good", fullName(devices[at]))
}

// checkNoTokenMissed returns an error if a change cannot have reached all delegated tokens of its devices.
func checkNoTokenMissed(results []result) error {
	at := slices.IndexFunc(results, func(r result) bool { return r.missedTokensExpire != nil })
	if at < 0 {
		return nil
	}
	err := failure.New("if you know the token's ID, run warder token revoke ID; warder feed rotate-key --drop-old ends the tokens "+
		"and readings of all devices",
		"the certificates are refused, but the readings of %s may still verify: a restore has forgotten the delegated tokens that "+
			"release 0.8.0 issued after its backup, and these can sign until %s", results[at].Device, output.Time(results[at].missedTokensExpire))
	return failure.WithExitCode(err, exitUnfinished)
}

// checkNoCertificateMissed returns an error if the node has warned that a change cannot put all certificates of a device on the CRL.
func checkNoCertificateMissed(warnings []string) error {
	if err := failure.Unreached(warnings); err != nil {
		return failure.WithExitCode(err, exitUnfinished)
	}
	return nil
}
