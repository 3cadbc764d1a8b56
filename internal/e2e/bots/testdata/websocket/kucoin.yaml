ccxt:
  - {name: spot, class: kucoin, symbol: BTC/USDT, amount: 0.002}
  - {name: futures, class: kucoinfutures, symbol: "BTC/USDT:USDT", amount: 2}
  - {name: unified, class: kucoin, symbol: BTC/USDT, amount: 0.002, settings: {accountMode: UNIFIED}}
