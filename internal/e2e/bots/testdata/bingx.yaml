symbols: [BTC-USDT, ETH-USDT]
hosts: {/: open-api.bingx.com}
never: [timestamp]

requests:
  - at: [POST /openApi/spot/v1/trade/order]
    market: spot
    params: &limit {symbol: $symbol, side: "$side(BUY,SELL)", type: LIMIT, quantity: $qty, price: $price}
  - at: [POST /openApi/spot/v1/trade/order]
    market: spot
    params: &market {symbol: $symbol, side: "$side(BUY,SELL)", type: MARKET, quantity: $qty}
  - at: [POST /openApi/spot/v1/trade/order]
    market: spot
    params: {symbol: $symbol, side: "$side(BUY,SELL)", type: MARKET|LIMIT|TRIGGER_MARKET, quoteOrderQty: $money, price: $price, stopPrice: $stop}
  - at: [POST /openApi/spot/v1/trade/order]
    market: spot
    params: &stop {<<: *limit, type: TAKE_STOP_LIMIT|TRIGGER_LIMIT, stopPrice: $stop, price: $stop_limit}
  - at: [POST /openApi/spot/v1/trade/order]
    market: spot
    params: {<<: *market, type: TAKE_STOP_MARKET|TRIGGER_MARKET, stopPrice: $stop|$profit}
  - at: [POST /openApi/spot/v1/trade/batchOrders]
    market: spot
    params: {data: [*limit, *market], sync: "true"}
  - at: [POST /openApi/spot/v1/trade/order/cancelReplace]
    market: spot
    params: {<<: *limit, cancelOrderId: $id, cancelReplaceMode: STOP_ON_FAILURE|ALLOW_FAILURE}
  - at: [POST /openApi/spot/v1/trade/order/cancelReplace]
    market: spot
    params: {<<: *stop, cancelOrderId: $id, cancelReplaceMode: STOP_ON_FAILURE|ALLOW_FAILURE}
  - at: [POST /openApi/spot/v1/oco/order]
    market: spot
    params: {symbol: $symbol, side: "$side(BUY,SELL)", quantity: $qty, limitPrice: $price, triggerPrice: $stop, orderPrice: $stop_limit}
  - at: [POST /openApi/spot/v1/trade/cancel]
    market: spot
    params: {symbol: $symbol, orderId: $id}

values:
  type: LIMIT|MARKET|TAKE_STOP_LIMIT|TAKE_STOP_MARKET|TRIGGER_LIMIT|TRIGGER_MARKET
  side: BUY|SELL
  quoteOrderQty: $money
  timeInForce: GTC|IOC|FOK|PostOnly
  cancelReplaceMode: STOP_ON_FAILURE|ALLOW_FAILURE
  cancelRestrictions: NEW|PENDING|PARTIALLY_FILLED
  cancelClientOrderId: $old_client_id
  cancelClientOrderID: $old_client_id
  recvWindow: "5000"

ccxt: # freqtrade/exchange/bingx.py
  - &spot
    name: spot
    class: bingx
    symbol: BTC/USDT
    time_in_force: [GTC, IOC, PO]
    stop_types: {limit: limit, market: market}
    stop_params: {stopLossPrice: $stop}
  - {<<: *spot, name: spot for amounts of money, time_in_force: [GTC], market_needs_price: true, stop_params: {triggerPrice: $stop}}
