# HollaEx v2. apidocs.hollaex.com/#authentication
name: hollaex
title: HollaEx
order_id: [/id]
hosts: [api.hollaex.com, api.sandbox.hollaex.com]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: s, window: 60s}
schemes:
  - name: post
    signature_covers: [method, path, query, body]
    match: {methods: [POST]}
    strip: ["header:api-key", "header:api-signature"]
    insert: [{at: "header:api-expires", value: "plus_whole(ts, '10')", if_absent: true}]
    expires: header('api-expires')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(method, target, header('api-expires'), body))
    place:
      - {at: "header:api-key", value: cred('api_key')}
      - {at: "header:api-signature", value: hex(signature)}
  # The end of the request's validity is signed after the query, without a separator. Digits at the end of the query can be moved there.
  - name: other
    signature_covers: [method, path, body]
    strip: ["header:api-key", "header:api-signature"]
    insert: [{at: "header:api-expires", value: "plus_whole(ts, '10')", if_absent: true}]
    expires: header('api-expires')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(method, target, header('api-expires'), body))
    place:
      - {at: "header:api-key", value: cred('api_key')}
      - {at: "header:api-signature", value: hex(signature)}
attributes:
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    price: if(is('type', 'limit'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  cancel: {symbol: param('symbol')}
  symbol: {symbol: "param('symbol', 'currency')"}
  amount: {symbol: param('currency'), qty: param('amount')}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    symbol side size type price stop meta{meta}
    reduceOnly clientOrderId stopLossPrice takeProfitPrice trailingAmount trailingPercent
  meta: post_only note
endpoints:
  - {methods: [POST], paths: [/v2/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [DELETE], paths: [/v2/order], class: cancel}
  - {methods: [DELETE], paths: [/v2/order/all], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v2/user/withdrawal], class: withdraw, attributes: amount, params: currency amount address network}
  - {methods: [POST], paths: [/v2/subaccount/transfer], class: transfer, attributes: amount, params: currency amount subaccount_id direction description}
  - methods: [GET]
    paths: [/v2/user, /v2/user/balance, /v2/user/deposits, /v2/user/withdrawals, /v2/user/withdrawal/fee, /v2/user/trades, /v2/subaccounts, /v2/orders, /v2/order]
    class: read
    attributes: symbol
refusals:
  - {when: clock, status: 400, body: '{"message":"API request is expired: {message}"}'}
  - {status: 400, body: '{"message":"{message}"}'}
test_fields: {hollaex: {api_key: apiKey, secret: secret}}

notes:
  signature_covers: not the query of a `GET` or `DELETE`
  signed_for_bots: all with `POST`; read, cancel
  signature_lifetime: '`GET` and `DELETE` for years: the caller can move digits from the end of the query into the timestamp'
