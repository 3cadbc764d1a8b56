# An exchange with prices, at which Warder can look an order up, but cannot follow orders or read balances.
name: credit
title: An exchange with credit
order_id: [/id]
hosts: [api.example.com]
secret_fields: {api_key: utf8}
clock: {unit: s, window: 120s}
schemes:
  - {name: key, signature_covers: [], contains_secret: true, strip: ["header:Key"], place: [{at: "header:Key", value: "cred('api_key')"}]}
markets:
  spot: {kind: spot, symbol: "{base}-{quote}", ticker: {url: "https://{host}/prices/{symbol}", price: /price}}
attributes:
  order: {symbol: param('symbol'), side: param('side'), qty: param('qty'), price: param('price'), market: "'spot'"}
endpoints:
  - {methods: [POST], paths: [/orders], class: trade, effect: increases, value: market, attributes: order, params: symbol side qty price}
  - {methods: [GET], paths: [/orders, /orders/*], class: read}
refusals: [{status: 403, body: '{"message":"{message}"}'}]
account:
  unfilled:
    market: spot
    order:
      id: field('/id')
      symbol: field('/symbol')
      side: field('/side')
      qty: field('/qty')
      filled: field('/filled')
      created: field('/created')
      ended: on('/ended')
    lookup: {url: "https://api.example.com/orders/{id}", not_found: "eq(status, '404')"}
    recent: {url: "https://api.example.com/orders?symbol={symbol}&since={since_iso}", rows: /orders}
