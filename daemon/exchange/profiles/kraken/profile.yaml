# Kraken spot. docs.kraken.com/api/docs/guides/spot-rest-auth
# Each request of a key must have a higher nonce than the previous one. The caller supplies the nonce: the current time,
# in any unit.
name: kraken
title: Kraken
order_id: [/result/txid/0, /result/orders/0/txid]
hosts: [api.kraken.com]
secret_fields: {api_key: utf8, secret: b64}
rate_limits: # docs.kraken.com/exchange/guides/rest/ratelimits; in the tier Pro, a counter of at most 20 falls by 1 each second
  - {classes: [read], per: credential, limit: 20, window: 20s, refills: true}
spot_needs_coins: true
clock: {unit: any, window: 60s}
schemes:
  - name: spot
    signature_covers: [method, path, body]
    match: {content: [form]}
    strip: ["header:API-Key", "header:API-Sign"]
    nonce: form:nonce
    time: param('nonce')
    sign: hmac('sha512', cred('secret'), bcat(path, sha256(cat(param('nonce'), body))))
    place:
      - {at: "header:API-Key", value: cred('api_key')}
      - {at: "header:API-Sign", value: b64(signature)}
  # Endpoints with list parameters expect JSON.
  - name: spot-json
    signature_covers: [method, path, body]
    match: {content: [json]}
    strip: ["header:API-Key", "header:API-Sign"]
    nonce: json:/nonce
    time: json('/nonce')
    sign: hmac('sha512', cred('secret'), bcat(path, sha256(cat(json('/nonce'), body))))
    place:
      - {at: "header:API-Key", value: cred('api_key')}
      - {at: "header:API-Sign", value: b64(signature)}
margin_borrows: true
controls: [markets, no-borrowing, max-leverage]
entry_forms:
  spot: EditOrder, and an amendment over FIX with a client ID
  margin: a margin order without reduce_only
markets: # the public API allows about one request a second, so one request reads all prices
  spot:
    kind: spot
    bounds_purchases: true
    symbol: "{base}{quote}"
    coins: &coins {BTC: XBT, DOGE: XDG}
    ticker: &ticker {url: "https://{host}/0/public/Ticker", list: /result, keyed: true, other_spellings: true, error: /error/0, price: /c/0, refresh: 2s}
  margin: {kind: margin, symbol: "{base}{quote}", coins: *coins, ticker: *ticker}
attributes: # docs.kraken.com/api-reference/trading/add-order
  order:
    symbol: param('pair')
    side: param('type')
    # With the flag viqc, the volume is in quote currency. Kraken documents that only for purchases.
    qty: if(all(contains('oflags', 'viqc'), not(is('type', 'buy'))), '', param('volume'))
    qty_in_quote: contains('oflags', 'viqc')
    qty_in_coins: yes
    # For a stop-limit order, price2 is the limit and price is the trigger. A limit with +, -, # or % is relative, and Warder refuses it.
    price: if(is('ordertype', '', 'limit', 'iceberg'), param('price'), if(is('ordertype', 'stop-loss-limit', 'take-profit-limit'), param('price2'), ''))
    market: if(is('leverage', '', 'none'), 'spot', 'margin')
    at_market: &at_market is('ordertype', 'market', 'stop-loss', 'take-profit', 'trailing-stop')
    # A trigger that is no number means that the price at which the order starts is not known.
    trigger: >-
      if(not(any(is('starttm', '', '0'), all(is('ordertype', 'limit', 'iceberg'), is('type', 'buy')))), 'scheduled',
      if(is('ordertype', '', 'limit', 'iceberg', 'market'), '',
      if(all(not(contains('ordertype', 'trailing')), single(opt(param('price')), '^[0-9.]+$')), param('price'), 'relative')))
    trigger_when: if(is('type', 'sell'), if(contains('ordertype', 'stop-loss'), 'falls', 'rises'), if(contains('ordertype', 'stop-loss'), 'rises', 'falls'))
    borrows: not(is('leverage', '', 'none'))
    leverage: if(is('leverage', '', 'none'), '', if(single(param('leverage'), '^[0-9]+:1$'), part(param('leverage'), ':', '0'), param('leverage')))
    margin_mode: if(is('leverage', '', 'none'), '', 'cross')
    # A conditional close is an independent order. After a sale it buys, and with leverage it can open a position when the first one is closed.
    no_value: all(any(on('close[ordertype]'), on('close/ordertype'), on('close')), not(all(is('type', 'buy'), is('leverage', '', 'none'))))
    # Kraken does not document whether a leverage below 2 makes a margin order. Position limits refuse an order without a list.
    reduce_only: >-
      all(eq(opt(param('reduce_only')), 'true'), single(opt(param('leverage')), '^([2-9]|[1-9][0-9])(:1)?$'),
      not(any(on('close[ordertype]'), on('close/ordertype'), on('close'), is('ordertype', 'settle-position'))))
    listed_in: >-
      if(all(single(opt(param('leverage')), '^(|none|([2-9]|[1-9][0-9])(:1)?)$'),
      not(any(on('close[ordertype]'), on('close/ordertype'), on('close'), is('ordertype', 'settle-position')))), 'orders', '')
    client_id: param('cl_ord_id')
    price_bound: >-
      ordertype="limit" timeinforce="IOC" price="{price}" |
      ordertype="stop-loss-limit" price2="{price}" |
      ordertype="take-profit-limit" price2="{price}"
    refuse:
      - if: all(contains('oflags', 'viqc'), not(all(is('ordertype', 'market'), is('leverage', '', 'none'), single(param('oflags'), '(?i)(^|,)viqc(,|$)'))))
        because: the flag viqc is only for market orders without leverage
    parts:
      - {role: attached, if: "is('type', 'buy')", attributes: "close{closing_sale}"}
      - {role: attached, if: "not(is('type', 'buy'))", attributes: "close{closing_purchase}"}
  closing_sale: &closing
    price: >-
      if(all(is('ordertype', '', 'limit', 'iceberg'), single(opt(param('price')), '^[0-9.]+$')), param('price'),
      if(all(is('ordertype', 'stop-loss-limit', 'take-profit-limit'), single(opt(param('price2')), '^[0-9.]+$')), param('price2'), ''))
    at_market: *at_market
    trigger: >-
      if(any(contains('ordertype', 'trailing'), not(single(opt(param('price')), '^[0-9.]+$'))), 'relative',
      if(is('ordertype', '', 'limit', 'iceberg'), '', param('price')))
    trigger_when: if(contains('ordertype', 'stop-loss'), 'falls', 'rises')
  closing_purchase:
    <<: *closing
    trigger_when: if(contains('ordertype', 'stop-loss'), 'rises', 'falls')
  # The stored order decides about the pair, the side and the leverage. So a change has no value, and a new quantity can borrow.
  amend: &amend
    symbol: param('pair')
    qty: param('order_qty')
    price: param('limit_price')
    market: "'spot'"
    trigger: if(is('trigger_price', ''), '', if(single(param('trigger_price'), '^[0-9.]+$'), param('trigger_price'), 'relative'))
    trigger_when: "'unknown'"
    amends: yes
    amended_id: if(is('cl_ord_id', ''), param('txid', 'order_id'), '')
    id_instead: cl_ord_id=txid
    borrows: on('order_qty')
  # price is a limit or a trigger, depending on the stored order.
  edit: {symbol: param('pair'), qty: param('volume'), kind: "'spot'", amends: yes, borrows: on('volume')}
  symbol: &symbol {symbol: "param('pair', 'asset')"}
  cancel: {<<: *symbol, cancelled: {if: "on('/result/count')", id: param('txid'), client_id: param('cl_ord_id')}}
  cancel_all: {<<: *symbol, cancelled: {all: yes}}
  cancel_v1: {cancelled: {id: only('txid'), client_id: only('cl_ord_id')}}
  cancel_v2: {cancelled: {row_id: field('/result/order_id')}}
  amount: {symbol: param('asset'), qty: param('amount')}
  # The same facts in the words of the WebSocket API v2 (docs.kraken.com/exchange/api-reference/spot-websocket-v2/add_order).
  # nautilus_trader sends trigger for triggers, and leverage. Kraken documents neither, so an order with leverage may be a spot order.
  order_v2:
    symbol: param('symbol')
    side: param('side')
    qty: param('order_qty')
    quote_qty: param('cash_order_qty')
    qty_in_coins: yes
    price: if(is('order_type', '', 'limit', 'iceberg', 'stop-loss-limit', 'take-profit-limit'), param('limit_price'), '')
    market: if(any(on('margin'), on('leverage')), 'margin', 'spot')
    at_market: &at_market_v2 is('order_type', 'market', 'stop-loss', 'take-profit', 'trailing-stop')
    trigger: >-
      if(not(any(is('effective_time', ''), all(is('order_type', 'limit', 'iceberg'), is('side', 'buy')))), 'scheduled',
      if(is('order_type', '', 'limit', 'iceberg', 'market'), '',
      if(all(not(contains('order_type', 'trailing')), is('triggers/price_type', '', 'static'), is('trigger/price_type', '', 'static'),
      single(opt(param('triggers/price', 'trigger/price')), '^[0-9.]+$')), param('triggers/price', 'trigger/price'), 'relative')))
    trigger_when: if(is('side', 'sell'), if(contains('order_type', 'stop-loss'), 'falls', 'rises'), if(contains('order_type', 'stop-loss'), 'rises', 'falls'))
    borrows: any(on('margin'), on('leverage'))
    leverage: if(on('margin'), 'highest', if(on('leverage'), param('leverage'), '')) # margin uses the pair's highest leverage
    margin_mode: if(any(on('margin'), on('leverage')), 'cross', '')
    no_value: any(on('leverage'), all(on('conditional/order_type'), any(not(is('side', 'buy')), on('margin'))))
    reduce_only: all(eq(opt(param('reduce_only')), 'true'), on('margin'), not(any(on('conditional/order_type'), is('order_type', 'settle-position'))))
    listed_in: if(any(on('leverage'), on('conditional/order_type'), is('order_type', 'settle-position')), '', 'orders')
    client_id: param('cl_ord_id')
    price_bound: >-
      order_type="limit" time_in_force="ioc" limit_price={price} |
      order_type="stop-loss-limit" limit_price={price} |
      order_type="take-profit-limit" limit_price={price}
    refuse:
      - if: not(single(opt(param('margin')), '^(true|false)?$'))
        because: margin must be true or false
      - if: all(not(is('cash_order_qty', '')), any(not(is('order_type', 'market')), not(is('side', 'buy')), on('margin'), on('leverage')))
        because: cash_order_qty is only for market orders that buy without margin
      - if: not(any(is('limit_price_type', '', 'static'), is('order_type', 'trailing-stop-limit')))
        because: only a trailing-stop-limit order can have a relative limit price
      - if: all(not(on('conditional/order_type')), any(on('conditional/limit_price'), on('conditional/trigger_price')))
        because: conditional needs an order_type
    parts:
      - {role: attached, if: "is('side', 'buy')", attributes: "conditional{closing_sale_v2}"}
      - {role: attached, if: "not(is('side', 'buy'))", attributes: "conditional{closing_purchase_v2}"}
  closing_sale_v2: &closing_v2
    price: if(all(is('order_type', 'limit', 'stop-loss-limit', 'take-profit-limit'), is('limit_price_type', '', 'static')), param('limit_price'), '')
    at_market: *at_market_v2
    trigger: >-
      if(is('order_type', 'limit'), if(is('limit_price_type', '', 'static'), '', 'relative'),
      if(all(not(contains('order_type', 'trailing')), is('trigger_price_type', '', 'static'), on('trigger_price')), param('trigger_price'), 'relative'))
    trigger_when: if(contains('order_type', 'stop-loss'), 'falls', 'rises')
  closing_purchase_v2:
    <<: *closing_v2
    trigger_when: if(contains('order_type', 'stop-loss'), 'rises', 'falls')
  amend_v2:
    <<: *amend
    id_instead: cl_ord_id=order_id
    symbol: param('symbol')
    trigger: if(is('trigger_price', ''), '', if(is('trigger_price_type', '', 'static'), param('trigger_price'), 'relative'))
    refuse: [{if: "not(is('limit_price_type', '', 'static'))", because: the limit price must not be relative}]
  edit_v2: {symbol: param('symbol'), qty: param('order_qty'), kind: "'spot'", amends: yes, borrows: on('order_qty')}
  # The same facts in FIX. ExecInst (18) has letters with spaces between them: E only reduces, and v makes 38 an amount of money.
  # 5001=1 uses the pair's highest leverage.
  fix_order:
    symbol: param('55')
    side: lookup(opt(param('54')), 'unknown', '1', 'buy', '2', 'sell')
    qty: param('38')
    qty_in_quote: contains('18', 'v')
    qty_in_coins: yes
    price: if(is('40', '2', '4', 'T'), param('44'), '')
    market: if(on('5001'), 'margin', 'spot')
    at_market: is('40', '1', '3', 'R', 'U')
    trigger: >-
      if(all(on('168'), not(all(is('40', '2'), is('54', '1')))), 'scheduled',
      if(is('40', '1', '2'), '', if(all(is('40', '3', '4', 'R', 'T'), single(opt(param('99')), '^[0-9.]+$')), param('99'), 'relative')))
    trigger_when: if(is('54', '2'), if(is('40', 'R', 'T'), 'rises', 'falls'), if(is('40', 'R', 'T'), 'falls', 'rises'))
    borrows: on('5001')
    leverage: if(on('5001'), 'highest', '')
    margin_mode: if(on('5001'), 'cross', '')
    reduce_only: all(on('5001'), contains('18', 'E'))
    listed_in: "'orders'"
    client_id: param('11')
    price_bound: 40="2" 59="3" 44="{price}"
    refuse:
      - {if: "not(single(opt(param('40')), '^[1234RTUV]$'))", because: "OrdType (40) must be 1, 2, 3, 4, R, T, U or V"}
      - {if: "not(single(opt(param('18')), '^([EPvfq]( [EPvfq])*)?$'))", because: "ExecInst (18) can have E, P, v, f and q, with spaces between them"}
      - {if: "not(is('5001', '', '0', '1'))", because: Leverage (5001) must be 0 or 1}
      - {if: "all(contains('18', 'v'), any(not(is('40', '1')), not(is('54', '1')), on('5001')))", because: ExecInst v is only for market orders that buy without margin}
  fix_change:
    qty: param('38')
    price: if(is('40', '2', '4', 'T'), param('44'), '')
    market: "'spot'"
    trigger: if(is('40', 'U', 'V'), 'relative', param('99'))
    trigger_when: "'unknown'"
    amends: yes
    amended_id: if(all(is('41', ''), any(is('40', '2', '4', 'T'), is('44', ''))), param('37'), '')
    borrows: on('38')
    refuse: [{if: "not(is('18', '', 'P'))", because: a change can only have ExecInst (18) P}]
  fix_symbol: {symbol: param('55')}
params:
  # Some clients also send the parameters in the last line, which the broker does not know and ignores.
  order: >-
    userref cl_ord_id ordertype type volume displayvol pair price price2 trigger leverage reduce_only stptype oflags timeinforce starttm
    expiretm close{close} deadline validate asset_class broker
    triggerPrice stopLossPrice takeProfitPrice trading_agreement
  close: ordertype price price2
  amend: nonce txid cl_ord_id order_qty display_qty limit_price trigger_price pair post_only deadline
  edit: nonce userref txid volume displayvol pair price price2 oflags deadline cancel_response validate asset_class
  order_v2: >-
    order_type side order_qty|cash_order_qty limit_price limit_price_type triggers{triggers_v2}|trigger{triggers_v2} time_in_force margin leverage
    post_only reduce_only effective_time expire_time cl_ord_id order_userref conditional{conditional_v2} display_qty fee_preference no_mpp stp_type
    sender_sub_id
  triggers_v2: reference price price_type
  conditional_v2: order_type limit_price limit_price_type trigger_price trigger_price_type
  add_v2: token symbol deadline validate +order_v2
  batch_v2: token symbol deadline validate orders[order_v2]
  amend_v2: >-
    token order_id cl_ord_id order_qty display_qty limit_price limit_price_type post_only trigger_price trigger_price_type deadline symbol
  edit_v2: >-
    token order_id symbol order_qty display_qty limit_price triggers{triggers_v2} post_only fee_preference no_mpp order_userref deadline validate
  cancel_v2: token order_id[] cl_ord_id[] order_userref[] orders[]
  timer_v2: token timeout
  subscription_v2: >-
    token channel symbol[] snapshot depth interval event_trigger snap_orders snap_trades snapshot_trades order_status ratecounter rebased users
  subscription_v1: token name snapshot ratecounter consolidate_taker rebased
endpoints:
  - {methods: [POST], paths: [/0/private/AddOrder], class: trade, effect: increases, value: market, attributes: order, params: nonce +order}
  - {methods: [POST], paths: [/0/private/AddOrderBatch], class: trade, effect: increases, value: market, attributes: "orders[order]", params: "nonce pair deadline validate asset_class broker orders[order]"}
  - {methods: [POST], paths: [/0/private/AmendOrder], class: trade, effect: increases, value: none, attributes: amend, params: +amend}
  - {methods: [POST], paths: [/0/private/EditOrder], class: trade, effect: increases, value: none, attributes: edit, params: +edit}
  - {methods: [POST], paths: [/0/private/CancelAllOrdersAfter], class: cancel, sets_timer: true, attributes: symbol}
  - {methods: [POST], paths: [/0/private/CancelOrder], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/0/private/CancelAll], class: cancel, attributes: cancel_all}
  - {methods: [POST], paths: [/0/private/CancelOrderBatch, /0/private/WithdrawCancel, /0/private/RemoveExport], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/0/private/Withdraw], class: withdraw, attributes: amount, params: nonce asset aclass key address amount max_fee}
  - {methods: [POST], paths: [/0/private/WalletTransfer, /0/private/AccountTransfer], class: transfer, attributes: amount, params: nonce asset asset_class from to amount}
  - {methods: [POST], paths: [/0/private/Earn/Allocate, /0/private/Earn/Deallocate], class: transfer, params: nonce amount strategy_id}
  - {methods: [POST], paths: [/0/private/GetWebSocketsToken], class: token, stand_ins: [/result/token]}
  - {methods: [POST], paths: [/0/private/CreateSubaccount], class: keymgmt}
  - {methods: [POST], paths: [/0/private/GetApiKeyInfo], class: read}
  - methods: [POST]
    paths:
      - /0/private/Balance
      - /0/private/BalanceEx
      - /0/private/TradeBalance
      - /0/private/OpenOrders
      - /0/private/ClosedOrders
      - /0/private/QueryOrders
      - /0/private/OrderAmends
      - /0/private/TradesHistory
      - /0/private/QueryTrades
      - /0/private/OpenPositions
      - /0/private/Ledgers
      - /0/private/QueryLedgers
      - /0/private/TradeVolume
      - /0/private/Level3
      - /0/private/DepositMethods
      - /0/private/DepositAddresses
      - /0/private/DepositStatus
      - /0/private/WithdrawMethods
      - /0/private/WithdrawAddresses
      - /0/private/WithdrawInfo
      - /0/private/WithdrawStatus
      - /0/private/ListWalletAccounts
      - /0/private/CreditLines
      - /0/private/AddExport
      - /0/private/ExportStatus
      - /0/private/RetrieveExport
      - /0/private/Earn/AllocateStatus
      - /0/private/Earn/DeallocateStatus
      - /0/private/Earn/Strategies
      - /0/private/Earn/Allocations
    class: read
    attributes: symbol
account: # docs.kraken.com/api-reference/account-data
  empty: "{} []"
  interval: 45s # the counter for reads falls by 1 in a second, and in the lowest tier by 1 in 3 seconds
  lag: 2m
  selectors: otp txid userref cl_ord_id trades start end ofs closetime
  ok: all(has('/result'), not(has('/error/0')))
  rejected: >-
    single(field('/error/0'),
    '^(EOrder:|EAPI:|EQuery:|ESession:|EAccount:|EAuth:|ETrade:(User )?Locked|EService:Market in |EGeneral:(Invalid arguments|Permission denied|Temporary lockout|Too many requests))')
  timers: # the timeout must be less than a day
    - name: orders
      markets: [spot, margin]
      longest: 86399s
      arm: {method: POST, url: "https://api.kraken.com/0/private/CancelAllOrdersAfter", body: "nonce={nonce}&timeout={timeout_s}"}
  key_rejected: is('/error/0', 'EAPI:Invalid key', 'EAPI:Invalid signature', 'EGeneral:Permission denied')
  key:
    request: &key {method: POST, url: "https://api.kraken.com/0/private/GetApiKeyInfo", body: "nonce={nonce}", row: /result}
    may_withdraw: contains('/permissions', 'withdraw-funds')
    permissions: list('/permissions')
    addresses: list('/ipAllowlist')
    expires: field('/validUntil')
    account_id: field('/iban')
  obstacles:
    - request: *key
      cases:
        - if: all(has('/permissions'), not(contains('/permissions', 'modify-trades')))
          because: the key may not place orders; give it the right "Create & modify orders"
        - if: all(has('/permissions'), not(contains('/permissions', 'close-trades')))
          because: the key may not cancel orders; give it the right "Cancel & close orders"
        - if: all(has('/permissions'), not(contains('/permissions', 'query-open-trades')))
          because: the key may not read open orders; give it the right "Query open orders & trades"
        - if: all(has('/permissions'), not(contains('/permissions', 'query-closed-trades')))
          because: the key may not read what the bot has bought, so the bot could not sell it; give it the right "Query closed orders & trades"
        - kinds: [margin]
          if: all(has('/permissions'), not(contains('/permissions', 'query-funds')))
          because: the key may not read the equity; give it the right "Query funds"
        - kinds: [margin]
          if: all(has('/permissions'), not(contains('/permissions', 'query-ledger')))
          because: the key may not read deposits and withdrawals, which the daily loss needs; give it the right "Query ledger entries"
  quotas: [{for: /0/private/, limit: 20, window: 20s, weights: {Ledgers: 2, TradesHistory: 2}}] # in the tier Pro
  test_orders:
    - markets: [spot]
      method: POST
      url: https://api.kraken.com/0/private/AddOrder
      body: nonce={nonce}&pair={symbol}&type=buy&ordertype=limit&oflags=post&volume={qty}&price={price}&cl_ord_id={client_id}
      cancel: {method: POST, url: "https://api.kraken.com/0/private/CancelOrder", body: "nonce={nonce}&txid={id}"}
  closing:
    orders:
      - markets: [spot]
        <<: &add_order {method: POST, url: "https://api.kraken.com/0/private/AddOrder"}
        body: nonce={nonce}&pair={symbol}&type=sell&ordertype=market&volume={qty}&cl_ord_id={client_id}
      # The leverage of a closing order need not be that of the position.
      - {markets: [margin], <<: *add_order, body: "nonce={nonce}&pair={symbol}&type={side}&ordertype=market&volume={qty}&leverage=2&reduce_only=true"}
      - markets: [spot]
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type=sell&volume={qty}&cl_ord_id={client_id}&ordertype=limit&timeinforce=IOC&price={price}
      - markets: [margin]
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type={side}&ordertype=limit&price={price}&volume={qty}&leverage=2&reduce_only=true&timeinforce=IOC
    stops:
      - markets: [spot]
        if: is('/descr/ordertype', 'stop-loss', 'take-profit')
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type=sell&volume={qty}&cl_ord_id={client_id}&ordertype={field:/descr/ordertype}&price={trigger}
      - markets: [spot]
        if: is('/descr/ordertype', 'stop-loss-limit', 'take-profit-limit')
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type=sell&volume={qty}&cl_ord_id={client_id}&ordertype={field:/descr/ordertype}&price={trigger}&price2={price}
      - markets: [spot]
        if: is('/descr/ordertype', 'trailing-stop')
        relative_prices: true
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type=sell&volume={qty}&cl_ord_id={client_id}&ordertype=trailing-stop&price={field:/descr/price}
      - markets: [spot]
        if: is('/descr/ordertype', 'trailing-stop-limit')
        relative_prices: true
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type=sell&volume={qty}&cl_ord_id={client_id}&ordertype=trailing-stop-limit&price={field:/descr/price}&price2={field:/descr/price2}
      - markets: [spot]
        if: is('/descr/ordertype', 'limit', 'iceberg')
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type=sell&volume={qty}&cl_ord_id={client_id}&ordertype=limit&price={price}
      - markets: [margin]
        if: is('/descr/ordertype', 'limit')
        <<: *add_order
        body: nonce={nonce}&pair={symbol}&type={side}&ordertype=limit&price={price}&volume={qty}&leverage=2&reduce_only=true
    lots:
      - markets: [spot, margin]
        request: {url: "https://api.kraken.com/0/public/AssetPairs?pair={symbol}", rows: /result}
        also: [{url: "https://api.kraken.com/0/public/SystemStatus", row: /result}]
        status: >-
          lookup(field('/status'), 'halted', '', '', 'online', '', 'reduce_only', 'reduce_only', 'limit_only', 'limit_only',
          'post_only', 'post_only', 'cancel_only', 'cancel_only')
        skip: not(eq(cat(base_of(field('/altname')), quote_of(field('/altname'))), cat(base_of(symbol), quote_of(symbol))))
        decimals: field('/lot_decimals')
        min_qty: field('/ordermin')
        min_value: field('/costmin')
        tick: field('/tick_size')
        tick_decimals: field('/pair_decimals')
  orders:
    - name: orders # a stop order keeps its ID when it fires
      open: {method: POST, url: "https://api.kraken.com/0/private/OpenOrders", body: "nonce={nonce}", rows: /result/open}
      lookup:
        method: POST
        url: "https://api.kraken.com/0/private/QueryOrders"
        body: "nonce={nonce}&txid={id}"
        rows: /result
        not_found: is('/error/0', 'EOrder:Invalid order', 'EOrder:Unknown order')
      recent: &closed
        method: POST
        url: "https://api.kraken.com/0/private/ClosedOrders"
        body: "nonce={nonce}&start={since_s}"
        rows: /result/closed
        limit: 50
        next_page: {offset: ofs}
      history: {<<: *closed, order: {forced: "contains('/misc', 'liquidated')"}}
      order:
        id: key()
        client_id: field('/cl_ord_id')
        symbol: field('/descr/pair')
        market: if(is('/descr/leverage', '', 'none'), 'spot', 'margin')
        side: field('/descr/type')
        qty: if(contains('/oflags', 'viqc'), '', field('/vol'))
        quote_qty: if(contains('/oflags', 'viqc'), field('/vol'), '')
        price: >-
          if(is('/descr/ordertype', 'limit', 'iceberg'), field('/descr/price'),
          if(is('/descr/ordertype', 'stop-loss-limit', 'take-profit-limit'), if(single(field('/descr/price2'), '^[0-9.]+$'), field('/descr/price2'), ''), ''))
        trigger: if(all(contains('/descr/ordertype', 'stop-loss', 'take-profit'), single(field('/descr/price'), '^[0-9.]+$')), field('/descr/price'), '')
        trigger_when: if(is('/descr/type', 'sell'), if(contains('/descr/ordertype', 'stop-loss'), 'falls', 'rises'), if(contains('/descr/ordertype', 'stop-loss'), 'rises', 'falls'))
        reduce_only: all(on('/reduce_only'), not(is('/descr/leverage', '', 'none')))
        created: field('/opentm')
        derived: on('/refid') # names the order that has created this one
        ended: is('/status', 'closed', 'canceled', 'expired')
        # Kraken's documents differ on whether vol_exec counts coins or money if the order has the flag viqc. The cost shows which it is.
        filled: >-
          if(all(contains('/oflags', 'viqc'), positive(minus(times(number('/vol_exec'), number('/price')), times(number('/cost'), '1.01')))),
          divided(field('/cost'), field('/price')), field('/vol_exec'))
        cost: field('/cost')
        # The fee is stated in the quote currency, also if it was paid in coins.
        fee: if(contains('/oflags', 'fcib'), divided(field('/fee'), field('/price')), '')
        quote_fee: if(contains('/oflags', 'fcib'), '', field('/fee'))
      report: # without a client ID, because a report need not say that the order is on margin
        order:
          id: field('/37')
          symbol: field('/55')
          side: lookup(field('/54'), 'unknown', '1', 'buy', '2', 'sell')
          qty: field('/38')
          filled: field('/14')
          cost: times(number('/14'), number('/6'))
          ended: is('/39', '2', '4', 'C')
      cancel: {method: POST, url: "https://api.kraken.com/0/private/CancelOrderBatch", body: '{"nonce":{nonce},"orders":[{orders}]}', order: '"{id}"', batch: 50}
  not_covered: [TWAP strategies]
  positions:
    - market: margin
      request: {method: POST, url: "https://api.kraken.com/0/private/OpenPositions", body: "nonce={nonce}", rows: /result}
      position: {symbol: field('/pair'), side: field('/type'), qty: "minus(field('/vol'), field('/vol_closed'))"}
  balances: # older assets have a prefix, and assets that earn rewards have a suffix such as .F
    - request:
        {method: POST, url: "https://api.kraken.com/0/private/BalanceEx", body: "nonce={nonce}", rows: /result, no_access: "is('/error/0', 'EGeneral:Permission denied')"}
      asset: >-
        if(single(key(), '^X?XBT([.]|$)'), 'BTC', if(single(key(), '^X?XDG([.]|$)'), 'DOGE',
        if(single(key(), '^(X(ETH|ETC|LTC|MLN|REP|XLM|XMR|XRP|ZEC)|Z(USD|EUR|GBP|CAD|JPY|AUD))([.]|$)'), capture(key(), '^.(...)'), part(key(), '.', '0'))))
      amount: field('/balance')
      available: if(single(key(), '[.][^F]'), '0', minus(field('/balance'), number('/hold_trade'))) # an order can sell .F, but not .S, .M or .B
  equity:
    - markets: [margin]
      includes_spot: true
      request: {method: POST, url: "https://api.kraken.com/0/private/TradeBalance", body: "nonce={nonce}&asset=ZUSD", row: /result}
      value: if(has('/eb'), plus(field('/eb'), field('/n')), '') # e would count only collateral
      flows:
        - request:
            method: POST
            url: "https://api.kraken.com/0/private/Ledgers"
            body: "nonce={nonce}&start={since_s}"
            rows: /result/ledger
            limit: 50
            next_page: {offset: ofs}
          # Older assets have a prefix, and assets that earn rewards have a suffix such as .S.
          asset: >-
            if(single(field('/asset'), '^(X?XBT|XXDG|XDG)([.]|$)'), if(contains('/asset', 'XBT'), 'BTC', 'DOGE'),
            if(single(field('/asset'), '^Z(USD|EUR|GBP|CAD|JPY|AUD)([.]|$)'), part(part(field('/asset'), '.', '0'), 'Z', '1'),
            if(is('/asset', 'XETH', 'XETC', 'XLTC', 'XXLM', 'XXMR', 'XXRP', 'XZEC'),
            lookup(field('/asset'), '', 'XETH', 'ETH', 'XETC', 'ETC', 'XLTC', 'LTC', 'XXLM', 'XLM', 'XXMR', 'XMR', 'XXRP', 'XRP', 'XZEC', 'ZEC'),
            part(field('/asset'), '.', '0'))))
          amount: minus(field('/amount'), field('/fee'))
          time: field('/time')
          id: field('/refid')
          not_outflow: any(not(is('/type', 'withdrawal', 'transfer')), contains('/subtype', 'staking'))
          skip: >-
            any(is('/type', 'trade', 'margin', 'rollover', 'settled', 'spend', 'receive', 'conversion', 'sale'),
            not(any(is('/type', 'deposit', 'withdrawal', 'transfer', 'earn', 'staking'), positive(field('/amount')))))
batches: # a batch needs at least two orders
  - paths: [/0/private/AddOrderBatch]
    errors: {/result/orders: '{"error":"EGeneral:Permission denied:{message}"}'}
    try_again: {"EGeneral:Permission denied": "EOrder:Rate limit exceeded"}
    answer: '{"error":[],"result":{"orders":[]}}'
    single: {path: /0/private/AddOrder, result: '{"descr":"{json:/result/descr}","txid":"{json:/result/txid/0}"}'}
refusals:
  - {when: rate-limit, status: 429, body: '{"error":["EAPI:Rate limit exceeded","{message}"]}'}
  - {when: clock, status: 200, body: '{"error":["EAPI:Invalid nonce","{message}"]}'}
  - {status: 200, body: '{"error":["EGeneral:Permission denied","{message}"]}'}
redact: [token]
test_fields: {kraken: {api_key: apiKey, secret: secret}}
public_socket_hosts: [ws.kraken.com, beta-ws.kraken.com]
sockets: # docs.kraken.com/exchange/api-reference/spot-websocket-v2 and spot-websocket-v1. Each private message has the token.
  - name: v2
    hosts: {ws-auth.kraken.com: api.kraken.com, beta-ws-auth.kraken.com: api.kraken.com, ws-l3.kraken.com: api.kraken.com}
    paths: [/v2]
    tokens: ["json:/params/token"]
    message_name: json('/method')
    id: /req_id
    numeric_id: true
    messages:
      - {rpc_methods: [ping, subscribe, unsubscribe], class: read, params: "method req_id params{subscription_v2}"}
      - {rpc_methods: [add_order], class: trade, effect: increases, value: market, attributes: "params{order_v2}", params: "method req_id params{add_v2}"}
      - {rpc_methods: [batch_add], class: trade, effect: increases, value: market, attributes: "params/orders[order_v2]", params: "method req_id params{batch_v2}"}
      - {rpc_methods: [amend_order], class: trade, effect: increases, value: none, attributes: "params{amend_v2}", params: "method req_id params{amend_v2}"}
      - {rpc_methods: [edit_order], class: trade, effect: increases, value: none, attributes: "params{edit_v2}", params: "method req_id params{edit_v2}"}
      - {rpc_methods: [cancel_order, batch_cancel], class: cancel, attributes: cancel_v2, params: "method req_id params{cancel_v2}"}
      - {rpc_methods: [cancel_all], class: cancel, attributes: cancel_all, params: "method req_id params{cancel_v2}"}
      - {rpc_methods: [cancel_all_orders_after], class: cancel, sets_timer: true, params: "method req_id params{timer_v2}"}
    batches:
      - rpc_methods: [batch_add]
        errors: {/result: '{"cl_ord_id":"{param:cl_ord_id}","error":"EAccount:Invalid permissions: {message}"}'}
        try_again: {"EAccount:Invalid permissions": "EOrder:Rate limit exceeded"}
        answer: '{"method":"batch_add","req_id":"{json:/req_id}","result":[],"success":true,"time_in":"{time}","time_out":"{time}"}'
        time_unit: iso_ms
        single: {message: add_order, name_at: /method, result: '"{json:/result}"'}
    refusals:
      - {when: rate-limit, time_unit: iso_ms, body: '{"method":"{json:/method}","req_id":"{json:/req_id}","success":false,"error":"EOrder:Rate limit exceeded: {message}","time_in":"{time}","time_out":"{time}"}'}
      - {time_unit: iso_ms, body: '{"method":"{json:/method}","req_id":"{json:/req_id}","success":false,"error":"EAccount:Invalid permissions: {message}","time_in":"{time}","time_out":"{time}"}'}
    incoming:
      id: field('/req_id')
      status: if(all(contains('/error', 'EService:', 'Internal error'), not(contains('/error', 'Market in '))), '500', '200')
      ok: not(any(has('/error'), is('/success', 'false')))
      rejected: >-
        single(field('/error'),
        '^(EOrder:|EAPI:|EQuery:|ESession:|EAccount:|EAuth:|ETrade:(User )?Locked|EService:Market in |EGeneral:(Invalid arguments|Permission denied|Temporary lockout|Too many requests))')
      order_id: [/result/order_id, /result/0/order_id]
      greeting: is('/channel', 'status')
      fill: all(is('/channel', 'executions'), is('/type', 'update'), not(all(is('/data/0/exec_type', 'pending_new', 'new'), not(has('/data/1')))))
  - name: v1
    hosts: {ws-auth.kraken.com: api.kraken.com, beta-ws-auth.kraken.com: api.kraken.com}
    paths: [/]
    tokens: ["json:/token", "json:/subscription/token"]
    message_name: json('/event')
    id: /reqid
    numeric_id: true
    messages:
      - {rpc_methods: [ping, subscribe, unsubscribe], class: read, params: "event reqid subscription{subscription_v1}"}
      - {rpc_methods: [addOrder], class: trade, effect: increases, value: market, attributes: order, params: event reqid token +order}
      - {rpc_methods: [amendOrder], class: trade, effect: increases, value: none, attributes: amend, params: event reqid token +amend}
      - {rpc_methods: [editOrder], class: trade, effect: increases, value: none, attributes: edit, params: event reqid token orderid newuserref +edit}
      - {rpc_methods: [cancelOrder], class: cancel, attributes: cancel_v1, params: "event reqid token txid[] cl_ord_id[]"}
      - {rpc_methods: [cancelAll], class: cancel, attributes: cancel_all, params: "event reqid token txid[] cl_ord_id[]"}
      - {rpc_methods: [cancelAllOrdersAfter], class: cancel, sets_timer: true, params: event reqid token timeout}
    refusals:
      - when: rate-limit
        rpc_methods: [addOrder, amendOrder, editOrder, cancelOrder]
        body: '{"event":"{name}Status","reqid":"{json:/reqid}","status":"error","errorMessage":"EOrder:Rate limit exceeded: {message}"}'
      - {rpc_methods: [subscribe, unsubscribe], body: '{"event":"subscriptionStatus","reqid":"{json:/reqid}","status":"error","errorMessage":"EAccount:Invalid permissions: {message}"}'}
      - {rpc_methods: [addOrder], body: '{"event":"addOrderStatus","reqid":"{json:/reqid}","status":"error","errorMessage":"EAccount:Invalid permissions: {message}"}'}
      - {rpc_methods: [amendOrder], body: '{"event":"amendOrderStatus","reqid":"{json:/reqid}","status":"error","errorMessage":"EAccount:Invalid permissions: {message}"}'}
      - {rpc_methods: [editOrder], body: '{"event":"editOrderStatus","reqid":"{json:/reqid}","status":"error","errorMessage":"EAccount:Invalid permissions: {message}"}'}
      - {rpc_methods: [cancelOrder], body: '{"event":"cancelOrderStatus","reqid":"{json:/reqid}","status":"error","errorMessage":"EAccount:Invalid permissions: {message}"}'}
      - {when: rate-limit, body: '{"event":"error","reqid":"{json:/reqid}","status":"error","errorMessage":"EOrder:Rate limit exceeded: {message}"}'}
      - {body: '{"event":"error","reqid":"{json:/reqid}","status":"error","errorMessage":"EAccount:Invalid permissions: {message}"}'}
    incoming:
      id: field('/reqid')
      status: if(all(contains('/errorMessage', 'EService:', 'Internal error'), not(contains('/errorMessage', 'Market in '))), '500', '200')
      ok: is('/status', 'ok')
      rejected: >-
        single(field('/errorMessage'),
        '^(EOrder:|EAPI:|EQuery:|ESession:|EAccount:|EAuth:|ETrade:(User )?Locked|EService:Market in |EGeneral:(Invalid arguments|Permission denied|Temporary lockout|Too many requests))')
      order_id: [/txid]
      greeting: is('/event', 'systemStatus')
      fill: is('/1', 'ownTrades')
fix: # docs.kraken.com/api/docs/fix-api, for spot trading
  - name: spot
    addresses: {"fix.kraken.com:4001": api.kraken.com, "colo-london.vip-fix.kraken.com:4001": api.kraken.com}
    versions: [FIX.4.4]
    rules: {keeps_numbers: true}
    logon: 109 5025 5030 5051 8674
    schemes:
      - name: logon
        strip: ["json:/553", "json:/554"]
        require: ["eq(json('/56'), 'KRAKEN-TRD')"]
        insert: [{at: "json:/5025", value: ts, for_credential: true}]
        time: json('/5025')
        sign: >-
          hmac('sha512', cred('secret'), sha256(cat('35=A\134=', json('/34'), '\149=', json('/49'), '\156=', json('/56'), '\1553=', cred('api_key'), '\1', json('/5025'))))
        place: [{at: "json:/553", value: cred('api_key')}, {at: "json:/554", value: b64(signature)}]
    try_again: {58: "EOrder:Rate limit exceeded: {message}", 380: "4"}
    messages: # AllocAccount (79) is missing, because limits read only the key's own account
      - {rpc_methods: [D], class: trade, effect: increases, value: market, attributes: fix_order, params: 11 18 21 38 40 44 54 55 59 60 62 99 126 168 388 1138 5001 7928}
      - {rpc_methods: [G], class: trade, effect: increases, value: market, attributes: fix_change, params: 11 18 21 37 38 40 41 44 54 55 59 60 62 99 1138}
      - {rpc_methods: [F], class: cancel, params: 11 37 38 41 54 55 60} # the ID decides, whatever the symbol is
      - {rpc_methods: [q], class: cancel, params: 11 55 60 530}
      - {rpc_methods: [H], class: read, attributes: fix_symbol, params: 11 37 41 54 55 60}
    answers:
      id: if(any(is('/35', '9'), all(is('/150', '0', '5', '8', 'A', 'E', 'F'), any(has('/37'), is('/150', '8')))), field('/11'), '')
      repeats: [54] # a report can spell the pair in another way

notes:
  review_fills: spot, margin
  review_outflows: both
  websockets: 'v2 and v1; `margin: true` counts as the highest leverage'
  fix: spot
  fix_value: as over REST
  fix_exits: sales of the bot's own coins; `18=E` with `5001=1`
  rate_limits: only for reads
  signature_lifetime: until the exchange has seen a higher nonce
