package session

// ReadingsEnd says what a revocation does to the readings of some devices. The commands for devices and for identities share it.
func ReadingsEnd(devices string) string {
	return "all readings that " + devices + " signed with delegated tokens stop verifying, for good, with each verifier's next trust file"
}
