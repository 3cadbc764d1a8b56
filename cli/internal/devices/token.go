package devices

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const noProfile = "a device without a profile gets its certificate from the cluster's own CA: check its name, or give --profile"

// minTokenTTL is the shortest lifetime of an enrolment token.
const minTokenTTL = 10 * time.Second

// tokenOptions are the flags about an enrolment token.
type tokenOptions struct {
	ttl     time.Duration
	groups  []string
	profile string
	reEnrol bool

	revokeEarlier bool
	keepReadings  bool
	dropGroups    bool
}

func (o tokenOptions) create(c *session.Client, d *warderv1.Device) (*warderv1.CreateEnrolmentTokenResponse, error) {
	profile, err := nameIn(d.GetNamespace(), "--profile", o.profile)
	if err != nil {
		return nil, err
	}
	return c.Devices.CreateEnrolmentToken(c.Context(), &warderv1.CreateEnrolmentTokenRequest{
		Namespace: d.GetNamespace(), Name: d.GetName(), Ttl: durationpb.New(o.ttl), Groups: o.groups, Profile: profile, ReEnrol: o.reEnrol,
		RevokeEarlier: o.revokeEarlier, KeepReadings: o.keepReadings, DropGroups: o.dropGroups,
	})
}

func (o tokenOptions) createInto(c *session.Client, d *warderv1.Device, r *result) error {
	reply, err := o.create(c, d)
	r.Token, r.KeptGroups = reply.GetToken(), reply.GetKeptGroups()
	r.missedCertificates = append(r.missedCertificates, reply.GetWarnings()...)
	return err
}

func (o *tokenOptions) addDropGroupsFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.dropGroups, "drop-groups", false,
		"remove the device at once from the groups that are not from its profile, as for a new owner; ends its unused tokens")
}

func sayKeptGroups(c *session.Client, device string, groups []string) {
	if len(groups) > 0 {
		c.Noticef("%s keeps its own groups: %s; for a new owner, repeat the command with --drop-groups", device, strings.Join(groups, ", "))
	}
}

func newDeviceTokenCmd(sess *session.Session) *cobra.Command {
	var o tokenOptions
	var selected selector
	cmd := &cobra.Command{
		Use: "token [NAME]", Short: "Create a single-use token with which one device can enrol",
		Long: `Create an enrolment token for a new, expired or revoked device. With --label, only pending and expired devices get one,
and the command names the others. --revoke-earlier ends the unused tokens of all selected devices, whatever their state.

The profile decides which device CA issues the certificate. Without a profile, the cluster's CA issues one that only Warder accepts.
A device that enrols again keeps its own groups, unless you give --group or --drop-groups.

With --re-enrol, an active device that has had a delegated token needs --keep-readings or --keep-readings=false.
With the latter, its earlier readings stop verifying when it uses the token.`,
		Example: "  warder device token plant/meter-7 --profile meters --ttl 1h",
		RunE: sess.Call(func(c *session.Client) error {
			states := []warderv1.DeviceState{pending, expired}
			if o.reEnrol {
				states = append(states, active)
			}
			b, err := selected.selectDevices(c, inState(states...))
			if err != nil {
				return err
			}
			if o.reEnrol && len(b.chosen) > 0 {
				if err := requireReadingsChoice(c, b, inState(active)); err != nil {
					return err
				}
				c.Notice("once the token is used, " + describeReadings(b.describe(), o.keepReadings))
			}
			if selected.isSet() {
				return o.createForBatch(c, b)
			}
			return o.createForOne(c, b.chosen[0])
		}),
	}
	selected.addFlags(cmd)
	command.DurationVar(cmd.Flags(), &o.ttl, "ttl", time.Hour, "lifetime of the token, at most 30d")
	cmd.Flags().StringSliceVar(&o.groups, "group", nil, "group to put the device into, for use in policies; may be repeated")
	cmd.Flags().StringVar(&o.profile, "profile", "", "profile of the certificate (default: the device's in the inventory)")
	cmd.Flags().BoolVar(&o.reEnrol, "re-enrol", false, "also for an active device; its certificates are revoked when the token is used")
	cmd.Flags().BoolVar(&o.revokeEarlier, "revoke-earlier", false, "end the device's unused tokens, for example because they are lost")
	addKeepReadingsFlag(cmd, &o.keepReadings)
	o.addDropGroupsFlag(cmd)
	return cmd
}

func (o tokenOptions) createForOne(c *session.Client, d *warderv1.Device) error {
	if o.revokeEarlier && revokeTokens(c, d) == nil { // otherwise the new token revokes them, or its refusal says why not
		c.Noticef("the unused tokens of %s are revoked", fullName(d))
	}
	reply, err := o.create(c, d)
	if reply.GetLacksProfile() {
		c.Notice(noProfile)
	}
	sayKeptGroups(c, fullName(d), reply.GetKeptGroups())
	if err := c.ShowResponse(reply, err, func(t *output.Table) { t.Row(reply.GetToken()) }); err != nil {
		return err
	}
	return checkNoCertificateMissed(reply.GetWarnings())
}

func (o tokenOptions) createForBatch(c *session.Client, b batch) error {
	b.saySkipped(c)
	if o.revokeEarlier { // where this fails, the new token revokes them, or its refusal says why not
		runEach(c, b.chosen, func(d *warderv1.Device, _ *result) error { return revokeTokens(c, d) })
	}
	var revokeErr error
	if o.revokeEarlier && len(b.skipped) > 0 {
		revokeErr = revokeTokensOfSkipped(c, b.skipped)
	} else if err := b.checkNotEmpty(c); err != nil {
		return err
	}
	if o.profile == "" && slices.ContainsFunc(b.chosen, func(d *warderv1.Device) bool { return d.GetProfile() == "" }) {
		c.Notice(noProfile)
	}
	return errors.Join(revokeErr, b.run(c, func(d *warderv1.Device, r *result) error { return o.createInto(c, d, r) }))
}

func revokeTokensOfSkipped(c *session.Client, devices []*warderv1.Device) error {
	results, errs := runEach(c, devices, func(d *warderv1.Device, _ *result) error { return revokeTokens(c, d) })
	for _, r := range results {
		if r.Error != "" {
			c.Noticef("the unused tokens of %s are still valid: %s", r.Device, r.Error)
		}
	}
	if len(errs) > 0 {
		return fmt.Errorf("the tokens of %d of %d skipped devices are not revoked; the first: %w", len(errs), len(devices), errs[0])
	}
	c.Notice("the skipped devices get no new token, but their unused ones are revoked")
	return nil
}

// revokeTokens ends a device's unused tokens. Unlike a new token, that waits for no approval, so it comes first.
func revokeTokens(c *session.Client, d *warderv1.Device) error {
	request := &warderv1.RevokeEnrolmentTokensRequest{Namespace: d.GetNamespace(), Name: d.GetName()}
	_, err := c.Devices.RevokeEnrolmentTokens(c.Context(), request)
	return err
}
