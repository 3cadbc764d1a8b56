ccxt:
  - {name: futures, class: krakenfutures, symbol: "BTC/USD:USD", amount: 0.002, first: watchTicker}
