# Mudrex. docs.trade.mudrex.com/docs/authentication-rate-limits
name: mudrex
title: Mudrex
order_id: [/data/order_id]
hosts: [trade.mudrex.com]
secret_fields: {api_key: utf8} # the API secret; Mudrex has no other key
clock: {unit: ms, window: 60s}
schemes:
  - name: header
    signature_covers: []
    contains_secret: true
    strip: ["header:X-Authentication"]
    place: [{at: "header:X-Authentication", value: cred('api_key')}]
attributes:
  # The path names the symbol if the query has is_symbol, and otherwise its id. A market order has an order_price too. Stops close the position at
  # any price.
  order: &order
    symbol: part(path, '/', '4')
    side: if(is('order_type', 'LONG'), 'buy', if(is('order_type', 'SHORT'), 'sell', param('order_type')))
    qty: param('quantity')
    price: if(is('trigger_type', 'LIMIT'), param('order_price'), '')
    qty_in_coins: not(any(on('is_stoploss'), on('is_takeprofit')))
    reduce_only: eq(opt(param('reduce_only')), 'true')
    kind: "'futures'"
    leverage: param('leverage')
    at_market: is('trigger_type', 'MARKET')
  # The query has the symbol or its id.
  order_v2:
    <<: *order
    symbol: param('symbol', 'id')
    refuse: [{if: "not(any(is('symbol', ''), is('id', '')))", because: symbol cannot be combined with id}]
  amend: {qty: param('quantity'), price: param('order_price'), kind: "'futures'", amends: yes}
  close: {qty: param('quantity'), price: "if(is('order_type', 'LIMIT'), param('limit_price'), '')", kind: "'futures'"}
  in_path: {symbol: "part(path, '/', '4')"}
  amount: {qty: param('amount')}
  leverage: {symbol: "part(path, '/', '4')", kind: "'futures'", leverage: param('leverage'), margin_mode: param('margin_type')}
  stops: {price: param('order_price'), kind: "'futures'"}
  position: {kind: "'futures'", by_id: yes}
params:
  # Mudrex does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    is_symbol leverage quantity order_price order_type trigger_type is_takeprofit is_stoploss stoploss_price takeprofit_price reduce_only
    trade_currency
    clientOrderId postOnly timeInForce triggerPrice stopPrice
  order_v2: >-
    symbol id quantity order_price order_type trigger_type is_takeprofit is_stoploss stoploss_price takeprofit_price reduce_only trade_currency
    client_order_id
  stops: >-
    is_takeprofit is_stoploss stoploss_price takeprofit_price order_source order_price trigger_type
    stoploss_order_id takeprofit_order_id stoploss_client_order_id takeprofit_client_order_id
  transfer: from_wallet_type to_wallet_type amount trade_currency
endpoints:
  - {methods: [POST], paths: [/fapi/v1/futures/*/order], class: trade, effect: increases, value: stated, attributes: order, params: +order, query_params: [is_symbol]}
  - {methods: [POST], paths: [/fapi/v2/futures/order], class: trade, effect: increases, value: stated, attributes: order_v2, params: +order_v2, query_params: [symbol, id]}
  - {methods: [PATCH], paths: [/fapi/v1/futures/orders/*], class: trade, effect: increases, value: none, attributes: amend, params: quantity order_price}
  - {methods: [POST], paths: [/fapi/v1/futures/*/leverage], class: trade, effect: setting, attributes: leverage, params: is_symbol margin_type leverage trade_currency, query_params: [is_symbol]}
  - {methods: [POST], paths: [/fapi/v1/futures/positions/*/close], class: trade, effect: reduces, attributes: close, params: ""}
  - {methods: [POST], paths: [/fapi/v1/futures/positions/*/reverse], class: trade, effect: increases, value: none, attributes: position, params: ""}
  - {methods: [POST], paths: [/fapi/v1/futures/positions/*/close/partial], class: trade, effect: reduces, attributes: close, params: order_type quantity limit_price client_order_id}
  - {methods: [POST], paths: [/fapi/v1/futures/positions/*/add-margin], class: trade, effect: setting, attributes: position, params: margin}
  - {methods: [POST, PATCH], paths: [/fapi/v1/futures/positions/*/riskorder], class: trade, effect: reduces, attributes: stops, params: +stops}
  # Between the spot and the futures wallet of a user.
  - {methods: [POST], paths: [/fapi/v1/wallet/futures/transfer, /fapi/v1/futures/transfers/inr], class: transfer, attributes: amount, params: +transfer}
  - {methods: [DELETE], paths: [/fapi/v1/futures/orders/*], class: cancel}
  - {methods: [DELETE], paths: [/fapi/v1/futures/orders], class: cancel, params: client_order_id}
  - methods: [GET]
    paths:
      - /fapi/v1/wallet/funds
      - /fapi/v1/futures
      - /fapi/v1/futures/ping
      - /fapi/v1/futures/funds
      - /fapi/v1/futures/transactions
      - /fapi/v1/futures/orders
      - /fapi/v1/futures/orders/*
      - /fapi/v1/futures/orders/*/execution-report
      - /fapi/v1/futures/positions
      - /fapi/v1/futures/positions/history
      - /fapi/v1/futures/positions/*/liq-price
      - /fapi/v1/futures/fee/history
      - /fapi/v1/futures/fee/*
    class: read
  - {methods: [GET], paths: [/fapi/v1/futures/*, /fapi/v1/futures/*/leverage], class: read, attributes: in_path}
refusals: [{status: 401, body: '{"success":false,"errors":[{"code":3100,"text":"{message}"}]}'}]
test_fields: {mudrex: {api_key: secret}}
