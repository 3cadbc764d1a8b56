package risk

import "warder/internal/slicesx"

// A futures order does not have to say whether it opens or closes a position. So Warder tries a request in several forms, until the limits
// admit one. This file decides which ones, and formsearch.go tries them.
//
//  1. The order passes as the bot has sent it, if it can.
//  2. An order that may close a position waits only briefly for that. Then it gets the exchange's flag for exits.
//  3. A reversal with that flag would only close. So it waits for longer, and the bot may try again while the refusal is uncertain.
//     So does an order whose position has just been closed: with the flag, it would do nothing. Neither waits if no answer could help it.
//  4. If an order cannot pass with the flag either, it was no exit, and gets the time of any entry. An order with attached stops
//     can be a reversal all the same.

// form is one way to admit a request. Forms are tried in this order, and each at most once.
type form int

const (
	noForm        form = iota
	asKnownEntry       // it fits without a new reading of the account
	asEntry            // it fits, if necessary after a new reading
	asReversal         // only the part counts that exceeds the position which the exchange confirms
	asNewPosition      // it fits, if necessary once late positions show that the last one is closed
	asPostponed        // the bot is told to try again, unless it has been for [timing.Postponement]
	asAmendedExit      // it changes an order that the exchange lists as an exit
	asExit             // it gets the exchange's flag for exits
	asLateEntry        // it fits, without the deadline of an exit
)

// knownPosition is what the node knows about the position that a request would close.
type knownPosition int

const (
	noPosition       knownPosition = iota // the request is no unmarked order on the closing side of a position
	coveringPosition                      // nothing shows that the order does more than close the position
	smallerPosition                       // the order is larger, but it can rest, or an open entry can have added to the position
	reversedPosition                      // the order would at once close the position, and open one on the other side
	closedPosition                        // the exchange has just listed none, but positions can be late
	exitedPosition                        // the exchange has confirmed that there is none, and no order can have opened one unseen
)

// entryRefusal says why a request has not passed as an entry.
type entryRefusal int

const (
	notTried  entryRefusal = iota
	noRoom                 // a position limit refuses it
	overLimit              // another part of a limit refuses it
	uncertain              // the time has run out, or a position, a reading or a price is missing
	hopeless               // a limit would refuse the new position even in an empty account
	barred                 // by a halt, the lack of a quorum, or the exchange's rate limit
)

// situation is all that decides about a request's forms. Each attempt can change it.
type situation struct {
	position   knownPosition
	refusal    entryRefusal
	wasHurried bool // the last attempt as an entry might have passed with more time
}

// forms returns the forms in which to try a request.
func (s situation) forms() []form {
	forms := append(s.entryForms(), asAmendedExit, asExit)
	if s.wasHurried {
		forms = append(forms, asLateEntry)
	}
	return forms
}

func (s situation) entryForms() []form {
	switch {
	case s.refusal == barred:
		return nil
	case s.position == noPosition:
		return []form{asEntry}
	case s.refusal == notTried:
		return []form{asKnownEntry}
	case s.position == reversedPosition && s.refusal == uncertain:
		return []form{asReversal, asPostponed}
	case s.position == exitedPosition && s.refusal == uncertain:
		return []form{asNewPosition, asPostponed}
	case s.position == exitedPosition:
		return []form{asNewPosition}
	case s.position == coveringPosition && s.refusal == noRoom: // no reading makes room for a whole reversal
		return []form{asEntry, asReversal}
	}
	return []form{asReversal}
}

// formAfter returns the next form to try, or noForm.
func (s situation) formAfter(tried form) form {
	return slicesx.First(s.forms(), func(f form) bool { return f > tried })
}
