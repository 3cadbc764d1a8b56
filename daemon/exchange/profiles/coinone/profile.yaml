# Coinone. docs.coinone.co.kr/docs/about-private-api
# Clients send the JSON, or the same JSON in base64. The header X-COINONE-PAYLOAD has it in base64, and only this header is signed.
name: coinone
title: Coinone
order_id: [/order_id, /orderId]
hosts: [api.coinone.co.kr]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
spelling: {spot: "{base}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: any, window: 60s}
body_in_base64: true
schemes:
  - name: v2.1 # its nonce is a UUID, so a signed request contains no time
    match: {paths: [/v2.1/**]}
    signature_covers: [method]
    strip: ["header:X-COINONE-PAYLOAD", "header:X-COINONE-SIGNATURE"]
    insert:
      - {at: "json:/access_token", value: cred('api_key')}
      - {at: "json:/nonce", value: uuid, if_absent: true}
    sign: hmac('sha512', upper(cred('secret')), b64(body))
    place:
      - {at: "header:X-COINONE-PAYLOAD", value: b64(body)}
      - {at: "header:X-COINONE-SIGNATURE", value: hex(signature)}
  - name: v2
    signature_covers: [method]
    strip: ["header:X-COINONE-PAYLOAD", "header:X-COINONE-SIGNATURE"]
    insert:
      - {at: "json:/access_token", value: cred('api_key')}
      - {at: "json:/nonce", value: time('ms'), if_absent: true}
    time: json('/nonce')
    sign: hmac('sha512', upper(cred('secret')), b64(body))
    place:
      - {at: "header:X-COINONE-PAYLOAD", value: b64(body)}
      - {at: "header:X-COINONE-SIGNATURE", value: hex(signature)}
attributes:
  # A market order buys for an amount of money, and sells a quantity.
  order:
    symbol: param('target_currency')
    side: param('side')
    qty: if(any(is('type', '', 'LIMIT', 'STOP_LIMIT'), is('side', 'SELL')), param('qty'), '')
    quote_qty: if(all(is('type', 'MARKET'), not(is('side', 'SELL'))), param('amount'), '')
    price: if(is('type', '', 'LIMIT', 'STOP_LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  buy: {symbol: param('currency'), side: "'buy'", qty: param('qty'), price: param('price'), qty_in_coins: yes, kind: "'spot'"}
  sell: {symbol: param('currency'), side: "'sell'", qty: param('qty'), price: param('price'), qty_in_coins: yes, kind: "'spot'"}
  symbol: {symbol: "param('target_currency', 'currency')"}
  amount: {symbol: param('currency'), qty: "param('amount', 'qty')"}
  btc: {symbol: "'BTC'", qty: param('qty')}
params:
  # Coinone does not know the parameters in the last line. Some clients send them nevertheless.
  order: >-
    nonce quote_currency target_currency type side qty amount price post_only limit_price trigger_price user_order_id
    clientOrderId postOnly timeInForce triggerPrice stopPrice stopLossPrice takeProfitPrice reduceOnly
  limit: nonce price qty currency
endpoints:
  # Paths without a version belong to the first API.
  - {methods: [POST], paths: [/v2.1/order, /v2.1/order/limit], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/v2/order/limit_buy, /order/limit_buy], class: trade, effect: increases, value: stated, attributes: buy, params: +limit}
  - {methods: [POST], paths: [/v2/order/limit_sell, /order/limit_sell], class: trade, effect: increases, value: stated, attributes: sell, params: +limit}
  - {methods: [POST], paths: [/v2.1/transaction/coin/withdrawal], class: withdraw, attributes: amount, params: nonce currency amount address secondary_address}
  - {methods: [POST], paths: [/transaction/coin], class: withdraw, attributes: amount, params: nonce currency qty address auth_number from_address}
  - {methods: [POST], paths: [/v2/transaction/btc, /transaction/btc], class: withdraw, attributes: btc, params: nonce qty address auth_number type from_address}
  # Sends the code that confirms a withdrawal.
  - {methods: [POST], paths: [/v2/transaction/auth_number, /transaction/auth_number], class: withdraw, params: nonce type}
  - methods: [POST]
    paths: [/v2.1/order/cancel, /v2.1/order/cancel/all, /v2/order/cancel, /order/cancel, /order/cancel_all]
    class: cancel
    attributes: symbol
  - methods: [POST]
    paths:
      - /v2.1/account/balance
      - /v2.1/account/balance/all
      - /v2.1/account/trade_fee
      - /v2.1/account/trade_fee/*/*
      - /v2.1/order/active_orders
      - /v2.1/order/open_orders
      - /v2.1/order/open_orders/all
      - /v2.1/order/complete_orders
      - /v2.1/order/complete_orders/all
      - /v2.1/order/completed_orders
      - /v2.1/order/completed_orders/all
      - /v2.1/order/info
      - /v2.1/order/detail
      - /v2.1/transaction/krw/history
      - /v2.1/transaction/coin/history
      - /v2.1/transaction/coin/history/detail
      - /v2.1/transaction/coin/withdrawal/limit
      - /v2.1/event/order-reward/*
      - /v2/account/balance
      - /v2/account/deposit_address
      - /v2/account/user_info
      - /v2/account/virtual_account
      - /v2/order/limit_orders
      - /v2/order/complete_orders
      - /v2/order/query_order
      - /v2/transaction/history
      - /v2/transaction/krw/history
      - /account/balance
      - /account/daily_balance
      - /account/deposit_address
      - /account/btc_deposit_address
      - /account/user_info
      - /account/virtual_account
      - /order/complete_orders
      - /order/limit_orders
      - /order/order_info
      - /transaction/history
      - /transaction/krw/history
    class: read
    attributes: symbol
  - {methods: [GET], paths: [/public/v2/**, /orderbook, /ticker, /ticker_utc, /trades], class: read} # public data
refusals: [{status: 200, body: '{"result":"error","error_code":"40","error_msg":"{message}"}'}]
test_fields: {coinone: {api_key: apiKey, secret: secret}}
