# Charles Schwab's Trader API for individuals: OAuth 2.0. Sources: github.com/alexgolec/schwab-py, and docs/pages-raw in
# github.com/tylerebowers/Schwabdev. Schwab shows its own documents only to registered developers.
name: schwab
title: Charles Schwab
order_id_header: Location # the answer to a new order has no body
hosts: [api.schwabapi.com]
secret_fields: {api_key: utf8, secret: utf8, account_id: utf8} # the account's hashValue
account_id: {after: /trader/v1/accounts, except: [accountNumbers]}
login:
  grant: authorization_code
  authorize_url: https://api.schwabapi.com/v1/oauth/authorize
  token_url: https://api.schwabapi.com/v1/oauth/token
  redirect_url: https://127.0.0.1:8182
  client_auth: basic
  token_lifetime: 30m
  lifetime: 168h
  token_file: '{"creation_timestamp":4102444800,"token":{"access_token":"{access_token}","refresh_token":"{refresh_token}","token_type":"Bearer","expires_in":1800,"expires_at":1}}'
rate_limits:
  - {per: credential, limit: 120, window: 1m}
clock: {unit: ms, window: 60s}
schemes:
  - name: bearer
    signature_covers: []
    contains_secret: true
    strip: ["header:Authorization"]
    place: [{at: "header:Authorization", value: "cat('Bearer ', cred('access_token'))"}]
redact: [schwabClientCustomerId, schwabClientCorrelId] # with the access token, they log in at the streamer
share_currency: USD
# A margin account lends money without a parameter that asks for it. So the profile cannot promise no-borrowing or max-leverage.
controls: [markets]
markets:
  shares:
    kind: spot
    ticker: &quote {url: "https://api.schwabapi.com/marketdata/v1/quotes?symbols={symbol}&fields=quote", price: /*/quote/lastPrice, needs_key: true, on_demand: true, refresh: 3s}
  short: {kind: margin, ticker: *quote}
attributes:
  # One leg of several. The order has one price for all, so no leg has a value.
  leg:
    <<: &leg
      symbol: if(is('asset', 'OPTION'), no_spaces(param('symbol')), param('symbol'))
      side: if(starts_with(upper(param('instruction')), 'BUY'), 'buy', 'sell')
      qty: param('quantity')
      qty_in_coins: all(is('asset', 'EQUITY'), single(param('symbol'), '^[A-Za-z]+(/[A-Za-z])?$'))
      market: >-
        if(all(is('asset', 'EQUITY'), single(param('symbol'), '^[A-Za-z]+(/[A-Za-z])?$')),
        lookup(param('instruction'), '', 'BUY', 'shares', 'SELL', 'shares', 'SELL_SHORT', 'short', 'BUY_TO_COVER', 'short'), '')
      kind: if(is('asset', 'OPTION'), 'options', '')
      borrows: is('instruction', 'SELL_SHORT')
    derived: {symbol: param('instrument/symbol'), asset: param('instrument/assetType')}
    no_value: yes
  # An order without children, at the third level. A price that is linked to the market is no limit.
  last:
    <<: &single
      <<: *leg
      derived:
        symbol: param('orderLegCollection/0/instrument/symbol')
        asset: param('orderLegCollection/0/instrument/assetType')
        instruction: param('orderLegCollection/0/instruction')
        quantity: param('orderLegCollection/0/quantity')
        priced: if(all(is('orderType', 'LIMIT', 'LIMIT_ON_CLOSE', 'STOP_LIMIT'), not(any(on('priceLinkBasis'), on('priceLinkType'), on('stopPriceLinkBasis'), on('stopPriceLinkType')))), 'yes', '')
        bounded: >-
          if(all(is('orderType', 'MARKET', 'MARKET_ON_CLOSE', 'LIMIT', 'LIMIT_ON_CLOSE', 'STOP', 'STOP_LIMIT'),
          not(any(on('priceLinkBasis'), on('priceLinkType'), on('stopPriceLinkBasis'), on('stopPriceLinkType'), on('stopPriceOffset'), on('activationPrice')))), 'yes', '')
      price: if(on('priced'), param('price'), '')
      at_market: not(on('priced'))
      trigger: if(is('orderType', 'STOP', 'STOP_LIMIT'), param('stopPrice'), '')
      trigger_when: if(contains('instruction', 'BUY'), 'rises', 'falls')
      # A child's market order is filled later, at any price.
      no_value: any(not(on('bounded')), is('orderType', 'MARKET'))
      # Schwab rejects an order that would close more than the position (thinkorswim manual, "Order Rejection Reasons").
      reduce_only: >-
        all(not(is('orderType', 'EXERCISE')), any(all(is('asset', 'EQUITY'), is('instruction', 'BUY_TO_COVER')),
        all(is('asset', 'OPTION'), is('instruction', 'BUY_TO_CLOSE', 'SELL_TO_CLOSE'))))
      # The answer has one ID, so Warder cannot follow the bot's own shares through a tree of orders.
      listed_in: if(is('instruction', 'SELL_SHORT', 'BUY_TO_COVER'), 'orders', '')
      refuse:
        - {if: "not(is('orderStrategyType', 'SINGLE', 'TRIGGER', 'OCO'))", because: "orderStrategyType must be SINGLE, TRIGGER or OCO"}
        - if: if(is('orderStrategyType', 'OCO'), on('orderType'), eq(count('orderLegCollection'), '0'))
          because: an order needs a leg, and an OCO has only childOrderStrategies
        - if: all(is('orderStrategyType', 'OCO'), not(eq(count('orderLegCollection'), '0')))
          because: an OCO has only childOrderStrategies
        - if: all(eq(count('orderLegCollection'), '1'), not(is('instruction', 'BUY', 'SELL', 'SELL_SHORT', 'BUY_TO_COVER', 'BUY_TO_OPEN', 'BUY_TO_CLOSE', 'SELL_TO_OPEN', 'SELL_TO_CLOSE')))
          because: the leg's instruction is not known
    groups: [&legs {if: "positive(minus(count('orderLegCollection'), '1'))", attributes: "orderLegCollection[leg]"}]
  child:
    <<: *single
    groups:
      - *legs
      - &children
        if: any(is('orderStrategyType', 'OCO'), positive(minus(count('orderLegCollection'), '1')))
        attributes: childOrderStrategies[last]
        one_fills: is('orderStrategyType', 'OCO')
    parts: [{role: additional, if: yes, attributes: "childOrderStrategies[last]"}]
  order:
    <<: *single
    no_value: not(on('bounded'))
    listed_in: if(any(is('instruction', 'SELL_SHORT', 'BUY_TO_COVER'), eq(count('childOrderStrategies'), '0')), 'orders', '')
    groups: [*legs, {<<: *children, attributes: "childOrderStrategies[child]"}]
    parts: [{role: additional, if: yes, attributes: "childOrderStrategies[child]"}]
params:
  order: +last childOrderStrategies[child]
  child: +last childOrderStrategies[last]
  last: >-
    session duration cancelTime orderType complexOrderStrategyType quantity destinationLinkName stopPrice stopPriceLinkBasis stopPriceLinkType
    stopPriceOffset stopType priceLinkBasis priceLinkType price activationPrice specialInstruction taxLotMethod orderStrategyType orderLegCollection[leg]
  leg: instruction quantity instrument{instrument}
  instrument: symbol assetType
endpoints:
  - {methods: [POST], paths: [/trader/v1/accounts/*/orders], class: trade, effect: increases, value: market, attributes: order, params: +order}
  # Schwab cancels the old order, and creates a new one from the body.
  - {methods: [PUT], paths: [/trader/v1/accounts/*/orders/*], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [POST], paths: [/trader/v1/accounts/*/previewOrder], class: trade, effect: setting, params: +order}
  - {methods: [DELETE], paths: [/trader/v1/accounts/*/orders/*], class: cancel}
  - methods: [GET]
    paths: [/trader/v1/accounts, /trader/v1/accounts/*, /trader/v1/accounts/*/orders, /trader/v1/accounts/*/orders/*, /trader/v1/accounts/*/transactions,
      /trader/v1/accounts/*/transactions/*, /trader/v1/orders, /trader/v1/userPreference, /marketdata/v1/**]
    class: read
environments:
  - {name: live, hosts: [api.schwabapi.com]}
account:
  empty: "[]"
  interval: 20s # a reading takes up to ten requests
  lag: 2m
  selectors: fromEnteredTime toEnteredTime maxResults status
  ok: yes # a new order has the status 201
  rejected: any(eq(status, '400'), eq(status, '401'), eq(status, '403'), eq(status, '404'), eq(status, '429'))
  key: {request: {url: "https://api.schwabapi.com/trader/v1/accounts/this_account"}}
  # Schwab has no list of open orders, no pages, and at most 3,000 orders in an answer. So the first list has all orders of four days, and each of
  # the others one status in which an order can wait for the 180 days that it lives.
  closing:
    orders:
      - markets: [shares]
        <<: &place {method: POST, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders"}
        body: >-
          {"orderType":"MARKET","session":"NORMAL","duration":"DAY","orderStrategyType":"SINGLE",
          "orderLegCollection":[{"instruction":"SELL","quantity":{qty},"instrument":{"symbol":"{symbol}","assetType":"EQUITY"}}]}
      - markets: [short]
        <<: *place
        body: >-
          {"orderType":"MARKET","session":"NORMAL","duration":"DAY","orderStrategyType":"SINGLE",
          "orderLegCollection":[{"instruction":"BUY_TO_COVER","quantity":{qty},"instrument":{"symbol":"{symbol}","assetType":"EQUITY"}}]}
    stops: # also of short positions, whose shares a stop blocks
      - if: is('/orderType', 'STOP')
        <<: *place
        body: >-
          {"orderType":"STOP","stopPrice":"{trigger}","session":"NORMAL","duration":"GOOD_TILL_CANCEL","orderStrategyType":"SINGLE",
          "orderLegCollection":[{"instruction":"{field:/orderLegCollection/0/instruction}","quantity":{qty},"instrument":{"symbol":"{symbol}","assetType":"EQUITY"}}]}
      - if: is('/orderType', 'LIMIT')
        <<: *place
        body: >-
          {"orderType":"LIMIT","price":"{price}","session":"NORMAL","duration":"GOOD_TILL_CANCEL","orderStrategyType":"SINGLE",
          "orderLegCollection":[{"instruction":"{field:/orderLegCollection/0/instruction}","quantity":{qty},"instrument":{"symbol":"{symbol}","assetType":"EQUITY"}}]}
      - if: is('/orderType', 'STOP_LIMIT')
        <<: *place
        body: >-
          {"orderType":"STOP_LIMIT","stopPrice":"{trigger}","price":"{price}","session":"NORMAL","duration":"GOOD_TILL_CANCEL","orderStrategyType":"SINGLE",
          "orderLegCollection":[{"instruction":"{field:/orderLegCollection/0/instruction}","quantity":{qty},"instrument":{"symbol":"{symbol}","assetType":"EQUITY"}}]}
  orders:
    - <<: &list
        name: orders
        order:
          id: field('/orderId')
          symbol: no_spaces(field('/orderLegCollection/0/instrument/symbol'))
          side: if(starts_with(field('/orderLegCollection/0/instruction'), 'BUY'), 'buy', 'sell')
          market: >-
            if(is('/orderLegCollection/0/instrument/assetType', 'OPTION'), '',
            if(is('/orderLegCollection/0/instruction', 'SELL_SHORT', 'BUY_TO_COVER'), 'short', 'shares'))
          kind: if(is('/orderLegCollection/0/instrument/assetType', 'OPTION'), 'options', '')
          qty: field('/orderLegCollection/0/quantity')
          price: if(is('/orderType', 'LIMIT', 'LIMIT_ON_CLOSE', 'STOP_LIMIT'), number('/price'), '')
          trigger: if(is('/orderType', 'STOP', 'STOP_LIMIT'), number('/stopPrice'), '')
          trigger_when: if(contains('/orderLegCollection/0/instruction', 'BUY'), 'rises', 'falls')
          no_value: has('/orderLegCollection/1')
          reduce_only: all(not(has('/orderLegCollection/1')), is('/orderLegCollection/0/instruction', 'BUY_TO_COVER', 'BUY_TO_CLOSE', 'SELL_TO_CLOSE'))
          filled: field('/filledQuantity')
          cost: if(has('/orderActivityCollection'), sum('/orderActivityCollection/*/executionLegs', '/quantity', '/price'), '0')
          quote_fee: "'0'" # an order does not show its fees
          ended: is('/status', 'FILLED', 'CANCELED', 'EXPIRED', 'REJECTED', 'REPLACED')
          created: field('/enteredTime')
          skip: not(has('/orderLegCollection/0'))
        cancel: {method: DELETE, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders/{id}"}
      open: &open
        url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={day_time:/-4}&toEnteredTime={day_time:/1}"
        limit: 3000
        children: /childOrderStrategies
        order: {skip: "any(not(has('/orderLegCollection/0')), is('/status', 'FILLED', 'CANCELED', 'EXPIRED', 'REJECTED', 'REPLACED'))"}
      lookup: {url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders/{id}", row: "", not_found: "eq(status, '404')"}
      recent: &recent {url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={since_time}&toEnteredTime={day_time:/1}", limit: 3000}
      history: *recent
    - {<<: *list, open: {<<: *open, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={day_time:/-190}&toEnteredTime={day_time:/-3}&status=WORKING"}}
    - {<<: *list, open: {<<: *open, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={day_time:/-190}&toEnteredTime={day_time:/-3}&status=PENDING_ACTIVATION"}}
    - {<<: *list, open: {<<: *open, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={day_time:/-190}&toEnteredTime={day_time:/-3}&status=ACCEPTED"}}
    - {<<: *list, open: {<<: *open, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={day_time:/-190}&toEnteredTime={day_time:/-3}&status=QUEUED"}}
    - {<<: *list, open: {<<: *open, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={day_time:/-190}&toEnteredTime={day_time:/-3}&status=AWAITING_STOP_CONDITION"}}
    - {<<: *list, open: {<<: *open, url: "https://api.schwabapi.com/trader/v1/accounts/this_account/orders?fromEnteredTime={day_time:/-190}&toEnteredTime={day_time:/-3}&status=AWAITING_CONDITION"}}
  positions:
    - market: short
      request: {url: "https://api.schwabapi.com/trader/v1/accounts/this_account?fields=positions", row: /securitiesAccount, children: /positions} # absent if there are none
      position: {symbol: field('/instrument/symbol'), side: "'sell'", qty: field('/shortQuantity'), skip: "any(not(has('/instrument')), is('/instrument/assetType', 'OPTION'))"}
  equity:
    - markets: [shares, short]
      includes_spot: true
      request: {url: "https://api.schwabapi.com/trader/v1/accounts/this_account", row: /securitiesAccount/currentBalances}
      value: field('/liquidationValue')
      flows:
        - request:
            url: "https://api.schwabapi.com/trader/v1/accounts/this_account/transactions?startDate={since_time}&endDate={day_time:/1}&types=ACH_RECEIPT,ACH_DISBURSEMENT,CASH_RECEIPT,CASH_DISBURSEMENT,ELECTRONIC_FUND,WIRE_IN,WIRE_OUT,JOURNAL"
            limit: 3000
          asset: "'USD'"
          amount: field('/netAmount')
          id: field('/activityId')
          booked: field('/time')
refusals: [{status: 403, body: '{"message":"{message}","errors":["{message}"]}'}]
test_fields: {schwab: {api_key: apiKey, secret: secret, account_id: account, access_token: token}}

notes:
  review_fills: all but the children of OCO and trigger orders
  review_outflows: both, for cash only
