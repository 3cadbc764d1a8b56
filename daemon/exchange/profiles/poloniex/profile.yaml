# Poloniex. api-docs.poloniex.com/spot/api/#authentication
name: poloniex
title: Poloniex
order_id: [/id, /data/ordId, /0/id, /data/0/ordId]
hosts: [api.poloniex.com, sand-spot-api-gateway.poloniex.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - &write
    name: write
    signature_covers: [method, path, body] # the documentation does not say that the query of such a request must be empty
    match: {methods: [POST, PUT, DELETE]}
    strip: ["header:key", "header:signature"]
    insert: [{at: "header:signTimestamp", value: ts, if_absent: true}]
    time: header('signTimestamp')
    window: opt(header('recvWindow'))
    sign: hmac('sha256', cred('secret'), join('\n', method, path, cat(if(empty(body), '', cat('requestBody=', body, '&')), 'signTimestamp=', header('signTimestamp'))))
    place:
      - {at: "header:key", value: cred('api_key')}
      - {at: "header:signature", value: b64(signature)}
  - <<: *write
    name: read
    signature_covers: [method, path, query, body]
    match: {methods: [GET]}
    sign: hmac('sha256', cred('secret'), join('\n', method, path, query_sorted_with('signTimestamp', header('signTimestamp'))))
attributes:
  # quantity is in coins, and amount is an amount of money.
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('amount')
    price: if(is('type', 'LIMIT', 'LIMIT_MAKER', 'STOP_LIMIT', 'TAKE_PROFIT_LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: if(on('allowBorrow'), 'margin', 'spot')
    borrows: on('allowBorrow')
  spot_edit:
    qty: param('quantity')
    quote_qty: param('amount')
    price: if(is('type', '', 'LIMIT', 'LIMIT_MAKER', 'STOP_LIMIT', 'TAKE_PROFIT_LIMIT'), param('price'), '')
    qty_in_coins: not(is('type', '')) # without a type, the new price may have no effect
    borrows: on('allowBorrow')
    amends: yes
  # The size counts contracts.
  futures:
    symbol: param('symbol')
    side: param('side')
    qty: param('sz')
    price: if(is('type', 'LIMIT', 'LIMIT_MAKER'), param('px'), '')
    kind: "'futures'"
    margin_mode: param('mgnMode')
    reduce_only: all(is('posSide', '', 'BOTH'), eq(opt(param('reduceOnly')), 'true'))
    at_market: is('type', 'MARKET')
  symbol: {symbol: "param('symbol', 'currency')"}
  symbols: {symbol: only('symbols')}
  amount: {symbol: "param('coin', 'currency')", qty: param('amount')}
  setting: {symbol: "if(ends_with(path, '/mode'), '', param('symbol'))", kind: "'futures'", leverage: param('lever'), margin_mode: param('mgnMode')}
  position: {symbol: param('symbol'), kind: "'futures'"}
params:
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount postOnly hedged marginMode leverage stopLoss{attached}
    takeProfit{attached}
  attached: triggerPrice price type
  spot: >-
    symbol side type quantity|amount price timeInForce clientOrderId accountType allowBorrow stpMode slippageTolerance reduceOnly +ignored
  smart: +spot stopPrice trailingOffset limitOffset operator
  spot_edit: type quantity|amount price timeInForce clientOrderId allowBorrow proceedOnFailure slippageTolerance +ignored
  smart_edit: +spot_edit stopPrice trailingOffset limitOffset operator
  futures: symbol side type sz px mgnMode posSide clOrdId reduceOnly timeInForce stpMode +ignored
  position: symbol mgnMode posSide posMode lever type amt clOrdId hedged
endpoints:
  - {methods: [POST], paths: [/v2/wallets/withdraw], class: withdraw, attributes: amount, params: coin network amount address addressTag paymentId allowBorrow}
  - {methods: [POST], paths: [/wallets/withdraw], class: withdraw, attributes: amount, params: currency amount address paymentId allowBorrow}
  - {methods: [POST], paths: [/accounts/transfer], class: transfer, attributes: amount, params: currency amount fromAccount toAccount}
  - {methods: [POST], paths: [/subaccounts/transfer], class: transfer, attributes: amount, params: currency amount fromAccountId fromAccountType toAccountId toAccountType}
  - {methods: [POST], paths: [/wallets/address], class: transfer, params: currency} # creates a deposit address
  - {methods: [POST], paths: [/orders], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/orders/batch], class: trade, effect: increases, value: stated, attributes: "[spot]", params: "[spot]"}
  - {methods: [POST], paths: [/smartorders], class: trade, effect: increases, value: stated, attributes: spot, params: +smart}
  - {methods: [POST], paths: [/orders/killSwitch], class: cancel}
  - {methods: [PUT], paths: [/orders/*], class: trade, effect: increases, value: stated, attributes: spot_edit, params: +spot_edit}
  - {methods: [PUT], paths: [/smartorders/*], class: trade, effect: increases, value: stated, attributes: spot_edit, params: +smart_edit}
  - {methods: [POST], paths: [/v3/trade/order], class: trade, effect: increases, value: none, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/v3/trade/orders], class: trade, effect: increases, value: none, attributes: "[futures]", params: "[futures]"}
  - {methods: [POST], paths: [/v3/trade/position, /v3/trade/positionAll], class: trade, effect: reduces, attributes: position, params: +position}
  - {methods: [POST], paths: [/v3/trade/position/margin, /v3/position/leverage, /v3/position/mode], class: trade, effect: setting, attributes: setting, params: +position}
  - {methods: [DELETE], paths: [/orders, /smartorders, /v3/trade/allOrders], class: cancel, attributes: symbols}
  - {methods: [DELETE], paths: [/orders/*, /smartorders/*], class: cancel}
  - {methods: [DELETE], paths: [/v3/trade/order, /v3/trade/batchOrders], class: cancel, attributes: symbol}
  - {methods: [GET], paths: [/markets, /markets/**, /currencies, /currencies/*, /v2/currencies, /v2/currencies/*, /timestamp, /v3/market/**], class: read} # public data
  - methods: [GET]
    paths:
      - /accounts
      - /accounts/**
      - /subaccounts
      - /subaccounts/**
      - /feeinfo
      - /wallets/addresses
      - /wallets/addresses/*
      - /wallets/activity
      - /margin/**
      - /orders
      - /orders/**
      - /smartorders
      - /smartorders/**
      - /trades
      - /v3/account/**
      - /v3/trade/**
      - /v3/position/**
    class: read
    attributes: symbol
batches:
  - {paths: [/orders/batch], errors: {"": '{"code":403,"message":"{message}","clientOrderId":"{param:clientOrderId}"}'}, answer: "[]"}
  - paths: [/v3/trade/orders]
    errors: {/data: '{"code":403,"msg":"{message}","ordId":"","clOrdId":"{param:clOrdId}"}'}
    answer: '{"code":200,"msg":"Success","data":[]}'
refusals: [{status: 403, body: '{"code":403,"message":"{message}"}'}]
test_fields: {poloniex: {api_key: apiKey, secret: secret}}
