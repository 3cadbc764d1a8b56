# Tokocrypto. www.tokocrypto.com/apidocs
name: tokocrypto
title: Tokocrypto
order_id: [/data/orderId]
hosts: [www.tokocrypto.com, api.binance.com] # Binance issues the listen keys
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v1
    signature_covers: []
    match: {paths: [/open/**]}
    strip: ["header:X-MBX-APIKEY", "param:signature"]
    insert: [{at: "param:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), cat(query, body))
    place:
      - {at: "header:X-MBX-APIKEY", value: cred('api_key')}
      - {at: "param:signature", value: hex(signature)}
  # Requests for listen keys need only the API key.
  - name: key-only
    signature_covers: []
    strip: ["header:X-MBX-APIKEY"]
    place: [{at: "header:X-MBX-APIKEY", value: cred('api_key')}]
attributes:
  # side is 0 to buy and 1 to sell. type is 1 (LIMIT), 2 (MARKET), 3 (STOP_LOSS), 4 (STOP_LOSS_LIMIT), 5 (TAKE_PROFIT), 6 (TAKE_PROFIT_LIMIT) or
  # 7 (LIMIT_MAKER).
  order:
    symbol: param('symbol')
    side: if(is('side', '0'), 'buy', if(is('side', '1'), 'sell', param('side')))
    qty: param('quantity')
    quote_qty: param('quoteOrderQty')
    price: if(is('type', '1', '4', '6', '7'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  symbol: {symbol: "param('symbol', 'asset', 'coin')"}
  amount: {symbol: param('asset'), qty: param('amount')}
  oco: {symbol: param('symbol'), side: "if(is('side', '0'), 'buy', if(is('side', '1'), 'sell', param('side')))", kind: "'spot'"}
params:
  signed: recvWindow timestamp
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: >-
    triggerPrice stopLossPrice takeProfitPrice trailingPercent trailingAmount reduceOnly postOnly hedged marginMode leverage
    stopLoss{attached} takeProfit{attached}
  attached: triggerPrice price type
  order: +signed symbol side type timeInForce quantity|quoteOrderQty price clientId stopPrice icebergQty +ignored
endpoints:
  - {methods: [POST], paths: [/open/v1/withdraws], class: withdraw, attributes: amount, params: +signed asset clientId address addressTag amount network}
  - {methods: [POST], paths: [/open/v1/orders], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  # Such an order has two prices, so policies see only its symbol and side.
  - {methods: [POST], paths: [/open/v1/orders/oco], class: trade, effect: increases, value: none, attributes: oco, params: +signed symbol listClientId side quantity limitClientId price stopClientId stopPrice stopLimitPrice}
  - {methods: [POST], paths: [/open/v1/orders/cancel], class: cancel}
  - {methods: [POST], paths: [/open/v1/user-data-stream, /open/v1/user-listen-token], class: token}
  - {methods: [POST, PUT, DELETE], hosts: [api.binance.com], paths: [/api/v3/userDataStream], class: token}
  - methods: [GET]
    paths:
      - /open/v1/orders
      - /open/v1/orders/detail
      - /open/v1/orders/trades
      - /open/v1/account/spot
      - /open/v1/account/spot/asset
      - /open/v1/withdraws
      - /open/v1/deposits
      - /open/v1/deposits/address
    class: read
    attributes: symbol
refusals:
  - {when: clock, status: 400, body: '{"code":-1021,"msg":"{message}"}'}
  - {status: 400, body: '{"code":-1002,"msg":"API key has no operation privilege: {message}"}'}
redact: [listenKey, token]
test_fields: {tokocrypto: {api_key: apiKey, secret: secret}}
