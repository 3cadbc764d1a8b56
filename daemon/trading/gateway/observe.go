package gateway

import (
	"crypto/sha256"
	"net/netip"

	protocol "warder/api/gateway"
	"warder/daemon/core/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
)

// Observed is a bot's request that has ended.
type Observed struct {
	ID          string
	Remote      netip.AddrPort
	Sender      identity.Principal
	Certificate [sha256.Size]byte // its hash
	Credential  credential.Handle
	Call        *broker.Call // nil if the request could not be parsed or verified
	Outcome     protocol.Outcome
	Status      int   // of the broker's response
	Refusal     error // why Warder has refused the request, or nil
	Settlement  risk.Settlement
}

func (o *order) observe(result *Result) {
	if o.cfg.Observe != nil && o.sender != (identity.Principal{}) {
		o.cfg.Observe(Observed{
			ID: o.request.ID, Remote: o.request.Remote, Sender: o.sender, Certificate: o.certificate, Credential: o.credential, Call: o.call.Call,
			Outcome: result.Outcome, Status: result.Status, Refusal: result.Err, Settlement: o.settlement,
		})
	}
}
