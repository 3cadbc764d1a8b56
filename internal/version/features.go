package version

// features returns the features that releases after 0.1.0 have added, the oldest first. Never remove one. docs/upgrades.md
// explains when a change needs a feature, and how to add it.
func features() []Feature { return nil }
