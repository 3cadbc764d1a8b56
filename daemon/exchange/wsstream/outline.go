package wsstream

import (
	"slices"
	"strings"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// Outline has what decides the order of a bot's waiting messages. It is zero for a message that [Stream.Parse] refuses.
type Outline struct {
	OnlyReads bool
	values    []string // all but the message's ID
	cancels   []string // the IDs of the orders that the message cancels; none for a mass cancellation
}

// namesOrder matches the JSON pointers, in lower case and without underscores, at which brokers expect the IDs of orders. An id at the top
// level is never one. A cancellation with any other name only keeps its place.
var namesOrder = lazy.Regexp(`(./id|/o|/(cl)?oid|/txid|/label|/orders|(ord|order|orderlink|orderlist|algo|cliento)ids?|userref)(/\d+)?$`)

// Outline returns the outline of a bot's message.
func (s *Stream) Outline(f framing.Frame) Outline {
	call, err := s.Parse(f)
	if err != nil || call.JSON() == nil {
		return Outline{}
	}
	o := Outline{OnlyReads: call.OnlyReads()}
	for i, node := range call.JSON().Nodes {
		if node.Kind > wire.JSONString || node.Pointer == s.socket.ID || node.Value == "" || call.JSON().IsNull(i) {
			continue
		}
		o.values = append(o.values, node.Value)
		if call.Class() == broker.ClassCancel && namesOrder().MatchString(strings.ToLower(strings.ReplaceAll(node.Pointer, "_", ""))) {
			o.cancels = append(o.cancels, node.Value)
		}
	}
	return o
}

// MayPass reports whether the message cancels only orders that an earlier message does not mention. It calls earlier only if it must.
func (o Outline) MayPass(earlier func() Outline) bool {
	return len(o.cancels) > 0 && !slices.ContainsFunc(earlier().values, func(value string) bool { return slices.Contains(o.cancels, value) })
}
