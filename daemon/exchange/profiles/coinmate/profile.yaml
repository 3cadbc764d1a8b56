# Coinmate. coinmate.docs.apiary.io (Authentication)
# Each request of a key must have a higher nonce than the previous one. The caller supplies the nonce: the current time, in any unit.
name: coinmate
title: Coinmate
order_id: [/data]
hosts: [coinmate.io]
controls: [no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8, client_id: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: form
    signature_covers: [] # only the nonce, the client and the key are signed
    match: {content: [form]}
    strip: ["form:signature"]
    insert:
      - {at: "form:clientId", value: pctenc(cred('client_id'))}
      - {at: "form:nonce", value: ts, if_absent: true}
      - {at: "form:publicKey", value: pctenc(cred('api_key'))}
    nonce: form:nonce
    time: param('nonce')
    sign: hmac('sha256', cred('secret'), cat(param('nonce'), cred('client_id'), cred('api_key')))
    place: [{at: "form:signature", value: upper(hex(signature))}]
attributes:
  buy: {symbol: param('currencyPair'), side: "'buy'", qty: param('amount'), price: param('price'), qty_in_coins: yes, kind: "'spot'", no_value: on('trailing')}
  sell: {symbol: param('currencyPair'), side: "'sell'", qty: param('amount'), price: param('price'), qty_in_coins: yes, kind: "'spot'", no_value: on('trailing'), trigger: "if(on('trailing'), 'trailing', '')"}
  # An instant order buys for an amount of money.
  buy_instant: {symbol: param('currencyPair'), side: "'buy'", quote_qty: param('total'), kind: "'spot'"}
  sell_instant: {symbol: param('currencyPair'), side: "'sell'", qty: param('amount'), qty_in_coins: yes, kind: "'spot'"}
  cancel: {symbol: param('currencyPair')}
  symbol: {symbol: "param('currencyPair', 'currency')"}
  amount: {symbol: "param('coinName', 'currency')", qty: param('amount')}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    currencyPair clientOrderId orderIdToBeReplaced
    reduceOnly postOnly timeInForce triggerPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
  limit: +order amount price stopPrice hidden immediateOrCancel trailing
  withdrawal: amount address destinationTag fee feePriority coinName currency network bankAccountId iban swift
endpoints:
  - {methods: [POST], paths: [/api/buyLimit, /api/replaceByBuyLimit], class: trade, effect: increases, value: stated, attributes: buy, params: +limit}
  - {methods: [POST], paths: [/api/sellLimit, /api/replaceBySellLimit], class: trade, effect: increases, value: stated, attributes: sell, params: +limit}
  - {methods: [POST], paths: [/api/buyInstant, /api/replaceByBuyInstant], class: trade, effect: increases, value: stated, attributes: buy_instant, params: +order total stopPrice}
  - {methods: [POST], paths: [/api/sellInstant, /api/replaceBySellInstant], class: trade, effect: increases, value: stated, attributes: sell_instant, params: +order amount stopPrice}
  - {methods: [POST], paths: [/api/cancelOrder, /api/cancelOrderWithInfo], class: cancel}
  - {methods: [POST], paths: [/api/cancelAllOpenOrders], class: cancel, attributes: cancel}
  - {methods: [POST], paths: ["/api/*Withdrawal", /api/withdrawVirtualCurrency], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/api/createVoucher], class: withdraw, attributes: amount, params: amount currency}
  # The parameters of these are not known, so Warder refuses requests that have some.
  - {methods: [POST], paths: [/api/lightningWithdraw], class: withdraw, params: ""}
  - {methods: [POST], paths: [/api/redeemVoucher, /api/lightningDeposit], class: transfer, params: ""}
  - {methods: [POST], paths: [/api/pusherAuth], class: token}
  - methods: [POST]
    paths:
      - /api/balances
      - /api/currencies
      - /api/openOrders
      - /api/order # finds orders by their client ID
      - /api/orderHistory
      - /api/orderById
      - /api/tradeHistory
      - /api/transactionHistory
      - /api/transfer # finds a deposit or withdrawal by its ID
      - /api/transferHistory
      - /api/traderFees
      - /api/bitcoinWithdrawalFees
      - "/api/*DepositAddresses"
      - "/api/unconfirmed*"
    class: read
    attributes: symbol
  - {methods: [GET], paths: [/api/orderBook, /api/ticker, /api/tickerAll, /api/products, /api/transactions, /api/tradingPairs, /api/system/time], class: read, attributes: symbol}
refusals: [{status: 400, body: '{"error":true,"errorMessage":"{message}","data":null}'}]
test_fields: {coinmate: {api_key: apiKey, secret: secret, client_id: uid}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
