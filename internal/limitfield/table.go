package limitfield

const sharedEquity = "they share the account's equity"

// All lists the fields in the order in which commands show them.
var All = []*Field{
	{
		Flag: "observe", Name: "Observe", Kind: Switch, Traits: Option | Permissive,
		Label: "enforced", On: "NO, it only observes",
		Help: "do not enforce the limit, and only record what it would refuse; =false enforces it",
	}, {
		Flag: "symbols", Name: "Symbols", Kind: List, Otherwise: "all symbols",
		Help: "allowed symbols, in any usual spelling, for example BTCUSDT,ETH/USDT; '*/USDT' allows every pair in USDT",
	}, {
		Flag: "markets", Name: "Markets", Kind: List, Otherwise: "all markets",
		Choices: []string{"spot", "margin", "futures", "options"},
		Help:    "allowed kinds of markets: spot, margin, futures, options",
	}, {
		Flag: "currency", Name: "Currency", Kind: Text,
		Help: "currency of the amounts; needed only if the symbols do not show it",
	}, {
		Flag: "max-position", Name: "MaxPosition", Traits: Position,
		PerSymbol: []Part{{"MaxPosition", "max position"}},
		Help:      "largest value of all long positions, and of all short ones, as AMOUNT; or of one symbol, as SYMBOL=AMOUNT",
	}, {
		Flag: "max-daily-loss", Name: "MaxDailyLoss", Traits: Loss, OnlyForAll: sharedEquity,
		Help: "loss in a day (UTC) at which the credential is halted as reduce-only",
	}, {
		Flag: "max-drawdown", Name: "MaxDrawdown", Traits: Loss, OnlyForAll: sharedEquity,
		Help: "loss since the best result at a midnight (UTC) at which the credential is halted as reduce-only",
	}, {
		Flag: "max-equity", Name: "MaxEquity",
		Help: "what the account may hold, in dollars; above it, entries in futures and margin are refused",
	}, {
		Flag: "max-leverage", Name: "MaxLeverage", Least: 1,
		Help: "highest leverage that a request may set",
	}, {
		Flag: "margin-modes", Name: "MarginModes", Kind: List, Otherwise: "all margin modes",
		Choices: []string{"isolated", "cross"},
		Help:    "margin modes that a request may set: isolated, cross",
	}, {
		Flag: "no-borrowing", Name: "NoBorrowing", Kind: Switch, Otherwise: "borrowing",
		Label: "borrowing", On: "no",
		Help: "refuse requests that borrow money or coins; --no-borrowing=false allows them again",
	}, {
		Flag: "no-account-modes", Name: "NoAccountModes", Kind: Switch, Otherwise: "modes for all symbols",
		Label: "modes for all symbols", On: "no",
		Help: "refuse to set the position mode, or a margin mode or leverage for all symbols; --no-account-modes=false allows that again",
	}, {
		Flag: "max-order-quantity", PerSymbol: []Part{{"MaxQuantity", "max order quantity"}},
		Help: "largest quantity of one order, as SYMBOL=QUANTITY, in the exchange's unit",
	}, {
		Flag: "price-range", PerSymbol: []Part{{"MinPrice", "lowest price"}, {"MaxPrice", "highest price"}},
		Help: "lowest and highest limit price of an order, as SYMBOL=LOWEST-HIGHEST; either can be left out",
	}, {
		Flag: "lowest-price", PerSymbol: []Part{{"LowestPrice", "assumed lowest price"}}, Traits: Option | Permissive,
		Help: "only for a limit with credit from before 0.10.0: a price that the coin will not fall below, as SYMBOL=PRICE",
	}, {
		Flag: "max-order-value", Name: "MaxValue", Traits: OrderValue,
		Help: "largest value of one order",
	}, {
		Flag: "approve-above", Name: "ApproveAbove", Traits: OrderValue,
		Help: "total value of the entries in an hour above which a person must approve each further one",
	}, {
		Flag: "no-repeats", Name: "NoRepeats", Kind: Switch, Otherwise: "repeated entries",
		Label: "repeated entries", On: "no",
		Help: "refuse an entry that the bot has sent in the last 60 seconds; --no-repeats=false allows that again",
	}, {
		Flag: "max-price-deviation", Name: "MaxPriceDeviation", Unit: "%",
		Help: "how many per cent worse than the last price a limit price may be",
	}, {
		Flag: "market-order-margin", Name: "MarketOrderMargin", Unit: "%", Traits: Option, Most: 100,
		Help: "how many per cent more than at the last price a market order may cost (default: 5)",
	}, {
		Flag: "no-market-orders", Name: "NoMarketOrders", Kind: Switch, Otherwise: "market orders",
		Label: "market orders", On: "no",
		Help: "refuse orders without a limit price; --no-market-orders=false allows them again",
	}, {
		Flag: "dedicated-account", Name: "Dedicated", Kind: Switch, Traits: Option | Permissive,
		OnlyForAll: "they share the account's coins", Label: "account", On: "dedicated",
		Help: "all coins in the account are the bots', so they may sell any of them at any time; =false makes it shared again",
	}, {
		Flag: "sell-in-doubt", Name: "SellInDoubt", Kind: Switch, Traits: Option | Permissive,
		Help: "let a bot sell coins whose state is unknown; it may oversell by one position limit; =false refuses that",
	}, {
		Flag: "no-fee-excess", Name: "NoFeeExcess", Kind: Switch, Traits: Option,
		Label: "fee excess", On: "no",
		Help: "refuse to sell the coins that fees have taken from a purchase; =false allows it again",
	}, {
		Flag: "count-fills", Name: "CountFills", Kind: Switch, Traits: Option | Permissive,
		Help: "leave rejected orders and the unfilled part of ended orders out of --value-per-*; =false counts them",
	}, {
		Flag: "close-on-loss", Name: "CloseOnLoss", Kind: Switch, Traits: Option,
		Help: `close the positions when --max-daily-loss or --max-drawdown is reached, as "warder close" does; =false only stops entries`,
	}, {
		Flag: "allow-slippage", Name: "AllowSlippage", Kind: Switch, Traits: Option | Permissive,
		Help: "where market orders state a price, let market exits pass at any price; =false holds them to the bounds on prices",
	}, {
		Flag: "bound-market-entries", Name: "BoundMarketEntries", Kind: Switch, Traits: Option,
		Otherwise: "market entries at any price",
		Help:      "give spot purchases at the market a limit price, where that lowers the worst case; =false sends them as they are",
	}, {
		Flag: "trading-hours", Name: "Hours", Kind: Text, Otherwise: "orders at all hours",
		Help: `when orders are allowed, for example "mon-fri 09:00-17:30 Europe/Berlin"`,
	}, {
		Flag: "dead-man", Name: "DeadMan", Kind: Duration, Unit: "s",
		OnlyForAll: "the exchange's timer is for the whole account", Label: "dead-man switch",
		Help: "let the exchange cancel all open orders, also stop orders, when no bot has been connected for this long, for example 60s",
	}, {
		Flag: "without-quorum", Name: "WithoutQuorum", Kind: Duration, Traits: Option | Permissive,
		Label: "exits without quorum",
		Help:  "for how long a node without quorum passes reads, cancellations and exits; at most 24h, or none",
	},
	{Flag: "orders-per-second", Kind: Rate, Help: "largest number of orders in a second"},
	{Flag: "orders-per-minute", Kind: Rate, Help: "largest number of orders in a minute"},
	{Flag: "orders-per-day", Kind: Rate, Help: "largest number of entries in a day (UTC); exits do not count"},
	{Flag: "value-per-minute", Kind: Rate, Traits: OrderValue, Help: "largest total value of the orders in a minute"},
	{Flag: "value-per-hour", Kind: Rate, Traits: OrderValue, Help: "largest total value of the orders in an hour"},
	{Flag: "value-per-day", Kind: Rate, Traits: OrderValue, Help: "largest total value of the orders in a day (UTC)"},
	{
		Flag: "same-order-per-minute", Kind: Rate,
		Help: "how often an order with the same symbol, side, quantity and price may be sent in a minute",
	}, {
		Flag: "open-exposure", Kind: Rate, Traits: OrderValue, OnlyForAll: "exchanges do not know which one has sent an order",
		Help: "largest total value of the orders that are open at the exchange",
	}, {
		Flag: "max-cancel-ratio", Name: "MaxCancelRatio", Unit: "%", Most: 100,
		Help: "order-to-cancel ratio: how many per cent of the orders in ten minutes may be cancelled",
	},
}
