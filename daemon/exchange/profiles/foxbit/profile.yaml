# Foxbit v3. docs.foxbit.com.br/rest/v3 (Authentication)
name: foxbit
title: Foxbit
order_id: [/id, /data/0/id]
hosts: [api.foxbit.com.br]
public_hosts: [metadata-v2.foxbit.com.br]
controls: [markets, no-borrowing, max-leverage] # all endpoints trade on the spot market
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: get
    signature_covers: [method, path, query, body]
    match: {methods: [GET]}
    strip: ["header:X-FB-ACCESS-KEY", "header:X-FB-ACCESS-SIGNATURE"]
    insert: [{at: "header:X-FB-ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('X-FB-ACCESS-TIMESTAMP')
    sign: hmac('sha256', cred('secret'), cat(header('X-FB-ACCESS-TIMESTAMP'), method, path, query_decoded, body))
    place:
      - {at: "header:X-FB-ACCESS-KEY", value: cred('api_key')}
      - {at: "header:X-FB-ACCESS-SIGNATURE", value: hex(signature)}
  # Path, query and body are signed without separators. So the body can be sent as a query, and parts of it can then be parameters.
  - name: other
    signature_covers: [method, path]
    strip: ["header:X-FB-ACCESS-KEY", "header:X-FB-ACCESS-SIGNATURE"]
    insert: [{at: "header:X-FB-ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('X-FB-ACCESS-TIMESTAMP')
    sign: hmac('sha256', cred('secret'), cat(header('X-FB-ACCESS-TIMESTAMP'), method, path, query_decoded, body))
    place:
      - {at: "header:X-FB-ACCESS-KEY", value: cred('api_key')}
      - {at: "header:X-FB-ACCESS-SIGNATURE", value: hex(signature)}
attributes:
  # An instant order is placed in money (amount), all others in coins (quantity).
  order:
    symbol: param('market_symbol')
    side: param('side')
    qty: if(is('type', 'INSTANT'), '', param('quantity'))
    quote_qty: if(is('type', 'INSTANT'), param('amount'), '')
    price: if(is('type', 'LIMIT', 'STOP_LIMIT'), param('price'), '')
    qty_in_coins: yes
    kind: "'spot'"
  cancel: {symbol: "if(is('type', 'MARKET'), param('market_symbol'), '')"}
  symbol: {symbol: "param('market_symbol', 'currency_symbol')"}
  path: {symbol: "part(path, '/', '4')"}
  amount: {symbol: param('currency_symbol'), qty: param('amount')}
params:
  # Some clients also send parameters of their own library, which the broker does not know and ignores.
  order: >-
    market_symbol side type quantity|amount price stop_price time_in_force post_only client_order_id remark
    reduceOnly stopPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
  cancel: type id client_order_id market_symbol
  withdrawal: currency_symbol amount destination_address destination_tag network_code
endpoints:
  - {methods: [POST], paths: [/rest/v3/orders], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/rest/v3/orders/batch], class: trade, effect: increases, value: stated, attributes: "data[order]", params: "data[order]"}
  - {methods: [POST], paths: [/rest/v3/orders/cancel-replace], class: trade, effect: increases, value: stated, attributes: "create{order}", params: "mode cancel{cancel} create{order} clientOrderId"}
  - {methods: [PUT], paths: [/rest/v3/orders/cancel], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/rest/v3/withdrawals], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/rest/v3/deposits/*/travel_rule], class: transfer, params: ""} # its parameters are not known, so Warder refuses requests that have some
  # The "?" is not signed. So a signature for /accounts/btc/transactions is also valid for /accounts?/btc/transactions, which lists all accounts.
  - {methods: [GET], paths: [/rest/v3/accounts/*/transactions], class: read, attributes: path, signature_does_not_cover: [query]}
  - {methods: [GET], paths: [/rest/v3/**], class: read, attributes: symbol}
refusals: [{status: 403, body: '{"error":{"code":3001,"message":"{message}","details":[]}}'}]
test_fields: {foxbit: {api_key: apiKey, secret: secret}}

notes:
  signature_covers: only method and path of a `POST` or `PUT`
  signed_for_bots: read, cancel
