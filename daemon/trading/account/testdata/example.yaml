# An invented exchange that uses every feature of the key account.
name: example
title: Example
hosts: [api.example.com, futures.example.com, test.example.com]
order_id: [/data/id]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 10s}
schemes:
  - {name: only, signature_covers: [path], strip: ["header:X-Sign"], sign: "hmac('sha256', cred('secret'), path)", place: [{at: "header:X-Sign", value: hex(signature)}]}
markets:
  spot: {kind: spot, symbol: "{base}-{quote}", ticker: {url: "https://{host}/price?symbol={symbol}", price: /last}}
  margin: {kind: margin, symbol: "{base}-{quote}", coins: {BTC: XBT}, ticker: {url: "https://{host}/price?symbol={symbol}", price: /last}}
  swap:
    kind: futures
    ticker: {url: "https://{host}/price?symbol={symbol}", price: /last}
    contracts: {url: "https://{host}/contract?symbol={symbol}", size: /size}
attributes:
  order: {symbol: param('symbol'), side: param('side'), qty: param('qty'), qty_in_coins: yes, market: "'spot'", listed_in: "'spot'"}
endpoints:
  - {methods: [POST], paths: [/order], class: trade, effect: increases, value: market, attributes: order, params: symbol side qty}
  - {methods: [POST], paths: [/grid/stop], class: trade, effect: stops, params: id kind}
  - {methods: [POST, DELETE], paths: [/cancel, /cancel/*], class: cancel}
  - {methods: [GET, POST], paths: [/read/**], class: read}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
environments:
  - {name: production, hosts: [api.example.com, futures.example.com]}
  - {name: demo, hosts: [api.example.com], headers: {X-Demo: "1"}}
  - {name: test, hosts: [test.example.com], replace: {api.example.com: test.example.com, futures.example.com: test.example.com}, without_paths: [/read/rights, /read/grids]}
account:
  ok: "is('/code', '0')"
  no_access: "is('/code', 'no-access')"
  rejected: "is('/code', 'no-money')"
  key:
    - {request: {url: "https://api.example.com/read/rights", row: /data}, may_withdraw: "contains('/rights', 'withdraw')"}
    - {request: {url: "https://api.example.com/read/time"}}
  modes: [{request: {url: "https://api.example.com/read/config", row: /data}, mode: "field('/mode')"}]
  orders:
    - name: spot
      market: spot
      open: {url: "https://api.example.com/read/open", rows: /data, limit: 3, next_page: {cursor: "last('/id')", param: after}}
      order: &order
        id: field('/id')
        client_id: field('/client')
        symbol: field('/symbol')
        side: field('/side')
        qty: field('/qty')
        quote_qty: field('/money')
        price: field('/price')
        trigger: field('/stop')
        trigger_when: field('/when')
        filled: field('/filled')
        cost: field('/cost')
        created: field('/time')
        ended: is('/state', 'done')
        reduce_only: on('/reduce')
        skip: is('/state', 'hidden')
      cancel: {method: POST, url: "https://api.example.com/cancel", body: '{"symbol":"{symbol}","ids":[{orders}]}', order: '"{id}"', batch: 2}
      cancel_every: {method: DELETE, url: "https://api.example.com/cancel/all"}
      lookup:
        - {url: "https://api.example.com/read/order?id={id}", row: /data, not_found: "eq(status, '404')"}
        - {url: "https://api.example.com/read/archive?symbol={symbol}", rows: /data}
      recent: {method: POST, url: "https://api.example.com/read/recent", body: "symbol={symbol}", rows: /data, limit: 2, next_page: {offset: skip}}
      fees: {request: {url: "https://api.example.com/read/fills?id={id}", rows: /data}, qty: "field('/qty')", fee: &fee "if(eq(field('/coin'), base_of(symbol)), field('/fee'), '')"}
      answer: {row: /data, fees: {rows: /fills, fee: *fee}}
    - name: swap
      market: swap
      symbols: {url: "https://futures.example.com/read/symbols", rows: /data}
      open: {url: "https://futures.example.com/read/swaps?symbol={symbol}", rows: /data/*/orders, limit: 3}
      order: *order
      cancel: {method: DELETE, url: "https://futures.example.com/cancel/{id}"}
    - name: grids
      market: spot
      open: {url: "https://api.example.com/read/grids", rows: /data}
      order: {id: key(), symbol: "field('/symbol')"}
      cancel: [{if: "has('/kind')", method: POST, url: "https://api.example.com/grid/stop", body: "id={id}&kind={field:/kind}"}]
  not_covered: [options]
  positions:
    - {market: swap, request: {url: "https://futures.example.com/read/positions", rows: /data}, position: &position {symbol: "field('/symbol')", side: "field('/side')", qty: "field('/qty')"}}
    - {market: margin, request: {url: "https://api.example.com/read/margin?symbol={symbol}", rows: /data, in_mode: margin}, position: *position}
  equity:
    - markets: [swap]
      request: {url: "https://futures.example.com/read/wallets", rows: /data}
      value: field('/usd')
      flows:
        - request: {method: POST, url: "https://futures.example.com/read/ledger", body: '{"since":{since_s}}', rows: /data, limit: 2, next_page: {number: page}}
          asset: field('/coin')
          amount: field('/amount')
          skip: is('/type', 'trade')
    - {markets: [margin], request: {url: "https://api.example.com/read/total"}, value: "sum('/data', '/usd')", includes_spot: true}
