symbols: [BTC/USD, ETH/USD, AAPL]
hosts: {/: api.alpaca.markets}
encoding: {POST /: json, PUT /: json, PATCH /: json, DELETE /: query}
id_format: "%d"

requests:
  - at: [POST /v2/orders]
    market: crypto
    params: &limit
      <<: &order {symbol: $symbol, side: "$side(buy,sell)", qty: $qty, time_in_force: gtc}
      type: limit
      limit_price: $price
  - {at: [POST /v2/orders], market: crypto, params: {<<: *limit, time_in_force: gtc|ioc|fok, client_order_id: $client_id}}
  - {at: [POST /v2/orders], market: crypto, params: &market {<<: *order, type: market}}
  - {at: [POST /v2/orders], market: crypto, params: &for_money {symbol: $symbol, side: "$side(buy,sell)", notional: $money, type: market, time_in_force: gtc}}
  - {at: [POST /v2/orders], market: crypto, params: &stop_limit {<<: *order, type: stop_limit, stop_price: $stop, limit_price: $stop_limit}}
  - {at: [POST /v2/orders], market: shares, params: *limit}
  - {at: [POST /v2/orders], market: shares, params: *market}
  - {at: [POST /v2/orders], market: shares, params: *for_money}
  - {at: [POST /v2/orders], market: shares, params: *stop_limit}
  - {at: [POST /v2/orders], market: shares, params: {<<: *order, type: stop, stop_price: $stop}}
  - {at: [POST /v2/orders], market: shares, params: {<<: *order, type: trailing_stop, trail_percent: "2"}}
  - at: [POST /v2/orders]
    market: shares
    params: {<<: *limit, order_class: bracket|oto, take_profit: {limit_price: $stop}, stop_loss: {stop_price: $profit, limit_price: $profit}}
  - at: [POST /v2/orders]
    market: shares
    params: {<<: *order, type: limit, order_class: oco, take_profit: {limit_price: $profit}, stop_loss: {stop_price: $stop}}
  - {at: [PATCH /v2/orders/$id], market: crypto, params: {qty: $qty, limit_price: $price}}
  - {at: [DELETE /v2/orders/$id], market: crypto, params: {}}

values:
  "*": $id|BTCUSD|AAPL
  side: buy|sell
  type: market|limit|stop|stop_limit|trailing_stop
  time_in_force: day|gtc|ioc|fok
  order_class: simple|bracket|oco|oto|mleg
  position_intent: buy_to_open|buy_to_close|sell_to_open|sell_to_close
  trail_price: "10"
  percentage: 50|100

# Freqtrade has no settings for Alpaca, so it would place no stop-loss. ccxt trades only coins there, and only stops with a limit.
ccxt:
  - name: spot
    class: alpaca
    symbol: BTC/USD
    time_in_force: [GTC, IOC]
    stop_types: {limit: limit}
    stop_params: {triggerPrice: $stop}
