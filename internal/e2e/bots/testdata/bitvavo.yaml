symbols: [BTC-USDC, ETH-USDC]
hosts: {/: api.bitvavo.com}
encoding: {POST /: json, PUT /: json}

requests:
  - at: [POST /v2/order]
    market: spot
    params: &limit {<<: &order {market: $symbol, side: "$side(buy,sell)", operatorId: 7}, orderType: limit, amount: $qty, price: $price}
  - at: [POST /v2/order]
    market: spot
    params: {<<: *order, orderType: market, amount: $qty, clientOrderId: $uuid}
  - at: [POST /v2/order]
    market: spot
    params: {<<: *order, orderType: market, amountQuote: $money}
  - at: [POST /v2/order]
    market: spot
    params: {<<: [&stop {triggerAmount: $stop, triggerType: price, triggerReference: lastTrade}, *order], orderType: stopLoss, amount: $qty}
  - at: [POST /v2/order]
    market: spot
    params: {<<: [*stop, *order], orderType: stopLoss|takeProfit, amountQuote: $money}
  - at: [POST /v2/order]
    market: spot
    params: {<<: [*stop, *limit], orderType: stopLossLimit, price: $stop_limit}
  - at: [POST /v2/order]
    market: spot
    params: {<<: [*stop, *limit], orderType: takeProfitLimit, triggerAmount: $profit, price: $profit_limit}
  - at: [PUT /v2/order]
    market: spot
    params: {<<: &open {market: $symbol, orderId: $id, operatorId: 7}, amount: $qty, price: $price}
  - at: [PUT /v2/order]
    market: spot
    params: {<<: *open, amountQuote: $money, price: $price}
  - at: [PUT /v2/order]
    market: spot
    params: {<<: *open, amountRemaining: $qty, triggerAmount: $stop}
  - at: [DELETE /v2/order]
    market: spot
    params: *open

values:
  orderType: market|limit|stopLoss|stopLossLimit|takeProfit|takeProfitLimit
  side: buy|sell
  timeInForce: GTC|IOC|FOK
  triggerReference: lastTrade|bestBid|bestAsk|midPrice
  clientOrderId: $uuid|$old_client_id
  postOnly: "#true|#false"
  responseRequired: "#true|#false"

ccxt:
  - name: spot
    class: bitvavo
    symbol: BTC/USDC
    options: {operatorId: 7}
    time_in_force: [GTC, IOC, FOK, PO]
    stop_types: {limit: limit, market: market}
    stop_params: {stopLossPrice: $stop}
