# BTSE. docs.btse.com/signed-request-walkthrough
name: btse
title: BTSE
order_id: [/0/orderID, /0/orderId, /orderID, /orderId]
hosts: [api.btse.com, testapi.btse.io]
spelling: {futures: "{base}-PERP"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  # BTSE signs the path without its first part, which names the product.
  - name: nonce
    signature_covers: [path, body]
    match: {content: [none, json]}
    strip: ["header:request-api", "header:request-sign"]
    insert: [{at: "header:request-nonce", value: ts, if_absent: true}]
    time: header('request-nonce')
    let: [{name: target, is: "if(eq(path_strip('/spot'), path), if(eq(path_strip('/futures'), path), path_strip('/otc'), path_strip('/futures')), path_strip('/spot'))"}]
    sign: hmac('sha384', cred('secret'), cat(target, header('request-nonce'), body))
    place:
      - {at: "header:request-api", value: cred('api_key')}
      - {at: "header:request-sign", value: hex(signature)}
attributes:
  spot:
    symbol: param('symbol')
    side: param('orderSide')
    qty: param('orderSize')
    quote_qty: param('quoteOrderSize')
    price: if(any(is('orderType', 'LIMIT'), is('triggerOrderType', 'STOP_LOSS_LIMIT', 'TAKE_PROFIT_LIMIT')), param('orderPrice'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # The size counts contracts. A conditional order without a price is a market order.
  futures:
    symbol: param('symbol')
    side: param('orderSide')
    qty: param('orderSize')
    price: if(is('orderType', 'LIMIT', 'CONDITIONAL'), param('orderPrice'), '')
    kind: "'futures'"
    reduce_only: eq(opt(param('reduceOnly')), 'true')
    at_market: is('orderType', 'MARKET')
  amend:
    symbol: param('symbol')
    qty: if(is('amendType', '', 'ALL', 'SIZE'), param('orderSize'), '')
    price: if(is('amendType', '', 'ALL', 'PRICE'), param('orderPrice'), '')
    kind: part(path, '/', '1')
    amends: yes
  # The older API. The unit of a market order's size was not checked, so these orders have no quantity.
  old:
    symbol: param('symbol')
    side: param('side')
    qty: if(is('type', 'LIMIT'), param('size'), '')
    price: if(is('type', 'LIMIT'), param('price'), '')
    kind: part(path, '/', '1')
  old_amend: {symbol: param('symbol'), kind: "part(path, '/', '1')", amends: yes}
  symbol: {symbol: param('symbol')}
  read: {symbol: "param('symbol', 'currency', 'asset')"}
  amount: {symbol: "param('currency', 'asset')", qty: param('amount')}
  close: {symbol: param('symbol'), kind: "'futures'", price: "param('orderPrice', 'price')"}
  setting: {symbol: param('symbol'), kind: "'futures'", leverage: param('leverage'), margin_mode: param('marginMode')}
  by_path: {kind: "if(starts_with(path, '/futures/'), 'futures', '')"}
params:
  # BTSE does not know the parameters in ignored. Some clients send them nevertheless.
  ignored: stopPrice triggerDirection marginMode leverage stopLoss{attached} takeProfit{attached}
  attached: triggerPrice price type
  order: >-
    symbol orderSide orderSize|quoteOrderSize orderPrice orderType clOrderId timeInForce postOnly reduceOnly triggerOrderType triggerPrice
    triggerPriceType triggerType positionMode positionId takeProfitTriggerPrice stopLossTriggerPrice +ignored
  amend: symbol orderId clOrderId orderSize orderPrice triggerPrice amendType
  old_stops: takeProfitPrice takeProfitTrigger stopLossPrice stopLossTrigger
  old: >-
    symbol side size price type txType time_in_force triggerPrice stopPrice trailValue postOnly reduceOnly clOrderID stealth deviation
    positionMode positionId trigger +old_stops
endpoints:
  - {methods: [POST], paths: [/spot/api/v4/trade/orders, /spot/api/v4/trade/orders/algo], class: trade, effect: increases, value: stated, attributes: spot, params: +order}
  - {methods: [POST], paths: [/futures/api/v3/trade/orders, /futures/api/v3/trade/orders/algo], class: trade, effect: increases, value: none, attributes: futures, params: +order}
  - {methods: [PUT], paths: [/spot/api/v4/trade/orders, /futures/api/v3/trade/orders], class: trade, effect: increases, value: none, attributes: amend, params: +amend}
  - {methods: [POST], paths: [/spot/api/v3.3/order, /futures/api/v2.3/order], class: trade, effect: increases, value: none, attributes: old, params: +old}
  - {methods: [PUT], paths: [/spot/api/v3.3/order, /futures/api/v2.3/order], class: trade, effect: increases, value: none, attributes: old_amend, params: symbol orderID clOrderID type value orderPrice orderSize triggerPrice}
  # Closes the position.
  - {methods: [DELETE], paths: [/futures/api/v3/trade/positions], class: trade, effect: reduces, attributes: close, params: symbol orderType orderPrice positionId}
  - {methods: [POST], paths: [/futures/api/v2.3/order/close_position], class: trade, effect: reduces, attributes: close, params: symbol type price postOnly positionId}
  - {methods: [POST], paths: [/futures/api/v2.3/order/bind/tpsl], class: trade, effect: reduces, attributes: close, params: symbol side positionMode positionId +old_stops}
  - methods: [POST]
    paths:
      - /futures/api/v3/trade/leverage
      - /futures/api/v3/trade/position_mode
      - /futures/api/v3/trade/risk_limit
      - /futures/api/v3/trade/settle_in
      - /futures/api/v2.3/leverage
      - /futures/api/v2.3/position_mode
      - /futures/api/v2.3/risk_limit
      - /futures/api/v2.3/settle_in
    class: trade
    effect: setting
    attributes: setting
    params: symbol leverage positionMode marginMode positionId riskLimit currency
  # The parameters of these endpoints are not known, so Warder refuses requests that have any.
  - methods: [POST]
    paths:
      - /spot/api/v3.3/order/peg
      - /spot/api/v3.2/user/wallet/convert
      - /futures/api/v2.3/order/peg
      - /futures/api/v3/trade/positions/tpsl
      - /otc/api/v1/quote
      - /otc/api/v1/accept/*
      - /public-api/otc/v1/quotes
      - /public-api/otc/v1/quotes/accept
      - /public-api/wallet/v1/user/assets/convert
    class: trade
    effect: increases
    value: none
    attributes: by_path
    params: ""
  - {methods: [POST], paths: [/spot/api/v3.3/invest/deposit, /spot/api/v3.3/invest/renew, /spot/api/v3.3/invest/redeem], class: transfer, params: ""}
  - {methods: [POST], paths: [/public-api/wallet/v1/user/crypto/withdraw, /public-api/wallet/v1/user/assets/sendTo], class: withdraw, params: ""}
  - {methods: [DELETE], paths: [/spot/api/v3.3/user/wallet/address, /public-api/wallet/v1/user/crypto/address], class: transfer, params: ""}
  - {methods: [POST], paths: [/spot/api/v3.3/user/wallet/withdraw], class: withdraw, attributes: amount, params: currency address tag amount includeWithdrawFee}
  # Sends money to another user.
  - {methods: [POST], paths: [/spot/api/v3.3/user/wallet/transfer], class: withdraw, attributes: amount, params: amount asset toUser toUserMail}
  - {methods: [POST], paths: [/futures/api/v2.3/user/wallet/transfer, /futures/api/v2.3/subaccount/wallet/transfer], class: transfer, params: ""}
  - {methods: [POST], paths: [/spot/api/v3.3/user/wallet/address, /public-api/wallet/v1/user/crypto/address], class: transfer, attributes: amount, params: currency network}
  - methods: [DELETE]
    paths:
      - /spot/api/v4/trade/orders
      - /spot/api/v4/trade/orders/all
      - /spot/api/v3.3/order
      - /futures/api/v3/trade/orders
      - /futures/api/v2.3/order
    class: cancel
    attributes: symbol
  - methods: [POST]
    paths:
      - /spot/api/v4/trade/orders/cancel_all_after
      - /spot/api/v3.3/order/cancelAllAfter
      - /futures/api/v3/trade/orders/cancel_all_after
      - /futures/api/v2.3/order/cancelAllAfter
      - /otc/api/v1/reject/*
    class: cancel
  - {methods: [POST], paths: [/otc/api/v1/queryOrder/*], class: read}
  - methods: [GET]
    paths:
      - /spot/api/v4/trade/*
      - /spot/api/v3.3/order
      - /spot/api/v3.3/user/**
      - /spot/api/v3.3/invest/*
      - /spot/api/v3.2/user/**
      - /spot/api/v3.2/availableCurrencies
      - /spot/api/v3.2/subaccount/wallet/history
      - /futures/api/v3/trade/*
      - /futures/api/v2.3/order
      - /futures/api/v2.3/user/**
      - /futures/api/v2.3/risk_limit
      - /futures/api/v2.3/leverage
      - /futures/api/v2.3/position_mode
      - /otc/api/v1/getMarket
      - /public-api/wallet/v1/assets
      - /public-api/wallet/v1/crypto/networks
      - /public-api/wallet/v1/user/**
      - /public-api/otc/v1/quotes
    class: read
    attributes: read
refusals:
  - {when: clock, status: 400, body: '{"status":400,"message":"Invalid nonce: {message}"}'}
  - {status: 400, body: '{"status":400,"errorCode":15,"message":"{message}"}'}
test_fields: {btse: {api_key: apiKey, secret: secret}}
