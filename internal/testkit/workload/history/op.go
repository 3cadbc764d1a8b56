package history

import (
	"fmt"
	"slices"
	"time"
)

// Kind says what an operation does with the object that its key names.
type Kind string

// The kinds of operations that the checks know. A register that was never written, or was deleted, has the value "".
const (
	Write         Kind = "write"  // sets a register to Value; "" deletes it
	Read          Kind = "read"   // returned a register's Value
	Use           Kind = "use"    // uses up one of Limit uses
	Revoke        Kind = "revoke" // revokes a permission
	UsePermission Kind = "use permission"
)

// Outcome is what the client knows about an operation after the response.
type Outcome string

// The possible outcomes of an operation.
const (
	Done    Outcome = "done"
	Refused Outcome = "refused" // it had no effect
	Unknown Outcome = "unknown" // it may have had an effect, or may still have one
)

// Op is one request as its client saw it.
type Op struct {
	Kind         Kind   `json:"kind"`
	Key          string `json:"key"`
	Node         string `json:"node"` // ID of the node that received the request
	Linearizable bool   `json:"linearizable,omitempty"`
	Value        string `json:"value,omitempty"`
	Limit        int    `json:"limit,omitempty"`
	// Call and Return are the times of the request and of the response, since the start of the history.
	Call    time.Duration `json:"call"`
	Return  time.Duration `json:"return"`
	Outcome Outcome       `json:"outcome"`
	Reason  string        `json:"reason,omitempty"` // why the request failed, as in docs/reference/errors.md; "" if the error has no reason
}

// String describes the operation in one line.
func (o Op) String() string {
	linearizable := ""
	if o.Linearizable {
		linearizable = ", linearizable"
	}
	return fmt.Sprintf("%s of %s %q at node %s%s, from %s to %s: %s %s",
		o.Kind, o.Key, o.Value, o.Node, linearizable, o.Call.Round(time.Microsecond), o.Return.Round(time.Microsecond), o.Outcome, o.Reason)
}

// byKey groups the operations of some kinds by their keys.
func byKey(ops []Op, kinds ...Kind) map[string][]Op {
	keyed := map[string][]Op{}
	for _, op := range ops {
		if slices.Contains(kinds, op.Kind) {
			keyed[op.Key] = append(keyed[op.Key], op)
		}
	}
	return keyed
}
