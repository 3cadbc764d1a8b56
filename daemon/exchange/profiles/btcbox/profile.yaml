# BTCBOX. blog.btcbox.jp/en/archives/8762
# The signature covers the form, with the API key and without the signature. Its key is the MD5 hash of the secret.
# Each request of a key must have a higher nonce than the previous one. The caller supplies it: the current time, in any unit.
name: btcbox
title: BTCBOX
order_id: [/id]
hosts: [www.btcbox.co.jp]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {spot: "{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: form
    signature_covers: [method, body]
    match: {content: [form]}
    strip: ["form:signature"]
    insert:
      - {at: "form:key", value: pctenc(cred('api_key'))}
      - {at: "form:nonce", value: ts, if_absent: true}
    nonce: form:nonce
    time: param('nonce')
    sign: hmac('sha256', hex(md5(cred('secret'))), body)
    place: [{at: "form:signature", value: hex(signature)}]
attributes:
  # All orders are limit orders, and all prices are in yen.
  order: {symbol: param('coin'), side: param('type'), qty: param('amount'), price: param('price'), qty_in_coins: yes, kind: "'spot'"}
  symbol: {symbol: param('coin')}
params:
  # BTCBOX does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    amount price type coin
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/api/v1/trade_add, /api/v1/trade_add/], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/trade_cancel, /api/v1/trade_cancel/], class: cancel, attributes: symbol}
  - methods: [POST]
    paths:
      - /api/v1/balance
      - /api/v1/balance/
      - /api/v1/order_history
      - /api/v1/order_history/
      - /api/v1/trade_list
      - /api/v1/trade_list/
      - /api/v1/trade_view
      - /api/v1/trade_view/
      # the address for deposits
      - /api/v1/wallet
      - /api/v1/wallet/
    class: read
    attributes: symbol
refusals:
  - {when: clock, status: 200, body: '{"result":false,"code":"106","message":"{message}"}'}
  - {status: 200, body: '{"result":false,"code":"105","message":"{message}"}'}
test_fields: {btcbox: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
