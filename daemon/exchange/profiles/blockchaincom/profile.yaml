# Blockchain.com Exchange v3. api.blockchain.com/v3
name: blockchaincom
title: Blockchain.com
order_id: [/exOrdId]
hosts: [api.blockchain.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8} # the API secret, which is also the key
clock: {unit: ms, window: 60s}
schemes:
  - name: token
    signature_covers: []
    contains_secret: true
    strip: ["header:X-API-Token"]
    place: [{at: "header:X-API-Token", value: cred('api_key')}]
attributes:
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('orderQty')
    price: if(is('ordType', 'LIMIT', 'STOPLIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  symbol: {symbol: "param('symbol', 'currency')"}
  currency: {symbol: "part(path, '/', '4')"}
  cancel: {symbol: param('symbol')}
  amount: {symbol: param('currency'), qty: "if(on('sendMax'), '', param('amount'))"}
params:
  # Blockchain.com does not know the parameters in the last line, and ignores them. Some clients send them nevertheless.
  order: >-
    clOrdId ordType symbol side orderQty timeInForce price expireDate minQty stopPx execInst
    reduceOnly postOnly stopLossPrice takeProfitPrice trailingAmount trailingPercent
  withdrawal: amount currency beneficiary sendMax
endpoints:
  - {methods: [POST], paths: [/v3/exchange/orders], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [DELETE], paths: [/v3/exchange/orders], class: cancel, attributes: cancel}
  - {methods: [DELETE], paths: [/v3/exchange/orders/*], class: cancel}
  - {methods: [POST], paths: [/v3/exchange/withdrawals], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/v3/exchange/deposits/*], class: read, attributes: currency} # returns the address for deposits
  - methods: [GET]
    paths:
      - /v3/exchange/accounts
      - /v3/exchange/accounts/**
      - /v3/exchange/deposits
      - /v3/exchange/deposits/*
      - /v3/exchange/fees
      - /v3/exchange/fills
      - /v3/exchange/internal/orders
      - /v3/exchange/orders
      - /v3/exchange/orders/*
      - /v3/exchange/trades
      - /v3/exchange/whitelist
      - /v3/exchange/whitelist/*
      - /v3/exchange/withdrawals
      - /v3/exchange/withdrawals/*
    class: read
    attributes: symbol
refusals: [{status: 401, body: '{"timestamp":0,"status":401,"error":"Unauthorized","message":"{message}"}'}] # after 403, ccxt sends the request again
test_fields: {blockchaincom: {api_key: secret}}
