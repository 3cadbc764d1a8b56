symbols: [BTC-USDT, ETH-USDT]
hosts: {/: api.coinbase.com}
encoding: {POST /: json}

requests:
  - at: &orders [POST /api/v3/brokerage/orders]
    market: spot
    params: &limit
      <<: &order {client_order_id: $client_id, product_id: $symbol, side: "$side(BUY,SELL)"}
      order_configuration: {limit_limit_gtc: &sized {base_size: $qty, limit_price: $price}}
  - at: *orders
    market: spot
    params: {<<: *order, order_configuration: {market_market_ioc: {base_size: $qty}}}
  - at: *orders
    market: spot
    params: {<<: *order, order_configuration: {market_market_ioc: {quote_size: $money}}}
  - at: *orders
    market: spot
    params: {<<: *order, order_configuration: {sor_limit_ioc: *sized}}
  - at: *orders
    market: spot
    params: {<<: *order, order_configuration: {limit_limit_fok: *sized}}
  - at: *orders
    market: spot
    params: {<<: *order, order_configuration: {limit_limit_gtd: {<<: *sized, end_time: "2030-01-01T00:00:00Z", post_only: "#true|#false"}}}
  - at: *orders
    market: spot
    params:
      <<: *order
      order_configuration:
        stop_limit_stop_limit_gtc:
          {base_size: $qty, limit_price: $stop_limit, stop_price: $stop, stop_direction: "$side(STOP_DIRECTION_STOP_UP,STOP_DIRECTION_STOP_DOWN)"}
  - at: *orders
    market: spot
    params: &bracket {<<: *order, order_configuration: {trigger_bracket_gtc: {<<: *sized, stop_trigger_price: $stop}}}
  - at: *orders
    market: spot
    params: {<<: *limit, attached_order_configuration: {trigger_bracket_gtc: {limit_price: $stop, stop_trigger_price: $profit}}}
  - at: [POST /api/v3/brokerage/orders/edit]
    market: spot
    params: {order_id: $id, size: $qty, price: $price}
  - at: [POST /api/v3/brokerage/orders/batch_cancel]
    market: spot
    params: {order_ids: [$id]}

exits:
  - {at: *orders, market: spot, params: *bracket}

values:
  side: BUY|SELL
  client_order_id: $client_id|$old_client_id
  stop_direction: STOP_DIRECTION_STOP_UP|STOP_DIRECTION_STOP_DOWN
  post_only: "#true|#false"
  leverage: "1|1.0|3"
  margin_type: CROSS|ISOLATED

ccxt:
  - name: spot
    class: coinbase
    symbol: BTC/USDT
    time_in_force: [GTC, IOC, FOK, PO]
    market_needs_price: true
    stop_types: {limit: limit}
    stop_params: {stopLossPrice: $stop}
    pause: 200 # 30 requests in a second, which the bot shares with Warder
