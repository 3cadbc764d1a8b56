// Package version holds Warder's release number, and lists what this release supports.
//
// The number is in the source and not in a Git tag, so that a build from an archive or a shallow clone reports the same version.
package version

// Release is the number of the release that this source builds, as MAJOR.MINOR.PATCH (semver.org). Its Git tag is "v" + Release.
const Release = "0.10.0"

// OldestSupported is the oldest release whose nodes can serve a cluster together with this one. The data of an older cluster needs
// the migration: see docs/operate/upgrade.md.
const OldestSupported = "0.9.0"
