package daemon_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"
	"time"

	"warder/internal/format"
	"warder/internal/testkit/testnode"
)

// TestLaterFormatsAreRefusedAndKept gives each file of a node the next version, with a correct checksum. The node must refuse to
// start, and must not rebuild anything.
func TestLaterFormatsAreRefusedAndKept(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		n.InitCluster(t)
		n.CallJSON(t, "SystemService/GetStatus", `{}`) // starts the audit log
		testnode.FailOn(t, run.End())
		for _, c := range []struct {
			file  string
			raise func([]byte) []byte
		}{
			{"node.json", raiseIdentityVersion},
			{"state/mark", raiseVersionWithSHA256(7)},
			{"state/mark", raiseVersionWithSHA256(16)},
			{"raft/stable", raiseVersionWithSHA256(5)},
			{"raft/eligibility", raiseVersionWithSHA256(5)},
			{"audit/mark", raiseVersionWithCRC(68)},
			{"audit/00000000000000000000.seg", raiseVersionWithCRC(40)},
		} {
			path := filepath.Join(n.Config.DataDir, c.file)
			original, err := os.ReadFile(path)
			testnode.FailOn(t, err)
			later := c.raise(bytes.Clone(original))
			testnode.FailOn(t, os.WriteFile(path, later, 0o600))
			select {
			case err = <-n.Launch(t).Ended:
			case <-time.After(testnode.Timeout):
			}
			if !errors.Is(err, format.ErrUnknown) {
				t.Fatalf("%s: got %v, want an unknown format\n%s", c.file, err, n.Output)
			}
			t.Log(err)
			if now, err := os.ReadFile(path); !bytes.Equal(now, later) {
				t.Fatalf("%s was changed or moved: %v", c.file, err)
			}
			testnode.FailOn(t, os.WriteFile(path, original, 0o600))
		}
		n.Launch(t)
		n.AwaitReady(t)
		wantNothingRebuilt(t, n)
	})
}

func wantNothingRebuilt(t *testing.T, n *testnode.Node) {
	t.Helper()
	if aside, _ := filepath.Glob(filepath.Join(n.Config.DataDir, "*.damaged-*")); len(aside) > 0 {
		t.Errorf("the node has treated its data as damaged: %v\n%s", aside, n.Output)
	}
}

// raiseVersionWithSHA256 is for files that end with their hash.
func raiseVersionWithSHA256(versionAt int) func([]byte) []byte {
	return func(file []byte) []byte {
		file[versionAt]++
		body := file[:len(file)-sha256.Size]
		sum := sha256.Sum256(body)
		return append(body, sum[:]...)
	}
}

// raiseVersionWithCRC is for the files of the audit log.
func raiseVersionWithCRC(crcAt int) func([]byte) []byte {
	return func(file []byte) []byte {
		file[7]++
		binary.BigEndian.PutUint32(file[crcAt:], crc32.Checksum(file[:crcAt], crc32.MakeTable(crc32.Castagnoli)))
		return file
	}
}

func raiseIdentityVersion([]byte) []byte {
	identity := json.RawMessage(`{"format":3,"node":{"of":"another type"}}`)
	sum := sha256.Sum256(identity)
	file, _ := json.Marshal(map[string]any{"identity": identity, "sha256": sum[:]})
	return file
}
