# CoinSpot. coinspot.com.au/v2/api, and coinspot.com.au/api for the first version
# Each request of a key must have a higher nonce than the previous one. The caller supplies it: the current time, in any unit.
name: coinspot
title: CoinSpot
order_id: [/id]
hosts: [www.coinspot.com.au]
controls: [no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {spot: "{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: body
    signature_covers: [method, body]
    match: {content: [json]}
    strip: ["header:key", "header:sign"]
    insert: [{at: "json:/nonce", value: ts, if_absent: true}]
    nonce: json:/nonce
    time: json('/nonce')
    sign: hmac('sha512', cred('secret'), body)
    place:
      - {at: "header:key", value: cred('api_key')}
      - {at: "header:sign", value: hex(signature)}
attributes:
  # The market is in Australian dollars, unless markettype names another currency.
  buy: &order {symbol: param('cointype'), side: "'buy'", qty: param('amount'), price: param('rate'), qty_in_coins: "is('markettype', '', 'aud', 'usdt')", kind: "'spot'"}
  sell: {<<: *order, side: "'sell'"}
  # The new price of an order. CoinSpot identifies the order by its id, and may ignore the coin.
  edit_buy: {side: "'buy'", price: param('newrate'), kind: "'spot'", amends: yes}
  edit_sell: {side: "'sell'", price: param('newrate'), kind: "'spot'", amends: yes}
  # Trades at CoinSpot's own price. The amount is in coins or in Australian dollars.
  buy_now: &now
    symbol: param('cointype')
    side: "'buy'"
    qty: if(is('amounttype', 'coin'), param('amount'), '')
    quote_qty: if(is('amounttype', 'aud'), param('amount'), '')
    kind: "'spot'"
  sell_now: {<<: *now, side: "'sell'"}
  amount: {symbol: param('cointype'), qty: param('amount')}
  symbol: {symbol: param('cointype')}
  cancel: {symbol: param('coin')}
params:
  # CoinSpot does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    cointype amount rate markettype
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
  withdrawal: cointype amount address emailconfirm network paymentid
endpoints:
  - {methods: [POST], paths: [/api/my/buy, /api/v2/my/buy], class: trade, effect: increases, value: stated, attributes: buy, params: +order}
  - {methods: [POST], paths: [/api/my/sell, /api/v2/my/sell], class: trade, effect: increases, value: stated, attributes: sell, params: +order}
  - {methods: [POST], paths: [/api/v2/my/buy/edit], class: trade, effect: increases, value: none, attributes: edit_buy, params: cointype id rate newrate}
  - {methods: [POST], paths: [/api/v2/my/sell/edit], class: trade, effect: increases, value: none, attributes: edit_sell, params: cointype id rate newrate}
  - {methods: [POST], paths: [/api/v2/my/buy/now], class: trade, effect: increases, value: stated, attributes: buy_now, params: cointype amounttype amount}
  - {methods: [POST], paths: [/api/v2/my/sell/now], class: trade, effect: increases, value: stated, attributes: sell_now, params: cointype amounttype amount}
  - {methods: [POST], paths: [/api/v2/my/swap/now], class: trade, effect: increases, value: none, params: cointypesell cointypebuy amount}
  # These list the coins that can be traded at CoinSpot's own price.
  - {methods: [POST], paths: [/api/v2/my/buy/now/coinlist, /api/v2/my/sell/now/coinlist], class: read, params: ""}
  - {methods: [POST], paths: [/api/my/buy/cancel, /api/my/sell/cancel, /api/v2/my/buy/cancel, /api/v2/my/sell/cancel], class: cancel}
  - {methods: [POST], paths: [/api/v2/my/buy/cancel/all, /api/v2/my/sell/cancel/all], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/api/my/coin/send, /api/v2/my/coin/withdraw/send, /api/v2/my/coin/withdraw/send/async], class: withdraw, attributes: amount, params: +withdrawal}
  - methods: [POST]
    paths:
      - /api/orders
      - /api/orders/history
      - /api/my/balances
      - /api/my/orders
      - /api/my/coin/deposit # the address for deposits
      - /api/quote/buy
      - /api/quote/sell
      - /api/v2/status
      - /api/v2/my/coin/deposit
      - /api/v2/my/coin/withdraw/senddetails
      - /api/v2/my/coin/withdraw/send/status
      - /api/v2/quote/buy/now
      - /api/v2/quote/sell/now
      - /api/v2/quote/swap/now
      # the API for keys that can only read
      - /api/ro/**
      - /api/v2/ro/**
    class: read
    attributes: symbol
refusals: [{status: 400, body: '{"status":"error","message":"{message}"}'}]
test_fields: {coinspot: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
