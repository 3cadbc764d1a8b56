# Bit2C. bit2c.co.il/home/api
# The signature covers only the parameters, wherever they are: in the query of a GET or in the form of a POST.
# Each request of a key must have a higher nonce than the previous one. The caller supplies it: the current time, in any unit.
name: bit2c
title: Bit2C
order_id: [/NewOrder/id]
hosts: [bit2c.co.il, www.bit2c.co.il]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: params
    signature_covers: []
    match: {content: [none, form]}
    strip: ["header:key", "header:sign"]
    insert: [{at: "param:nonce", value: ts, if_absent: true}]
    require: ["if(eq(method, 'GET'), empty(body), empty(query))"]
    nonce: param:nonce
    time: param('nonce')
    sign: hmac('sha512', cred('secret'), cat(query, body))
    place:
      - {at: "header:key", value: cred('api_key')}
      - {at: "header:sign", value: b64(signature)}
attributes:
  # Some clients also send Total, which is price times quantity. The client in Bit2C's documentation leaves it out, so price and quantity
  # determine the order.
  order:
    symbol: param('Pair')
    side: if(is('IsBid', 'true'), 'buy', if(is('IsBid', 'false'), 'sell', ''))
    qty: param('Amount')
    price: param('Price')
    qty_in_coins: yes
    kind: "'spot'"
  # Bit2C documents Total, the money to spend. ccxt sends a quantity instead.
  market_buy: {symbol: param('Pair'), side: "'buy'", qty: param('Amount'), quote_qty: param('Total'), kind: "'spot'"}
  market_sell: {symbol: param('Pair'), side: "'sell'", qty: param('Amount'), qty_in_coins: yes, kind: "'spot'"}
  symbol: {symbol: "param('pair', 'Coin')"}
  payment: {symbol: param('coin'), qty: param('Total')}
params:
  # Bit2C does not know these parameters. Some clients send them nevertheless.
  other: clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
endpoints:
  - {methods: [POST], paths: [/Order/AddOrder], class: trade, effect: increases, value: stated, attributes: order, params: Amount Price Total IsBid Pair +other}
  - {methods: [POST], paths: [/Order/AddStopOrder], class: trade, effect: increases, value: stated, attributes: order, params: Amount Price Total Stop IsBid Pair}
  - {methods: [POST], paths: [/Order/AddOrderMarketPriceBuy], class: trade, effect: increases, value: stated, attributes: market_buy, params: Amount|Total Pair +other}
  - {methods: [POST], paths: [/Order/AddOrderMarketPriceSell], class: trade, effect: increases, value: stated, attributes: market_sell, params: Amount Pair +other}
  - {methods: [POST], paths: [/Order/CancelOrder], class: cancel}
  # Sends money to another user.
  - {methods: [POST], paths: [/Payment/Send], class: withdraw, attributes: payment, params: payTo Total coin}
  # Announces a deposit of shekels, or withdraws them.
  - {methods: [POST], paths: [/Order/AddFund, /Funds/AddFund], class: withdraw, params: Total TotalInNIS Reference IsDeposit}
  # The parameters of these are not known, so Warder refuses requests that have some.
  - {methods: [POST], paths: [/Funds/WithdrawCoin, /Payment/Pay], class: withdraw, params: ""}
  # Asks a customer for money.
  - {methods: [POST], paths: [/Merchant/CreateCheckout], class: transfer, params: Price Description CoinType ReturnURL CancelURL NotifyByEmail}
  # The address for deposits
  - {methods: [POST], paths: [/Funds/AddCoinFundsRequest, /Order/AddCoinFundsRequest], class: read, attributes: symbol}
  - {methods: [POST], paths: [/Payment/GetMyId, /Order/GetById], class: read}
  - methods: [GET]
    paths:
      - /Account/Balance
      - /Account/Balance/v2
      - /Order/MyOrders
      - /Order/GetById
      - /Order/AccountHistory
      - /Order/OrderHistory
      - /Order/HistoryByOrderId
    class: read
    attributes: symbol
refusals:
  - {when: clock, status: 200, body: '{"error":"Please provide valid nonce: {message}"}'}
  - {status: 200, body: '{"error":"{message}"}'}
test_fields: {bit2c: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: until the exchange has seen a higher nonce
