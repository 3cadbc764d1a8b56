symbols: [BTCUSDT, ETHUSDT]
hosts: {/: api.bitget.com}
encoding: {POST /: json}
id_format: "%d"
hedge: true
settings: {account: classic|unified}
cancel_only: [margin]
not_covered: [margin]

requests:
  # Classic accounts
  - at: [POST /api/v2/spot/trade/place-order]
    market: SPOT
    params: &spot {symbol: $symbol, side: "$side(buy,sell)", orderType: limit, force: gtc, size: $qty, price: $price}
  - at: [POST /api/v2/spot/trade/place-order]
    market: SPOT
    params: {symbol: $symbol, side: "$side(buy,sell)", orderType: market, size: $qty|$money}
  - at: [POST /api/v2/spot/trade/place-order]
    market: SPOT
    params: {<<: *spot, price: $stop_limit, triggerPrice: $stop, tpslType: tpsl|normal}
  - at: [POST /api/v2/spot/trade/place-order]
    market: SPOT
    params: {<<: *spot, presetStopLossPrice: $profit, executeStopLossPrice: $profit_limit, presetTakeProfitPrice: $stop}
  - at: [POST /api/v2/spot/trade/batch-orders]
    market: SPOT
    params: {symbol: $symbol, batchMode: single|multiple, orderList: [*spot, *spot]}
  - at: [POST /api/v2/spot/trade/place-plan-order]
    market: SPOT
    params: &plan {symbol: $symbol, side: "$side(buy,sell)", orderType: limit|market, size: $qty, executePrice: $stop_limit, triggerPrice: $stop, planType: amount}
  - at: [POST /api/v2/spot/trade/place-plan-order]
    market: SPOT
    params: {<<: *plan, size: $money, planType: total}
  - at: [POST /api/v2/spot/trade/cancel-replace-order, POST /api/v2/spot/trade/modify-plan-order]
    market: SPOT
    params: {symbol: $symbol, orderId: $id, size: $qty, price: $price}
  - at: [POST /api/v2/spot/trade/cancel-order, POST /api/v2/spot/trade/cancel-plan-order]
    market: SPOT
    params: {symbol: $symbol, orderId: $id}

  - at: [POST /api/v2/margin/crossed/place-order, POST /api/v2/margin/isolated/place-order]
    market: MARGIN
    params: &margin {symbol: $symbol, side: "$side(buy,sell)", orderType: limit, baseSize: $qty, price: $price, loanType: normal|autoLoan|autoRepay|autoLoanAndRepay}
  - at: [POST /api/v2/margin/crossed/place-order]
    market: MARGIN
    params: {symbol: $symbol, side: "$side(buy,sell)", orderType: market, quoteSize: $money, loanType: normal|autoLoan}
  - at: [POST /api/v2/margin/crossed/batch-place-order]
    market: MARGIN
    params: {symbol: $symbol, orderList: [*margin, *margin]}

  - at: [POST /api/v2/mix/order/place-order]
    market: USDT-FUTURES
    mode: one-way
    params: &futures
      {symbol: $symbol, productType: USDT-FUTURES, marginCoin: USDT, marginMode: isolated, side: "$side(buy,sell)", orderType: limit, size: $qty, price: $price}
  - at: [POST /api/v2/mix/order/place-order]
    market: USDT-FUTURES
    params: {<<: *futures, orderType: limit|market, marginMode: isolated|crossed, reduceOnly: "YES|NO"}
  - at: [POST /api/v2/mix/order/place-order]
    market: USDT-FUTURES
    params: &hedged {<<: *futures, orderType: limit|market, tradeSide: open|close}
  - at: [POST /api/v2/mix/order/place-order]
    market: USDT-FUTURES
    mode: one-way
    params: {<<: *futures, presetStopLossPrice: $profit, presetStopLossExecutePrice: $profit_limit, presetStopSurplusPrice: $stop}
  - at: [POST /api/v2/mix/order/batch-place-order]
    market: USDT-FUTURES
    params: {symbol: $symbol, productType: USDT-FUTURES, marginCoin: USDT, marginMode: isolated, orderList: [*futures, *hedged]}
  - at: [POST /api/v2/mix/order/place-plan-order]
    market: USDT-FUTURES
    mode: one-way
    params: &futures_plan {<<: *futures, planType: normal_plan, orderType: limit|market, price: $stop_limit, triggerPrice: $stop, reduceOnly: "YES|no"}
  - at: [POST /api/v2/mix/order/place-plan-order]
    market: USDT-FUTURES
    params: {<<: *hedged, planType: normal_plan, price: $stop_limit, triggerPrice: $stop, stopLossTriggerPrice: $profit, stopLossExecutePrice: $profit_limit}
  - at: [POST /api/v2/mix/order/place-plan-order]
    market: USDT-FUTURES
    mode: one-way
    params: {<<: *futures_plan, planType: track_plan, orderType: market, callbackRatio: "1|10"}
  - at: [POST /api/v2/mix/order/place-tpsl-order]
    market: USDT-FUTURES
    params: {symbol: $symbol, productType: USDT-FUTURES, planType: loss_plan|pos_loss|moving_plan, holdSide: "$side(short,long)", size: $qty, triggerPrice: $stop, executePrice: $stop_limit|0}
  - at: [POST /api/v2/mix/order/place-pos-tpsl]
    market: USDT-FUTURES
    params:
      {symbol: $symbol, productType: USDT-FUTURES, holdSide: "$side(sell,buy)", stopLossTriggerPrice: $stop, stopSurplusTriggerPrice: $profit, stopSurplusExecutePrice: $profit_limit}
  - at: [POST /api/v2/mix/order/modify-tpsl-order]
    market: USDT-FUTURES
    params: {symbol: $symbol, productType: USDT-FUTURES, orderId: $id, size: $qty, triggerPrice: $stop, executePrice: $stop_limit}
  - at: [POST /api/v2/mix/order/modify-order, POST /api/v2/mix/order/modify-plan-order]
    market: USDT-FUTURES
    params: {symbol: $symbol, productType: USDT-FUTURES, orderId: $id, newSize: $qty, newPrice: $price}
  - at: [POST /api/v2/mix/order/close-positions, POST /api/v2/mix/order/batch-cancel-orders, POST /api/v2/mix/order/cancel-plan-order]
    market: USDT-FUTURES
    params: {symbol: $symbol, productType: USDT-FUTURES}
  - at: [POST /api/v2/mix/account/set-leverage, POST /api/v2/mix/account/set-margin-mode, POST /api/v2/mix/account/set-position-mode]
    market: USDT-FUTURES
    params: {symbol: $symbol, productType: USDT-FUTURES, leverage: $leverage, marginMode: isolated|crossed, posMode: one_way_mode|hedge_mode}

  # Unified accounts
  - at: [POST /api/v3/trade/place-order]
    market: SPOT
    params: &unified {category: SPOT, symbol: $symbol, side: "$side(buy,sell)", orderType: limit, qty: $qty, price: $price}
  - at: [POST /api/v3/trade/place-order]
    market: SPOT
    params: {<<: *unified, category: SPOT|SPOT|MARGIN, orderType: market, qty: $qty|$money}
  - at: [POST /api/v3/trade/place-batch]
    market: SPOT
    params: [*unified, *unified]
  - at: [POST /api/v3/trade/place-strategy-order]
    market: SPOT
    params: &strategy
      {category: SPOT, symbol: $symbol, side: "$side(buy,sell)", qty: $qty, tpslMode: partial|partial|full, stopLoss: $stop, slOrderType: limit|market, slLimitPrice: $stop_limit}
  - at: [POST /api/v3/trade/place-order]
    market: USDT-FUTURES
    params: {<<: *unified, category: USDT-FUTURES, orderType: limit|market, reduceOnly: "yes|no|no"}
  - at: [POST /api/v3/trade/place-order]
    market: USDT-FUTURES
    params: {<<: *unified, category: USDT-FUTURES, orderType: limit|market, posSide: long|short}
  - at: [POST /api/v3/trade/place-order]
    market: USDT-FUTURES
    mode: one-way
    params: {<<: *unified, category: USDT-FUTURES, stopLoss: $profit, slOrderType: limit, slLimitPrice: $profit_limit}
  - at: [POST /api/v3/trade/place-strategy-order]
    market: USDT-FUTURES
    params: {<<: *strategy, category: USDT-FUTURES, type: tpsl|trigger, posSide: long|short, triggerPrice: $stop}
  - at: [POST /api/v3/trade/modify-order]
    market: USDT-FUTURES
    params: {category: USDT-FUTURES, symbol: $symbol, orderId: $id, qty: $qty, price: $price}
  - at: [POST /api/v3/trade/cancel-order, POST /api/v3/trade/cancel-strategy-order]
    market: SPOT
    params: {orderId: $id}
  - at: [POST /api/v3/trade/close-positions, POST /api/v3/trade/cancel-symbol-order]
    market: USDT-FUTURES
    params: {category: USDT-FUTURES, symbol: $symbol}
  - at: [POST /api/v3/account/set-leverage, POST /api/v3/account/set-hold-mode]
    market: USDT-FUTURES
    params: {category: USDT-FUTURES, symbol: $symbol, leverage: $leverage, holdMode: one_way_mode|hedge_mode}

values:
  "*": close-positions|cancel-trader|settings
  category: SPOT|MARGIN|USDT-FUTURES|usdt-futures|USDC-FUTURES|COIN-FUTURES
  instType: SPOT|spot|MARGIN|USDT-FUTURES|COIN-FUTURES
  productType: USDT-FUTURES|usdt-futures|USDC-FUTURES|COIN-FUTURES|SUSDT-FUTURES
  side: buy|sell
  orderType: limit|market
  force: gtc|ioc|fok|post_only
  timeInForce: gtc|ioc|fok|post_only
  tradeSide: open|close|Close|sell_single
  posSide: long|short
  holdSide: long|short|buy|sell
  reduceOnly: "YES|yes|NO|Yes|#true"
  marginMode: isolated|crossed
  planType: amount|total|normal_plan|track_plan|loss_plan|profit_plan|pos_loss|pos_profit|moving_plan
  tpslType: normal|tpsl
  tpslMode: full|partial
  type: tpsl|trigger|twap
  slOrderType: limit|market
  tpOrderType: limit|market
  stopLoss: $stop|$profit
  stoploss: $stop|$profit
  takeProfit: $stop|$profit
  takeprofit: $stop|$profit
  loanType: normal|autoLoan|autoRepay|autoLoanAndRepay
  batchMode: single|multiple
  posMode: one_way_mode|hedge_mode
  holdMode: one_way_mode|hedge_mode
  autoMargin: "on|off"

ccxt: # freqtrade/exchange/bitget.py
  - name: spot
    class: bitget
    symbol: BTC/USDT
    time_in_force: [GTC, FOK, IOC, PO]
    market_needs_price: true
    stop_types: {limit: limit, market: market}
    stop_params: {stopPrice: $stop}
    find_stop_params: {stop: true}
    stops_in_lists: true
  - &one_way
    name: futures
    class: bitget
    symbol: BTC/USDT:USDT
    options: {defaultType: swap}
    start: [[setPositionMode, false]]
    prepare: [[setMarginMode, isolated, $symbol], [setLeverage, 3, $symbol]]
    time_in_force: [GTC, FOK, IOC, PO]
    entry_params: {marginMode: isolated}
    exit_params: {reduceOnly: true}
    stop_types: {limit: limit, market: market}
    stop_params: {stopPrice: $stop}
    find_stop_params: {stop: true}
    stops_in_lists: true
  - <<: *one_way
    name: futures in hedge mode
    hedge: true
    start: [[setPositionMode, true]]
    entry_params: {marginMode: isolated, hedged: true}
    exit_params: {reduceOnly: true, hedged: true}
