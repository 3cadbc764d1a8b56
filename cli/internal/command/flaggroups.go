package command

import (
	"fmt"
	"regexp"
	"strings"
)

// flagGroupErrors has cobra's messages about groups of flags, which have no types, and their replacements.
var flagGroupErrors = []struct{ pattern, conjunction, format string }{
	{`^if any flags in the group .* \[(.+)\] were all set$`, "and", "%s cannot be used together"},
	{`^if any flags in the group \[(.+)\] are set they must all be set`, "and", "%s must be used together"},
	{`^at least one of the flags in the group \[(.+)\] is required$`, "or", "the command needs %s"},
}

// explainFlagGroup rewords an error about a group of flags, and returns other errors as they are.
func explainFlagGroup(err error) error {
	if err == nil {
		return nil
	}
	for _, known := range flagGroupErrors {
		if m := regexp.MustCompile(known.pattern).FindStringSubmatch(err.Error()); m != nil {
			return fmt.Errorf(known.format, "--"+strings.ReplaceAll(m[1], " ", " "+known.conjunction+" --"))
		}
	}
	return err
}
