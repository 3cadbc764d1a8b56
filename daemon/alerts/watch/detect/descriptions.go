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
			Rule: "money leaves the account within an hour after Warder passed a transfer, a withdrawal or a `credential.sign` in the same " +
				"namespace",
		},
		{
			Kind: MissingCoins,
			Text: "the balance lacks cash or coins of the bots, and no order or outflow explains that",
			Rule: "the balance [lacks cash, or coins of the bots](counting.md#balances), and no other alert explains that",
		},
		{
			Kind: KeyChange,
			Text: "a new key at the exchange, or new rights of the stored key",
			Rule: "the account has a new API key, or the stored key gains a permission or an allowed IP address",
		},
		{
			Kind: Blind,
			Text: "Warder cannot review an account, or cannot tell whose an order is",
			Rule: "Warder has twice in a row failed to read the account's history, has left a period unchecked, or cannot tell whether an " +
				"order is its own",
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
			Rule: "two IP addresses use one certificate at the same time, unless both appeared in the first three days; or, even in those " +
				"days, an identity presents another's lease",
		},
		{
			Kind: OrderRate, NeedsLearning: true,
			Text: "far more orders in a minute than usual",
			Rule: "a bot sends at least 20 orders in a minute, and far more than usual",
		},
		{
			Kind: OrderSize, NeedsLearning: true,
			Text: "a far larger order than usual",
			Rule: "an order is far larger than both the bot's usual order for that symbol and its position",
		},
		{
			Kind: NewSymbol, NeedsLearning: true,
			Text: "a symbol that the bot has not traded before",
			Rule: "the exchange accepts an order for a symbol that the bot has never traded",
		},
		{
			Kind: UnusualHour, NeedsLearning: true,
			Text: "a bot works at an hour at which it usually rests",
			Rule: "a bot is active at an unusual hour: for example at 03:30 UTC, after 14 days without requests between 02:00 and 05:00",
		},
		{
			Kind: Errors, NeedsLearning: true,
			Text: "the exchange rejects far more of a bot's requests than usual",
			Rule: "in 10 minutes, the exchange rejects at least 10 of a bot's requests; the rejected share is at least 25 %, and far above " +
				"the usual",
		},
		{
			Kind: Refusals, NeedsLearning: true,
			Text: "Warder refuses many requests of an identity",
			Rule: "in 10 minutes, Warder refuses at least 10 of an identity's requests, and far more than usual; halts do not count",
		},
		{
			Kind: Silence,
			Text: "a bot or its agent is silent while the bot holds a position",
			Rule: "a bot holds a position, and either its agent has not reported for 75 s, or the bot pauses far longer than usual",
		},
		{
			Kind: SelfTrade,
			Text: "two bots of a namespace seem to trade with each other",
			Rule: "three times in 10 minutes, a bot's order matches the price or quantity of another bot's opposite order from the last 10 s",
		},
		{
			Kind: CancelBurst, NeedsLearning: true,
			Text: "many orders are cancelled at once",
			Rule: "a bot cancels within a second of ordering, at least 20 times in a minute and far more often than usual",
		},
		{
			Kind: Spoofing, NeedsLearning: true,
			Text: "large orders are cancelled after a fill on the other side",
			Rule: "a bot gets a fill, and then cancels an opposite order at least five times as large; this happens three times in 10 " +
				"minutes, and far more often than usual",
		},
		{
			Kind: BadPrice,
			Text: "a price is stale, frozen, jumps, or is far from other exchanges",
			Rule: "a [price](#prices) is suspect",
		},
		{
			Kind: ManySecrets, NeedsLearning: true,
			Text: "far more secrets are read than usual",
			Rule: "in 10 minutes, an identity reads 10 secrets for the first time, or at least 10 secrets and far more than usual. In its " +
				"first three days, the threshold is 100 secrets",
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
			Rule: "a node refuses a closing order, a spot sale, a cancellation, or [a request that precedes a stop order](#blocked-bots). An " +
				"AI model that tries to sell too many coins raises no alert",
		},
		{
			Kind: BlockedEntries,
			Text: "a bot reaches a limit, or Warder refuses all its entries for a minute",
			Rule: "an opening order exceeds a limit on positions, exposure or turnover; Warder [shrinks an order](counting.md#exits) by " +
				"adding `reduceOnly`; or a node has refused all of a bot's opening orders for a minute",
		},
		{
			Kind: SaleInDoubt,
			Text: "a bot sells coins that it does not have for certain, or Warder cannot find out which it has",
			Rule: "a bot sells [coins that it may not own](../guides/limits.md#sales-in-doubt), or Warder cannot determine which coins the " +
				"bot owns",
		},
		{
			Kind: Oversold,
			Text: "a bot has sold more than its own coins",
			Rule: "a bot has sold more coins than it owns",
		},
		{
			Kind: LostStop,
			Text: "closing or a loss halt has cancelled a stop or a take-profit, and the position may still be open",
			Rule: "a position may be open without its stop or take-profit, because [`warder close`](../guides/closing.md#stops) or a loss " +
				"halt has cancelled that order, or closing has not finished",
		},
		{
			Kind: LostBudget,
			Text: "the bots of a credential have lost their budget, and no drawdown stops them",
			Rule: "the [drawdown](counting.md#drawdown) reaches the amount of `--max-position`; only with a daily loss limit and without " +
				"`--max-drawdown`",
		},
		{
			Kind: HighEquity,
			Text: "an account holds nearly as much as --max-equity allows, or more",
			Rule: "the account's equity exceeds 90 % of an enforced [`--max-equity`](../guides/limits.md#bound-what-futures-can-lose); the " +
				"alert repeats above 100 %",
		},
		{
			Kind: NoStream,
			Text: "a bot gets the token for a private stream, and opens no WebSocket through Warder",
			Rule: "a bot has got a listen key or another token, and has had no [WebSocket through " +
				"Warder](../guides/websockets.md#point-the-bot-to-the-agent) for a minute",
		},
	}
}
