package broker

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/wire"
)

// Attributes say how to read an order from a request. [trade.OrderFacts] explains the values.
type Attributes struct {
	// Derived computes parameters that a request states in another way, so that the other expressions can stay the same.
	Derived map[string]*expr.Expression `yaml:"derived"`

	Symbol   expr.Expression `yaml:"symbol"`
	Side     expr.Expression `yaml:"side"`
	Qty      expr.Expression `yaml:"qty"`
	Price    expr.Expression `yaml:"price"`
	QuoteQty expr.Expression `yaml:"quote_qty"`
	// QtyInQuote is the condition under which Qty is an amount of money.
	QtyInQuote expr.Expression `yaml:"qty_in_quote"`
	// QtyInCoins is the condition under which Qty counts coins or shares, and Price is the price of one of them. Only then is price
	// times quantity the value of the order: one contract can stand for any number of coins.
	QtyInCoins expr.Expression `yaml:"qty_in_coins"`

	// Market is the name of the symbol's market in the profile's Markets. Kind overrides the kind of that market.
	Market          expr.Expression `yaml:"market"`
	Kind            expr.Expression `yaml:"kind"`
	AtMarket        expr.Expression `yaml:"at_market"`
	Trigger         expr.Expression `yaml:"trigger"`
	TriggerWhen     expr.Expression `yaml:"trigger_when"`
	PriceIsSlippage expr.Expression `yaml:"price_is_slippage"`
	// NoValue is the condition under which nothing bounds the order's cost, as for a trailing stop without a limit price.
	NoValue expr.Expression `yaml:"no_value"`

	// ReduceOnly is the condition under which the broker guarantees that the order cannot open or enlarge a position.
	ReduceOnly         expr.Expression `yaml:"reduce_only"`
	Hedged             expr.Expression `yaml:"hedged"`
	ByID               expr.Expression `yaml:"by_id"`
	ReducesInMode      expr.Expression `yaml:"reduces_in_mode"`
	ExitsInMode        expr.Expression `yaml:"exits_in_mode"`
	SideInMode         expr.Expression `yaml:"side_in_mode"`
	Borrows            expr.Expression `yaml:"borrows"`
	Leverage           expr.Expression `yaml:"leverage"`
	LongLeverage       expr.Expression `yaml:"long_leverage"`
	ShortLeverage      expr.Expression `yaml:"short_leverage"`
	MarginMode         expr.Expression `yaml:"margin_mode"`
	RemovesMargin      expr.Expression `yaml:"removes_margin"`
	ChangesAccountMode expr.Expression `yaml:"changes_account_mode"`
	Amends             expr.Expression `yaml:"amends"`
	AmendedID          expr.Expression `yaml:"amended_id"`
	GetsNewID          expr.Expression `yaml:"gets_new_id"`
	Replaces           expr.Expression `yaml:"replaces"`
	ClientID           expr.Expression `yaml:"client_id"`
	ListedIn           expr.Expression `yaml:"listed_in"`

	// ExitFlag is a parameter with its value in JSON, such as reduceOnly=true. See [LeasedCall.WithExitFlag].
	ExitFlag string `yaml:"exit_flag"`
	// PriceBound has the parameters that turn a market order into an immediate order with a limit price. See [LeasedCall.WithPriceBound].
	PriceBound string `yaml:"price_bound"`
	// SlippagePercent, SlippageTicks and MaxCost are the parts of a market purchase's [trade.OwnBound].
	SlippagePercent expr.Expression `yaml:"slippage_percent"`
	SlippageTicks   expr.Expression `yaml:"slippage_ticks"`
	MaxCost         expr.Expression `yaml:"max_cost"`
	// InCoins has the parameters that turn a sale for an amount of money into one of a quantity. See [LeasedCall.InCoins].
	InCoins string `yaml:"in_coins"`
	// NewClientID has the parameter that gives an order a client ID. See [LeasedCall.WithClientIDs].
	NewClientID string `yaml:"new_client_id"`
	// Restate has the parameters for the quantity and the price in an amendment. See [LeasedCall.Restated].
	Restate string `yaml:"restate"`
	// IDInstead names the parameters for the client ID and for the broker's ID of the order that the request changes, such as
	// orderLinkId=orderId. See [LeasedCall.WithOrderIDs].
	IDInstead string `yaml:"id_instead"`

	Cancelled *cancelledSpec `yaml:"cancelled"`

	// Account is "demo" for an order that risks no real money. It is only for brokers of binary options.
	// Currency is that of the stake, or the one that a spot order chooses to pay with.
	Account  expr.Expression `yaml:"account"`
	Currency expr.Expression `yaml:"currency"`

	Refuse []contradiction `yaml:"refuse"`
	Parts  []orderPart     `yaml:"parts"`
	Groups []orderGroup    `yaml:"groups"`

	symbolIsInPath bool // set when the profile is loaded
}

// contradiction describes parameters that cannot be combined. Warder refuses them, because it cannot know which of them the broker ignores.
type contradiction struct {
	If      expr.Expression `yaml:"if"`
	Because string          `yaml:"because"`
}

// orderPart is a further priced part of an order.
type orderPart struct {
	Role       partRole        `yaml:"role"`
	If         expr.Expression `yaml:"if"`         // optional; reads the order
	Attributes AttributeSource `yaml:"attributes"` // relative to the order
}

type partRole string

const (
	roleAttached    partRole = "attached"    // a stop or take-profit that closes the order
	roleAlternative partRole = "alternative" // is filled instead of the order
	roleAdditional  partRole = "additional"  // a further order
)

// maxPartDepth is how deep parts can be nested: an order can have an additional order, whose alternative has an attached stop.
const maxPartDepth = 3

// compile compiles the expressions. They cannot read the credential.
func (x *Attributes) compile(p *Profile) error {
	if x == nil {
		return errors.New("the entry is empty")
	}
	sc := expr.NewRequestScope(p.IsOwn)
	if sc.Visit = p.noteFactNames; len(p.SymbolIDs) > 0 {
		sc.AllowSymbolOf()
	}
	// Without the other values, limits refuse an order or assume the worst.
	expr.MarkGuards(&x.Price, &x.QuoteQty, &x.QtyInQuote, &x.Kind, &x.AtMarket, &x.Trigger, &x.NoValue, &x.ExitsInMode, &x.Borrows, &x.Leverage, &x.MarginMode,
		&x.RemovesMargin, &x.ChangesAccountMode, &x.Amends, &x.GetsNewID, &x.Currency, &x.Hedged)
	errs := []error{
		checkExitFlag(x.ExitFlag), checkIDInstead(x.IDInstead), x.Cancelled.compile(p, sc),
		checkPriceBound(x.PriceBound), checkEdit("in_coins", x.InCoins, qtyPlaceholder),
		checkEdit("restate", x.Restate, pricePlaceholder),
		checkEdit("new_client_id", x.NewClientID, clientIDPlaceholder),
		sc.CompileAll(expr.Text, &x.Symbol, &x.Side, &x.Qty, &x.Price, &x.QuoteQty, &x.Market, &x.Kind, &x.Trigger, &x.TriggerWhen, &x.ReducesInMode, &x.Leverage,
			&x.LongLeverage, &x.ShortLeverage, &x.MarginMode, &x.SideInMode, &x.ExitsInMode, &x.Replaces, &x.AmendedID,
			&x.ClientID, &x.ListedIn, &x.Account, &x.Currency),
		sc.CompileAll(expr.Text, &x.SlippagePercent, &x.SlippageTicks, &x.MaxCost),
		sc.CompileAll(expr.Bool, &x.QtyInQuote, &x.QtyInCoins, &x.AtMarket, &x.NoValue, &x.ReduceOnly, &x.ByID, &x.Borrows, &x.RemovesMargin, &x.ChangesAccountMode, &x.Amends,
			&x.GetsNewID, &x.PriceIsSlippage, &x.Hedged),
	}
	p.takesStakes = p.takesStakes || x.Account.Source != ""
	for name, value := range x.Derived {
		if value == nil {
			return fmt.Errorf("derived: %s has no expression", name)
		}
		expr.MarkGuards(value)
		errs = append(errs, sc.Compile(value, expr.Text))
	}
	x.symbolIsInPath = x.Symbol.Tree.Mentions(map[string]bool{"path": true})
	for i := range x.Refuse {
		rule := &x.Refuse[i]
		if rule.If.Source == "" || rule.Because == "" {
			return errors.New("each entry of refuse needs if and because")
		}
		expr.MarkGuards(&rule.If)
		errs = append(errs, sc.Compile(&rule.If, expr.Bool))
	}
	for i := range x.Parts {
		part := &x.Parts[i]
		if part.Role != roleAttached && part.Role != roleAlternative && part.Role != roleAdditional || part.Attributes.Name == "" {
			return errors.New("each entry of parts needs attributes, and the role attached, alternative or additional")
		}
		expr.MarkGuards(&part.If)
		errs = append(errs, sc.CompileAll(expr.Bool, &part.If), part.Attributes.resolve(p))
	}
	for i := range x.Groups {
		errs = append(errs, x.Groups[i].compile(p, sc))
	}
	if x.hasPartsDeeperThan(p, maxPartDepth) {
		errs = append(errs, fmt.Errorf("parts contain themselves, or are nested deeper than %d", maxPartDepth))
	}
	return errors.Join(errs...)
}

func (x *Attributes) hasPartsDeeperThan(p *Profile, depth int) bool {
	isTooDeep := func(source AttributeSource) bool {
		inner := p.Attributes[source.Name]
		return depth == 0 || inner != nil && inner.hasPartsDeeperThan(p, depth-1)
	}
	return slices.ContainsFunc(x.Parts, func(part orderPart) bool { return isTooDeep(part.Attributes) }) ||
		slices.ContainsFunc(x.Groups, func(group orderGroup) bool { return isTooDeep(group.Attributes) })
}

// AttributeSource says which objects of a request are orders, and how to read them. In a profile, "spot" reads the whole request with
// the expressions of that name, "params{spot}" the object in the parameter params, and "request[spot]" each object of the list in the
// parameter request. In "args/0/request[spot]", 0 is the only object of the list args. * is each object of a list.
type AttributeSource struct {
	Name        string   `yaml:"-"`
	Path        []string `yaml:"-"`
	isList      bool
	Expressions *Attributes `yaml:"-"` // nil if the endpoint has no orders
}

// UnmarshalText parses the attributes of an endpoint in a profile.
func (l *AttributeSource) UnmarshalText(text []byte) error {
	l.Name = string(text)
	if at := strings.IndexAny(l.Name, "[{"); at >= 0 {
		if at > 0 {
			l.Path = strings.Split(l.Name[:at], "/")
		}
		l.isList = l.Name[at] == '['
		l.Name = strings.Trim(l.Name[at:], "[]{}")
	}
	return nil
}

// resolve looks up the expressions that the source names.
func (l *AttributeSource) resolve(p *Profile) error {
	if l.Expressions = p.Attributes[l.Name]; l.Expressions == nil && l.Name != "" {
		return fmt.Errorf("the profile's attributes have no entry %q", l.Name)
	}
	return nil
}

// findOrders returns the objects in o that are orders. It returns none if o does not have the parameter that should contain them.
func (l *AttributeSource) findOrders(o *wire.Object) ([]*wire.Object, error) {
	for i, name := range l.Path {
		var err error
		if name == "*" {
			return l.findInEach(o, l.Path[i+1:])
		}
		if name == "0" {
			if o, err = o.OnlyObject(); err != nil {
				return nil, err
			}
		} else if o, err = o.Member(name); errors.Is(err, wire.ErrAbsent) {
			return nil, nil
		} else if err != nil {
			return nil, fmt.Errorf("read the orders in the parameter %s: %w", name, err)
		}
	}
	if !l.isList {
		return []*wire.Object{o}, nil
	}
	return o.Elements()
}

// findInEach returns the orders at a path in each object of a list.
func (l *AttributeSource) findInEach(list *wire.Object, path []string) (orders []*wire.Object, err error) {
	objects, err := list.Elements()
	for _, object := range objects {
		found, err := (&AttributeSource{Path: path, isList: l.isList}).findOrders(object)
		if err != nil {
			return nil, err
		}
		orders = append(orders, found...)
	}
	return orders, err
}

// orderGroup says that an object is no order itself, but contains orders: the legs of a spread, or orders that cancel each other.
type orderGroup struct {
	If         expr.Expression `yaml:"if"`
	Attributes AttributeSource `yaml:"attributes"` // relative to the object
	// OneFills is the condition under which the broker fills only one of the orders.
	OneFills expr.Expression `yaml:"one_fills"`
}

func (g *orderGroup) compile(p *Profile, sc *expr.Scope) error {
	if g.If.Source == "" || !g.Attributes.isList || len(g.Attributes.Path) == 0 || g.Attributes.Name == "" {
		return errors.New("each entry of groups needs if, and attributes such as orders[order]")
	}
	expr.MarkGuards(&g.If)
	return errors.Join(sc.Compile(&g.If, expr.Bool), sc.CompileAll(expr.Bool, &g.OneFills), g.Attributes.resolve(p))
}
