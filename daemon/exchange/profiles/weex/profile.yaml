# WEEX v3. www.weex.com/api-doc
name: weex
title: WEEX
order_id: [/orderId, /algoId]
hosts: [api-spot.weex.com, api-contract.weex.com]
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
clock: {unit: ms, window: 30s}
schemes:
  - name: v3
    signature_covers: [method, path, query, body]
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGN", "header:ACCESS-PASSPHRASE"]
    insert: [{at: "header:ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-PASSPHRASE", value: cred('passphrase')}
      - {at: "header:ACCESS-SIGN", value: b64(signature)}
attributes:
  # The quantity of a market order is in coins, also when it buys. This is how ccxt uses the API; it was not compared with the documentation.
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    price: if(is('type', 'LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  futures:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    price: if(is('type', 'LIMIT', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    kind: "'futures'"
    reduce_only: any(all(is('side', 'SELL'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'BUY'), eq(opt(param('positionSide')), 'SHORT')))
    at_market: is('type', 'MARKET', 'STOP_MARKET', 'TAKE_PROFIT_MARKET')
  # A take-profit or stop-loss of a position. Without a quantity it closes all, and without a price it does so at the market's price.
  stop:
    symbol: param('symbol')
    side: if(is('positionSide', 'LONG'), 'sell', if(is('positionSide', 'SHORT'), 'buy', ''))
    qty: if(positive(opt(param('quantity'))), param('quantity'), '')
    price: if(positive(opt(param('executePrice'))), param('executePrice'), '')
    trigger: param('triggerPrice')
    kind: "'futures'"
  symbol: {symbol: param('symbol')}
  setting:
    symbol: param('symbol')
    kind: "'futures'"
    leverage: max(opt(param('leverage')), opt(param('crossLeverage')), opt(param('isolatedLongLeverage')), opt(param('isolatedShortLeverage')))
    margin_mode: if(is('marginType', 'ISOLATED'), 'isolated', if(is('marginType', 'CROSSED'), 'cross', opt(param('marginType'))))
  position: {symbol: param('symbol'), kind: "'futures'"}
  margin: {kind: "'futures'", by_id: yes}
  by_path: {kind: "if(starts_with(path, '/capi/'), 'futures', '')"}
params:
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount postOnly hedged marginMode leverage partner
    stopLoss{attached} takeProfit{attached}
  attached: triggerPrice price type
  spot: symbol side type quantity price timeInForce newClientOrderId reduceOnly +ignored
  futures: >-
    symbol side positionSide type quantity price timeInForce newClientOrderId reduceOnly tpTriggerPrice slTriggerPrice TpWorkingType
    SlWorkingType +ignored
  algo: >-
    symbol side positionSide type quantity price clientAlgoId triggerPrice reduceOnly presetTakeProfitPrice presetStopLossPrice TpWorkingType
    SlWorkingType +ignored
  stop: symbol positionSide planType triggerPrice triggerPriceType executePrice quantity clientAlgoId
  position: symbol marginType separatedType leverage crossLeverage isolatedLongLeverage isolatedShortLeverage
endpoints:
  - {methods: [POST], paths: [/api/v3/order], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/capi/v3/order, /capi/v3/sim/order], class: trade, effect: increases, value: none, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/capi/v3/algoOrder], class: trade, effect: increases, value: none, attributes: futures, params: +algo}
  - {methods: [POST], paths: [/capi/v3/closePositions], class: trade, effect: reduces, attributes: position, params: symbol positionId}
  - {methods: [POST], paths: [/capi/v3/placeTpSlOrder], class: trade, effect: reduces, attributes: stop, params: +stop}
  - {methods: [POST], paths: [/capi/v3/account/leverage, /capi/v3/account/marginType], class: trade, effect: setting, attributes: setting, params: +position}
  - {methods: [POST], paths: [/capi/v3/account/positionMargin], class: trade, effect: setting, attributes: margin, params: isolatedPositionId positionId amount type}
  # The parameters of these endpoints are not known, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/api/v3/rebate/affiliate/internalWithdrawal], class: withdraw, params: ""}
  - {methods: [POST], paths: [/capi/v3/copy/follower/stopCopy], class: trade, effect: stops, scope: strategy, params: ""}
  - {methods: [POST], paths: [/capi/v3/account/modifyAutoAppendMargin], class: trade, effect: setting, attributes: margin, params: ""}
  - methods: [POST]
    paths:
      - /api/v3/order/batch
      - /capi/v3/batchOrders
      - /capi/v3/modifyTpSlOrder
      - /capi/v3/copy/follower/closePos
      - /capi/v3/copy/follower/settings
    class: trade
    effect: increases
    value: none
    attributes: by_path
    params: ""
  - {methods: [DELETE], paths: [/api/v3/openOrders, /capi/v3/allOpenOrders, /capi/v3/algoOpenOrders], class: cancel, attributes: symbol}
  - {methods: [DELETE], paths: [/api/v3/order, /api/v3/order/batch, /capi/v3/order, /capi/v3/batchOrders, /capi/v3/algoOrder], class: cancel}
  - {methods: [POST], paths: [/api/v3/account/bills, /api/v3/account/fundingBills, /api/v3/tax/income, /capi/v3/account/income], class: read, attributes: symbol}
  - methods: [GET]
    paths:
      - /api/v3/account
      - /api/v3/account/
      - /api/v3/account/transferRecords
      - /api/v3/order
      - /api/v3/openOrders
      - /api/v3/allOrders
      - /api/v3/myTrades
      - /api/v3/rebate/affiliate/*
      - /api/v3/agency/*
      - /api/v3/apiReferral/**
      - /api/v3/content/**
      - /capi/v3/account/**
      - /capi/v3/order
      - /capi/v3/order/history
      - /capi/v3/openOrders
      - /capi/v3/userTrades
      - /capi/v3/openAlgoOrders
      - /capi/v3/allAlgoOrders
      - /capi/v3/sim/**
      - /capi/v3/copy/follower/*
      - /capi/v3/copy/trader/*
      - /capi/v3/trailing/*
    class: read
    attributes: symbol
refusals: [{status: 403, body: '{"code":-1051,"msg":"{message}"}'}]
test_fields: {weex: {api_key: apiKey, secret: secret, passphrase: password}}
