package trading

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/hours"
	"warder/internal/limitfield"
)

// This file converts limits between the API and package risk.

func rateKind(rate *limitfield.Field) warderv1.TradingRateKind {
	return warderv1.TradingRateKind(warderv1.TradingRateKind_value["TRADING_RATE_KIND_"+strings.ToUpper(rate.Key())])
}

// toLimit converts everything but the bounds of single symbols, which depend on the stored limit.
func toLimit(resource policy.Resource, message *warderv1.TradingLimit) (l risk.Limit, err error) {
	l = risk.Limit{
		Credential: credential.Handle{Namespace: resource.Namespace, Name: resource.Name},
		BySymbol:   map[string]risk.SymbolLimit{}, Rates: map[risk.Rate]money.Amount{},
	}
	if l.Identity, err = rpc.ToOptionalPrincipal(message.GetIdentity()); err != nil {
		return risk.Limit{}, err
	}
	for _, f := range limitfield.All {
		if err := toField(l.Field(f), f.In(message)); err != nil {
			return risk.Limit{}, fmt.Errorf("%s: %w", f.Key(), err)
		}
	}
	for _, one := range message.GetRates() {
		at := slices.IndexFunc(limitfield.All, func(f *limitfield.Field) bool { return f.Kind == limitfield.Rate && rateKind(f) == one.GetKind() })
		if at < 0 {
			return risk.Limit{}, fmt.Errorf("%w: rates has the unknown kind %s", rpc.ErrField, one.GetKind())
		}
		rate := risk.Rate(limitfield.All[at].Flag)
		if _, isRepeated := l.Rates[rate]; isRepeated {
			return risk.Limit{}, fmt.Errorf("%w: rates has the kind %s twice", rpc.ErrField, rate)
		}
		if l.Rates[rate], err = risk.ParseAmount(one.GetLimit()); err != nil {
			return risk.Limit{}, fmt.Errorf("%s: %w", rate, err)
		}
	}
	return l, nil
}

// toField sets a field of a risk.Limit from that of a message. Both are pointers, or both are nil.
func toField(stored, wire any) (err error) {
	switch to := stored.(type) {
	case nil:
	case *money.Amount:
		*to, err = risk.ParseAmount(*wire.(*string))
	case *hours.Hours:
		if *to, err = hours.Parse(*wire.(*string)); err != nil {
			err = fmt.Errorf("%w: trading hours: %s", risk.ErrInvalid, err.Error())
		}
	case *time.Duration:
		*to = (*wire.(**durationpb.Duration)).AsDuration()
	case *[]trade.MarketKind:
		for _, kind := range *wire.(*[]string) {
			*to = append(*to, trade.MarketKind(kind))
		}
	default:
		reflect.ValueOf(to).Elem().Set(reflect.ValueOf(wire).Elem())
	}
	return err
}

// fromField is the reverse of toField.
func fromField(stored, wire any) {
	switch from := stored.(type) {
	case nil:
	case *money.Amount:
		*wire.(*string) = fromAmount(*from)
	case *hours.Hours:
		*wire.(*string) = from.String()
	case *time.Duration:
		if *from != 0 {
			*wire.(**durationpb.Duration) = durationpb.New(*from)
		}
	case *[]trade.MarketKind:
		*wire.(*[]string) = rpc.ConvertAll(*from, func(kind trade.MarketKind) string { return string(kind) })
	default:
		reflect.ValueOf(wire).Elem().Set(reflect.ValueOf(from).Elem())
	}
}

// mergeBounds replaces the numbers that a message states.
func mergeBounds(own *risk.SymbolLimit, message *warderv1.SymbolLimit) error {
	for _, f := range limitfield.All {
		for _, part := range f.PerSymbol {
			if *part.In(message).(*string) == "" {
				continue
			}
			if err := toField(part.In(own), part.In(message)); err != nil {
				return fmt.Errorf("symbol_limits: %w", err)
			}
		}
	}
	return nil
}

// fromAmount formats an amount for the API. Zero means unset and becomes "".
func fromAmount(a money.Amount) string {
	if a.IsZero() {
		return ""
	}
	return a.String()
}

func fromLimit(l risk.Limit) *warderv1.TradingLimit {
	message := &warderv1.TradingLimit{
		Namespace: l.Credential.Namespace.String(), Name: l.Credential.Name.String(), Identity: rpc.FromOptionalPrincipal(l.Identity),
		Revision: l.Revision, OrdersSent: l.Sent.Orders, CancelsSent: l.Sent.Cancels,
	}
	for _, f := range limitfield.All {
		fromField(l.Field(f), f.In(message))
		if limit := l.Rates[risk.Rate(f.Flag)]; !limit.IsZero() {
			rate := &warderv1.TradingRate{Kind: rateKind(f), Limit: limit.String()}
			if used, isKnown := l.Used[risk.Rate(f.Flag)]; isKnown {
				rate.Used = used.String()
			}
			message.Rates = append(message.Rates, rate)
		}
	}
	for _, name := range l.Symbols {
		if own, isLimited := l.BySymbol[name]; isLimited {
			message.SymbolLimits = append(message.SymbolLimits, fromSymbolLimit(name, own))
		}
	}
	return message
}

func fromSymbolLimit(name string, own risk.SymbolLimit) *warderv1.SymbolLimit {
	message := &warderv1.SymbolLimit{Symbol: name}
	for _, f := range limitfield.All {
		for _, part := range f.PerSymbol {
			fromField(part.In(&own), part.In(message))
		}
	}
	return message
}
