# ZebPay. github.com/zebpay/zebpay-api-references
# The signature covers the query or the body, but not the method and the path.
name: zebpay
title: ZebPay
order_id: [/data/orderId]
hosts: [sapi.zebpay.com, futuresbe.zebpay.com, www.zebstage.com, dev-futuresbe.zebstage.com, api.zebpay.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: query
    signature_covers: []
    match: {content: [none]}
    strip: ["header:X-AUTH-APIKEY", "header:X-AUTH-SIGNATURE"]
    insert: [{at: "query:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    sign: hmac('sha256', cred('secret'), query)
    place:
      - {at: "header:X-AUTH-APIKEY", value: cred('api_key')}
      - {at: "header:X-AUTH-SIGNATURE", value: hex(signature)}
  - name: body
    signature_covers: []
    match: {content: [json]}
    strip: ["header:X-AUTH-APIKEY", "header:X-AUTH-SIGNATURE"]
    insert: [{at: "json:/timestamp", value: ts, if_absent: true}]
    time: json('/timestamp')
    sign: hmac('sha256', cred('secret'), body)
    place:
      - {at: "header:X-AUTH-APIKEY", value: cred('api_key')}
      - {at: "header:X-AUTH-SIGNATURE", value: hex(signature)}
attributes:
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: param('amount', 'quantity')
    quote_qty: param('quoteOrderAmount', 'quoteOrderQty')
    price: if(is('type', 'LIMIT', 'STOP_LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  # stopLossPrice and takeProfitPrice add orders that close the position at any price.
  futures:
    symbol: param('symbol')
    side: param('side')
    qty: param('amount')
    price: if(is('type', 'LIMIT', 'STOP_LIMIT'), param('price'), '')
    qty_in_coins: all(is('stopLossPrice', ''), is('takeProfitPrice', ''))
    kind: "'futures'"
  stop: {symbol: param('symbol'), side: param('side'), qty: param('amount'), kind: "'futures'"}
  edit: {qty: param('amount'), price: param('price'), kind: "'futures'", amends: yes}
  position: {symbol: param('symbol'), kind: "'futures'"}
  symbol: {symbol: param('symbol')}
  leverage: {symbol: param('symbol'), kind: "'futures'", leverage: param('leverage')}
params:
  # ZebPay does not know the parameters in the last line of each set. Some clients send them nevertheless.
  spot: >-
    symbol side type amount|quantity|quoteOrderAmount|quoteOrderQty price stopPrice stopLossPrice platform clientOrderId timeInForce timestamp
    postOnly reduceOnly triggerPrice takeProfitPrice
  futures: >-
    symbol side type amount price triggerPrice stopLossPrice takeProfitPrice marginAsset formType timestamp
    clientOrderId timeInForce postOnly reduceOnly stopPrice
  position: symbol positionId amount timestamp
endpoints:
  - {methods: [POST], paths: [/api/v2/ex/orders], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/api/v1/trade/order], class: trade, effect: increases, value: stated, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/api/v1/trade/order/addTPSL], class: trade, effect: increases, value: none, attributes: stop, params: +futures positionId}
  - {methods: [PATCH], paths: [/api/v1/trade/order], class: trade, effect: increases, value: none, attributes: edit, params: clientOrderId price amount triggerPrice timestamp}
  - {methods: [POST], paths: [/api/v1/trade/position/close], class: trade, effect: reduces, attributes: position, params: +position}
  - {methods: [POST], paths: [/api/v1/trade/addMargin, /api/v1/trade/reduceMargin], class: trade, effect: setting, attributes: position, params: +position}
  - {methods: [POST], paths: [/api/v1/trade/update/userLeverage], class: trade, effect: setting, attributes: leverage, params: symbol leverage timestamp}
  - methods: [DELETE]
    paths:
      - /api/v2/ex/order
      - /api/v2/ex/orders
      - /api/v2/ex/orders/*
      - /api/v2/ex/cancelAll
      - /api/v1/trade/order
      - /api/v1/trade/order/all
    class: cancel
    attributes: symbol
  - methods: [GET]
    paths:
      - /api/v2/account/balance
      - /api/v2/ex/order
      - /api/v2/ex/order/fills
      - /api/v2/ex/orders
      - /api/v2/ex/orders/*
      - /api/v2/ex/orders/fills/*
      - /api/v2/ex/tradefee
      - /api/v2/ex/myfee/*
      - /api/v2/ex/fee/*
      - /api/v1/wallet/balance
      - /api/v1/trade/order
      - /api/v1/trade/order/open-orders
      - /api/v1/trade/order/history
      - /api/v1/trade/userLeverage
      - /api/v1/trade/userLeverages
      - /api/v1/trade/positions
      - /api/v1/trade/history
      - /api/v1/trade/transaction/history
    class: read
    attributes: symbol
refusals: [{status: 400, body: '{"statusCode":77,"statusDescription":"{message}","data":{}}'}] # ccxt raises InvalidOrder for the code 77
test_fields: {zebpay: {api_key: apiKey, secret: secret}}
