package stubexchange

import (
	"cmp"
	"strconv"
)

// maxStake is the balance of each account at the brokers of binary options.
const maxStake = 10_000

// openOption records a binary option as an [Order] whose Price is the stake, and whose ClientID is "demo" or "real". It returns 0 if the
// stake is too small or too large.
func (s *Server) openOption(exchange, asset, direction string, stake float64, isDemo bool) (id int) {
	if !(stake >= 1 && stake <= maxStake) {
		return 0
	}
	account := map[bool]string{true: "demo"}[isDemo]
	return s.execute(Order{
		Exchange: exchange, Symbol: asset, Side: direction, Quantity: "1", Price: strconv.FormatFloat(stake, 'f', -1, 64), ClientID: cmp.Or(account, "real"),
	}).ID
}

func serveNothing(_ *Server, _ Key, r *Request) Response { return notFound(r) }
