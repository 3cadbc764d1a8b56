# Coinbase Advanced: a JWT for each request, ES256 or EdDSA.
# docs.cdp.coinbase.com/get-started/authentication/jwt-authentication
name: coinbase
title: Coinbase Advanced
order_id: [/success_response/order_id]
hosts: [api.coinbase.com]
secret_fields: {api_key: utf8, ec_key: pem p256 , ed25519_seed: seed}
one_of: [[ec_key, ed25519_seed]]
rate_limits: # docs.cloud.coinbase.com, "Rate Limits" of Advanced Trade and "Rate limiting" of Sign in with Coinbase
  - {paths: [/api/v3/brokerage/**], per: credential, limit: 30, window: 1s}
  - {paths: [/v2/**], per: credential, limit: 10000, window: 1h}
clock: {unit: s, window: 120s}
schemes:
  - name: es256
    signature_covers: [method, host, path]
    needs: [ec_key]
    strip: ["header:Authorization"]
    let: &token
      - {name: token, is: "opt(part(opt(stripped('header:Authorization')), ' ', '1'))"}
      - {name: head, is: "if(empty(token), bcat('{}'), b64urldec(part(token, '.', '0')))"}
      - {name: claims, is: "if(empty(token), bcat('{}'), b64urldec(part(token, '.', '1')))"}
      - {name: nonce, is: "if(empty(opt(json_of(head, '/nonce'))), rand, json_of(head, '/nonce'))"}
      - {name: not_before, is: "if(empty(token), ts, json_of(claims, '/nbf'))"}
      - {name: uri, is: "cat(method, ' ', host, path)"}
      # Clients write different claims. A lease can sign any token that names its key and this request.
      - name: own
        is: >-
          all(eq(opt(json_of(head, '/kid')), cred('api_key')), eq(opt(json_of(claims, '/sub')), cred('api_key')),
          any(eq(opt(json_of(claims, '/uri')), uri), eq(opt(json_of(claims, '/uris/0')), uri)))
    time: not_before
    caller_signature: b64urldec(part(token, '.', '2'))
    sign: >-
      jwt(cred('ec_key'),
      if(own, head, bcat('{"alg":"ES256","typ":"JWT","kid":', jsonstr(cred('api_key')), ',"nonce":', jsonstr(nonce), '}')),
      if(own, claims, bcat('{"aud":["retail_rest_api_proxy"],"iss":"coinbase-cloud","nbf":', plus_whole(not_before, '0'), ',"exp":', plus_whole(not_before, '120'),
      ',"sub":', jsonstr(cred('api_key')), ',"iat":', plus_whole(not_before, '0'), ',"uri":', jsonstr(uri), '}')))
    place: [{at: "header:Authorization", value: "cat('Bearer ', signature)"}]
  - name: eddsa
    signature_covers: [method, host, path]
    needs: [ed25519_seed]
    strip: ["header:Authorization"]
    let: *token
    time: not_before
    sign: >-
      jwt(cred('ed25519_seed'),
      if(own, head, bcat('{"alg":"EdDSA","typ":"JWT","kid":', jsonstr(cred('api_key')), ',"nonce":', jsonstr(nonce), '}')),
      if(own, claims, bcat('{"aud":["cdp_service"],"iss":"cdp","nbf":', plus_whole(not_before, '0'), ',"exp":', plus_whole(not_before, '120'),
      ',"sub":', jsonstr(cred('api_key')), ',"iat":', plus_whole(not_before, '0'), ',"uris":[', jsonstr(uri), ']}')))
    place: [{at: "header:Authorization", value: "cat('Bearer ', signature)"}]
controls: [markets, no-borrowing]
spot_needs_coins: true
markets:
  spot:
    kind: spot
    bounds_purchases: true
    symbol: "{base}-{quote}"
    ticker: &ticker {url: "https://{host}/api/v3/brokerage/market/products/{symbol}", price: /price}
  futures: {kind: futures, ticker: *ticker} # Warder reads only their prices
attributes:
  # The object order_configuration has a single member, whose name is the type of the order.
  order:
    derived:
      spot_product: if(empty(opt(part(param('product_id'), '-', '2'))), 'true', 'false') # the names of spot products have two parts
    symbol: param('product_id')
    side: param('side')
    qty: param('order_configuration/*/base_size')
    quote_qty: param('order_configuration/market_market_ioc/quote_size')
    in_coins: order_configuration/market_market_ioc/base_size="{qty}" order_configuration/market_market_ioc/quote_size=null
    # A bracket is a stop that may fill at any price, with a limit order as its alternative.
    price: if(is('order_configuration/*/stop_trigger_price', ''), param('order_configuration/*/limit_price'), '')
    # One INTX perpetual stands for one coin. Other contracts stand for other quantities.
    qty_in_coins: "any(on('spot_product'), eq(opt(part(param('product_id'), '-', '2')), 'INTX'))"
    market: if(on('spot_product'), 'spot', 'futures')
    at_market: >-
      any(not(is('order_configuration/market_market_ioc/base_size', '')), not(is('order_configuration/market_market_ioc/quote_size', '')),
      on('order_configuration/trigger_bracket_gtc/stop_trigger_price'), on('order_configuration/trigger_bracket_gtd/stop_trigger_price'))
    leverage: param('leverage')
    borrows: all(on('spot_product'), not(is('leverage', '', '1', '1.0')))
    margin_mode: param('margin_type')
    trigger: >-
      param('order_configuration/stop_limit_stop_limit_gtc/stop_price', 'order_configuration/stop_limit_stop_limit_gtd/stop_price',
      'order_configuration/trigger_bracket_gtc/stop_trigger_price', 'order_configuration/trigger_bracket_gtd/stop_trigger_price')
    trigger_when: >-
      if(on('order_configuration/*/stop_trigger_price'), if(is('side', 'SELL'), 'falls', 'rises'),
      lookup(opt(param('order_configuration/*/stop_direction')), 'unknown', 'STOP_DIRECTION_STOP_UP', 'rises', 'STOP_DIRECTION_STOP_DOWN', 'falls'))
    # On a spot market, the order that is attached to a sale is a purchase of its own.
    no_value: all(not(is('side', 'BUY')), on('spot_product'), positive(count('attached_order_configuration')))
    client_id: param('client_order_id')
    # A TWAP, and an order with an attached one, place further orders.
    listed_in: >-
      if(all(on('spot_product'), eq(count('order_configuration/twap_limit_gtd'), '0'), eq(count('attached_order_configuration'), '0')), 'orders', '')
    price_bound: >- # the second parameter puts the price into the audit log
      order_configuration={"sor_limit_ioc":{"base_size":"{qty}","limit_price":"{price}"}}
      order_configuration/sor_limit_ioc/limit_price="{price}"
    parts:
      - {role: attached, attributes: "attached_order_configuration{bracket}"}
      - {role: alternative, if: "on('order_configuration/*/stop_trigger_price')", attributes: "order_configuration{limit_of_bracket}"}
  limit_of_bracket: {qty: param('*/base_size'), price: param('*/limit_price')}
  cancel: {cancelled: {rows: /results, row_id: "if(on('/success'), field('/order_id'), '')"}}
  edit:
    qty: param('size')
    price: param('price')
    trigger: param('stop_price')
    trigger_when: "'unknown'"
    amends: yes
    amended_id: if(eq(count('attached_order_configuration'), '0'), param('order_id'), '')
  # Without a size, the whole position is closed.
  close: {symbol: param('product_id'), qty: param('size'), kind: "'futures'"}
  symbol: {symbol: "param('product_id', 'product_ids', 'currency')"}
  funds: {symbol: param('funds/currency'), qty: param('funds/value')}
  amount: {symbol: param('currency'), qty: param('amount')}
  bracket: {price: param('*/limit_price')}
params:
  # Some clients also send reduceOnly, which the broker ignores.
  order: >-
    client_order_id product_id side order_configuration{configuration} attached_order_configuration{attached} leverage margin_type
    retail_portfolio_id preview_id sor_preference reduceOnly
  configuration: >-
    market_market_ioc{sized}|market_market_fok{sized}|sor_limit_ioc{sized}|limit_limit_gtc{sized}|limit_limit_gtd{sized}|limit_limit_fok{sized}|twap_limit_gtd{sized}|stop_limit_stop_limit_gtc{sized}|stop_limit_stop_limit_gtd{sized}|trigger_bracket_gtc{sized}|trigger_bracket_gtd{sized}
  attached: trigger_bracket_gtc{sized}|trigger_bracket_gtd{sized} # only a bracket can be attached
  sized: >-
    base_size|quote_size limit_price post_only rfq_disabled end_time start_time stop_price stop_direction stop_trigger_price number_buckets
    bucket_size bucket_duration
  funds: value currency
  edit: order_id price size stop_price attached_order_configuration{attached}
  # Some clients also send amount, which the broker ignores.
  close: client_order_id product_id size amount
  withdrawal: >-
    type to amount currency description skip_notifications idem destination_tag network to_financial_institution
    financial_institution_website travel_rule_data{travel_rule}
  travel_rule: >-
    beneficiary_wallet_type is_self beneficiary_name beneficiary_address{address} beneficiary_financial_institution transfer_purpose
  address: address1 address2 address3 city state country postal_code
endpoints:
  - {methods: [POST], paths: [/api/v3/brokerage/orders], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v3/brokerage/orders/edit], class: trade, effect: increases, value: none, attributes: edit, params: +edit}
  - {methods: [POST], paths: [/api/v3/brokerage/orders/close_position], class: trade, effect: reduces, attributes: close, params: +close}
  - {methods: [POST], paths: [/api/v3/brokerage/orders/preview, /api/v3/brokerage/orders/edit_preview], class: read, attributes: symbol}
  - {methods: [POST], paths: [/api/v3/brokerage/orders/batch_cancel], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/api/v3/brokerage/convert/quote, /api/v3/brokerage/convert/trade/*], class: trade, effect: increases, value: none, params: from_account to_account amount}
  - {methods: [POST], paths: [/api/v3/brokerage/portfolios/move_funds], class: transfer, attributes: funds, params: "funds{funds} source_portfolio_uuid target_portfolio_uuid"}
  - {methods: [POST], paths: [/api/v3/brokerage/intx/allocate], class: transfer, attributes: amount, params: portfolio_uuid symbol amount currency}
  - {methods: [POST], paths: [/v2/accounts/*/buys, /v2/accounts/*/sells], class: trade, effect: increases, value: none, params: amount|total currency payment_method agree_btc_amount_varies commit quote}
  - {methods: [POST], paths: [/v2/accounts/*/buys/*/commit, /v2/accounts/*/sells/*/commit], class: trade, effect: increases, value: none, params: ""}
  - {methods: [POST], paths: [/api/v3/brokerage/cfm/intraday/margin_setting], class: trade, effect: setting, scope: account, params: setting}
  # Another user has asked for money. complete sends it.
  - {methods: [POST], paths: [/v2/accounts/*/transactions/*/complete, /v2/accounts/*/transactions/*/resend, /v2/accounts/*/withdrawals/*/commit], class: withdraw, params: ""}
  - {methods: [POST], paths: [/v2/accounts/*/deposits/*/commit], class: transfer, params: ""}
  # Moves money from the futures account to the spot account, now or later.
  - {methods: [POST], paths: [/api/v3/brokerage/cfm/sweeps/schedule], class: transfer, params: usd_amount}
  - {methods: [DELETE], paths: [/api/v3/brokerage/cfm/sweeps], class: cancel}
  # Accounts, portfolios and the user's own data
  - {methods: [POST, PUT, DELETE], paths: [/v2/accounts, /v2/accounts/*, /v2/accounts/*/primary, /v2/user, /api/v3/brokerage/portfolios, /api/v3/brokerage/portfolios/*], class: keymgmt}
  - {methods: [POST], paths: [/v2/accounts/*/transactions], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/v2/accounts/*/withdrawals], class: withdraw, attributes: amount, params: amount currency payment_method commit}
  - {methods: [POST], paths: [/v2/accounts/*/deposits], class: transfer, attributes: amount, params: amount currency payment_method commit}
  - {methods: [DELETE], paths: [/v2/accounts/*/transactions/*], class: cancel}
  - {methods: [POST], paths: [/v2/accounts/*/addresses], class: transfer, params: name network}
  - {methods: [GET], paths: [/api/v3/brokerage/**, /v2/accounts, /v2/accounts/**, /v2/payment-methods, /v2/payment-methods/*, /v2/user, /v2/user/auth, /v2/subscriptions/coinbase-one], class: read, attributes: symbol}
account: # docs.cdp.coinbase.com, Advanced Trade
  empty: "[]"
  selectors: product_id product_ids order_ids order_status order_side start_date end_date limit cursor
  repeats_orders: true
  ok: not(any(has('/error'), is('/success', 'false')))
  rejected: >-
    all(eq(path, '/api/v3/brokerage/orders'),
    any(eq(status, '401'), eq(status, '429'), is('/error', 'INVALID_ARGUMENT', 'PERMISSION_DENIED'), all(is('/success', 'false'), has('/error_response'))))
  key:
    request: {url: "https://api.coinbase.com/api/v3/brokerage/key_permissions"}
    may_withdraw: on('/can_transfer')
    permissions: cat(if(on('/can_view'), 'view,', ''), if(on('/can_trade'), 'trade,', ''), if(on('/can_transfer'), 'transfer', ''))
    account_id: field('/portfolio_uuid')
  obstacles:
    - request: {url: "https://api.coinbase.com/api/v3/brokerage/key_permissions"}
      cases: [{if: "is('/can_trade', 'false')", because: 'the key may not trade; give it the right "Trade"'}]
  quotas: [{for: /api/v3/brokerage/, limit: 30, window: 1s}]
  test_orders:
    - markets: [spot]
      <<: &place {method: POST, url: "https://api.coinbase.com/api/v3/brokerage/orders"}
      body: >-
        {"client_order_id":"{client_id}","product_id":"{symbol}","side":"BUY",
        "order_configuration":{"limit_limit_gtc":{"base_size":"{qty}","limit_price":"{price}","post_only":true}}}
      cancel: {method: POST, url: &cancel "https://api.coinbase.com/api/v3/brokerage/orders/batch_cancel", body: '{"order_ids":["{id}"]}'}
  closing:
    orders:
      - markets: [spot]
        <<: *place
        body: '{"client_order_id":"{client_id}","product_id":"{symbol}","side":"SELL","order_configuration":{"market_market_ioc":{"base_size":"{qty}"}}}'
      - markets: [spot]
        <<: *place
        body: >-
          {"client_order_id":"{client_id}","product_id":"{symbol}","side":"SELL",
          "order_configuration":{"sor_limit_ioc":{"base_size":"{qty}","limit_price":"{price}"}}}
    stops:
      - markets: [spot]
        if: on('/order_configuration/*/stop_trigger_price')
        <<: *place
        body: >-
          {"client_order_id":"{client_id}","product_id":"{symbol}","side":"SELL","order_configuration":{"trigger_bracket_gtc":{"base_size":"{qty}",
          "limit_price":"{field:/order_configuration/*/limit_price}","stop_trigger_price":"{trigger}"}}}
      - markets: [spot]
        if: all(on('/order_configuration/*/stop_price'), not(is('/trigger_status', 'STOP_TRIGGERED')))
        <<: *place
        body: >-
          {"client_order_id":"{client_id}","product_id":"{symbol}","side":"SELL","order_configuration":{"stop_limit_stop_limit_gtc":{"base_size":"{qty}",
          "limit_price":"{price}","stop_price":"{trigger}","stop_direction":"{field:/order_configuration/*/stop_direction}"}}}
      - markets: [spot]
        if: is('/order_type', 'LIMIT', 'STOP_LIMIT')
        <<: *place
        body: >-
          {"client_order_id":"{client_id}","product_id":"{symbol}","side":"SELL",
          "order_configuration":{"limit_limit_gtc":{"base_size":"{qty}","limit_price":"{price}"}}}
    lots:
      - markets: [spot]
        request: {url: "https://api.coinbase.com/api/v3/brokerage/market/products/{symbol}"}
        status: >-
          if(any(on('/trading_disabled'), on('/is_disabled')), 'halted', if(on('/cancel_only'), 'cancel_only',
          if(on('/post_only'), 'post_only', if(any(on('/limit_only'), on('/auction_mode')), 'limit_only', ''))))
        step: field('/base_increment')
        min_qty: field('/base_min_size')
        min_value: field('/quote_min_size')
        max_qty: field('/base_max_size')
        max_limit_qty: field('/base_max_size')
        max_value: field('/quote_max_size')
        max_limit_value: field('/quote_max_size')
        tick: field('/price_increment', '/quote_increment')
  orders:
    - name: orders # a stop order keeps its ID when it fires
      open: &list
        url: "https://api.coinbase.com/api/v3/brokerage/orders/historical/batch?order_status=OPEN&limit=100"
        rows: /orders
        next_page: &cursor {cursor: "field('/cursor')", param: cursor, more: "on('/has_next')"}
      lookup: {url: "https://api.coinbase.com/api/v3/brokerage/orders/historical/{id}", row: /order, not_found: "eq(status, '404')"}
      recent: {<<: *list, url: "https://api.coinbase.com/api/v3/brokerage/orders/historical/batch?product_ids={symbol}&start_date={since_iso}&limit=100"}
      history: {<<: *list, url: "https://api.coinbase.com/api/v3/brokerage/orders/historical/batch?start_date={since_iso}&limit=100"}
      order:
        id: field('/order_id')
        client_id: field('/client_order_id')
        symbol: field('/product_id')
        market: if(is('/product_type', 'SPOT', ''), 'spot', 'futures')
        side: field('/side')
        qty: if(on('/size_in_quote'), '', field('/order_configuration/*/base_size'))
        quote_qty: if(any(on('/size_in_quote'), not(on('/order_configuration/*/base_size'))), field('/order_configuration/*/quote_size'), '')
        qty_in_coins: any(is('/product_type', 'SPOT', ''), ends_with(symbol, '-INTX'))
        price: if(on('/order_configuration/*/stop_trigger_price'), '', field('/order_configuration/*/limit_price'))
        trigger: >-
          if(on('/order_configuration/*/stop_trigger_price'), field('/order_configuration/*/stop_trigger_price'),
          if(is('/trigger_status', 'STOP_TRIGGERED'), '', field('/order_configuration/*/stop_price')))
        trigger_when: >-
          if(on('/order_configuration/*/stop_trigger_price'), if(is('/side', 'SELL'), 'falls', 'rises'),
          lookup(field('/order_configuration/*/stop_direction'), 'unknown', 'STOP_DIRECTION_STOP_UP', 'rises', 'STOP_DIRECTION_STOP_DOWN', 'falls'))
        created: field('/created_time')
        filled: field('/filled_size')
        cost: field('/filled_value')
        quote_fee: field('/total_fees')
        ended: is('/status', 'FILLED', 'CANCELLED', 'EXPIRED', 'FAILED')
        derived: on('/originating_order_id')
      oco: {} # a bracket has one ID
      cancel: {method: POST, url: *cancel, body: '{"order_ids":[{orders}]}', order: '"{id}"', batch: 100}
  balances: # a key reads only its own portfolio
    - request: {url: "https://api.coinbase.com/api/v3/brokerage/accounts?limit=250", rows: /accounts, next_page: *cursor}
      asset: field('/currency')
      amount: plus(field('/available_balance/value'), field('/hold/value'))
      available: if(is('/type', 'ACCOUNT_TYPE_VAULT'), '0', field('/available_balance/value'))
refusals:
  - {when: clock, status: 401, body: '{"errors":[{"id":"authentication_error","message":"request timestamp expired: {message}"}]}'}
  - {paths: [/v2/**], status: 403, body: '{"errors":[{"id":"PERMISSION_DENIED","message":"{message}"}]}'}
  - {status: 403, body: '{"error":"PERMISSION_DENIED","error_details":"{message}","message":"{message}"}'}
test_fields:
  "coinbase#es256": {api_key: apiKey, ec_key: secret}
  "coinbase#eddsa": {api_key: apiKey, ed25519_seed: secret}
sockets: # docs.cdp.coinbase.com/advanced-trade/docs/ws-overview. It takes no orders. A private subscription has a JWT without a URI.
  - name: feeds
    hosts: {advanced-trade-ws.coinbase.com: api.coinbase.com, advanced-trade-ws-user.coinbase.com: api.coinbase.com}
    paths: [/]
    message_name: json('/type')
    schemes:
      - &subscription
        name: es256
        needs: [ec_key]
        match: {has: ["json:/jwt"]}
        strip: ["json:/jwt"]
        let:
          - {name: token, is: "opt(stripped('json:/jwt'))"}
          - {name: head, is: "if(empty(token), bcat('{}'), b64urldec(part(token, '.', '0')))"}
          - {name: claims, is: "if(empty(token), bcat('{}'), b64urldec(part(token, '.', '1')))"}
          - {name: not_before, is: "if(empty(token), ts, json_of(claims, '/nbf'))"}
          - name: own
            is: >-
              all(eq(opt(json_of(head, '/kid')), cred('api_key')), eq(opt(json_of(claims, '/sub')), cred('api_key')),
              empty(opt(json_of(claims, '/uri'))), empty(opt(json_of(claims, '/uris/0'))))
          - name: signed_claims
            is: >-
              if(own, claims, bcat('{"iss":"cdp","nbf":', plus_whole(not_before, '0'), ',"exp":', plus_whole(not_before, '120'),
              ',"sub":', jsonstr(cred('api_key')), '}'))
        time: not_before
        caller_signature: b64urldec(part(token, '.', '2'))
        sign: jwt(cred('ec_key'), if(own, head, bcat('{"alg":"ES256","typ":"JWT","kid":', jsonstr(cred('api_key')), ',"nonce":', jsonstr(rand), '}')), signed_claims)
        place: [{at: "json:/jwt", value: signature}]
      - <<: *subscription
        name: eddsa
        needs: [ed25519_seed]
        sign: jwt(cred('ed25519_seed'), if(own, head, bcat('{"alg":"EdDSA","typ":"JWT","kid":', jsonstr(cred('api_key')), ',"nonce":', jsonstr(rand), '}')), signed_claims)
    messages:
      - {rpc_methods: [subscribe, unsubscribe], class: read, params: "type channel product_ids[] timestamp"}
    refusals: [{body: '{"type":"error","message":"{message}"}'}]
    incoming:
      fill: all(is('/channel', 'user'), is('/events/0/type', 'update'))

notes:
  review_fills: spot, futures
  websockets: Advanced Trade, with JWT keys
