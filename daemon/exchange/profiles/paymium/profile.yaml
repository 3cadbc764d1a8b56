# Paymium. paymium.github.io/api-documentation
# The signature covers nonce, URL and body as one text, but not the method. So the end of a URL can become the body of a POST.
# Each request of a key must have a higher nonce than the previous one. The caller supplies it: the current time, in any unit.
name: paymium
title: Paymium
order_id: [/uuid]
hosts: [paymium.com]
spelling: {spot: "{quote}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: v1
    signature_covers: [host]
    match: {content: [none, json]}
    strip: ["header:Api-Key", "header:Api-Signature"]
    insert: [{at: "header:Api-Nonce", value: time('ms'), if_absent: true}]
    nonce: header:Api-Nonce
    time: header('Api-Nonce')
    let: [{name: url, is: "cat(origin, path, if(empty(query), '', '?'), query)"}]
    sign: hmac('sha256', cred('secret'), cat(header('Api-Nonce'), url, body))
    place:
      - {at: "header:Api-Key", value: cred('api_key')}
      - {at: "header:Api-Signature", value: hex(signature)}
attributes:
  # All orders trade bitcoins. The currency is the one that they are paid in.
  order:
    symbol: param('currency')
    side: param('direction')
    qty: param('amount')
    quote_qty: param('currency_amount')
    price: if(is('type', 'LimitOrder'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  amount: {symbol: param('currency'), qty: param('amount')}
params:
  # Paymium does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    type currency direction price amount|currency_amount
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/api/v1/user/orders], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/user/withdrawals], class: withdraw, attributes: amount, params: currency amount address}
  # Sends money to anyone who has an e-mail address.
  - {methods: [POST], paths: [/api/v1/user/email_transfers], class: withdraw, attributes: amount, params: currency amount email comment}
  # These ask other people for money.
  - {methods: [POST], paths: [/api/v1/user/payment_requests], class: transfer, attributes: amount, params: currency amount email payment_split comment}
  - methods: [POST]
    paths: [/api/v1/merchant/create_payment]
    class: transfer
    attributes: amount
    params: currency amount payment_split callback_url redirect_url merchant_reference
  - {methods: [POST], paths: [/api/v1/user/addresses], class: transfer, params: ""}
  - {methods: [POST], paths: [/api/v1/user/price_alerts], class: trade, effect: setting, params: token notify_below notify_above}
  - {methods: [DELETE], paths: ["/api/v1/user/orders/*", "/api/v1/user/orders/*/cancel", "/api/v1/user/price_alerts/*"], class: cancel}
  - methods: [GET]
    paths:
      - /api/v1/user
      - /api/v1/user/addresses
      - /api/v1/user/addresses/*
      - /api/v1/user/orders
      - /api/v1/user/orders/*
      - /api/v1/user/price_alerts
      - /api/v1/user/withdrawals
      - /api/v1/merchant/get_payment/*
    class: read
refusals: [{status: 422, body: '{"errors":["{message}"]}'}]
redact: [channel_id] # anyone with this ID can listen to the user's orders
test_fields: {paymium: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
