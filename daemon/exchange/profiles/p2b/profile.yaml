# P2B v2. github.com/P2B-team/p2b-api-docs/blob/master/api-doc.md (Authentication)
name: p2b
title: P2B
order_id: [/result/orderId]
hosts: [api.p2pb2b.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: s, window: 60s}
schemes:
  - name: payload
    signature_covers: [method, path, body]
    match: {methods: [POST], content: [json]}
    strip: ["header:X-TXC-APIKEY", "header:X-TXC-PAYLOAD", "header:X-TXC-SIGNATURE"]
    insert:
      - {at: "json:/request", value: path, if_absent: true}
      - {at: "json:/nonce", value: ts, if_absent: true}
    # P2B refuses a request if the path in the body is not that of the URL (error 1008).
    require: ["eq(json('/request'), path)"]
    # The nonce is no timestamp: P2B only refuses one that it has seen in the last 10 seconds. Clients that send more than one request in a second
    # use nonces from the future.
    let: [{name: payload, is: b64(body)}]
    sign: hmac('sha512', cred('secret'), payload)
    place:
      - {at: "header:X-TXC-APIKEY", value: cred('api_key')}
      - {at: "header:X-TXC-PAYLOAD", value: payload}
      - {at: "header:X-TXC-SIGNATURE", value: hex(signature)}
attributes:
  # All orders are limit orders.
  order: {symbol: param('market'), side: param('side'), qty: param('amount'), price: param('price'), qty_in_coins: yes, kind: "'spot'"}
  symbol: {symbol: "param('market', 'currency')"}
  cancel: {symbol: param('market')}
params:
  # P2B does not know the parameters in the last line, and ignores them. Some clients send them nevertheless.
  order: >-
    market side amount price
    reduceOnly postOnly timeInForce clientOrderId triggerPrice stopPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
endpoints:
  - {methods: [POST], paths: [/api/v2/order/new], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v2/order/cancel], class: cancel, attributes: cancel}
  - methods: [POST]
    paths:
      - /api/v2/account/balance
      - /api/v2/account/balances
      - /api/v2/account/executed_history
      - /api/v2/account/market_deal_history
      - /api/v2/account/market_order_history
      - /api/v2/account/order
      - /api/v2/account/order_history
      - /api/v2/orders
    class: read
    attributes: symbol
refusals: [{status: 422, body: '{"success":false,"errorCode":3001,"message":"{message}","result":[]}'}]
test_fields: {p2b: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: for ever, if at least 10 seconds pass between two uses
