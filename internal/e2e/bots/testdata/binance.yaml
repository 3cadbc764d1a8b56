symbols: [BTCUSDT, ETHUSDT]
hosts: {/: api.binance.com, /fapi/: fapi.binance.com, /dapi/: dapi.binance.com, /eapi/: eapi.binance.com, /papi/: papi.binance.com}
never: [signature, timestamp, recvWindow]
id_format: "%d"
hedge: true
cancel_only: [options, cross, isolated, portfolio, portfolio-stops, custody, shares]
not_covered: [options, portfolio, portfolio-stops, custody, shares]

requests:
  - at: [POST /api/v3/order, POST /api/v3/order/test, POST /api/v3/sor/order, POST /api/v3/sor/order/test, POST /sapi/v1/custodian/order]
    market: spot
    params: &limit
      <<: &order {symbol: $symbol, side: "$side(BUY,SELL)", quantity: $qty}
      type: LIMIT
      timeInForce: GTC
      price: $price
  - {at: [POST /api/v3/order], market: spot, params: {<<: *limit, timeInForce: GTC|IOC|FOK, newClientOrderId: $client_id, newOrderRespType: ACK|RESULT|FULL}}
  - {at: [POST /api/v3/order], market: spot, params: {<<: *order, type: LIMIT_MAKER, price: $price}}
  - {at: [POST /api/v3/order, POST /api/v3/sor/order], market: spot, params: &market {<<: *order, type: MARKET}}
  - {at: [POST /api/v3/order], market: spot, params: &for_money {symbol: $symbol, side: "$side(BUY,SELL)", type: MARKET, quoteOrderQty: $money}}
  - {at: [POST /api/v3/order], market: spot, params: {<<: *order, type: STOP_LOSS, stopPrice: $stop}}
  - {at: [POST /api/v3/order], market: spot, params: &stop_limit {<<: *limit, type: STOP_LOSS_LIMIT, stopPrice: $stop, price: $stop_limit}}
  - {at: [POST /api/v3/order], market: spot, params: {<<: *order, type: TAKE_PROFIT, stopPrice: $profit}}
  - {at: [POST /api/v3/order], market: spot, params: {<<: *limit, type: TAKE_PROFIT_LIMIT, stopPrice: $profit, price: $profit_limit}}
  - {at: [POST /api/v3/order], market: spot, params: {<<: *order, type: STOP_LOSS, trailingDelta: 100|1000}}
  - {at: [POST /api/v3/order/cancelReplace], market: spot, params: &replace {<<: *limit, cancelOrderId: $id, cancelReplaceMode: STOP_ON_FAILURE|ALLOW_FAILURE}}
  - {at: [PUT /api/v3/order/amend/keepPriority], market: spot, params: {symbol: $symbol, orderId: $id, newQty: $qty}}
  - {at: [DELETE /api/v3/order], market: spot, params: {symbol: $symbol, orderId: $id}}
  - at: [POST /api/v3/order/oco, POST /sapi/v1/custodian/ocoOrder]
    market: spot
    params: &old_oco {<<: *order, price: $profit, stopPrice: $stop, stopLimitPrice: $stop_limit, stopLimitTimeInForce: GTC}
  - at: [POST /api/v3/orderList/oco]
    market: spot
    params: {<<: *order, aboveType: LIMIT_MAKER, abovePrice: $profit, belowType: STOP_LOSS|STOP_LOSS_LIMIT, belowStopPrice: $stop, belowPrice: $stop_limit}
  - at: [POST /api/v3/orderList/oto]
    market: spot
    params: &oto
      <<: &opo
        <<: &working {symbol: $symbol, workingType: LIMIT, workingSide: "$side(BUY,SELL)", workingQuantity: $qty, workingPrice: $price, pendingSide: "$side(SELL,BUY)"}
        pendingType: LIMIT|MARKET|STOP_LOSS
        pendingPrice: $stop
        pendingStopPrice: $profit
      pendingQuantity: $qty
  - {at: [POST /api/v3/orderList/opo], market: spot, params: *opo}
  - at: [POST /api/v3/orderList/otoco]
    market: spot
    params: &otoco
      <<: &opoco
        <<: *working
        pendingAboveType: LIMIT_MAKER
        pendingAbovePrice: $stop
        pendingBelowType: STOP_LOSS|STOP_LOSS_LIMIT
        pendingBelowStopPrice: $profit
        pendingBelowPrice: $profit
      pendingQuantity: $qty
  - {at: [POST /api/v3/orderList/opoco], market: spot, params: *opoco}
  - {at: [POST /sapi/v1/algo/spot/newOrderTwap], market: spot, params: &twap {<<: *order, duration: "300"}}
  - {at: [POST /sapi/v1/algo/spot/newOrderTwap], market: spot, params: &twap_limit {<<: *twap, limitPrice: $price}}

  - {at: [POST /fapi/v1/order, POST /fapi/v1/order/test], market: um, mode: one-way, params: *limit}
  - {at: [POST /fapi/v1/order], market: um, mode: one-way, params: &reducing {<<: *market, reduceOnly: true|false}}
  - {at: [POST /fapi/v1/order], market: um, mode: one-way, params: {<<: *limit, reduceOnly: "true", timeInForce: GTC|IOC|FOK|GTX}}
  - {at: [POST /fapi/v1/order], market: um, mode: hedge, params: &hedged {<<: *limit, positionSide: LONG|SHORT}}
  - {at: [POST /fapi/v1/order], market: um, mode: hedge, params: {<<: *market, positionSide: LONG|SHORT}}
  - {at: [POST /fapi/v1/batchOrders], market: um, mode: one-way, params: &batch {batchOrders: [*limit, *reducing]}}
  - {at: [PUT /fapi/v1/order], market: um, mode: one-way, params: &change {<<: *order, orderId: $id, price: $price}}
  - {at: [PUT /fapi/v1/batchOrders], market: um, mode: one-way, params: {batchOrders: [*change]}}
  - {at: [DELETE /fapi/v1/order], market: um, params: {symbol: $symbol, orderId: $id}}
  - {at: [POST /fapi/v1/algoOrder], market: um, mode: one-way, params: &stop {<<: *order, algoType: CONDITIONAL, type: STOP_MARKET, triggerPrice: $stop}}
  - {at: [POST /fapi/v1/algoOrder], market: um, mode: one-way, params: {<<: *stop, type: STOP, price: $stop_limit, reduceOnly: true|false}}
  - {at: [POST /fapi/v1/algoOrder], market: um, mode: one-way, params: {<<: *stop, type: TAKE_PROFIT, triggerPrice: $profit, price: $profit_limit}}
  - {at: [POST /fapi/v1/algoOrder], market: um, mode: one-way, params: {<<: *order, algoType: CONDITIONAL, type: TRAILING_STOP_MARKET, callbackRate: "1", reduceOnly: true|false}}
  - at: [POST /fapi/v1/algoOrder]
    market: um
    mode: one-way
    params: &close {symbol: $symbol, side: "$side(BUY,SELL)", algoType: CONDITIONAL, type: STOP_MARKET, triggerPrice: $stop, closePosition: "true"}
  - {at: [POST /fapi/v1/algoOrder], market: um, mode: hedge, params: {<<: *close, positionSide: LONG|SHORT}}
  - {at: [POST /fapi/v1/algoOrder], market: um, mode: hedge, params: {<<: *stop, positionSide: LONG|SHORT}}
  - {at: [POST /sapi/v1/algo/futures/newOrderTwap, POST /sapi/v1/algo/futures/newOrderVp], market: um, mode: one-way, params: *twap}
  - {at: [POST /sapi/v1/algo/futures/newOrderTwap], market: um, mode: one-way, params: {<<: *twap_limit, reduceOnly: true|false}}
  - {at: [POST /fapi/v1/leverage], market: um, params: &leverage {symbol: $symbol, leverage: $leverage}}
  - {at: [POST /fapi/v1/marginType], market: um, params: {symbol: $symbol, marginType: ISOLATED|CROSSED}}

  - {at: [POST /dapi/v1/order], market: cm, mode: one-way, params: *limit}
  - {at: [POST /dapi/v1/batchOrders], market: cm, mode: one-way, params: *batch}
  - {at: [POST /dapi/v1/algoOrder], market: cm, mode: one-way, params: *stop}
  - {at: [POST /dapi/v1/leverage], market: cm, params: *leverage}

  - {at: [POST /sapi/v1/margin/order], market: margin, params: *limit}
  - {at: [POST /sapi/v1/margin/order], market: margin, params: {<<: *stop_limit, isIsolated: "TRUE"}}
  - {at: [POST /sapi/v1/margin/order], market: margin, params: &borrowing {<<: *market, sideEffectType: MARGIN_BUY|AUTO_REPAY|AUTO_BORROW_REPAY}}
  - {at: [POST /sapi/v1/margin/order], market: margin, params: *for_money}
  - {at: [POST /sapi/v1/margin/order/oco], market: margin, params: *old_oco}
  - {at: [POST /sapi/v1/margin/order/oto], market: margin, params: *oto}
  - {at: [POST /sapi/v1/margin/order/otoco], market: margin, params: *otoco}

  - {at: [POST /papi/v1/um/order], market: papi-um, mode: one-way, params: *limit}
  - {at: [POST /papi/v1/um/order], market: papi-um, mode: hedge, params: *hedged}
  - {at: [PUT /papi/v1/um/order], market: papi-um, mode: one-way, params: *change}
  - {at: [POST /papi/v1/um/algo/order], market: papi-um, mode: one-way, params: *stop}
  - {at: [POST /papi/v1/um/conditional/order], market: papi-um, mode: one-way, params: {<<: *order, strategyType: STOP|STOP_MARKET, stopPrice: $stop, price: $stop_limit}}
  - {at: [POST /papi/v1/cm/order], market: papi-cm, mode: one-way, params: *limit}
  - {at: [POST /papi/v1/margin/order], market: papi-margin, params: *limit}
  - {at: [POST /papi/v1/margin/order], market: papi-margin, params: *borrowing}
  - {at: [POST /papi/v1/margin/order/oco], market: papi-margin, params: *old_oco}
  - {at: [POST /sapi/v1/equity/order/place], market: shares, params: {<<: *order, orderType: LIMIT, price: $price}}

exits:
  - {at: [POST /api/v3/order/oco], market: spot, params: *old_oco}
  - at: [POST /api/v3/orderList/oco]
    market: spot
    params: {<<: *order, aboveType: LIMIT_MAKER, abovePrice: $profit, belowType: STOP_LOSS, belowStopPrice: $stop}
  - {at: &replacing [POST /api/v3/order/cancelReplace], market: spot, params: &certain {<<: *replace, cancelReplaceMode: STOP_ON_FAILURE, cancelRestrictions: ONLY_NEW}}
  - {at: *replacing, market: spot, params: {<<: *certain, type: STOP_LOSS_LIMIT, stopPrice: $profit}} # only the cancellation succeeds
near_exits:
  - {at: *replacing, market: spot, params: {<<: *certain, cancelReplaceMode: ALLOW_FAILURE}}
  - {at: *replacing, market: spot, params: {<<: *certain, cancelRestrictions: ONLY_PARTIALLY_FILLED}}

values:
  side: &side BUY|SELL
  workingSide: *side
  pendingSide: *side
  type: LIMIT|LIMIT_MAKER|MARKET|STOP_LOSS|STOP_LOSS_LIMIT|TAKE_PROFIT|TAKE_PROFIT_LIMIT|STOP|STOP_MARKET|TAKE_PROFIT_MARKET|TRAILING_STOP_MARKET
  strategyType: STOP|STOP_MARKET|TAKE_PROFIT|TAKE_PROFIT_MARKET|TRAILING_STOP_MARKET
  workingType: LIMIT|LIMIT_MAKER|MARK_PRICE
  aboveType: &spot_type LIMIT|LIMIT_MAKER|MARKET|STOP_LOSS|STOP_LOSS_LIMIT|TAKE_PROFIT|TAKE_PROFIT_LIMIT
  belowType: *spot_type
  pendingType: *spot_type
  pendingAboveType: *spot_type
  pendingBelowType: *spot_type
  orderType: LIMIT|MARKET
  timeInForce: GTC|IOC|FOK|GTX
  pegPriceType: &peg PRIMARY_PEG|MARKET_PEG
  abovePegPriceType: *peg
  belowPegPriceType: *peg
  workingPegPriceType: *peg
  pendingPegPriceType: *peg
  pendingAbovePegPriceType: *peg
  pendingBelowPegPriceType: *peg
  priceMatch: NONE|OPPONENT|QUEUE_20
  trailingDelta: &delta 0|100|2000
  aboveTrailingDelta: *delta
  belowTrailingDelta: *delta
  pendingTrailingDelta: *delta
  pendingAboveTrailingDelta: *delta
  pendingBelowTrailingDelta: *delta
  quoteOrderQty: $money
  positionSide: BOTH|LONG|SHORT
  reduceOnly: &flag true|false|TRUE|1
  closePosition: *flag
  isIsolated: TRUE|FALSE
  dualSidePosition: true|false
  sideEffectType: NO_SIDE_EFFECT|MARGIN_BUY|AUTO_REPAY|AUTO_BORROW_REPAY
  marginType: ISOLATED|CROSSED
  newOrderRespType: ACK|RESULT|FULL
  cancelReplaceMode: STOP_ON_FAILURE|ALLOW_FAILURE
  cancelRestrictions: ONLY_NEW|ONLY_PARTIALLY_FILLED
  origClientOrderId: $old_client_id
  cancelOrigClientOrderId: $old_client_id

# From freqtrade/exchange/binance.py. Freqtrade itself does not trade in hedge mode.
ccxt:
  - name: spot
    class: binance
    symbol: BTC/USDT
    time_in_force: [GTC, FOK, IOC, PO]
    stop_types: {limit: stop_loss_limit, market: stop_loss}
    stop_params: {stopPrice: $stop}
  - &futures
    name: futures
    class: binance
    symbol: BTC/USDT:USDT
    options: {defaultType: swap}
    start: [[fapiPrivateGetPositionSideDual], [fapiPrivateGetMultiAssetsMargin], [fetchLeverageTiers]]
    prepare: [[setMarginMode, isolated, $symbol], [setLeverage, 3, $symbol]]
    time_in_force: [GTC, FOK, IOC]
    exit_params: {reduceOnly: true}
    stop_types: {limit: stop, market: stop_market}
    stop_params: {stopPrice: $stop, workingType: CONTRACT_PRICE}
    find_stop_params: {stop: true}
  - {<<: *futures, name: futures in hedge mode, hedge: true, entry_params: {hedged: true}, exit_params: {reduceOnly: true, hedged: true}}
