package pkcs11

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
)

func (e *engine) isOpenSC() bool {
	info, err := e.ctx.GetInfo()
	return err == nil && trimPadding(info.ManufacturerID) == "OpenSC Project"
}

// isOldOpenSC reports whether the module is OpenSC before 0.24, as in Debian 12.
func (e *engine) isOldOpenSC() bool {
	if !e.isOpenSC() {
		return false
	}
	info, err := e.ctx.GetInfo()
	return err == nil && info.LibraryVersion.Major == 0 && info.LibraryVersion.Minor < 24
}

// polkitAdvice says what to do if OpenSC shows no card. It shows none if pcscd refuses the user, and polkit's default refuses every service.
func polkitAdvice() string {
	name := strconv.Itoa(os.Getuid())
	if current, err := user.Current(); err == nil {
		name = current.Username
	}
	return fmt.Sprintf("check that the card is connected and pcscd runs. If `journalctl -u pcscd` says \"NOT authorized\", add a rule to /etc/polkit-1/rules.d that "+
		"allows the user %q the actions org.debian.pcsc-lite.access_pcsc and org.debian.pcsc-lite.access_card", name)
}
