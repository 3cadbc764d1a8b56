package botproxy

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"warder/api/gateway"
)

// botNumbers follows the sequence numbers in the bytes that a bot sends on one connection.
type botNumbers struct {
	highest uint32
	// The messages from firstIdle to lastIdle were the latest, and none of them is for the exchange. Both are 0 if there is none.
	firstIdle, lastIdle uint32

	isIdle bool     // the current message is not for the exchange
	field  [24]byte // the beginning of the current field
	length int
}

// scan takes the next bytes. They need not be whole messages or fields.
func (n *botNumbers) scan(data []byte) {
	for {
		part, rest, isWhole := bytes.Cut(data, []byte{1})
		if n.length += copy(n.field[n.length:], part); !isWhole {
			return
		}
		field := n.field[:n.length]
		if kind, ok := bytes.CutPrefix(field, []byte("35=")); ok {
			n.isIdle = len(kind) == 1 && strings.IndexByte("01235Aj", kind[0]) >= 0
		} else if digits, ok := bytes.CutPrefix(field, []byte("34=")); ok {
			n.note(digits)
		}
		data, n.length = rest, 0
	}
}

func (n *botNumbers) note(digits []byte) {
	parsed, err := strconv.ParseUint(string(digits), 10, 32)
	number := uint32(parsed)
	switch {
	case n.length == len(n.field): // the number is cut short, so it can be any
		number, n.firstIdle, n.lastIdle = math.MaxInt32, 0, 0
	case err != nil: // a node ends the session
		return
	case !n.isIdle:
		n.firstIdle, n.lastIdle = 0, 0
	case n.lastIdle != 0 && number == n.lastIdle+1:
		n.lastIdle = number
	default:
		n.firstIdle, n.lastIdle = number, number
	}
	n.highest, n.isIdle = max(n.highest, number), false
}

// skipIdle moves a position past the bot's latest session messages. A node reports its position only with a message for the bot, so the next
// connection would otherwise ask for a Heartbeat again.
func (n *botNumbers) skipIdle(p gateway.FIXPosition) gateway.FIXPosition {
	if p.BotSent != 0 && n.firstIdle <= p.BotReceived+1 {
		p.BotReceived = max(p.BotReceived, n.lastIdle)
	}
	return p
}
