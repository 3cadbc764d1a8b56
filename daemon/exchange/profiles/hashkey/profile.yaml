# HashKey Global. hashkeyglobal-apidoc.readme.io/reference
name: hashkey
title: HashKey
order_id: [/orderId, /result/0/order/orderId]
hosts: [api-glb.hashkey.com, api-glb.sim.hashkeydev.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  # Some clients repeat the signature in the header broker_sign.
  - &v1
    name: v1-broker
    signature_covers: []
    match: {headers: [broker_sign]}
    strip: ["header:X-HK-APIKEY", "header:broker_sign", "param:signature"]
    insert: [{at: "param:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), if(empty(body_sorted), query, cat(query, body))) # a JSON body is not signed
    place:
      - {at: "header:X-HK-APIKEY", value: cred('api_key')}
      - {at: "header:broker_sign", value: hex(signature)}
      - {at: "param:signature", value: hex(signature)}
  - <<: *v1
    name: v1
    match: {}
    strip: ["header:X-HK-APIKEY", "param:signature"]
    place:
      - {at: "header:X-HK-APIKEY", value: cred('api_key')}
      - {at: "param:signature", value: hex(signature)}
attributes:
  # In version 1, a market order buys for an amount of money, and sells coins.
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: if(is('type', 'LIMIT', 'LIMIT_MAKER', 'MARKET'), param('quantity'), '')
    qty_in_quote: all(is('type', 'MARKET'), not(is('side', 'SELL')))
    price: if(is('type', 'LIMIT', 'LIMIT_MAKER'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # In version 1.1, the quantity is always in coins, and amount is an amount of money.
  spot_v1_1:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('amount')
    price: if(is('type', 'LIMIT', 'LIMIT_MAKER'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # The quantity counts contracts. The side is, for example, BUY_OPEN or SELL_CLOSE. With the price type INPUT, an order
  # has a limit price. Some clients send it with their market orders too.
  futures:
    symbol: param('symbol')
    side: part(param('side'), '_', '0')
    qty: param('quantity')
    price: if(is('priceType', '', 'INPUT'), param('price'), '')
    kind: "'futures'"
    reduce_only: single(opt(param('side')), '^(BUY_CLOSE|SELL_CLOSE)$')
    at_market: is('priceType', 'MARKET')
  symbol: {symbol: "param('symbol', 'coin')"}
  amount: {symbol: param('coin'), qty: param('quantity')}
  setting: {symbol: param('symbol'), kind: "'futures'", leverage: param('leverage'), margin_mode: param('marginType')}
  position: {symbol: param('symbol'), kind: "'futures'"}
params:
  signed: recvWindow timestamp
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount reduceOnly postOnly hedged marginMode leverage
    stopLoss{attached} takeProfit{attached}
  attached: triggerPrice price type
  spot: +signed symbol side type quantity price newClientOrderId clientOrderId timeInForce stpMode +ignored
  spot_v1_1: +signed symbol side type quantity|amount price newClientOrderId clientOrderId timeInForce stpMode +ignored
  futures: +signed symbol side type quantity price priceType stopPrice timeInForce clientOrderId stpMode +ignored
endpoints:
  - {methods: [POST], paths: [/api/v1/account/withdraw], class: withdraw, attributes: amount, params: +signed coin clientOrderId address addressExt quantity chainType}
  - {methods: [POST], paths: [/api/v1/account/assetTransfer], class: transfer, attributes: amount, params: +signed coin quantity fromAccountId toAccountId remark}
  - {methods: [POST], paths: [/api/v1/account/authAddress], class: keymgmt} # adds an address for withdrawals
  - {methods: [POST], paths: [/api/v1/spot/order, /api/v1/spot/orderTest], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/api/v1.1/spot/order], class: trade, effect: increases, value: stated, attributes: spot_v1_1, params: +spot_v1_1}
  - {methods: [POST], paths: [/api/v1/spot/batchOrders], class: trade, effect: increases, value: stated, attributes: "[spot]", params: "[spot]"}
  - {methods: [POST], paths: [/api/v1/futures/order], class: trade, effect: increases, value: none, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/api/v1/futures/batchOrders], class: trade, effect: increases, value: none, attributes: "[futures]", params: "[futures]"}
  - {methods: [POST], paths: [/api/v1/futures/leverage, /api/v1/futures/marginType], class: trade, effect: setting, attributes: setting, params: +signed symbol leverage marginType}
  # The parameters of these endpoints were not verified. So policies see at most their symbol.
  - {methods: [POST], paths: [/api/v1/futures/positionMargin], class: trade, effect: setting, attributes: position, params: +signed symbol side amount}
  - {methods: [POST], paths: [/api/v1/futures/position/trading-stop], class: trade, effect: reduces, attributes: position, params: +signed symbol side takeProfit stopLoss tpTriggerBy slTriggerBy tpSize slSize}
  - methods: [DELETE]
    paths:
      - /api/v1/spot/order
      - /api/v1/spot/openOrders
      - /api/v1/spot/cancelOrderByIds
      - /api/v1/spot/cancelAllOpenOrders
      - /api/v1/futures/order
      - /api/v1/futures/batchOrders
      - /api/v1/futures/cancelOrderByIds
      - /api/v1/futures/cancelAllOpenOrders
    class: cancel
    attributes: symbol
  - {methods: [POST, PUT, DELETE], paths: [/api/v1/userDataStream], class: token}
  - methods: [GET]
    paths: [/api/v1/coinInfo, /api/v1/account, /api/v1/account/**, /api/v1/spot/**, /api/v1/futures/**, /api/v1/subAccount/trades, /api/v1/affiliate/inviteeInfo]
    class: read
    attributes: symbol
batches:
  - paths: [/api/v1/spot/batchOrders, /api/v1/futures/batchOrders]
    errors: {/result: '{"code":"-1005","msg":"{message}"}'}
refusals:
  - {when: clock, status: 400, body: '{"code":"-1021","msg":"{message}"}'}
  - {status: 400, body: '{"code":"-1005","msg":"{message}"}'}
redact: [listenKey]
test_fields: {hashkey: {api_key: apiKey, secret: secret}}
