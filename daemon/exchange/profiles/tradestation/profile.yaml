# TradeStation's API v3: OAuth 2.0. Sources: its OpenAPI file, in docs/ of github.com/mxcoppell/tradestation-api-ts, and
# api.tradestation.com/docs/fundamentals.
name: tradestation
title: TradeStation
order_id: [/Orders/0/OrderID, /OrderID]
hosts: [api.tradestation.com, sim-api.tradestation.com, signin.tradestation.com]
secret_fields: {api_key: utf8, secret: utf8, account_id: utf8}
account_id: {after: /v3/brokerage/accounts, member: AccountID}
login:
  grant: authorization_code
  authorize_url: https://signin.tradestation.com/authorize
  token_url: https://signin.tradestation.com/oauth/token
  redirect_url: http://localhost:3000
  client_auth: form
  scopes: [openid, offline_access, MarketData, ReadAccount, Trade]
  params: {audience: "https://api.tradestation.com"}
  token_lifetime: 20m
  rotating_lifetime: 24h
rate_limits: # api.tradestation.com/docs/fundamentals/rate-limiting
  - {per: credential, paths: [/v3/brokerage/accounts], limit: 250, window: 5m}
  - {per: credential, paths: [/v3/brokerage/accounts/*/orders, /v3/brokerage/accounts/*/orders/*], limit: 250, window: 5m}
  - {per: credential, paths: [/v3/brokerage/accounts/*/balances], limit: 250, window: 5m}
  - {per: credential, paths: [/v3/brokerage/accounts/*/positions], limit: 250, window: 5m}
  - {per: credential, paths: [/v3/marketdata/quotes/*], limit: 30, window: 1m}
  - {per: endpoint}
clock: {unit: ms, window: 60s}
schemes:
  - name: bearer
    match: {hosts: &api [api.tradestation.com, sim-api.tradestation.com]}
    signature_covers: []
    contains_secret: true
    strip: ["header:Authorization"]
    place: [{at: "header:Authorization", value: "cat('Bearer ', cred('access_token'))"}]
share_currency: USD
# A margin account lends money without a parameter that asks for it. So the profile cannot promise no-borrowing or max-leverage.
controls: [markets]
no_exits: [futures] # their orders only say BUY or SELL
markets:
  shares:
    kind: spot
    ticker: &quote {url: "https://{host}/v3/marketdata/quotes/{symbol}", price: /Quotes/*/Last, needs_key: true, on_demand: true, refresh: 5s}
  short: {kind: margin, ticker: *quote}
  futures:
    kind: futures
    ticker: *quote
    contracts: {url: "https://{host}/v3/marketdata/symbols/{symbol}", size: /Symbols/*/PriceFormat/PointValue, type: /Symbols/*/Currency, linear: [USD], needs_key: true}
attributes:
  # Only the symbol shows what is traded: MSFT, the future ESH26, or the option "MSFT 260116C250". A leg has no price of its own.
  leg:
    <<: &leg
      derived:
        asset: >-
          if(single(param('Symbol'), '^[A-Za-z]+([.][A-Za-z]+)?$'), 'share', if(single(param('Symbol'), '(?i)^[A-Z0-9]+[FGHJKMNQUVXZ][0-9]{2}$'), 'future',
          if(single(param('Symbol'), '(?i)^[A-Z0-9.]+ [0-9]{6}[CP][0-9.]+$'), 'option', '')))
      symbol: if(is('asset', 'option'), no_spaces(param('Symbol')), param('Symbol'))
      side: if(starts_with(upper(param('TradeAction')), 'BUY'), 'buy', 'sell')
      qty: param('Quantity')
      qty_in_coins: is('asset', 'share')
      market: >-
        lookup(cat(param('asset'), ' ', upper(param('TradeAction'))), '', 'share BUY', 'shares', 'share SELL', 'shares', 'share SELLSHORT', 'short',
        'share BUYTOCOVER', 'short', 'future BUY', 'futures', 'future SELL', 'futures')
      kind: if(is('asset', 'option'), 'options', '')
      borrows: is('TradeAction', 'SELLSHORT')
      refuse:
        - if: all(not(all(is('Symbol', ''), is('TradeAction', ''))), not(is('TradeAction', 'BUY', 'SELL', 'BUYTOCOVER', 'SELLSHORT', 'BUYTOOPEN', 'BUYTOCLOSE', 'SELLTOOPEN', 'SELLTOCLOSE')))
          because: TradeAction is not known
    no_value: yes
  # An order that another one sends. A price that can move with the market is no limit.
  child: &single
    <<: *leg
    price: >-
      if(all(is('OrderType', 'Limit', 'StopLimit'), eq(count('AdvancedOptions/TrailingStop'), '0'),
      not(any(on('AdvancedOptions/DiscretionaryPrice'), on('AdvancedOptions/PegValue')))), param('LimitPrice'), '')
    at_market: >-
      any(not(is('OrderType', 'Limit', 'StopLimit')), positive(count('AdvancedOptions/TrailingStop')), on('AdvancedOptions/DiscretionaryPrice'), on('AdvancedOptions/PegValue'))
    trigger: if(all(is('OrderType', 'StopMarket', 'StopLimit'), eq(count('AdvancedOptions/TrailingStop'), '0')), param('StopPrice'), '')
    trigger_when: if(contains('TradeAction', 'BUY'), 'rises', 'falls')
    no_value: >-
      any(not(is('OrderType', 'Limit', 'StopMarket', 'StopLimit')), positive(count('AdvancedOptions/TrailingStop')), positive(count('AdvancedOptions/MarketActivationRules')),
      positive(count('AdvancedOptions/TimeActivationRules')), on('AdvancedOptions/DiscretionaryPrice'), on('AdvancedOptions/PegValue'))
    # TradeStation rejects a closing order for more than the position ("You are short 1 contracts with 1 remaining on buy orders!"). Its
    # OpenAPI file does not promise that.
    reduce_only: >-
      all(eq(count('Legs'), '0'), any(all(is('asset', 'share'), is('TradeAction', 'BUYTOCOVER')), all(is('asset', 'option'), is('TradeAction', 'BUYTOCLOSE', 'SELLTOCLOSE'))))
    listed_in: if(all(is('asset', 'share'), is('TradeAction', 'BUY', 'SELL')), '', 'orders')
  sent: {groups: [{if: yes, attributes: "Orders[child]", one_fills: "is('Type', 'OCO', 'BRK')"}]}
  order:
    <<: *single
    no_value: >-
      any(not(is('OrderType', 'Market', 'Limit', 'StopMarket', 'StopLimit')), positive(count('AdvancedOptions/TrailingStop')), positive(count('AdvancedOptions/MarketActivationRules')),
      positive(count('AdvancedOptions/TimeActivationRules')), on('AdvancedOptions/DiscretionaryPrice'), on('AdvancedOptions/PegValue'), positive(count('Legs')))
    listed_in: if(any(positive(count('Legs')), all(positive(count('OSOs')), is('asset', 'share'), is('TradeAction', 'BUY', 'SELL'))), '', 'orders')
    groups:
      - {if: &only_legs "all(positive(count('Legs')), is('Symbol', ''))", attributes: "Legs[leg]"}
      - {if: *only_legs, attributes: "OSOs[sent]"}
    parts:
      - {role: additional, if: yes, attributes: "Legs[leg]"}
      - {role: additional, if: yes, attributes: "OSOs[sent]"}
  group: {groups: [{if: yes, attributes: "Orders[order]", one_fills: "is('Type', 'OCO', 'BRK')"}]}
  replace: {qty: param('Quantity'), price: param('LimitPrice'), amends: yes}
params:
  child: AccountID Symbol Quantity OrderType TradeAction LimitPrice StopPrice Route TimeInForce{duration} OrderConfirmID BuyingPowerWarning AdvancedOptions{options}
  order: +child Legs[leg] OSOs[sent]
  leg: Symbol Quantity TradeAction
  sent: Type Orders[child]
  duration: Duration Expiration
  options: >-
    AddLiquidity AllOrNone BookOnly DiscretionaryPrice NonDisplay PegValue ShowOnlyQuantity TrailingStop{trail} MarketActivationRules[market_rule] TimeActivationRules[time_rule]
  trail: Amount|Percent
  market_rule: RuleType Symbol Predicate TriggerKey Price LogicOperator
  time_rule: TimeUtc
  new_options: ShowOnlyQuantity TrailingStop{trail} MarketActivationRules{new_market_rules} TimeActivationRules{new_time_rules}
  new_market_rules: ClearAll Rules[market_rule]
  new_time_rules: ClearAll Rules[time_rule]
endpoints:
  - {methods: [POST], paths: [/v3/orderexecution/orders], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [POST], paths: [/v3/orderexecution/ordergroups], class: trade, effect: increases, value: market, attributes: group, params: "Type Orders[order]"}
  - methods: [PUT]
    paths: [/v3/orderexecution/orders/*]
    class: trade
    effect: increases
    value: none
    attributes: replace
    params: Quantity LimitPrice StopPrice OrderType AdvancedOptions{new_options}
  - {methods: [POST], paths: [/v3/orderexecution/orderconfirm], class: trade, effect: setting, params: +order}
  - {methods: [POST], paths: [/v3/orderexecution/ordergroupconfirm], class: trade, effect: setting, params: "Type Orders[order]"}
  - {methods: [DELETE], paths: [/v3/orderexecution/orders/*], class: cancel}
  - {methods: [POST], paths: [/v3/marketdata/options/riskreward], class: read}
  - methods: [GET]
    paths: [/v3/brokerage/accounts, /v3/brokerage/accounts/*/balances, /v3/brokerage/accounts/*/bodbalances, /v3/brokerage/accounts/*/positions,
      /v3/brokerage/accounts/*/orders, /v3/brokerage/accounts/*/orders/*, /v3/brokerage/accounts/*/historicalorders, /v3/brokerage/accounts/*/historicalorders/*,
      /v3/orderexecution/routes, /v3/orderexecution/activationtriggers, /v3/marketdata/quotes/*, /v3/marketdata/symbols/*, /v3/marketdata/barcharts/*,
      /v3/marketdata/options/expirations/*, /v3/marketdata/options/strikes/*, /v3/marketdata/options/spreadtypes, /v2/data/symbols/suggest/*, /v2/data/symbols/search/*]
    class: read
environments:
  - {name: live, hosts: [api.tradestation.com, signin.tradestation.com]}
  - {name: sim, hosts: [sim-api.tradestation.com, signin.tradestation.com], replace: {api.tradestation.com: sim-api.tradestation.com}}
# The API lists no deposits, which could hide a loss. So there is no equity, and a daily loss limit covers only a bot's own shares.
account:
  empty: "[]"
  interval: 10s
  lag: 2m
  selectors: since pageSize nextToken
  ok: not(has('/Errors/0'))
  rejected: any(eq(status, '400'), eq(status, '401'), eq(status, '403'), eq(status, '404'), eq(status, '429'))
  key: {request: {url: "https://api.tradestation.com/v3/brokerage/accounts/this_account/balances"}}
  closing:
    orders: # futures have no order that can only reduce
      - markets: [shares]
        <<: &place {method: POST, url: "https://api.tradestation.com/v3/orderexecution/orders"}
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"SELL","OrderType":"Market","TimeInForce":{"Duration":"DAY"}}'
      - markets: [short]
        <<: *place
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"BUYTOCOVER","OrderType":"Market","TimeInForce":{"Duration":"DAY"}}'
    stops: # also of short positions, whose shares a stop blocks
      - markets: [shares]
        if: is('/OrderType', 'Limit')
        <<: *place
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"SELL","OrderType":"Limit","LimitPrice":"{price}","TimeInForce":{"Duration":"GTC"}}'
      - markets: [short]
        if: is('/OrderType', 'Limit')
        <<: *place
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"BUYTOCOVER","OrderType":"Limit","LimitPrice":"{price}","TimeInForce":{"Duration":"GTC"}}'
      - markets: [shares]
        if: is('/OrderType', 'StopMarket')
        <<: *place
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"SELL","OrderType":"StopMarket","StopPrice":"{trigger}","TimeInForce":{"Duration":"GTC"}}'
      - markets: [shares]
        if: is('/OrderType', 'StopLimit')
        <<: *place
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"SELL","OrderType":"StopLimit","StopPrice":"{trigger}","LimitPrice":"{price}","TimeInForce":{"Duration":"GTC"}}'
      - markets: [short]
        if: is('/OrderType', 'StopMarket')
        <<: *place
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"BUYTOCOVER","OrderType":"StopMarket","StopPrice":"{trigger}","TimeInForce":{"Duration":"GTC"}}'
      - markets: [short]
        if: is('/OrderType', 'StopLimit')
        <<: *place
        body: '{"AccountID":"this_account","Symbol":"{symbol}","Quantity":"{qty}","TradeAction":"BUYTOCOVER","OrderType":"StopLimit","StopPrice":"{trigger}","LimitPrice":"{price}","TimeInForce":{"Duration":"GTC"}}'
  orders:
    - name: orders
      open:
        <<: &orders {url: "https://api.tradestation.com/v3/brokerage/accounts/this_account/orders?pageSize=600", rows: /Orders, next_page: {cursor: "field('/NextToken')", param: nextToken}}
        order: {skip: &ended "is('/Status', 'CAN', 'EXP', 'OUT', 'RJR', 'SCN', 'TSC', 'UCH', 'REJ', 'FLL', 'FLP')"}
      order:
        id: field('/OrderID')
        symbol: no_spaces(field('/Legs/0/Symbol'))
        side: if(contains('/Legs/0/BuyOrSell', 'Buy'), 'buy', 'sell')
        market: >-
          if(is('/Legs/0/AssetType', 'FUTURE'), 'futures', if(contains('/Legs/0/AssetType', 'OPTION'), '',
          if(is('/Legs/0/BuyOrSell', 'SellShort', 'BuyToCover'), 'short', 'shares')))
        kind: if(contains('/Legs/0/AssetType', 'OPTION'), 'options', '')
        qty: field('/Legs/0/QuantityOrdered')
        price: if(is('/OrderType', 'Limit', 'StopLimit'), number('/LimitPrice'), '')
        trigger: if(is('/OrderType', 'StopMarket', 'StopLimit'), number('/StopPrice'), '')
        trigger_when: if(contains('/Legs/0/BuyOrSell', 'Buy'), 'rises', 'falls')
        no_value: has('/Legs/1')
        reduce_only: all(not(has('/Legs/1')), any(is('/Legs/0/BuyOrSell', 'BuyToCover'), all(contains('/Legs/0/AssetType', 'OPTION'), is('/Legs/0/OpenOrClose', 'Close'))))
        filled: number('/Legs/0/ExecQuantity')
        cost: times(number('/Legs/0/ExecQuantity'), number('/FilledPrice'))
        quote_fee: plus(number('/CommissionFee'), number('/UnbundledRouteFee'))
        ended: *ended
        created: field('/OpenedDateTime')
      cancel: {method: DELETE, url: "https://api.tradestation.com/v3/orderexecution/orders/{id}"}
      lookup:
        - &lookup {url: "https://api.tradestation.com/v3/brokerage/accounts/this_account/orders/{id}", rows: /Orders, not_found: "any(eq(status, '404'), has('/Errors/0/OrderID'))"}
        - {<<: *lookup, url: "https://api.tradestation.com/v3/brokerage/accounts/this_account/historicalorders/{id}?since={day:/-89}"}
      recent: *orders
      history: *orders
      oco: {second_id: /Orders/1/OrderID}
  positions:
    - request: {url: "https://api.tradestation.com/v3/brokerage/accounts/this_account/positions", rows: /Positions}
      position:
        symbol: field('/Symbol')
        side: if(is('/LongShort', 'Short'), 'sell', 'buy')
        qty: field('/Quantity')
        market: if(is('/AssetType', 'FUTURE'), 'futures', 'short')
        skip: not(any(is('/AssetType', 'FUTURE'), all(is('/AssetType', 'STOCK'), is('/LongShort', 'Short'))))
refusals: [{status: 403, body: '{"Error":"Forbidden","Message":"{message}"}'}]
test_fields: {tradestation: {api_key: apiKey, secret: secret, account_id: account, access_token: token}}

notes:
  review_fills: only today's orders
  rate_limits: only for reads
