package broker

import (
	"encoding/json"
	"errors"
	"strings"

	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

func checkExitFlag(flag string) error {
	name, value, _ := strings.Cut(flag, "=")
	if flag != "" && (!wire.IsSafeIdentifier(name) || !json.Valid([]byte(value))) {
		return errors.New(`exit_flag must be a parameter with a value in JSON, such as reduceOnly=true or reduceOnly="YES"`)
	}
	return nil
}

// HasExitFlag reports whether the profile names a parameter that can make the request's orders exits.
func (c *Call) HasExitFlag() bool {
	x := c.endpoint.Attributes.Expressions
	return x != nil && x.ExitFlag != "" && c.endpoint.Effect == trade.Increases
}

// WithExitFlag returns the call with that parameter in each order that does not reduce yet. The result is checked and read like a bot's
// request, so only its facts say whether the parameter has an effect. ok is false if the request cannot have it.
func (c LeasedCall) WithExitFlag() (_ LeasedCall, ok bool) {
	if !c.HasExitFlag() {
		return c, false
	}
	source, changed := &c.endpoint.Attributes, *c.Call
	changed.request, changed.lacksSymbols = c.request.Clone(), false
	name, value, _ := strings.Cut(source.Expressions.ExitFlag, "=")
	for i := range c.orders {
		if c.orders[i].Effect == trade.Reduces || c.orders[i].ReducesInMode != "" {
			continue
		}
		objects, err := source.findOrders(wire.RootObject(changed.request))
		if err != nil || len(objects) != len(c.orders) || changed.request.SetFlag(objects[i], name, value) != nil {
			return c, false
		}
	}
	call, err := c.profile.readCall(&changed)
	return LeasedCall{call}, err == nil && len(call.orders) == len(c.orders)
}
