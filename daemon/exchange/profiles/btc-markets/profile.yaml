# BTC Markets v3. docs.btcmarkets.net (Authentication)
name: btc-markets
title: BTC Markets
order_id: [/orderId]
hosts: [api.btcmarkets.net]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: b64}
clock: {unit: ms, window: 60s}
schemes:
  # The timestamp is signed after the path, without a separator. So digits at the end of an order's id can be moved there.
  - name: v3
    signature_covers: [method, path, body]
    strip: ["header:BM-AUTH-APIKEY", "header:BM-AUTH-SIGNATURE"]
    insert: [{at: "header:BM-AUTH-TIMESTAMP", value: ts, if_absent: true}]
    time: header('BM-AUTH-TIMESTAMP')
    sign: hmac('sha512', cred('secret'), cat(method, path, header('BM-AUTH-TIMESTAMP'), body))
    place:
      - {at: "header:BM-AUTH-APIKEY", value: cred('api_key')}
      - {at: "header:BM-AUTH-SIGNATURE", value: b64(signature)}
attributes:
  order:
    symbol: param('marketId')
    side: if(is('side', 'Bid'), 'buy', if(is('side', 'Ask'), 'sell', param('side')))
    qty: param('amount')
    price: if(is('type', 'Limit', 'Stop Limit'), param('price'), '')
    qty_in_coins: empty(opt(param('targetAmount'))) # with a target, the broker computes another quantity
    kind: "'spot'"
  # An element of a batch places an order or cancels one.
  batch:
    symbol: param('placeOrder/marketId')
    side: if(is('placeOrder/side', 'Bid'), 'buy', if(is('placeOrder/side', 'Ask'), 'sell', param('placeOrder/side')))
    qty: param('placeOrder/amount')
    price: if(is('placeOrder/type', 'Limit', 'Stop Limit'), param('placeOrder/price'), '')
    kind: "'spot'"
  replace: {qty: param('amount'), price: param('price'), kind: "'spot'", amends: yes}
  symbol: {symbol: "param('marketId', 'assetName')"}
  cancel: {symbol: param('marketId')}
  amount: {symbol: param('assetName'), qty: param('amount')}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    marketId price amount type side triggerPrice targetAmount timeInForce postOnly selfTrade clientOrderId
    reduceOnly stopPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
  cancel: orderId clientOrderId
  batch: placeOrder{order} cancelOrder{cancel}
  withdrawal: assetName amount toAddress accountName accountNumber bsbNumber bankName clientTransferId network
endpoints:
  - {methods: [POST], paths: [/v3/orders], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [PUT], paths: ["/v3/orders/*"], class: trade, effect: increases, value: none, attributes: replace, params: price amount clientOrderId}
  - {methods: [POST], paths: [/v3/batchorders], class: trade, effect: increases, value: none, attributes: "[batch]", params: "[batch]"}
  - {methods: [DELETE], paths: [/v3/orders], class: cancel, attributes: cancel}
  - {methods: [DELETE], paths: ["/v3/orders/*", "/v3/batchorders/*"], class: cancel}
  - {methods: [POST], paths: [/v3/withdrawals], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/v3/reports], class: read}
  - {methods: [GET], paths: [/v3/**], class: read, attributes: symbol}
refusals: [{status: 403, body: '{"code":"Forbidden","message":"{message}"}'}]
test_fields: {btcmarkets: {api_key: apiKey, secret: secret}}

notes:
  signature_lifetime: perhaps for years, as at HollaEx; the documentation does not say
