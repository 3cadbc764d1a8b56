package archive

import (
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestWhichFilesAPartHas(t *testing.T) {
	has := Part{Name: "state", Files: 2}.HasFile
	ruletest.True(t, map[string]bool{"the first": has("state-000000"), "the last": has("state-000001")})
	ruletest.False(t, map[string]bool{
		"a further one":     has("state-000002"),
		"a negative number": has("state--00001"),
		"another spelling":  has("state-1"),
	})
}

func TestWhichManifestsAreSafeToFollow(t *testing.T) {
	const id = "20270104T120000.000Z-AAAA"
	isSafe := func(change func(*Manifest)) bool { return ruletest.With(Manifest{ID: id}, change).isWellFormed() }
	ruletest.True(t, map[string]bool{
		"a full backup":     isSafe(nil),
		"one with a parent": isSafe(func(m *Manifest) { m.Depth, m.Parent = 1, id }),
	})
	ruletest.False(t, map[string]bool{
		"a path as its ID":           isSafe(func(m *Manifest) { m.ID = "../a" }),
		"a negative depth":           isSafe(func(m *Manifest) { m.Depth, m.Parent = -1, id }),
		"a negative number of files": isSafe(func(m *Manifest) { m.State.Files = -1 }),
	})
}
