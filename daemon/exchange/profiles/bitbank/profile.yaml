# bitbank. github.com/bitbankinc/bitbank-api-docs/blob/master/rest-api.md
# A signature for a time window is also valid with a nonce that consists of the time and the window. So the exchange may accept a signed
# request once, long after the window.
name: bitbank
title: bitbank
order_id: [/data/order_id]
hosts: [api.bitbank.cc]
public_hosts: [public.bitbank.cc]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: nonce
    match: {headers: [ACCESS-NONCE]}
    signature_covers: [method, body]
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGNATURE"]
    require: ["empty(opt(header('ACCESS-REQUEST-TIME')))", "empty(opt(header('ACCESS-TIME-WINDOW')))"] # bitbank would ignore the nonce
    let: [{name: payload, is: "if(eq(method, 'POST'), body, if(empty(query), path, cat(path, '?', query)))"}]
    nonce: header:ACCESS-NONCE
    time: header('ACCESS-NONCE')
    sign: hmac('sha256', cred('secret'), cat(header('ACCESS-NONCE'), payload))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-SIGNATURE", value: hex(signature)}
  - name: time-window
    signature_covers: [method, body]
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGNATURE"]
    insert:
      - {at: "header:ACCESS-REQUEST-TIME", value: time('ms'), if_absent: true}
      - {at: "header:ACCESS-TIME-WINDOW", value: "'5000'", if_absent: true}
    let: [{name: payload, is: "if(eq(method, 'POST'), body, if(empty(query), path, cat(path, '?', query)))"}]
    time: header('ACCESS-REQUEST-TIME')
    window: header('ACCESS-TIME-WINDOW')
    sign: hmac('sha256', cred('secret'), cat(header('ACCESS-REQUEST-TIME'), header('ACCESS-TIME-WINDOW'), payload))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-SIGNATURE", value: hex(signature)}
attributes:
  # An order of the type take_profit or stop_loss can close the whole position.
  order:
    symbol: param('pair')
    side: param('side')
    qty: if(is('type', 'limit', 'market', 'stop', 'stop_limit'), param('amount'), '')
    price: if(is('type', 'limit', 'stop_limit'), param('price'), '')
    qty_in_coins: yes
    kind: if(is('position_side', ''), 'spot', 'margin')
    borrows: not(is('position_side', ''))
  symbol: {symbol: "param('pair', 'asset')"}
  amount: {symbol: param('asset'), qty: param('amount')}
params:
  # bitbank does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    pair amount price side position_side type post_only trigger_price
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
  deposit: uuid originator_uuid
endpoints:
  - {methods: [POST], paths: [/v1/user/spot/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v1/user/request_withdrawal], class: withdraw, attributes: amount, params: asset uuid amount otp_token sms_token network}
  # Says who sent a deposit. bitbank then credits it.
  - {methods: [POST], paths: [/v1/user/confirm_deposits], class: transfer, params: "deposits[deposit]"}
  - {methods: [POST], paths: [/v1/user/confirm_deposits_all], class: transfer, params: originator_uuid}
  - {methods: [POST], paths: [/v1/user/spot/cancel_order, /v1/user/spot/cancel_orders], class: cancel, attributes: symbol}
  - {methods: [GET], paths: [/v1/user/subscribe], class: token} # the key for the stream of private events
  - {methods: [POST], paths: [/v1/user/spot/orders_info], class: read, attributes: symbol}
  - methods: [GET]
    paths:
      - /v1/user/assets
      - /v1/user/spot/*
      - /v1/user/margin/*
      - /v1/user/deposit_history
      - /v1/user/unconfirmed_deposits
      - /v1/user/deposit_originators
      - /v1/user/withdrawal_account
      - /v1/user/withdrawal_history
      - /v1/spot/status
      - /v1/spot/pairs
    class: read
    attributes: symbol
# ccxt raises PermissionDenied only for the code 50008, and replaces the message by its own.
refusals:
  - {when: clock, status: 200, body: '{"success":0,"data":{"code":20004,"message":"{message}"}}'}
  - {status: 200, body: '{"success":0,"data":{"code":50008,"message":"{message}"}}'}
redact: [pubnub_token]
test_fields: {bitbank: {api_key: apiKey, secret: secret}}
