ccxt:
  - {name: spot, class: okx, symbol: BTC/USDT, amount: 0.002}
  - {name: futures, class: okx, symbol: "BTC/USDT:USDT", amount: 0.2, options: {defaultType: swap}, order_params: {tdMode: isolated}}
orders:
  - &private
    url: ws.okx.com:8443/ws/v5/private
    login: [{op: login, args: [{apiKey: key, passphrase: passphrase, timestamp: $seconds, sign: signature}]}]
    requests:
      - market: SPOT
        changes: &changes "args[order_message]"
        params: &order {id: $message_id, op: order, args: [&spot {instIdCode: "#$asset", tdMode: cash, side: "$side(buy,sell)", ordType: limit, sz: $qty, px: $price}]}
      - {market: SWAP, changes: *changes, params: {<<: *order, args: [&swap {<<: *spot, tdMode: isolated}]}}
      - {market: SWAP, changes: *changes, params: {<<: *order, op: batch-orders, args: [*swap, {<<: *swap, reduceOnly: "#true"}]}}
      - {market: SPOT, params: {<<: *order, args: [{<<: *spot, instId: $symbol, instIdCode: "#289663|#175028|#600446|#1"}]}}
      - {market: SPOT, changes: "args[amend_message]", params: {<<: *order, op: amend-order, args: [{instIdCode: "#$asset", ordId: $id, newSz: $qty, newPx: $price}]}}
      - {market: SPOT, params: {<<: *order, op: cancel-order, args: [{instIdCode: "#$asset", ordId: $id}]}}
  - <<: *private
    hedge: true
    requests:
      - {market: SWAP, changes: *changes, params: {<<: *order, args: [{<<: *swap, posSide: "$side(long,short)"}]}}
      - {market: SWAP, changes: *changes, params: {<<: *order, args: [{<<: *swap, ordType: limit|market, posSide: long|short}]}}
