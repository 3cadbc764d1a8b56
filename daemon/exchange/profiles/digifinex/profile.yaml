# DigiFinex. docs.digifinex.com/en-ww/spot/v3/rest.html and docs.digifinex.com/en-ww/swap/v2/rest.html
name: digifinex
title: DigiFinex
order_id: [/order_id, /data, /order_ids/0, /data/0]
hosts: [openapi.digifinex.com]
spelling: {futures: "{base}{quote}PERP"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s} # seconds below /v3, and milliseconds below /swap
untyped_body: form
untyped_json: [/swap/**]
schemes:
  # The signed text can also be sent as the parameters of a spot request. They begin after the first "&" in a value.
  - &swap
    name: swap
    signature_covers: []
    match: {paths: [/swap/**]}
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGN"]
    insert: [{at: "header:ACCESS-TIMESTAMP", value: time('ms'), if_absent: true}]
    time: header('ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-SIGN", value: hex(signature)}
  - <<: *swap
    name: spot
    match: {}
    insert: [{at: "header:ACCESS-TIMESTAMP", value: time('s'), if_absent: true}]
    let: []
    sign: hmac('sha256', cred('secret'), cat(query, body))
attributes:
  # type is buy, sell, buy_market (for an amount of money) or sell_market.
  spot:
    symbol: param('symbol')
    side: part(param('type'), '_', '0')
    qty: param('amount')
    qty_in_quote: is('type', 'buy_market')
    price: if(is('type', 'buy', 'sell'), param('price'), '')
    qty_in_coins: yes
    kind: if(any(eq(opt(part(path, '/', '2')), 'margin'), is('market', 'margin')), 'margin', 'spot')
    borrows: any(eq(opt(part(path, '/', '2')), 'margin'), is('market', 'margin'))
  # type is 1 to open a long position, 2 to open a short one, 3 to close a long one, and 4 to close a short one. The order types 0, 4 and 9 have a
  # limit price. The size counts contracts.
  swap:
    symbol: param('instrument_id')
    side: if(is('type', '1', '4'), 'buy', if(is('type', '2', '3'), 'sell', param('type')))
    qty: param('size')
    price: if(is('order_type', '0', '4', '9'), param('price'), '')
    kind: "'futures'"
    reduce_only: is('type', '3', '4')
    at_market: is('order_type', '13', '14')
  symbol: {symbol: "param('symbol', 'instrument_id', 'currency')"}
  amount: {symbol: "param('currency', 'currency_mark')", qty: "param('amount', 'num', 'transfer_amount')"}
  setting:
    symbol: param('instrument_id')
    kind: "'futures'"
    leverage: param('leverage')
    margin_mode: if(is('margin_mode', 'fixed'), 'isolated', if(is('margin_mode', 'crossed'), 'cross', opt(param('margin_mode'))))
  margin_position: {symbol: param('symbol'), kind: "'margin'"}
  any_futures: {kind: "'futures'"}
params:
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount reduceOnly postOnly hedged marginMode leverage
    timeInForce clientOrderId stopLoss{attached} takeProfit{attached}
  attached: triggerPrice price type
  spot: symbol type amount price post_only market +ignored
  swap: instrument_id type order_type size price post_only +ignored
endpoints:
  - {methods: [POST], paths: [/v3/withdraw/new], class: withdraw, attributes: amount, params: currency address amount memo fee chain network}
  - {methods: [POST], paths: [/v3/transfer], class: transfer, attributes: amount, params: currency_mark num from to}
  - {methods: [POST], paths: [/swap/v2/account/transfer], class: transfer, attributes: amount, params: type currency transfer_amount}
  - {methods: [POST], paths: [/v3/*/order/new], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/v3/*/order/batch_new], class: trade, effect: increases, value: stated, attributes: "list[spot]", params: "market symbol list[spot]"}
  - {methods: [POST], paths: [/v3/margin/position/close], class: trade, effect: reduces, attributes: margin_position, params: symbol}
  - {methods: [POST], paths: [/swap/v2/trade/order_place], class: trade, effect: increases, value: none, attributes: swap, params: +swap}
  - {methods: [POST], paths: [/swap/v2/trade/batch_order], class: trade, effect: increases, value: none, attributes: "[swap]", params: "[swap]"}
  - methods: [POST]
    paths: [/swap/v2/account/leverage, /swap/v2/account/position_mode, /swap/v2/account/position_margin]
    class: trade
    effect: setting
    attributes: setting
    params: instrument_id leverage side position_mode margin_mode type amount marginMode
  # Copy trading names a position by the order that has opened it.
  - {methods: [POST], paths: [/swap/v2/follow/close_order], class: trade, effect: reduces, attributes: any_futures, params: open_order_id}
  - {methods: [POST], paths: [/swap/v2/follow/cancel_order, /swap/v2/follow/cancel_algo], class: cancel}
  # The parameters of these endpoints are not known, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/swap/v2/follow/*], class: trade, effect: increases, value: none, attributes: any_futures, params: ""}
  - {methods: [POST], paths: [/v3/withdraw/cancel, /v3/*/order/cancel, /swap/v2/trade/cancel_order], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/swap/v2/trade/batch_cancel_order], class: cancel, attributes: "[symbol]"}
  - methods: [GET]
    paths:
      - /v3/*/assets
      - /v3/*/financelog
      - /v3/*/mytrades
      - /v3/*/positions
      - /v3/*/order
      - /v3/*/order/detail
      - /v3/*/order/current
      - /v3/*/order/history
      - /v3/deposit/address
      - /v3/deposit/history
      - /v3/withdraw/history
      - /swap/v2/account/*
      - /swap/v2/trade/*
    class: read
    attributes: symbol
batches: # the answer has only IDs
  - {paths: ["/v3/*/order/batch_new"], errors: {/order_ids: "null"}}
  - {paths: [/swap/v2/trade/batch_order], errors: {/data: "null"}}
refusals: [{status: 200, body: '{"code":10006,"msg":"{message}"}'}]
test_fields: {digifinex: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: 'under `/v3`: for ever, because the timestamp is not signed'
