package stubexchange

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"
)

// Order is an order that an exchange has executed.
type Order struct {
	ID       int    `json:"id"`
	Exchange string `json:"exchange"`
	Symbol   string `json:"symbol"`
	Side     string `json:"side"` // buy, sell or withdraw
	Quantity string `json:"quantity"`
	Price    string `json:"price"`
	ClientID string `json:"client_id"` // the name that the client gave the order
}

func (o Order) id() string { return strconv.Itoa(o.ID) }

// execute records a fill, and gives its order an ID if it has none.
func (s *Server) execute(o Order) Order {
	s.mu.Lock()
	defer s.mu.Unlock()
	o.ID = cmp.Or(o.ID, len(s.orders)+1)
	s.orders = append(s.orders, o)
	if s.Executed != nil {
		s.Executed(o)
	}
	return o
}

// Orders returns the executed orders, oldest first.
func (s *Server) Orders() []Order {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.orders)
}

// ExecutedNotional returns the sum of quantity times price of all executed orders.
func (s *Server) ExecutedNotional() *big.Rat {
	sum := new(big.Rat)
	for _, o := range s.Orders() {
		quantity, _ := new(big.Rat).SetString(o.Quantity)
		price, _ := new(big.Rat).SetString(o.Price)
		if quantity != nil && price != nil {
			sum.Add(sum, quantity.Mul(quantity, price))
		}
	}
	return sum
}

func mustMarshalJSON(body any) []byte {
	text, err := json.Marshal(body)
	if err != nil {
		panic(fmt.Sprintf("stubexchange: a response is not valid JSON: %v", err))
	}
	return text
}
