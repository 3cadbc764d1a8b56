package devices

import (
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

// checkProfileResets is [command.CheckResets] for "device profile put". next has the default of each flag that is left out.
func checkProfileResets(c *session.Client, stored, next *warderv1.DeviceProfile) error {
	var settings []command.Setting
	add := func(flag string, spell func(*warderv1.DeviceProfile) string) {
		settings = append(settings, command.Setting{Flag: flag, Stored: spell(stored), Default: spell(next)})
	}
	add("subject", (*warderv1.DeviceProfile).GetSubject)
	add("dns", func(p *warderv1.DeviceProfile) string { return strings.Join(p.GetDnsNames(), ",") })
	add("ip", func(p *warderv1.DeviceProfile) string { return strings.Join(p.GetIpAddresses(), ",") })
	if stored.GetServer() || stored.GetServices() != nil { // otherwise --acme may switch it on
		add("server", func(p *warderv1.DeviceProfile) string { return strconv.FormatBool(p.GetServer()) })
	}
	add("acme", func(p *warderv1.DeviceProfile) string { return strconv.FormatBool(p.GetAcme()) })
	add("lifetime", func(p *warderv1.DeviceProfile) string { return durationtext.Format(p.GetLifetime().AsDuration()) })
	add("renew-after-expiry", func(p *warderv1.DeviceProfile) string {
		return durationtext.Format(p.GetRenewAfterExpiry().AsDuration())
	})
	add("group", func(p *warderv1.DeviceProfile) string { return strings.Join(p.GetGroups(), ",") })
	add("manufacturer", func(p *warderv1.DeviceProfile) string { return fileIfSet(p.GetManufacturersPem()) })
	if stored.GetListedOnly() && next.GetListedOnly() && !proto.Equal(stored, next) { // the call that has created it can be repeated
		settings = append(settings, command.Setting{Flag: "listed-only", Stored: "true", Default: "false"})
	}
	add("tpm-maker", func(p *warderv1.DeviceProfile) string { return fileIfSet(p.GetTpmMakersPem()) })
	add("crl-url", (*warderv1.DeviceProfile).GetCrlUrl)
	if stored.GetServices() != nil {
		addServiceSettings(add)
	}
	return command.CheckResets(c.Cmd, settings...)
}

// fileIfSet returns a placeholder for the file with some certificates, whose name is not stored.
func fileIfSet(certificates string) string {
	if certificates == "" {
		return ""
	}
	return "FILE"
}
