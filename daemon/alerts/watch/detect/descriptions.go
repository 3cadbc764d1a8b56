package detect

// Description says what a kind of alert is about.
type Description struct {
	Kind Kind
	Text string // a short phrase for lists
	// Rule says exactly when the alert is raised. It is Markdown for docs/reference/alerts.md.
	Rule string
	// NeedsLearning is true if the rule compares an identity with its own past.
	NeedsLearning bool
}

// Kinds returns all kinds.
func Kinds() []Description {
	return []Description{
		{
			Kind: ForeignOrder,
			Text: "an order or a fill that did not come through Warder",
			Rule: "the account has a new order, open or with fills, that Warder has not sent",
		},
		{
			Kind: ForeignTransfer,
			Text: "a withdrawal or a transfer that did not come through Warder",
			Rule: "the account has a new withdrawal or outgoing transfer that did not come through Warder",
		},
		{
			Kind: Outflow,
			Text: "a withdrawal or a transfer that may have come through Warder",
			Rule: "the account has a withdrawal or outgoing transfer within an hour after a transfer, a withdrawal or a " +
				"`credential.sign` through Warder, in that namespace",
		},
		{
			Kind: MissingCoins,
			Text: "the balance lacks cash or coins of the bots, and no order or outflow explains that",
			Rule: "the balance [lacks cash, or coins of the bots](counting.md#balances), and no other alert explains that",
		},
		{
			Kind: KeyChange,
			Text: "a new key at the exchange, or new rights of the stored key",
			Rule: "the account has a new API key, or the stored key gains a permission or an address",
		},
		{
			Kind: Blind,
			Text: "Warder cannot review an account, or cannot tell whose an order is",
			Rule: "two reviews in a row have failed, a period was skipped, or Warder cannot tell whether it has sent an order",
		},
		{
			Kind: DeadKey,
			Text: "the exchange rejects the stored key",
			Rule: "the exchange rejects the stored key",
		},
		{
			Kind: Liquidation,
			Text: "the exchange has closed a position by force",
			Rule: "Binance (USD-M), Bitget, Bybit, Gate, Kraken or OKX has closed a position by force; elsewhere, that can raise " +
				"`foreign-order`",
		},
		{
			Kind: Bypass,
			Text: "a bot signs with a real key instead of its lease",
			Rule: "a bot sends its agent a request that is signed with a real key",
		},
		{
			Kind: TwoPlaces, NeedsLearning: true,
			Text: "a certificate or lease is used from two places",
			Rule: "two addresses use one certificate in turns, unless both did so while learning; or, at any time, another identity" +
				" presents a lease",
		},
		{
			Kind: OrderRate, NeedsLearning: true,
			Text: "far more orders in a minute than usual",
			Rule: "the orders of a minute are far above the usual, and at least 20",
		},
		{
			Kind: OrderSize, NeedsLearning: true,
			Text: "a far larger order than usual",
			Rule: "an order is far larger than usual for its symbol, and than the bot's position",
		},
		{
			Kind: NewSymbol, NeedsLearning: true,
			Text: "a symbol that the bot has not traded before",
			Rule: "the exchange accepts an order for a symbol that the bot has never traded",
		},
		{
			Kind: UnusualHour, NeedsLearning: true,
			Text: "a bot works at an hour at which it usually rests",
			Rule: "a bot is active in an hour (UTC) in and next to which it has rested for 14 days",
		},
		{
			Kind: Errors, NeedsLearning: true,
			Text: "the exchange rejects far more of a bot's requests than usual",
			Rule: "in 10 minutes, the exchange rejects at least 10 requests, a quarter of all, and far more than usual",
		},
		{
			Kind: Refusals, NeedsLearning: true,
			Text: "Warder refuses many requests of an identity",
			Rule: "the refusals of 10 minutes are far above the usual, and at least 10; halts do not count",
		},
		{
			Kind: Silence,
			Text: "a bot or its agent is silent while the bot holds a position",
			Rule: "a bot holds a position, and its agent has not reported for 75 s, or its pause is far longer than usual",
		},
		{
			Kind: SelfTrade,
			Text: "two bots of a namespace seem to trade with each other",
			Rule: "three times in 10 minutes, a bot's order matches the price or quantity of another bot's order from the last 10 s",
		},
		{
			Kind: CancelBurst, NeedsLearning: true,
			Text: "many orders are cancelled at once",
			Rule: "the cancellations within a second after an order are far above the usual, and at least 20 in a minute",
		},
		{
			Kind: Spoofing, NeedsLearning: true,
			Text: "large orders are cancelled after a fill on the other side",
			Rule: "three times in 10 minutes, and far more than usual, a bot cancels after a fill on the other side of at most a " +
				"fifth of its order",
		},
		{
			Kind: BadPrice,
			Text: "a price is stale, frozen, jumps, or is far from other exchanges",
			Rule: "a [price](#prices) is suspect",
		},
		{
			Kind: ManySecrets, NeedsLearning: true,
			Text: "far more secrets are read than usual",
			Rule: "in 10 minutes, an identity reads 10 secrets that are new to it, or at least 10 and far more than usual; 100 " +
				"while it learns",
		},
		{
			Kind: FirstUse, NeedsLearning: true,
			Text: "an identity reads a secret for the first time",
			Rule: "an identity reads a secret for the first time",
		},
		{
			Kind: Decoy,
			Text: "somebody tries to use a decoy credential",
			Rule: "somebody tries to use a [decoy](../guides/watching.md#set-a-decoy)",
		},
		{
			Kind: RefusedExit,
			Text: "Warder refuses a bot's exit or cancellation",
			Rule: "a node refuses an exit, a spot sale, a cancellation, or [a step before a stop](#blocked-bots); not if a model " +
				"offers more coins than it has",
		},
		{
			Kind: BlockedEntries,
			Text: "a bot reaches a limit, or Warder refuses all its entries for a minute",
			Rule: "an entry exceeds a limit on positions, exposure or turnover; `reduceOnly` [cuts an order](counting.md#exits); or" +
				" a node has refused all entries of a bot for a minute",
		},
		{
			Kind: SaleInDoubt,
			Text: "a bot sells coins that it does not have for certain, or Warder cannot find out which it has",
			Rule: "a bot sends a [sale in doubt](../guides/limits.md#sales-in-doubt), or Warder cannot find out which coins it has",
		},
		{
			Kind: Oversold,
			Text: "a bot has sold more than its own coins",
			Rule: "a bot's sales have taken more than its own coins",
		},
		{
			Kind: LostStop,
			Text: "closing or a loss halt has cancelled a stop or a take-profit, and the position may still be open",
			Rule: "[closing](../guides/closing.md#stops) or a loss halt has cancelled a stop or a take-profit, or closing has not finished, " +
				"and the position may still be open",
		},
		{
			Kind: LostBudget,
			Text: "the bots of a credential have lost their budget, and no drawdown stops them",
			Rule: "without `--max-drawdown`, the [drawdown](counting.md#drawdown) reaches `--max-position`; this needs a daily loss" +
				" limit",
		},
		{
			Kind: HighEquity,
			Text: "an account holds nearly as much as --max-equity allows, or more",
			Rule: "the account holds more than 90 % of an enforced " +
				"[`--max-equity`](../guides/limits.md#bound-what-futures-can-lose); again above 100 %",
		},
		{
			Kind: NoStream,
			Text: "a bot gets the token for a private stream, and opens no WebSocket through Warder",
			Rule: "a bot has got a listen key or another token, and has had no [WebSocket through " +
				"Warder](../guides/websockets.md#point-the-bot-to-the-agent) for a minute",
		},
	}
}
