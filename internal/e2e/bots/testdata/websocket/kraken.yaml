ccxt:
  - {name: spot, ci: true, class: kraken, symbol: BTC/USDT, amount: 0.002, cancels_without_symbol: true}
orders:
  - url: ws-auth.kraken.com/v2
    token: &token {at: POST /0/private/GetWebSocketsToken, pointer: /result/token}
    requests:
      - market: spot
        changes: "params{add_v2}"
        params: &add
          method: add_order
          req_id: "#$message_id"
          params:
            <<: &limit {order_type: limit, side: "$side(buy,sell)", order_qty: "#$qty", limit_price: "#$price"}
            symbol: $base/$quote
            token: $token
      - market: margin
        changes: "params{add_v2}"
        params: {<<: *add, params: {<<: [*limit, &pair {symbol: $base/$quote, token: $token}], margin: true, reduce_only: "#true|#false"}}
      - market: spot
        changes: "params{add_v2}"
        params: {<<: *add, params: {<<: *pair, order_type: market, side: "$side(buy,sell)", cash_order_qty: "#$money"}}
      - market: spot
        changes: "params{add_v2}"
        params:
          <<: *add
          params:
            <<: [*limit, *pair]
            order_type: stop-loss|stop-loss-limit|take-profit|take-profit-limit|trailing-stop
            limit_price: "#$stop_limit|#$profit_limit"
            triggers: {price: "#$stop|#$profit|#400", price_type: static|static|pct|quote}
      - market: spot
        changes: "params{add_v2}"
        params:
          <<: *add
          params:
            <<: [*limit, *pair]
            conditional: {order_type: limit|stop-loss|stop-loss-limit, trigger_price: "#$profit", limit_price: "#$profit_limit|#$stop|#1"}
      - market: spot
        changes: "params{batch_v2}"
        params: {<<: *add, method: batch_add, params: {<<: *pair, orders: [*limit, *limit]}}
      - market: spot
        changes: "params{amend_v2}"
        params: {<<: *add, method: amend_order|edit_order, params: {<<: *pair, order_id: $id, order_qty: "#$qty", limit_price: "#$price"}}
      - market: spot
        params: {<<: *add, method: cancel_order, params: {token: $token, order_id: [$id]}}
  - url: ws-auth.kraken.com/
    token: *token
    requests:
      - market: spot
        changes: +order
        params: &order {event: addOrder, reqid: "#$message_id", token: $token, pair: $base/$quote, type: "$side(buy,sell)", ordertype: limit, volume: $qty, price: $price}
      - market: margin
        changes: +order
        params: {<<: *order, leverage: "2|3"}
      - market: spot
        params: {event: cancelOrder, reqid: "#$message_id", token: $token, txid: [$id]}
