# Alpaca: the key and the secret as headers. docs.alpaca.markets/docs/authentication-1
name: alpaca
title: Alpaca
order_id: [/id]
hosts: [api.alpaca.markets, paper-api.alpaca.markets, data.alpaca.markets, broker-api.alpaca.markets, broker-api.sandbox.alpaca.markets]
secret_fields: {api_key: utf8, secret: utf8}
rate_limits: # alpaca.markets/support/usage-limit-api-calls and forum.alpaca.markets/t/executing-orders/12029
  - {per: credential, window: 1m, response: {remaining: X-Ratelimit-Remaining, limit: X-Ratelimit-Limit, reset: X-Ratelimit-Reset}}
# alpaca-py repeats an order after the status 504, but not after 500.
unknown_outcome: {status: 500, body: '{"code":50010000,"message":"{message}"}'}
clock: {unit: ms, window: 60s}
untyped_body: json # Alpaca's own Go client sends no Content-Type
schemes:
  - name: headers
    signature_covers: []
    contains_secret: true
    strip: ["header:APCA-API-KEY-ID", "header:APCA-API-SECRET-KEY"]
    place:
      - {at: "header:APCA-API-KEY-ID", value: cred('api_key')}
      - {at: "header:APCA-API-SECRET-KEY", value: cred('secret')}
share_currency: USD
finer_quantities: true # quantities have 9 decimals
# Alpaca lends money for shares, and shares for a sale, without a parameter that asks for it. So the profile cannot promise no-borrowing or max-leverage.
controls: [markets]
no_exits: [margin] # a short sale of shares
markets: # the free plan allows 200 requests for market data in a minute
  crypto: {kind: spot, symbol: "{base}/{quote}", ticker: {url: "https://data.alpaca.markets/v1beta3/crypto/us/latest/trades?symbols={symbol}", price: /trades/*/p, refresh: 4s, spacing: 4s}}
  shares: {kind: spot, ticker: {url: "https://data.alpaca.markets/v2/stocks/trades/latest?symbols={symbol}", price: /trades/*/p, needs_key: true, refresh: 4s, spacing: 4s}}
attributes:
  # The quantity of an option counts contracts of 100 shares. Symbols of options contain digits, and so do asset IDs, which can
  # also name options. Symbols of shares contain no digits, and pairs of coins contain a slash.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('qty')
    quote_qty: param('notional')
    in_coins: notional=null qty="{qty}"
    qty_in_coins: any(contains('symbol', '/'), not(any(is('symbol', ''), contains('symbol', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9'))))
    market: if(contains('symbol', '/'), 'crypto', if(any(is('symbol', ''), contains('symbol', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9')), '', 'shares'))
    kind: if(all(contains('symbol', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9'), not(contains('symbol', '/', '-'))), 'options', '')
    # An oco order has its price in take_profit. An order with several legs (mleg) has one price for all.
    price: >-
      if(any(is('type', 'market', 'stop', 'trailing_stop'), is('order_class', 'mleg')), '',
      if(is('order_class', 'oco'), json('/take_profit/limit_price'), param('limit_price')))
    at_market: is('type', 'market', 'stop', 'trailing_stop')
    trigger: if(is('type', 'stop', 'stop_limit'), param('stop_price'), '')
    trigger_when: if(is('side', 'sell'), 'falls', 'rises')
    # The exits of a sale are purchases. If the account had the shares, they open a position again.
    no_value: any(is('type', 'trailing_stop'), is('order_class', 'mleg'), all(is('side', 'sell'), is('order_class', 'bracket', 'oto')))
    client_id: param('client_order_id')
    listed_in: if(is('order_class', 'mleg'), '', 'orders')
    refuse: [{if: "all(is('order_class', 'oco'), not(is('type', 'limit')))", because: an oco order needs the type limit}]
    parts:
      - {role: alternative, if: "is('order_class', 'oco')", attributes: "stop_loss{oco_stop}"}
      - {role: attached, if: "not(is('order_class', 'oco'))", attributes: "take_profit{take_profit}"}
      - {role: attached, if: "not(is('order_class', 'oco'))", attributes: "stop_loss{stop_loss}"}
  oco_stop:
    <<: &stop {price: param('limit_price'), trigger: param('stop_price'), at_market: "all(on('stop_price'), not(on('limit_price')))"}
    qty: json('/qty')
    trigger_when: if(eq(upper(json('/side')), 'SELL'), 'falls', 'rises')
  stop_loss: {<<: *stop, trigger_when: "if(eq(upper(json('/side')), 'BUY'), 'falls', 'rises')"}
  take_profit: {price: param('limit_price')}
  replace:
    qty: param('qty')
    price: param('limit_price')
    trigger: param('stop_price')
    trigger_when: "'unknown'"
    client_id: param('client_order_id')
    amends: yes
    amended_id: part(path, '/', '3')
    gets_new_id: yes
  # The symbol of an option ends with its date, type and strike price.
  close:
    symbol: part(path, '/', '3')
    qty: param('qty')
    market: if(ends_with(upper(path), 'USD'), 'crypto', 'shares')
    kind: if(single(path, '[A-Z][0-9]{6}[CP][0-9]{8}$'), 'options', 'spot')
    # The path spells a pair of coins without its slash, so a search for a lost order could miss it.
    listed_in: if(all(on('qty'), not(ends_with(upper(path), 'USD'))), 'orders', '')
  close_all: {kind: "'spot'"}
  configuration: {leverage: param('max_margin_multiplier'), borrows: "is('no_shorting', 'false')"}
  locate: {borrows: yes}
  symbol: {symbol: "param('symbols', 'symbol', 'asset')"}
  amount: {symbol: param('asset'), qty: param('amount')}
params:
  # Some clients also send trigger prices in parameters that the broker does not know and ignores. Alpaca's Go client sends legs as null. An
  # order with legs, which would be objects, is refused.
  order: >-
    symbol qty|notional side type time_in_force limit_price stop_price trail_price trail_percent extended_hours client_order_id order_class
    position_intent take_profit{take_profit} stop_loss{stop_loss} triggerPrice stopLossPrice takeProfitPrice postOnly legs[]
  take_profit: limit_price
  stop_loss: stop_price limit_price
  replace: qty time_in_force limit_price stop_price trail client_order_id
  streams: streams[]
endpoints:
  - {methods: [POST], paths: [/v2/orders], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [PUT, PATCH], paths: [/v2/orders/*], class: trade, effect: increases, value: none, attributes: replace, params: +replace}
  - {methods: [DELETE], paths: [/v2/orders, /v2/orders/*], class: cancel}
  - {methods: [DELETE], paths: [/v2/positions], class: trade, effect: reduces, attributes: close_all, params: cancel_orders}
  - {methods: [DELETE], paths: [/v2/positions/*], class: trade, effect: reduces, attributes: close, params: qty|percentage}
  - {methods: [POST], paths: [/v2/wallets/transfers], class: withdraw, attributes: amount, params: asset amount address network}
  - {methods: [POST, PUT, DELETE], paths: [/v2/watchlists, "/v2/watchlists:by_name", /v2/watchlists/*, /v2/watchlists/*/*], class: trade, effect: setting, params: "name symbol symbols[]"}
  - {methods: [PATCH], paths: [/v2/account/configurations], class: trade, effect: setting, scope: account, attributes: configuration, params: dtbp_check trade_confirm_email suspend_trade no_shorting fractional_trading max_margin_multiplier max_options_trading_level pdt_check ptp_no_exception_entry disable_overnight_trading}
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/v1/locates], class: trade, effect: increases, value: none, attributes: locate, params: ""} # reserves shares for selling short, for a fee
  - {methods: [PATCH], paths: [/v2/wallets/whitelists/*/travel-rule-info, /v1/accounts/*/wallets/whitelists/*/travel-rule-info], class: withdraw, params: ""} # addresses for withdrawals
  - {methods: [POST], paths: [/v1beta1/acats/*], class: transfer, params: ""} # moves securities here from another broker
  - {methods: [GET], paths: [/v2/account, /v2/account/**, /v2/orders, /v2/orders/*, /v2/positions, /v2/positions/*, /v2/assets, /v2/watchlists, /v2/wallets, /v2/wallets/transfers, /v1beta1/**, /v2/stocks/**, /v2/watchlists/*, "/v2/watchlists:by_name", /v2/calendar, /v2/clock, /v2/assets/*, /v2/corporate_actions/announcements, /v2/corporate_actions/announcements/*, /v1/locates, /v1/locates/*, /v2/tokenization/requests, /v2/tokenization/requests/*, "/v2/tokenization/requests:by_client_request_id", /v2/wallets/travel-rule/vasps, /v1/wallets/travel-rule/vasps, /v1/accounts/*/tokenization/requests, /v1/accounts/*/tokenization/requests/*, "/v1/accounts/*/tokenization/requests:by_client_request_id", /v1/fpsl/analytics/*/loans, /v1/ipos, /v1/ipos/*], class: read, attributes: symbol}
  - {methods: [GET], paths: ["/v1/accounts/*/tokenization/requests:by_issuer_request_id"], class: read}
  - {methods: [GET], paths: ["/v2/orders:by_client_order_id", /v2/options/contracts, /v2/options/contracts/*, /v1/corporate-actions], class: read}
  - {methods: [GET], paths: [/v1beta3/crypto/**], class: read, attributes: symbol}
environments:
  - {name: live, hosts: [api.alpaca.markets, data.alpaca.markets, broker-api.alpaca.markets]}
  - {name: paper, hosts: [paper-api.alpaca.markets, data.alpaca.markets, broker-api.sandbox.alpaca.markets], replace: {api.alpaca.markets: paper-api.alpaca.markets}}
# Source: alpaca/trading in github.com/alpacahq/alpaca-py.
account:
  empty: "[]"
  interval: 10s # an account may send 200 requests in a minute, and as many for prices
  lag: 1m # assumed; a sale can go short, so lost sales use up the allowance for doubt until the lag has passed
  selectors: status symbols side after until direction nested limit before_order_id after_order_id
  rejected: any(eq(status, '400'), eq(status, '401'), eq(status, '403'), eq(status, '422'), eq(status, '429'))
  key_rejected: any(eq(status, '401'), all(eq(status, '403'), has('/message')))
  key: {request: {url: "https://api.alpaca.markets/v2/account"}, account_id: "field('/id')"}
  quotas: [{for: data.alpaca., limit: 200, window: 1m}, {except: data.alpaca., limit: 200, window: 1m}]
  test_orders: # no order is post-only
    - markets: [crypto]
      <<: &test_order {method: POST, url: "https://api.alpaca.markets/v2/orders", cancel: {method: DELETE, url: "https://api.alpaca.markets/v2/orders/{id}"}}
      body: '{"symbol":"{symbol}","side":"buy","type":"limit","time_in_force":"gtc","qty":"{qty}","limit_price":"{price}","client_order_id":"{client_id}"}'
    - markets: [shares]
      <<: *test_order
      body: '{"symbol":"{symbol}","side":"buy","type":"limit","time_in_force":"day","qty":"{qty}","limit_price":"{price}","client_order_id":"{client_id}"}'
  closing:
    orders:
      - markets: [crypto]
        <<: &place {method: POST, url: "https://api.alpaca.markets/v2/orders"}
        body: '{"symbol":"{symbol}","side":"sell","type":"market","time_in_force":"gtc","qty":"{qty}","client_order_id":"{client_id}"}'
      - markets: [crypto]
        <<: *place
        body: '{"symbol":"{symbol}","side":"sell","type":"limit","limit_price":"{price}","time_in_force":"ioc","qty":"{qty}","client_order_id":"{client_id}"}'
      - markets: [shares]
        <<: *place
        body: '{"symbol":"{symbol}","side":"sell","type":"market","time_in_force":"day","qty":"{qty}","position_intent":"sell_to_close","client_order_id":"{client_id}"}'
    stops:
      - if: is('/type', 'stop')
        <<: *place
        body: '{"symbol":"{symbol}","side":"sell","type":"stop","stop_price":"{trigger}","time_in_force":"{field:/time_in_force}","qty":"{qty}","client_order_id":"{client_id}"}'
      - if: is('/type', 'stop_limit')
        <<: *place
        body: >-
          {"symbol":"{symbol}","side":"sell","type":"stop_limit","stop_price":"{trigger}","limit_price":"{price}",
          "time_in_force":"{field:/time_in_force}","qty":"{qty}","client_order_id":"{client_id}"}
      - if: on('/trail_price')
        <<: *place
        body: >-
          {"symbol":"{symbol}","side":"sell","type":"trailing_stop","trail_price":"{field:/trail_price}",
          "time_in_force":"{field:/time_in_force}","qty":"{qty}","client_order_id":"{client_id}"}
      - if: on('/trail_percent')
        <<: *place
        body: >-
          {"symbol":"{symbol}","side":"sell","type":"trailing_stop","trail_percent":"{field:/trail_percent}",
          "time_in_force":"{field:/time_in_force}","qty":"{qty}","client_order_id":"{client_id}"}
      - if: is('/type', 'limit')
        <<: *place
        body: >-
          {"symbol":"{symbol}","side":"sell","type":"limit","limit_price":"{price}",
          "time_in_force":"{field:/time_in_force}","qty":"{qty}","client_order_id":"{client_id}"}
    lots:
      - markets: [crypto]
        request: {url: "https://api.alpaca.markets/v2/assets?asset_class=crypto"}
        needs_key: true
        skip: not(eq(field('/symbol'), symbol))
        status: &asset_status if(any(is('/tradable', 'false'), is('/status', 'inactive')), 'halted', '')
        max_value: &most_dollars if(contains('/symbol', '/USD'), '200000', '') # the list of assets does not state it
        max_limit_value: *most_dollars
        step: field('/min_trade_increment')
        min_qty: field('/min_order_size')
        min_buy_value: if(ends_with(field('/symbol'), '/USD'), '10', '') # the list of assets does not state it
        tick: field('/price_increment')
      - {markets: [shares], request: {url: "https://api.alpaca.markets/v2/assets/{symbol}"}, needs_key: true, status: *asset_status}
  orders:
    - name: orders
      open: {url: "https://api.alpaca.markets/v2/orders?status=open&limit=500", limit: 500, next_page: {cursor: "last('/id')", param: before_order_id}}
      order:
        id: field('/id')
        client_id: field('/client_order_id')
        symbol: if(all(has('/symbol'), is('/symbol', '')), 'MULTILEG', field('/symbol')) # options with several legs
        side: if(all(has('/symbol'), is('/symbol', '')), 'both', field('/side'))
        market: if(is('/asset_class', 'crypto'), 'crypto', 'shares')
        kind: if(is('/asset_class', 'crypto', 'us_equity'), 'spot', 'options')
        qty_in_coins: is('/asset_class', 'crypto', 'us_equity')
        qty: number('/qty')
        quote_qty: number('/notional')
        price: abs(number('/limit_price')) # negative for a spread that earns a credit
        trigger: field('/stop_price')
        trigger_when: if(is('/side', 'sell'), 'falls', 'rises')
        filled: number('/filled_qty')
        cost: times(number('/filled_qty'), number('/filled_avg_price'))
        # Alpaca takes the fee for coins from what the account receives, and reports it only at the end of the day. These are its rates for
        # the lowest volume, from ccxt. An order that was filled at its own limit, and not in the second in which it was placed, pays as a maker.
        fee: >-
          times(number('/filled_qty'), if(not(all(is('/asset_class', 'crypto'), is('/side', 'buy'))), '0',
          if(all(is('/type', 'limit'), is('/time_in_force', 'gtc'), eq(minus(number('/limit_price'), number('/filled_avg_price')), '0'),
          not(eq(part(field('/created_at'), '.', '0'), part(field('/updated_at'), '.', '0')))), '0.0015', '0.0025')))
        quote_fee: if(all(is('/asset_class', 'crypto'), is('/side', 'sell')), times(times(number('/filled_qty'), number('/filled_avg_price')), '0.0025'), '0')
        ended: is('/status', 'filled', 'canceled', 'expired', 'rejected', 'replaced')
        successor: field('/replaced_by')
        successor_list: "'orders'"
        created: field('/created_at')
      cancel: {method: DELETE, url: "https://api.alpaca.markets/v2/orders/{id}"}
      cancel_every: {method: DELETE, url: "https://api.alpaca.markets/v2/orders"}
      lookup: {url: "https://api.alpaca.markets/v2/orders/{id}", row: "", not_found: "eq(status, '404')"}
      recent: {url: "https://api.alpaca.markets/v2/orders?status=closed&symbols={symbol}&after={since_iso}&limit=500", limit: 500}
      history: # an order with several legs of options has no symbol
        {url: "https://api.alpaca.markets/v2/orders?status=closed&after={since_iso}&limit=500", limit: 500, order: {skip: "is('/symbol', '')"}}
      answer: {row: ""}
  balances: # the position in a coin is named like its pair with the dollar
    - request: {url: "https://api.alpaca.markets/v2/positions"}
      asset: if(is('/asset_class', 'crypto'), capture(field('/symbol'), '^([^/]+?)/?USD$'), field('/symbol'))
      amount: if(is('/side', 'short'), neg(abs(field('/qty'))), field('/qty'))
      available: field('/qty_available')
  splits:
    request:
      url: "https://api.alpaca.markets/v2/account/activities?category=non_trade_activity&after={since_iso}&direction=asc&page_size=100"
      limit: 100
      next_page: {cursor: "last('/id')", param: page_token}
    id: field('/id')
    asset: field('/symbol')
    amount: field('/qty')
    skip: any(not(is('/activity_type', 'SPLIT', 'SSP')), is('/status', 'canceled'))
  equity:
    - markets: [crypto, shares]
      includes_spot: true
      request: {url: "https://api.alpaca.markets/v2/account", row: ""}
      value: field('/equity')
      # A transfer of shares or coins has a quantity and a price instead of an amount.
      flows:
        - request:
            url: "https://api.alpaca.markets/v2/account/activities?category=non_trade_activity&after={since_iso}&direction=asc&page_size=100"
            limit: 100
            next_page: {cursor: "last('/id')", param: page_token}
          id: field('/id')
          asset: "'USD'"
          amount: if(any(positive(abs(number('/net_amount'))), not(has('/price'))), number('/net_amount'), times(number('/qty'), number('/price')))
          skip: >-
            any(is('/status', 'canceled'), contains('/activity_type', 'FILL', 'FEE', 'DIV', 'INT'),
            not(any(is('/activity_type', 'CSD', 'CSW', 'JNLC', 'JNLS', 'ACATC', 'ACATS', 'OCT'), positive(number('/net_amount')))))
refusals: [{status: 403, body: '{"code":40110000,"message":"{message}"}'}]
test_fields: {alpaca: {api_key: apiKey, secret: secret}}
sockets: # alpaca/trading/stream.py and alpaca/data/live in github.com/alpacahq/alpaca-py, and Alpaca's Go client. None takes orders.
  - name: trading
    hosts: &trading_hosts {api.alpaca.markets: api.alpaca.markets, paper-api.alpaca.markets: paper-api.alpaca.markets}
    paths: [/stream]
    message_name: json('/action')
    schemes:
      - &login
        name: login
        match: {rpc_methods: [auth]}
        strip: ["json:/key", "json:/secret"]
        place: [{at: "json:/key", value: cred('api_key')}, {at: "json:/secret", value: cred('secret')}]
      - name: older-login
        match: {rpc_methods: [authenticate]}
        strip: ["json:/data/key_id", "json:/data/secret_key"]
        place: [{at: "json:/data/key_id", value: cred('api_key')}, {at: "json:/data/secret_key", value: cred('secret')}]
    messages:
      - {rpc_methods: [auth, authenticate, listen], class: read, params: "action data{streams}"}
    refusals:
      - {rpc_methods: [auth, authenticate], body: '{"stream":"authorization","data":{"action":"authenticate","status":"unauthorized","message":"{message}"}}'}
      - {body: '{"action":"error","data":{"error_message":"{message}"}}'}
    incoming:
      fill: is('/data/event', 'fill', 'partial_fill', 'canceled', 'expired', 'rejected', 'replaced')
  - name: trade-events
    hosts: *trading_hosts
    paths: [/v2/events/trades, /v2beta1/events/trades]
    framing: events
    query: since until since_id until_id
    headers: [APCA-API-KEY-ID, APCA-API-SECRET-KEY]
    schemes:
      - &headers
        name: headers
        match: {content: [none]}
        strip: ["header:APCA-API-KEY-ID", "header:APCA-API-SECRET-KEY"]
        place: [{at: "header:APCA-API-KEY-ID", value: cred('api_key')}, {at: "header:APCA-API-SECRET-KEY", value: cred('secret')}]
    refusals: [{body: '{"message":"{message}"}'}]
    incoming:
      fill: is('/event', 'fill', 'partial_fill', 'canceled', 'expired', 'rejected', 'replaced')
  - name: market-data
    hosts: {stream.data.alpaca.markets: data.alpaca.markets}
    paths: [/v2/*, /v1beta1/*, /v1beta2/crypto, /v1beta3/crypto/*]
    framing: msgpack
    headers: [Content-Type, APCA-API-KEY-ID, APCA-API-SECRET-KEY]
    message_name: json('/action')
    schemes: [*login, {<<: *headers, match: {content: [none], headers: [APCA-API-KEY-ID]}}]
    messages:
      - {rpc_methods: [auth], class: read, params: action}
      - rpc_methods: [subscribe, unsubscribe]
        class: read
        params: >-
          action trades[] quotes[] bars[] updatedBars[] dailyBars[] statuses[] imbalances[] lulds[] orderbooks[] news[] pricing[] corrections[]
          cancelErrors[]
    refusals:
      - {rpc_methods: [auth], body: '[{"T":"error","code":402,"msg":"{message}"}]'}
      - {body: '[{"T":"error","code":400,"msg":"{message}"}]'}
    incoming:
      greeting: is('/0/msg', 'connected')

notes:
  review_fills: all but options with several legs
  review_outflows: both, in dollars
  websockets: market data needs the key, so it passes through a node
