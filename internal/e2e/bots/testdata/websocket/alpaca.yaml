ccxt:
  - {name: crypto, class: alpaca, symbol: BTC/USD, amount: 0.002, first: watchTicker}
