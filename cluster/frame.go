package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// frame is a request to another member, or its response, on a stream of the protocol transport.Forward:
//
//	length of the rest u32 | kind u8 | id u64 | body
//
// The kind of a request is an operation, and that of a response a status. A response has the ID of its request. Responses can
// arrive in any order.
type frame struct {
	kind byte
	id   uint64
	body []byte
}

const (
	frameHeaderSize = 4 + 1 + 8
	maxFrameBody    = MaxEntry + 64
)

// Operation codes. Each comment reads "request body -> response body". Codes are never reused.
const (
	opPropose   = 1  // entry -> log position | result
	opReadIndex = 2  // nothing -> log position
	opTerm      = 3  // nothing -> term u64
	opState     = 4  // nothing -> member state
	opDemoted   = 5  // "you were a non-voter at this index": incarnation 16 bytes | index u64 -> nothing
	opAdmit     = 6  // id length u8 | id | host:port -> nothing
	opRemove    = 7  // id -> nothing
	opStepDown  = 8  // nothing -> nothing
	opDiverged  = 9  // "your state differs from that of the majority": index u64 -> nothing
	opClock     = 10 // nothing -> time in ns since 1970 u64
	opProcessID = 11 // nothing -> random ID of the process, 16 bytes
	opQuery     = 12 // request -> response of Config.HandleQuery
	opDescribe  = 13 // nothing -> the result of Config.Describe
)

// Statuses of responses. Numbers are never reused.
const (
	statusDone           = 0
	statusNoLeader       = 1
	statusOutcomeUnknown = 2
	statusOverloaded     = 3
	statusTooLarge       = 4
	statusFailed         = 5 // the body is the error message
	statusNotMember      = 6
	statusLastVoter      = 7
	statusGoodbye        = 8 // ends the stream, with ID 0; requests without a response were not processed
	statusNoMajority     = 9
	statusQueryFailed    = 10 // the body is the error message
	statusUnproven       = 11
	statusNoSuccessor    = 12
)

var statusErrors = map[byte]error{statusNoLeader: ErrNoLeader, statusOutcomeUnknown: ErrOutcomeUnknown, statusOverloaded: ErrOverloaded,
	statusTooLarge: ErrTooLarge, statusNotMember: ErrNotMember, statusLastVoter: ErrLastVoter, statusNoMajority: ErrMajority,
	statusUnproven: errUnproven, statusNoSuccessor: ErrNoSuccessor}

var errMalformedFrame = errors.New("malformed message from another member")

func appendFrame(buf []byte, f frame) []byte {
	buf = binary.BigEndian.AppendUint32(buf, uint32(frameHeaderSize-4+len(f.body)))
	buf = append(buf, f.kind)
	buf = binary.BigEndian.AppendUint64(buf, f.id)
	return append(buf, f.body...)
}

// readFrameHeader reads the part of a frame before its body.
func readFrameHeader(r io.Reader) (f frame, bodyLength int, err error) {
	var head [frameHeaderSize]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return frame{}, 0, err
	}
	length := binary.BigEndian.Uint32(head[:]) // length of the frame after these 4 bytes
	if length < frameHeaderSize-4 || length > frameHeaderSize-4+maxFrameBody {
		return frame{}, 0, fmt.Errorf("%w: the frame header claims a length of %d bytes", errMalformedFrame, length)
	}
	return frame{kind: head[4], id: binary.BigEndian.Uint64(head[5:])}, int(length) - (frameHeaderSize - 4), nil
}

func readFrame(r io.Reader) (frame, error) {
	f, length, err := readFrameHeader(r)
	if err != nil {
		return f, err
	}
	f.body = make([]byte, length)
	_, err = io.ReadFull(r, f.body)
	return f, err
}

// encodeResponse returns the status and the body of a response. body and err are what the request's handler returned.
func encodeResponse(body []byte, err error) (status byte, responseBody []byte) {
	if err == nil {
		return statusDone, body
	}
	if failure, ok := errors.AsType[queryError](err); ok {
		return statusQueryFailed, []byte(failure)
	}
	if status, ok := statusOf(err); ok {
		return status, nil
	}
	return statusFailed, []byte(err.Error())
}

// statusOf returns the status of an error that has its own in statusErrors.
func statusOf(err error) (status byte, ok bool) {
	for _, status := range []byte{
		statusOutcomeUnknown, statusUnproven, statusNoSuccessor, statusNoLeader, statusOverloaded, statusTooLarge, statusNotMember,
		statusLastVoter, statusNoMajority,
	} {
		if errors.Is(err, statusErrors[status]) {
			return status, true
		}
	}
	return 0, false
}

// decodeError returns the error in a response, or nil. If statusErrors does not list the status, the error wraps ErrOutcomeUnknown,
// because the request may have had an effect.
func decodeError(f frame) error {
	if f.kind == statusDone {
		return nil
	}
	if f.kind == statusQueryFailed {
		return queryError(f.body)
	}
	if err, known := statusErrors[f.kind]; known {
		return err
	}
	return fmt.Errorf("%w: the member reports: %q", ErrOutcomeUnknown, f.body)
}

func encodeIndex(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }

func decodeIndex(body []byte) (index uint64, rest []byte, err error) {
	if len(body) < 8 {
		return 0, nil, errMalformedFrame
	}
	return binary.BigEndian.Uint64(body), body[8:], nil
}

// logPosition identifies a log entry by its index and the term in which it was proposed (Raft, section 5.3).
type logPosition struct{ index, term uint64 }

func (p logPosition) encode() []byte {
	return binary.BigEndian.AppendUint64(encodeIndex(p.index), p.term)
}

func decodePosition(body []byte) (position logPosition, rest []byte, err error) {
	index, rest, err := decodeIndex(body)
	if err != nil {
		return logPosition{}, nil, err
	}
	term, rest, err := decodeIndex(rest)
	return logPosition{index, term}, rest, err
}

// memberState is a member's report to the leader. The first three fields are copied from the member's [eligibility]. Its encoding is:
//
//	incarnation 16 | flags u8 | demoted at u64 | last index u64 | up to 16 × (index u64 | state hash 32)
type memberState struct {
	incarnation [16]byte
	ineligible  bool
	demotedAt   uint64
	lastIndex   uint64 // index of the last entry in the member's log
	nonVoting   bool   // the node shall never become a voter
	knowsLeader bool
	unproven    bool // the node lacks a required proof; the receiver sets this, see restrictResponse
	samples     []stateSample
}

// The flags in an encoded memberState.
const (
	flagIneligible = 1 << iota
	flagNonVoting
	flagKnowsLeader
	flagUnproven
)

func (s memberState) encode() []byte {
	out := append(s.incarnation[:len(s.incarnation):len(s.incarnation)], 0)
	if s.ineligible {
		out[16] |= flagIneligible
	}
	if s.nonVoting {
		out[16] |= flagNonVoting
	}
	if s.knowsLeader {
		out[16] |= flagKnowsLeader
	}
	if s.unproven {
		out[16] |= flagUnproven
	}
	out = binary.BigEndian.AppendUint64(out, s.demotedAt)
	out = binary.BigEndian.AppendUint64(out, s.lastIndex)
	for _, one := range s.samples {
		out = binary.BigEndian.AppendUint64(out, one.index)
		out = append(out, one.hash[:]...)
	}
	return out
}

func decodeMemberState(body []byte) (memberState, error) {
	const head = 16 + 1 + 8 + 8
	if len(body) < head || (len(body)-head)%40 != 0 || len(body) > head+40*2*maxSamples {
		return memberState{}, errMalformedFrame
	}
	s := memberState{ineligible: body[16]&flagIneligible != 0, nonVoting: body[16]&flagNonVoting != 0, demotedAt: binary.BigEndian.Uint64(body[17:]), lastIndex: binary.BigEndian.Uint64(body[25:])}
	s.knowsLeader, s.unproven = body[16]&flagKnowsLeader != 0, body[16]&flagUnproven != 0
	copy(s.incarnation[:], body)
	for rest := body[head:]; len(rest) > 0; rest = rest[40:] {
		s.samples = append(s.samples, stateSample{binary.BigEndian.Uint64(rest), [32]byte(rest[8:40])})
	}
	return s, nil
}
