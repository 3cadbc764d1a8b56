package reason

import (
	"cmp"
	"errors"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
)

// New returns an error with the given reason and the reason's Connect code. The message says what failed, and on which object.
// It must not contain secrets.
func New(r warderv1.Reason, message string) *connect.Error {
	return With(&warderv1.ErrorInfo{Reason: r}, message)
}

// With is like [New], but attaches all details in info. If info has no hint, the error gets the reason's advice. A reason
// that is not in the table becomes INTERNAL.
func With(info *warderv1.ErrorInfo, message string) *connect.Error {
	row := Lookup(info.GetReason())
	full := proto.CloneOf(info)
	full.Reason = row.Reason
	full.Hint = cmp.Or(full.Hint, row.Advice)
	err := connect.NewError(row.Code, message)
	if detail, detailErr := connectproto.NewErrorDetail(full); detailErr == nil {
		err = err.WithDetail(detail)
	}
	return err
}

// Info returns the details of an error that New or With created, on this machine or on a server. It returns false if err is
// another error.
func Info(err error) (*warderv1.ErrorInfo, bool) {
	remote, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return nil, false
	}
	for _, detail := range remote.Details() {
		value, valueErr := connectproto.UnmarshalErrorDetail(detail)
		if info, ok := value.(*warderv1.ErrorInfo); ok && valueErr == nil {
			return info, true
		}
	}
	return nil, false
}

// Of returns the reason of an error, or REASON_UNSPECIFIED if it has none.
func Of(err error) warderv1.Reason {
	info, _ := Info(err)
	return info.GetReason()
}
