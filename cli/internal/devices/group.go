// Package devices is the group of commands for devices: their certificates, their inventory, their signed readings and their firmware.
package devices

import (
	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/cli/internal/session"
)

// Group returns the commands of this package.
func Group(sess *session.Session) command.Group {
	return command.NewGroup("Devices", "enrol devices, verify their readings, and sign their firmware",
		command.Named("cert", newCertCmd, sess),
		command.Named("device", newDeviceCmd, sess),
		command.Named("feed", newFeedCmd, sess),
		command.Named("firmware", newFirmwareCmd, sess),
	)
}

func newDeviceCmd(sess *session.Session) *cobra.Command {
	return command.Parent("device", "Give devices their certificates, and keep their inventory",
		newCACmd(sess),
		newProfileCmd(sess),
		newACMECmd(sess),
		newDeviceImportCmd(sess),
		newDeviceListCmd(sess),
		newDeviceShowCmd(sess),
		newDeviceTokenCmd(sess),
		newDeviceSuspendCmd(sess),
		newDeviceResumeCmd(sess),
		newDeviceRevokeCmd(sess),
		newDeviceReplaceCmd(sess),
		newDeviceDeleteCmd(sess),
		command.Uses(session.AnonymousFlags, newDeviceEnrolCmd(sess)),
		command.Uses(session.AnonymousFlags, newDeviceTimeCmd(sess)),
	)
}
