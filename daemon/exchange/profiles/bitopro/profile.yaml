# BitoPro. github.com/bitoex/bitopro-offical-api-docs
# The signature covers only the header X-BITOPRO-PAYLOAD: the body in base64, or a nonce if there is no body.
name: bitopro
title: BitoPro
order_id: [/orderId]
hosts: [api.bitopro.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
untyped_body: json
schemes:
  - name: nonce
    signature_covers: []
    match: {content: [none]}
    strip: ["header:X-BITOPRO-APIKEY", "header:X-BITOPRO-PAYLOAD", "header:X-BITOPRO-SIGNATURE"]
    let:
      - {name: given, is: "b64dec(if(empty(opt(stripped('header:X-BITOPRO-PAYLOAD'))), b64(cat('{\"nonce\":', ts, '}')), stripped('header:X-BITOPRO-PAYLOAD')))"}
      - {name: identity, is: "opt(json_of(given, '/identity'))"} # some clients add the user's address
      - {name: payload, is: "b64(cat('{', if(empty(identity), '', cat('\"identity\":', jsonstr(identity), ',')), '\"nonce\":', plus_whole(json_of(given, '/nonce'), '0'), '}'))"}
    time: json_of(given, '/nonce')
    sign: hmac('sha384', cred('secret'), payload)
    place:
      - {at: "header:X-BITOPRO-APIKEY", value: cred('api_key')}
      - {at: "header:X-BITOPRO-PAYLOAD", value: payload}
      - {at: "header:X-BITOPRO-SIGNATURE", value: hex(signature)}
  - name: body
    signature_covers: []
    match: {content: [json]}
    strip: ["header:X-BITOPRO-APIKEY", "header:X-BITOPRO-PAYLOAD", "header:X-BITOPRO-SIGNATURE"]
    time: if(empty(opt(json('/timestamp'))), ts, json('/timestamp')) # only orders have a timestamp
    sign: hmac('sha384', cred('secret'), b64(body))
    place:
      - {at: "header:X-BITOPRO-APIKEY", value: cred('api_key')}
      - {at: "header:X-BITOPRO-PAYLOAD", value: b64(body)}
      - {at: "header:X-BITOPRO-SIGNATURE", value: hex(signature)}
attributes:
  # A market order buys for money, and sells coins. percentage is a part of the balance.
  order:
    symbol: part(path, '/', '3')
    side: param('action')
    qty: if(on('percentage'), '', param('amount'))
    price: if(is('type', 'LIMIT', 'STOP_LIMIT'), param('price'), '')
    qty_in_quote: all(is('type', 'MARKET'), not(is('action', 'SELL')))
    qty_in_coins: yes
    kind: "'spot'"
  batch:
    symbol: param('pair')
    side: param('action')
    qty: param('amount')
    price: if(is('type', 'LIMIT'), param('price'), '')
    qty_in_quote: all(is('type', 'MARKET'), not(is('action', 'SELL')))
    qty_in_coins: yes
    kind: "'spot'"
  symbol: {symbol: param('pair')}
  third: {symbol: "part(path, '/', '3')"}
  fourth: {symbol: "part(path, '/', '4')"}
  amount: {symbol: "part(path, '/', '4')", qty: param('amount')}
params:
  # BitoPro does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    pair action type amount price timestamp stopPrice condition timeInForce clientId percentage
    clientOrderId postOnly reduceOnly triggerPrice stopLossPrice takeProfitPrice
  batch: pair action type amount price timestamp timeInForce clientId
endpoints:
  - {methods: [POST], paths: [/v3/orders/batch], class: trade, effect: increases, value: stated, attributes: "[batch]", params: "[batch]"}
  - {methods: [POST], paths: [/v3/orders/*], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v3/wallet/withdraw/*], class: withdraw, attributes: amount, params: currency protocol address amount message bankAccountSerial bankSerial}
  - {methods: [DELETE], paths: [/v3/orders/all], class: cancel}
  - {methods: [DELETE], paths: [/v3/orders/*, /v3/orders/*/*], class: cancel, attributes: third}
  - {methods: [PUT], paths: [/v3/orders], class: cancel}
  - {methods: [GET], paths: [/v3/accounts/balance, /v3/orders/open, /v3/orders/history], class: read, attributes: symbol}
  - methods: [GET]
    paths:
      - /v3/orders/all/*
      - /v3/orders/trades/*
      - /v3/wallet/withdraw/*/*
      - /v3/wallet/withdraw/*/id/*
      - /v3/wallet/depositHistory/*
      - /v3/wallet/withdrawHistory/*
    class: read
    attributes: fourth
  - {methods: [GET], paths: [/v3/orders/*/*], class: read, attributes: third}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
test_fields: {bitopro: {api_key: apiKey, secret: secret}}
