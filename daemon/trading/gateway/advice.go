package gateway

import (
	"warder/daemon/core/access"
	"warder/daemon/core/policy"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
)

// PermittedClasses returns the classes of requests that a policy could permit a caller with a credential.
func (p *Path) PermittedClasses(caller access.Caller, of credential.Handle, profile *broker.Profile) (classes []string) {
	policies, asked := p.cfg.Access.Policies.Current(), caller.PolicyRequest(policy.CredentialUse, resourceOf(of), nil)
	for _, class := range []broker.Class{
		broker.ClassRead, broker.ClassTrade, broker.ClassCancel, broker.ClassTransfer, broker.ClassWithdraw, broker.ClassKeyManagement, broker.ClassToken,
	} {
		if policies.CouldPermitClass(asked, profile.Name, string(class)) {
			classes = append(classes, string(class))
		}
	}
	return classes
}
