package p11

import (
	"context"
	"maps"
	"slices"
)

// The calls (p11-kit, rpc-message.h).
const (
	callError, callInitialize, callFinalize, callGetInfo, callGetSlotList, callGetSlotInfo = 0, 1, 2, 3, 4, 5
	callGetTokenInfo, callGetMechanismList, callGetMechanismInfo                           = 6, 7, 8
	callOpenSession, callCloseSession, callCloseAllSessions, callGetSessionInfo            = 10, 11, 12, 13
	callLogin, callLogout, callGetAttributeValue                                           = 18, 19, 24
	callFindObjectsInit, callFindObjects, callFindObjectsFinal                             = 26, 27, 28
	callSignInit, callSign, callSignUpdate, callSignFinal                                  = 42, 43, 44, 45
)

// resultTypes has the types of each call's results. Other calls have none.
var resultTypes = map[uint32]string{
	callError: "u", callGetInfo: "vsusv", callGetSlotList: "au", callGetSlotInfo: "ssuvv", callGetTokenInfo: "ssssuuuuuuuuuuuvvs", callGetMechanismList: "au",
	callGetMechanismInfo: "uuu", callOpenSession: "u", callGetSessionInfo: "uuuu", callGetAttributeValue: "aAu", callFindObjects: "au", callSign: "ay",
	callSignFinal: "ay",
}

// The constants of PKCS #11 2.40, pkcs11t.h.
const (
	ckrOK, ckrFunctionFailed, ckrArgumentsBad, ckrAttributeTypeInvalid, ckrFunctionNotSupported  = 0, 0x6, 0x7, 0x12, 0x54
	ckrKeyHandleInvalid, ckrMechanismInvalid, ckrObjectHandleInvalid, ckrOperationNotInitialized = 0x60, 0x70, 0x82, 0x91
	ckrSessionCount, ckrSessionHandleInvalid, ckrBufferTooSmall                                  = 0xb1, 0xb3, 0x150

	ckfTokenPresent, ckfWriteProtected, ckfSerialSession, ckfTokenInitialized, ckfSign = 0x1, 0x2, 0x4, 0x400, 0x800
	cksROUserFunctions                                                                 = 1
)

const slot, maxSessions = 1, 256

// token is the state of one connection.
type token struct {
	key         Key
	objects     []object
	sessions    map[uint64]*session
	lastSession uint64
}

type session struct {
	found   []uint64
	signing *operation // nil unless a signature has begun
}

func newToken(key Key) *token {
	return &token{key: key, objects: key.objects(), sessions: map[uint64]*session{}}
}

// answer returns the body of the response to a request's body.
func (t *token) answer(ctx context.Context, body []byte) []byte {
	r, results := &request{String: body}, &response{}
	call := r.uint32()
	r.sized() // the types follow from the call
	code := t.perform(ctx, call, r, results)
	if r.broken {
		code = ckrArgumentsBad
	}
	if code != ckrOK {
		call, results = callError, &response{}
		results.ulongs(code)
	}
	var w response
	w.AddUint32(call)
	w.sized([]byte(resultTypes[call]))
	return append(w.BytesOrPanic(), results.BytesOrPanic()...) // only a value of 4 GiB would fail
}

func (t *token) perform(ctx context.Context, call uint32, r *request, w *response) (code uint64) {
	switch call {
	case callInitialize, callLogin, callLogout:
	case callFinalize, callCloseAllSessions:
		clear(t.sessions)
	case callGetInfo:
		w.AddBytes([]byte{2, 40})
		w.padded("Warder", 32)
		w.ulongs(0)
		w.padded("warder agent sign", 32)
		w.AddUint16(0)
	case callGetSlotList:
		r.byte()
		w.list(r.uint32(), slot)
	case callGetSlotInfo:
		w.padded("warder", 64)
		w.padded("Warder", 32)
		w.ulongs(ckfTokenPresent)
		w.AddUint32(0) // two versions
	case callGetTokenInfo:
		w.padded("warder", 32)
		w.padded("Warder", 32)
		w.padded("agent", 16)
		w.padded("1", 16)
		w.ulongs(ckfTokenInitialized|ckfWriteProtected, maxSessions, uint64(len(t.sessions)), 0, 0, 255, 0, 0, 0, 0, 0)
		w.AddUint32(0) // two versions
		w.padded("", 16)
	case callGetMechanismList:
		r.ulong()
		w.list(r.uint32(), slices.Sorted(maps.Keys(t.key.mechanisms()))...)
	case callGetMechanismInfo:
		r.ulong()
		if _, has := t.key.mechanisms()[r.ulong()]; !has {
			return ckrMechanismInvalid
		}
		w.ulongs(256, 4096, ckfSign)
	case callOpenSession:
		if len(t.sessions) == maxSessions {
			return ckrSessionCount
		}
		t.lastSession++
		t.sessions[t.lastSession] = &session{}
		w.ulongs(t.lastSession)
	case callCloseSession:
		delete(t.sessions, r.ulong())
	case callGetSessionInfo, callGetAttributeValue, callFindObjectsInit, callFindObjects, callFindObjectsFinal, callSignInit, callSign, callSignUpdate, callSignFinal:
		if s := t.sessions[r.ulong()]; s != nil {
			return t.performInSession(ctx, s, call, r, w)
		}
		return ckrSessionHandleInvalid
	default:
		return ckrFunctionNotSupported
	}
	return ckrOK
}

func (t *token) performInSession(ctx context.Context, s *session, call uint32, r *request, w *response) (code uint64) {
	switch call {
	case callGetSessionInfo:
		w.ulongs(slot, cksROUserFunctions, ckfSerialSession, 0)
	case callGetAttributeValue:
		index := r.ulong() - privateHandle
		if index >= uint64(len(t.objects)) {
			return ckrObjectHandleInvalid
		}
		t.objects[index].writeAttributes(r, w)
	case callFindObjectsInit:
		s.found = r.readTemplate(t.objects)
	case callFindObjects:
		count := min(r.uint32(), uint32(len(s.found)))
		w.list(count, s.found[:count]...)
		s.found = s.found[count:]
	case callSignInit:
		s.signing, code = t.key.beginSignature(r)
	case callSign, callSignUpdate, callSignFinal:
		return t.sign(ctx, s, call, r, w)
	}
	return code
}
