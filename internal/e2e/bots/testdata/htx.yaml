symbols: [btcusdt, ethusdt]
hosts: {/: api.huobi.pro, /api/v1/: api.hbdm.com, /v5/: api.hbdm.com, /swap-api/: api.hbdm.com, /linear-swap-api/: api.hbdm.com}
encoding: {POST /: json}

requests:
  - at: [POST /v1/order/orders/place]
    market: spot
    params: &limit {account-id: "100009", symbol: $symbol, type: "$side(buy,sell)-limit", amount: $qty, price: $price}
  - at: [POST /v1/order/orders/place]
    market: spot
    params: {<<: *limit, type: "$side(buy,sell)-ioc|$side(buy,sell)-limit-maker|$side(buy,sell)-limit-fok"}
  - at: [POST /v1/order/orders/place]
    market: spot
    params: &purchase {account-id: "100009", symbol: $symbol, type: buy-market, amount: $money}
  - at: [POST /v1/order/orders/place]
    market: spot
    params: {<<: *purchase, type: sell-market, amount: $qty}
  - at: [POST /v1/order/orders/place]
    market: spot
    params: {<<: *limit, type: "$side(buy,sell)-stop-limit", stop-price: $stop, price: $stop_limit, operator: "$side(gte,lte)"}
  - at: [POST /v1/order/batch-orders]
    market: spot
    params: [*limit, *limit]
  - at: [POST /v2/algo-orders]
    market: spot
    params:
      accountId: "#100009|#100008"
      symbol: $symbol
      orderSide: "$side(buy,sell)"
      orderType: limit
      orderSize: $qty
      orderPrice: $stop_limit
      stopPrice: $stop
      clientOrderId: $client_id
  - at: [POST /v1/order/orders/$id/submitcancel]
    market: spot

  - at: [POST /v1/order/orders/place]
    market: margin
    params: {<<: *limit, account-id: "100008", source: super-margin-api}

values:
  account-id: 100009|100008
  source: spot-api|api|margin-api|super-margin-api
  type: buy-limit|sell-limit|buy-market|sell-market|buy-ioc|sell-stop-limit|buy-stop-limit-fok
  amount: $qty|$money
  operator: gte|lte
  client-order-id: $client_id|$old_client_id
  orderType: limit|market
  orderSide: buy|sell
  orderValue: $money
  trailingRate: "0.02"

ccxt: # freqtrade/exchange/htx.py
  - name: spot
    class: htx
    symbol: BTC/USDT
    time_in_force: [GTC, FOK, IOC, PO]
    market_needs_price: true
    stop_types: {limit: stop-limit}
    stop_params: {stopPrice: $stop, operator: lte}
