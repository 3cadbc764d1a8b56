package broker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// cancelSpec is a request that cancels one order, a batch of orders, or the orders of a symbol.
type cancelSpec struct {
	RequestTemplate `yaml:",inline"`
	// If selects the orders that the request applies to. Without it, the request applies to all.
	If expression `yaml:"if"`
	// Order is the template for one order in the placeholder {orders}. Batch is the largest number of orders in a request.
	Order string `yaml:"order"`
	Batch int    `yaml:"batch"`
}

// Cancellation is a request that cancels orders.
type Cancellation struct {
	Request   *RequestTemplate
	Arguments Arguments
	Orders    []OrderName
}

func (l *OrderListSpec) compileCancel(sc *accountScope) error {
	if len(l.Cancel) == 0 && l.CancelEvery == nil {
		return errors.New("cancel or cancel_every is required")
	}
	for i := range l.Cancel {
		if err := l.Cancel[i].compile(sc); err != nil {
			return fmt.Errorf("cancel: %w", err)
		}
	}
	if l.CancelEvery == nil {
		return nil
	}
	if err := l.CancelEvery.compile(sc.profile, cancels); err != nil {
		return fmt.Errorf("cancel_every: %w", err)
	}
	return within("cancel_every", l.CancelEvery.check(""))
}

func (c *cancelSpec) compile(sc *accountScope) error {
	if (c.Order != "") != (c.Batch > 0) || (c.Order != "") != c.uses("{orders}") {
		return errors.New("the settings order and batch and the placeholder {orders} must be used together")
	}
	if text := c.URL + c.Body + c.Order; !strings.Contains(text, "{symbol}") && !strings.Contains(text, "{id}") && !strings.Contains(text, "{field:") {
		return errors.New("a request that cancels orders must name their symbol or IDs, because a halt can be for one symbol")
	}
	if err := c.RequestTemplate.compile(sc.profile, cancels, "symbol", "symbol_id", "id", "field", "orders"); err != nil {
		return err
	}
	markGuards(&c.If)
	return errors.Join(checkPlaceholders(c.Order, []string{"symbol", "symbol_id", "id", "field"}), c.check(c.Order), sc.compileAll(typeBool, &c.If))
}

// Cancellations returns the requests that cancel these orders and none of other symbols. If some orders cannot be cancelled, it returns
// an error and also the requests for the others.
func (l *OrderListSpec) Cancellations(e *Environment, orders []OrderName, now time.Time) (all []Cancellation, err error) {
	isCovered := make([]bool, len(orders))
	for i := range l.Cancel {
		spec := &l.Cancel[i]
		var selected []OrderName
		for j, order := range orders {
			if spec.ExistsIn(e) && (spec.If.source == "" || order.row.reader().isTrue(&spec.If)) {
				selected, isCovered[j] = append(selected, order), true
			}
		}
		some, failed := spec.cancellations(selected, now)
		all, err = append(all, some...), cmp.Or(err, failed)
	}
	if i := slices.Index(isCovered, false); i >= 0 {
		err = cmp.Or(err, fmt.Errorf("no request cancels only the orders for %q; halt the credential without a symbol to cancel all", orders[i].Symbol))
	}
	return all, err
}

func (c *cancelSpec) cancellations(orders []OrderName, now time.Time) (all []Cancellation, err error) {
	// Orders share a request if it is the same for them, apart from {orders}.
	var requests []string
	groups := map[string][]OrderName{}
	for _, order := range orders {
		request, unsafe := c.arguments(order, now).fill(c.URL+" "+c.Body, true)
		_, unsafeInBatch := c.arguments(order, now).fill(c.Order, true)
		if unsafe = cmp.Or(unsafe, unsafeInBatch); unsafe != nil {
			err = fmt.Errorf("cannot cancel an order for %q: %w", order.Symbol, unsafe)
			continue
		}
		if groups[request] == nil {
			requests = append(requests, request)
		}
		groups[request] = append(groups[request], order)
	}
	for _, request := range requests {
		for batch := range slices.Chunk(groups[request], cmp.Or(c.Batch, len(orders))) {
			items := make([]string, len(batch))
			for i, order := range batch {
				items[i], _ = c.arguments(order, now).fill(c.Order, c.hasJSONBody()) // checked above
			}
			arguments := c.arguments(batch[0], now)
			arguments.orders = strings.Join(items, ",")
			all = append(all, Cancellation{Request: &c.RequestTemplate, Arguments: arguments, Orders: batch})
		}
	}
	return all, err
}

func (c *cancelSpec) arguments(n OrderName, now time.Time) Arguments {
	a := Arguments{Symbol: n.Symbol, ID: n.ID, Now: now, fields: n.row.fields}
	if strings.Contains(c.URL+c.Body+c.Order, "{symbol_id}") {
		listed, _ := n.row.lookUpSymbol(ListedSymbol{Symbol: n.Symbol}) // fill refuses an empty ID
		a.symbolID = listed.ID
	}
	return a
}
