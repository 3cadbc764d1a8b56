package broker

import (
	"net/http"

	"warder/daemon/core/problem"
)

// Class says what an endpoint does to an account.
type Class string

// The classes of endpoints.
const (
	ClassRead          Class = "read"     // changes nothing
	ClassTrade         Class = "trade"    // places or changes an order
	ClassCancel        Class = "cancel"   // cancels orders
	ClassTransfer      Class = "transfer" // moves money within the account or to its sub-accounts
	ClassWithdraw      Class = "withdraw" // moves money out of the account
	ClassKeyManagement Class = "keymgmt"  // creates, changes or returns API keys and their rights
	ClassToken         Class = "token"    // returns a token that authenticates later requests without a signature
)

// valid reports whether c is one of the classes.
func (c Class) valid() bool {
	switch c {
	case ClassRead, ClassTrade, ClassCancel, ClassTransfer, ClassWithdraw, ClassKeyManagement, ClassToken:
		return true
	}
	return false
}

// movesMoney reports whether a request of the class can cost money. For these classes, the profile must list every parameter
// that a request may have.
func (c Class) movesMoney() bool { return c == ClassTrade || c == ClassTransfer || c == ClassWithdraw }

// Limits of a request. They are checked before the request is parsed.
const (
	MaxURL         = 8 << 10   // bytes
	MaxBody        = 256 << 10 // bytes; a profile can allow more
	LargestBody    = 8 << 20   // bytes that a profile can allow
	MaxHeaders     = 64
	MaxHeaderBytes = 8 << 10 // bytes in the value of one header
)

// Request is an HTTP request to a broker, or a WebSocket message. For a message, Method is "WS", URL is the URL of the
// connection, and Body is the message.
type Request struct {
	Method string
	URL    string
	Header http.Header
	Body   []byte
	// Base is the local agent's base URL, if the caller wrote it in place of https://. Some clients sign the agent's URL instead of the broker's.
	Base string
}

// Errors of this package. Their messages contain names of fields and parameters, but never values.
var (
	ErrUnknownProfile = problem.Public(problem.InvalidArgument, "unknown exchange profile")
	ErrProfile        = problem.Internal("invalid exchange profile")
	ErrHost           = problem.Public(problem.EndpointUnknown, "the host does not belong to the exchange")
	ErrUnclassified   = problem.Public(problem.EndpointUnknown, "the exchange's profile does not list this endpoint")
	ErrNoScheme       = problem.Public(problem.EndpointUnknown, "the exchange's profile has no signing scheme for this request and credential")
	ErrClock          = problem.Public(problem.InvalidArgument, "invalid timestamp or validity period")
)

// ErrLease means that a request does not have the signature or the values of its lease.
var ErrLease = problem.Public(problem.LeaseInvalid, "the request is not signed with the lease")

// ErrMalformed means that a request or a message is invalid. Its messages contain names of parameters, but never values.
var ErrMalformed = problem.Public(problem.InvalidArgument, "invalid request")

// ErrField means that a field of a credential is missing or invalid. Its messages contain the field's name, but never its value.
var ErrField = problem.Public(problem.InvalidArgument, "invalid credential field")
