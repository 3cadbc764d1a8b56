# BtcTurk. docs.btcturk.com/authentication/authentication-v1
name: btcturk
title: BtcTurk
order_id: [/data/id]
hosts: [api.btcturk.com]
public_hosts: [graph-api.btcturk.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: b64}
clock: {unit: ms, window: 60s}
schemes:
  - name: v1
    signature_covers: [] # only the key and the time are signed
    strip: ["header:X-PCK", "header:X-Signature"]
    insert: [{at: "header:X-Stamp", value: ts, if_absent: true}]
    time: header('X-Stamp')
    sign: hmac('sha256', cred('secret'), cat(cred('api_key'), header('X-Stamp')))
    place:
      - {at: "header:X-PCK", value: cred('api_key')}
      - {at: "header:X-Signature", value: b64(signature)}
attributes:
  # A market order buys for an amount of money, and sells coins (docs.btcturk.com/private-endpoints/submit-order). The documentation does not
  # say which of them a stop order at the market's price buys for.
  order:
    symbol: param('pairSymbol')
    side: param('orderType')
    qty: if(any(is('orderType', 'sell'), is('orderMethod', 'limit', 'stoplimit')), param('quantity'), '')
    quote_qty: if(all(is('orderType', 'buy'), is('orderMethod', 'market')), param('quantity'), '')
    price: if(is('orderMethod', 'limit', 'stoplimit'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  symbol: {symbol: param('pairSymbol')}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    quantity price stopPrice newOrderClientId newClientOrderId orderMethod orderType pairSymbol
    reduceOnly postOnly timeInForce clientOrderId triggerPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
endpoints:
  - {methods: [POST], paths: [/api/v1/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [DELETE], paths: [/api/v1/order], class: cancel}
  - {methods: [POST], paths: [/api/v1/cancelOrder], class: cancel}
  # What these do and their parameters are not known, so Warder refuses requests that have some.
  - {methods: [POST], paths: [/api/v1/users/transactions/crypto, /api/v1/users/transactions/fiat], class: withdraw, params: ""}
  - {methods: [POST], paths: [/api/v1/crypto-deposit-declarations/confirm], class: transfer, params: ""}
  - {methods: [GET], paths: [/api/v1/users/balances, /api/v1/openOrders, /api/v1/allOrders, "/api/v1/order/*", /api/v1/users/transactions/**, /api/v1/crypto-deposit-declarations], class: read, attributes: symbol}
refusals: [{status: 400, body: '{"success":false,"message":"{message}","code":400}'}]
test_fields: {btcturk: {api_key: apiKey, secret: secret}}
