symbols: [BTCUSDT, ETHUSDT]
hosts: {/: api.bybit.com}
encoding: {POST /: json}
id_format: "%d"
hedge: true
started_by_owner: [{market: spot, list: strategy}, {market: linear, list: strategy}]

requests:
  - at: [POST /v5/order/create]
    market: spot
    params: &spot {category: spot, symbol: $symbol, side: "$side(Buy,Sell)", orderType: Limit, qty: $qty, price: $price}
  - at: [POST /v5/order/create]
    market: spot
    params: {category: spot, symbol: $symbol, side: "$side(Buy,Sell)", orderType: Market, qty: $qty, marketUnit: baseCoin}
  - at: [POST /v5/order/create]
    market: spot
    params: {category: spot, symbol: $symbol, side: "$side(Buy,Sell)", orderType: Market, qty: $money, marketUnit: quoteCoin}
  - at: [POST /v5/order/create]
    market: spot
    params: {<<: *spot, orderType: Limit|Market, marketUnit: baseCoin, price: $stop_limit, triggerPrice: $stop, orderFilter: StopOrder|tpslOrder}
  - at: [POST /v5/order/create]
    market: spot
    params: {<<: *spot, stopLoss: $profit, slOrderType: Limit, slLimitPrice: $profit_limit, takeProfit: $stop, tpOrderType: Market}
  - at: [POST /v5/order/create-batch]
    market: spot
    params: {category: spot, request: [*spot, *spot]}
  - at: [POST /v5/order/amend]
    market: spot
    params: {category: spot, symbol: $symbol, orderId: $id, qty: $qty, price: $price}

  - at: [POST /v5/order/create]
    market: linear
    mode: one-way
    params: &linear {category: linear, symbol: $symbol, side: "$side(Buy,Sell)", orderType: Limit, qty: $qty, price: $price}
  - at: [POST /v5/order/create]
    market: linear
    mode: one-way
    params: {<<: *linear, orderType: Limit|Market, reduceOnly: "#true|#false"}
  - at: [POST /v5/order/create]
    market: linear
    mode: hedge
    params: {<<: *linear, orderType: Limit|Market, positionIdx: "#1|#2"}
  - at: [POST /v5/order/create]
    market: linear
    params: {<<: *linear, orderType: Limit|Market, price: $stop_limit, triggerPrice: $stop, triggerDirection: "$side(1,2)", positionIdx: "#0|#0|#1|#2"}
  - at: [POST /v5/order/create]
    market: linear
    mode: one-way
    params: {<<: *linear, tpslMode: Partial, stopLoss: $profit, slOrderType: Limit, slLimitPrice: $profit_limit, takeProfit: $stop}
  - at: [POST /v5/order/create]
    market: linear
    mode: one-way
    params: {category: linear, symbol: $symbol, side: "$side(Buy,Sell)", orderType: Market, qty: "0", reduceOnly: "#true", closeOnTrigger: "#true"}
  - at: [POST /v5/order/create-batch]
    market: linear
    mode: one-way
    params: {category: linear, request: [*linear, *linear]}
  - at: [POST /v5/order/amend]
    market: linear
    params: &amendment {category: linear, symbol: $symbol, orderId: $id, qty: $qty, price: $price}
  - at: [POST /v5/order/amend-batch]
    market: linear
    params: {category: linear, request: [*amendment]}
  - at: [POST /v5/position/trading-stop]
    market: linear
    params: {category: linear, symbol: $symbol, positionIdx: "#0|#1|#2", tpslMode: Full|Partial, stopLoss: $stop, slSize: $qty, slOrderType: Market|Limit, slLimitPrice: $stop_limit}
  - at: [POST /v5/position/set-leverage, POST /v5/position/switch-isolated]
    market: linear
    params: {category: linear, symbol: $symbol, buyLeverage: $leverage, sellLeverage: $leverage}
  - at: [POST /v5/order/cancel]
    market: linear
    params: {category: linear, symbol: $symbol, orderId: $id}
  - at: [POST /v5/order/cancel-all]
    market: spot
    params: {category: spot, symbol: $symbol, orderFilter: Order|StopOrder|tpslOrder}

  - at: [POST /v5/order/create]
    market: inverse
    mode: one-way
    params: {<<: *linear, category: inverse}

values:
  category: spot|linear|inverse|option|Spot
  side: Buy|Sell|buy
  orderType: Limit|Market|market
  marketUnit: baseCoin|quoteCoin|basecoin
  isLeverage: "#0|#1|1"
  timeInForce: GTC|IOC|FOK|PostOnly
  orderFilter: Order|StopOrder|tpslOrder
  triggerDirection: "#1|#2|#0"
  positionIdx: "#0|#1|#2"
  position_idx: "#0|#1"
  reduceOnly: "#true|#false|true|TRUE"
  closeOnTrigger: "#true|#false"
  tpslMode: Full|Partial
  tpOrderType: Market|Limit
  slOrderType: Market|Limit
  takeProfit: $stop|$profit
  stopLoss: $stop|$profit
  bboSideType: Queue|Counterparty
  tradeMode: "#0|#1"
  mode: "#0|#3"
  setMarginMode: ISOLATED_MARGIN|REGULAR_MARGIN|PORTFOLIO_MARGIN

ccxt: # freqtrade/exchange/bybit.py
  - name: spot
    class: bybit
    symbol: BTC/USDT
    options: {defaultType: spot}
    pause: 100 # an address may send 600 requests in 5 seconds
    start: [[isUnifiedEnabled]]
    time_in_force: [GTC, FOK, IOC, PO]
    stop_types: {limit: limit, market: market}
    stop_params: {stopLossPrice: $stop}
    find_params: {acknowledged: true}
    find_stop_params: {acknowledged: true, orderFilter: tpslOrder}
  - &futures
    name: futures
    class: bybit
    symbol: BTC/USDT:USDT
    pause: 100
    start: [[setPositionMode, false], [isUnifiedEnabled]]
    prepare: [[setMarginMode, isolated, $symbol, {leverage: 3}], [setLeverage, 3, $symbol]]
    time_in_force: [GTC, FOK, IOC, PO]
    entry_params: {position_idx: 0}
    exit_params: {reduceOnly: true, position_idx: 0}
    stop_types: {limit: limit, market: market}
    stop_params: {stopLossPrice: $stop, triggerBy: LastPrice}
    find_params: {acknowledged: true}
    find_stop_params: {acknowledged: true}
  - <<: *futures
    name: futures in hedge mode
    hedge: true
    start: [[isUnifiedEnabled]]
    entry_params: {hedged: true}
    exit_params: {hedged: true, reduceOnly: true}
