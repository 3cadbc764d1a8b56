# WOO X. developer.woox.io/api-reference/guide, and docs.woo.org for v1
name: woo
title: WOO X
order_id: [/data/orderId, /data/rows/0/orderId, /data/rows/0/algoOrderId]
hosts: [api.woox.io, api.staging.woox.io]
public_hosts: [api-pub.woox.io, api-pub.staging.woox.io]
spelling: {spot: "SPOT_{base}_{quote}", futures: "PERP_{base}_{quote}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v3
    signature_covers: [method, path, query, body]
    match: {paths: [/v3/**]}
    strip: ["header:x-api-key", "header:x-api-signature"]
    insert: [{at: "header:x-api-timestamp", value: ts, if_absent: true}]
    time: header('x-api-timestamp')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    # In v1, a vertical bar separates the parameters from the timestamp. Without this condition, the text of a signed v3 request could also
    # be that of a v1 request.
    require: ["single(cat(target, '|'), '[|]')"]
    sign: hmac('sha256', cred('secret'), cat(header('x-api-timestamp'), method, target, body))
    place:
      - {at: "header:x-api-key", value: cred('api_key')}
      - {at: "header:x-api-signature", value: hex(signature)}
  # v1 signs only the parameters, sorted by name.
  - name: v1
    signature_covers: []
    match: {paths: [/v1/**], content: [none, form]}
    strip: ["header:x-api-key", "header:x-api-signature"]
    insert: [{at: "header:x-api-timestamp", value: ts, if_absent: true}]
    time: header('x-api-timestamp')
    sign: hmac('sha256', cred('secret'), cat(query_sorted, body_sorted, '|', header('x-api-timestamp')))
    place:
      - {at: "header:x-api-key", value: cred('api_key')}
      - {at: "header:x-api-signature", value: hex(signature)}
attributes:
  # amount is the money to spend or to receive. Orders of other types, such as ASK and BID, ignore the price.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('amount')
    price: if(is('type', 'LIMIT', 'IOC', 'FOK', 'POST_ONLY'), param('price'), '')
    qty_in_coins: yes
    kind: if(starts_with(param('symbol'), 'PERP_'), 'futures', '')
    reduce_only: all(starts_with(param('symbol'), 'PERP_'), eq(opt(param('reduceOnly')), 'true'))
    at_market: is('type', 'MARKET')
  order_v1:
    symbol: param('symbol')
    side: param('side')
    qty: param('order_quantity')
    quote_qty: param('order_amount')
    price: if(is('order_type', 'LIMIT', 'IOC', 'FOK', 'POST_ONLY'), param('order_price'), '')
    qty_in_coins: yes
    kind: if(starts_with(param('symbol'), 'PERP_'), 'futures', '')
    reduce_only: all(starts_with(param('symbol'), 'PERP_'), eq(opt(param('reduce_only')), 'true'))
    at_market: is('order_type', 'MARKET')
  algo:
    symbol: param('symbol')
    side: param('side')
    qty: if(is('type', 'CLOSE_POSITION'), '', param('quantity'))
    price: if(all(is('algoType', 'STOP'), is('type', 'LIMIT')), param('price'), '')
    qty_in_coins: yes
    kind: if(starts_with(param('symbol'), 'PERP_'), 'futures', '')
    reduce_only: all(starts_with(param('symbol'), 'PERP_'), eq(opt(param('reduceOnly')), 'true'))
    at_market: is('type', 'MARKET')
  # These child orders share the order's symbol. An OCO pair also shares the quantity, and has a side if both orders have the same.
  pair:
    symbol: param('symbol')
    side: >-
      if(all(is('algoType', 'OCO'), eq(count('childOrders'), '1'), eq(opt(json('/childOrders/0/side')), opt(param('side')))), param('side'), '')
    qty: param('quantity')
    qty_in_coins: yes
    kind: if(starts_with(param('symbol'), 'PERP_'), 'futures', '')
    reduce_only: >-
      all(starts_with(param('symbol'), 'PERP_'),
      any(is('algoType', 'POSITIONAL_TP_SL', 'TP_SL'), all(is('algoType', 'OCO'), eq(opt(param('reduceOnly')), 'true'))),
      eq(opt(json('/childOrders/0/reduceOnly')), 'true'),
      any(eq(count('childOrders'), '1'), all(eq(count('childOrders'), '2'), eq(opt(json('/childOrders/1/reduceOnly')), 'true'))))
    at_market: any(is('type', 'MARKET'), eq(opt(json('/childOrders/0/type')), 'MARKET'))
  # An entry with its exits. Its child order names a symbol too, and the entry has one only if both are the same.
  bracket:
    symbol: if(all(eq(count('childOrders'), '1'), eq(opt(json('/childOrders/0/symbol')), param('symbol'))), param('symbol'), '')
    kind: if(starts_with(param('symbol'), 'PERP_'), 'futures', '')
    at_market: is('type', 'MARKET')
  # The order may ignore the price.
  amend: {qty: param('quantity'), price: param('price'), amends: yes}
  symbol: {symbol: param('symbol')}
  read: {symbol: "param('symbol', 'token')"}
  amount: {symbol: param('token'), qty: param('amount')}
  setting:
    symbol: if(single(path, '/position(Mode|_mode)$'), '', if(single(path, '/defaultMarginMode/PERP_'), part(path, '/', '4'), param('symbol')))
    kind: if(single(path, '/(futures|position_mode)'), 'futures', '')
    leverage: param('leverage')
    margin_mode: param('marginMode', 'margin_mode')
  position: {symbol: param('symbol'), kind: "'futures'"}
params:
  # WOO X does not know the parameters in ignored. Some clients send them nevertheless.
  ignored: stopLossPrice takeProfitPrice triggerDirection hedged leverage
  order: >-
    symbol clientOrderId orderTag side positionSide type price quantity|amount reduceOnly visibleQuantity marginMode bidAskLevel
    postOnlyAdjusted broker_id +ignored
  order_v1: >-
    symbol client_order_id order_tag order_type order_price order_quantity|order_amount reduce_only visible_quantity side position_side
    margin_mode broker_id
  algo: >-
    symbol clientAlgoOrderId clientOrderId orderTag algoOrderTag algoType side positionSide type price quantity triggerPrice triggerPriceType
    activatedPrice callbackRate callbackValue reduceOnly visibleQuantity marginMode brokerId +ignored
  child: symbol algoType side type price triggerPrice triggerPriceType reduceOnly childOrders[leg]
  leg: algoType side type price triggerPrice triggerPriceType reduceOnly
  amend: orderId clientOrderId algoOrderId clientAlgoOrderId price quantity visibleQuantity triggerPrice triggerPriceType
  position: symbol leverage marginMode positionMode positionSide tradingMode
  margin: symbol positionSide position_side adjustToken adjustAmount adjust_token adjust_amount action
  account_v1: symbol leverage account_mode position_mode margin_mode position_side
  application: applicationId
endpoints:
  - {methods: [POST], paths: [/v3/trade/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v1/order], class: trade, effect: increases, value: stated, attributes: order_v1, params: +order_v1}
  - {methods: [POST], paths: [/v3/trade/algoOrder, /v3/algo/order], class: trade, effect: increases, value: stated, attributes: algo, params: +algo, match_params: true}
  - {methods: [POST], paths: [/v3/trade/algoOrder, /v3/algo/order], class: trade, effect: increases, value: none, attributes: pair, params: "+algo childOrders[leg]", match_params: true}
  - {methods: [POST], paths: [/v3/trade/algoOrder, /v3/algo/order], class: trade, effect: increases, value: none, attributes: bracket, params: "+algo childOrders[child]"}
  - methods: [PUT]
    paths:
      - /v3/trade/order
      - /v3/trade/algoOrder
      - /v3/order/*
      - /v3/order/client/*
      - /v3/algo/order/*
      - /v3/algo/order/client/*
    class: trade
    effect: increases
    value: none
    attributes: amend
    params: +amend
  - methods: [POST, PUT]
    paths:
      - /v3/futures/defaultMarginMode/reset
      - /v3/spotMargin/leverage
      - /v3/account/tradingMode
    class: trade
    effect: setting
    scope: account
    attributes: setting
    params: +position
  - methods: [POST, PUT]
    paths:
      - /v3/futures/leverage
      - /v3/futures/positionMode
      - /v3/futures/defaultMarginMode
      - /v3/futures/defaultMarginMode/*
    class: trade
    effect: setting
    attributes: setting
    params: +position
  - {methods: [POST], paths: [/v3/isolatedMargin/margin, /v1/client/isolated_margin], class: trade, effect: setting, attributes: position, params: +margin}
  - {methods: [POST], paths: [/v1/client/account_mode, /v1/client/leverage], class: trade, effect: setting, scope: account, attributes: setting, params: +account_v1}
  - {methods: [POST], paths: [/v1/client/position_mode, /v1/client/futures_leverage], class: trade, effect: setting, attributes: setting, params: +account_v1}
  - {methods: [POST], paths: [/v3/convert/rft], class: trade, effect: increases, value: none, params: quoteId}
  - {methods: [POST], paths: [/v3/trade/cancelAllAfter, /v3/trade/order/cancelAllAfter, /v1/order/cancel_all_after], class: cancel}
  - {methods: [DELETE], paths: [/v3/trade/order, /v3/trade/orders, /v3/trade/algoOrder, /v3/trade/algoOrders, /v3/trade/allOrders, /v3/orders/pending, /v1/order, /v1/client/order, /v1/orders], class: cancel, attributes: symbol}
  - {methods: [DELETE], paths: [/v3/algo/order/*, /v3/algo/orders/pending, /v3/algo/orders/pending/*, /v3/asset/wallet/withdraw/*, /v1/asset/withdraw], class: cancel}
  - {methods: [POST], paths: [/v3/asset/wallet/withdraw], class: withdraw, attributes: amount, params: token network address amount extra}
  # The parameters of these endpoints are not known, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/v1/asset/internal_withdraw], class: withdraw, params: ""}
  - {methods: [POST], paths: [/v1/asset/ltv], class: transfer, params: ""}
  - {methods: [POST], paths: [/v3/asset/transfer], class: transfer, attributes: amount, params: "token amount from{application} to{application}"}
  - {methods: [POST], paths: [/v3/spotMargin/interestRepay, /v1/interest/repay], class: transfer, attributes: amount, params: token amount}
  - {methods: [GET], paths: [/v3/account/credentials], class: keymgmt}
  - {methods: [POST], paths: [/v3/account/listenKey], class: token}
  - {methods: [GET], paths: [/v1/client/token], class: token}
  - methods: [GET]
    paths:
      - /v3/trade/**
      - /v3/algo/**
      - /v3/asset/**
      - /v3/futures/**
      - /v3/spotMargin/**
      - /v3/convert/**
      - /v3/positions
      - /v3/buypower
      - /v3/account/info
      - /v3/account/tokenConfig
      - /v3/account/symbolConfig
      - /v3/account/subAccounts/all
      - /v3/account/referral/*
      - /v1/order/*
      - /v1/order/*/trades
      - /v1/orders
      - /v1/client/order/*
      - /v1/client/trade/*
      - /v1/client/trades
      - /v1/client/hist_trades
      - /v1/client/holding
      - /v1/client/transaction_history
      - /v1/client/futures_leverage
      - /v1/staking/yield_history
      - /v1/asset/deposit
      - /v1/asset/history
      - /v1/asset/main_sub_transfer_history
      - /v1/sub_account/*
      - /v1/token_interest
      - /v1/token_interest/*
      - /v1/interest/history
      - /v1/interest/repay
      - /v1/funding_fee/history
      - /v1/positions
      - /v1/position/*
    class: read
    attributes: read
refusals: [{status: 400, body: '{"success":false,"code":-1101,"message":"{message}"}'}]
redact: [authKey, listenKey]
test_fields: {woo: {api_key: apiKey, secret: secret}}

notes:
  signature_covers: nothing in `/v1`
  signed_for_bots: all in `/v3`
