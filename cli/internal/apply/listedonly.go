package apply

import warderv1 "warder/api/warder/v1"

// This file has the one setting of a device profile that keeps its stored value if a file leaves it out.

const listedOnlyKey = "listed_only"

// hasManufacturer reports whether an object is a device profile that admits devices by their manufacturer's certificate.
func (o *object) hasManufacturer() bool {
	return settingsOf[*warderv1.DeviceProfile](o).GetManufacturersPem() != ""
}

// resolveListedOnly fills in the setting if a file leaves it out: a stored profile with a manufacturer keeps its own,
// and others have it on.
func resolveListedOnly(file, stored *object) {
	if !file.omitsListedOnly {
		return
	}
	isOn := !stored.hasManufacturer() || settingsOf[*warderv1.DeviceProfile](stored).GetListedOnly()
	settingsOf[*warderv1.DeviceProfile](file).ListedOnly = isOn
}
