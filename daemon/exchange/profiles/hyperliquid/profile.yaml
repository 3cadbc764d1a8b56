# Hyperliquid. hyperliquid.gitbook.io/hyperliquid-docs/for-developers/api; the forms are those of hyperliquid-python-sdk and @nktkas/hyperliquid.
# api_key is the account's address, and private_key is the key of an API wallet. Such a wallet can move money into vaults and sub-accounts,
# so the endpoints list only the actions that trade.
name: hyperliquid
title: Hyperliquid
order_id: [/response/data/statuses/0/resting/oid, /response/data/statuses/0/filled/oid]
hosts: [api.hyperliquid.xyz, api.hyperliquid-testnet.xyz]
environments:
  - {name: production, hosts: [api.hyperliquid.xyz]}
  - {name: testnet, hosts: [api.hyperliquid-testnet.xyz], replace: {api.hyperliquid.xyz: api.hyperliquid-testnet.xyz}}
secret_fields: {api_key: utf8, private_key: secp256k1}
rate_limits: [{per: address}] # a weight of 1200 in a minute; responses do not report it
clock: {unit: ms, window: 30s}
rpc_method: /action/type
schemes:
  - name: action
    match: {paths: [/exchange]}
    signature_covers: [path, body] # no other path executes an action
    separates_body: true
    nonce: json:/nonce
    time: json('/nonce')
    wallet_action: {key: private_key, test_hosts: [api.hyperliquid-testnet.xyz]}
  # Reads need no signature, so only the node's own requests use this scheme. Warder removes what it places from the answer.
  # The expressions under account therefore know the account's address as removed-by-warder.
  - name: info
    match: {paths: [/info]}
    signature_covers: []
    place:
      - {at: "json:/user", value: address(cred('api_key'))}
      - {at: "json:/user", value: address_of(cred('private_key')), if: "eq(json('/type'), 'userRole')"}
controls: [markets, max-leverage] # with portfolio margin, any order can borrow
entry_forms:
  spot: the amendment of a spot sale that names its cloid
symbol_ids: # without the markets of other builders, and outcome markets
  - url: &info https://api.hyperliquid.xyz/info
    body: '{"type":"meta"}'
    rows: /universe
    id: key()
    name: field('/name')
    symbol: cat(upper(field('/name')), '/USDC:USDC')
  - url: *info
    body: '{"type":"spotMeta"}'
    rows: /universe
    id: plus_whole(field('/index'), '10000')
    name: field('/name')
    symbol: upper(cat(find('/tokens', '/index', field('/tokens/0'), '/name'), '/', find('/tokens', '/index', field('/tokens/1'), '/name')))
markets: # the prices are the middle between the best bid and the best offer
  perpetuals: {kind: futures, symbol: "{base}/{quote}:{quote}", ticker: &mids {url: "https://{host}/info", body: '{"type":"allMids"}', by_name: true, keyed: true, price: /price, refresh: 4s}}
  spot: {kind: spot, bounds_purchases: true, symbol: "{base}/{quote}", ticker: *mids}
attributes:
  order:
    <<: &order
      symbol: symbol_of(param('a'))
      side: if(is('b', 'true'), 'buy', if(is('b', 'false'), 'sell', ''))
      qty: param('s')
      price: param('p')
      qty_in_coins: yes
      market: if(single(param('a'), '^1[0-9]{4}$'), 'spot', 'perpetuals')
      at_market: any(on('t/trigger/isMarket'), is('t/limit/tif', 'FrontendMarket'))
      price_is_slippage: any(is('t/trigger/isMarket', 'true'), is('t/limit/tif', 'Ioc', 'FrontendMarket'))
      trigger: param('t/trigger/triggerPx')
      trigger_when: >-
        if(is('t/trigger/tpsl', 'sl'), if(is('b', 'true'), 'rises', 'falls'), if(is('t/trigger/tpsl', 'tp'), if(is('b', 'true'), 'falls', 'rises'), 'unknown'))
      client_id: param('c')
      # In a group, a stop waits for the first order to fill. The list of open orders need not show it until then.
      listed_in: if(all(not(is('grouping', '', 'na')), not(is('t/trigger/triggerPx', ''))), '', 'orders')
    reduce_only: all(eq(opt(param('r')), 'true'), single(param('a'), '^[0-9]{1,4}$'))
    exit_flag: r=true
    refuse:
      - {if: "not(is('builder/f', '', '0'))", because: "the order pays a fee to a builder; send it without builder, or with the fee 0"}
  # A change states the whole new order, and so also whether it only reduces.
  modify:
    <<: *order
    amends: yes
    amended_id: if(any(is('r', 'true'), single(param('a'), '^1[0-9]{4}$')), param('oid'), '')
    gets_new_id: yes
  modify_in_batch:
    symbol: symbol_of(param('order/a'))
    side: if(is('order/b', 'true'), 'buy', if(is('order/b', 'false'), 'sell', ''))
    qty: param('order/s')
    price: param('order/p')
    qty_in_coins: yes
    market: if(single(param('order/a'), '^1[0-9]{4}$'), 'spot', 'perpetuals')
    at_market: any(on('order/t/trigger/isMarket'), is('order/t/limit/tif', 'FrontendMarket'))
    price_is_slippage: any(is('order/t/trigger/isMarket', 'true'), is('order/t/limit/tif', 'Ioc', 'FrontendMarket'))
    trigger: param('order/t/trigger/triggerPx')
    trigger_when: >-
      if(is('order/t/trigger/tpsl', 'sl'), if(is('order/b', 'true'), 'rises', 'falls'),
      if(is('order/t/trigger/tpsl', 'tp'), if(is('order/b', 'true'), 'falls', 'rises'), 'unknown'))
    client_id: param('order/c')
    listed_in: "'orders'"
    amends: yes
    amended_id: if(any(is('order/r', 'true'), single(param('order/a'), '^1[0-9]{4}$')), param('oid'), '')
    gets_new_id: yes
  leverage:
    symbol: symbol_of(param('asset'))
    kind: "'futures'"
    leverage: if(is('leverage', ''), 'highest', param('leverage'))
    margin_mode: if(is('isCross', 'false'), 'isolated', 'cross')
  margin: {symbol: "symbol_of(param('asset'))", kind: "'futures'", removes_margin: "not(single(opt(param('ntli')), '^[0-9]+$'))"}
  cancel: {symbol: "symbol_of(param('a', 'asset'))"}
params:
  signed: nonce signature{signature} expiresAfter vaultAddress
  signature: r s v
  order: a b p s r t{order_type} c
  order_type: limit{limit}|trigger{trigger}
  limit: tif
  trigger: isMarket triggerPx tpsl
  orders: type orders[order] grouping builder{builder} # grouping as an object would pay a fee for priority
  builder: b f
  modified: oid order{order}
  modify: type +modified
  modifies: type modifies[modified]
  leverage: type asset isCross leverage
  margin: type asset isBuy ntli
  cancels: type cancels[cancelled] f
  cancelled: a|asset o cloid
  twap_cancel: type a t
  schedule: type time
  signed_orders: +signed action{orders}
  signed_modify: +signed action{modify}
  signed_modifies: +signed action{modifies}
  signed_leverage: +signed action{leverage}
  signed_margin: +signed action{margin}
  signed_cancels: +signed action{cancels}
  signed_twap_cancel: +signed action{twap_cancel}
  signed_schedule: +signed action{schedule}
  post_info: type payload{*}
  post_orders: type payload{signed_orders}
  post_modify: type payload{signed_modify}
  post_modifies: type payload{signed_modifies}
  post_leverage: type payload{signed_leverage}
  post_margin: type payload{signed_margin}
  post_cancels: type payload{signed_cancels}
  post_twap_cancel: type payload{signed_twap_cancel}
  post_schedule: type payload{signed_schedule}
endpoints:
  - {<<: &action {methods: [POST], paths: [/exchange]}, rpc_methods: [order], class: trade, effect: increases, value: market, attributes: "action/orders[order]", params: +signed_orders}
  - {<<: *action, rpc_methods: [modify], class: trade, effect: increases, value: market, attributes: "action/order{modify}", params: +signed_modify}
  - {<<: *action, rpc_methods: [batchModify], class: trade, effect: increases, value: market, attributes: "action/modifies[modify_in_batch]", params: +signed_modifies}
  - {<<: *action, rpc_methods: [updateLeverage], class: trade, effect: setting, attributes: "action{leverage}", params: +signed_leverage}
  - {<<: *action, rpc_methods: [updateIsolatedMargin], class: trade, effect: setting, attributes: "action{margin}", params: +signed_margin}
  - {<<: *action, rpc_methods: [cancel, cancelByCloid], class: cancel, attributes: "action/cancels[cancel]", params: +signed_cancels}
  - {<<: *action, rpc_methods: [twapCancel], class: cancel, scope: strategy, attributes: "action{cancel}", params: +signed_twap_cancel}
  - {<<: *action, rpc_methods: [scheduleCancel], class: cancel, sets_timer: true, params: +signed_schedule}
  - {methods: [POST], paths: [/info], class: read}
account:
  empty: "[]"
  interval: 35s # a reading weighs about 24; an address may use 1,200 in a minute
  lag: 1m # assumed; a sale can go short, so lost sales use up the allowance for doubt until the lag has passed
  selectors: user # the node replaces it by the account's address
  spacing: 12s
  ok: not(is('/status', 'err'))
  rejected: any(is('/status', 'err'), has('/response/data/statuses/0/error'))
  # The key must be that of an API wallet of this account. The account's own key could withdraw.
  key_rejected: has('/role')
  key:
    request: {method: POST, url: *info, body: '{"type":"userRole"}', ok: "all(is('/role', 'agent'), is('/data/user', 'removed-by-warder'))"}
  obstacles:
    - request: {method: POST, url: *info, body: '{"type":"userAbstraction"}'}
      cases:
        - if: is('', 'dexAbstraction', 'portfolioMargin')
          because: Warder cannot count the daily loss with DEX abstraction or portfolio margin; make the account a standard or unified one
          kinds: [futures]
          with_daily_loss: true
  modes: # with portfolio margin or an unknown mode, the reading fails
    - request: {method: POST, url: *info, body: '{"type":"userAbstraction"}', ok: "is('', 'default', 'disabled', 'unifiedAccount')"}
      mode: if(is('', 'unifiedAccount'), 'unified', 'standard')
  quotas: [{limit: 1200, window: 1m, weights: {/info: 20, '"allMids"': 2, clearinghouseState: 2, spotClearinghouseState: 2}}]
  test_orders:
    - markets: [perpetuals, spot]
      method: POST
      url: https://api.hyperliquid.xyz/exchange
      body: >-
        {"action":{"type":"order","orders":[{"a":{symbol_id},"b":true,"p":"{price}","s":"{qty}","r":false,"t":{"limit":{"tif":"Alo"}},
        "c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
      cancel: {method: POST, url: "https://api.hyperliquid.xyz/exchange", body: '{"action":{"type":"cancel","cancels":[{"a":{symbol_id},"o":{id}}]},"nonce":{now_ms}}'}
  closing:
    orders: # there are no market orders
      - markets: [perpetuals]
        <<: &place {method: POST, url: "https://api.hyperliquid.xyz/exchange"}
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":{is_buy},"p":"{price}","s":"{qty}","r":true,"t":{"limit":{"tif":"Ioc"}}}],
          "grouping":"na"},"nonce":{now_ms}}
      - markets: [spot]
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":false,"p":"{price}","s":"{qty}","r":false,"t":{"limit":{"tif":"Ioc"}},
          "c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
    stops:
      - markets: [spot]
        if: is('/orderType', 'Stop Market')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":false,"p":"{price}","s":"{qty}","r":false,
          "t":{"trigger":{"isMarket":true,"triggerPx":"{trigger}","tpsl":"sl"}},"c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
      - markets: [spot]
        if: is('/orderType', 'Stop Limit')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":false,"p":"{price}","s":"{qty}","r":false,
          "t":{"trigger":{"isMarket":false,"triggerPx":"{trigger}","tpsl":"sl"}},"c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
      - markets: [spot]
        if: is('/orderType', 'Take Profit Market')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":false,"p":"{price}","s":"{qty}","r":false,
          "t":{"trigger":{"isMarket":true,"triggerPx":"{trigger}","tpsl":"tp"}},"c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
      - markets: [spot]
        if: is('/orderType', 'Take Profit Limit')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":false,"p":"{price}","s":"{qty}","r":false,
          "t":{"trigger":{"isMarket":false,"triggerPx":"{trigger}","tpsl":"tp"}},"c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
      - markets: [spot]
        if: is('/orderType', 'Limit')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":{is_buy},"p":"{price}","s":"{qty}","r":false,"t":{"limit":{"tif":"Gtc"}},
          "c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
      - markets: [perpetuals]
        if: is('/orderType', 'Limit')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":{is_buy},"p":"{price}","s":"{qty}","r":true,"t":{"limit":{"tif":"Gtc"}},
          "c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
    futures_stops:
      - markets: [perpetuals]
        if: is('/orderType', 'Stop Market')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":{is_buy},"p":"{price}","s":"{qty}","r":true,
          "t":{"trigger":{"isMarket":true,"triggerPx":"{trigger}","tpsl":"sl"}},"c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
      - markets: [perpetuals]
        if: is('/orderType', 'Stop Limit')
        <<: *place
        body: >-
          {"action":{"type":"order","orders":[{"a":{symbol_id},"b":{is_buy},"p":"{price}","s":"{qty}","r":true,
          "t":{"trigger":{"isMarket":false,"triggerPx":"{trigger}","tpsl":"sl"}},"c":"0x{client_id}"}],"grouping":"na"},"nonce":{now_ms}}
    lots:
      - markets: [perpetuals]
        request: {method: POST, url: *info, body: '{"type":"meta"}', rows: /universe}
        skip: not(eq(cat(upper(field('/name')), '/USDC:USDC'), symbol))
        status: if(on('/isDelisted'), 'halted', '')
        band: &band {lowest_buy: "'0.2'", highest_buy: "'1.8'", lowest_sell: "'0.2'", highest_sell: "'1.8'"}
        max_limit_value: >- # "Contract specifications"
          if(positive(minus(field('/maxLeverage'), '24')), '300000000', if(positive(minus(field('/maxLeverage'), '19')), '50000000',
          if(positive(minus(field('/maxLeverage'), '9')), '20000000', '5000000')))
        price_decimals: minus('6', field('/szDecimals'))
        decimals: field('/szDecimals')
        min_value: "'10'"
      - markets: [spot]
        request: {method: POST, url: *info, body: '{"type":"spotMeta"}', rows: /universe}
        skip: not(eq(upper(opt(cat(find('/tokens', '/index', field('/tokens/0'), '/name'), '/', find('/tokens', '/index', field('/tokens/1'), '/name')))), symbol))
        band: *band
        decimals: find('/tokens', '/index', field('/tokens/0'), '/szDecimals')
        price_decimals: minus('8', find('/tokens', '/index', field('/tokens/0'), '/szDecimals'))
        min_value: "'10'"
  orders:
    - name: orders # with stop orders
      open:
        method: POST
        url: *info
        body: '{"type":"frontendOpenOrders"}'
        order:
          skip: contains('/coin', ':', '#')
          id: field('/oid')
          client_id: field('/cloid')
          symbol: symbol_named(field('/coin'))
          market: if(contains('/coin', '@', '/'), 'spot', 'perpetuals')
          side: lookup(field('/side'), 'unknown', 'B', 'buy', 'A', 'sell')
          qty: field('/origSz')
          filled: minus(field('/origSz'), field('/sz'))
          cost: times(minus(field('/origSz'), field('/sz')), field('/limitPx'))
          price: field('/limitPx')
          at_market: contains('/orderType', 'market')
          trigger: if(on('/isTrigger'), field('/triggerPx'), '')
          trigger_when: if(contains('/orderType', 'take profit'), if(is('/side', 'B'), 'falls', 'rises'), if(is('/side', 'B'), 'rises', 'falls'))
          reduce_only: all(on('/reduceOnly'), not(contains('/coin', '@', '/')))
          created: field('/timestamp')
      lookup:
        method: POST
        url: *info
        body: '{"type":"orderStatus","oid":{id}}'
        not_found: is('/status', 'unknownOid')
        row: /order
        order: &with_status
          id: field('/order/oid')
          client_id: field('/order/cloid')
          symbol: symbol_named(field('/order/coin'))
          market: if(contains('/order/coin', '@', '/'), 'spot', 'perpetuals')
          side: lookup(field('/order/side'), 'unknown', 'B', 'buy', 'A', 'sell')
          qty: field('/order/origSz')
          filled: minus(field('/order/origSz'), field('/order/sz'))
          cost: times(minus(field('/order/origSz'), field('/order/sz')), field('/order/limitPx')) # until the fills are read
          price: field('/order/limitPx')
          reduce_only: all(on('/order/reduceOnly'), not(contains('/order/coin', '@', '/')))
          created: field('/order/timestamp')
          ended: any(is('/status', 'filled', 'scheduledCancel'), contains('/status', 'canceled', 'rejected'))
      recent: &recent
        method: POST
        url: *info
        body: '{"type":"historicalOrders"}' # has a row for each status of an order
        order: {<<: *with_status, skip: "any(is('/status', 'open', 'triggered'), contains('/order/coin', ':', '#'))"}
      history: *recent
      order: {id: field('/oid')}
      answer: # it does not say whether the rest of the order is open
        rows: /response/data/statuses
        order: {id: field('/filled/oid'), filled: field('/filled/totalSz'), cost: "times(number('/filled/totalSz'), number('/filled/avgPx'))"}
      fees:
        request: {method: POST, url: *info, body: '{"type":"userFills"}'}
        skip: not(eq(field('/oid'), id))
        qty: field('/sz')
        cost: times(field('/sz'), field('/px'))
        fee: if(eq(upper(field('/feeToken')), base_of(symbol)), field('/fee'), '0')
        quote_fee: if(eq(upper(field('/feeToken')), base_of(symbol)), '0', field('/fee'))
      cancel:
        method: POST
        url: &exchange https://api.hyperliquid.xyz/exchange
        body: '{"action":{"type":"cancel","cancels":[{orders}]},"nonce":{now_ms}}'
        order: '{"a":{symbol_id},"o":{id}}'
        batch: 39 # weighs as much as one order
  timers:
    - name: orders
      markets: [perpetuals, spot]
      shortest: 10s # the time must be 5 s ahead when the request arrives
      arm: {method: POST, url: *exchange, body: '{"action":{"type":"scheduleCancel","time":{deadline_ms}},"nonce":{now_ms}}'}
      disarm: {method: POST, url: *exchange, body: '{"action":{"type":"scheduleCancel"},"nonce":{now_ms}}'}
      # Hyperliquid refuses the timer until the account has traded $1,000,000.
      check: {method: POST, url: *info, body: '{"type":"userRateLimit"}', ok: "not(positive(minus('1000000', number('/cumVlm'))))"}
  not_covered: [TWAP orders, orders in the markets of other builders, orders in outcome markets]
  positions:
    - market: perpetuals
      request: {method: POST, url: *info, body: '{"type":"clearinghouseState"}', rows: /assetPositions}
      position: {symbol: "symbol_named(field('/position/coin'))", qty: field('/position/szi')}
      leverage: field('/position/leverage/value')
      margin_mode: field('/position/leverage/type')
  balances:
    - {request: {method: POST, url: *info, body: '{"type":"spotClearinghouseState"}', rows: /balances}, asset: "field('/coin')", amount: "field('/total')",
       available: "minus(field('/total'), number('/hold'))"}
  equity:
    - markets: [perpetuals]
      request: {in_mode: standard, method: POST, url: *info, body: '{"type":"clearinghouseState"}', row: /marginSummary}
      value: field('/accountValue')
      flows:
        - request: {<<: &ledger {method: POST, url: *info, body: '{"type":"userNonFundingLedgerUpdates","startTime":{since_ms}}', limit: 500}, in_mode: standard}
          asset: "'USDC'"
          amount: >-
            if(is('/delta/type', 'send'),
            minus(if(all(is('/delta/destination', 'removed-by-warder'), is('/delta/destinationDex', '')), field('/delta/amount'), '0'),
            if(all(is('/delta/user', 'removed-by-warder'), is('/delta/sourceDex', '')), field('/delta/amount'), '0')),
            if(any(is('/delta/type', 'withdraw', 'vaultDeposit', 'vaultCreate'), all(is('/delta/type', 'accountClassTransfer'), is('/delta/toPerp', 'false')),
            all(is('/delta/type', 'internalTransfer', 'subAccountTransfer'), not(is('/delta/destination', 'removed-by-warder')))),
            neg(field('/delta/usdc')), max('0', field('/delta/usdc', '/delta/netWithdrawnUsd', '/delta/usdcValue', '/delta/amount'))))
          skip: is('/delta/type', 'liquidation', 'spotTransfer', 'spotGenesis', 'cStakingTransfer', 'deployGasAuction', 'borrowLend', 'rewardsClaim')
          not_outflow: yes
    # A unified account has one balance of USDC, which includes the results of open positions. Spot trades move it like transfers.
    - markets: [perpetuals]
      request: {in_mode: unified, method: POST, url: *info, body: '{"type":"spotClearinghouseState"}', rows: /balances, empty: "[]"}
      value: field('/total')
      skip: not(is('/coin', 'USDC'))
      flows:
        - request: {<<: *ledger, in_mode: unified}
          asset: "'USDC'"
          amount: >-
            if(is('/delta/type', 'send', 'spotTransfer', 'internalTransfer', 'subAccountTransfer'),
            minus(if(is('/delta/destination', 'removed-by-warder'), field('/delta/amount', '/delta/usdc'), '0'),
            if(is('/delta/user', 'removed-by-warder'), field('/delta/amount', '/delta/usdc'), '0')),
            if(any(is('/delta/type', 'withdraw', 'vaultDeposit', 'vaultCreate'), is('/delta/operation', 'supply', 'repay')),
            neg(field('/delta/usdc', '/delta/amount')), max('0', field('/delta/usdc', '/delta/netWithdrawnUsd', '/delta/usdcValue', '/delta/amount'))))
          skip: any(is('/delta/type', 'liquidation', 'accountClassTransfer'), not(is('/delta/token', '', 'USDC')))
          not_outflow: yes
        - request: {in_mode: unified, method: POST, url: *info, body: '{"type":"userFillsByTime","startTime":{since_ms},"aggregateByTime":true}', limit: 2000}
          asset: "'USDC'"
          amount: >-
            minus(times(if(is('/side', 'B'), neg(field('/sz')), field('/sz')), field('/px')), if(is('/feeToken', 'USDC'), field('/fee'), '0'))
          skip: if(contains('/coin', '@', '/'), not(ends_with(symbol_named(field('/coin')), '/USDC')), yes)
          not_outflow: yes
  withdrawals: # of all tokens, unlike the flows
    - request: *ledger
      asset: if(has('/delta/token'), upper(field('/delta/token')), 'USDC')
      amount: neg(field('/delta/usdc', '/delta/amount'))
      time: field('/time')
      skip: >-
        not(any(is('/delta/type', 'withdraw', 'vaultDeposit', 'vaultCreate'),
        all(is('/delta/type', 'send', 'spotTransfer', 'internalTransfer', 'subAccountTransfer'), not(is('/delta/destination', 'removed-by-warder')))))
  keys: # the API wallets that have a name
    request: {method: POST, url: *info, body: '{"type":"extraAgents"}'}
    id: field('/address')
    name: field('/name')
batches:
  - rpc_methods: [order, batchModify]
    linked: &has_children not(is('grouping', '', 'na', 'positionTpsl')) # with normalTpsl, the first order's fill places the others
    errors: {/response/data/statuses: &order_error '{"error":"{message}"}'}
    try_again: &too_many {"{message}": "Too many cumulative requests sent: {message}"}
    answer: '{"status":"ok","response":{"type":"order","data":{"statuses":[]}}}'
refusals:
  - {status: 200, body: '{"status":"err","response":"{message}"}'}
test_fields: {hyperliquid: {api_key: walletAddress, private_key: privateKey}}
sockets: # websocket/post-requests; there is no login, because each action has a signature
  - name: actions
    hosts: {api.hyperliquid.xyz: api.hyperliquid.xyz, api.hyperliquid-testnet.xyz: api.hyperliquid-testnet.xyz}
    paths: [/ws]
    message_name: cat(json('/method'), opt(cat('.', json('/request/type'))), opt(cat('.', json('/request/payload/action/type'))))
    id: /id
    numeric_id: true
    schemes:
      - name: action
        match:
          paths: [/ws]
          rpc_methods: [post.action.order, post.action.modify, post.action.batchModify, post.action.updateLeverage, post.action.updateIsolatedMargin,
            post.action.cancel, post.action.cancelByCloid, post.action.twapCancel, post.action.scheduleCancel]
        nonce: json:/request/payload/nonce
        time: json('/request/payload/nonce')
        wallet_action: {at: /request/payload, key: private_key, test_hosts: [api.hyperliquid-testnet.xyz]}
    messages:
      - {rpc_methods: [ping, subscribe, unsubscribe], class: read, params: "method id subscription{*}"}
      - {rpc_methods: [post.info], class: read, params: "method id request{post_info}"}
      - {<<: &entry {class: trade, effect: increases, value: market}, rpc_methods: [post.action.order], attributes: "request/payload/action/orders[order]", params: "method id request{post_orders}"}
      - {<<: *entry, rpc_methods: [post.action.modify], attributes: "request/payload/action/order{modify}", params: "method id request{post_modify}"}
      - {<<: *entry, rpc_methods: [post.action.batchModify], attributes: "request/payload/action/modifies[modify_in_batch]", params: "method id request{post_modifies}"}
      - {rpc_methods: [post.action.updateLeverage], class: trade, effect: setting, attributes: "request/payload/action{leverage}", params: "method id request{post_leverage}"}
      - {rpc_methods: [post.action.updateIsolatedMargin], class: trade, effect: setting, attributes: "request/payload/action{margin}", params: "method id request{post_margin}"}
      - {rpc_methods: [post.action.cancel, post.action.cancelByCloid], class: cancel, attributes: "request/payload/action/cancels[cancel]", params: "method id request{post_cancels}"}
      - {rpc_methods: [post.action.twapCancel], class: cancel, scope: strategy, attributes: "request/payload/action{cancel}", params: "method id request{post_twap_cancel}"}
      - {rpc_methods: [post.action.scheduleCancel], class: cancel, sets_timer: true, params: "method id request{post_schedule}"}
    batches:
      - rpc_methods: [post.action.order, post.action.batchModify]
        linked: *has_children
        errors: {/data/response/payload/response/data/statuses: *order_error}
        try_again: *too_many
        answer: '{"channel":"post","data":{"id":"{json:/id}","response":{"type":"action","payload":{"status":"ok","response":{"type":"order","data":{"statuses":[]}}}}}}'
    refusals:
      - when: rate-limit
        has: ["json:/request"]
        body: '{"channel":"post","data":{"id":"{json:/id}","response":{"type":"action","payload":{"status":"err","response":"Too many cumulative requests sent: {message}"}}}}'
      - {has: ["json:/request"], body: '{"channel":"post","data":{"id":"{json:/id}","response":{"type":"action","payload":{"status":"err","response":"{message}"}}}}'}
      - {body: '{"channel":"error","data":"{message}"}'}
    incoming:
      id: if(is('/channel', 'post'), field('/data/id'), '')
      status: if(is('/data/response/type', 'action'), '200', '500') # the type error has only a text
      body: [/data/response/payload]
      fill: any(is('/channel', 'orderUpdates', 'userFills'), has('/data/fills'))

notes:
  review_fills: spot and perpetuals, without other builders' markets
  review_outflows: withdrawals; transfers to other accounts and vaults
  review_keys: named API wallets
  websockets: the first action moves the connection to the cluster's leader; see [the guide](brokers.md#hyperliquid)
