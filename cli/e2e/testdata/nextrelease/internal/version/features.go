package version

// CompressedLimits is the feature that stores trading limits compressed.
const CompressedLimits = "compressed-limits"

// features returns all real features, and then the invented one.
func features() []Feature {
	return []Feature{{Name: CompressedLimits, Release: "0.2.0", Reversible: true}}
}
