package broker

import (
	"cmp"
	"errors"
	"strings"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// cancelledSpec says which spot orders a successful cancellation has ended. Warder reads it only after the answer, so it refuses no request.
type cancelledSpec struct {
	// These read the answer. Without Rows, the whole answer is the only row.
	If    expr.Expression `yaml:"if"`
	Rows  *string         `yaml:"rows"`
	RowID expr.Expression `yaml:"row_id"`

	// These read the request, if there is no RowID.
	ID       expr.Expression `yaml:"id"`
	ClientID expr.Expression `yaml:"client_id"`
	All      expr.Expression `yaml:"all"`

	Only trade.OrderKinds `yaml:"only"`
}

func (s *cancelledSpec) compile(p *Profile, request *expr.Scope) error {
	if s == nil {
		return nil
	}
	answer := expr.NewRowScope(p.IsOwn)
	errs := []error{answer.CompileAll(expr.Bool, &s.If), answer.CompileAll(expr.Text, &s.RowID), request.CompileAll(expr.Text, &s.ID, &s.ClientID), request.CompileAll(expr.Bool, &s.All)}
	if s.Rows != nil {
		errs = append(errs, syntax.CheckJSONPointers([]string{*s.Rows}))
	}
	if s.Only != "" && s.Only != trade.OnlyStops && s.Only != trade.OnlyPlain {
		errs = append(errs, errors.New("only must be stops or plain"))
	}
	return syntax.Within("cancelled", errors.Join(errs...))
}

// Cancellations returns the spot orders that can no longer fill, according to the broker's answer to a cancellation.
func (c *Call) Cancellations(status int, body []byte) (all []trade.Cancellation) {
	source := &c.endpoint.Attributes
	if source.Expressions == nil || source.Expressions.Cancelled == nil || len(c.orders) == 0 || !c.Succeeded(status, body) {
		return nil
	}
	spec := source.Expressions.Cancelled
	whole := (&expr.Answer{Status: status, Root: wire.DecodeAnswer(body), Path: c.Path(), Host: c.Host()}).Whole()
	if spec.If.Source != "" && !whole.Reader().IsTrue(&spec.If) {
		return nil
	}
	named := trade.Cancellation{Symbol: c.common.Symbol, Only: spec.Only}
	if spec.RowID.Source == "" {
		return c.cancellationsInRequest(spec, named)
	}
	rows := []expr.Row{whole}
	if spec.Rows != nil {
		rows, _ = whole.RowsAt(*spec.Rows) // an answer without the list names no order
	}
	for _, row := range rows {
		for named.ID = range strings.SplitSeq(row.Reader().Text(&spec.RowID), ",") {
			if named.ID != "" {
				all = append(all, named)
			}
		}
	}
	return all
}

func (c *Call) cancellationsInRequest(spec *cancelledSpec, named trade.Cancellation) []trade.Cancellation {
	objects, err := c.endpoint.Attributes.findOrders(wire.RootObject(c.request))
	if err != nil || len(objects) != 1 {
		return nil
	}
	r := orderReader{profile: c.profile, endpoint: c.endpoint, Request: c.request, Order: objects[0],
		Seen: wire.HostAndPath{Host: c.profile.listedHost(c.request.Host), Path: c.request.Path}}
	named.ID, named.ClientID, named.IsAll = r.text(&spec.ID), r.text(&spec.ClientID), r.holds(&spec.All)
	if isAmbiguous := named.ID != "" && named.ClientID != ""; r.err != nil || isAmbiguous || cmp.Or(named.ID, named.ClientID) == "" && !named.IsAll {
		return nil
	}
	return []trade.Cancellation{named}
}
