package gateway

import (
	"net/http"
	"slices"

	"warder/daemon/exchange/broker"
)

// Verdict is what a broker's answer says about a request. It is empty if the answer shows no failure, or if there is no answer.
type Verdict string

// The verdicts, as the audit log has them.
const (
	Rejected       Verdict = "rejected"
	PartlyRejected Verdict = "partly-rejected" // some orders of a batch have no ID
	Unknown        Verdict = "unclear"         // the exchange may have executed the request; audit records keep this spelling
)

// judge needs the settlement. It reads the body only if a request to trade has got no ID.
func (o *order) judge(response *Response) Verdict {
	settled := &o.settlement
	switch {
	case settled.Rejected:
		return Rejected
	case response.Status >= http.StatusInternalServerError || response.Status == http.StatusRequestTimeout:
		return Unknown
	case response.Status >= http.StatusBadRequest:
		return Rejected
	case slices.Contains(settled.BatchIDs, ""):
		return PartlyRejected
	case o.signed.Class != broker.ClassTrade || settled.OrderID != "" || o.request.Message != nil || o.call.Succeeded(response.Status, response.Body):
		return ""
	case len(o.call.Orders()) == 1 && o.profile.Account.Rejected.Source != "": // the profile knows the errors that are certain
		return Unknown
	}
	return Rejected
}
