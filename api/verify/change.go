package verify

import (
	"fmt"
)

// ChangeSuffix ends the method of a record that continues the description of a change. It has the request ID of the change's own record.
const ChangeSuffix = "/change"

// ChangePartName returns the name of the input with a part of a change's description, counted from 0. The description has the change's
// effects, and the request's fields without secrets.
func ChangePartName(part int) string { return fmt.Sprintf("%schange_%02d", NotePrefix, part+1) }

// DecodeChange returns what one record has of a change's description. input returns the value of an input, or "".
func DecodeChange(input func(name string) string) (text string) {
	for part := 0; input(ChangePartName(part)) != ""; part++ {
		text += input(ChangePartName(part))
	}
	return text
}
