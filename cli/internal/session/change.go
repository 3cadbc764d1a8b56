package session

import (
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
)

// ShowEffects prints what a change does, for a person who is about to be asked.
func (sess *Session) ShowEffects(effects []*warderv1.Effect) {
	for _, e := range effects {
		sess.Logf("  %s: %s", output.Enum(e.GetKind()), output.Safe(e.GetText()))
	}
}
