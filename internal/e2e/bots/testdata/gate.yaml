symbols: [BTC_USDT, ETH_USDT]
hosts: {/: api.gateio.ws}
encoding:
  POST /: json
  PUT /: json
  PATCH /: json
  POST /api/v4/futures/usdt/positions/: query
  POST /api/v4/futures/usdt/dual_: query
  POST /api/v4/futures/usdt/set_position_mode: query
id_format: "%d"
hedge: true
started_by_owner: [{market: spot, list: pov_orders}]

requests:
  - at: [POST /api/v4/spot/orders]
    market: spot
    params: &spot {currency_pair: $symbol, side: "$side(buy,sell)", type: limit, amount: $qty, price: $price}
  - at: [POST /api/v4/spot/orders]
    market: spot
    params: {currency_pair: $symbol, side: sell, type: market, amount: $qty, time_in_force: ioc}
  - at: [POST /api/v4/spot/orders]
    market: spot
    params: {currency_pair: $symbol, side: buy, type: market, amount: $money, time_in_force: ioc, action_mode: ACK|RESULT|FULL}
  - at: [POST /api/v4/spot/batch_orders]
    market: spot
    params: [*spot, *spot]
  - at: [POST /api/v4/spot/price_orders]
    market: spot
    params:
      market: $symbol
      put: {type: limit|limit|market, side: "$side(buy,sell)", amount: $qty, price: $stop_limit, account: normal}
      trigger: {price: $stop, rule: "$side(>=,<=)", expiration: "#86400"}
  - at: [PATCH /api/v4/spot/orders/$id]
    market: spot
    params: {currency_pair: $symbol, amount: $qty, price: $price}
  - at: [POST /api/v4/spot/amend_batch_orders]
    market: spot
    params: [{order_id: $id, currency_pair: $symbol, amount: $qty, price: $price}]
  - at: [DELETE /api/v4/spot/orders/$id]
    market: spot
    params: {currency_pair: $symbol}

  - at: [POST /api/v4/futures/usdt/orders]
    market: usdt
    params: &futures {contract: $symbol, size: "$side(,-)$qty", price: $price}
  - at: [POST /api/v4/futures/usdt/orders]
    market: usdt
    params: {<<: *futures, price: $price|0, tif: ioc, reduce_only: "#true|#false"}
  - at: [POST /api/v4/futures/usdt/orders]
    market: usdt
    params: {<<: *futures, tpsl_sl_trigger_price: $profit, tpsl_tp_trigger_price: $stop}
  - at: [POST /api/v4/futures/usdt/orders]
    market: usdt
    mode: one-way
    params: {contract: $symbol, size: "#0", price: $price|0, tif: ioc, close: "#true"}
  - at: [POST /api/v4/futures/usdt/orders]
    market: usdt
    mode: hedge
    params: {contract: $symbol, size: "#0", price: $price|0, tif: ioc, auto_size: close_long|close_short, reduce_only: "#true"}
  - at: [POST /api/v4/futures/usdt/batch_orders]
    market: usdt
    params: [*futures, *futures]
  - at: [POST /api/v4/futures/usdt/price_orders]
    market: usdt
    params:
      initial: {contract: $symbol, amount: "$side(,-)$qty", price: $stop_limit|0, tif: ioc|gtc, reduce_only: "#true|#false"}
      trigger: {price: $stop, rule: "$side(1,2)"}
  - at: [POST /api/v4/futures/usdt/bbo_orders]
    market: usdt
    params: {contract: $symbol, size: "$side(,-)$qty", direction: buy|sell, level: "#1", reduce_only: "#true|#false"}
  - at: [POST /api/v4/futures/usdt/autoorder/v1/trail/create, POST /api/v4/futures/usdt/autoorder/v1/chase/create]
    market: usdt
    params: {contract: $symbol, amount: "$side(,-)$qty", price_offset: 1%, price_limit: $price|0, reduce_only: "#true|#false"}
  - at: [PUT /api/v4/futures/usdt/orders/$id]
    market: usdt
    params: *futures
  - at: [POST /api/v4/futures/usdt/positions/$symbol/leverage, POST /api/v4/futures/usdt/dual_comp/positions/$symbol/leverage, POST /api/v4/futures/usdt/positions/$symbol/set_leverage]
    market: usdt
    params: {leverage: $leverage|0, cross_leverage_limit: $leverage|0}
  - at: [DELETE /api/v4/futures/usdt/orders, DELETE /api/v4/futures/usdt/price_orders]
    market: usdt
    params: {contract: $symbol}

values:
  "*": usdt|btc|BTC_USDT
  type: limit|market
  side: buy|sell
  account: spot|normal|margin|cross_margin|unified
  time_in_force: gtc|ioc|fok|poc
  tif: gtc|ioc|fok|poc
  text: t-$client_id
  action_mode: ACK|RESULT|FULL
  auto_borrow: "#true|#false"
  close: "#true|#false"
  is_close: "#true|#false"
  reduce_only: "#true|#false|TRUE"
  is_reduce_only: "#true|#false"
  auto_size: close_long|close_short
  rule: ">=|<=|#1|#2"
  strategy_type: "#0|#1"
  order_type: close-long-position|plan-close-long-position|plan-close-short-position
  pos_margin_mode: isolated|cross
  margin_mode: isolated|cross
  dual_mode: "true|false"
  position_mode: single|dual

ccxt: # freqtrade/exchange/gate.py
  - name: spot
    class: gate
    symbol: BTC/USDT
    time_in_force: [GTC, FOK, IOC, PO]
    market_needs_price: true
    stop_types: {limit: limit}
    stop_params: {stopPrice: $stop}
    find_stop_params: {stop: true}
  - &usdt
    name: futures
    class: gate
    symbol: BTC/USDT:USDT
    options: {defaultType: swap}
    prepare: [[setLeverage, 3, $symbol]]
    time_in_force: [GTC, FOK, IOC, PO]
    exit_params: {reduceOnly: true}
    stop_types: {limit: limit, market: market}
    stop_params: {stopPrice: $stop, price_type: 0}
    find_stop_params: {stop: true}
  - {<<: *usdt, name: futures in hedge mode, hedge: true}
  - {<<: *usdt, name: futures with decimal sizes, settings: {order_size_min: "0.1"}}
