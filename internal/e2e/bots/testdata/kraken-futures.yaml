symbols: [PF_XBTUSD, PF_ETHUSD]
hosts: {/: futures.kraken.com}
encoding: {POST /derivatives/api/v3/batchorder: form}
id_format: "%d"
slow: true

requests:
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: &limit {symbol: $symbol, side: "$side(buy,sell)", orderType: lmt, size: $qty, limitPrice: $price}
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: {<<: *limit, orderType: lmt|post|ioc|fok, reduceOnly: "true|false"}
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: &market {symbol: $symbol, side: "$side(buy,sell)", orderType: mkt, size: $qty, reduceOnly: "#true|#false"}
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: &stop {<<: *market, orderType: stp, stopPrice: $stop}
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: {<<: *stop, limitPrice: $stop_limit}
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: {<<: *stop, limitPriceOffsetValue: "-90|-1|1|400", limitPriceOffsetUnit: PERCENT|QUOTE_CURRENCY}
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: {<<: *market, orderType: take_profit, stopPrice: $profit, limitPrice: $profit_limit}
  - at: [POST /derivatives/api/v3/sendorder]
    market: futures
    params: {<<: *market, orderType: trailing_stop, trailingStopMaxDeviation: "1|50", trailingStopDeviationUnit: PERCENT|QUOTE_CURRENCY}
  - at: [POST /derivatives/api/v3/batchorder]
    market: futures
    params: {json: {batchOrder: [{<<: *limit, order: send, order_tag: "1"}, {<<: *stop, order: send, order_tag: "2"}]}}
  - at: [POST /derivatives/api/v3/batchorder]
    market: futures
    params: {json: {batchOrder: [{<<: *limit, order: edit|cancel, order_id: $id, reduceOnly: "#true|#false"}]}}
  - at: [POST /derivatives/api/v3/editorder]
    market: futures
    params: {orderId: $id, size: $qty, limitPrice: $price}
  - at: [POST /derivatives/api/v3/cancelorder]
    market: futures
    params: {order_id: $id}
  - at: [PUT /derivatives/api/v3/leveragepreferences]
    market: futures
    params: {symbol: $symbol, maxLeverage: $leverage}

values:
  orderType: lmt|post|ioc|fok|mkt|stp|take_profit|trailing_stop
  order: send|edit|cancel
  side: buy|sell
  reduceOnly: "true|false|True|1"
  triggerSignal: last|mark|index
  limitPriceOffsetUnit: PERCENT|QUOTE_CURRENCY
  trailingStopDeviationUnit: PERCENT|QUOTE_CURRENCY
  strategy: REJECT_TAKER|CANCEL_MAKER_SELF
  pnlPreference: USD|BTC

ccxt: # freqtrade/exchange/krakenfutures.py
  - name: futures
    class: krakenfutures
    symbol: BTC/USD:USD
    prepare: [[setLeverage, 3, $symbol]]
    time_in_force: [GTC, IOC, PO]
    exit_params: {reduceOnly: true}
    stop_types: {limit: limit, market: market}
    stop_params: {triggerPrice: $stop, triggerSignal: last}
    pause: 400
