# Binance: spot and margin (api), USD-M futures (fapi), COIN-M futures (dapi), options (eapi) and portfolio margin (papi), over REST and
# WebSockets. The rules for signatures are in github.com/binance/binance-spot-api-docs: see "Request security" in
# rest-api.md and web-socket-api.md.
#
# The list of spot endpoints follows the documentation. For the other APIs, the list of endpoints that change something may be incomplete:
# Warder refuses requests to missing ones. All their GET requests have the class read, except for those that return API keys.
name: binance
title: Binance
order_id: [/orderId, /algoId, /strategyId, /newOrderResponse/orderId, /data/newOrderResponse/orderId, /orders/0/orderId, /0/orderId]
hosts:
  - api.binance.com
  - api-gcp.binance.com
  - api1.binance.com
  - api2.binance.com
  - api3.binance.com
  - api4.binance.com
  - fapi.binance.com
  - dapi.binance.com
  - eapi.binance.com
  - papi.binance.com
  - ws-api.binance.com
  - demo-api.binance.com
  - demo-ws-api.binance.com
  - testnet.binance.vision
  - api.binance.us
  - testnet.binancefuture.com
  - demo-fapi.binance.com
  - demo-dapi.binance.com
  - ws-api.testnet.binance.vision
public_hosts: [data-api.binance.vision]

secret_fields:
  api_key: utf8
  secret: utf8
  ed25519_key: pem ed25519
  rsa_key: pem rsa
one_of:
  - [secret, ed25519_key, rsa_key]

rate_limits: # binance-spot-api-docs, rest-api.md, "LIMITS"
  - {paths: [/sapi/**], per: endpoint}
  - hosts: &spot_hosts [api.binance.com, api-gcp.binance.com, api1.binance.com, api2.binance.com, api3.binance.com, api4.binance.com]
    paths: [/api/**]
    per: address
    limit: 6000
    window: 1m
    response: &weight {used: X-Mbx-Used-Weight-1m}
  - {hosts: [fapi.binance.com, dapi.binance.com], per: address, limit: 2400, window: 1m, response: *weight} # one pool for USD-M and COIN-M
  # The number of orders is limited for each account. That limit refuses only new orders.
  - {hosts: *spot_hosts, paths: [/api/**], effects: [increases, reduces], per: credential, exceeded: &too_many_orders {status: 429, contains: "-1015"}}
  - {effects: [increases, reduces], per: credential, exceeded: *too_many_orders}
  - {per: address}
# The code means "execution status unknown". For options, ccxt treats it as a refusal.
unknown_outcome: {status: 504, body: '{"code":-1007,"msg":"{message}"}', except_hosts: [eapi.binance.com]}
# Binance accepts a signed request for at most 60 seconds (recvWindow).
spot_needs_coins: true
clock: {unit: ms_or_us, window: 60s}
rpc_method: /method
# go-binance sends these in the query, and the other parameters in the body.
query_params: [timestamp, recvWindow, signature]
forms_declared_as_json: true # as hummingbot's orders are

schemes:
  # Requests for listen keys need only the API key, and are refused with a signature.
  - name: key-only
    signature_covers: []
    match:
      methods: [POST, PUT, DELETE]
      paths: &listen
        - /api/v3/userDataStream
        - /sapi/v1/userDataStream
        - /sapi/v1/margin/listen-key
        - /sapi/v1/userListenToken
        - /fapi/v1/listenKey
        - /dapi/v1/listenKey
        - /eapi/v1/listenKey
        - /papi/v1/listenKey
    strip: ["header:X-MBX-APIKEY"]
    drop: [{if: yes, at: ["param:signature", "param:timestamp", "param:recvWindow"]}] # go-binance, hummingbot and nautilus_trader sign these too
    place: [{at: "header:X-MBX-APIKEY", value: cred('api_key')}]
  # Public data. Old trades need an API key, and python-binance and the npm package binance send it with every request.
  - name: key-only-read
    signature_covers: []
    match:
      methods: [GET]
      paths: &public [
        /api/v3/aggTrades, /api/v3/avgPrice, /api/v3/depth, /api/v3/exchangeInfo, /api/v3/executionRules, /api/v3/historicalBlockTrades,
        /api/v3/historicalTrades, /api/v3/klines, /api/v3/ping, /api/v3/referencePrice, /api/v3/referencePrice/calculation, /api/v3/ticker,
        /api/v3/ticker/*, /api/v3/time, /api/v3/trades, /api/v3/uiKlines, /fapi/v1/aggTrades, /fapi/v1/constituents, /fapi/v1/continuousKlines,
        /fapi/v1/depth, /fapi/v1/exchangeInfo, /fapi/v1/fundingInfo, /fapi/v1/fundingRate, /fapi/v1/historicalTrades, /fapi/v1/indexPriceKlines,
        /fapi/v1/klines, /fapi/v1/markPriceKlines, /fapi/v1/openInterest, /fapi/v1/ping, /fapi/v1/premiumIndex, /fapi/v1/premiumIndexKlines,
        /fapi/v1/ticker/*, /fapi/v1/time, /fapi/v1/trades, /fapi/v1/assetIndex, /fapi/v1/convert/exchangeInfo, /fapi/v1/indexInfo,
        /fapi/v1/insuranceBalance, /fapi/v1/rpiDepth, /fapi/v1/tradingSchedule, /dapi/v1/aggTrades, /dapi/v1/constituents, /dapi/v1/continuousKlines,
        /dapi/v1/depth, /dapi/v1/exchangeInfo, /dapi/v1/fundingInfo, /dapi/v1/fundingRate, /dapi/v1/historicalTrades, /dapi/v1/indexPriceKlines,
        /dapi/v1/klines, /dapi/v1/markPriceKlines, /dapi/v1/openInterest, /dapi/v1/ping, /dapi/v1/premiumIndex, /dapi/v1/premiumIndexKlines,
        /dapi/v1/ticker/*, /dapi/v1/time, /dapi/v1/trades, /eapi/v1/depth, /eapi/v1/exchangeInfo, /eapi/v1/exerciseHistory, /eapi/v1/historicalTrades,
        /eapi/v1/index, /eapi/v1/klines, /eapi/v1/mark, /eapi/v1/openInterest, /eapi/v1/ping, /eapi/v1/ticker, /eapi/v1/time, /eapi/v1/trades,
        /fapi/v2/ticker/price, /futures/data/*, /papi/v1/ping, /sapi/v1/system/status, /sapi/v1/spot/delist-schedule, /sapi/v1/spot/open-symbol-list]
    strip: ["header:X-MBX-APIKEY"]
    drop: [{if: yes, at: ["param:signature", "param:timestamp", "param:recvWindow"]}]
    place: [{at: "header:X-MBX-APIKEY", value: cred('api_key')}]
  - &rest
    name: rest-hmac
    signature_covers: []
    needs: [secret]
    match: {methods: [GET, POST, PUT, DELETE], content: [none, form]}
    strip: ["header:X-MBX-APIKEY", "param:signature"]
    insert: [{at: "param:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), cat(query, body))
    place:
      - {at: "header:X-MBX-APIKEY", value: cred('api_key')}
      - {at: "param:signature", value: hex(signature)}
  - &rest_key
    <<: *rest
    name: rest-ed25519
    needs: [ed25519_key]
    sign: ed25519(cred('ed25519_key'), cat(query, body))
    place:
      - {at: "header:X-MBX-APIKEY", value: cred('api_key')}
      - {at: "param:signature", value: pctenc(b64(signature))}
  - <<: *rest_key
    name: rest-rsa
    needs: [rsa_key]
    sign: rsa_pkcs1('sha256', cred('rsa_key'), cat(query, body))
  # The WebSocket API signs the parameters sorted by name and not percent-encoded. They include apiKey.
  - &ws
    name: ws-hmac
    signature_covers: []
    needs: [secret]
    match: {methods: [WS], content: [json]}
    strip: ["json:/params/signature"]
    insert: [{at: "json:/params/apiKey", value: cred('api_key')}]
    time: json('/params/timestamp')
    window: opt(json('/params/recvWindow'))
    sign: hmac('sha256', cred('secret'), json_query('/params', '/params/signature'))
    place: [{at: "json:/params/signature", value: hex(signature)}]
  - &ws_key
    <<: *ws
    name: ws-ed25519
    needs: [ed25519_key]
    sign: ed25519(cred('ed25519_key'), json_query('/params', '/params/signature'))
    place: [{at: "json:/params/signature", value: b64(signature)}]
  - &ws_rsa
    <<: *ws_key
    name: ws-rsa
    needs: [rsa_key]
    sign: rsa_pkcs1('sha256', cred('rsa_key'), json_query('/params', '/params/signature'))

controls: [markets, no-borrowing, max-leverage]
no_exits: [margin]
markets:
  # One response has the prices of all symbols, and costs less of the rate limit than two single ones.
  spot: {kind: spot, bounds_purchases: true, symbol: "{base}{quote}", ticker: &spot_prices {url: "https://{host}/api/v3/ticker/price", symbol: /symbol, price: /price}}
  margin: {kind: margin, symbol: "{base}{quote}", ticker: *spot_prices}
  um: {kind: futures, symbol: "{base}{quote}", ticker: &um_prices {url: "https://{host}/fapi/v2/ticker/price", symbol: /symbol, price: /price, spacing: 1800ms}}
  # USD-M contracts such as ETHBTC settle in bitcoin, so the equity in dollars does not show their losses.
  um-btc: {kind: futures, ticker: *um_prices}
  cm:
    kind: futures
    symbol: "{base}{quote}_PERP"
    ticker: {url: "https://{host}/dapi/v1/ticker/price", symbol: /symbol, price: /price, spacing: 1800ms}
    contracts: {url: "https://{host}/dapi/v1/exchangeInfo", list: /symbols, symbol: /symbol, size: /contractSize, type: /quoteAsset, inverse: [USD]}
  # Strategies for futures and portfolio margin are at hosts that publish no prices of these markets.
  um-algo: {kind: futures, ticker: &main_um_prices {url: "https://fapi.binance.com/fapi/v2/ticker/price", symbol: /symbol, price: /price, spacing: 1800ms}}
  papi-margin: {kind: margin, ticker: {url: "https://api.binance.com/api/v3/ticker/price", symbol: /symbol, price: /price}}
  papi-um: {kind: futures, ticker: *main_um_prices}
  papi-cm:
    kind: futures
    ticker: {url: "https://dapi.binance.com/dapi/v1/ticker/price", symbol: /symbol, price: /price, spacing: 1800ms}
    contracts: {url: "https://dapi.binance.com/dapi/v1/exchangeInfo", list: /symbols, symbol: /symbol, size: /contractSize, type: /quoteAsset, inverse: [USD]}

attributes:
  # Spot and margin. Only the types with LIMIT in their name have a price, and a pegged order takes its price from the order book.
  spot: &spot
    <<: &spot_account
      symbol: param('symbol')
      qty_in_coins: yes
      market: if(starts_with(path, '/sapi/v1/custodian/'), 'spot', lookup(part(path, '/', '1'), '', 'api', 'spot', 'sapi', 'margin', 'papi', 'papi-margin'))
      kind: if(eq(method, 'WS'), 'spot', '') # the hosts of the WebSocket API publish no prices
      borrows: not(is('sideEffectType', '', 'NO_SIDE_EFFECT', 'AUTO_REPAY'))
    side: param('side')
    qty: param('quantity')
    quote_qty: param('quoteOrderQty')
    price: if(any(is('type', ''), contains('type', 'LIMIT')), param('price'), '')
    at_market: is('type', 'MARKET', 'STOP_LOSS', 'TAKE_PROFIT')
    trigger: if(contains('type', 'STOP', 'TAKE_PROFIT'), if(on('trailingDelta'), 'trailing', param('stopPrice')), '')
    trigger_when: &direction if(contains('type', 'STOP'), if(is('side', 'SELL'), 'falls', 'rises'), if(is('side', 'SELL'), 'rises', 'falls'))
    # Nothing bounds the price at which a trailing stop fires. Only the limit of a purchase bounds its value.
    no_value: all(on('trailingDelta'), not(all(is('side', 'BUY'), contains('type', 'LIMIT'))))
    client_id: param('newClientOrderId')
    new_client_id: newClientOrderId="{client_id}"
    # Without ONLY_NEW, a part of the old order can be filled before Binance cancels it.
    replaces: if(all(eq(param('cancelReplaceMode'), 'STOP_ON_FAILURE'), eq(param('cancelRestrictions'), 'ONLY_NEW')), param('cancelOrderId'), '')
    exit_flag: cancelRestrictions="ONLY_NEW"
    # Binance refuses quoteNotionalLimit in a symbol that lacks it, and in a limit order that cannot cost as much.
    max_cost: param('quoteNotionalLimit')
    price_bound: >-
      type="LIMIT" timeInForce="IOC" price="{price}" quoteNotionalLimit=null |
      type="STOP_LOSS_LIMIT" timeInForce="IOC" price="{price}" quoteNotionalLimit=null |
      type="TAKE_PROFIT_LIMIT" timeInForce="IOC" price="{price}" quoteNotionalLimit=null
    in_coins: quoteOrderQty=null quantity="{qty}"
    id_instead: cancelOrigClientOrderId=cancelOrderId
    # A test places no order, and the fees of a routed order (sor) are not among the account's trades.
    listed_in: lookup(path, '', '/api/v3/order', 'spot', '/api/v3/order/cancelReplace', 'spot')
  # One order cancels the other (OCO). Binance refuses a pair with a trigger that the market has passed.
  old_oco: &old_oco
    <<: *spot_account
    side: param('side')
    qty: param('quantity')
    price: param('price')
    client_id: param('limitClientOrderId')
    listed_in: if(eq(path, '/api/v3/order/oco'), 'spot', '')
    parts: [{role: alternative, if: yes, attributes: old_oco_stop}]
  old_oco_stop:
    qty: param('quantity')
    price: param('stopLimitPrice')
    at_market: is('stopLimitPrice', '')
    trigger: if(on('trailingDelta'), 'trailing', param('stopPrice'))
    no_value: on('trailingDelta')
  oco: &oco
    <<: *spot_account
    side: param('side')
    qty: param('quantity')
    price: if(all(contains('aboveType', 'LIMIT'), is('abovePegPriceType', '')), param('abovePrice'), '')
    at_market: is('aboveType', 'MARKET', 'STOP_LOSS', 'TAKE_PROFIT')
    trigger: if(contains('aboveType', 'STOP', 'TAKE_PROFIT'), if(on('aboveTrailingDelta'), 'trailing', param('aboveStopPrice')), '')
    no_value: on('aboveTrailingDelta')
    client_id: param('aboveClientOrderId')
    listed_in: if(eq(path, '/api/v3/orderList/oco'), 'spot', '')
    parts: [{role: alternative, if: yes, attributes: oco_below}]
  oco_below:
    qty: param('quantity')
    price: if(all(contains('belowType', 'LIMIT'), is('belowPegPriceType', '')), param('belowPrice'), '')
    at_market: is('belowType', 'MARKET', 'STOP_LOSS', 'TAKE_PROFIT')
    trigger: if(contains('belowType', 'STOP', 'TAKE_PROFIT'), if(on('belowTrailingDelta'), 'trailing', param('belowStopPrice')), '')
    no_value: on('belowTrailingDelta')
  # One order triggers the others (OTO, OTOCO). Without a quantity of their own (OPO, OPOCO), the pending orders sell what the working order
  # has bought. A pending order without a trigger starts when the market reaches the price of the working order.
  oto: &oto
    <<: &working
      <<: *spot_account
      side: param('workingSide')
      qty: param('workingQuantity')
      price: if(is('workingPegPriceType', ''), param('workingPrice'), '')
      client_id: param('workingClientOrderId')
    parts:
      - {role: additional, if: "on('pendingQuantity')", attributes: pending}
      - {role: attached, if: "not(on('pendingQuantity'))", attributes: pending}
  otoco: &otoco
    <<: *working
    parts:
      - {role: additional, if: "on('pendingQuantity')", attributes: pending_pair}
      - {role: attached, if: "not(on('pendingQuantity'))", attributes: pending_above}
      - {role: attached, if: "all(not(on('pendingQuantity')), on('pendingBelowType'))", attributes: pending_below}
  # A pending order begins to wait when the working order is filled. If that is a sale, the market has risen to its price by then.
  pending:
    side: param('pendingSide')
    qty: param('pendingQuantity')
    price: if(all(contains('pendingType', 'LIMIT'), is('pendingPegPriceType', '')), param('pendingPrice'), '')
    at_market: is('pendingType', 'MARKET', 'STOP_LOSS', 'TAKE_PROFIT')
    trigger: >-
      if(on('pendingTrailingDelta'), 'trailing',
      if(not(contains('pendingType', 'STOP', 'TAKE_PROFIT')), param('workingPrice'),
      if(any(all(is('pendingSide', 'SELL'), contains('pendingType', 'STOP')), all(not(is('pendingSide', 'SELL')), contains('pendingType', 'TAKE_PROFIT')),
      not(is('workingSide', 'SELL')), not(on('pendingStopPrice'))), param('pendingStopPrice'), max(opt(param('pendingStopPrice')), opt(param('workingPrice'))))))
    no_value: on('pendingTrailingDelta')
    trigger_when: >-
      if(any(all(is('pendingSide', 'SELL'), contains('pendingType', 'STOP')), all(not(is('pendingSide', 'SELL')), contains('pendingType', 'TAKE_PROFIT'))),
      if(is('workingSide', 'SELL'), if(eq(max(opt(param('pendingStopPrice')), opt(param('workingPrice'))), max(opt(param('workingPrice')))), 'reached', 'unknown'), 'falls'),
      if(any(contains('pendingType', 'STOP', 'TAKE_PROFIT'), is('workingSide', 'SELL')), 'rises', 'falls'))
  pending_above: &pending_above
    side: param('pendingSide')
    qty: param('pendingQuantity')
    price: if(all(contains('pendingAboveType', 'LIMIT'), is('pendingAbovePegPriceType', '')), param('pendingAbovePrice'), '')
    at_market: is('pendingAboveType', 'MARKET', 'STOP_LOSS', 'TAKE_PROFIT')
    trigger: >-
      if(on('pendingAboveTrailingDelta'), 'trailing',
      if(not(contains('pendingAboveType', 'STOP', 'TAKE_PROFIT')), param('workingPrice'),
      if(any(all(is('pendingSide', 'SELL'), contains('pendingAboveType', 'STOP')), all(not(is('pendingSide', 'SELL')), contains('pendingAboveType', 'TAKE_PROFIT')),
      not(is('workingSide', 'SELL')), not(on('pendingAboveStopPrice'))), param('pendingAboveStopPrice'), max(opt(param('pendingAboveStopPrice')), opt(param('workingPrice'))))))
    no_value: on('pendingAboveTrailingDelta')
    trigger_when: >-
      if(any(all(is('pendingSide', 'SELL'), contains('pendingAboveType', 'STOP')), all(not(is('pendingSide', 'SELL')), contains('pendingAboveType', 'TAKE_PROFIT'))),
      if(is('workingSide', 'SELL'), if(eq(max(opt(param('pendingAboveStopPrice')), opt(param('workingPrice'))), max(opt(param('workingPrice')))), 'reached', 'unknown'), 'falls'),
      if(any(contains('pendingAboveType', 'STOP', 'TAKE_PROFIT'), is('workingSide', 'SELL')), 'rises', 'falls'))
  pending_below:
    side: param('pendingSide')
    qty: param('pendingQuantity')
    price: if(all(contains('pendingBelowType', 'LIMIT'), is('pendingBelowPegPriceType', '')), param('pendingBelowPrice'), '')
    at_market: is('pendingBelowType', 'MARKET', 'STOP_LOSS', 'TAKE_PROFIT')
    trigger: >-
      if(on('pendingBelowTrailingDelta'), 'trailing',
      if(not(contains('pendingBelowType', 'STOP', 'TAKE_PROFIT')), param('workingPrice'),
      if(any(all(is('pendingSide', 'SELL'), contains('pendingBelowType', 'STOP')), all(not(is('pendingSide', 'SELL')), contains('pendingBelowType', 'TAKE_PROFIT')),
      not(is('workingSide', 'SELL')), not(on('pendingBelowStopPrice'))), param('pendingBelowStopPrice'), max(opt(param('pendingBelowStopPrice')), opt(param('workingPrice'))))))
    no_value: on('pendingBelowTrailingDelta')
    trigger_when: >-
      if(any(all(is('pendingSide', 'SELL'), contains('pendingBelowType', 'STOP')), all(not(is('pendingSide', 'SELL')), contains('pendingBelowType', 'TAKE_PROFIT'))),
      if(is('workingSide', 'SELL'), if(eq(max(opt(param('pendingBelowStopPrice')), opt(param('workingPrice'))), max(opt(param('workingPrice')))), 'reached', 'unknown'), 'falls'),
      if(any(contains('pendingBelowType', 'STOP', 'TAKE_PROFIT'), is('workingSide', 'SELL')), 'rises', 'falls'))
  pending_pair: {<<: *pending_above, parts: [{role: alternative, if: "on('pendingBelowType')", attributes: pending_below}]}
  amend: {<<: *spot_account, qty: param('newQty')}
  # Futures. Binance refuses reduceOnly in hedge mode, and positionSide LONG or SHORT in one-way mode (error -4061). So an order that names the
  # side that it closes only reduces, whatever the account's mode is.
  futures: &futures
    <<: &futures_account
      symbol: param('symbol')
      market: >-
        if(starts_with(path, '/papi/'), cat('papi-', part(path, '/', '3')), if(starts_with(path, '/dapi/'), 'cm',
        if(ends_with(upper(opt(param('symbol'))), 'BTC'), 'um-btc', 'um')))
    side: param('side')
    qty: if(on('closePosition'), '', param('quantity'))
    qty_in_coins: not(any(starts_with(path, '/dapi/'), starts_with(path, '/papi/v1/cm/')))
    price: if(is('type', '', 'LIMIT', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    # With priceMatch, the price comes from the order book. Such an order has no value, but it may close a position as a market order does.
    at_market: >-
      any(contains('type', 'MARKET'), all(not(is('priceMatch', '', 'NONE')),
      any(is('reduceOnly', 'true'), all(is('side', 'SELL'), is('positionSide', 'LONG')), all(is('side', 'BUY'), is('positionSide', 'SHORT')))))
    trigger: if(is('type', 'STOP', 'STOP_MARKET', 'TAKE_PROFIT', 'TAKE_PROFIT_MARKET'), param('stopPrice', 'triggerPrice'), '')
    trigger_when: *direction
    no_value: contains('type', 'TRAILING')
    reduce_only: >-
      any(eq(opt(param('reduceOnly')), 'true'), eq(opt(param('closePosition')), 'true'),
      all(is('side', 'SELL'), is('positionSide', 'LONG')), all(is('side', 'BUY'), is('positionSide', 'SHORT')))
    exit_flag: reduceOnly="true"
    hedged: not(is('positionSide', '', 'BOTH'))
    amends: eq(method, 'PUT')
    amended_id: param('orderId') # it prevails over a client ID
    id_instead: origClientOrderId=orderId
    restate: quantity="{qty}" price="{price}"
    client_id: param('newClientOrderId', 'clientAlgoId')
    listed_in: >-
      lookup(path, '', '/fapi/v1/order', 'um', '/fapi/v1/batchOrders', 'um', '/fapi/v1/algoOrder', 'um-stops',
      '/dapi/v1/order', 'cm', '/dapi/v1/batchOrders', 'cm', '/dapi/v1/algoOrder', 'cm-stops')
    refuse:
      - {if: "all(on('closePosition'), on('quantity'))", because: closePosition cannot be combined with quantity}
      - {if: "all(on('closePosition'), not(is('type', 'STOP_MARKET', 'TAKE_PROFIT_MARKET')))", because: closePosition needs the type STOP_MARKET or TAKE_PROFIT_MARKET}
      - &opens_and_reduces
        if: >-
          all(any(on('reduceOnly'), on('closePosition')),
          any(all(is('side', 'BUY'), is('positionSide', 'LONG')), all(is('side', 'SELL'), is('positionSide', 'SHORT'))))
        because: side and positionSide open a position, but reduceOnly or closePosition says that the order closes one
      - if: any(on('stopLoss[triggerPrice]'), on('takeProfit[triggerPrice]'), on('stopLoss/triggerPrice'), on('takeProfit/triggerPrice'))
        because: Binance ignores ccxt's stopLoss and takeProfit; place the stop as an order of its own, with stopLossPrice or takeProfitPrice
  # An amendment cannot make an order reduce-only, or take its price from the order book for that reason.
  futures_edit: {<<: *futures, reduce_only: not(yes), at_market: not(yes)}
  # The same orders on a relayed WebSocket, where the message's method replaces the path.
  ws_spot: {<<: *spot, market: "'spot'", listed_in: "lookup(json('/method'), '', 'order.place', 'spot', 'order.cancelReplace', 'spot')"}
  ws_old_oco: {<<: *old_oco, market: "'spot'", listed_in: "'spot'"}
  ws_oco: {<<: *oco, market: "'spot'", listed_in: "'spot'"}
  ws_oto: {<<: *oto, market: "'spot'"}
  ws_otoco: {<<: *otoco, market: "'spot'"}
  ws_amend: {<<: *spot_account, market: "'spot'", qty: param('newQty')}
  ws_futures: &ws_futures
    <<: *futures
    market: if(starts_with(path, '/ws-dapi/'), 'cm', if(ends_with(upper(opt(param('symbol'))), 'BTC'), 'um-btc', 'um'))
    qty_in_coins: not(starts_with(path, '/ws-dapi/'))
    amends: eq(json('/method'), 'order.modify')
    listed_in: cat(if(starts_with(path, '/ws-dapi/'), 'cm', 'um'), if(eq(json('/method'), 'algoOrder.place'), '-stops', ''))
  ws_futures_edit: {<<: *ws_futures, reduce_only: not(yes), at_market: not(yes)}
  # The same orders in FIX. A pegged order (40=P) takes its price from the order book.
  fix_spot: &fix_spot
    <<: &fix_priced
      symbol: param('55')
      market: "'spot'"
      qty_in_coins: yes
      side: lookup(opt(param('54')), 'unknown', '1', 'buy', '2', 'sell')
      qty: param('38')
      quote_qty: param('152')
      price: if(all(is('40', '2', '4'), is('1094', '')), param('44'), '')
      at_market: is('40', '1', '3')
      trigger: if(is('40', '3', '4'), if(on('25009'), 'trailing', param('1102')), '')
      trigger_when: lookup(opt(param('1109')), 'unknown', 'U', 'rises', 'D', 'falls')
      no_value: all(on('25009'), not(all(is('54', '1'), is('40', '4'))))
      client_id: param('11')
      refuse:
        - {if: "not(is('40', '1', '2', '3', '4', 'P'))", because: "OrdType (40) must be 1, 2, 3, 4 or P"}
        - {if: "all(is('40', '1', '2'), any(on('1102'), on('25009')))", because: a trigger needs OrdType (40) 3 or 4}
    replaces: if(all(eq(param('25033'), '1'), eq(param('25002'), '1')), param('37'), '')
    exit_flag: 25002="1"
    max_cost: param('25057')
    price_bound: 40="2" 59="3" 44="{price}" 25057=null
    in_coins: 152=null 38="{qty}"
    listed_in: if(on('25032'), '', 'spot')
  # The second order of a list is an alternative (1385=1), or it waits for the first. The third is an alternative to the second.
  fix_list:
    <<: *fix_priced
    listed_in: if(eq(json('/1385'), '1'), 'spot', '')
    parts:
      - {role: alternative, if: "is('1385', '1')", attributes: "next{fix_alternative}"}
      - {role: additional, if: "all(not(is('1385', '1')), any(on('next/38'), on('next/152')))", attributes: "next{fix_pending_pair}"}
      - {role: attached, if: "not(any(is('1385', '1'), on('next/38'), on('next/152')))", attributes: "next{fix_pending}"}
      - {role: attached, if: "not(any(is('1385', '1'), on('next/38'), on('next/152')))", attributes: "next/next{fix_pending}"}
    refuse:
      - {if: "not(is('40', '1', '2', '3', '4', 'P'))", because: "OrdType (40) must be 1, 2, 3, 4 or P"}
      - {if: "not(all(is('1385', '1', '2'), on('next/54')))", because: "a list needs ContingencyType (1385) 1 or 2, and a second order"}
      - {if: "all(is('1385', '1'), not(is('next/next/11', '')))", because: a list with 1385=1 has two orders}
      - if: >-
          all(is('1385', '1'), not(eq('1:2 0:2', cat(opt(json('/73/25010/0/25012')), ':', opt(json('/73/25010/0/25013')), ' ',
          opt(json('/73/next/25010/0/25012')), ':', opt(json('/73/next/25010/0/25013'))))))
        because: each order of a list with 1385=1 must name the other in 25012, with the action 25013=2
      - {if: "all(is('1385', '1'), not(eq(opt(param('54')), opt(param('next/54')))))", because: both orders of a list with 1385=1 must have the same side}
      - {if: "all(not(any(on('next/38'), on('next/152'))), any(not(is('25046', 'Y')), on('next/next/38'), on('next/next/152')))", because: "only the pending orders of an OPO list (25046=Y) have no quantity"}
  fix_alternative: {<<: *fix_priced, trigger_when: "'reached'"}
  fix_pending: &fix_pending
    <<: *fix_priced
    trigger: if(on('25009'), 'trailing', if(is('40', '3', '4'), param('1102'), json('/73/44')))
    trigger_when: >-
      if(is('40', '3', '4'), lookup(opt(param('1109')), 'unknown', 'U', 'rises', 'D', 'falls'), if(eq(json('/73/54'), '2'), 'rises', 'falls'))
  fix_pending_pair: {<<: *fix_pending, parts: [{role: alternative, if: yes, attributes: "next{fix_pending}"}]}
  fix_amend: {symbol: param('55'), market: "'spot'", qty_in_coins: yes, qty: param('38')}
  fix_symbol: {symbol: param('55')}
  fix_cancel: {symbol: param('55'), kind: "'spot'"}
  conditional: # stop orders of portfolio margin
    <<: *futures
    price: if(is('strategyType', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    quote_qty: param('quoteOrderQty')
    at_market: contains('strategyType', 'MARKET')
    trigger: if(contains('strategyType', 'TRAILING'), '', param('stopPrice'))
    trigger_when: if(contains('strategyType', 'STOP'), if(is('side', 'SELL'), 'falls', 'rises'), if(is('side', 'SELL'), 'rises', 'falls'))
    no_value: contains('strategyType', 'TRAILING')
    client_id: param('newClientStrategyId')
  # Strategies that spread an order over some time. Without limitPrice, they trade at the market's price.
  algo:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    qty_in_coins: yes
    price: param('limitPrice')
    at_market: not(on('limitPrice'))
    market: if(starts_with(path, '/sapi/v1/algo/spot/'), 'spot', 'um-algo')
    reduce_only: >-
      all(starts_with(path, '/sapi/v1/algo/futures/'),
      any(eq(opt(param('reduceOnly')), 'true'), all(is('side', 'SELL'), is('positionSide', 'LONG')), all(is('side', 'BUY'), is('positionSide', 'SHORT'))))
    exit_flag: reduceOnly="true"
    hedged: not(is('positionSide', '', 'BOTH'))
    client_id: param('clientAlgoId')
    listed_in: if(starts_with(path, '/sapi/v1/algo/spot/'), 'spot-algo', 'um-algo')
    refuse: [*opens_and_reduces]
  option:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    price: if(is('type', '', 'LIMIT'), param('price'), '')
    kind: "'options'"
    reduce_only: eq(opt(param('reduceOnly')), 'true')
  equity:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('notional')
    price: if(is('orderType', 'LIMIT'), param('price'), '')
    qty_in_coins: yes # in shares
    kind: "'spot'"
  # With several assets as margin, all positions share it.
  position_setting:
    symbol: if(ends_with(path, '/dual'), '', param('symbol'))
    kind: if(starts_with(path, '/eapi/'), 'options', 'futures')
    leverage: param('leverage')
    removes_margin: all(ends_with(path, '/positionMargin'), any(not(is('type', '1')), not(single(opt(param('amount')), '^[0-9.]*$'))))
    margin_mode: if(any(on('multiAssetsMargin'), not(is('marginType', '', 'ISOLATED'))), 'cross', if(is('marginType', ''), '', 'isolated'))
  margin_setting: {symbol: param('symbol'), kind: "'margin'", leverage: param('maxLeverage')}
  symbol: &symbol {symbol: "param('symbol', 'coin', 'asset', 'token')"}
  strategy_stop: {replaces: param('algoId'), client_id: param('clientAlgoId'), listed_in: "if(ends_with(path, '/spot/order'), 'spot-algo', 'um-algo')"}
  cancel_by_path: {<<: *symbol, kind: "if(single(path, '^/eapi/'), '', if(single(path, '[/]margin[/]'), 'margin', 'futures'))"}
  cancel_spot: {<<: *symbol, kind: "'spot'", cancelled: {row_id: &cancelled "field('/orderId', '/orders/0/orderId')"}}
  cancel_all_spot: {<<: *symbol, kind: "'spot'", cancelled: {rows: "", row_id: *cancelled}}
  amount:
    symbol: param('asset', 'coin', 'token', 'currency')
    qty: param('amount')
    borrows: any(eq(path, '/sapi/v1/margin/loan'), eq(path, '/papi/v1/marginLoan'), all(eq(path, '/sapi/v1/margin/borrow-repay'), not(is('type', 'REPAY'))))
  loan: {borrows: "any(ends_with(path, '/borrow'), ends_with(path, '/renew'))"}

# The parameters of the endpoints, according to the broker's documentation.
params:
  fix_order: 11 38|152 40 18 44 54 55 59 111 847 7940 25001 211 1094 835 836 1100 1101 1102 1107 1109 25009 25057
  fix_first: +fix_third next{fix_second}
  fix_second: +fix_third next{fix_third}
  fix_third: +fix_order 25010[fix_instruction]
  fix_instruction: 25011 25012 25013
  fix_symbol: "55"
  fix_entry_type: "269"
  signed: recvWindow timestamp
  spot_order: >-
    +signed symbol side type timeInForce quantity|quoteOrderQty price|pegPriceType pegOffsetType pegOffsetValue stopPrice trailingDelta
    icebergQty newClientOrderId strategyId strategyType newOrderRespType selfTradePreventionMode computeCommissionRates quoteNotionalLimit
  replace: >-
    +spot_order cancelReplaceMode cancelOrderId cancelOrigClientOrderId cancelNewClientOrderId cancelRestrictions orderRateLimitExceededMode
  amend: +signed symbol orderId origClientOrderId newClientOrderId newQty
  list: +signed symbol listClientOrderId newOrderRespType selfTradePreventionMode
  old_oco: >-
    +list side quantity price stopPrice stopLimitPrice stopLimitTimeInForce trailingDelta limitClientOrderId limitIcebergQty limitStrategyId
    limitStrategyType stopClientOrderId stopIcebergQty stopStrategyId stopStrategyType isIsolated sideEffectType autoRepayAtCancel
  oco: >-
    +list side quantity aboveType aboveClientOrderId aboveIcebergQty abovePrice aboveStopPrice aboveTrailingDelta aboveTimeInForce
    aboveStrategyId aboveStrategyType abovePegPriceType abovePegOffsetType abovePegOffsetValue belowType belowClientOrderId belowIcebergQty
    belowPrice belowStopPrice belowTrailingDelta belowTimeInForce belowStrategyId belowStrategyType belowPegPriceType belowPegOffsetType
    belowPegOffsetValue aboveQuoteNotionalLimit belowQuoteNotionalLimit
  working: >-
    +list workingType workingSide workingClientOrderId workingPrice workingQuantity workingIcebergQty workingTimeInForce workingStrategyId
    workingStrategyType workingPegPriceType workingPegOffsetType workingPegOffsetValue pendingSide pendingQuantity isIsolated sideEffectType
    autoRepayAtCancel workingQuoteNotionalLimit
  oto: >-
    +working pendingType pendingClientOrderId pendingPrice pendingStopPrice pendingTrailingDelta pendingIcebergQty pendingTimeInForce
    pendingStrategyId pendingStrategyType pendingPegPriceType pendingPegOffsetType pendingPegOffsetValue pendingQuoteNotionalLimit
  otoco: >-
    +working pendingAboveType pendingAboveClientOrderId pendingAbovePrice pendingAboveStopPrice pendingAboveTrailingDelta
    pendingAboveIcebergQty pendingAboveTimeInForce pendingAboveStrategyId pendingAboveStrategyType pendingAbovePegPriceType
    pendingAbovePegOffsetType pendingAbovePegOffsetValue pendingBelowType pendingBelowClientOrderId pendingBelowPrice pendingBelowStopPrice
    pendingBelowTrailingDelta pendingBelowIcebergQty pendingBelowTimeInForce pendingBelowStrategyId pendingBelowStrategyType
    pendingBelowPegPriceType pendingBelowPegOffsetType pendingBelowPegOffsetValue pendingAboveQuoteNotionalLimit
    pendingBelowQuoteNotionalLimit
  margin_order: >-
    +signed symbol isIsolated side type quantity|quoteOrderQty price stopPrice newClientOrderId icebergQty newOrderRespType sideEffectType
    timeInForce selfTradePreventionMode autoRepayAtCancel newClientStrategyId strategyType
  futures_order: >-
    symbol side positionSide type timeInForce quantity reduceOnly price|priceMatch newClientOrderId stopPrice closePosition activationPrice
    callbackRate workingType priceProtect newOrderRespType selfTradePreventionMode goodTillDate stopLoss{ccxt_stop} takeProfit{ccxt_stop}
  ccxt_stop: triggerPrice # listed only so that the refusal can name another way
  algo_order: >-
    symbol side positionSide type algoType timeInForce quantity reduceOnly price|priceMatch clientAlgoId triggerPrice closePosition
    activatePrice activationPrice callbackRate workingType priceProtect newOrderRespType selfTradePreventionMode goodTillDate
  strategy_order: >-
    symbol side positionSide strategyType timeInForce quantity|quoteOrderQty reduceOnly price|priceMatch newClientStrategyId stopPrice
    activationPrice callbackRate workingType priceProtect newOrderRespType selfTradePreventionMode goodTillDate
  futures_edit: symbol side orderId origClientOrderId quantity price|priceMatch clientOrderId reduceOnly # ccxt passes the last two on
  option_order: symbol side type quantity price timeInForce reduceOnly postOnly newOrderRespType clientOrderId isMmp selfTradePreventionMode
  position: >-
    underlying windowTimeInMilliseconds frozenTimeInMilliseconds qtyLimit deltaLimit symbol leverage marginType positionSide amount type dualSidePosition multiAssetsMargin feeBurn
  convert: fromAsset toAsset fromAmount|toAmount walletType validTime quoteId
  convert_limit: baseAsset quoteAsset limitPrice baseAmount|quoteAmount side walletType expiredType
  withdrawal: >-
    coin network address addressTag amount withdrawOrderId transactionFeeFlag name walletType questionnaire originatorPii subAccountId
  transfer: >-
    asset amount type symbol isIsolated clientTranId email fromEmail toEmail fromId toId fromAccountType toAccountType fromSymbol toSymbol
    transFrom transTo futuresType transferDate transferSide
  loan: >-
    orderId loanCoin loanAmount collateralCoin collateralAmount loanTerm amount type collateralReturn direction marginCall repayAmount
    fullRepayment repaymentType adjustmentAmount loanAccountId collateralAccountId isFlexibleRate
  algo: symbol side positionSide quantity duration urgency clientAlgoId reduceOnly limitPrice stpMode
  custody_order: >-
    rail symbol side type timeInForce quantity|quoteOrderQty price stopPrice icebergQty asset allowExpressTrade newClientOrderId
  custody_oco: >-
    rail symbol side quantity price stopPrice stopLimitPrice stopLimitTimeInForce limitIcebergQty stopIcebergQty asset allowExpressTrade
    listClientOrderId limitClientOrderId stopClientOrderId
  equity: >-
    symbol quoteAsset side orderType price quantity|notional timeInForce tradingSession walletType clientOrderId tokenize
    tokenizedAssetSettleWalletType
  block_leg: symbol side type price quantity
  earn: productId projectId positionId asset amount type autoSubscribe sourceAccount destAccount redeemTo redeemAll
  ws: +signed returnRateLimits
  ws_token: listenToken returnRateLimits
  ws_order: +spot_order returnRateLimits
  ws_replace: +replace returnRateLimits
  ws_amend: +amend returnRateLimits
  ws_old_oco: +old_oco returnRateLimits
  ws_oco: +oco returnRateLimits
  ws_oto: +oto returnRateLimits
  ws_otoco: +otoco returnRateLimits
  # In a message for futures, ccxt repeats its own parameters beside Binance's. Binance documents none of them.
  ws_futures: +ws +futures_order clientOrderId postOnly
  ws_futures_edit: +ws +futures_edit
  ws_algo: +ws +algo_order clientOrderId stopLossPrice takeProfitPrice trailingPercent trailingTriggerPrice
  ws_cancel: +ws symbol orderId origClientOrderId newClientOrderId cancelRestrictions orderListId listClientOrderId algoId clientAlgoId

endpoints:
  # Spot: orders
  - {methods: [POST], paths: [/api/v3/order, /api/v3/sor/order], class: trade, effect: increases, value: market, attributes: spot, params: +spot_order}
  - {methods: [POST], paths: [/api/v3/order/test, /api/v3/sor/order/test], class: trade, effect: setting, attributes: spot, params: +spot_order}
  - {methods: [POST], paths: [/api/v3/order/cancelReplace], class: trade, effect: increases, value: market, attributes: spot, params: +replace}
  - {methods: [POST], paths: [/api/v3/order/oco], class: trade, effect: increases, value: market, attributes: old_oco, params: +old_oco}
  - {methods: [POST], paths: [/api/v3/orderList/oco], class: trade, effect: increases, value: market, attributes: oco, params: +oco}
  - {methods: [POST], paths: [/api/v3/orderList/oto, /api/v3/orderList/opo], class: trade, effect: increases, value: market, attributes: oto, params: +oto}
  - {methods: [POST], paths: [/api/v3/orderList/otoco, /api/v3/orderList/opoco], class: trade, effect: increases, value: market, attributes: otoco, params: +otoco}
  # This request can only lower the quantity of an open order, so it cancels a part of it.
  - {methods: [PUT], paths: [/api/v3/order/amend/keepPriority], class: trade, effect: stops, attributes: amend, params: +amend}
  - {methods: [DELETE], paths: [/api/v3/order, /api/v3/orderList], class: cancel, attributes: cancel_spot}
  - {methods: [DELETE], paths: [/api/v3/openOrders], class: cancel, attributes: cancel_all_spot}
  - methods: [GET]
    paths:
      - /api/v3/order
      - /api/v3/openOrders
      - /api/v3/allOrders
      - /api/v3/orderList
      - /api/v3/allOrderList
      - /api/v3/openOrderList
      - /api/v3/account
      - /api/v3/account/commission
      - /api/v3/myTrades
      - /api/v3/myPreventedMatches
      - /api/v3/myAllocations
      - /api/v3/myFilters
      - /api/v3/rateLimit/order
      - /api/v3/order/amendments
      - /api/v3/historicalTrades
    class: read
    attributes: symbol
  # Listen keys, which authenticate without a signature. All bots of an account get the same key, so DELETE would end the streams of the
  # others. It keeps the class token, which a policy must permit. An unused key expires after an hour.
  - {methods: [POST, PUT], paths: *listen, class: token, stand_ins: [/listenKey, /token]}
  - {methods: [DELETE], paths: *listen, class: token}
  # These two are signed.
  - {methods: [POST, PUT], paths: [/sapi/v1/equity/listenKey], class: token, stand_ins: [/listenKey]}
  - {methods: [POST, PUT, DELETE], paths: [/sapi/v1/userDataStream/isolated, /sapi/v1/equity/listenKey], class: token}
  # Transfers between sub-accounts by brokers and managers
  - methods: [POST]
    paths:
      - /sapi/v1/broker/transfer
      - /sapi/v1/broker/transfer/futures
      - /sapi/v1/broker/universalTransfer
      - /sapi/v1/managed-subaccount/deposit
      - /sapi/v1/managed-subaccount/withdraw
    class: transfer
    attributes: amount
    params: +signed +transfer
  - methods: [GET]
    paths:
      - /sapi/v1/broker/transfer
      - /sapi/v1/broker/transfer/futures
      - /sapi/v1/broker/universalTransfer
      - /sapi/v1/managed-subaccount/**
    class: read
    attributes: symbol
  # API keys and their rights. Reading the rights of the own key has the class read.
  - {methods: [GET], paths: [/sapi/v1/account/apiRestrictions], class: read}
  - methods: [GET, POST, PUT, DELETE]
    paths:
      - /sapi/v1/account/apiRestrictions/**
      - /sapi/v1/sub-account/subAccountApi/**
      - /sapi/v2/sub-account/subAccountApi/**
      - /sapi/v1/broker/subAccount
      - /sapi/v1/broker/subAccount/**
      - /sapi/v1/broker/subAccountApi
      - /sapi/v1/broker/subAccountApi/**
      - /sapi/v2/broker/subAccountApi/**
      - /sapi/v1/apiReferral/**
      - /sapi/v1/margin/apiKey
      - /sapi/v1/margin/apiKey/**
      - /sapi/v1/margin/api-key-list
    class: keymgmt
  - methods: [POST]
    paths:
      - /sapi/v1/sub-account/virtualSubAccount
      - /sapi/v1/sub-account/margin/enable
      - /sapi/v1/sub-account/futures/enable
      - /sapi/v1/sub-account/options/enable
      - /fapi/v1/apiReferral/customization
      - /fapi/v1/apiReferral/userCustomization
      - /sapi/v1/account/enableFastWithdrawSwitch
      - /sapi/v1/account/disableFastWithdrawSwitch
    class: keymgmt
  # Withdrawals and other payments out of the account
  - methods: [POST]
    paths:
      - /sapi/v1/capital/withdraw/apply
      - /sapi/v1/localentity/withdraw/apply
      - /sapi/v1/localentity/broker/withdraw/apply
    class: withdraw
    attributes: amount
    params: +signed +withdrawal
  - {methods: [POST], paths: [/sapi/v2/fiat/withdraw], class: withdraw, attributes: amount, params: +signed currency apiPaymentMethod amount accountInfo ext}
  - {methods: [POST], paths: [/sapi/v1/giftcard/createCode], class: withdraw, attributes: amount, params: +signed token amount}
  - {methods: [POST], paths: [/sapi/v1/giftcard/buyCode], class: withdraw, params: +signed baseToken faceToken baseTokenAmount discount}
  - {methods: [POST], paths: [/sapi/v1/fiatpayment/withdraw/apply], class: withdraw, params: +signed paymentChannel paymentMethod paymentAccount fiatCurrency amount}
  # The income of a miner goes to another user.
  - {methods: [POST], paths: [/sapi/v1/mining/hash-transfer/config], class: withdraw, params: +signed userName algo endDate startDate toPoolUser hashRate}
  # Transfers within the account
  - {methods: [POST], paths: [/sapi/v1/giftcard/redeemCode], class: transfer, params: +signed code externalUid}
  - methods: [POST]
    paths:
      - /sapi/v1/asset/transfer
      - /sapi/v1/sub-account/universalTransfer
      - /sapi/v1/sub-account/transfer/subToSub
      - /sapi/v1/sub-account/transfer/subToMaster
      - /sapi/v1/sub-account/futures/transfer
      - /sapi/v1/sub-account/futures/internalTransfer
      - /sapi/v1/sub-account/margin/transfer
      - /sapi/v1/futures/transfer
      - /sapi/v1/margin/transfer
      - /sapi/v1/margin/isolated/transfer
      - /sapi/v1/margin/loan
      - /sapi/v1/margin/repay
      - /sapi/v1/margin/borrow-repay
      - /papi/v1/marginLoan
      - /papi/v1/repayLoan
      - /papi/v1/asset-collection
      - /sapi/v1/portfolio/asset-collection
      - /sapi/v1/portfolio/bnb-transfer
      - /sapi/v3/sub-account/transfer
      - /eapi/v1/transfer
    class: transfer
    attributes: amount
    params: +signed +transfer
  - {methods: [POST], paths: [/papi/v1/bnb-transfer], class: transfer, attributes: amount, params: +signed +transfer}
  - {methods: [POST], paths: [/papi/v1/margin/repay-debt], class: transfer, attributes: amount, params: +signed asset amount specifyRepayAssets}
  - {methods: [POST], paths: [/papi/v1/auto-collection, /papi/v1/repay-futures-negative-balance, /sapi/v1/portfolio/repay, /sapi/v1/portfolio/auto-collection, /sapi/v1/portfolio/repay-futures-negative-balance], class: transfer, params: +signed from}
  - {methods: [POST], paths: [/sapi/v1/asset/dust, /sapi/v1/margin/dust], class: transfer, params: "+signed asset[] accountType"}
  - {methods: [POST], paths: [/sapi/v1/asset/convert-transfer, /sapi/v1/asset/convert-transfer/**], class: transfer, params: +signed clientTranId asset amount targetAsset accountType}
  - {methods: [POST], paths: [/sapi/v1/capital/deposit/credit-apply], class: transfer, params: +signed depositId txId subAccountId subUserId}
  - methods: [POST]
    paths:
      - /sapi/v1/simple-earn/flexible/subscribe
      - /sapi/v1/simple-earn/flexible/redeem
      - /sapi/v1/simple-earn/locked/subscribe
      - /sapi/v1/simple-earn/locked/redeem
      - /sapi/v1/eth-staking/eth/stake
      - /sapi/v2/eth-staking/eth/stake
      - /sapi/v1/eth-staking/eth/redeem
      - /sapi/v1/eth-staking/wbeth/wrap
      - /sapi/v1/eth-staking/wbeth/unwrap
      - /sapi/v1/sol-staking/sol/stake
      - /sapi/v1/sol-staking/sol/redeem
    class: transfer
    params: +signed +earn
  - {methods: [POST], paths: [/sapi/v1/simple-earn/flexible/setAutoSubscribe, /sapi/v1/simple-earn/locked/setAutoSubscribe, /sapi/v1/simple-earn/locked/setRedeemOption], class: transfer, params: +signed +earn}
  - methods: [POST]
    paths: [/sapi/v1/staking/purchase, /sapi/v1/staking/redeem, /sapi/v1/staking/setAutoStaking, /sapi/v1/staking/stake, /sapi/v1/staking/unstake]
    class: transfer
    params: +signed product productId positionId amount renewable stakingAsset autoRestake
  - {methods: [POST], paths: [/sapi/v1/lending/daily/purchase, /sapi/v1/lending/daily/redeem, /sapi/v1/lending/customizedFixed/purchase], class: transfer, params: +signed productId projectId amount type lot}
  - {methods: [POST], paths: [/sapi/v1/portfolio/earn-asset-transfer], class: transfer, attributes: amount, params: +signed asset transferType amount}
  # These change shares into tokens and back.
  - methods: [POST]
    paths: [/sapi/v1/equity/tokenized/mint, /sapi/v1/equity/tokenized/redeem]
    class: transfer
    params: >-
      +signed underlyingAsset underlyingAssetAmount tokenizedAsset tokenizedAssetAmount clientOrderId tokenizedAssetSettleWalletType
  - {methods: [POST], paths: [/sapi/v1/cl/transfer], class: transfer, params: +signed transferType transferAssetType quantity}
  - {methods: [POST], paths: [/sapi/v1/custodian/walletTransfer, /sapi/v1/custodian/custodianTransfer], class: transfer, attributes: amount, params: +signed rail asset amount clientOrderId}
  - {methods: [POST], paths: [/sapi/v1/custodian/undoTransfer], class: transfer, params: +signed rail originTransferId}
  - {methods: [POST], paths: [/sapi/v1/capital/contract/convertible-coins], class: transfer, params: +signed coin enable}
  - methods: [POST]
    paths:
      - /sapi/v1/loan/borrow
      - /sapi/v1/loan/repay
      - /sapi/v1/loan/adjust/ltv
      - /sapi/v1/loan/customize/margin_call
      - /sapi/v1/loan/flexible/repay
      - /sapi/v1/loan/flexible/adjust/ltv
      - /sapi/v2/loan/flexible/borrow
      - /sapi/v2/loan/flexible/repay
      - /sapi/v2/loan/flexible/adjust/ltv
      - /sapi/v1/loan/vip/borrow
      - /sapi/v1/loan/vip/renew
      - /sapi/v1/loan/vip/repay
    class: transfer
    attributes: loan
    params: +signed +loan
  # Orders that run for some time, and products that change one coin into another
  - {methods: [POST], paths: [/sapi/v1/algo/futures/newOrderTwap, /sapi/v1/algo/futures/newOrderVp, /sapi/v1/algo/spot/newOrderTwap], class: trade, effect: increases, value: market, attributes: algo, params: +signed +algo}
  - {methods: [DELETE], paths: [/sapi/v1/algo/futures/order, /sapi/v1/algo/spot/order], class: cancel, scope: strategy, attributes: strategy_stop}
  - {methods: [DELETE], paths: [/sapi/v1/custodian/cancelOrder, /sapi/v1/custodian/cancelOcoOrder, /sapi/v1/custodian/cancelOrdersBySymbol], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/sapi/v1/equity/order/cancel, /sapi/v1/equity/order/cancel-all, /sapi/v1/mining/hash-transfer/config/cancel], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/sapi/v1/custodian/order], class: trade, effect: increases, value: market, attributes: spot, params: +signed +custody_order}
  - {methods: [POST], paths: [/sapi/v1/custodian/ocoOrder], class: trade, effect: increases, value: market, attributes: old_oco, params: +signed +custody_oco}
  - {methods: [POST], paths: [/sapi/v1/equity/order/place], class: trade, effect: increases, value: stated, attributes: equity, params: +signed +equity}
  - {methods: [POST], paths: [/sapi/v1/equity/account/disclaimer, /eapi/v1/stock/contract, /fapi/v1/stock/contract, /papi/v1/um/stock/contract], class: trade, effect: setting, scope: account, params: +signed} # accept terms
  - {methods: [POST], paths: [/sapi/v1/accumulator/product/subscribe], class: trade, effect: increases, value: none, params: +signed projectId orderId depositAmount}
  - {methods: [POST], paths: [/sapi/v1/otc/quotes, /sapi/v1/otc/orders], class: trade, effect: increases, value: none, params: +signed fromCoin toCoin requestCoin requestAmount quoteId}
  - {methods: [POST], paths: [/sapi/v1/blvt/subscribe, /sapi/v1/blvt/redeem], class: trade, effect: increases, value: none, params: +signed tokenName cost amount}
  - {methods: [POST], paths: [/sapi/v1/bswap/swap], class: trade, effect: increases, value: none, params: +signed quoteAsset baseAsset quoteQty}
  - {methods: [POST], paths: [/sapi/v1/bswap/liquidityAdd, /sapi/v1/bswap/liquidityRemove, /sapi/v1/bswap/claimRewards], class: trade, effect: increases, value: none, params: +signed poolId type asset quantity shareAmount}
  - {methods: [POST], paths: [/sapi/v1/dci/product/subscribe, /sapi/v1/dci/product/auto_compound/edit], class: trade, effect: increases, value: none, params: +signed id orderId depositAmount autoCompoundPlan positionId AutoCompoundPlan}
  - {methods: [POST], paths: [/sapi/v1/lending/auto-invest/redeem, /sapi/v1/lending/auto-invest/plan/edit-status], class: trade, effect: increases, value: none, params: +signed indexId requestId redemptionPercentage planId status}
  - {methods: [POST], paths: [/sapi/v1/lending/auto-invest/one-off], class: trade, effect: increases, value: none, params: +signed sourceType requestId subscriptionAmount sourceAsset flexibleAllowedToUse planId indexId}
  - methods: [POST]
    paths: [/sapi/v1/lending/auto-invest/plan/add, /sapi/v1/lending/auto-invest/plan/edit]
    class: trade
    effect: increases
    value: none
    params: >-
      +signed sourceType requestId planId planType indexId subscriptionAmount subscriptionCycle subscriptionStartDay subscriptionStartWeekday
      subscriptionStartTime sourceAsset flexibleAllowedToUse
  - {methods: [POST], paths: [/sapi/v1/portfolio/mint, /sapi/v1/portfolio/redeem], class: trade, effect: increases, value: none, params: +signed fromAsset targetAsset amount}
  - {methods: [POST], paths: [/sapi/v1/margin/exchange-small-liability], class: trade, effect: increases, value: none, params: +signed assetNames}
  - methods: [POST]
    paths:
      - /sapi/v1/bnbBurn
      - /sapi/v1/margin/max-leverage
      - /sapi/v1/portfolio/delta-mode
      - /sapi/v1/portfolio/margin-call-level
      - /sapi/v1/portfolio/repay-futures-switch
      - /papi/v1/repay-futures-switch
    class: trade
    effect: setting
    scope: account
    attributes: margin_setting
    params: +signed spotBNBBurn interestBNBBurn maxLeverage symbol deltaEnabled autoRepay marginCallLevel
  - methods: [POST]
    paths:
      - /sapi/v1/margin/isolated/account
    class: trade
    effect: setting
    attributes: margin_setting
    params: +signed spotBNBBurn interestBNBBurn maxLeverage symbol deltaEnabled autoRepay marginCallLevel
  - {methods: [DELETE], paths: [/sapi/v1/portfolio/margin-call-level], class: trade, effect: setting, scope: account, attributes: margin_setting, params: +signed symbol}
  - {methods: [DELETE], paths: [/sapi/v1/margin/isolated/account], class: trade, effect: setting, attributes: margin_setting, params: +signed symbol}
  # Margin orders
  - {methods: [POST], paths: [/sapi/v1/margin/order], class: trade, effect: increases, value: market, attributes: spot, params: +margin_order}
  - {methods: [POST], paths: [/sapi/v1/margin/order/oco, /papi/v1/margin/order/oco], class: trade, effect: increases, value: market, attributes: old_oco, params: +old_oco}
  - {methods: [POST], paths: [/sapi/v1/margin/order/oto], class: trade, effect: increases, value: market, attributes: oto, params: +oto}
  - {methods: [POST], paths: [/sapi/v1/margin/order/otoco], class: trade, effect: increases, value: market, attributes: otoco, params: +otoco}
  - {methods: [POST], paths: [/sapi/v1/convert/getQuote, /sapi/v1/convert/acceptQuote, /fapi/v1/convert/getQuote, /fapi/v1/convert/acceptQuote], class: trade, effect: increases, value: none, params: +signed +convert}
  - {methods: [POST], paths: [/sapi/v1/convert/limit/placeOrder], class: trade, effect: increases, value: none, params: +signed +convert_limit}
  - {methods: [DELETE], paths: [/sapi/v1/margin/order, /sapi/v1/margin/openOrders, /sapi/v1/margin/orderList], class: cancel, attributes: cancel_by_path}
  - {methods: [POST], paths: [/sapi/v1/convert/limit/cancelOrder], class: cancel}
  # Orders and changes of positions: futures, options and portfolio margin
  - {methods: [POST], paths: [/fapi/v1/order/test], class: trade, effect: setting, attributes: futures, params: +signed +futures_order}
  - {methods: [POST], paths: [/fapi/v1/order, /dapi/v1/order, /papi/v1/um/order, /papi/v1/cm/order], class: trade, effect: increases, value: market, attributes: futures, params: +signed +futures_order}
  - {methods: [PUT], paths: [/fapi/v1/order, /dapi/v1/order, /papi/v1/um/order, /papi/v1/cm/order], class: trade, effect: increases, value: market, attributes: futures_edit, params: +signed +futures_edit}
  - {methods: [POST], paths: [/fapi/v1/batchOrders, /dapi/v1/batchOrders], class: trade, effect: increases, value: market, attributes: "batchOrders[futures]", params: "+signed batchOrders[futures_order]"}
  - {methods: [PUT], paths: [/fapi/v1/batchOrders, /dapi/v1/batchOrders], class: trade, effect: increases, value: market, attributes: "batchOrders[futures_edit]", params: "+signed batchOrders[futures_edit]"}
  - {methods: [POST], paths: [/fapi/v1/algoOrder, /dapi/v1/algoOrder, /papi/v1/um/algo/order], class: trade, effect: increases, value: market, attributes: futures, params: +signed +algo_order}
  - {methods: [POST], paths: [/papi/v1/um/conditional/order, /papi/v1/cm/conditional/order], class: trade, effect: increases, value: market, attributes: conditional, params: +signed +strategy_order}
  - {methods: [POST], paths: [/papi/v1/margin/order], class: trade, effect: increases, value: market, attributes: spot, params: +margin_order}
  - {methods: [POST], paths: [/eapi/v1/order], class: trade, effect: increases, value: none, attributes: option, params: +signed +option_order}
  - {methods: [POST], paths: [/eapi/v1/batchOrders], class: trade, effect: increases, value: none, attributes: "orders[option]", params: "+signed orders[option_order]"}
  # Block trades of options. A PUT request only extends the offer.
  - {methods: [POST], paths: [/eapi/v1/block/order/create], class: trade, effect: increases, value: none, attributes: "legs[option]", params: "+signed liquidity legs[block_leg]"}
  - {methods: [POST], paths: [/eapi/v1/block/order/execute], class: trade, effect: increases, value: none, params: +signed blockOrderMatchingKey}
  - {methods: [PUT], paths: [/eapi/v1/block/order/create], class: trade, effect: increases, value: none, params: +signed blockOrderMatchingKey}
  - {methods: [DELETE], paths: [/eapi/v1/block/order/create], class: cancel}
  - methods: [POST]
    paths:
      - /fapi/v1/multiAssetsMargin
      - /fapi/v1/feeBurn
      - /eapi/v1/mmpSet
      - /papi/v1/um/feeBurn
    class: trade
    effect: setting
    scope: account
    attributes: position_setting
    params: +signed +position
  - methods: [POST]
    paths:
      - /fapi/v1/leverage
      - /fapi/v1/marginType
      - /fapi/v1/positionMargin
      - /fapi/v1/positionSide/dual
      - /eapi/v1/mmpReset
      - /dapi/v1/leverage
      - /dapi/v1/marginType
      - /dapi/v1/positionMargin
      - /dapi/v1/positionSide/dual
      - /papi/v1/um/leverage
      - /papi/v1/um/positionSide/dual
      - /papi/v1/cm/leverage
      - /papi/v1/cm/positionSide/dual
    class: trade
    effect: setting
    attributes: position_setting
    params: +signed +position
  - methods: [DELETE]
    paths:
      - /fapi/v1/order
      - /fapi/v1/allOpenOrders
      - /fapi/v1/batchOrders
      - /fapi/v1/algoOrder
      - /fapi/v1/algoOpenOrders
      - /dapi/v1/order
      - /dapi/v1/allOpenOrders
      - /dapi/v1/batchOrders
      - /dapi/v1/algoOrder
      - /dapi/v1/algoOpenOrders
      - /eapi/v1/order
      - /eapi/v1/batchOrders
      - /eapi/v1/allOpenOrders
      - /eapi/v1/allOpenOrdersByUnderlying
      - /papi/v1/um/order
      - /papi/v1/um/allOpenOrders
      - /papi/v1/um/algo/order
      - /papi/v1/um/algo/allOpenOrders
      - /papi/v1/um/conditional/order
      - /papi/v1/um/conditional/allOpenOrders
      - /papi/v1/cm/order
      - /papi/v1/cm/allOpenOrders
      - /papi/v1/cm/conditional/order
      - /papi/v1/cm/conditional/allOpenOrders
      - /papi/v1/margin/order
      - /papi/v1/margin/allOpenOrders
      - /papi/v1/margin/orderList
    class: cancel
    attributes: cancel_by_path
  - {methods: [POST], paths: [/fapi/v1/countdownCancelAll], class: cancel, sets_timer: true, attributes: cancel_by_path}
  - {methods: [POST], paths: [/dapi/v1/countdownCancelAll, /eapi/v1/countdownCancelAll, /eapi/v1/countdownCancelAllHeartBeat], class: cancel, attributes: symbol}
  # Requests that change nothing
  - {methods: [POST], paths: [/sapi/v1/asset/get-funding-asset, /sapi/v3/asset/getUserAsset, /sapi/v1/asset/dust-btc, /sapi/v1/broker/rebate/historicalRecord], class: read, attributes: symbol}
  - methods: [GET]
    paths:
      - /sapi/v1/account/**
      - /sapi/v1/asset/**
      - /sapi/v3/asset/getUserAsset
      - /sapi/v1/accountSnapshot
      - /sapi/v1/capital/**
      - /sapi/v1/localentity/**
      - /sapi/v1/margin/**
      - /sapi/v1/sub-account/**
      - /sapi/v2/sub-account/**
      - /sapi/v3/sub-account/**
      - /sapi/v4/sub-account/**
      - /sapi/v1/simple-earn/**
      - /sapi/v1/eth-staking/**
      - /sapi/v2/eth-staking/**
      - /sapi/v1/sol-staking/**
      - /sapi/v1/bfusd/account
      - /sapi/v1/bfusd/quota
      - /sapi/v1/bfusd/history/*
      - /sapi/v1/rwusd/account
      - /sapi/v1/rwusd/quota
      - /sapi/v1/rwusd/history/*
      - /sapi/v1/onchain-yields/account
      - /sapi/v1/onchain-yields/locked/**
      - /sapi/v1/soft-staking/list
      - /sapi/v1/soft-staking/history/*
      - /sapi/v1/convert/**
      - /sapi/v1/futures/**
      - /sapi/v1/fiat/**
      - /sapi/v1/pay/transactions
      - /sapi/v1/accumulator/**
      - /sapi/v1/algo/**
      - /sapi/v1/apipartner/**
      - /sapi/v1/blvt/**
      - /sapi/v1/bnbBurn
      - /sapi/v1/broker/info
      - /sapi/v1/broker/rebate/**
      - /sapi/v1/bswap/**
      - /sapi/v1/c2c/**
      - /sapi/v1/copyTrading/**
      - /sapi/v1/dci/**
      - /sapi/v1/equity/**
      - /sapi/v1/giftcard/**
      - /sapi/v1/lending/**
      - /sapi/v1/loan/**
      - /sapi/v2/loan/**
      - /sapi/v1/mining/**
      - /sapi/v1/nft/**
      - /sapi/v1/rebate/taxQuery
      - /sapi/v1/spot/delist-schedule
      - /sapi/v1/staking/**
      - /sapi/v2/portfolio/**
      - /sapi/v1/cl/**
      - /sapi/v2/cl/**
      - /sapi/v1/custodian/**
      - /sapi/v1/fiatpayment/**
      - /sapi/v1/marketing/referral/reward/history
      - /sapi/v1/ocbs/orders
      - /sapi/v1/otc/**
      - /sapi/v3/accountStatus
      - /sapi/v3/apiTradingStatus
      - /sapi/v1/portfolio/**
      - /sapi/v1/system/status
      - /fapi/v1/**
      - /fapi/v2/**
      - /fapi/v3/**
      - /dapi/v1/**
      - /dapi/v2/**
      - /eapi/v1/**
      - /papi/v1/**
      - /papi/v2/**
    class: read
    attributes: symbol
  - {methods: [GET], paths: *public, class: read}
  # The WebSocket API for credential.sign. The gateway uses sockets instead.
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [order.test, sor.order.test], class: trade, effect: setting, attributes: "params{spot}", params: "id method params{spot_order}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [order.place, sor.order.place], class: trade, effect: increases, value: market, attributes: "params{spot}", params: "id method params{spot_order}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [order.cancelReplace], class: trade, effect: increases, value: market, attributes: "params{spot}", params: "id method params{replace}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [orderList.place], class: trade, effect: increases, value: market, attributes: "params{old_oco}", params: "id method params{old_oco}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [orderList.place.oco], class: trade, effect: increases, value: market, attributes: "params{oco}", params: "id method params{oco}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [orderList.place.oto, orderList.place.opo], class: trade, effect: increases, value: market, attributes: "params{oto}", params: "id method params{oto}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [orderList.place.otoco, orderList.place.opoco], class: trade, effect: increases, value: market, attributes: "params{otoco}", params: "id method params{otoco}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [order.amend.keepPriority], class: trade, effect: stops, attributes: "params{amend}", params: "id method params{amend}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [order.cancel, orderList.cancel, openOrders.cancelAll], class: cancel, attributes: "params{symbol}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [order.status, openOrders.status, allOrders, orderList.status, openOrderLists.status, allOrderLists, myTrades, myPreventedMatches, myAllocations, account.status, account.commission, account.rateLimits.orders, order.amendments, myFilters], class: read, attributes: "params{symbol}"}
  - {methods: [WS], paths: [/ws-api/v3], rpc_methods: [session.logon, userDataStream.start, userDataStream.subscribe.signature], class: token}

tokens: ["param:listenKey"]
public_socket_hosts: [data-stream.binance.vision, nbstream.binance.com, vstream.binance.com]
sockets: # web-socket-api.md and web-socket-streams.md; for futures, the messages of ccxt, go-binance and nautilus_trader
  - name: spot
    hosts:
      ws-api.binance.com: api.binance.com
      ws-api.binance.us: api.binance.us
      demo-ws-api.binance.com: demo-api.binance.com
      ws-api.testnet.binance.vision: testnet.binance.vision
    paths: [/ws-api/v3]
    tokens: ["json:/params/listenToken"]
    framing: binance-sbe
    <<: &api
      ports: ["9443"]
      query: returnRateLimits timeUnit responseFormat sbeSchemaId sbeSchemaVersion
      message_name: json('/method')
      id: /id
      schemes: # after session.logon, messages need no signature
        - {<<: *ws, match: &signed_message {has: ["json:/params/signature"]}}
        - {<<: *ws_key, match: *signed_message}
        - {<<: *ws_rsa, match: *signed_message}
      refusals:
        - {when: clock, body: '{"id":"{json:/id}","status":400,"error":{"code":-1021,"msg":"{message}"}}'}
        - {when: rate-limit, body: '{"id":"{json:/id}","status":429,"error":{"code":-1003,"msg":"{message}"}}'}
        - {body: '{"id":"{json:/id}","status":400,"error":{"code":-2010,"msg":"{message}"}}'}
      rate_limits:
        - &connections {content: [none], per: address, limit: 300, window: 5m}
        - {effects: [increases, reduces], per: credential, exceeded: *too_many_orders}
      incoming:
        id: field('/id')
        status: if(has('/status'), field('/status'), '500')
        body: [/result, /error] # these are the bodies of REST
        fill: all(is('/event/e', 'executionReport'), not(is('/event/x', 'NEW')))
    messages:
      - &session {rpc_methods: [session.logon, session.status, session.logout], class: read, params: "id method params{ws}"}
      - {rpc_methods: [userDataStream.subscribe, userDataStream.subscribe.signature], class: read, params: "id method params{ws}"}
      - {rpc_methods: [userDataStream.subscribe.listenToken], class: read, params: "id method params{ws_token}"}
      - {rpc_methods: [order.test, sor.order.test], class: trade, effect: setting, attributes: "params{ws_spot}", params: "id method params{ws_order}"}
      - {rpc_methods: [order.place, sor.order.place], <<: &order {class: trade, effect: increases, value: market}, attributes: "params{ws_spot}", params: "id method params{ws_order}"}
      - {rpc_methods: [order.cancelReplace], <<: *order, attributes: "params{ws_spot}", params: "id method params{ws_replace}"}
      - {rpc_methods: [orderList.place], <<: *order, attributes: "params{ws_old_oco}", params: "id method params{ws_old_oco}"}
      - {rpc_methods: [orderList.place.oco], <<: *order, attributes: "params{ws_oco}", params: "id method params{ws_oco}"}
      - {rpc_methods: [orderList.place.oto, orderList.place.opo], <<: *order, attributes: "params{ws_oto}", params: "id method params{ws_oto}"}
      - {rpc_methods: [orderList.place.otoco, orderList.place.opoco], <<: *order, attributes: "params{ws_otoco}", params: "id method params{ws_otoco}"}
      - {rpc_methods: [order.amend.keepPriority], class: trade, effect: stops, attributes: "params{ws_amend}", params: "id method params{ws_amend}"}
      - {rpc_methods: [order.cancel, orderList.cancel], class: cancel, attributes: "params{cancel_spot}", params: "id method params{ws_cancel}"}
      - {rpc_methods: [openOrders.cancelAll], class: cancel, attributes: "params{cancel_all_spot}", params: "id method params{ws_cancel}"}
      - rpc_methods: [order.status, openOrders.status, allOrders, orderList.status, openOrderLists.status, allOrderLists, myTrades, myPreventedMatches,
          myAllocations, account.status, account.commission, account.rateLimits.orders, order.amendments, myFilters, session.subscriptions,
          userDataStream.unsubscribe, ping, time, exchangeInfo, executionRules, depth, trades.recent, trades.historical, trades.aggregate,
          blockTrades.historical, klines, uiKlines, avgPrice, ticker, ticker.24hr, ticker.tradingDay, ticker.price, ticker.book, referencePrice,
          referencePrice.calculation]
        <<: &query {class: read, attributes: "params{symbol}", params: "id method params{*}"}
  # Spot has no listen keys any more. For futures, userDataStream.start is missing, because its answer has one; bots request it over REST.
  - name: usd-m
    <<: *api
    hosts: {ws-fapi.binance.com: fapi.binance.com, testnet.binancefuture.com: testnet.binancefuture.com}
    paths: [/ws-fapi/v1]
    messages: &futures_messages
      - *session
      - {rpc_methods: [order.place], <<: *order, attributes: "params{ws_futures}", params: "id method params{ws_futures}"}
      - {rpc_methods: [order.modify], <<: *order, attributes: "params{ws_futures_edit}", params: "id method params{ws_futures_edit}"}
      - {rpc_methods: [algoOrder.place], <<: *order, attributes: "params{ws_futures}", params: "id method params{ws_algo}"}
      - {rpc_methods: [order.cancel, algoOrder.cancel], class: cancel, attributes: "params{cancel_by_path}", params: "id method params{ws_cancel}"}
      - rpc_methods: [order.status, account.status, account.balance, account.position, v2/account.status, v2/account.balance, v2/account.position,
          ping, time, depth, ticker.price, ticker.book]
        <<: *query
  - name: coin-m
    <<: *api
    hosts: {ws-dapi.binance.com: dapi.binance.com, testnet.binancefuture.com: testnet.binancefuture.com}
    paths: [/ws-dapi/v1]
    messages: *futures_messages
  # nautilus_trader sends its key also to /market/ws and /public/ws, which are public.
  - &streams
    name: streams
    hosts:
      stream.binance.com: api.binance.com
      stream.binance.us: api.binance.us
      margin-stream.binance.com: api.binance.com
      fstream.binance.com: fapi.binance.com
      dstream.binance.com: dapi.binance.com
      demo-stream.binance.com: demo-api.binance.com
      demo-fstream.binance.com: demo-fapi.binance.com
      demo-dstream.binance.com: demo-dapi.binance.com
      stream.testnet.binance.vision: testnet.binance.vision
      stream.binancefuture.com: testnet.binancefuture.com
      fstream.binancefuture.com: testnet.binancefuture.com
      dstream.binancefuture.com: testnet.binancefuture.com
    ports: ["9443"]
    paths: [/ws, /ws/*, /ws/*/**, /stream, /private/ws, /private/ws/*, /private/stream, /market/ws, /public/ws,
      /pm/ws, /pm/ws/*, /pm/stream, /pm-classic/ws, /pm-classic/ws/*, /pm-classic/stream]
    query: listenKey streams events timeUnit
    tokens: ["query:listenKey"]
    token_lists: ["query:streams", "json:/params"]
    token_in_path: true
    message_name: json('/method')
    messages: [{rpc_methods: [SUBSCRIBE, UNSUBSCRIBE, LIST_SUBSCRIPTIONS, SET_PROPERTY, GET_PROPERTY], class: read, params: "id method params[]"}]
    refusals: [{body: '{"id":"{json:/id}","error":{"code":2,"msg":"{message}"}}'}]
    rate_limits: [*connections]
    incoming:
      fill: >-
        all(single(field('/e', '/data/e'), '^(executionReport|ORDER_TRADE_UPDATE|ACCOUNT_UPDATE)$'), not(eq(field('/x', '/o/x', '/data/x', '/data/o/x'), 'NEW')))
  - {<<: *streams, name: equity-streams, hosts: {nbstream.binance.com: api.binance.com}, paths: [/equity/ws, /equity/ws/*, /equity/stream]} # as in ccxt
  # Market data in SBE needs an API key (sbe-market-data-streams.md).
  - <<: *streams
    name: sbe-streams
    hosts: {stream-sbe.binance.com: api.binance.com, demo-stream-sbe.binance.com: demo-api.binance.com, stream-sbe.testnet.binance.vision: testnet.binance.vision}
    paths: [/ws, /ws/*, /stream]
    tokens: []
    token_lists: []
    token_in_path: false
    headers: [X-MBX-APIKEY]
    schemes: [{name: key, match: {content: [none]}, strip: ["header:X-MBX-APIKEY"], place: [{at: "header:X-MBX-APIKEY", value: cred('api_key')}]}]
    incoming: {}

fix: # fix-api.md and fix/schemas/spot-fix-oe.xml
  - name: order-entry
    addresses:
      fix-oe.binance.com:9000: api.binance.com
      demo-fix-oe.binance.com:9000: demo-api.binance.com
      fix-oe.testnet.binance.vision:9000: testnet.binance.vision
    versions: [FIX.4.4]
    rules: {no_resend: true}
    logon: 25000 25035 25036 9406
    key_hint: &fix_key_hint Binance accepts only Ed25519 keys for FIX; store one in the credential, and give the lease --key-type ed25519
    schemes: &fix_schemes
      - name: logon
        needs: [ed25519_key]
        strip: ["json:/553", "json:/96"]
        time: fix_ms(json('/52'))
        window: opt(json('/25000'))
        sign: ed25519(cred('ed25519_key'), join('\1', 'A', json('/49'), json('/56'), json('/34'), json('/52')))
        place: [{at: "json:/553", value: cred('api_key')}, {at: "json:/96", value: b64(signature)}]
    groups: {73: 11, 25010: 25011}
    messages:
      - {rpc_methods: [D], <<: *order, attributes: fix_spot, params: 25000 +fix_order 25032}
      - {rpc_methods: [XCN], <<: *order, attributes: fix_spot, params: 25000 +fix_order 25033 25038 37 25034 41 25002}
      - {rpc_methods: [E], <<: *order, attributes: "73{fix_list}", params: "25000 25014 1385 25046 73{fix_first}"}
      - {rpc_methods: [XAK], class: trade, effect: stops, attributes: fix_amend, params: 25000 11 41 37 55 38}
      - {rpc_methods: [F], class: cancel, attributes: fix_cancel, params: 25000 11 41 37 25015 66 55 25002}
      - {rpc_methods: [q], class: cancel, attributes: fix_cancel, params: 25000 11 55 530}
      - {rpc_methods: [XLQ], class: read, params: 25000 6136}
    answers:
      id_tags: [11, 25014, 25034]
      id: if(is('/35', 'N'), field('/25014'), if(is('/150', '0', '8'), field('/11'), ''))
      unknown: is('/25016', '-1000', '-1001', '-1006', '-1007')
    refusals: # with the tags of Binance's dictionary, which has no BusinessMessageReject
      - {types: [D, XCN], each_order: &fix_report "35=8 11 38 40?2 54?1 55?NONE 44 152 60={now} 150=8 14=0 32=0 39=8 25016=-2010 58={message}"}
      - {types: [E], each_order: *fix_report, once: "35=N 55 25014 1385 429=2 431=7 1386=99 60={now}"}
      - {types: [F], once: "35=9 11?NONE 41 37 25015 66 55?NONE 434=1 25016=-2011 58={message}"}
      - {types: [q], once: "35=r 55?NONE 11?NONE 530=1 531=0 532=99 25016=-2011 58={message}"}
      - {types: [XAK], once: "35=XAR 11?NONE 41 37 55?NONE 38?0 25016=-2038 58={message}"}
      - &fix_reject {once: "35=3 45={34} 372={35} 373=99 25016=-2010 58={message}"}
    try_again: {25016: "-1003"}
    rate_limits: [{rpc_methods: [A], per: credential, limit: 15, window: 30s}]
  - name: drop-copy
    addresses:
      fix-dc.binance.com:9000: api.binance.com
      demo-fix-dc.binance.com:9000: demo-api.binance.com
      fix-dc.testnet.binance.vision:9000: testnet.binance.vision
    <<: &fix_reading
      versions: [FIX.4.4]
      rules: {no_resend: true}
      logon: 25000 25035 25036 9406
      key_hint: *fix_key_hint
      schemes: *fix_schemes
      refusals: [*fix_reject]
      try_again: {25016: "-1003"}
    messages: [{rpc_methods: [XLQ], class: read, params: 25000 6136}]
    rate_limits: [{rpc_methods: [A], per: credential, limit: 15, window: 30s}]
  - name: market-data # fix/schemas/spot-fix-md.xml
    addresses:
      fix-md.binance.com:9000: api.binance.com
      demo-fix-md.binance.com:9000: demo-api.binance.com
      fix-md.testnet.binance.vision:9000: testnet.binance.vision
    <<: *fix_reading
    groups: {146: 55, 267: 269}
    messages:
      - {rpc_methods: [V], class: read, params: "25000 262 263 264 266 146[fix_symbol] 267[fix_entry_type]"}
      - {rpc_methods: [x], class: read, params: 25000 320 559 55}
      - {rpc_methods: [XLQ], class: read, params: 25000 6136}
    rate_limits: [{rpc_methods: [A], per: credential, limit: 300, window: 300s}]

environments:
  - name: production
    hosts: [api.binance.com, api-gcp.binance.com, api1.binance.com, api2.binance.com, api3.binance.com, api4.binance.com, fapi.binance.com,
      dapi.binance.com, eapi.binance.com, papi.binance.com, ws-api.binance.com]
  - {name: us, hosts: [api.binance.us], replace: {api.binance.com: api.binance.us}, without_paths: &wallet [/sapi/**]}
  - name: demo
    hosts: [demo-api.binance.com, demo-fapi.binance.com, demo-dapi.binance.com, demo-ws-api.binance.com, testnet.binancefuture.com] # ccxt uses the last for WebSockets
    replace: {api.binance.com: demo-api.binance.com, fapi.binance.com: demo-fapi.binance.com, dapi.binance.com: demo-dapi.binance.com}
    without_paths: *wallet
  - {name: testnet, hosts: [testnet.binance.vision, ws-api.testnet.binance.vision], replace: {api.binance.com: testnet.binance.vision}, without_paths: *wallet}
  - {name: futures-testnet, hosts: [testnet.binancefuture.com], replace: {fapi.binance.com: testnet.binancefuture.com, dapi.binance.com: testnet.binancefuture.com}}

# Sources: rest-api.md and errors.md for spot, and github.com/binance/binance-connector-js for the other APIs. The stop orders of COIN-M are
# listed as ccxt lists them.
account:
  empty: "[]"
  interval: 12s # a reading of USD-M weighs 10, and 2 for each symbol; an address may use 2,400 in a minute
  lag: 2m
  selectors: timestamp recvWindow signature symbol orderId origClientOrderId startTime endTime limit
  spacing: 4s
  # With the codes -1000, -1001, -1006 and -1007 the outcome is unknown. With the status 409, a part of the request was executed.
  rejected: >-
    all(any(eq(status, '400'), eq(status, '401'), eq(status, '418'), eq(status, '429'), all(eq(status, '409'), has('/data/newOrderResponse/code'))),
    not(is('/code', '', '-1000', '-1001', '-1004', '-1006', '-1007', '-3000', '-3044')),
    not(is('/data/newOrderResponse/code', '-1000', '-1001', '-1006', '-1007')),
    not(has('/data/newOrderResponse/orderId')))
  # developers.binance.com, derivatives, "General Info": these three answers with the status 503 are failures. Other ones leave the
  # outcome unknown. For spot, "HTTP Return Codes" calls the outcome of every status 5xx unknown.
  overloaded: >-
    all(eq(status, '503'), any(starts_with(path, '/fapi/'), starts_with(path, '/dapi/')),
    any(is('/code', '-1008'), is('/msg', 'Service Unavailable.', 'Internal error; unable to process your request. Please try again.')))
  timers: # developers.binance.com, USD-M futures, "Auto-Cancel All Open Orders"; each request has the weight 10
    - name: um
      markets: [um, um-btc]
      arm: {method: POST, url: "https://fapi.binance.com/fapi/v1/countdownCancelAll?symbol={symbol}&countdownTime={timeout_ms}"}
      check: {url: "https://fapi.binance.com/fapi/v1/openOrders?symbol={symbol}"}
  key_rejected: is('/code', '-1002', '-1022', '-2008', '-2014', '-2015')
  key:
    - request: {url: "https://api.binance.com/sapi/v1/account/apiRestrictions"}
      may_withdraw: on('/enableWithdrawals')
      permissions: >-
        cat(if(on('/enableReading'), 'read,', ''), if(on('/enableSpotAndMarginTrading'), 'spot,', ''), if(on('/enableMargin'), 'margin,', ''),
        if(on('/enableFutures'), 'futures,', ''), if(on('/enableVanillaOptions'), 'options,', ''), if(on('/enableFixApiTrade'), 'fix,', ''),
        if(any(on('/enableInternalTransfer'), on('/permitsUniversalTransfer')), 'transfer,', ''), if(on('/enableWithdrawals'), 'withdraw', ''))
      addresses: if(on('/ipRestrict'), 'restricted', '')
      expires: field('/tradingAuthorityExpirationTime') # of the permission for spot and margin
    - {request: {url: &spot_account "https://api.binance.com/api/v3/account?omitZeroBalances=true"}, account_id: "field('/uid')"}
    - {request: {url: "https://fapi.binance.com/fapi/v3/account"}}
  obstacles:
    - request: {url: "https://api.binance.com/sapi/v1/account/apiRestrictions"}
      cases:
        - kinds: [spot]
          if: all(is('/enableSpotAndMarginTrading', 'false'), not(on('/enableFixApiTrade')))
          because: the key may not trade spot; turn on "Enable Spot & Margin Trading" for it
        - kinds: [margin]
          if: all(is('/enableSpotAndMarginTrading', 'false'), not(on('/enablePortfolioMarginTrading')))
          because: the key may not trade on margin; turn on "Enable Spot & Margin Trading" for it
        - kinds: [futures]
          if: all(is('/enableFutures', 'false'), not(on('/enablePortfolioMarginTrading')))
          because: the key may not trade futures; turn on "Enable Futures" for it
  quotas:
    - for: [/api/v3/]
      limit: 6000
      window: 1m
      weights: {/account: 20, /openOrders: 80, "/openOrders?symbol": 6, /ticker/price: 4}
    - for: [/fapi/, /dapi/]
      limit: 2400
      window: 1m
      weights: {/account: 5, /balance: 5, /positionRisk: 5, /income: 30, /dapi/v1/income: 20, Orders: 40, "Orders?symbol": 1, /ticker/price: 2}
  test_orders:
    - markets: [spot]
      method: POST
      url: https://api.binance.com/api/v3/order?symbol={symbol}&side=BUY&type=LIMIT_MAKER&quantity={qty}&price={price}&newClientOrderId={client_id}
      cancel: {method: DELETE, url: "https://api.binance.com/api/v3/order?symbol={symbol}&orderId={id}"}
    - markets: [um, um-btc]
      settings: {url: "https://fapi.binance.com/fapi/v1/positionSide/dual"}
      if: is('/dualSidePosition', 'true')
      method: POST
      url: https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side=BUY&positionSide=LONG&type=LIMIT&timeInForce=GTX&quantity={qty}&price={price}&newClientOrderId={client_id}
      cancel: &um_test_cancel {method: DELETE, url: "https://fapi.binance.com/fapi/v1/order?symbol={symbol}&orderId={id}"}
    - markets: [um, um-btc]
      method: POST
      url: https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side=BUY&type=LIMIT&timeInForce=GTX&quantity={qty}&price={price}&newClientOrderId={client_id}
      cancel: *um_test_cancel
  closing:
    orders:
      - {markets: [spot], method: POST, url: "https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type=MARKET&quantity={qty}&newClientOrderId={client_id}"}
      - markets: [spot]
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type=LIMIT&timeInForce=IOC&quantity={qty}&price={price}&newClientOrderId={client_id}
      - markets: [margin]
        list: cross-margin
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&side={side_upper}&sideEffectType=AUTO_REPAY&type=MARKET&quantity={qty}
      - markets: [margin]
        list: isolated-margin
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&isIsolated=TRUE&side={side_upper}&sideEffectType=AUTO_REPAY&type=MARKET&quantity={qty}
      - markets: [um, um-btc] # hedge mode refuses reduceOnly
        if: &hedged is('/positionSide', 'LONG', 'SHORT')
        method: POST
        url: https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side={side_upper}&type=MARKET&quantity={qty}&positionSide={field:/positionSide}
      - {markets: [um, um-btc], method: POST, url: "https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side={side_upper}&type=MARKET&quantity={qty}&reduceOnly=true"}
      - {markets: [cm], if: *hedged, method: POST, url: "https://dapi.binance.com/dapi/v1/order?symbol={symbol}&side={side_upper}&type=MARKET&quantity={qty}&positionSide={field:/positionSide}"}
      - {markets: [cm], method: POST, url: "https://dapi.binance.com/dapi/v1/order?symbol={symbol}&side={side_upper}&type=MARKET&quantity={qty}&reduceOnly=true"}
      # The same as immediate limit orders, for a market that refuses market orders.
      - markets: [um, um-btc]
        if: *hedged
        method: POST
        url: https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&timeInForce=IOC&price={price}&quantity={qty}&positionSide={field:/positionSide}
      - {markets: [um, um-btc], method: POST, url: "https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&timeInForce=IOC&price={price}&quantity={qty}&reduceOnly=true"}
      - {markets: [cm], if: *hedged, method: POST, url: "https://dapi.binance.com/dapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&timeInForce=IOC&price={price}&quantity={qty}&positionSide={field:/positionSide}"}
      - {markets: [cm], method: POST, url: "https://dapi.binance.com/dapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&timeInForce=IOC&price={price}&quantity={qty}&reduceOnly=true"}
    cancel:
      - {list: spot, method: DELETE, url: "https://api.binance.com/api/v3/order?symbol={symbol}&orderId={id}"}
      - {list: cross-margin, method: DELETE, url: "https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&orderId={id}"}
      - {list: isolated-margin, method: DELETE, url: "https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&isIsolated=TRUE&orderId={id}"}
      - {list: um, method: DELETE, url: "https://fapi.binance.com/fapi/v1/order?symbol={symbol}&orderId={id}"}
      - {list: cm, method: DELETE, url: "https://dapi.binance.com/dapi/v1/order?symbol={symbol}&orderId={id}"}
      - {list: um-stops, method: DELETE, url: "https://fapi.binance.com/fapi/v1/algoOrder?algoId={id}"}
      - {list: cm-stops, method: DELETE, url: "https://dapi.binance.com/dapi/v1/algoOrder?algoId={id}"}
    stops: # trailingTime is -1 while a trailing stop waits for its stopPrice
      - list: spot
        if: all(is('/trailingTime', '-1'), contains('/type', 'LIMIT'))
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&stopPrice={trigger}&trailingDelta={field:/trailingDelta}&timeInForce=GTC&price={price}&newClientOrderId={client_id}
      - list: spot
        if: is('/trailingTime', '-1')
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&stopPrice={trigger}&trailingDelta={field:/trailingDelta}&newClientOrderId={client_id}
      - list: spot
        if: all(on('/trailingDelta'), contains('/type', 'LIMIT'))
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&trailingDelta={field:/trailingDelta}&timeInForce=GTC&price={price}&newClientOrderId={client_id}
      - list: spot
        if: on('/trailingDelta')
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&trailingDelta={field:/trailingDelta}&newClientOrderId={client_id}
      - list: spot
        if: &at_market is('/type', 'STOP_LOSS', 'TAKE_PROFIT')
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&stopPrice={trigger}&newClientOrderId={client_id}
      - list: spot
        if: &with_limit is('/type', 'STOP_LOSS_LIMIT', 'TAKE_PROFIT_LIMIT')
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&stopPrice={trigger}&timeInForce=GTC&price={price}&newClientOrderId={client_id}
      - list: spot
        if: &plain_limit is('/type', 'LIMIT', 'LIMIT_MAKER')
        method: POST
        url: https://api.binance.com/api/v3/order?symbol={symbol}&side=SELL&type=LIMIT&quantity={qty}&timeInForce=GTC&price={price}&newClientOrderId={client_id}
      - list: cross-margin
        if: *at_market
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&side={side_upper}&sideEffectType=AUTO_REPAY&type={field:/type}&quantity={qty}&stopPrice={trigger}
      - list: cross-margin
        if: *with_limit
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&side={side_upper}&sideEffectType=AUTO_REPAY&type={field:/type}&quantity={qty}&stopPrice={trigger}&timeInForce=GTC&price={price}
      - list: cross-margin
        if: *plain_limit
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&side={side_upper}&sideEffectType=AUTO_REPAY&type=LIMIT&quantity={qty}&timeInForce=GTC&price={price}
      - list: isolated-margin
        if: *at_market
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&isIsolated=TRUE&side={side_upper}&sideEffectType=AUTO_REPAY&type={field:/type}&quantity={qty}&stopPrice={trigger}
      - list: isolated-margin
        if: *with_limit
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&isIsolated=TRUE&side={side_upper}&sideEffectType=AUTO_REPAY&type={field:/type}&quantity={qty}&stopPrice={trigger}&timeInForce=GTC&price={price}
      - list: isolated-margin
        if: *plain_limit
        method: POST
        url: https://api.binance.com/sapi/v1/margin/order?symbol={symbol}&isIsolated=TRUE&side={side_upper}&sideEffectType=AUTO_REPAY&type=LIMIT&quantity={qty}&timeInForce=GTC&price={price}
      - list: um
        if: *hedged
        method: POST
        url: https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&quantity={qty}&timeInForce=GTC&price={price}&positionSide={field:/positionSide}
      - list: um
        method: POST
        url: https://fapi.binance.com/fapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&quantity={qty}&timeInForce=GTC&price={price}&reduceOnly=true
      - list: cm
        if: *hedged
        method: POST
        url: https://dapi.binance.com/dapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&quantity={qty}&timeInForce=GTC&price={price}&positionSide={field:/positionSide}
      - list: cm
        method: POST
        url: https://dapi.binance.com/dapi/v1/order?symbol={symbol}&side={side_upper}&type=LIMIT&quantity={qty}&timeInForce=GTC&price={price}&reduceOnly=true
    futures_stops:
      - list: um-stops
        if: all(is('/positionSide', 'BOTH'), is('/orderType', 'STOP_MARKET', 'TAKE_PROFIT_MARKET'))
        method: POST
        url: https://fapi.binance.com/fapi/v1/algoOrder?algoType=CONDITIONAL&symbol={symbol}&side={side_upper}&type={field:/orderType}&quantity={qty}&triggerPrice={trigger}&workingType={field:/workingType}&reduceOnly=true
      - list: um-stops
        if: all(is('/positionSide', 'BOTH'), is('/orderType', 'STOP', 'TAKE_PROFIT'))
        method: POST
        url: https://fapi.binance.com/fapi/v1/algoOrder?algoType=CONDITIONAL&symbol={symbol}&side={side_upper}&type={field:/orderType}&quantity={qty}&triggerPrice={trigger}&workingType={field:/workingType}&reduceOnly=true&timeInForce=GTC&price={price}
      - list: cm-stops
        if: all(is('/positionSide', 'BOTH'), is('/orderType', 'STOP_MARKET', 'TAKE_PROFIT_MARKET'))
        method: POST
        url: https://dapi.binance.com/dapi/v1/algoOrder?algoType=CONDITIONAL&symbol={symbol}&side={side_upper}&type={field:/orderType}&quantity={qty}&triggerPrice={trigger}&workingType={field:/workingType}&reduceOnly=true
      - list: cm-stops
        if: all(is('/positionSide', 'BOTH'), is('/orderType', 'STOP', 'TAKE_PROFIT'))
        method: POST
        url: https://dapi.binance.com/dapi/v1/algoOrder?algoType=CONDITIONAL&symbol={symbol}&side={side_upper}&type={field:/orderType}&quantity={qty}&triggerPrice={trigger}&workingType={field:/workingType}&reduceOnly=true&timeInForce=GTC&price={price}
    pairs:
      - list: spot
        if: all(is('/type', 'STOP_LOSS'), not(on('/trailingDelta')))
        link: &order_list if(is('/orderListId', '-1'), '', field('/orderListId'))
        method: POST
        url: https://api.binance.com/api/v3/orderList/oco?symbol={symbol}&side=SELL&quantity={qty}&aboveType=LIMIT_MAKER&abovePrice={other_price}&aboveClientOrderId={client_id}&belowStopPrice={trigger}&belowType=STOP_LOSS
      - list: spot
        if: all(is('/type', 'STOP_LOSS_LIMIT'), not(on('/trailingDelta')))
        link: *order_list
        method: POST
        url: https://api.binance.com/api/v3/orderList/oco?symbol={symbol}&side=SELL&quantity={qty}&aboveType=LIMIT_MAKER&abovePrice={other_price}&aboveClientOrderId={client_id}&belowStopPrice={trigger}&belowType=STOP_LOSS_LIMIT&belowPrice={price}&belowTimeInForce=GTC
    positions: # netAsset is the balance minus the loan and its interest
      - market: margin
        wallet: cross-margin
        request: {url: "https://api.binance.com/sapi/v1/margin/account", rows: /userAssets, no_access: &no_margin "is('/code', '-2015', '-1002', '-3003', '-11001')"}
        position: {qty: field('/netAsset'), skip: "not(eq(field('/asset'), base_of(symbol)))"}
        collateral: yes
      - market: margin
        wallet: isolated-margin
        request: {url: "https://api.binance.com/sapi/v1/margin/isolated/account", rows: /assets, no_access: *no_margin}
        position: {symbol: field('/symbol'), qty: field('/baseAsset/netAsset')}
        collateral: not(positive(number('/quoteAsset/borrowed')))
    lots:
      - markets: [spot, margin]
        request: {url: "https://api.binance.com/api/v3/exchangeInfo?symbol={symbol}", rows: /symbols, children: /filters}
        status: >-
          if(is('/status', '', 'TRADING'), if(all(has('/orderTypes'), not(contains('/orderTypes', 'MARKET'))), 'limit_only', ''),
          if(is('/status', 'CANCEL_ONLY'), 'cancel_only', 'halted'))
        step: if(is('/filterType', 'LOT_SIZE'), field('/stepSize'), '')
        min_qty: if(is('/filterType', 'LOT_SIZE'), field('/minQty'), '')
        max_qty: if(is('/filterType', 'MARKET_LOT_SIZE'), field('/maxQty'), '')
        max_limit_qty: if(is('/filterType', 'LOT_SIZE'), field('/maxQty'), '')
        min_value: field('/minNotional')
        max_value: if(on('/applyMaxToMarket'), field('/maxNotional'), '')
        max_limit_value: field('/maxNotional')
        band:
          lowest_buy: field('/bidMultiplierDown', '/multiplierDown')
          highest_buy: field('/bidMultiplierUp', '/multiplierUp')
          lowest_sell: field('/askMultiplierDown', '/multiplierDown')
          highest_sell: field('/askMultiplierUp', '/multiplierUp')
        tick: field('/tickSize')
        base: find('/symbols', '/symbol', symbol, '/baseAsset')
        quote: find('/symbols', '/symbol', symbol, '/quoteAsset')
      - &futures_lots
        markets: [um, um-btc]
        request: {url: "https://fapi.binance.com/fapi/v1/exchangeInfo", rows: /symbols}
        skip: not(eq(field('/symbol'), symbol))
        max_qty: if(is('/filters/2/filterType', 'MARKET_LOT_SIZE'), field('/filters/2/maxQty'), '')
        max_limit_qty: field('/filters/1/maxQty')
        status: >-
          lookup(field('/status', '/contractStatus'), '', 'PRE_DELIVERING', 'reduce_only', 'PRE_SETTLE', 'reduce_only',
          'PENDING_TRADING', 'halted', 'DELIVERING', 'halted', 'DELIVERED', 'halted', 'SETTLING', 'halted', 'CLOSE', 'halted')
        band:
          highest_buy: field('/filters/4/multiplierUp', '/filters/5/multiplierUp', '/filters/6/multiplierUp')
          lowest_sell: field('/filters/4/multiplierDown', '/filters/5/multiplierDown', '/filters/6/multiplierDown')
        tick: field('/filters/0/tickSize')
        step: field('/filters/1/stepSize')
        min_qty: field('/filters/1/minQty')
        min_value: cat(opt(field('/filters/3/notional')), opt(field('/filters/4/notional')), opt(field('/filters/5/notional')))
      - {<<: *futures_lots, markets: [cm], request: {url: "https://dapi.binance.com/dapi/v1/exchangeInfo", rows: /symbols}}
  orders:
    # A key without the right for a market gets the same error as an invalid key (-2015), or -1002 from the wallet's API.
    - name: spot-algo
      read_first: true
      market: spot
      open: {url: "https://api.binance.com/sapi/v1/algo/spot/openOrders", rows: /orders, no_access: &no_right "is('/code', '-2015', '-1002')"}
      order: &strategy
        id: field('/algoId')
        client_id: field('/clientAlgoId')
        symbol: field('/symbol')
        side: field('/side')
        qty: number('/totalQty')
        filled: number('/executedQty')
        created: field('/bookTime')
      cancel: {method: DELETE, url: "https://api.binance.com/sapi/v1/algo/spot/order?algoId={id}"}
    - name: spot
      market: spot
      open: {url: "https://api.binance.com/api/v3/openOrders"}
      open_in_symbol: {url: "https://api.binance.com/api/v3/openOrders?symbol={symbol}", not_found: &no_symbol "is('/code', '-1121')"}
      most_symbols: 13 # each weighs 6, and all together 80
      order: &spot_order
        id: field('/orderId')
        client_id: field('/clientOrderId')
        symbol: field('/symbol')
        side: field('/side')
        qty: number('/origQty')
        quote_qty: number('/origQuoteOrderQty')
        price: number('/price')
        trigger: field('/stopPrice')
        filled: number('/executedQty')
        cost: number('/cummulativeQuoteQty')
        ended: is('/status', 'FILLED', 'CANCELED', 'REJECTED', 'EXPIRED', 'EXPIRED_IN_MATCH')
        created: field('/time', '/transactTime')
      cancel: {method: DELETE, url: "https://api.binance.com/api/v3/openOrders?symbol={symbol}"}
      lookup: {url: "https://api.binance.com/api/v3/order?symbol={symbol}&orderId={id}", row: "", not_found: "is('/code', '-2013', '-2026')"}
      recent: &all_orders {url: "https://api.binance.com/api/v3/allOrders?symbol={symbol}&startTime={since_ms}&limit=1000", limit: 1000}
      history: {<<: *all_orders, no_access: *no_right, not_found: *no_symbol}
      fees:
        request: {url: "https://api.binance.com/api/v3/myTrades?symbol={symbol}&orderId={id}&limit=1000", limit: 1000}
        <<: &commission
          qty: number('/qty')
          fee: if(starts_with(symbol, field('/commissionAsset')), number('/commission'), '0')
          quote_fee: if(ends_with(symbol, field('/commissionAsset')), number('/commission'), '0')
          other_fee: if(any(starts_with(symbol, field('/commissionAsset')), ends_with(symbol, field('/commissionAsset'))), '0', number('/commission'))
          other_fee_asset: field('/commissionAsset')
      answer:
        children: [/orderReports, /newOrderResponse, /data/newOrderResponse]
        order: {skip: "not(has('/status'))"}
        fees: {rows: /fills, <<: *commission}
      cancel_answer: # a cancellation gives the order a new client ID, and transactTime is the time of the cancellation
        children: [/orderReports, /cancelResponse, /data/cancelResponse]
        order:
          client_id: field('/origClientOrderId')
          created: field('/time')
          skip: not(all(any(starts_with(path, '/api/v3/'), eq(path, '/ws-api/v3')), has('/executedQty')))
      report: # fix-api.md, "ExecutionReport"
        order:
          id: field('/37')
          client_id: field('/41', '/11')
          symbol: field('/55')
          side: lookup(field('/54'), 'unknown', '1', 'buy', '2', 'sell')
          qty: number('/38')
          quote_qty: number('/152')
          price: number('/44')
          trigger: field('/1102')
          filled: field('/14')
          cost: field('/25017')
          ended: is('/39', '2', '4', 'C')
      oco: {second_id: /orders/1/orderId}
    - name: cross-margin
      not_counted: margin orders
      market: margin
      open: {url: "https://api.binance.com/sapi/v1/margin/openOrders", no_access: *no_margin}
      cancel_only: true
      order: *spot_order
      cancel: {method: DELETE, url: "https://api.binance.com/sapi/v1/margin/openOrders?symbol={symbol}"}
    - name: isolated-margin
      not_counted: margin orders
      market: margin
      symbols: {url: "https://api.binance.com/sapi/v1/margin/isolated/account", rows: /assets, no_access: *no_margin}
      open: {url: "https://api.binance.com/sapi/v1/margin/openOrders?symbol={symbol}&isIsolated=TRUE", no_access: *no_margin}
      cancel_only: true
      order: *spot_order
      cancel: {method: DELETE, url: "https://api.binance.com/sapi/v1/margin/openOrders?symbol={symbol}&isIsolated=TRUE"}
    - name: um-algo
      read_first: true
      market: um-algo
      open: {url: "https://api.binance.com/sapi/v1/algo/futures/openOrders", rows: /orders, no_access: *no_right}
      order:
        <<: *strategy
        reduce_only: &closes >-
          any(on('/reduceOnly'), on('/closePosition'),
          all(is('/side', 'SELL'), is('/positionSide', 'LONG')), all(is('/side', 'BUY'), is('/positionSide', 'SHORT')))
      cancel: {method: DELETE, url: "https://api.binance.com/sapi/v1/algo/futures/order?algoId={id}"}
    - name: um-stops
      read_first: true
      open:
        url: https://fapi.binance.com/fapi/v1/openAlgoOrders
        no_access: *no_right
        order: &um_market {market: "if(ends_with(field('/symbol'), 'BTC'), 'um-btc', 'um')"}
      open_in_symbol: {url: "https://fapi.binance.com/fapi/v1/openAlgoOrders?symbol={symbol}", no_access: *no_right, not_found: *no_symbol, order: *um_market}
      most_symbols: &most_contracts 32 # each weighs 1, and all together 40
      order: &stop_order
        id: field('/algoId')
        client_id: field('/clientAlgoId')
        symbol: field('/symbol')
        side: field('/side')
        qty: number('/quantity')
        price: if(contains('/orderType', 'MARKET'), '', number('/price'))
        trigger: field('/triggerPrice')
        reduce_only: *closes
        created: field('/createTime')
      lookup: &stop_lookup
        url: https://fapi.binance.com/fapi/v1/algoOrder?algoId={id}
        row: ""
        not_found: is('/code', '-2013')
        order: {<<: *um_market, ended: &never_fired "all(is('/algoStatus', 'CANCELED', 'EXPIRED', 'REJECTED'), not(on('/actualOrderId')))"}
      cancelled_stop: if(all(single(path, '^(/fapi/v1/algoOrder|/ws-fapi/v1)$'), is('/code', '200')), field('/algoId'), '')
      cancel: {method: DELETE, url: "https://fapi.binance.com/fapi/v1/algoOpenOrders?symbol={symbol}"}
    - name: um
      open: {url: "https://fapi.binance.com/fapi/v1/openOrders", no_access: *no_right, order: *um_market}
      open_in_symbol: {url: "https://fapi.binance.com/fapi/v1/openOrders?symbol={symbol}", no_access: *no_right, not_found: *no_symbol, order: *um_market}
      most_symbols: *most_contracts
      order: &futures_order
        id: field('/orderId')
        client_id: field('/clientOrderId')
        symbol: field('/symbol')
        side: field('/side')
        qty: number('/origQty')
        filled: number('/executedQty')
        cost: if(has('/cumQuote'), field('/cumQuote'), times(number('/executedQty'), number('/avgPrice')))
        price: if(contains('/type', 'MARKET'), '', number('/price'))
        trigger: field('/stopPrice')
        reduce_only: *closes
        created: field('/time')
      answer: {row: "", order: {<<: *um_market, ended: "is('/status', 'FILLED', 'EXPIRED')"}}
      lookup: &futures_lookup
        url: https://fapi.binance.com/fapi/v1/order?symbol={symbol}&orderId={id}
        row: ""
        not_found: is('/code', '-2013')
        order: {<<: *um_market, ended: &futures_ended "is('/status', 'FILLED', 'CANCELED', 'REJECTED', 'EXPIRED', 'EXPIRED_IN_MATCH')"}
      cancel: {method: DELETE, url: "https://fapi.binance.com/fapi/v1/allOpenOrders?symbol={symbol}"}
      cancel_answer:
        order:
          <<: *um_market
          ended: is('/status', 'CANCELED')
          skip: not(all(single(path, '^(/fapi/v1/(order|batchOrders)|/ws-fapi/v1)$'), has('/executedQty')))
      history:
        url: https://fapi.binance.com/fapi/v1/allOrders?symbol={symbol}&startTime={since_ms}&limit=1000
        limit: 1000
        no_access: *no_right
        not_found: *no_symbol
        order:
          <<: *um_market
          ended: *futures_ended
          forced: single(field('/clientOrderId'), '^(autoclose-|adl_autoclose$|settlement_autoclose-)') # a liquidation, an automatic deleveraging or a settlement
    - name: cm-stops
      read_first: true
      market: cm
      quotes: [USD]
      open: {url: "https://dapi.binance.com/dapi/v1/openAlgoOrders", no_access: *no_right}
      open_in_symbol: {url: "https://dapi.binance.com/dapi/v1/openAlgoOrders?symbol={symbol}", no_access: *no_right, not_found: *no_symbol}
      most_symbols: *most_contracts
      order: *stop_order
      lookup: {<<: *stop_lookup, url: "https://dapi.binance.com/dapi/v1/algoOrder?algoId={id}", order: {ended: *never_fired}}
      cancelled_stop: if(all(single(path, '^(/dapi/v1/algoOrder|/ws-dapi/v1)$'), is('/code', '200')), field('/algoId'), '')
      cancel: {method: DELETE, url: "https://dapi.binance.com/dapi/v1/algoOpenOrders?symbol={symbol}"}
    - name: cm
      market: cm
      quotes: [USD]
      open: {url: "https://dapi.binance.com/dapi/v1/openOrders", no_access: *no_right}
      open_in_symbol: {url: "https://dapi.binance.com/dapi/v1/openOrders?symbol={symbol}", no_access: *no_right, not_found: *no_symbol}
      most_symbols: *most_contracts
      order: {<<: *futures_order, cost: "''"} # the quantity counts contracts
      lookup: {<<: *futures_lookup, url: "https://dapi.binance.com/dapi/v1/order?symbol={symbol}&orderId={id}", order: {ended: *futures_ended}}
      cancel: {method: DELETE, url: "https://dapi.binance.com/dapi/v1/allOpenOrders?symbol={symbol}"}
      cancel_answer:
        order:
          ended: is('/status', 'CANCELED')
          skip: not(all(single(path, '^(/dapi/v1/(order|batchOrders)|/ws-dapi/v1)$'), has('/executedQty')))
  not_covered: [options, portfolio margin, convert orders, orders for shares, custodial orders, auto-invest plans, grid bots]
  # A margin account has balances of coins, and no position in a symbol. A short position has a negative amount, in hedge mode too.
  positions:
    - request: {url: "https://fapi.binance.com/fapi/v3/positionRisk", no_access: *no_right}
      position: {<<: [*um_market, &position {symbol: field('/symbol'), qty: field('/positionAmt')}]}
      <<: &position_settings # version 3 states neither
        leverage: if(has('/leverage'), field('/leverage'), divided(number('/notional'), number('/positionInitialMargin')))
        margin_mode: if(has('/isolatedWallet'), if(eq(number('/isolatedWallet'), '0'), 'cross', 'isolated'), field('/marginType'))
    - {market: cm, quotes: [USD], request: {url: "https://dapi.binance.com/dapi/v1/positionRisk", no_access: *no_right}, position: *position, <<: *position_settings}
  # Contracts settle in these coins. Other coins count neither as equity nor as flows: a fall of the collateral's price is no result of trading.
  balances: # LDBTC is BTC in flexible savings, but LDO is a coin
    - request: {url: *spot_account, rows: /balances, no_access: *no_right}
      asset: if(single(field('/asset'), '^LD..'), capture(field('/asset'), '^LD(.*)'), field('/asset'))
      amount: plus(field('/free'), field('/locked'))
      available: if(single(field('/asset'), '^LD..'), '0', field('/free'))
  equity:
    - markets: [um]
      request: {url: "https://fapi.binance.com/fapi/v3/account", rows: /assets, no_access: *no_right}
      skip: not(any(contains('/asset', 'USD'), is('/asset', 'BNFCR', 'U')))
      value: field('/marginBalance')
      collateral: answer('/totalMarginBalance') # in multi-assets mode, it has the other coins too
      flows:
        - request: {url: "https://fapi.binance.com/fapi/v1/income?startTime={since_ms}&limit=1000", limit: 1000, next_page: {number: page}, no_access: *no_right}
          # The equity lacks BNB. So a fee in it counts as a deposit that is gone at once.
          is_fee: is('/asset', 'BNB')
          asset: if(is('/asset', 'BNB'), 'BNB', 'USD')
          amount: if(is('/asset', 'BNB'), neg(number('/income')), number('/income'))
          id: field('/tranId')
          booked: field('/time')
          not_outflow: not(contains('/incomeType', 'TRANSFER'))
          skip: >-
            if(is('/asset', 'BNB'), not(is('/incomeType', 'COMMISSION')), any(not(any(contains('/asset', 'USD'), is('/asset', 'BNFCR', 'U'))),
            is('/incomeType', 'REALIZED_PNL', 'FUNDING_FEE', 'COMMISSION', 'COMMISSION_REBATE', 'FEE_RETURN', 'INSURANCE_CLEAR', 'DELIVERED_SETTELMENT'),
            not(any(contains('/incomeType', 'TRANSFER', 'COIN_SWAP', 'AUTO_EXCHANGE'), positive(number('/income'))))))
  withdrawals: # each request has the weight 18,000, and an account may use 180,000 in a minute
    - request: {url: "https://api.binance.com/sapi/v1/capital/withdraw/history?startTime={since_ms}&endTime={now_ms}", limit: 1000, no_access: *no_right}
      id: field('/id')
      asset: field('/coin')
      amount: neg(field('/amount'))
      time: field('/applyTime')

batches:
  - paths: [/fapi/v1/batchOrders, /dapi/v1/batchOrders, /eapi/v1/batchOrders]
    errors: {"": '{"code":-2010,"msg":"{message}"}'}
    try_again: {"-2010": "-1003"}
    answer: "[]"
refusals:
  - {when: rate-limit, status: 429, body: '{"code":-1003,"msg":"{message}"}'}
  - {when: clock, status: 400, body: '{"code":-1021,"msg":"{message}"}'}
  - {status: 400, body: '{"code":-2010,"msg":"{message}"}'}
redact: [listenKey, listenToken, token, apiKey, secretKey]

test_fields:
  binanceus: {api_key: apiKey, secret: secret}
  binancecoinm: {api_key: apiKey, secret: secret}
  binanceusdm: {api_key: apiKey, secret: secret}
  binance: {api_key: apiKey, secret: secret}
  "binance#ed25519": {api_key: apiKey, ed25519_key: secret}
  "binance#rsa": {api_key: apiKey, rsa_key: secret}

sample_url: https://api.binance.com/api/v3/account?recvWindow=5000

notes:
  review_fills: spot and USD-M, for up to 20 symbols from `--symbols`
  review_outflows: coin withdrawals; stablecoin transfers out of USD-M
  review_rights: yes, but not edits to the IP allowlist
  websocket_orders: spot, USD-M
  websockets: spot has no listen keys, so use `userDataStream.subscribe.signature`; request futures listen keys over REST; all bots share one, so deleting it needs permission for `token` requests
  key_check: permissions, whether there is an IP allowlist, expiry of the spot permission
  fix: 'spot; the real key must be Ed25519, and so must the lease: `--key-type ed25519`'
  fix_value: as over REST
  fix_exits: sales of the bot's own coins; `XAK`
  rate_limits: 'after a 429 with the code -1015, the node pauses new orders with that key; after a 418 (IP ban), it pauses all requests under the same rate limit'
