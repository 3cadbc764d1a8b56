# IG's REST trading API: a session from a user name and a password. Sources: labs.ig.com/rest-trading-api-guide, labs.ig.com/faq, and
# trading_ig/rest.py and tests/data in github.com/ig-python/trading-ig.
name: ig
title: IG
order_id: [/dealReference]
hosts: [api.ig.com, demo-api.ig.com]
secret_fields: {api_key: utf8, username: utf8, password: utf8, account_id: utf8}
account_id: {header: IG-ACCOUNT-ID}
method_header: _method
login: # a session of version 2 is for the user's default account
  - name: v2
    grant: password
    token_url: https://api.ig.com/gateway/deal/session
    headers: {X-IG-API-KEY: "{api_key}", Version: "2"}
    json: {identifier: "{username}", password: "{password}"}
    tokens: {cst: "header:CST", security_token: "header:X-SECURITY-TOKEN"}
    account: /currentAccountId
    token_lifetime: 6h
    public: [/accountType, /accountInfo, /currencyIsoCode, /currencySymbol, /currentAccountId, /accounts, /clientId, /timezoneOffset, /lightstreamerEndpoint, /dealingEnabled]
  - name: v3
    grant: password
    token_url: https://api.ig.com/gateway/deal/session
    headers: {X-IG-API-KEY: "{api_key}", Version: "3"}
    json: {identifier: "{username}", password: "{password}"}
    tokens: {access_token: "json:/oauthToken/access_token", refresh_token: "json:/oauthToken/refresh_token"}
    account: /accountId
    expires_in: /oauthToken/expires_in
    token_lifetime: 60s
    public: [/accountId, /clientId, /timezoneOffset, /lightstreamerEndpoint, /oauthToken/token_type, /oauthToken/scope]
    refresh:
      token_url: https://api.ig.com/gateway/deal/session/refresh-token
      headers: {X-IG-API-KEY: "{api_key}", Version: "1"}
      json: {refresh_token: "{refresh_token}"}
      tokens: {access_token: "json:/access_token", refresh_token: "json:/refresh_token"}
      expires_in: /expires_in
      public: [/token_type, /scope]
rate_limits: # of live accounts; demo accounts have lower ones
  - {per: credential, classes: [trade, cancel], limit: 100, window: 1m, exceeded: {status: 403, contains: exceeded-account-trading-allowance, wait: 10s}}
  - {per: credential, classes: [read], limit: 30, window: 1m, exceeded: {status: 403, contains: exceeded-account-allowance, wait: 10s}}
clock: {unit: ms, window: 60s}
schemes:
  - name: oauth
    match: {headers: [Authorization]}
    signature_covers: []
    contains_secret: true
    strip: ["header:X-IG-API-KEY", "header:Authorization"]
    drop: [{if: yes, at: ["header:CST", "header:X-SECURITY-TOKEN"]}]
    place:
      - {at: "header:X-IG-API-KEY", value: cred('api_key')}
      - {at: "header:Authorization", value: "cat('Bearer ', cred('access_token'))"}
  - name: session
    signature_covers: []
    contains_secret: true
    strip: ["header:X-IG-API-KEY", "header:CST", "header:X-SECURITY-TOKEN"]
    place:
      - {at: "header:X-IG-API-KEY", value: cred('api_key')}
      - {at: "header:CST", value: cred('cst')}
      - {at: "header:X-SECURITY-TOKEN", value: cred('security_token')}
redact: [apiKey]
controls: [markets]
markets: # a spread bet has no contractSize, and so no value
  cfd:
    kind: futures
    ticker: {url: "https://{host}/gateway/deal/markets/{symbol}", price: /snapshot/offer, needs_key: true, on_demand: true, refresh: 5s}
    contracts: {url: "https://{host}/gateway/deal/markets?epics={symbol}", size: /marketDetails/*/instrument/contractSize, needs_key: true}
attributes:
  # Without forceOpen, an order first closes the opposite positions, and opens one with the rest.
  position: &position
    symbol: param('epic')
    side: param('direction')
    qty: param('size')
    market: "'cfd'"
    currency: param('currencyCode')
    price: if(is('orderType', 'LIMIT', 'QUOTE'), param('level'), '')
    at_market: not(is('orderType', 'LIMIT', 'QUOTE'))
    hedged: not(is('forceOpen', 'false'))
    client_id: param('dealReference')
    listed_in: "'orders'"
    refuse: [{if: "not(single(opt(header('Version')), '^[12]?$'))", because: the header Version must be 1 or 2}]
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  working_order:
    <<: *position
    price: if(is('type', 'LIMIT'), param('level'), '')
    at_market: not(is('type', 'LIMIT'))
    trigger: if(is('type', 'LIMIT'), '', param('level'))
    trigger_when: if(is('direction', 'BUY'), 'rises', 'falls')
  take_profit: {price: param('limitLevel')}
  stop_loss: {trigger: param('stopLevel'), at_market: "any(on('stopLevel'), on('stopDistance'))"}
  # IG is the other side of each deal, and fills at its own price. A deal's ID has no price with which to compare the level.
  close:
    symbol: if(on('dealId'), '', param('epic'))
    by_id: on('dealId')
    side: param('direction')
    qty: param('size')
    market: "'cfd'"
    price: if(all(is('orderType', 'LIMIT', 'QUOTE'), not(on('dealId'))), param('level'), '')
    refuse: [{if: "not(single(opt(header('Version')), '^1?$'))", because: the header Version must be 1}]
  stops: {market: "'cfd'", by_id: yes}
  change: {price: param('level'), amends: yes}
params:
  exits: limitLevel|limitDistance stopLevel|stopDistance guaranteedStop
  order: +exits epic expiry direction size level currencyCode forceOpen timeInForce dealReference
endpoints:
  - methods: [POST]
    paths: [/gateway/deal/positions/otc]
    class: trade
    effect: increases
    value: market
    attributes: position
    params: +order orderType quoteId trailingStop trailingStopIncrement
  - methods: [DELETE]
    paths: [/gateway/deal/positions/otc]
    class: trade
    effect: reduces
    attributes: close
    params: dealId epic expiry direction size level orderType quoteId timeInForce
  - methods: [PUT]
    paths: [/gateway/deal/positions/otc/*]
    class: trade
    effect: reduces
    attributes: stops
    params: limitLevel stopLevel guaranteedStop trailingStop trailingStopDistance trailingStopIncrement
  - {methods: [POST], paths: [/gateway/deal/workingorders/otc], class: trade, effect: increases, value: market, attributes: working_order, params: +order type goodTillDate}
  - {methods: [PUT], paths: [/gateway/deal/workingorders/otc/*], class: trade, effect: increases, value: none, attributes: change, params: +exits level type timeInForce goodTillDate}
  - {methods: [DELETE], paths: [/gateway/deal/workingorders/otc/*], class: cancel, params: ""}
  - {methods: [PUT], paths: [/gateway/deal/accounts/preferences], class: trade, effect: setting, scope: account, params: trailingStopsEnabled}
  - {methods: [POST, PUT, DELETE], paths: [/gateway/deal/watchlists, /gateway/deal/watchlists/*, /gateway/deal/watchlists/*/*], class: trade, effect: setting, params: "name epic epics[]"}
  # The user's API keys, with the allowances that trading-ig's rate limiter needs. The bot gets no key, and a stand-in works nowhere.
  - {methods: [GET], paths: [/gateway/deal/operations/application], class: token, stand_ins: [/0/apiKey]}
  - methods: [GET]
    paths: [/gateway/deal/session, /gateway/deal/accounts, /gateway/deal/accounts/preferences, /gateway/deal/positions, /gateway/deal/positions/*,
      /gateway/deal/workingorders, /gateway/deal/confirms/*, /gateway/deal/history/**, /gateway/deal/markets, /gateway/deal/markets/*, /gateway/deal/prices/**,
      /gateway/deal/marketnavigation, /gateway/deal/marketnavigation/*, /gateway/deal/clientsentiment, /gateway/deal/clientsentiment/,
      /gateway/deal/clientsentiment/**, /gateway/deal/watchlists, /gateway/deal/watchlists/*, /gateway/deal/repeat-dealing-window]
    class: read
environments:
  - {name: live, hosts: [api.ig.com]}
  - {name: demo, hosts: [demo-api.ig.com], replace: {api.ig.com: demo-api.ig.com}}
# IG lists deposits as formatted texts in the user's time zone, which Warder does not read. So there is no equity, and no daily loss limit.
account:
  empty: "[]"
  interval: 20s
  rejected: any(eq(status, '400'), eq(status, '401'), eq(status, '403'), eq(status, '404'))
  key: {request: {url: "https://api.ig.com/gateway/deal/accounts"}}
  not_covered: [the stops and limits of open positions]
  closing:
    orders:
      - markets: [cfd]
        method: POST
        url: https://api.ig.com/gateway/deal/positions/otc
        headers: {Version: "1", _method: DELETE}
        body: '{"dealId":"{field:/position/dealId}","direction":"{side_upper}","size":{qty},"orderType":"MARKET"}'
  orders:
    - name: orders
      market: cfd
      open: {url: "https://api.ig.com/gateway/deal/workingorders", headers: {Version: "2"}, rows: /workingOrders}
      order:
        id: field('/workingOrderData/dealId')
        symbol: field('/workingOrderData/epic')
        side: field('/workingOrderData/direction')
        qty: field('/workingOrderData/orderSize')
        price: if(is('/workingOrderData/orderType', 'LIMIT'), field('/workingOrderData/orderLevel'), '')
        trigger: if(is('/workingOrderData/orderType', 'LIMIT'), '', field('/workingOrderData/orderLevel'))
        trigger_when: if(is('/workingOrderData/direction', 'BUY'), 'rises', 'falls')
      cancel: {method: DELETE, url: "https://api.ig.com/gateway/deal/workingorders/otc/{id}", headers: {Version: "2"}}
  positions:
    - market: cfd
      request: {url: "https://api.ig.com/gateway/deal/positions", headers: {Version: "2"}, rows: /positions}
      position: {symbol: field('/market/epic'), side: field('/position/direction'), qty: field('/position/size')}
refusals:
  - {when: rate-limit, status: 403, body: '{"errorCode":"error.public-api.exceeded-account-allowance","message":"{message}"}'}
  - {status: 400, body: '{"errorCode":"invalid.input","message":"{message}"}'}
test_fields: {ig: {api_key: apiKey, username: user, password: password, account_id: account, cst: cst, security_token: token}}
