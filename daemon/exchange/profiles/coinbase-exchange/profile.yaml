# Coinbase Exchange. docs.cdp.coinbase.com/exchange/rest-api/authentication
name: coinbase-exchange
title: Coinbase Exchange
order_id: [/id]
hosts: [api.exchange.coinbase.com, api-public.sandbox.exchange.coinbase.com]
secret_fields: {api_key: utf8, secret: b64, passphrase: utf8}
rate_limits: # docs.cdp.coinbase.com/exchange/rest-api/rate-limits; 15 each second, in bursts of up to 30
  - {per: credential, limit: 30, window: 2s}
clock: {unit: s, window: 30s}
schemes:
  - name: rest
    signature_covers: [method, path, query, body]
    strip: ["header:CB-ACCESS-KEY", "header:CB-ACCESS-SIGN", "header:CB-ACCESS-PASSPHRASE"]
    insert: [{at: "header:CB-ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('CB-ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('CB-ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:CB-ACCESS-KEY", value: cred('api_key')}
      - {at: "header:CB-ACCESS-PASSPHRASE", value: cred('passphrase')}
      - {at: "header:CB-ACCESS-SIGN", value: b64(signature)}
markets:
  spot: {kind: spot, symbol: "{base}-{quote}", ticker: {url: "https://{host}/products/{symbol}/ticker", price: /price}}
attributes:
  order:
    symbol: param('product_id')
    side: param('side')
    qty: param('size')
    quote_qty: param('funds')
    qty_in_coins: yes
    price: if(is('type', 'market'), '', param('price'))
    market: "'spot'"
    at_market: is('type', 'market')
    trigger: if(on('stop'), param('stop_price'), '')
    trigger_when: lookup(opt(param('stop')), 'unknown', 'loss', 'falls', 'entry', 'rises')
    parts: [{role: alternative, if: "on('stop_limit_price')", attributes: stop}]
  stop: {qty: param('size'), price: param('stop_limit_price'), trigger: param('stop_price'), trigger_when: "'unknown'"}
  symbol: {symbol: "param('product_id', 'currency')"}
  cancel: {symbol: param('product_id')}
  amount: {symbol: "param('currency', 'from')", qty: param('amount')}
  # With 40=O, the order is a take-profit at 44, or a stop at 99 with the limit 3040.
  fix_order:
    <<: &fix_product {symbol: param('55'), market: "'spot'", qty_in_coins: yes}
    side: lookup(opt(param('54')), 'unknown', '1', 'buy', '2', 'sell')
    qty: param('38')
    quote_qty: param('152')
    in_coins: 152=null 38="{qty}"
    price: if(is('40', '1'), '', param('44'))
    at_market: is('40', '1')
    trigger: if(is('40', '4'), param('99'), '')
    trigger_when: lookup(opt(param('1109')), 'unknown', '', 'reached', 'U', 'rises', 'D', 'falls')
    client_id: param('11')
    parts: [{role: alternative, if: "is('40', 'O')", attributes: fix_stop}]
    refuse:
      - {if: "not(is('40', '1', '2', '4', 'O'))", because: "OrdType (40) must be 1, 2, 4 or O"}
      - {if: "all(is('40', '1', '2'), any(on('99'), on('3040')))", because: StopPx (99) needs OrdType (40) 4 or O}
  fix_stop: {qty: param('38'), price: param('3040'), trigger: param('99'), trigger_when: "'unknown'"}
  # Coinbase checks the symbol of a change. The stored order decides about the side.
  fix_change: {<<: *fix_product, qty: param('38'), price: param('44'), amends: yes}
  fix_quote:
    <<: *fix_product
    side: if(on('132'), 'buy', 'sell')
    qty: if(on('132'), param('134'), param('135'))
    price: if(on('132'), param('132'), param('133'))
    parts: [{role: additional, if: "all(on('132'), any(on('133'), on('135')))", attributes: fix_offer}]
    refuse: [{if: "all(on('134'), not(on('132')))", because: BidSize (134) needs BidPx (132)}]
  fix_offer: {side: "'sell'", qty: param('135'), price: param('133')}
  fix_symbol: {symbol: param('55')}
  position: {kind: "'margin'"}
params:
  fix_order: 11 18 21 38|152 1138 40 44 54 55 59 60 126 99 1109 3040 7928
  fix_cancel: 11 37 38 41 54 55 60
  fix_symbol: "55"
  # Some clients also send trigger prices in parameters that the broker does not know and ignores.
  order: >-
    profile_id type side product_id stp stop stop_price price size|funds time_in_force cancel_after post_only client_oid max_floor
    stop_limit_price triggerPrice stopLossPrice takeProfitPrice
  withdrawal: >-
    profile_id amount currency crypto_address destination_tag no_destination_tag two_factor_code nonce fee add_network_fee_to_total network
    coinbase_account_id payment_method_id counterparty_id
  address: currency address destination_tag label is_verified_self_hosted_wallet vasp_id to{destination}
  destination: address destination_tag
  loan: loan_id idem currency native_amount interest_rate term_start_date term_end_date profile_id from_profile_id principal_amount
endpoints:
  - {methods: [POST], paths: [/orders], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [DELETE], paths: [/orders, /orders/*], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/conversions], class: trade, effect: increases, value: none, params: profile_id from to amount nonce}
  - {methods: [POST], paths: [/wrapped-assets/redeem, /wrapped-assets/stake-wrap], class: trade, effect: increases, value: none, params: from_currency to_currency amount}
  - {methods: [POST], paths: [/position/close], class: trade, effect: increases, value: none, attributes: position, params: repay_only}
  - {methods: [POST], paths: [/withdrawals/crypto, /withdrawals/coinbase-account, /withdrawals/payment-method, /withdrawals/coinbase, /withdrawals/counterparty], class: withdraw, attributes: amount, params: +withdrawal}
  # Withdrawals can go to the addresses in this book without another check.
  - {methods: [POST], paths: [/address-book], class: withdraw, params: "addresses[address]"}
  - {methods: [PUT, DELETE], paths: [/address-book/*], class: withdraw, params: +address}
  - {methods: [POST], paths: [/deposits/coinbase-account, /deposits/payment-method], class: transfer, attributes: amount, params: profile_id amount currency coinbase_account_id payment_method_id}
  - {methods: [POST], paths: [/profiles/margin-transfer], class: transfer, attributes: amount, params: margin_profile_id type currency amount}
  - {methods: [PUT], paths: [/profiles/*/deactivate], class: transfer, params: profile_id to} # moves the money to another profile
  - {methods: [POST], paths: [/funding/repay], class: transfer, attributes: amount, params: amount currency}
  - {methods: [POST], paths: [/loans/open, /loans/repay-interest, /loans/repay-principal], class: transfer, params: +loan}
  # Names the sender of a deposit. The exchange then credits the deposit.
  - {methods: [POST, DELETE], paths: [/travel-rules, /travel-rules/*, /transfers/*/travel-rules], class: transfer, params: address originator_name originator_country id}
  - {methods: [POST], paths: [/profiles, /users/*/settlement-preferences], class: keymgmt}
  - {methods: [PUT], paths: [/profiles/*], class: keymgmt}
  - {methods: [POST], paths: [/reports], class: read}
  - {methods: [POST], paths: [/profiles/transfer], class: transfer, attributes: amount, params: from to currency amount}
  - {methods: [POST], paths: [/coinbase-accounts/*/addresses], class: transfer, params: profile_id network}
  - {methods: [GET], paths: [/accounts, /accounts/**, /coinbase-accounts, /orders, /orders/*, /fills, /fees, /profiles, /transfers, /transfers/*, /payment-methods, /address-book, /address-book/counterparty, /conversions, /conversions/**, /funding, /loans, /loans/**, /margin/**, /oracle, /otc/orders, /position, /profiles/*, /reports/*, /travel-rules, /users/**, /withdrawals/fee-estimate, /wrapped-assets, /wrapped-assets/**, /reports], class: read, attributes: symbol}
  # Some clients also sign requests for market data.
  - {methods: [GET], paths: [/currencies, /currencies/*, /products, /products/**, /time], class: read}
refusals: [{status: 400, body: '{"message":"{message}"}'}]
test_fields: {coinbaseexchange: {api_key: apiKey, secret: secret, passphrase: password}}
sockets: # docs.cdp.coinbase.com/exchange/websocket-feed/authentication. It takes no orders.
  - name: feed
    hosts:
      ws-feed.exchange.coinbase.com: api.exchange.coinbase.com
      ws-direct.exchange.coinbase.com: api.exchange.coinbase.com
      ws-feed-public.sandbox.exchange.coinbase.com: api-public.sandbox.exchange.coinbase.com
    paths: [/]
    message_name: json('/type')
    schemes:
      - name: subscription
        match: {has: ["json:/key"]}
        strip: ["json:/key", "json:/passphrase", "json:/signature"]
        time: json('/timestamp')
        sign: hmac('sha256', cred('secret'), cat(json('/timestamp'), 'GET/users/self/verify'))
        place:
          - {at: "json:/key", value: cred('api_key')}
          - {at: "json:/passphrase", value: cred('passphrase')}
          - {at: "json:/signature", value: b64(signature)}
    messages:
      - {rpc_methods: [subscribe, unsubscribe], class: read, params: "type product_ids[] channels{*} timestamp"}
    refusals: [{body: '{"type":"error","message":"Failed to subscribe","reason":"{message}"}'}]
    incoming:
      fill: all(is('/type', 'match', 'done'), has('/profile_id'))
fix: # docs.cdp.coinbase.com/exchange/fix-api/order-entry-messages/order-entry-messages5
  - name: order-entry
    addresses:
      fix-ord.exchange.coinbase.com:6121: api.exchange.coinbase.com
      fix-ord.sandbox.exchange.coinbase.com:6121: api-public.sandbox.exchange.coinbase.com
    versions: [FIXT.1.1]
    rules: {resumes: true}
    logon: 1137 8001 8013 9406
    schemes: &fix_schemes
      - name: logon
        strip: ["json:/49", "json:/96", "json:/553", "json:/554"]
        # With 8013=Y, a disconnect would cancel the orders and stops of all bots, also for a bot that may only read.
        insert: [{at: "json:/8013", value: "'S'", if: "eq(upper(opt(json('/8013'))), 'Y')", for_credential: true}]
        time: fix_ms(json('/52'))
        sign: hmac('sha256', cred('secret'), join('\1', json('/52'), 'A', json('/34'), cred('api_key'), json('/56'), cred('passphrase')))
        require: ["single(opt(json('/8013')), '^[SYN]?$')"]
        place:
          - {at: "json:/49", value: cred('api_key')}
          - {at: "json:/96", value: b64(signature)}
          - {at: "json:/553", value: cred('api_key')}
          - {at: "json:/554", value: cred('passphrase')}
    groups: {73: 11}
    try_again: {58: "try again: {message}"} # Coinbase has no code for it
    messages:
      - {rpc_methods: [D], <<: &trade {class: trade, effect: increases, value: market}, attributes: fix_order, params: +fix_order}
      - {rpc_methods: [U6], <<: *trade, attributes: "73[fix_order]", params: "8014 73[fix_order]"}
      - {rpc_methods: [G], <<: *trade, attributes: fix_change, params: 11 21 37 41 38 44 54 55 40 60}
      - {rpc_methods: [S], <<: *trade, attributes: fix_quote, params: 131 117 55 132 133 134 135}
      - {rpc_methods: [F], class: cancel, attributes: fix_symbol, params: +fix_cancel}
      - {rpc_methods: [U4], class: cancel, attributes: "73[fix_symbol]", params: "8014 73[fix_cancel]"}
      - {rpc_methods: [q], class: cancel, params: 11 530 60}
      - {rpc_methods: [H], class: read, attributes: fix_symbol, params: 11 37 54 55}
      - {rpc_methods: [AH], class: read, params: "644"}
    answers:
      id_tags: [11, 117, 8014]
      id: if(is('/35', 'U7'), field('/8014'), if(is('/35', 'AI'), field('/117'), if(any(is('/35', '9'), is('/150', '0', '5', '8', 'C', 'F')), field('/11'), '')))
      rejected: any(is('/35', '9', 'U7'), is('/150', '8'), is('/297', '5'))
      repeats: [55, 54]
    batches: [{rpc_methods: [U6]}]
    refusals:
      - {types: [D, U6], each_order: "35=8 11 37={uuid} 17={uuid} 39=8 150=8 55?NONE 54 40 38 152 44 14=0 151=0 103=0 60={now} 58={message}"}
      - {types: [U4], once: "35=U5 8014 58={message}"}
      - {types: [F], once: "35=9 11 37 41?{11} 39=8 102=2 434=1 58={message}"}
      - {types: [G], once: "35=9 11 37 41?{11} 39=8 102=2 434=2 58={message}"}
      - {types: [q], once: "35=r 11 530=6 531=0 58={message}"}
      - {types: [S], once: "35=AI 131 117 55?NONE 132 133 134 135 297=5 58={message}"}
      - &fix_reject {once: "35=j 45={34} 372={35} 379={11} 380=1 58={message}"}
  - name: drop-copy # docs.cdp.coinbase.com/exchange/fix-api/drop-copy
    addresses:
      fix-dc.exchange.coinbase.com:6122: api.exchange.coinbase.com
      fix-dc.sandbox.exchange.coinbase.com:6122: api-public.sandbox.exchange.coinbase.com
    <<: &fix_reading {versions: [FIXT.1.1], logon: 1137 9406, schemes: *fix_schemes, refusals: [*fix_reject], try_again: {58: "try again: {message}"}}
    rules: {resumes: true}
  - name: market-data # docs.cdp.coinbase.com/exchange/fix-api/market-data
    addresses:
      fix-md.exchange.coinbase.com:6121: api.exchange.coinbase.com
      fix-md.exchange.coinbase.com:6122: api.exchange.coinbase.com
      fix-md.sandbox.exchange.coinbase.com:6121: api-public.sandbox.exchange.coinbase.com
      fix-md.sandbox.exchange.coinbase.com:6122: api-public.sandbox.exchange.coinbase.com
    <<: *fix_reading
    rules: {no_resend: true}
    groups: {146: 55}
    messages:
      - {rpc_methods: [V], class: read, params: "262 263 264 146[fix_symbol]"}
      - {rpc_methods: [x], class: read, params: 320 559}

notes:
  fix: FIX 5.0 SP2; one session for each key; cancel-on-disconnect (`8013=Y`) covers only the session's orders
  fix_value: 'yes'
