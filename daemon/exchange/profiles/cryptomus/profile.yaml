# Cryptomus. doc.cryptomus.com/personal
# The signature covers only the body. So it is the same for all requests without a body, and never expires.
name: cryptomus
title: Cryptomus
order_id: [/order_id]
hosts: [api.cryptomus.com]
controls: [no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8} # api_key is the user's id, and secret the API key
clock: {unit: ms, window: 60s}
schemes:
  - name: md5
    signature_covers: [body]
    strip: ["header:userId", "header:sign"]
    sign: md5(cat(b64(body), cred('secret')))
    place:
      - {at: "header:userId", value: cred('api_key')}
      - {at: "header:sign", value: hex(signature)}
attributes:
  limit: {symbol: param('market'), side: param('direction'), qty: param('quantity'), price: param('price'), qty_in_coins: yes, kind: "'spot'"}
  market: {symbol: param('market'), side: param('direction'), qty: param('quantity'), quote_qty: param('value'), qty_in_coins: yes, kind: "'spot'"}
  symbol: {symbol: param('market')}
params:
  # Cryptomus does not know these parameters. Some clients send them nevertheless.
  ignored: clientOrderId postOnly timeInForce reduceOnly triggerPrice stopPrice stopLossPrice takeProfitPrice
endpoints:
  # At stop_loss_price, Cryptomus cancels the order. It sells nothing.
  - {methods: [POST], paths: [/v2/user-api/exchange/orders], class: trade, effect: increases, value: stated, attributes: limit, params: market direction quantity price stop_loss_price client_order_id tag +ignored}
  - {methods: [POST], paths: [/v2/user-api/exchange/orders/market], class: trade, effect: increases, value: stated, attributes: market, params: market direction quantity|value client_order_id tag +ignored}
  - {methods: [POST], paths: [/v2/user-api/convert, /v2/user-api/convert/limit], class: trade, effect: increases, value: none, params: from to amount price}
  # These checks of addresses cost money. Their parameters are not known, so Warder refuses requests that have some.
  - {methods: [POST], paths: [/v2/user-api/aml/check/request, /v2/user-api/aml/check/request/*/report/send], class: transfer, params: ""}
  - {methods: [DELETE], paths: [/v2/user-api/exchange/orders/*, /v2/user-api/convert/*], class: cancel}
  - {methods: [POST], paths: [/v2/user-api/convert/calculate], class: read}
  - methods: [GET]
    paths:
      - /v2/user-api/balance
      - /v2/user-api/exchange/orders
      - /v2/user-api/exchange/orders/history
      - /v2/user-api/exchange/account/balance
      - /v2/user-api/exchange/account/tariffs
      - /v2/user-api/payment/services
      - /v2/user-api/payout/services
      - /v2/user-api/transaction/list
      - /v2/user-api/convert/direction-list
      - /v2/user-api/convert/order-list
      - /v2/user-api/aml/check/balance
      - /v2/user-api/aml/check/currencies
      - /v2/user-api/aml/check/packages
      - /v2/user-api/aml/check/request
      - /v2/user-api/aml/check/request/*
    class: read
    attributes: symbol
refusals: [{status: 400, body: '{"message":"{message}","state":1}'}]
test_fields: {cryptomus: {api_key: uid, secret: secret}}

notes:
  signature_lifetime: for ever, and it can be replayed
