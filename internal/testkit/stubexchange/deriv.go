package stubexchange

import (
	"cmp"
	"crypto/rand"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// The accounts at Deriv. An executed [Order] has one of them as its ClientID, and the contract's cost as its price.
const (
	DerivDemoAccount = "DOT1"
	DerivRealAccount = "ROT1"
)

// derivBooks is what Deriv knows across connections.
type derivBooks struct {
	mu        sync.Mutex
	passwords map[string]string // the account of each unused one-time password; guarded by mu, like contracts
	contracts map[int]Order     // the open ones
}

// deriv imitates both APIs of Deriv, after deriv-com/deriv-api-schemas and config/v3 in deriv-com/deriv-api-docs.
//
// In the current API, the key's ID opens both accounts. In the legacy one, it opens the demo account, and the passphrase the real one.
func deriv() exchange {
	books := &derivBooks{passwords: map[string]string{}, contracts: map[int]Order{}}
	return exchange{name: "deriv", hosts: []string{"api.derivws.com"}, serve: books.serve, sockets: socketAPI{
		hosts: map[string]string{"api.derivws.com": "production", "ws.derivws.com": "production"},
		refuse: func(_ *Server, _ Key, r *Request) int {
			books.mu.Lock()
			defer books.mu.Unlock()
			if query := r.queryFields(); books.passwords[query.text("otp")] == "" && (r.Path != "/websockets/v3" || parseID(query.text("app_id")) < 1) {
				return http.StatusUnauthorized
			}
			return 0
		},
		open: func(c *socket) func([]byte) {
			books.mu.Lock()
			defer books.mu.Unlock()
			// Deriv does not document that it compares the password with the path, so the password alone decides here.
			password := c.queryFields().text("otp")
			d := &derivSocket{socket: c, books: books, account: books.passwords[password], isLegacy: c.Path == "/websockets/v3", proposals: map[string]fields{}}
			delete(books.passwords, password)
			return d.handle
		},
	}}
}

func (b *derivBooks) serve(_ *Server, key Key, r *Request) Response {
	if r.Header.Get("Authorization") != "Bearer "+key.ID || r.Header.Get("Deriv-App-ID") == "" {
		return Response{http.StatusUnauthorized, object{"errors": list{object{"status": 401, "code": "Unauthorized", "message": "Invalid or missing token"}}}}
	}
	const accounts = "/trading/v1/options/accounts"
	if r.Method == http.MethodGet && r.Path == accounts {
		return Response{http.StatusOK, object{"data": list{
			object{"account_id": DerivRealAccount, "account_type": "real", "currency": "USD"}, object{"account_id": DerivDemoAccount, "account_type": "demo", "currency": "USD"},
		}}}
	}
	for account, kind := range map[string]string{DerivDemoAccount: "demo", DerivRealAccount: "real"} {
		if r.Method == http.MethodPost && r.Path == accounts+"/"+account+"/otp" {
			b.mu.Lock()
			defer b.mu.Unlock()
			password := "1" + rand.Text()
			b.passwords[password] = account
			return Response{http.StatusOK, object{"data": object{"url": "wss://api.derivws.com/trading/v1/options/ws/" + kind + "?otp=" + password}}}
		}
	}
	return notFound(r)
}

type derivSocket struct {
	*socket
	books     *derivBooks
	isLegacy  bool
	account   string // "" before the login
	proposals map[string]fields
}

// derivError is the code of an error.
type derivError string

func (d *derivSocket) handle(message []byte) {
	request := messageFields(message)
	name, result := "error", any(derivError("UnrecognisedRequest"))
	for call, handle := range map[string]func(fields) any{
		"authorize": d.authorize, "proposal": d.propose, "buy": d.buy, "sell": d.sell, "portfolio": d.portfolio,
		"ping": func(fields) any { return "pong" }, "forget": func(fields) any { return 1 },
		"website_status": func(fields) any { return object{"site_status": "up"} },
		"balance":        func(fields) any { return object{"balance": 10000, "currency": "USD", "loginid": d.account} },
	} {
		if request[call] == nil {
			continue
		}
		if name, result = call, derivError("AuthorizationRequired"); d.account != "" || !slices.Contains([]string{"buy", "sell", "portfolio", "balance"}, call) {
			result = handle(request)
		}
		break
	}
	answer := object{"msg_type": name, "echo_req": request, name: result}
	if code, isError := result.(derivError); isError {
		answer = object{"msg_type": name, "echo_req": request, "error": object{"code": code, "message": code}}
	}
	for _, repeated := range []string{"req_id", "passthrough"} {
		if request[repeated] != nil {
			answer[repeated] = request[repeated]
		}
	}
	d.send(answer)
}

func (d *derivSocket) authorize(request fields) any {
	account := map[string]string{d.key.ID: DerivDemoAccount, d.key.Passphrase: DerivRealAccount}[request.text("authorize")]
	if account == "" || !d.isLegacy {
		return derivError("InvalidToken")
	}
	d.account = account
	return object{"loginid": account, "currency": "USD", "is_virtual": map[string]int{DerivDemoAccount: 1}[account]}
}

// price returns a contract's symbol and cost. The cost is 0 if the terms are invalid. Each contract pays twice its stake.
func (d *derivSocket) price(terms fields) (symbol string, cost float64) {
	symbol, cost = terms.text(map[bool]string{true: "symbol", false: "underlying_symbol"}[d.isLegacy]), terms.number("amount")
	if !slices.Contains([]string{"R_100", "R_50", "R_10", "frxEURUSD"}, symbol) || terms.text("currency") != "USD" || terms.text("contract_type") == "" || !(cost > 0) {
		return symbol, 0
	}
	if terms.text("basis") == "payout" {
		cost /= 2
	}
	if terms.text("cancellation") != "" {
		cost *= 1.5
	}
	return symbol, cost
}

func (d *derivSocket) propose(request fields) any {
	_, cost := d.price(request)
	if cost == 0 {
		return derivError("ContractCreationFailure")
	}
	id := strings.ToLower(rand.Text()[:16] + "-" + rand.Text()[:16])
	d.proposals[id] = request
	return object{"id": id, "ask_price": cost, "payout": 2 * cost}
}

func (d *derivSocket) buy(request fields) any {
	terms := request.object("parameters")
	if id := request.text("buy"); id != "1" {
		if terms = d.proposals[id]; terms == nil {
			return derivError("InvalidContractProposal")
		}
		delete(d.proposals, id)
	}
	symbol, cost := d.price(terms)
	if cost == 0 || !(cost <= request.number("price")) {
		return derivError("ContractCreationFailure")
	}
	bought := d.execute(Order{Exchange: "deriv", Symbol: symbol, Side: "buy", Quantity: "1", Price: decimal(cost), ClientID: d.account})
	d.books.mu.Lock()
	defer d.books.mu.Unlock()
	d.books.contracts[bought.ID] = bought
	return object{"contract_id": bought.ID, "buy_price": cost, "payout": 2 * cost}
}

func (d *derivSocket) sell(request fields) any {
	d.books.mu.Lock()
	defer d.books.mu.Unlock()
	contract := d.books.contracts[parseID(request.text("sell"))]
	if contract.ClientID != d.account {
		return derivError("InvalidSellContractProposal")
	}
	delete(d.books.contracts, contract.ID)
	contract.Side = "sell"
	return object{"contract_id": d.execute(contract).ID}
}

func (d *derivSocket) portfolio(fields) any {
	d.books.mu.Lock()
	defer d.books.mu.Unlock()
	open := slices.SortedFunc(maps.Values(d.books.contracts), func(a, b Order) int { return cmp.Compare(a.ID, b.ID) })
	open = slices.DeleteFunc(open, func(o Order) bool { return o.ClientID != d.account })
	return object{"contracts": describeAll(open, func(o Order) object { return object{"contract_id": o.ID} })}
}
