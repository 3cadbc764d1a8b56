package version_test

import (
	"regexp"
	"slices"
	"testing"

	"warder/internal/version"
)

// A node whose seal type is gone cannot decrypt its data. Add each new type to this list, and never remove one.
func TestNoSealTypeIsTakenAway(t *testing.T) {
	released := []string{"pkcs11-oaep-sha1", "pkcs11-oaep-sha256", "software", "aws-kms"}
	if got := version.Current().SealTypes; !slices.Equal(got, released) {
		t.Errorf("the program supports the seal types %v, but docs/operate/upgrade.md promises %v", got, released)
	}
}

func TestReleaseAndFeaturesAreInOrder(t *testing.T) {
	if !regexp.MustCompile(`^\d+\.\d+\.\d+$`).MatchString(version.Release) {
		t.Errorf("the release %q is not MAJOR.MINOR.PATCH", version.Release)
	}
	previous := "0.1.1"
	for _, feature := range version.Current().Features {
		if version.Newer(previous, feature.Release) || version.Newer(feature.Release, version.Release) {
			t.Errorf("the feature %s has the release %s; want one from %s to %s", feature.Name, feature.Release, previous, version.Release)
		}
		if version.Newer(feature.Release, "0.3.0") && feature.Name != "release-"+feature.Release {
			t.Errorf("release %s has the feature %s; want only release-%[1]s", feature.Release, feature.Name)
		}
		previous = feature.Release
	}
}

func TestHoldComparesNumbers(t *testing.T) {
	for hold, want := range map[string]bool{"": false, "0.9.0": true, "0.10.0": false, "1.0.0": false} {
		if got := (version.Feature{Release: "0.10.0"}).HeldBackBy(hold); got != want {
			t.Errorf("a feature of 0.10.0 is held back by %q: %t, want %t", hold, got, want)
		}
	}
}
