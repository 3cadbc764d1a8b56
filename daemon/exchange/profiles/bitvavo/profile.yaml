# Bitvavo v2. docs.bitvavo.com/docs/rest-api (authentication)
name: bitvavo
title: Bitvavo
order_id: [/orderId]
hosts: [api.bitvavo.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
rate_limits: # docs.bitvavo.com, "Rate limits"
  - {per: credential, window: 1m, response: {remaining: Bitvavo-Ratelimit-Remaining, limit: Bitvavo-Ratelimit-Limit, reset: Bitvavo-Ratelimit-Resetat}}
# The code means "operation may or may not have succeeded".
unknown_outcome: {status: 503, body: '{"errorCode":109,"error":"{message}"}'}
clock: {unit: ms, window: 60s}
schemes:
  - name: v2
    signature_covers: [method, path, query, body]
    strip: ["header:BITVAVO-ACCESS-KEY", "header:BITVAVO-ACCESS-SIGNATURE"]
    insert: [{at: "header:BITVAVO-ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('BITVAVO-ACCESS-TIMESTAMP')
    window: opt(header('BITVAVO-ACCESS-WINDOW'))
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('BITVAVO-ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:BITVAVO-ACCESS-KEY", value: cred('api_key')}
      - {at: "header:BITVAVO-ACCESS-SIGNATURE", value: hex(signature)}
attributes:
  # A request that changes an order has no order type. amountRemaining is not the order's amount, so it is not used here.
  order:
    symbol: param('market')
    side: param('side')
    qty: param('amount')
    quote_qty: param('amountQuote')
    qty_in_coins: not(is('orderType', '')) # a new price in a change of an order may have no effect
    price: if(is('orderType', '', 'limit', 'stopLossLimit', 'takeProfitLimit'), param('price'), '')
    kind: "'spot'"
    amends: eq(method, 'PUT')
  symbol: {symbol: "param('market', 'symbol')"}
  cancel: {symbol: param('market')}
  amount: {symbol: param('symbol'), qty: param('amount')}
params:
  # Some clients send a network with withdrawals. The documentation does not list it.
  order: >-
    market side orderType amount|amountQuote price triggerAmount triggerType triggerReference timeInForce postOnly selfTradePrevention
    disableMarketProtection responseRequired clientOrderId operatorId
  update: >-
    market orderId clientOrderId amount|amountRemaining|amountQuote price triggerAmount timeInForce selfTradePrevention postOnly
    responseRequired operatorId
endpoints:
  - {methods: [POST], paths: [/v2/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [PUT], paths: [/v2/order], class: trade, effect: increases, value: stated, attributes: order, params: +update}
  - {methods: [DELETE], paths: [/v2/order, /v2/orders], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v2/cancelOrdersAfter], class: cancel}
  - {methods: [POST], paths: [/v2/withdrawal, /v2/crypto/withdrawal], class: withdraw, attributes: amount, params: symbol amount address paymentId internal addWithdrawalFee network}
  - {methods: [DELETE], paths: [/v2/atomic/orders, /v2/institutional/subaccounts/order, /v2/institutional/subaccounts/orders], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v2/subaccounts/transfers], class: transfer, attributes: amount, params: symbol amount fromSubaccountId toSubaccountId sourceAccountId destinationAccountId subaccountId direction}
  - {methods: [POST], paths: [/v2/subaccounts], class: keymgmt}
  - {methods: [GET], paths: [/v2/account, /v2/account/**, /v2/balance, /v2/order, /v2/orders, /v2/ordersOpen, /v2/trades, /v2/deposit, /v2/depositHistory, /v2/withdrawalHistory, /v2/stakingBalance, /v2/subaccounts, /v2/subaccounts/transfers, /v2/subaccounts/transfers/*, /v2/institutional/subaccounts/balance, /v2/institutional/subaccounts/history, /v2/institutional/subaccounts/orders/open], class: read, attributes: symbol}
refusals: [{status: 403, body: '{"errorCode":310,"error":"{message}"}'}]
test_fields: {bitvavo: {api_key: apiKey, secret: secret}}
