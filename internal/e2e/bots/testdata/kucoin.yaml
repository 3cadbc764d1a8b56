symbols: [BTC-USDT, ETH-USDT, XBTUSDTM, ETHUSDTM]
hosts: {/: api.kucoin.com}
encoding: {POST /: json}
hedge: true
settings: {hf: true|false, accountMode: CLASSIC|CLASSIC|UNIFIED}
cancel_only: [margin, spot-oco, margin-oco, copy-trading]
not_covered: [margin-oco, copy-trading]

requests:
  - at: &spot [POST /api/v1/hf/orders, POST /api/v1/orders, POST /api/v1/hf/orders/sync, POST /api/v1/hf/orders/test, POST /api/v1/orders/test]
    market: spot
    params: &limit {symbol: $symbol, side: "$side(buy,sell)", type: limit, size: $qty, price: $price, clientOid: $client_id}
  - at: &futures [POST api-futures.kucoin.com/api/v1/orders]
    market: futures
    mode: one-way
    params: &lots {symbol: $symbol, side: "$side(buy,sell)", type: limit, size: "#$qty", price: $price, leverage: "#1", clientOid: $client_id}
  - {at: *spot, market: spot, params: &market {symbol: $symbol, side: "$side(buy,sell)", type: market, size: $qty}}
  - {at: *spot, market: spot, params: {symbol: $symbol, side: "$side(buy,sell)", type: market, funds: $money}}
  - {at: [POST /api/v1/stop-order], market: spot, params: {<<: *limit, stop: "$side(entry,loss)", stopPrice: $stop, price: $stop_limit}}
  - {at: [POST /api/v1/stop-order], market: spot, params: {<<: *market, stop: entry|loss, stopPrice: $stop|$profit}}
  - {at: [POST /api/v1/hf/orders/multi, POST /api/v1/hf/orders/multi/sync], market: spot, params: {orderList: [*limit, *market]}}
  - {at: [POST /api/v1/orders/multi], market: spot, params: {symbol: $symbol, orderList: [*limit]}}
  - at: [POST /api/v3/oco/order, POST /api/v3/hf/margin/oco-order]
    market: spot
    params: {symbol: $symbol, side: "$side(buy,sell)", size: $qty, price: $price, stopPrice: $stop, limitPrice: $stop_limit}
  - {at: [POST /api/v1/hf/orders/alter], market: spot, params: {symbol: $symbol, orderId: $id, newSize: $qty, newPrice: $price}}
  - {at: [DELETE /api/v1/hf/orders/$id], market: spot, params: {symbol: $symbol}}
  - {at: [POST /api/v3/hf/margin/order, POST /api/v1/margin/order], market: margin, params: {<<: *limit, isIsolated: "#true|#false", autoBorrow: "#true|#false"}}
  - {at: [POST /api/v3/hf/margin/stop-order], market: margin, params: {<<: *limit, stop: "$side(entry,loss)", stopPrice: $stop, price: $stop_limit}}

  - {at: *futures, market: futures, mode: one-way, params: {<<: *lots, type: limit|market, leverage: $leverage, reduceOnly: "#true|#false"}}
  - {at: *futures, market: futures, mode: hedge, params: {<<: *lots, type: limit|market, positionSide: LONG|SHORT, reduceOnly: "#true|#false"}}
  - {at: *futures, market: futures, mode: one-way, params: {symbol: $symbol, side: "$side(buy,sell)", type: limit|market, valueQty: $money, price: $price}}
  - {at: *futures, market: futures, mode: one-way, params: {symbol: $symbol, side: buy|sell, type: limit|market, closeOrder: "#true", price: $price}}
  - {at: *futures, market: futures, mode: one-way, params: &stop {<<: *lots, type: limit|market, stop: "$side(up,down)", stopPrice: $stop, stopPriceType: TP, price: $stop_limit}}
  - {at: *futures, market: futures, mode: one-way, params: {<<: *stop, reduceOnly: "#true"}}
  - {at: *futures, market: futures, mode: hedge, params: {<<: *stop, positionSide: LONG|SHORT}}
  - at: [POST api-futures.kucoin.com/api/v1/st-orders, POST api-futures.kucoin.com/api/v1/copy-trade/futures/st-orders]
    market: futures
    mode: one-way
    params: {<<: *lots, triggerStopUpPrice: $stop|$profit, triggerStopDownPrice: $stop|$profit}
  - {at: [POST api-futures.kucoin.com/api/v1/copy-trade/futures/orders, POST api-futures.kucoin.com/api/v1/orders/test], market: futures, mode: one-way, params: *lots}
  - {at: [POST api-futures.kucoin.com/api/v1/orders/multi], market: futures, mode: one-way, params: [*lots, *stop]}
  - {at: [POST /api/v2/changeCrossUserLeverage], market: futures, params: {symbol: $symbol, leverage: $leverage}}
  - {at: [POST /api/v2/position/switchPositionMode], market: futures, params: {positionMode: 0|1}}

  - at: &unified [POST /api/ua/v1/*/order/place, POST /api/ua/v2/unified/order/place]
    market: spot
    params: &pair {tradeType: SPOT, symbol: $symbol, side: "$side(BUY,SELL)", orderType: LIMIT|MARKET, sizeUnit: BASECCY, size: $qty, price: $price}
  - {at: *unified, market: spot, params: {<<: *pair, sizeUnit: QUOTECCY, size: $money}}
  - {at: *unified, market: spot, params: {<<: *pair, triggerDirection: "$side(UP,DOWN)", triggerPrice: $stop, price: $stop_limit}}
  - {at: *unified, market: futures, mode: one-way, params: {<<: *pair, tradeType: FUTURES, sizeUnit: UNIT, reduceOnly: "#true|#false", slTriggerPrice: $profit}}
  - {at: [POST /api/ua/v1/*/order/place-batch, POST /api/ua/v2/unified/order/place-batch], market: spot, params: {tradeType: SPOT, orderList: [*pair]}}

values:
  "*": unified|classic
  side: buy|sell
  type: limit|market
  orderType: LIMIT|MARKET
  tradeType: TRADE|MARGIN_TRADE|MARGIN_ISOLATED_TRADE|SPOT|FUTURES|MARGIN|CROSS
  sizeUnit: BASECCY|QUOTECCY|UNIT
  stop: loss|entry|up|down
  triggerDirection: UP|DOWN
  timeInForce: GTC|IOC|FOK
  positionSide: BOTH|LONG|SHORT
  positionMode: 0|1
  marginMode: ISOLATED|CROSS
  marginModel: isolated|cross
  accountType: CLASSIC|UNIFIED
  qty: $coins
  valueQty: $money
  reduceOnly: &flag "#true|#false"
  closeOrder: *flag
  autoBorrow: *flag
  isIsolated: *flag
  postOnly: *flag

# freqtrade/exchange/kucoin.py. freqtrade does not trade futures at KuCoin, so those runs use ccxt's own parameters.
ccxt:
  - &spot_run
    name: spot
    class: kucoin
    symbol: BTC/USDT
    time_in_force: [GTC, FOK, IOC, PO]
    stop_types: {limit: limit, market: market}
    stop_params: {stopPrice: $stop, stop: loss}
    settings: {hf: false}
  - {<<: *spot_run, name: spot with the newer API, settings: {hf: true}, find_stop_params: {stop: true}}
  - &futures_run
    name: futures
    class: kucoinfutures
    symbol: BTC/USDT:USDT
    prepare: [[setMarginMode, cross, $symbol], [setLeverage, 3, $symbol]]
    time_in_force: [GTC, IOC, PO]
    entry_params: {marginMode: cross, leverage: 3}
    exit_params: {marginMode: cross, reduceOnly: true}
    stop_types: {limit: limit, market: market}
    stop_params: {stopLossPrice: $stop}
  - <<: *futures_run
    name: hedge
    hedge: true
    start: [[setPositionMode, true]]
    entry_params: {marginMode: cross, hedged: true}
    exit_params: {marginMode: cross, hedged: true, reduceOnly: true}
  - {<<: *spot_run, name: unified spot, settings: {accountMode: UNIFIED}, stop_params: {stopLossPrice: $stop}}
  - {<<: *futures_run, name: unified futures, class: kucoin, settings: {accountMode: UNIFIED}, prepare: [[setLeverage, 3, $symbol]], entry_params: {}, exit_params: {reduceOnly: true}}
