package risk

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func credentialHalt(tx *kv.Tx, of credential.Handle) (h Halt, exists bool, err error) {
	scope := Scope{Namespace: of.Namespace, Credential: of.Name}
	key, err := scope.key()
	if err != nil {
		return h, false, err
	}
	if h, err = kvjson.Get[Halt](tx, key); errors.Is(err, kv.ErrNotFound) {
		return Halt{Scope: scope}, false, nil
	}
	return h, err == nil, err
}

// haltForLoss halts a credential as reduce-only. If an operator has halted it already, that halt stays as strict as it is, and names the cause too.
func (s *HaltStore) haltForLoss(tx *kv.Tx, of credential.Handle, cause error) error {
	h, exists, err := credentialHalt(tx, of)
	if err != nil {
		return err
	}
	breach, isLoss := errors.AsType[*loss.Error](cause)
	reason := cause.Error()
	closes, namesLoss := s.rules.closesOnLoss(of), h.ByLossLimit && !h.IsFalse
	h.IsFalse = errors.Is(cause, loss.ErrFalseHalt)
	switch {
	case h.IsFalse:
		h.ClosingDue = false
		h.Corrections++
	case isLoss && !breach.IsConfirmed && closes:
		reason += fmt.Sprintf(", but the positions do not explain that, so Warder closes them only if it lasts %s", timing.Unexplained)
	case isLoss && namesLoss && !closes: // the confirmation changes nothing
		return nil
	}
	if exists {
		room := min(len(h.Reason), max(0, MaxReason-len("; "+reason))) // the latest cause must not be cut off
		reason = strings.ToValidUTF8(h.Reason[:room], "") + "; " + reason
	} else {
		h.ReduceOnly, h.At = true, s.clock().UTC().Truncate(time.Second)
	}
	h.Reason = FitReason(reason)
	if isLoss {
		h.ByLossLimit, h.ByDrawdown, h.ClosingDue = true, breach.IsDrawdown, h.ClosingDue || (breach.IsConfirmed && closes)
	} else if node, err := identity.ParseName(s.node); err == nil && !exists { // an entry has cost too much, which is no loss yet
		h.By = identity.Principal{Kind: identity.Node, Namespace: identity.MustName("system"), Name: node}
	}
	return putHalt(tx, h)
}

func isResumed(tx *kv.Tx, of credential.Handle) bool {
	h, _, err := credentialHalt(tx, of)
	return err == nil && !h.ByLossLimit
}
