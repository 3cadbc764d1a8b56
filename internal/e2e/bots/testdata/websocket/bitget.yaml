ccxt:
  - {name: spot, class: bitget, symbol: BTC/USDT, amount: 0.002}
  - {name: futures, class: bitget, symbol: "BTC/USDT:USDT", amount: 0.002, options: {defaultType: swap}, order_params: {marginMode: isolated}}
  - {name: unified, class: bitget, symbol: BTC/USDT, amount: 0.002, options: {uta: true}, settings: &unified {account: unified}}
orders:
  - &classic
    url: ws.bitget.com/v2/ws/private
    login: &login [{op: login, args: [{apiKey: key, passphrase: passphrase, timestamp: $seconds, sign: signature}]}]
    requests:
      - market: SPOT
        changes: "instType instId params{spot_message}"
        changes_in: &args [args, "[]"]
        params:
          op: trade
          args: [&order {id: $message_id, instType: SPOT, instId: $symbol, channel: place-order, params: &spot {side: "$side(buy,sell)", orderType: limit, size: $qty, price: $price}}]
      - market: USDT-FUTURES
        changes: &futures_changes "instType instId params{futures_message}"
        changes_in: *args
        params: {op: trade, args: [{<<: *order, instType: USDT-FUTURES, params: &futures {<<: *spot, marginCoin: USDT, marginMode: isolated}}]}
      - market: USDT-FUTURES
        changes: *futures_changes
        changes_in: *args
        params: {op: trade, args: [{<<: *order, instType: USDT-FUTURES, params: {<<: *futures, orderType: limit|market, reduceOnly: "YES|NO"}}]}
      - market: SPOT
        params: {op: trade, args: [{<<: *order, channel: cancel-order, params: {orderId: $id}}]}
  - <<: *classic
    hedge: true
    requests:
      - market: USDT-FUTURES
        changes: *futures_changes
        changes_in: *args
        params: {op: trade, args: [{<<: *order, instType: USDT-FUTURES, params: {<<: *futures, tradeSide: open}}]}
      - market: USDT-FUTURES
        changes: *futures_changes
        changes_in: *args
        params: {op: trade, args: [{<<: *order, instType: USDT-FUTURES, params: {<<: *futures, orderType: limit|market, tradeSide: open|close}}]}
  - url: ws.bitget.com/v3/ws/private
    settings: *unified
    login: *login
    requests:
      - market: SPOT
        changes: &changes "category args[unified_message]"
        params: &message {op: trade, id: $message_id, category: spot, topic: place-order, args: [&limit {symbol: $symbol, side: "$side(buy,sell)", orderType: limit, qty: $qty, price: $price}]}
      - {market: USDT-FUTURES, changes: *changes, params: {<<: *message, category: usdt-futures, args: [&isolated {<<: *limit, marginMode: isolated}]}}
      - {market: USDT-FUTURES, changes: *changes, params: {<<: *message, category: usdt-futures, args: [&exit {<<: *isolated, reduceOnly: "YES"}]}}
      - {market: USDT-FUTURES, changes: *changes, params: {<<: *message, category: usdt-futures, topic: batch-place, args: [*exit, *exit]}}
      - {market: SPOT, params: {<<: *message, topic: modify-order, args: [{symbol: $symbol, orderId: $id, qty: $qty, price: $price}]}}
      - {market: SPOT, params: {<<: *message, topic: cancel-order|batch-cancel, args: [{orderId: $id}]}}
