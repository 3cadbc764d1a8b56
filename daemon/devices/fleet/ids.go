package fleet

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/signingkey"
	"warder/internal/lazy"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	addressSeparators = strings.NewReplacer(":", "", "-", "", ".", "", " ", "")
	// hardwareAddress matches the digits of a MAC address or an EUI-64.
	hardwareAddress = lazy.Regexp(`^([[:xdigit:]]{12}|[[:xdigit:]]{16})$`)
)

// spellings returns an ID, followed by the other usual ways to write it if it is a hardware address.
func spellings(id string) []string {
	all := []string{id}
	digits := addressSeparators.Replace(id)
	if !hardwareAddress().MatchString(digits) {
		return all
	}
	for _, form := range []struct {
		width     int
		separator string
	}{{2, ""}, {2, ":"}, {2, "-"}, {2, " "}, {4, "."}, {4, "-"}} {
		var groups []string
		for group := range slices.Chunk([]byte(digits), form.width) {
			groups = append(groups, string(group))
		}
		all = append(all, strings.Join(groups, form.separator))
	}
	return all
}

// knownID is an ID that a device has or had.
type knownID struct {
	spelling string // empty if no device has had the ID
	holder   record
}

// findID returns the device that has or had an ID, in any of its spellings.
func findID(tx *kv.Tx, namespace identity.Name, id string) (knownID, error) {
	for _, spelling := range spellings(id) {
		var name identity.Name
		isKnown, err := kvjson.Find(tx, idKey(namespace, spelling), &name)
		if err != nil {
			return knownID{}, err
		}
		if isKnown {
			holder, err := read(tx, Principal(namespace, name))
			return knownID{spelling, holder}, err
		}
	}
	return knownID{}, nil
}

func (k knownID) exists() bool { return k.spelling != "" }

// isCurrent reports whether the holder still has the ID.
func (k knownID) isCurrent() bool { return k.exists() && strings.EqualFold(k.holder.ID, k.spelling) }

// isBarred reports whether the hardware with the ID was revoked, suspended or replaced.
func (k knownID) isBarred() bool {
	if !k.isCurrent() {
		return k.exists()
	}
	return k.holder.Revoked || k.holder.isSuspended()
}

// checkIDIsFree refuses an ID for a device if another one has it, in any spelling.
func checkIDIsFree(tx *kv.Tx, p identity.Principal, id string) error {
	known, err := findID(tx, p.Namespace, id)
	if err == nil && known.isCurrent() && known.holder.Principal != p {
		return fmt.Errorf("%w: %s has this ID", signingkey.ErrInput, known.holder.Principal)
	}
	return err
}
