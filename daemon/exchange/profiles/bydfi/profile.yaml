# BYDFi. developers.bydfi.com. The signature is as ccxt makes it; it was not compared with the documentation.
name: bydfi
title: BYDFi
order_id: [/data/orderId, /data/0/orderId]
hosts: [api.bydfi.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: params
    signature_covers: [] # not the method and path, and parameters can move between query and body
    match: {content: [none, json]}
    strip: ["header:X-API-KEY", "header:X-API-SIGNATURE"]
    insert: [{at: "header:X-API-TIMESTAMP", value: ts, if_absent: true}]
    time: header('X-API-TIMESTAMP')
    sign: hmac('sha256', cred('secret'), cat(cred('api_key'), header('X-API-TIMESTAMP'), query, body))
    place:
      - {at: "header:X-API-KEY", value: cred('api_key')}
      - {at: "header:X-API-SIGNATURE", value: hex(signature)}
attributes:
  # The quantity counts contracts. An order with closePosition closes the whole position.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('closePosition'), '', param('quantity'))
    price: if(is('type', 'LIMIT', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    kind: "'futures'"
    reduce_only: any(all(is('positionSide', '', 'BOTH'), eq(opt(param('reduceOnly')), 'true')), eq(opt(param('closePosition')), 'true'))
    at_market: is('type', 'MARKET', 'STOP_MARKET', 'TAKE_PROFIT_MARKET', 'TRAILING_STOP_MARKET')
    refuse:
      - {if: "all(on('closePosition'), any(on('quantity'), not(is('type', 'STOP_MARKET', 'TAKE_PROFIT_MARKET'))))", because: "closePosition requires the type STOP_MARKET or TAKE_PROFIT_MARKET, and no quantity"}
  amend: {symbol: param('symbol'), side: param('side'), qty: param('quantity'), price: param('price'), kind: "'futures'", amends: yes}
  symbol: {symbol: param('symbol')}
  read: {symbol: "param('symbol', 'asset')"}
  amount: {symbol: param('asset'), qty: param('amount')}
  setting: {symbol: "if(ends_with(path, '/dual'), '', param('symbol'))", kind: "'futures'", leverage: param('leverage'), margin_mode: param('marginType')}
params:
  # BYDFi does not know the parameters in ignored. Some clients send them nevertheless.
  ignored: triggerPrice triggerDirection marginMode leverage stopLoss{attached} takeProfit{attached}
  attached: triggerPrice price type
  order: >-
    wallet symbol side positionSide type reduceOnly quantity price clientOrderId stopPrice closePosition activationPrice callbackRate
    timeInForce workingType +ignored
  amend: wallet symbol side orderId clientOrderId quantity price
  position: wallet symbol contractType settleCoin leverage marginType positionType
endpoints:
  - {methods: [POST], paths: [/api/v1/fapi/trade/place_order, /api/v2/fapi/trade/place_order], class: trade, effect: increases, value: none, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/fapi/trade/batch_place_order, /api/v2/fapi/trade/batch_place_order], class: trade, effect: increases, value: none, attributes: "orders[order]", params: "wallet orders[order]"}
  - {methods: [POST], paths: [/api/v1/fapi/trade/edit_order, /api/v2/fapi/trade/edit_order], class: trade, effect: increases, value: none, attributes: amend, params: +amend}
  - {methods: [POST], paths: [/api/v1/fapi/trade/batch_edit_order, /api/v2/fapi/trade/batch_edit_order], class: trade, effect: increases, value: none, attributes: "editOrders[amend]", params: "wallet editOrders[amend]"}
  - methods: [POST]
    paths:
      - /api/v1/fapi/trade/leverage
      - /api/v1/fapi/user_data/margin_type
      - /api/v1/fapi/user_data/position_side/dual
    class: trade
    effect: setting
    attributes: setting
    params: +position
  # The parameters of these endpoints are not known, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/api/v1/fapi/trade/batch_leverage_margin], class: trade, effect: setting, scope: account, params: ""}
  - {methods: [POST], paths: [/api/v1/agent/internal_withdrawal], class: withdraw, params: ""}
  - {methods: [POST], paths: [/api/v1/account/transfer], class: transfer, attributes: amount, params: asset amount fromType toType}
  - methods: [POST]
    paths:
      - /api/v1/fapi/trade/cancel_all_order
      - /api/v2/fapi/trade/cancel_order
      - /api/v2/fapi/trade/batch_cancel_order
      - /api/v2/fapi/trade/cancel_all_order
    class: cancel
    attributes: symbol
  - methods: [GET]
    paths:
      - /api/v1/account/assets
      - /api/v1/account/transfer_records
      - /api/v1/spot/deposit_records
      - /api/v1/spot/withdraw_records
      - /api/v1/fapi/trade/*
      - /api/v2/fapi/trade/*
      - /api/v1/fapi/account/balance
      - /api/v1/fapi/user_data/assets_margin
      - /api/v1/fapi/user_data/position_side/dual
      - /api/v1/agent/*
    class: read
    attributes: read
batches: # no error of a single order is published, so it has the form of other errors
  - paths: ["/api/v*/fapi/trade/batch_place_order", "/api/v*/fapi/trade/batch_edit_order"]
    errors: {/data: '{"clientOrderId":"{param:clientOrderId}","code":102002,"message":"{message}"}'}
refusals: [{status: 200, body: '{"code":102002,"message":"{message}"}'}]
test_fields: {bydfi: {api_key: apiKey, secret: secret}}
