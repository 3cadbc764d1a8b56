# bitFlyer Lightning. lightning.bitflyer.com/docs#authentication
name: bitflyer
title: bitFlyer
order_id: [/child_order_acceptance_id]
hosts: [api.bitflyer.com]
spelling: {futures: "FX_{base}_{quote}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s} # bitFlyer does not document how long a request is valid
schemes:
  - name: v1
    signature_covers: [method, path, query, body]
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGN"]
    insert: [{at: "header:ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-SIGN", value: hex(signature)}
attributes:
  order:
    symbol: param('product_code')
    side: param('side')
    qty: param('size')
    price: if(is('child_order_type', 'LIMIT'), param('price'), '')
    qty_in_coins: yes
  # One of up to three parts of a special order.
  part:
    symbol: param('product_code')
    side: param('side')
    qty: param('size')
    price: if(is('condition_type', 'LIMIT', 'STOP_LIMIT'), param('price'), '')
    qty_in_coins: yes
  symbol: {symbol: param('product_code')}
  # Some clients write a list of product codes.
  read: {symbol: "if(is('product_code[1]', ''), param('product_code', 'product_code[0]', 'currency_code'), '')"}
  amount: {symbol: param('currency_code'), qty: param('amount')}
params:
  # bitFlyer does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    product_code child_order_type side price size minute_to_expire time_in_force
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
  part: product_code condition_type side price size trigger_price offset
endpoints:
  - {methods: [POST], paths: [/v1/me/sendchildorder], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v1/me/sendparentorder], class: trade, effect: increases, value: stated, attributes: "parameters[part]", params: "order_method minute_to_expire time_in_force parameters[part]"}
  - {methods: [POST], paths: [/v1/me/withdraw], class: withdraw, attributes: amount, params: currency_code bank_account_id amount code}
  - {methods: [POST], paths: [/v1/me/sendcoin], class: withdraw, attributes: amount, params: currency_code amount address additional_fee code}
  - {methods: [POST], paths: [/v1/me/cancelchildorder, /v1/me/cancelparentorder, /v1/me/cancelallchildorders], class: cancel, attributes: symbol}
  - {methods: [GET], paths: [/v1/me/get*], class: read, attributes: read}
refusals: [{status: 400, body: '{"status":-500,"error_message":"{message}","data":null}'}]
test_fields: {bitflyer: {api_key: apiKey, secret: secret}}
