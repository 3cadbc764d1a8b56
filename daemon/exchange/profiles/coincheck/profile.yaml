# Coincheck. coincheck.com/documents/exchange/api
# The signature covers nonce, URL and body as one text, but not the method. So the end of a URL can become the body of a POST.
# Each request of a key must have a higher nonce than the previous one. The caller supplies it: the current time, in any unit.
name: coincheck
title: Coincheck
order_id: [/id]
hosts: [coincheck.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: v1
    signature_covers: [host]
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGNATURE"]
    insert: [{at: "header:ACCESS-NONCE", value: time('ms'), if_absent: true}]
    nonce: header:ACCESS-NONCE
    time: header('ACCESS-NONCE')
    let: [{name: url, is: "cat(origin, path, if(empty(query), '', '?'), query)"}]
    sign: hmac('sha256', cred('secret'), cat(header('ACCESS-NONCE'), url, body))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-SIGNATURE", value: hex(signature)}
attributes:
  # The type market_buy buys for money.
  order:
    symbol: param('pair')
    side: if(is('order_type', 'market_buy'), 'buy', if(is('order_type', 'market_sell'), 'sell', param('order_type')))
    qty: if(is('order_type', 'market_buy'), '', param('amount'))
    quote_qty: if(is('order_type', 'market_buy'), param('market_buy_amount'), '')
    price: if(is('order_type', 'buy', 'sell'), param('rate'), '')
    qty_in_coins: yes
  symbol: {symbol: "param('pair', 'currency')"}
  amount: {symbol: param('currency'), qty: param('amount')}
params:
  # Coincheck does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    pair order_type rate amount market_buy_amount stop_loss_rate time_in_force position_id
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/api/exchange/orders], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  # The currency of a transfer follows from the recipient in the list.
  - {methods: [POST], paths: [/api/send_money], class: withdraw, attributes: amount, params: remittee_list_id address amount purpose_type}
  - {methods: [POST], paths: [/api/withdraws], class: withdraw, attributes: amount, params: bank_account_id amount currency is_fast}
  # Bank accounts are where withdrawals go to.
  - {methods: [POST], paths: [/api/bank_accounts], class: withdraw, params: bank_name branch_name bank_account_type number name}
  - {methods: [DELETE], paths: [/api/bank_accounts/*], class: withdraw, params: ""}
  - {methods: [POST], paths: [/api/deposit_money/*/fast], class: transfer, params: ""}
  - {methods: [POST], paths: [/api/exchange/transfers/to_leverage, /api/exchange/transfers/from_leverage], class: transfer, attributes: amount, params: amount currency}
  - {methods: [POST], paths: [/api/lending/borrows], class: transfer, attributes: amount, params: amount currency}
  - {methods: [POST], paths: [/api/lending/borrows/*/repay], class: transfer, params: ""}
  - {methods: [DELETE], paths: [/api/exchange/orders/*, /api/withdraws/*], class: cancel}
  - methods: [GET]
    paths:
      - /api/accounts
      - /api/accounts/*
      - /api/bank_accounts
      - /api/deposit_money
      - /api/send_money
      - /api/withdraws
      - /api/exchange/orders/*
      - /api/exchange/leverage/positions
      - /api/lending/borrows/matches
      # public data
      - /api/exchange_status
      - /api/order_books
      - /api/rate/*
      - /api/ticker
      - /api/trades
    class: read
    attributes: symbol
refusals: [{status: 400, body: '{"success":false,"error":"{message}"}'}]
test_fields: {coincheck: {api_key: apiKey, secret: secret}}
