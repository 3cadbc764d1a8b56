package session

// The commands for devices and those for identities both end delegated tokens, and say so in the same words.

// ReadingsEnd says what a suspension or revocation does to the readings of some devices.
func ReadingsEnd(devices string) string {
	return "all readings that " + devices + " signed with delegated tokens stop verifying, for good, with each verifier's next trust file"
}

// NeedsFeedToken says what some devices must do after their suspension.
func NeedsFeedToken(devices string) string {
	return "the delegated tokens of " + devices + " stay revoked: " +
		"verifiers refuse a device's new readings until it gets a new token with warder feed token"
}
