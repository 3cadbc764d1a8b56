// Package format defines the error for data in a format that this program does not know.
//
// Such data is not damaged: a newer release wrote it. A node rebuilds damaged storage, but must leave this data as it is. So a
// decoder verifies the checksum first and the version second, and never reports an unknown version as damage.
package format

import (
	"errors"
	"fmt"
)

// ErrUnknown means that the data has a format version that this program cannot read.
var ErrUnknown = errors.New("unknown format version")

// Unknown returns an error that wraps [ErrUnknown] and says what to do. what names the data, and found is its version.
func Unknown(what string, found any) error {
	return fmt.Errorf("%s has the %w %q: a newer release of Warder wrote it; keep the data as it is, and use that release",
		what, ErrUnknown, fmt.Sprint(found))
}
