package apply

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/shopspring/decimal"
	"google.golang.org/protobuf/reflect/protoreflect"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
)

// findRisks notes the effects of a change that a wrong or old folder must not have unnoticed. See also [cluster.findStoppedBots].
func (c *cluster) findRisks(ctx context.Context, p *plan, ch *change) error {
	note := func(applies bool, format string, args ...any) {
		if applies {
			ch.Risks = append(ch.Risks, fmt.Sprintf(format, args...))
		}
	}
	r := ch.ref
	note(ch.isPruned && !p.files.hasKind(r.namespace, r.kind), "the folder has no %s of %s at all", r.kind.folder(), r.namespace)
	switch r.kind {
	case issuer:
		note(ch.Action == replace, "ends the issuer's sessions")
	case profile:
		was, is := settingsOf[*warderv1.DeviceProfile](ch.stored), settingsOf[*warderv1.DeviceProfile](ch.file)
		note(ch.Action == update && was.GetCa() != is.GetCa(), "moves the devices from the CA %s to %s, which their servers must trust", was.GetCa(), is.GetCa())
		note(ch.Action == update && is.GetRenewAfterExpiry().AsDuration() < was.GetRenewAfterExpiry().AsDuration(), "shortens renew_after_expiry, also for devices that are away now")
	case limit:
		was, is := settingsOf[*warderv1.TradingLimit](ch.stored), settingsOf[*warderv1.TradingLimit](ch.file)
		if is == nil {
			exists, err := c.hasCredential(ctx, r)
			note(exists, "removes all bounds of this limit, and forgets what was used of it")
			return err
		}
		removed := slices.DeleteFunc(boundsOf(was), func(bound string) bool { return slices.Contains(boundsOf(is), bound) })
		note(len(removed) > 0, "removes %s", strings.Join(removed, ", "))
		note(was != nil && is.GetObserve() && !was.GetObserve(), "the limit is no longer enforced")
		note(was != nil && is.GetDedicatedAccount() && !was.GetDedicatedAccount(), "the bots may sell all coins of the account")
		tightened := tightenedForExits(was, is)
		if was == nil && len(tightened) > 0 {
			if inUse, err := c.hasWorkingWorkload(ctx, r.namespace); err != nil || !inUse {
				return err
			}
		}
		note(len(tightened) > 0, "can refuse the exits and stops of open positions, because it tightens %s", strings.Join(tightened, ", "))
	}
	return nil
}

// hasWorkingWorkload reports whether a workload of a namespace could be trading.
func (c *cluster) hasWorkingWorkload(ctx context.Context, namespace string) (bool, error) {
	all := objects{}
	if err := c.list(ctx, all, namespace, workload); err != nil {
		return true, ignoreDenied(err)
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(all)), func(o *object) bool { return o.hasCertificate && !o.isDisabled() }), nil
}

// boundsOf names the settings of a limit that bound a bot or protect its exits.
func boundsOf(l *warderv1.TradingLimit) (bounds []string) {
	add := func(m protoreflect.Message, suffix string) {
		for _, key := range keysOf(m) {
			if name := string(key.Name()); m.Has(key) && !slices.Contains([]string{"rates", "symbol_limits", "symbol", "currency", "observe"}, name) {
				bounds = append(bounds, name+suffix)
			}
		}
	}
	add(l.ProtoReflect(), "")
	for _, rate := range l.GetRates() {
		bounds = append(bounds, output.Enum(rate.GetKind()))
	}
	for _, s := range l.GetSymbolLimits() {
		add(s.ProtoReflect(), " of "+s.GetSymbol())
	}
	return bounds
}

// tightenedForExits names the settings that also apply to exits, and that are stricter than before.
func tightenedForExits(was, is *warderv1.TradingLimit) (keys []string) {
	if is.GetObserve() {
		return nil
	}
	if was.GetObserve() {
		was = nil
	}
	narrows := func(was, is []string) bool {
		return len(is) > 0 && (len(was) == 0 || slices.ContainsFunc(was, func(item string) bool { return !slices.Contains(is, item) }))
	}
	moves := func(was, is string, direction int) bool {
		from, _ := decimal.NewFromString(was) // normalize has checked the amounts
		to, _ := decimal.NewFromString(is)
		return is != "" && (was == "" || to.Cmp(from) == direction)
	}
	stricter := map[string]bool{
		"symbols": narrows(was.GetSymbols(), is.GetSymbols()), "markets": narrows(was.GetMarkets(), is.GetMarkets()),
		"no_market_orders": is.GetNoMarketOrders() && !was.GetNoMarketOrders(), "no_fee_excess": is.GetNoFeeExcess() && !was.GetNoFeeExcess(),
		"max_price_deviation": moves(was.GetMaxPriceDeviation(), is.GetMaxPriceDeviation(), -1),
	}
	for _, now := range is.GetSymbolLimits() {
		var before *warderv1.SymbolLimit
		if at := slices.IndexFunc(was.GetSymbolLimits(), func(s *warderv1.SymbolLimit) bool { return s.GetSymbol() == now.GetSymbol() }); at >= 0 {
			before = was.GetSymbolLimits()[at]
		}
		stricter["the prices of "+now.GetSymbol()] = moves(before.GetMinPrice(), now.GetMinPrice(), 1) || moves(before.GetMaxPrice(), now.GetMaxPrice(), -1)
	}
	maps.DeleteFunc(stricter, func(_ string, isStricter bool) bool { return !isStricter })
	return slices.Sorted(maps.Keys(stricter))
}
