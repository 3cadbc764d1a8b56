package pkcs11

import (
	"errors"
	"fmt"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

// errorClass says how to react to a return code.
type errorClass int

const (
	classUnclear   errorClass = iota // the cause is unknown: run the health check
	classDevice                      // the device or the library failed: run the health check, and retry if it succeeds
	classSession                     // sessions, login or handles are invalid: replace them and retry
	classBusy                        // the session is busy: retry with another one
	classPIN                         // the PIN was refused: never send it again
	classLocked                      // the PIN is locked: never send it again
	classInput                       // the input is invalid
	classMechanism                   // the token does not support the operation
	classFull                        // the token is full
)

// ckrTokenResourceExceeded is CKR_TOKEN_RESOURCE_EXCEEDED of PKCS #11 3.0. The binding has no constant for it.
const ckrTokenResourceExceeded = 0x201

// classify maps the return codes of PKCS #11 3.0, section 5.1, to classes. All other codes get classUnclear.
func classify(err error) errorClass {
	switch code, _ := errors.AsType[p11.Error](err); code {
	case p11.CKR_SESSION_HANDLE_INVALID, p11.CKR_SESSION_CLOSED, p11.CKR_USER_NOT_LOGGED_IN, p11.CKR_OBJECT_HANDLE_INVALID,
		p11.CKR_KEY_HANDLE_INVALID, p11.CKR_WRAPPING_KEY_HANDLE_INVALID, p11.CKR_UNWRAPPING_KEY_HANDLE_INVALID:
		return classSession
	case p11.CKR_DEVICE_ERROR, p11.CKR_DEVICE_REMOVED, p11.CKR_TOKEN_NOT_PRESENT, p11.CKR_TOKEN_NOT_RECOGNIZED,
		p11.CKR_CRYPTOKI_NOT_INITIALIZED:
		return classDevice
	case p11.CKR_OPERATION_ACTIVE, p11.CKR_OPERATION_NOT_INITIALIZED:
		return classBusy
	case p11.CKR_PIN_INCORRECT, p11.CKR_PIN_INVALID, p11.CKR_PIN_LEN_RANGE, p11.CKR_PIN_EXPIRED:
		return classPIN
	case p11.CKR_PIN_LOCKED:
		return classLocked
	case p11.CKR_ENCRYPTED_DATA_INVALID, p11.CKR_ENCRYPTED_DATA_LEN_RANGE, p11.CKR_DATA_INVALID, p11.CKR_DATA_LEN_RANGE,
		p11.CKR_WRAPPED_KEY_INVALID, p11.CKR_WRAPPED_KEY_LEN_RANGE:
		return classInput
	case p11.CKR_MECHANISM_INVALID, p11.CKR_MECHANISM_PARAM_INVALID, p11.CKR_FUNCTION_NOT_SUPPORTED,
		p11.CKR_TEMPLATE_INCOMPLETE, p11.CKR_TEMPLATE_INCONSISTENT, p11.CKR_ATTRIBUTE_TYPE_INVALID,
		p11.CKR_ATTRIBUTE_VALUE_INVALID, p11.CKR_ATTRIBUTE_READ_ONLY, p11.CKR_KEY_TYPE_INCONSISTENT,
		p11.CKR_KEY_FUNCTION_NOT_PERMITTED, p11.CKR_KEY_SIZE_RANGE, p11.CKR_KEY_UNEXTRACTABLE, p11.CKR_KEY_NOT_WRAPPABLE,
		p11.CKR_WRAPPING_KEY_TYPE_INCONSISTENT, p11.CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT,
		p11.CKR_DOMAIN_PARAMS_INVALID, p11.CKR_CURVE_NOT_SUPPORTED, p11.CKR_TOKEN_WRITE_PROTECTED:
		return classMechanism
	case p11.CKR_DEVICE_MEMORY, ckrTokenResourceExceeded:
		return classFull
	}
	return classUnclear
}

// isUnreadable reports whether an object lacks an attribute, or the token does not show it.
func isUnreadable(err error) bool {
	code, _ := errors.AsType[p11.Error](err)
	return code == p11.CKR_ATTRIBUTE_TYPE_INVALID || code == p11.CKR_ATTRIBUTE_SENSITIVE || code == p11.CKR_FUNCTION_REJECTED
}

// codeName returns the name of the return code for messages, such as "CKR_PIN_INCORRECT".
func codeName(err error) string {
	if errors.Is(err, p11.Error(ckrTokenResourceExceeded)) {
		return "0x201: CKR_TOKEN_RESOURCE_EXCEEDED"
	}
	if c, ok := errors.AsType[p11.Error](err); ok {
		return c.Error()[len("pkcs11: "):]
	}
	return "no return code"
}

// tokenError is an error that is ready for the caller. kind is one of the errors of package hsm. text names the token and says
// what to do.
type tokenError struct {
	kind error
	text string
}

func (v *tokenError) Error() string { return v.text }
func (v *tokenError) Unwrap() error { return v.kind }

// errorf returns a tokenError for this engine's token.
func (e *engine) errorf(kind error, format string, args ...any) error {
	return &tokenError{kind: kind, text: e.config.tokenName() + ": " + fmt.Sprintf(format, args...)}
}

// loginError converts the PKCS#11 error of a failed login to an error of package hsm, with advice for the operator.
func (e *engine) loginError(err error) error {
	switch classify(err) {
	case classPIN:
		if errors.Is(err, p11.Error(p11.CKR_PIN_EXPIRED)) { // the PIN is right, but the token demands C_SetPIN
			return e.errorf(hsm.ErrPINRefused, "the PIN has expired (%s): change it with the vendor's tool, put the new one where the node "+
				"reads it, then run `warder operator unseal` there, or repeat init or join", codeName(err))
		}
		return e.errorf(hsm.ErrPINRefused, "the PIN was refused (%s) and will not be tried again: correct the PIN where the node reads it, then run `warder operator unseal` there, or repeat init or join", codeName(err))
	case classLocked:
		if e.tpm != nil {
			return e.errorf(hsm.ErrLockedOut, "the TPM refuses all logins for a while (%s), because it counts wrong PINs and power cuts as "+
				"attacks: wait until the lockout ends, or end it with `tpm2_dictionarylockout --clear-lockout`; a node tries again every minute",
				codeName(err))
		}
		return e.errorf(hsm.ErrPINLocked, "the PIN is locked (%s): let the token's security officer reset it, then run `warder operator unseal`, or repeat init or join", codeName(err))
	}
	return e.errorf(hsm.ErrUnavailable, "login failed (%s): %s", codeName(err), e.advice(err))
}

// advice says what the operator can do about a failed call.
func (e *engine) advice(err error) string {
	switch {
	case classify(err) != classFull:
		return "check that the HSM is connected and its service runs"
	case e.isYubiHSM(): // it has one code for both
		return "its audit log or its storage is full: read and acknowledge the log with `audit get` and `audit set` in yubihsm-shell, or destroy keys that are no longer used"
	}
	return "destroy keys that are no longer used, or use a larger token"
}

// permanentError converts err to a tokenError if a retry cannot fix it. Otherwise it returns nil.
func (e *engine) permanentError(what string, err error) error {
	switch classify(err) {
	case classInput:
		return e.errorf(hsm.ErrBadInput, "%s: the token refused the input (%s)", what, codeName(err))
	case classMechanism:
		return e.errorf(hsm.ErrMechanism, "%s: the module does not support this (%s): check its firmware and policy, or use another module", what, codeName(err))
	case classFull:
		return e.errorf(hsm.ErrTokenFull, "%s: the token is full (%s): %s", what, codeName(err), e.advice(err))
	case classPIN, classLocked:
		return e.loginError(err)
	}
	return nil
}
