package profile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/broker"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// MaxVersions is the largest number of stored versions of all profiles together.
const MaxVersions = 256

const (
	historyPrefix = "exchange-profile"
	filePrefix    = "exchange-profile-file"
)

// History lists the stored versions of one name. It stays when they are deleted, so that no number is used twice.
type History struct {
	Name       string    `json:"name"`
	Last       uint32    `json:"last"`        // the highest number that a version has had
	LastDigest string    `json:"last_digest"` // of that version
	Versions   []Version `json:"versions"`    // the oldest first
}

// Version describes one stored file.
type Version struct {
	Number     uint32    `json:"number"`
	Digest     string    `json:"digest"`             // SHA-256 of the file, in hexadecimal
	IsAddition bool      `json:"addition,omitempty"` // the file extends the built-in profile with this name
	Stored     time.Time `json:"stored"`
	By         string    `json:"by"`
}

type fileRecord struct {
	Text string `json:"text"`
}

func historyKey(name string) kv.Key { return kv.K(historyPrefix, name) }

func fileKey(pin Pin) kv.Key {
	return kv.K(filePrefix, pin.Name, strconv.FormatUint(uint64(pin.Version), 10))
}

// readHistory returns an empty history for a name that was never stored.
func readHistory(tx *kv.Tx, name string) (History, error) {
	history := History{Name: name}
	_, err := kvjson.Find(tx, historyKey(name), &history)
	return history, err
}

// readHistories returns all histories, sorted by name.
func readHistories(tx *kv.Tx) ([]History, error) {
	all, err := kvjson.List[History](tx, kv.K(historyPrefix))
	slices.SortFunc(all, func(a, b History) int { return strings.Compare(a.Name, b.Name) })
	return all, err
}

// newest returns the number of the newest version, or 0.
func (h History) newest() uint32 {
	if len(h.Versions) == 0 {
		return 0
	}
	return h.Versions[len(h.Versions)-1].Number
}

func (h History) find(number uint32) (Version, error) {
	var numbers []string
	for _, v := range h.Versions {
		if v.Number == number {
			return v, nil
		}
		numbers = append(numbers, fmt.Sprint(v.Number))
	}
	if len(numbers) == 0 {
		return Version{}, fmt.Errorf("%w: no version of %s is stored; see warder exchange versions", broker.ErrUnknownProfile, h.Name)
	}
	return Version{}, fmt.Errorf("%w: %s has no version %d; its stored versions are %s", broker.ErrUnknownProfile, h.Name, number, strings.Join(numbers, ", "))
}
