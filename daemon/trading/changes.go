package trading

import (
	"context"
	"errors"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/limitchange"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
)

// This file has the judges of trading's rows.

var (
	cancelsOrders = access.Interrupts("cancels the open orders, also stop orders")
	placesOrder   = access.Loosens("places a small real order that no limit counts")
	beginsLogin   = access.Loosens("logs in at the exchange, which decides the account that bots trade in")
	endsLogin     = access.Interrupts("deletes the tokens, without which bots can neither trade nor cancel")
)

func credentialOf(change *access.Change) credential.Handle {
	return credential.Handle{Namespace: change.Target.Resource.Namespace, Name: change.Target.Resource.Name}
}

// addForLimit adds effects that are about the limit of one identity, or of all.
func addForLimit(change *access.Change, who identity.Principal, effects ...effect.Effect) {
	for _, e := range effects {
		e.Subject = "limit " + credentialOf(change).String()
		if who != (identity.Principal{}) {
			e.Subject += " for " + who.String()
		}
		change.Add(e)
	}
}

func needClosing(change *access.Change) {
	change.Needs = append(change.Needs, access.Permission{Action: tradingClose, Resource: change.Target.Resource})
}

// findLimit returns the limit of an identity, or the zero value.
func findLimit(all []risk.Limit, who identity.Principal) (_ risk.Limit, exists bool) {
	if at := slices.IndexFunc(all, func(l risk.Limit) bool { return l.Identity == who }); at >= 0 {
		return all[at], true
	}
	return risk.Limit{}, false
}

func (s riskService) judgeSetLimit(_ context.Context, tx *kv.Tx, change *access.Change) error {
	after := change.Target.Object.(risk.Limit)
	profile, _ := s.credentials.ProfileIn(tx, after.Credential) // the handler returns the error
	replacement, err := limitchange.In(tx, after, profile)
	if err != nil {
		return err
	}
	request := change.Message.(*warderv1.SetLimitRequest)
	after, _ = completeLimit(after, request, replacement.Before, replacement.Others, profile) // the handler returns the error
	replacement.After = new(after.WithPairs())
	change.Replaces(replacement.Before)
	if replacement.IsNew {
		if replacement.MayHavePositions, err = limitchange.HasActiveWorkload(tx, after.Credential.Namespace); err != nil {
			return err
		}
	}
	addForLimit(change, after.Identity, replacement.Effects()...)
	if replacement.SellsMore() {
		needClosing(change)
	}
	return nil
}

func judgeDeleteLimit(_ context.Context, tx *kv.Tx, change *access.Change) error {
	who := change.Target.Object.(identity.Principal)
	all, err := risk.LimitsIn(tx, credentialOf(change))
	stored, exists := findLimit(all, who)
	if err != nil || !exists {
		return err
	}
	change.Replaces(&stored)
	removed := effect.Loosens("removes all bounds of this limit, and forgets what was used of it")
	if _, err := credential.Read(tx, credentialOf(change)); !errors.Is(err, credential.ErrNotFound) { // otherwise nothing can trade
		removed = removed.ToAccept().Announce()
	}
	addForLimit(change, who, removed)
	return nil
}

// judgeAssignment judges coins and orders that a bot gets. Fewer coins loosen too, because they make room below its position limit.
func judgeAssignment(_ context.Context, tx *kv.Tx, change *access.Change) error {
	who, givesCoins := change.Target.Object.(identity.Principal), true
	switch request := change.Message.(type) {
	case *warderv1.AssignCoinsRequest:
		quantity, _ := risk.ParseAmount(request.GetQuantity()) // the handler returns the error
		givesCoins = !quantity.IsZero()
		change.Add(effect.Loosens("sets the coins that %s may sell in %s to %s", who, request.GetSymbol(),
			request.GetQuantity()).AsTyped().Announce())
		if orders := request.GetOrders(); len(orders) > 0 && !slices.Contains(orders, bot.NoOrders) {
			givesCoins = true
			change.Add(givesOrders(who, orders))
		}
	case *warderv1.AssignOrdersRequest:
		orders := append(rpc.ConvertAll(request.GetOrders(), (*warderv1.SeenOrder).GetId), request.GetSelect()...)
		change.Add(givesOrders(who, orders))
	}
	all, err := risk.LimitsIn(tx, credentialOf(change))
	if shared, _ := findLimit(all, identity.Principal{}); shared.CloseOnLoss && !shared.Dedicated && givesCoins {
		change.Add(effect.Interrupts("at the loss limit, Warder will sell these coins"))
		needClosing(change)
	}
	return err
}

func givesOrders(who identity.Principal, orders []string) effect.Effect {
	return effect.Loosens("gives %s open orders and their coins: %.200s", who, strings.Join(orders, ", ")).Announce()
}

func judgeHalt(_ context.Context, _ *kv.Tx, change *access.Change) error {
	if !change.Message.(*warderv1.HaltTradingRequest).GetReduceOnly() {
		change.Add(effect.Interrupts("refuses exits and stops too: %s", change.Target.Object.(risk.Scope)))
	}
	return nil
}

func judgeResume(_ context.Context, tx *kv.Tx, change *access.Change) error {
	halts, _ := risk.HaltsIn(tx) // the handler returns the error
	isHalted := false
	for _, h := range halts {
		if h.Scope.IsSame(change.Target.Object.(risk.Scope)) {
			isHalted = true
			change.Replaces(h.At, h.By, h.ReduceOnly) // not the reason, to which Warder adds what has happened since
		}
	}
	request := change.Message.(*warderv1.ResumeTradingRequest)
	onlyResets := request.GetResetPeak() && !isHalted
	if !request.GetExitsOnly() && !onlyResets {
		change.Add(effect.Loosens("ends the halt of %s", change.Target.Object.(risk.Scope)).AsTyped().Announce())
	}
	if request.GetResetPeak() {
		change.Add(effect.Loosens("forgets the drawdown so far").AsTyped().Announce())
	}
	if request.GetResetPeak() && change.Target.Resource.Type == policy.Credential { // the handler refuses other scopes
		change.Needs = append(change.Needs, access.Permission{Action: policy.LimitWrite, Resource: change.Target.Resource})
	}
	return nil
}

// judgeClose needs the action for each selected credential, because policies can say something else about one than about its namespace.
func (s closeService) judgeClose(ctx context.Context, _ *kv.Tx, change *access.Change) error {
	scope := change.Target.Object.(risk.Scope)
	change.IsDryRun = change.Message.(*warderv1.ClosePositionsRequest).GetDryRun()
	if !change.IsDryRun {
		change.Add(effect.Interrupts("cancels the bots' orders, and closes their positions at the market's price: %s", scope))
	}
	if !scope.Credential.IsZero() || rpc.IsGranted(ctx) { // a new key must not stop the sales; credentialsToClose checks each that it takes
		return nil
	}
	all, err := s.credentials.ListWithHosts(ctx)
	for _, c := range all {
		if c.Profile.SupportsTrading() && scope.Includes(c.Handle, c.Profile.Name, scope.Identity) {
			change.Needs = append(change.Needs, access.Permission{Action: tradingClose, Resource: c.Handle.Resource()})
		}
	}
	return err
}

// credentialJudges says what the changes of a credential mean for bots.
func (t *Trading) credentialJudges(n *feature.Node) map[string]access.Judge {
	otherAccount := effect.Loosens("replaces the API key, so bots may trade in another account").Announce()
	noExit := effect.Interrupts("bots can no longer exit or cancel with it")
	return map[string]access.Judge{
		warderv1connect.CredentialServicePutCredentialProcedure:    judgeNewCredential,
		warderv1connect.CredentialServiceRotateCredentialProcedure: t.ifItTrades(otherAccount),
		warderv1connect.CredentialServiceDeleteCredentialProcedure: access.Both(t.ifItTrades(noExit), stopsItsBots(n)),
	}
}

// stopsItsBots names the enabled bots that trade with a credential.
func stopsItsBots(n *feature.Node) access.Judge {
	return func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		directory, err := bot.ReadDirectory(tx, n.Policies.Current())
		if err != nil {
			return err
		}
		var names []string
		for _, b := range directory.List(n.Identities, credentialOf(change).Namespace) {
			if known, _ := n.Identities.Lookup(b.Principal); b.Handle() == credentialOf(change) && known.State == registry.Enabled {
				names = append(names, b.Principal.String())
			}
		}
		if len(names) > 0 {
			const text = "takes the key from bots, which can then neither exit nor cancel: %s (warder bot remove checks that nothing is open)"
			change.AddQuoting(policy.IdentityRead, effect.Interrupts(text, effect.NameSome(names)).StopPrograms())
		}
		return nil
	}
}

// judgeNewCredential treats a new key under an old limit like a rotation. A limit outlives its credential, and the counted loss does not.
func judgeNewCredential(_ context.Context, tx *kv.Tx, change *access.Change) error {
	if request, _ := change.Message.(*warderv1.PutCredentialRequest); request.GetProfile() == credential.Static { // no bot trades with it
		return nil
	}
	limits, err := risk.LimitsIn(tx, credentialOf(change))
	if _, missing := credential.Read(tx, credentialOf(change)); len(limits) > 0 && missing != nil {
		change.Add(effect.Loosens("lets the bots of an earlier credential with this name trade again, and count their positions and losses anew").Announce())
	}
	return err
}

func (t *Trading) ifItTrades(e effect.Effect) access.Judge {
	return func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		profile, err := t.credentials.ProfileIn(tx, credentialOf(change))
		if !errors.Is(err, credential.ErrNotFound) && (err != nil || !profile.IsService()) { // one that cannot be read must stay deletable
			change.Add(e)
		}
		return nil
	}
}
