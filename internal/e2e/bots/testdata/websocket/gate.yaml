ccxt:
  - {name: spot, class: gate, symbol: BTC/USDT, amount: 0.002, first: watchTicker}
  - {name: futures, class: gate, symbol: "BTC/USDT:USDT", amount: 20, options: {defaultType: swap}, credentials: {apiKey: $api_key, secret: $secret, uid: "1"}}
orders:
  - url: api.gateio.ws/ws/v4/
    login: [{time: "#$seconds", channel: spot.login, event: api, payload: &login {req_id: $message_id, timestamp: $seconds, api_key: key, signature: signature}}]
    requests:
      - market: spot
        changes: &spot_changes "req_param{spot}"
        changes_in: &payload [payload]
        params: &order
          time: "#$seconds"
          channel: spot.order_place
          event: api
          payload: {req_id: $message_id, req_param: &spot {currency_pair: $symbol, side: "$side(buy,sell)", type: limit, amount: $qty, price: $price}}
      - market: spot
        changes: *spot_changes
        changes_in: *payload
        params: {<<: *order, payload: {<<: *login, req_param: {currency_pair: $symbol, side: buy, type: market, amount: $money, time_in_force: ioc, action_mode: ACK|RESULT|FULL}}}
      - market: spot
        changes: "req_param{spot_edit}"
        changes_in: *payload
        params: {<<: *order, channel: spot.order_amend, payload: {req_id: $message_id, req_param: {order_id: $id, currency_pair: $symbol, amount: $qty, price: $price}}}
      - market: spot
        params: {<<: *order, channel: spot.order_cancel, payload: {req_id: $message_id, req_param: {order_id: $id, currency_pair: $symbol}}}
  - url: fx-ws.gateio.ws/v4/ws/usdt
    login: [{time: "#$seconds", channel: futures.login, event: api, payload: *login}]
    requests:
      - market: usdt
        changes: &futures_changes "req_param{futures}"
        changes_in: *payload
        params: &futures_order {<<: *order, channel: futures.order_place, payload: {req_id: $message_id, req_param: &futures {contract: $symbol, size: "$side(,-)$qty", price: $price}}}
      - market: usdt
        changes: *futures_changes
        changes_in: *payload
        params: {<<: *futures_order, payload: {req_id: $message_id, req_param: {<<: *futures, price: $price|0, tif: ioc, reduce_only: "#true|#false"}}}
      - market: usdt
        changes: "req_param[futures]"
        changes_in: *payload
        params: {<<: *order, channel: futures.order_batch_place, payload: {req_id: $message_id, req_param: [*futures, *futures]}}
      - market: usdt
        params: {<<: *order, channel: futures.order_amend, payload: {req_id: $message_id, req_param: {<<: *futures, order_id: $id}}}
      - market: usdt
        params: {<<: *order, channel: futures.order_cancel_cp, payload: {req_id: $message_id, req_param: {contract: $symbol}}}
