# BingX. bingx-api.github.io/docs (signature authentication)
name: bingx
title: BingX
order_id: [/data/orderId, /data/order/orderId, /orderId, /data/mainOrderId, /data/orders/0/orderId]
hosts: [open-api.bingx.com, open-api-vst.bingx.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  # BingX signs the parameters before they are percent-encoded.
  - name: params
    signature_covers: []
    match: {content: [none]}
    strip: ["header:X-BX-APIKEY", "query:signature"]
    insert: [{at: "query:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), query_decoded)
    place:
      - {at: "header:X-BX-APIKEY", value: cred('api_key')}
      - {at: "query:signature", value: hex(signature)}
  # The endpoints for sub-accounts read a JSON body. It is signed like a query, with its members sorted by name.
  - name: json
    signature_covers: []
    match: {content: [json]}
    strip: ["header:X-BX-APIKEY", "json:/signature"]
    time: json('/timestamp')
    window: opt(json('/recvWindow'))
    sign: hmac('sha256', cred('secret'), json_query('', '/signature'))
    place:
      - {at: "header:X-BX-APIKEY", value: cred('api_key')}
      - {at: "json:/signature", value: hex(signature)}
attributes:
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('quoteOrderQty')
    price: if(is('type', 'LIMIT', 'TRIGGER_LIMIT', 'TAKE_STOP_LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # In a trailing order, price is the distance to the market's price. An order with closePosition closes the whole position.
  swap:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('closePosition'), '', param('quantity'))
    quote_qty: if(on('closePosition'), '', param('quoteOrderQty'))
    price: if(is('type', 'LIMIT', 'TRIGGER_LIMIT', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'futures'"
    reduce_only: any(all(eq(opt(param('positionSide')), 'BOTH'), eq(opt(param('reduceOnly')), 'true')), all(is('side', 'SELL'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'BUY'), eq(opt(param('positionSide')), 'SHORT')))
    at_market: all(is('type', 'MARKET', 'STOP_MARKET', 'TAKE_PROFIT_MARKET', 'TRIGGER_MARKET'), not(on('stopLoss')), not(on('takeProfit')))
    refuse:
      - {if: "all(on('closePosition'), not(is('type', 'STOP_MARKET', 'TAKE_PROFIT_MARKET')))", because: closePosition requires the type STOP_MARKET or TAKE_PROFIT_MARKET}
    parts:
      - {role: attached, attributes: "takeProfit{stop}"}
      - {role: attached, attributes: "stopLoss{stop}"}
  # The quantity of a coin-margined order counts contracts.
  inverse:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('closePosition'), '', param('quantity'))
    price: if(is('type', 'LIMIT', 'TRIGGER_LIMIT', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    kind: "'futures'"
    reduce_only: any(all(eq(opt(param('positionSide')), 'BOTH'), eq(opt(param('reduceOnly')), 'true')), all(is('side', 'SELL'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'BUY'), eq(opt(param('positionSide')), 'SHORT')))
    at_market: all(is('type', 'MARKET', 'STOP_MARKET', 'TAKE_PROFIT_MARKET', 'TRIGGER_MARKET'), not(on('stopLoss')), not(on('takeProfit')))
    refuse:
      - {if: "all(on('closePosition'), not(is('type', 'STOP_MARKET', 'TAKE_PROFIT_MARKET')))", because: closePosition requires the type STOP_MARKET or TAKE_PROFIT_MARKET}
    parts:
      - {role: attached, attributes: "takeProfit{stop}"}
      - {role: attached, attributes: "stopLoss{stop}"}
  twap: {symbol: param('symbol'), side: param('side'), qty: param('totalAmount')}
  # BingX identifies the order by its id, and may ignore the symbol.
  amend: {qty: param('quantity'), amends: yes}
  symbol: {symbol: "param('symbol', 'coin', 'asset')"}
  cancel: {symbol: param('symbol')}
  amount: {symbol: "param('asset', 'coin', 'assetName')", qty: "param('amount', 'transferAmount')"}
  stop: {price: param('price')}
  setting:
    symbol: if(ends_with(path, '/dual'), '', param('symbol'))
    kind: "'futures'"
    leverage: param('leverage')
    margin_mode: if(is('marginType', 'ISOLATED', 'SEPARATE_ISOLATED'), 'isolated', if(is('marginType', 'CROSSED'), 'cross', opt(param('marginType'))))
params:
  signed: timestamp recvWindow
  # Some clients also send stops, reduceOnly and marginMode with a spot order. The documentation does not list them.
  spot: >-
    symbol side type quantity|quoteOrderQty price stopPrice newClientOrderId timeInForce triggerPriceType triggerDirection stopLoss{stop}
    takeProfit{stop} reduceOnly marginMode
  stop: type stopPrice price workingType stopGuaranteed quantity triggerPrice triggerPriceType
  swap: >-
    symbol side positionSide type quantity|quoteOrderQty price stopPrice priceRate activationPrice workingType
    clientOrderId clientOrderID timeInForce reduceOnly closePosition stopGuaranteed positionId triggerPriceType
    triggerDirection marginMode leverage
  stops: stopLoss{stop} takeProfit{stop}
  batch: +swap stopLoss takeProfit # in a batch, the stops are JSON texts
  replace: cancelOrderId cancelClientOrderId cancelClientOrderID cancelReplaceMode cancelRestrictions CancelRestrictions
  position: >-
    symbol side positionSide leverage marginType marginMode dualSidePosition assetMode amount type positionId functionSwitch posMode
  batch_replace: +batch +replace
  withdrawal: coin network address addressTag amount walletType withdrawOrderId vaspEntityId
  internal: coin userAccountType userAccount callingCode amount walletType transferClientId userAccountNote
  transfer: asset amount type tranId fromAccount toAccount
  sub_transfer: assetName transferAmount fromUid fromType fromAccountType toUid toType toAccountType remark
endpoints:
  - {methods: [POST], paths: [/openApi/spot/v1/trade/order], class: trade, effect: increases, value: stated, attributes: spot, params: +signed +spot}
  - {methods: [POST], paths: [/openApi/spot/v1/trade/batchOrders], class: trade, effect: increases, value: stated, attributes: "data[spot]", params: "+signed data[spot] sync"}
  - {methods: [POST], paths: [/openApi/spot/v1/trade/order/cancelReplace], class: trade, effect: increases, value: stated, attributes: spot, params: +signed +spot +replace}
  - {methods: [POST], paths: [/openApi/spot/v1/oco/order], class: trade, effect: increases, value: none, attributes: cancel, params: +signed symbol side quantity limitPrice orderPrice triggerPrice listClientOrderId aboveClientOrderId belowClientOrderId}
  - {methods: [POST], paths: [/openApi/swap/v2/trade/order, /openApi/swap/v2/trade/order/test], class: trade, effect: increases, value: stated, attributes: swap, params: +signed +swap +stops}
  - {methods: [POST], paths: [/openApi/swap/v2/trade/batchOrders], class: trade, effect: increases, value: stated, attributes: "batchOrders[swap]", params: "+signed batchOrders[batch]"}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/cancelReplace], class: trade, effect: increases, value: stated, attributes: swap, params: +signed +swap +stops +replace}
  - {methods: [GET, POST], paths: [/openApi/swap/v1/trade/batchCancelReplace], class: trade, effect: increases, value: stated, attributes: "batchOrders[swap]", params: "+signed batchOrders[batch_replace]"}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/amend], class: trade, effect: increases, value: none, attributes: amend, params: +signed symbol orderId clientOrderId quantity}
  - {methods: [POST], paths: [/openApi/swap/v1/twap/order], class: trade, effect: increases, value: none, attributes: twap, params: +signed symbol side positionSide priceType priceVariance triggerPrice interval amountPerOrder totalAmount}
  - {methods: [POST], paths: [/openApi/cswap/v1/trade/order, /openApi/cswap/v2/trade/order], class: trade, effect: increases, value: none, attributes: inverse, params: +signed +swap +stops}
  # These close a position, or all positions.
  - {methods: [POST], paths: [/openApi/swap/v2/trade/closeAllPositions, /openApi/cswap/v1/trade/closeAllPositions], class: trade, effect: reduces, attributes: cancel, params: +signed +position}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/closePosition], class: trade, effect: reduces, params: +signed positionId}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/reverse], class: trade, effect: increases, value: none, attributes: cancel, params: +signed type symbol triggerPrice workingType}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/spot/trader/sellOrder], class: trade, effect: increases, value: none, params: +signed orderId}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/swap/trace/closeTrackOrder], class: trade, effect: reduces, params: +signed positionId}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/swap/trace/setTPSL], class: trade, effect: increases, value: none, params: +signed positionId stopLoss takeProfit}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/PFutures/setCommission], class: trade, effect: setting, scope: account, params: +signed newCommission}
  - {methods: [POST], paths: [/openApi/wealth/v1/product/dual-currency/order], class: trade, effect: increases, value: none, params: "+signed amount selectAccounts[] sku productId strikePrice quoteId investmentAsset exerciseAsset settleTargetAccount"}
  - methods: [POST]
    paths:
      - /openApi/swap/v1/trade/assetMode
    class: trade
    effect: setting
    scope: account
    attributes: setting
    params: +signed +position
  - methods: [POST]
    paths:
      - /openApi/swap/v1/positionSide/dual
      - /openApi/swap/v1/trade/autoAddMargin
      - /openApi/swap/v2/trade/marginType
      - /openApi/swap/v2/trade/leverage
      - /openApi/swap/v2/trade/positionMargin
      - /openApi/cswap/v1/trade/marginType
      - /openApi/cswap/v1/trade/leverage
      - /openApi/cswap/v1/trade/positionMargin
    class: trade
    effect: setting
    attributes: setting
    params: +signed +position
  - methods: [POST]
    paths:
      - /openApi/spot/v1/trade/cancel
      - /openApi/spot/v1/trade/cancelOrders
      - /openApi/spot/v1/trade/cancelOpenOrders
      - /openApi/spot/v1/oco/cancel
      - /openApi/spot/v1/trade/cancelAllAfter
      - /openApi/swap/v2/trade/cancelAllAfter
      - /openApi/cswap/v1/trade/allOpenOrders
    class: cancel
    attributes: cancel
  - {methods: [POST], paths: [/openApi/swap/v1/twap/cancelOrder], class: cancel, scope: strategy}
  - {methods: [DELETE], paths: [/openApi/swap/v2/trade/order, /openApi/swap/v2/trade/batchOrders, /openApi/swap/v2/trade/allOpenOrders, /openApi/cswap/v1/trade/allOpenOrders, /openApi/cswap/v1/trade/cancelOrder], class: cancel, attributes: cancel}
  # Internal transfers can go to any user of BingX.
  - {methods: [POST], paths: [/openApi/wallets/v1/capital/withdraw/apply], class: withdraw, attributes: amount, params: +signed +withdrawal}
  - {methods: [POST], paths: [/openApi/wallets/v1/capital/innerTransfer/apply, /openApi/wallets/v1/capital/subAccountInnerTransfer/apply], class: withdraw, attributes: amount, params: +signed +internal}
  - {methods: [POST], paths: [/openApi/api/asset/v1/transfer, /openApi/api/v3/post/asset/transfer, /openApi/spot/v3/post/asset/transfer], class: transfer, attributes: amount, params: +signed +transfer}
  - {methods: [POST], paths: [/openApi/account/transfer/v1/subAccount/transferAsset], class: transfer, attributes: amount, params: +signed +sub_transfer}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/getVst, /openApi/swap/v2/trade/getVst], class: transfer, params: +signed} # play money for tests
  - {methods: [POST], paths: [/openApi/wallets/v1/capital/deposit/createSubAddress], class: transfer, attributes: amount, params: +signed coin subUid network walletType}
  # API keys of sub-accounts and their rights
  - {methods: [POST], paths: [/openApi/subAccount/v1/**, /openApi/account/v1/innerTransfer/authorizeSubAccount], class: keymgmt}
  - {methods: [GET], paths: [/openApi/account/v1/apiKey/query], class: keymgmt}
  - {methods: [POST, PUT, DELETE], paths: [/openApi/user/auth/userDataStream], class: token}
  - {methods: [POST], paths: [/openApi/account/transfer/v1/subAccount/transferAsset/supportCoins, /openApi/wealth/v1/product/dual-currency/invest-asset-list], class: read}
  - methods: [GET]
    paths:
      - /openApi/spot/**
      - /openApi/swap/**
      - /openApi/cswap/**
      - /openApi/contract/**
      - /openApi/fund/**
      - /openApi/api/**
      - /openApi/wallets/**
      - /openApi/subAccount/v1/list
      - /openApi/subAccount/v1/assets
      - /openApi/subAccount/v1/allAccountBalance
      - /openApi/account/**
      - /openApi/v1/account/apiPermissions
      - /openApi/v1/account/apiRestrictions
      - /openApi/copyTrading/**
      - /openApi/agent/**
      - /openApi/wealth/**
    class: read
    attributes: symbol
batches: # no error of a single order is published, so it has the form of other errors
  - paths: [/openApi/spot/v1/trade/batchOrders, /openApi/swap/v2/trade/batchOrders, /openApi/swap/v1/trade/batchCancelReplace]
    errors: {/data/orders: '{"symbol":"{param:symbol}","side":"{param:side}","status":"FAILED","code":100004,"msg":"{message}"}'}
refusals: [{status: 200, body: '{"code":100004,"msg":"{message}"}'}]
redact: [listenKey, apiKey, apiSecret, secretKey]
test_fields: {bingx: {api_key: apiKey, secret: secret}}
