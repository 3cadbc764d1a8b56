package keystore

import "fmt"

// State is the state of one version (after NIST SP 800-57 part 1 rev. 5, section 7). A version starts as active and can only
// move down this list, except through [Reinstate].
type State uint8

// The states. An entry has at most one active version. The numbers are stored on disk, so they never change.
const (
	Active    State = 2 // in use
	Retired   State = 3 // no longer in use; its material still exists
	Destroyed State = 4 // its material is deleted
)

// String returns the state's name.
func (s State) String() string {
	switch s {
	case Active:
		return "active"
	case Retired:
		return "retired"
	case Destroyed:
		return "destroyed"
	default:
		return fmt.Sprintf("state(%d)", uint8(s))
	}
}
