package audit

import (
	"encoding/hex"
	"encoding/json"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"warder/api/verify"
)

// segmentVector is the content of testdata/segment.json: a segment and the records that it is made of.
type segmentVector struct {
	LogID   string   `json:"log_id"`
	First   uint64   `json:"first"`
	Records []string `json:"records"` // text instead of encoded records, to be readable
	Groups  []int    `json:"groups"`  // number of records in each group
	Roots   []string `json:"roots"`   // root hash after each group
	Segment string   `json:"segment"`
}

func TestSegmentVector(t *testing.T) {
	content, err := os.ReadFile(filepath.Join("testdata", "segment.json"))
	if err != nil {
		t.Fatal(err)
	}
	var v segmentVector
	if err := json.Unmarshal(content, &v); err != nil {
		t.Fatal(err)
	}
	var logID [8]byte
	if _, err := hex.Decode(logID[:], []byte(v.LogID)); err != nil {
		t.Fatal(err)
	}
	segment, tree, next := appendHeader(nil, logID, v.First, nil), verify.Tree{}, 0
	for i, n := range v.Groups {
		g := newGroup(uint64(next))
		for range n {
			leaf := []byte(v.Records[next])
			g.add(uint64(next), leaf, verify.LeafHash(leaf), crc32.Checksum(leaf, castagnoli))
			tree.Append(g.leaves[len(g.leaves)-1], nil)
			next++
		}
		g.addFooter(logID, treeHead{tree.Size(), tree.Root()})
		segment = append(segment, g.frames...)
		if root := tree.Root(); hex.EncodeToString(root[:]) != v.Roots[i] {
			t.Errorf("root after group %d: got %x, want %s", i, root, v.Roots[i])
		}
	}
	if got := hex.EncodeToString(segment); got != v.Segment {
		t.Errorf("segment: got %s, want %s", got, v.Segment)
	}
}
