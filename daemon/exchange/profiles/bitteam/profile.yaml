# BIT.TEAM. bit.team/trade/api/documentation (HTTP basic authentication)
name: bitteam
title: BIT.TEAM
order_id: [/result/id]
hosts: [bit.team]
public_hosts: [history.bit.team]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {example: "24"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: basic
    signature_covers: []
    contains_secret: true
    strip: ["header:Authorization"]
    place: [{at: "header:Authorization", value: "cat('Basic ', b64(join(':', cred('api_key'), cred('secret'))))"}]
attributes:
  # BIT.TEAM names markets by their number.
  order:
    symbol: param('pairId')
    side: param('side')
    qty: param('amount')
    price: if(is('type', 'limit'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  cancel_all: {symbol: "if(is('pairId', '0'), '', param('pairId'))"} # 0 stands for all markets
  symbol: {symbol: "param('pair', 'pairId', 'currency')"}
params:
  # BIT.TEAM does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    pairId type side amount price
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/trade/api/ccxt/ordercreate], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/trade/api/ccxt/cancelorder], class: cancel}
  - {methods: [POST], paths: [/trade/api/ccxt/cancel-all-order], class: cancel, attributes: cancel_all}
  - methods: [GET]
    paths:
      - /trade/api/ccxt/balance
      - /trade/api/ccxt/order/*
      - /trade/api/ccxt/ordersOfUser
      - /trade/api/ccxt/tradesOfUser
      - /trade/api/transactionsOfUser
    class: read
    attributes: symbol
refusals: [{status: 403, body: '{"ok":false,"code":403000,"data":{},"message":"{message}"}'}]
test_fields: {bitteam: {api_key: apiKey, secret: secret}}
