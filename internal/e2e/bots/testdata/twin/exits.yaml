# Further kinds of exits, for the tests of closing. ../README.md describes the placeholders; $profit is above the market.
binance-spot:
  trigger-profit: {at: POST /api/v3/order, params: {<<: &binance {symbol: $symbol, side: SELL, quantity: $qty}, type: TAKE_PROFIT, stopPrice: $profit}}
  trailing: {at: POST /api/v3/order, params: {<<: *binance, type: STOP_LOSS, trailingDelta: "400"}}
  trailing-limit: {at: POST /api/v3/order, params: {<<: *binance, type: STOP_LOSS_LIMIT, trailingDelta: "400", timeInForce: GTC, price: $stop_limit}}
  pair:
    at: POST /api/v3/orderList/oco
    params: {<<: *binance, aboveType: LIMIT_MAKER, abovePrice: $profit, belowType: STOP_LOSS_LIMIT, belowStopPrice: $stop, belowPrice: $stop_limit, belowTimeInForce: GTC}
bitvavo-spot:
  market-stop:
    at: POST /v2/order
    params: &bitvavo
      {market: $symbol, side: sell, amount: $qty, operatorId: 7, orderType: stopLoss, triggerAmount: $stop, triggerType: price, triggerReference: lastTrade}
  trigger-profit: {at: POST /v2/order, params: {<<: *bitvavo, orderType: takeProfit, triggerAmount: $profit}}
coinbase-spot:
  trigger-profit:
    at: POST /api/v3/brokerage/orders
    params:
      <<: &coinbase {client_order_id: $client_id, product_id: $symbol, side: SELL}
      order_configuration: {stop_limit_stop_limit_gtc: {base_size: $qty, limit_price: $profit, stop_price: $profit, stop_direction: STOP_DIRECTION_STOP_UP}}
  pair:
    at: POST /api/v3/brokerage/orders
    params: {<<: *coinbase, order_configuration: {trigger_bracket_gtc: {base_size: $qty, limit_price: $profit, stop_trigger_price: $stop}}}
cryptocom-spot:
  market-stop:
    at: &cryptocom_stop POST /exchange/v1/private/advanced/create-order
    params: {params: &cryptocom {instrument_name: $symbol, side: SELL, quantity: $qty, type: STOP_LOSS, ref_price: $stop}}
  trigger-profit: {at: *cryptocom_stop, params: {params: {<<: *cryptocom, type: TAKE_PROFIT, ref_price: $profit}}}
bybit-spot:
  market-stop:
    at: POST /v5/order/create
    params: &bybit {category: spot, symbol: $symbol, side: Sell, qty: $qty, orderType: Market, marketUnit: baseCoin, triggerPrice: $stop, orderFilter: StopOrder}
  trigger-profit: {at: POST /v5/order/create, params: {<<: *bybit, triggerPrice: $profit}}
okx-spot:
  market-stop:
    at: &okx_algo POST /api/v5/trade/order-algo
    params: {<<: &okx {instId: $symbol, tdMode: cash, side: sell, sz: $qty}, ordType: trigger, triggerPx: $stop, orderPx: "-1"}
  trigger-profit: {at: *okx_algo, params: {<<: *okx, ordType: conditional, tpTriggerPx: $profit, tpOrdPx: "-1"}}
  trailing: {at: *okx_algo, params: {<<: *okx, ordType: move_order_stop, callbackRatio: "0.04"}}
  pair: {at: *okx_algo, params: {<<: *okx, ordType: oco, slTriggerPx: $stop, slOrdPx: "-1", tpTriggerPx: $profit, tpOrdPx: "-1"}}
kraken-spot:
  market-stop: {at: POST /0/private/AddOrder, params: {<<: &kraken {pair: $symbol, type: sell, volume: $qty}, ordertype: stop-loss, price: $stop}}
  trigger-profit: {at: POST /0/private/AddOrder, params: {<<: *kraken, ordertype: take-profit, price: $profit}}
  trailing: {at: POST /0/private/AddOrder, params: {<<: *kraken, ordertype: trailing-stop, price: "+4%"}}
bingx-spot:
  market-stop: {at: &bingx_order POST /openApi/spot/v1/trade/order, params: &bingx {symbol: $symbol, side: SELL, quantity: $qty, type: TRIGGER_MARKET, stopPrice: $stop}}
  trigger-profit: {at: *bingx_order, params: {<<: *bingx, type: TAKE_STOP_MARKET, stopPrice: $profit}}
  pair:
    at: POST /openApi/spot/v1/oco/order
    params: {symbol: $symbol, side: SELL, quantity: $qty, limitPrice: $profit, triggerPrice: $stop, orderPrice: $stop_limit}
htx-spot:
  trigger-profit:
    at: POST /v1/order/orders/place
    params: {account-id: "100009", symbol: $symbol, amount: $qty, type: sell-stop-limit, stop-price: $profit, price: $profit, operator: gte}
gate-spot:
  trigger-profit:
    at: POST /api/v4/spot/price_orders
    params: {market: $symbol, put: {type: limit, side: sell, amount: $qty, price: $profit, account: normal}, trigger: {price: $profit, rule: ">=", expiration: 86400}}
bitget-spot:
  market-stop:
    at: POST /api/v2/spot/trade/place-plan-order
    params: &bitget {symbol: $symbol, side: sell, size: $qty, orderType: market, triggerPrice: $stop, planType: amount}
  trigger-profit: {at: POST /api/v2/spot/trade/place-plan-order, params: {<<: *bitget, triggerPrice: $profit}}
kucoin-spot:
  trigger-profit: {at: POST /api/v1/stop-order, params: {symbol: $symbol, side: sell, size: $qty, clientOid: $client_id, type: market, stop: entry, stopPrice: $profit}}
hyperliquid-spot:
  trigger-profit:
    at: "POST /exchange#order"
    params: {action: {grouping: na, orders: [{a: "#$asset", b: false, p: $profit, s: $qty, r: false, t: {trigger: {isMarket: false, triggerPx: $profit, tpsl: tp}}}]}}
alpaca-shares:
  market-stop: {at: POST /v2/orders, params: {<<: &alpaca {symbol: $symbol, side: sell, qty: $qty, time_in_force: gtc}, type: stop, stop_price: $stop}}
  trailing: {at: POST /v2/orders, params: {<<: *alpaca, type: trailing_stop, trail_percent: "4"}}
