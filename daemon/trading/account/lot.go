package account

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
)

// alsoTimeout is how long Lot waits for a request that it can do without.
const alsoTimeout = 2 * time.Second

// Lot asks the exchange which orders the market of a position accepts now. The result is zero if the profile states no rules.
func (c ClosingClient) Lot(ctx context.Context, h Held) (accountspec.Lot, error) {
	s := syntax.Find(c.Profile.Account.Closing.Lots, func(s *accountspec.LotSpec) bool {
		return h.Market != nil && slices.Contains(s.Markets, h.Market.Name) && s.Request.ExistsIn(c.environment()) &&
			(s.Request.InMode == "" || c.hasMode(s.Request.InMode))
	})
	if s == nil {
		return accountspec.Lot{}, nil
	}
	arguments := accountspec.Arguments{Symbol: h.Symbol, Now: c.Clock(), Symbols: c.lookup(ctx)}
	also := make([][]expr.Row, len(s.Also))
	var reading sync.WaitGroup
	for i := range s.Also {
		reading.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, alsoTimeout)
			defer cancel()
			page, _ := c.readPublic(ctx, &s.Also[i], arguments) // the exchange then refuses an order that breaks these rules
			also[i] = page.Rows
		})
	}
	read := c.readPublic
	if s.NeedsKey {
		read = c.readPage
	}
	page, err := read(ctx, &s.Request, arguments)
	reading.Wait()
	if err != nil {
		return accountspec.Lot{}, fmt.Errorf("read the lot size: %w", err)
	}
	return s.Read(h.Market.Kind, page.Rows, slices.Concat(also...))
}

func (c ClosingClient) readPublic(ctx context.Context, q *accountspec.Query, a accountspec.Arguments) (accountspec.Page, error) {
	request, err := q.Build(c.environment(), a)
	if err != nil {
		return accountspec.Page{}, err
	}
	status, body, err := c.Fetch(ctx, request)
	if err != nil {
		return accountspec.Page{}, err
	}
	return q.Parse(c.environment(), a, status, body)
}
