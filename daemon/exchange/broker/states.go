package broker

import (
	"bytes"
	"net/http"
	"slices"
	"strings"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// maxStatingAnswer is the size in bytes above which Warder reads no states from the answer to a bot. It has room for about 500 orders.
const maxStatingAnswer = 256 << 10

// States returns the states of orders in the answer to a request that trades or cancels. It returns none for a single new order whose answer
// nests no others: [Profile.PlacementOf] reads that. A cancelled order has the client ID that it had before.
func (c *Call) States(status int, body []byte) (states []trade.ListedOrder) {
	if status >= http.StatusInternalServerError || len(body) > maxStatingAnswer {
		return nil
	}
	read := func() (whole expr.Row, isSuccess bool) {
		whole = (&expr.Answer{Status: status, Root: wire.DecodeAnswer(body), Path: c.Path(), Host: c.Host()}).Whole()
		return whole, whole.Reader().IsSuccess(&c.profile.Account.OK, status)
	}
	if c.Class() == ClassCancel {
		lists := slices.DeleteFunc(c.profile.Account.AllLists(), func(l *accountspec.OrderListSpec) bool { return l.CancelAnswer == nil })
		if len(lists) == 0 {
			return nil
		}
		whole, isSuccess := read()
		for _, list := range lists {
			states = append(states, list.ReadAllCancelled(whole, isSuccess)...)
		}
		return states
	}
	for i := range c.orders {
		list := c.profile.Account.ListWithAnswer(&c.orders[i])
		if list != nil && (len(c.orders) > 1 || mayHaveChildren(list, body)) {
			whole, isSuccess := read()
			return list.ReadAllPlaced(whole, c.orders, isSuccess)
		}
	}
	return nil
}

// mayHaveChildren spares the answer to a plain order a second decoding.
func mayHaveChildren(list *accountspec.OrderListSpec, body []byte) bool {
	isInBody := func(pointer string) bool {
		return bytes.Contains(body, []byte(pointer[strings.LastIndex(pointer, "/")+1:]))
	}
	return slices.ContainsFunc(list.Answer.Children, isInBody) || list.CancelAnswer != nil && slices.ContainsFunc(list.CancelAnswer.Children, isInBody)
}

// ListedStates returns the orders in the answer to a bot's read, if Warder sends such a read itself to follow orders. e is the account's
// environment. symbols can be nil.
func (c *Call) ListedStates(e *wire.Environment, symbols trade.SymbolLookup, status int, body []byte) []trade.ListedOrder {
	if len(body) > maxStatingAnswer {
		return nil
	}
	read := c.profile.Account.FindOrderRead(e, c.profile.listedHost(c.Host()), c.request)
	if read == nil || !c.IsIn(e) {
		return nil
	}
	return read.Read(e, symbols, status, body)
}
