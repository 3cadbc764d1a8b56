package broker

import (
	"errors"
	"fmt"
	"strings"
)

// attributeExpressions say how to read an order from a request. [OrderFacts] explains the values.
type attributeExpressions struct {
	// Derived computes parameters that a request states in another way, so that the other expressions can stay the same.
	Derived map[string]*expression `yaml:"derived"`

	Symbol   expression `yaml:"symbol"`
	Side     expression `yaml:"side"`
	Qty      expression `yaml:"qty"`
	Price    expression `yaml:"price"`
	QuoteQty expression `yaml:"quote_qty"`
	// QtyInQuote is the condition under which Qty is an amount of money.
	QtyInQuote expression `yaml:"qty_in_quote"`
	// QtyInCoins is the condition under which Qty counts coins or shares, and Price is the price of one of them. Only then is price
	// times quantity the value of the order: one contract can stand for any number of coins.
	QtyInCoins expression `yaml:"qty_in_coins"`

	// Market is the name of the symbol's market in the profile's Markets. Kind overrides the kind of that market.
	Market      expression `yaml:"market"`
	Kind        expression `yaml:"kind"`
	AtMarket    expression `yaml:"at_market"`
	Trigger     expression `yaml:"trigger"`
	TriggerWhen expression `yaml:"trigger_when"`
	// NoValue is the condition under which nothing bounds the order's cost, as for a trailing stop without a limit price.
	NoValue expression `yaml:"no_value"`

	// ReduceOnly is the condition under which the broker guarantees that the order cannot open or enlarge a position.
	ReduceOnly         expression `yaml:"reduce_only"`
	ByID               expression `yaml:"by_id"`
	ReducesInMode      expression `yaml:"reduces_in_mode"`
	ExitsInMode        expression `yaml:"exits_in_mode"`
	SideInMode         expression `yaml:"side_in_mode"`
	Borrows            expression `yaml:"borrows"`
	Leverage           expression `yaml:"leverage"`
	MarginMode         expression `yaml:"margin_mode"`
	RemovesMargin      expression `yaml:"removes_margin"`
	ChangesAccountMode expression `yaml:"changes_account_mode"`
	Amends             expression `yaml:"amends"`
	Replaces           expression `yaml:"replaces"`
	ClientID           expression `yaml:"client_id"`
	ListedIn           expression `yaml:"listed_in"`

	// Account is "demo" for an order that risks no real money. Currency is that of the stake. Both are only for brokers of binary options.
	Account  expression `yaml:"account"`
	Currency expression `yaml:"currency"`

	Refuse []contradiction `yaml:"refuse"`
	Parts  []orderPart     `yaml:"parts"`
	Groups []orderGroup    `yaml:"groups"`

	symbolIsInPath bool // set when the profile is loaded
}

// contradiction describes parameters that cannot be combined. Warder refuses them, because it cannot know which of them the broker ignores.
type contradiction struct {
	If      expression `yaml:"if"`
	Because string     `yaml:"because"`
}

// orderPart is a further priced part of an order.
type orderPart struct {
	Role       partRole        `yaml:"role"`
	If         expression      `yaml:"if"`         // optional; reads the order
	Attributes attributeSource `yaml:"attributes"` // relative to the order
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
func (x *attributeExpressions) compile(p *Profile) error {
	if x == nil {
		return errors.New("the entry is empty")
	}
	sc := newRequestScope(p.isOwn)
	if sc.visit = p.noteFactNames; len(p.SymbolIDs) > 0 {
		sc.allowSymbolOf()
	}
	// Without the other values, limits refuse an order or assume the worst.
	markGuards(&x.Price, &x.QuoteQty, &x.QtyInQuote, &x.Kind, &x.AtMarket, &x.Trigger, &x.NoValue, &x.ExitsInMode, &x.Borrows, &x.Leverage, &x.MarginMode,
		&x.RemovesMargin, &x.ChangesAccountMode, &x.Amends, &x.Currency)
	errs := []error{
		sc.compileAll(typeText, &x.Symbol, &x.Side, &x.Qty, &x.Price, &x.QuoteQty, &x.Market, &x.Kind, &x.Trigger, &x.TriggerWhen, &x.ReducesInMode, &x.Leverage,
			&x.MarginMode, &x.SideInMode, &x.ExitsInMode, &x.Replaces, &x.ClientID, &x.ListedIn, &x.Account, &x.Currency),
		sc.compileAll(typeBool, &x.QtyInQuote, &x.QtyInCoins, &x.AtMarket, &x.NoValue, &x.ReduceOnly, &x.ByID, &x.Borrows, &x.RemovesMargin, &x.ChangesAccountMode, &x.Amends),
	}
	p.takesStakes = p.takesStakes || x.Account.source != ""
	for name, value := range x.Derived {
		if value == nil {
			return fmt.Errorf("derived: %s has no expression", name)
		}
		markGuards(value)
		errs = append(errs, sc.compile(value, typeText))
	}
	x.symbolIsInPath = x.Symbol.tree.mentions(map[string]bool{"path": true})
	for i := range x.Refuse {
		rule := &x.Refuse[i]
		if rule.If.source == "" || rule.Because == "" {
			return errors.New("each entry of refuse needs if and because")
		}
		markGuards(&rule.If)
		errs = append(errs, sc.compile(&rule.If, typeBool))
	}
	for i := range x.Parts {
		part := &x.Parts[i]
		if part.Role != roleAttached && part.Role != roleAlternative && part.Role != roleAdditional || part.Attributes.name == "" {
			return errors.New("each entry of parts needs attributes, and the role attached, alternative or additional")
		}
		markGuards(&part.If)
		errs = append(errs, sc.compileAll(typeBool, &part.If), part.Attributes.resolve(p))
	}
	for i := range x.Groups {
		errs = append(errs, x.Groups[i].compile(p, sc))
	}
	if x.hasPartsDeeperThan(p, maxPartDepth) {
		errs = append(errs, fmt.Errorf("parts contain themselves, or are nested deeper than %d", maxPartDepth))
	}
	return errors.Join(errs...)
}

func (x *attributeExpressions) hasPartsDeeperThan(p *Profile, depth int) bool {
	var names []string
	for _, part := range x.Parts {
		names = append(names, part.Attributes.name)
	}
	for _, group := range x.Groups {
		names = append(names, group.Attributes.name)
	}
	for _, name := range names {
		if inner := p.Attributes[name]; depth == 0 || inner != nil && inner.hasPartsDeeperThan(p, depth-1) {
			return true
		}
	}
	return false
}

// attributeSource says which objects of a request are orders, and how to read them. In a profile, "spot" reads the whole request with
// the expressions of that name, "params{spot}" the object in the parameter params, and "request[spot]" each object of the list in the
// parameter request. In "args/0/request[spot]", 0 is the only object of the list args. * is each object of a list.
type attributeSource struct {
	name        string
	path        []string
	isList      bool
	expressions *attributeExpressions // nil if the endpoint has no orders
}

// UnmarshalText parses the attributes of an endpoint in a profile.
func (l *attributeSource) UnmarshalText(text []byte) error {
	l.name = string(text)
	if at := strings.IndexAny(l.name, "[{"); at >= 0 {
		if at > 0 {
			l.path = strings.Split(l.name[:at], "/")
		}
		l.isList = l.name[at] == '['
		l.name = strings.Trim(l.name[at:], "[]{}")
	}
	return nil
}

// resolve looks up the expressions that the source names.
func (l *attributeSource) resolve(p *Profile) error {
	if l.expressions = p.Attributes[l.name]; l.expressions == nil && l.name != "" {
		return fmt.Errorf("the profile's attributes have no entry %q", l.name)
	}
	return nil
}

// findOrders returns the objects in o that are orders. It returns none if o does not have the parameter that should contain them.
func (l *attributeSource) findOrders(o *paramObject) ([]*paramObject, error) {
	for i, name := range l.path {
		var err error
		if name == "*" {
			return l.findInEach(o, l.path[i+1:])
		}
		if name == "0" {
			if o, err = o.onlyObject(); err != nil {
				return nil, err
			}
		} else if o, err = o.member(name); errors.Is(err, errAbsent) {
			return nil, nil
		} else if err != nil {
			return nil, fmt.Errorf("read the orders in the parameter %s: %w", name, err)
		}
	}
	if !l.isList {
		return []*paramObject{o}, nil
	}
	return o.elements()
}

// findInEach returns the orders at a path in each object of a list.
func (l *attributeSource) findInEach(list *paramObject, path []string) (orders []*paramObject, err error) {
	objects, err := list.elements()
	for _, object := range objects {
		found, err := (&attributeSource{path: path, isList: l.isList}).findOrders(object)
		if err != nil {
			return nil, err
		}
		orders = append(orders, found...)
	}
	return orders, err
}

// orderGroup says that an object is no order itself, but contains orders: the legs of a spread, or orders that cancel each other.
type orderGroup struct {
	If         expression      `yaml:"if"`
	Attributes attributeSource `yaml:"attributes"` // relative to the object
	// OneFills is the condition under which the broker fills only one of the orders.
	OneFills expression `yaml:"one_fills"`
}

func (g *orderGroup) compile(p *Profile, sc *scope) error {
	if g.If.source == "" || !g.Attributes.isList || len(g.Attributes.path) == 0 || g.Attributes.name == "" {
		return errors.New("each entry of groups needs if, and attributes such as orders[order]")
	}
	markGuards(&g.If)
	return errors.Join(sc.compile(&g.If, typeBool), sc.compileAll(typeBool, &g.OneFills), g.Attributes.resolve(p))
}
