package devices

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/internal/durationtext"
)

const serviceFlagNames = "allow-dns allow-wildcards allow-ip client default-lifetime"

// serviceFlags are the flags of "device profile put" that make a profile one for services.
type serviceFlags struct {
	rules           warderv1.ServiceRules
	defaultLifetime time.Duration
}

func (s *serviceFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&s.rules.Dns, "allow-dns", nil, "`pattern` of the DNS names that callers may request; may be repeated")
	f.BoolVar(&s.rules.Wildcards, "allow-wildcards", false, "callers may request a wildcard whose names all match a pattern")
	f.StringSliceVar(&s.rules.Networks, "allow-ip", nil, "`network` or address that callers may request; may be repeated")
	f.BoolVar(&s.rules.Client, "client", false,
		"the certificates are for TLS clients too, or with --server=false only for them; needs a CA with --services")
	command.DurationVar(f, &s.defaultLifetime, "default-lifetime", 0, "lifetime if the caller names none (default: --lifetime)")
	command.GroupFlags(cmd, "services", serviceFlagNames)
}

// applyTo gives a profile the rules, if the command has one of the flags.
func (s *serviceFlags) applyTo(cmd *cobra.Command, p *warderv1.DeviceProfile) error {
	if !slices.ContainsFunc(strings.Fields(serviceFlagNames), cmd.Flags().Changed) {
		return nil
	}
	if s.defaultLifetime != 0 {
		s.rules.DefaultLifetime = durationpb.New(s.defaultLifetime)
	}
	p.Services, p.Server = &s.rules, p.GetServer() || !cmd.Flags().Changed("server")
	return command.ClearNone(cmd, "allow-dns", "allow-ip")
}

// addServiceSettings passes each flag to add, with the function that spells a profile's value for it.
func addServiceSettings(add func(flag string, spell func(*warderv1.DeviceProfile) string)) {
	add("allow-dns", func(p *warderv1.DeviceProfile) string { return strings.Join(p.GetServices().GetDns(), ",") })
	add("allow-wildcards", func(p *warderv1.DeviceProfile) string { return strconv.FormatBool(p.GetServices().GetWildcards()) })
	add("allow-ip", func(p *warderv1.DeviceProfile) string { return strings.Join(p.GetServices().GetNetworks(), ",") })
	add("client", func(p *warderv1.DeviceProfile) string { return strconv.FormatBool(p.GetServices().GetClient()) })
	add("default-lifetime", func(p *warderv1.DeviceProfile) string {
		return durationtext.Format(p.GetServices().GetDefaultLifetime().AsDuration())
	})
}

func addServiceRows(t *output.Table, rules *warderv1.ServiceRules) {
	t.Row("for clients", output.YesNo(rules.GetClient()))
	t.Rows("allows DNS", rules.GetDns())
	t.Row("allows wildcards", output.YesNo(rules.GetWildcards()))
	t.Rows("allows IP", rules.GetNetworks())
	if lifetime := rules.GetDefaultLifetime(); lifetime != nil {
		t.Row("default lifetime", durationtext.Format(lifetime.AsDuration()))
	}
}
