package fixmsg

import (
	"strconv"

	"warder/daemon/exchange/wire"
)

// Reason is a value of SessionRejectReason (373).
type Reason int

// The reasons that Warder gives.
const (
	InvalidTag    Reason = 0
	MissingTag    Reason = 1
	ForeignTag    Reason = 2
	EmptyValue    Reason = 4
	WrongValue    Reason = 5
	WrongFormat   Reason = 6
	WrongCompID   Reason = 9
	WrongTime     Reason = 10
	InvalidType   Reason = 11
	RepeatedTag   Reason = 13
	MisplacedTag  Reason = 14
	WrongGroupLen Reason = 16
)

// String returns the standard's name for the reason.
func (r Reason) String() string {
	return map[Reason]string{
		InvalidTag: "Invalid tag number", MissingTag: "Required tag missing", ForeignTag: "Tag not defined for this message type",
		EmptyValue: "Tag specified without a value", WrongValue: "Value is incorrect (out of range) for this tag",
		WrongFormat: "Incorrect data format for value", WrongCompID: "CompID problem", WrongTime: "SendingTime accuracy problem",
		InvalidType: "Invalid MsgType", RepeatedTag: "Tag appears more than once", MisplacedTag: "Tag specified out of required order",
		WrongGroupLen: "Incorrect NumInGroup count for repeating group",
	}[r]
}

// Fault is a breach of the FIX standard, which a Reject (35=3) answers. It wraps [wire.ErrMalformed].
type Fault struct {
	Reason Reason
	Tag    string // a whole number, or empty
	cause  error  // can be nil
}

// FaultAt returns the fault of a tag.
func FaultAt(reason Reason, tag int) *Fault { return &Fault{Reason: reason, Tag: strconv.Itoa(tag)} }

func (f *Fault) Error() string { return f.Unwrap().Error() }

// Unwrap returns the fault as a [wire.ErrMalformed].
func (f *Fault) Unwrap() error {
	switch {
	case f.cause != nil:
		return f.cause
	case f.Tag == "":
		return wire.Malformedf("%s", f.Reason)
	}
	return wire.Malformedf("%s (%s)", f.Reason, f.Tag)
}
