# Toobit. api-docs.toobit.com (signed endpoints)
name: toobit
title: Toobit
order_id: [/orderId]
hosts: [api.toobit.com]
spelling: {futures: "{base}-SWAP-{quote}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v1
    signature_covers: []
    strip: ["header:X-BB-APIKEY", "param:signature"]
    insert: [{at: "param:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), cat(query, body))
    place:
      - {at: "header:X-BB-APIKEY", value: cred('api_key')}
      - {at: "param:signature", value: hex(signature)}
attributes:
  # A market order buys for an amount of money, and sells coins.
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: if(is('type', 'LIMIT', 'LIMIT_MAKER', 'MARKET'), param('quantity'), '')
    qty_in_quote: all(is('type', 'MARKET'), not(is('side', 'SELL')))
    price: if(is('type', 'LIMIT', 'LIMIT_MAKER'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # The quantity counts contracts. The side is, for example, BUY_OPEN or SELL_CLOSE. The broker uses the price only for the price type INPUT,
  # which is the default.
  futures:
    symbol: param('symbol')
    side: part(param('side'), '_', '0')
    qty: param('quantity')
    price: if(all(is('type', 'LIMIT', 'STOP'), is('priceType', '', 'INPUT')), param('price'), '')
    kind: "'futures'"
    reduce_only: single(opt(param('side')), '^(BUY_CLOSE|SELL_CLOSE)$')
    at_market: is('priceType', 'MARKET')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  amend: {symbol: param('symbol'), kind: "'futures'", amends: yes}
  symbol: {symbol: "param('symbol', 'coin')"}
  withdrawal: {symbol: param('coin'), qty: param('quantity')}
  transfer: {symbol: param('asset'), qty: param('quantity')}
  take_profit: {price: param('tpLimitPrice')}
  stop_loss: {price: param('slLimitPrice')}
  setting: {symbol: param('symbol'), kind: "'futures'", leverage: param('leverage'), margin_mode: param('marginType')}
  position: {symbol: param('symbol'), kind: "'futures'"}
  any_futures: {kind: "'futures'"}
params:
  signed: recvWindow timestamp
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount reduceOnly postOnly hedged marginMode leverage clientOrderId
  attached: triggerPrice price type
  spot: >-
    +signed symbol side type timeInForce quantity price newClientOrderId +ignored stopPrice stopLoss{attached} takeProfit{attached}
  futures: >-
    +signed symbol side type quantity price priceType stopPrice timeInForce newClientOrderId takeProfit tpTriggerBy tpLimitPrice tpOrderType
    stopLoss slTriggerBy slLimitPrice slOrderType +ignored
endpoints:
  - {methods: [POST], paths: [/api/v1/account/withdraw], class: withdraw, attributes: withdrawal, params: +signed coin clientOrderId address addressExt quantity chainType}
  - {methods: [POST], paths: [/api/v1/subAccount/transfer], class: transfer, attributes: transfer, params: +signed fromUid toUid fromAccountType toAccountType asset quantity}
  - {methods: [POST], paths: [/api/v1/spot/order, /api/v1/spot/orderTest], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/api/v1/futures/order], class: trade, effect: increases, value: none, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/api/v1/spot/batchOrders], class: trade, effect: increases, value: stated, attributes: "[spot]", params: "[spot]"}
  - {methods: [POST], paths: [/api/v1/futures/batchOrders], class: trade, effect: increases, value: none, attributes: "[futures]", params: "[futures]"}
  - {methods: [POST], paths: [/api/v1/futures/leverage, /api/v1/futures/marginType], class: trade, effect: setting, attributes: setting, params: +signed symbol leverage marginType}
  # The parameters of these endpoints were not verified. So policies see at most their symbol.
  - {methods: [POST], paths: [/api/v1/futures/order/update], class: trade, effect: increases, value: none, attributes: amend, params: +signed symbol orderId origClientOrderId quantity price}
  - {methods: [POST], paths: [/api/v1/futures/position/trading-stop], class: trade, effect: reduces, attributes: position, params: +signed symbol side takeProfit stopLoss tpTriggerBy slTriggerBy tpSize slSize}
  - {methods: [POST], paths: [/api/v1/futures/positionMargin, /api/v1/futures/autoAddMargin], class: trade, effect: setting, attributes: position, params: +signed symbol side amount}
  - {methods: [POST], paths: [/api/v1/futures/flashClose], class: trade, effect: reduces, attributes: position, params: +signed symbol side}
  - {methods: [POST], paths: [/api/v1/futures/reversePosition], class: trade, effect: increases, value: none, attributes: any_futures, params: +signed symbol side}
  - methods: [DELETE]
    paths: [/api/v1/spot/order, /api/v1/spot/openOrders, /api/v1/spot/cancelOrderByIds, /api/v1/futures/order, /api/v1/futures/batchOrders, /api/v1/futures/cancelOrderByIds]
    class: cancel
    attributes: symbol
  - {methods: [POST, PUT, DELETE], paths: [/api/v1/userDataStream, /api/v1/listenKey], class: token}
  - {methods: [POST], paths: [/api/v1/account/download/apply], class: read} # prepares a file with the account's history
  - methods: [GET]
    paths:
      - /api/v1/account
      - /api/v1/account/**
      - /api/v2/account/balance-flow
      - /api/v1/subAccount
      - /api/v1/subAccount/list
      - /api/v1/spot/**
      - /api/v1/futures/**
      - /api/v2/futures/**
      - /api/v1/agent/**
    class: read
    attributes: symbol
batches:
  - paths: [/api/v1/spot/batchOrders, /api/v1/futures/batchOrders]
    errors: {/result: '{"code":-1002,"msg":"{message}"}'}
refusals: [{status: 400, body: '{"code":-1002,"msg":"{message}"}'}]
redact: [listenKey]
test_fields: {toobit: {api_key: apiKey, secret: secret}}
