# Bitrue. github.com/Bitrue-exchange/Spot-official-api-docs and github.com/Bitrue-exchange/USDT-M-Future-open-api-docs
name: bitrue
title: Bitrue
order_id: [/orderId, /data/orderId]
hosts: [www.bitrue.com, openapi.bitrue.com, fapi.bitrue.com, open.bitrue.com]
spelling: {futures: "E-{base}-{quote}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  # The signed text can also be sent as the parameters of a spot request. They begin after the first "&" in a value.
  - name: futures
    signature_covers: []
    match: {paths: [/fapi/**, /dapi/**]}
    strip: ["header:X-CH-APIKEY", "header:X-CH-SIGN"]
    insert: [{at: "header:X-CH-TS", value: ts, if_absent: true}]
    time: header('X-CH-TS')
    window: opt(json('/recvWindow'))
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('X-CH-TS'), method, target, body))
    place:
      - {at: "header:X-CH-APIKEY", value: cred('api_key')}
      - {at: "header:X-CH-SIGN", value: hex(signature)}
  - name: spot
    signature_covers: []
    strip: ["header:X-MBX-APIKEY", "param:signature"]
    insert: [{at: "param:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), cat(query, body))
    place:
      - {at: "header:X-MBX-APIKEY", value: cred('api_key')}
      - {at: "param:signature", value: hex(signature)}
attributes:
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    price: if(is('type', 'LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # The documentation does not say which of volume and amount the broker uses, so policies see a quantity only if both are equal. A market
  # order buys for an amount of money. Orders of the types IOC and FOK can be market orders too: these have no price.
  linear: &futures
    symbol: param('contractName')
    side: param('side')
    qty: if(all(eq(param('volume'), param('amount')), any(is('type', 'MARKET'), not(is('price', '')))), param('volume'), '')
    qty_in_quote: all(is('type', 'MARKET'), not(is('side', 'SELL')))
    price: if(is('type', 'LIMIT', 'IOC', 'FOK', 'POST_ONLY'), param('price'), '')
    kind: "'futures'"
    leverage: param('leverage')
  # It is not known in which unit a market order buys coin-margined contracts.
  inverse:
    <<: *futures
    qty: if(all(eq(param('volume'), param('amount')), any(all(is('type', 'MARKET'), is('side', 'SELL')), all(not(is('type', 'MARKET')), not(is('price', ''))))), param('volume'), '')
    qty_in_quote: ""
  symbol: {symbol: "param('symbol', 'contractName', 'coin', 'coinSymbol')"}
  withdrawal: {symbol: param('coin'), qty: param('amount')}
  transfer: {symbol: param('coinSymbol'), qty: param('amount')}
  setting: {symbol: param('contractName'), kind: "'futures'", leverage: param('leverage')}
params:
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount reduceOnly postOnly hedged marginMode stopLoss{attached}
    takeProfit{attached}
  attached: triggerPrice price type
  spot: recvWindow symbol side type timeInForce quantity price newClientOrderId stopPrice icebergQty leverage +ignored
  futures: recvWindow contractName side type volume amount price positionType open leverage clientOrderId timeInForce stopPrice +ignored
endpoints:
  - {methods: [POST], paths: [/api/v1/withdraw/commit], class: withdraw, attributes: withdrawal, params: recvWindow coin amount addressTo chainName addressMark addrType tag}
  - {methods: [POST], paths: [/fapi/v2/futures_transfer, /dapi/v2/futures_transfer], class: transfer, attributes: transfer, params: recvWindow coinSymbol amount transferType}
  - {methods: [POST], paths: [/api/v1/order], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/fapi/v2/order], class: trade, effect: increases, value: stated, attributes: linear, params: +futures}
  - {methods: [POST], paths: [/dapi/v2/order], class: trade, effect: increases, value: none, attributes: inverse, params: +futures}
  - methods: [POST]
    paths: [/fapi/v2/level_edit, /fapi/v2/positionMargin, /dapi/v2/level_edit, /dapi/v2/positionMargin]
    class: trade
    effect: setting
    attributes: setting
    params: recvWindow contractName leverage amount marginMode
  - {methods: [POST], paths: [/fapi/v1/cancel, /fapi/v2/cancel, /fapi/v2/allOpenOrders, /dapi/v2/cancel, /dapi/v2/allOpenOrders], class: cancel, attributes: symbol}
  - {methods: [DELETE], paths: [/api/v1/order], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/poseidon/api/v1/listenKey], class: token}
  - {methods: [PUT, DELETE], paths: [/poseidon/api/v1/listenKey/*], class: token}
  - methods: [GET]
    paths:
      - /api/v1/order
      - /api/v1/openOrders
      - /api/v1/allOrders
      - /api/v1/account
      - /api/v1/myTrades
      - /api/v2/myTrades
      - /api/v1/etf/net-value/*
      - /api/v1/withdraw/history
      - /api/v1/deposit/history
      - /fapi/v1/order
      - /fapi/v1/openOrders
      - /fapi/v1/account
      - /fapi/v2/*
      - /dapi/v2/*
    class: read
    attributes: symbol
refusals:
  - {when: clock, status: 400, body: '{"code":-1021,"msg":"{message}"}'}
  - {status: 403, body: '{"code":-1002,"msg":"API key has no operation privilege: {message}"}'}
redact: [listenKey]
test_fields: {bitrue: {api_key: apiKey, secret: secret}}
