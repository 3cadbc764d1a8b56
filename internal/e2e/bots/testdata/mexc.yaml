symbols: [BTCUSDT, ETHUSDT]
hosts: {/: api.mexc.com}
encoding: {POST /api/v1/: json, POST /open/: json}
never: [timestamp]

requests:
  - at: [POST /api/v3/order, POST /api/v3/order/test]
    market: spot
    params: &limit {symbol: $symbol, side: "$side(BUY,SELL)", type: LIMIT, quantity: $qty, price: $price}
  - at: [POST /api/v3/order]
    market: spot
    params: {<<: *limit, type: LIMIT_MAKER|IMMEDIATE_OR_CANCEL|FILL_OR_KILL}
  - at: [POST /api/v3/order]
    market: spot
    params: &market {symbol: $symbol, side: "$side(BUY,SELL)", type: MARKET, quantity: $qty}
  - at: [POST /api/v3/order]
    market: spot
    params: {symbol: $symbol, side: "$side(BUY,SELL)", type: MARKET, quoteOrderQty: $money}
  - at: [POST /api/v3/batchOrders]
    market: spot
    params: {batchOrders: [*limit, *market]}
  - at: [DELETE /api/v3/order]
    market: spot
    params: {symbol: $symbol, orderId: $id}

values:
  type: LIMIT|MARKET|LIMIT_MAKER|IMMEDIATE_OR_CANCEL|FILL_OR_KILL
  side: BUY|SELL
  quoteOrderQty: $money
  recvWindow: "5000"

ccxt: # MEXC has no spot stops
  - &spot {name: spot, class: mexc, symbol: BTC/USDT, time_in_force: [GTC, FOK, IOC, PO]}
  - {<<: *spot, name: spot for amounts of money, time_in_force: [GTC], market_needs_price: true}
