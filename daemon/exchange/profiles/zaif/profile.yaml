# Zaif. techbureau-api-document.readthedocs.io
# All requests of an API have the same path. The signature covers the body, which contains the name of the method.
# Each request of a key must have a higher nonce than the previous one. The caller supplies it: the current time in seconds, which can have
# decimals.
name: zaif
title: Zaif
order_id: [/return/order_id]
hosts: [api.zaif.jp]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s} # Zaif has no time limit
rpc_method: method
schemes:
  - name: form
    signature_covers: [method, body]
    strip: ["header:Key", "header:Sign"]
    time: part(param('nonce'), '.', '0')
    sign: hmac('sha512', cred('secret'), body)
    place:
      - {at: "header:Key", value: cred('api_key')}
      - {at: "header:Sign", value: hex(signature)}
attributes:
  # With the parameters limit and stop, Zaif places another order after the first one is filled.
  order:
    symbol: param('currency_pair')
    side: if(is('action', 'bid'), 'buy', if(is('action', 'ask'), 'sell', param('action')))
    qty: param('amount')
    price: param('price')
    qty_in_coins: all(is('limit', ''), is('stop', ''))
    leverage: param('leverage')
    borrows: eq(path, '/tlapi')
    parts:
      - {role: attached, attributes: take_profit}
  symbol: {symbol: "param('currency_pair', 'currency')"}
  amount: {symbol: param('currency'), qty: param('amount')}
  take_profit: {price: param('limit')}
  position: {kind: "if(is('type', 'futures'), 'futures', 'margin')"}
params:
  signed: method nonce
  # Zaif does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    +signed currency_pair action price amount limit comment
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
  position: +signed type group_id leverage_id
  history: +signed from count from_id end_id order since end currency_pair currency is_token is_token_both
endpoints:
  - {methods: [POST], paths: [/tapi], rpc_methods: [trade], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/tapi], rpc_methods: [withdraw], class: withdraw, attributes: amount, params: +signed currency address message amount opt_fee}
  - {methods: [POST], paths: [/tapi], rpc_methods: [cancel_order], class: cancel, attributes: symbol, params: +signed order_id currency_pair is_token}
  - {methods: [POST], paths: [/tapi], rpc_methods: [get_info, get_info2, get_personal_info, get_id_info], class: read, params: +signed}
  - methods: [POST]
    paths: [/tapi]
    rpc_methods: [active_orders, trade_history, deposit_history, withdraw_history]
    class: read
    attributes: symbol
    params: +history
  # Margin trading. The parameters limit and stop are the prices at which Zaif closes the position.
  - {methods: [POST], paths: [/tlapi], rpc_methods: [create_position], class: trade, effect: increases, value: stated, attributes: order, params: +order type group_id leverage stop}
  - {methods: [POST], paths: [/tlapi], rpc_methods: [change_position], class: trade, effect: increases, value: none, attributes: position, params: +position price limit stop}
  - {methods: [POST], paths: [/tlapi], rpc_methods: [cancel_position], class: trade, effect: reduces, attributes: position, params: +position} # can close a position
  - {methods: [POST], paths: [/tlapi], rpc_methods: [get_positions, position_history, active_positions], class: read, attributes: symbol, params: +history +position}
  # Invoices ask customers for money.
  - {methods: [POST], paths: [/ecapi], rpc_methods: [createInvoice], class: transfer, attributes: amount, params: +signed currency amount itemName orderNumber successUrl failureUrl referenceNumber}
  - {methods: [POST], paths: [/ecapi], rpc_methods: [cancelInvoice], class: cancel, params: +signed invoiceId}
  - {methods: [POST], paths: [/ecapi], rpc_methods: [getInvoice, getInvoiceIdsByOrderNumber], class: read, params: +signed invoiceId orderNumber}
refusals: [{status: 200, body: '{"success":0,"error":"{message}"}'}]
test_fields: {zaif: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
