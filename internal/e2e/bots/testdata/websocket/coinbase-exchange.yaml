symbols: [BTC-USD]
ccxt:
  - {name: spot, class: coinbaseexchange, symbol: BTC/USD, amount: 0.002}
