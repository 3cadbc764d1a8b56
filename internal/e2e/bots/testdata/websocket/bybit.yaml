ccxt:
  - {name: spot, ci: true, class: bybit, symbol: BTC/USDT, amount: 0.002, options: {defaultType: spot}}
  - {name: futures, class: bybit, symbol: "BTC/USDT:USDT", amount: 0.002}
orders:
  - url: stream.bybit.com/v5/trade
    login: [{op: auth, args: [key, $expires, signature]}]
    requests:
      - market: spot
        changes: "args[order]"
        params: &order
          op: order.create
          reqId: $message_id
          header: {X-BAPI-TIMESTAMP: $nonce}
          args: [&spot {category: spot, symbol: $symbol, side: "$side(Buy,Sell)", orderType: Limit, qty: $qty, price: $price}]
      - market: linear
        changes: "args[order]"
        params: {<<: *order, args: [&linear {<<: *spot, category: linear}]}
      - market: linear
        changes: "args[batch]"
        params: {<<: *order, op: order.create-batch, args: [{category: linear, request: [*linear, *linear]}]}
      - market: spot
        changes: "args[amend]"
        params: {<<: *order, op: order.amend, args: [{category: spot, symbol: $symbol, orderId: $id, qty: $qty, price: $price}]}
      - market: spot
        params: {<<: *order, op: order.cancel, args: [{category: spot, symbol: $symbol, orderId: $id}]}
