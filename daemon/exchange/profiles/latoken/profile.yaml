# LATOKEN. api.latoken.com
# The signature covers method, path and parameters, without separators. A signed request contains no time, so it is valid until the key is
# revoked.
name: latoken
title: LATOKEN
order_id: [/id]
hosts: [api.latoken.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {example: 92151d82-df98-4d88-9a4d-284fa9eca49f}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: s, window: 60s}
schemes:
  - name: v2
    signature_covers: [method, path, query, body]
    strip: ["header:X-LA-APIKEY", "header:X-LA-SIGNATURE"]
    insert: [{at: "header:X-LA-DIGEST", value: "'HMAC-SHA512'"}]
    sign: hmac('sha512', cred('secret'), cat(method, path, query, if(empty(body), '', json_form(''))))
    place:
      - {at: "header:X-LA-APIKEY", value: cred('api_key')}
      - {at: "header:X-LA-SIGNATURE", value: hex(signature)}
attributes:
  # The price is in the currency quoteCurrency, which policies do not see.
  order:
    symbol: param('baseCurrency')
    side: param('side')
    qty: param('quantity')
    price: if(is('type', 'LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  in_path: {symbol: "part(path, '/', '5')"}
  symbol: {symbol: param('currency')}
  amount: {symbol: param('currency'), qty: param('value')}
  withdrawal: {qty: param('amount')} # the request names the currency and its network by an id
params:
  # LATOKEN does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    baseCurrency quoteCurrency side condition type clientOrderId price quantity timestamp
    postOnly timeInForce reduceOnly stopLossPrice takeProfitPrice
endpoints:
  - {methods: [POST], paths: [/v2/auth/order/place], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v2/auth/stopOrder/place], class: trade, effect: increases, value: stated, attributes: order, params: +order stopPrice}
  - {methods: [POST], paths: [/v2/auth/order/placeBulk], class: trade, effect: increases, value: stated, attributes: "[order]", params: "[order]"}
  - {methods: [POST], paths: [/v2/auth/transaction/withdraw], class: withdraw, attributes: withdrawal, params: currencyBinding amount recipientAddress memo twoFaCode}
  - {methods: [POST], paths: [/v2/auth/transaction/withdraw/confirm, /v2/auth/transaction/withdraw/resendCode], class: withdraw, params: id confirmationCode code}
  # These send money to another user.
  - {methods: [POST], paths: [/v2/auth/transfer/email, /v2/auth/transfer/id, /v2/auth/transfer/phone], class: withdraw, attributes: amount, params: currency recipient value}
  - {methods: [POST], paths: [/v2/auth/spot/deposit, /v2/auth/spot/withdraw], class: transfer, attributes: amount, params: currency value}
  - {methods: [POST], paths: [/v2/auth/transaction/depositAddress], class: transfer, params: currencyBinding}
  # With other parameters, a signature for /cancel could be valid for /cancelAll.
  - {methods: [POST], paths: [/v2/auth/order/cancel, /v2/auth/stopOrder/cancel, /v2/auth/transaction/withdraw/cancel], class: cancel, params: id}
  - {methods: [POST], paths: [/v2/auth/order/cancelBulk], class: cancel, params: "ids[]"}
  - {methods: [POST], paths: [/v2/auth/order/cancelAll, /v2/auth/stopOrder/cancelAll], class: cancel, params: ""}
  # The "?" is not signed. So a signature for /cancelAll/BTC/USDT is also valid for /cancelAll?/BTC/USDT, which cancels all orders.
  - {methods: [POST], paths: [/v2/auth/order/cancelAll/*/*, /v2/auth/stopOrder/cancelAll/*/*], class: cancel, attributes: in_path, params: "", signature_does_not_cover: [query]}
  - methods: [GET]
    paths:
      - /v2/auth/account/currency/*/*
      - /v2/auth/order/pair/*/*
      - /v2/auth/order/pair/*/*/active
      - /v2/auth/stopOrder/pair/*/*
      - /v2/auth/stopOrder/pair/*/*/active
      - /v2/auth/trade/pair/*/*
      - /v2/auth/trade/fee/*/*
      - /v2/auth/transaction/bindings/*
    class: read
    attributes: in_path
    signature_does_not_cover: [query]
  - methods: [GET]
    paths:
      - /v2/auth/account
      - /v2/auth/account/filtered
      - /v2/auth/order
      - /v2/auth/order/active
      - /v2/auth/order/getOrder/*
      - /v2/auth/stopOrder
      - /v2/auth/stopOrder/getOrder/*
      - /v2/auth/trade
      - /v2/auth/transaction
      - /v2/auth/transaction/bindings
      - /v2/auth/transaction/*
      - /v2/auth/transfer
      - /v2/auth/user
    class: read
    attributes: symbol
refusals:
  - {when: clock, status: 400, body: '{"result":false,"message":"request expired or bad timestamp: {message}","error":"BAD_REQUEST","status":"FAILURE"}'}
  - {status: 403, body: '{"result":false,"message":"{message}","error":"ACCESS_DENIED","status":"FAILURE"}'}
test_fields: {latoken: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: for ever, and it can be replayed
