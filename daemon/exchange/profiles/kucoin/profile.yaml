# KuCoin, spot and futures. www.kucoin.com/docs-new/authentication
# Clients that use ccxt also send a partner signature. It is made with a key that ccxt publishes, and covers the timestamp, the partner and
# the API key. The keys of other partners are secret, so Warder sends their clients' requests without the partner's headers.
name: kucoin
title: KuCoin
order_id: [/data/orderId, /data/0/orderId, /data/data/0/id, /data/items/0/orderId, /data/newOrderId]
hosts: [api.kucoin.com, api-futures.kucoin.com, api-broker.kucoin.com, openapi-v2.kucoin.com]
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
rate_limits: # kucoin.com/docs-new/rate-limit
  # Orders use the pool Spot or Futures, depending on the host.
  - paths: [/api/v1/orders, /api/v1/orders/**, /api/v1/hf/orders, /api/v1/hf/orders/**, /api/v1/stop-order, /api/v1/stop-order/**, /api/v1/fills, /api/v1/hf/fills]
    per: credential
    window: 30s
    response: &pool {remaining: Gw-Ratelimit-Remaining, limit: Gw-Ratelimit-Limit, reset: Gw-Ratelimit-Reset}
  # A response does not name its pool.
  - {per: endpoint, window: 30s, response: *pool}
# The code means an internal error.
unknown_outcome: {status: 500, body: '{"code":"500000","msg":"{message}"}'}
spot_needs_coins: true
clock: {unit: ms, window: 5s}
schemes:
  - &partner
    name: partner
    signature_covers: [method, path, query, body]
    match: {headers: [KC-API-PARTNER]}
    strip: ["header:KC-API-KEY", "header:KC-API-SIGN", "header:KC-API-PASSPHRASE"]
    drop:
      - if: not(any(eq(opt(header('KC-API-PARTNER')), 'ccxt'), eq(opt(header('KC-API-PARTNER')), 'ccxtfutures')))
        at: ["header:KC-API-PARTNER", "header:KC-API-PARTNER-SIGN", "header:KC-API-PARTNER-VERIFY", "header:KC-BROKER-NAME"]
    insert:
      - {at: "header:KC-API-TIMESTAMP", value: ts, if_absent: true}
      - {at: "header:KC-API-KEY-VERSION", value: "'2'", if_absent: true}
    time: header('KC-API-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query_decoded))"}] # the signed query is not percent-encoded
    sign: hmac('sha256', cred('secret'), cat(header('KC-API-TIMESTAMP'), method, target, body))
    place:
      - &key {at: "header:KC-API-KEY", value: cred('api_key')}
      - &passphrase {at: "header:KC-API-PASSPHRASE", value: "b64(hmac('sha256', cred('secret'), cred('passphrase')))"}
      - &signature {at: "header:KC-API-SIGN", value: b64(signature)}
      - at: "header:KC-API-PARTNER-SIGN"
        if: any(eq(opt(header('KC-API-PARTNER')), 'ccxt'), eq(opt(header('KC-API-PARTNER')), 'ccxtfutures'))
        value: "b64(hmac('sha256', if(eq(header('KC-API-PARTNER'), 'ccxt'), '9e58cc35-5b5e-4133-92ec-166e3f077cb8', '1b327198-f30c-4f14-a0ac-918871282f15'), cat(header('KC-API-TIMESTAMP'), header('KC-API-PARTNER'), cred('api_key'))))"
  - <<: *partner
    name: plain
    match: {}
    drop: []
    place: [*key, *passphrase, *signature]
controls: [markets, no-borrowing, max-leverage]
no_exits: [margin]
markets:
  spot: &spot {kind: spot, bounds_purchases: true, symbol: "{base}-{quote}", ticker: {url: "https://api.kucoin.com/api/v1/market/orderbook/level1?symbol={symbol}", price: /data/price, spacing: 700ms}}
  margin: {<<: *spot, kind: margin, bounds_purchases: false}
  futures: &futures # settled in USDT or USDC
    kind: futures
    symbol: "{base}{quote}M"
    coins: {BTC: XBT}
    ticker: {url: "https://api-futures.kucoin.com/api/v1/ticker?symbol={symbol}", price: /data/price, spacing: 700ms}
    contracts: {url: "https://api-futures.kucoin.com/api/v1/contracts/active", list: /data, symbol: /symbol, size: /multiplier, type: /isInverse, linear: ["false"], inverse: ["true"]}
  # Each of these has a balance of its own, which Warder does not read.
  inverse: {<<: *futures, symbol: ""}
  copy-trading: {<<: *futures, symbol: ""}
attributes:
  # The default order type is limit. A symbol without a dash is a futures contract: the futures host accepts the same signed request.
  # KuCoin no longer documents stopPrice at these endpoints. It may wait for the price, or place the order at once.
  order: &order
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    quote_qty: param('funds')
    price: if(is('type', '', 'limit'), param('price'), '')
    qty_in_coins: contains('symbol', '-')
    market: &spot_market if(contains('symbol', '-'), if(all(is('tradeType', '', 'TRADE'), not(single(path, '/margin/'))), 'spot', 'margin'), '')
    at_market: is('type', 'market')
    trigger: param('stopPrice')
    trigger_when: "'unknown'"
    borrows: on('autoBorrow')
    margin_mode: &margin_mode >-
      if(any(on('isIsolated'), is('marginModel', 'isolated'), is('tradeType', 'MARGIN_ISOLATED_TRADE')), 'isolated',
      if(all(is('tradeType', '', 'TRADE'), not(single(path, '/margin/'))), '', 'cross'))
    client_id: param('clientOid')
    price_bound: type="limit" timeInForce="IOC" price="{price}"
    in_coins: funds=null size="{qty}"
    listed_in: if(all(contains('symbol', '-'), is('tradeType', '', 'TRADE'), is('stopPrice', ''), not(single(path, '^.*(/margin/|/test$)'))), 'spot', '')
    refuse:
      - &two_margin_modes
        if: any(all(on('isIsolated'), any(is('marginModel', 'cross'), is('tradeType', 'MARGIN_TRADE'))), all(is('marginModel', 'isolated'), is('tradeType', 'MARGIN_TRADE')))
        because: the request names both isolated and cross margin
  ws_margin: # a message has no path that says margin
    <<: *order
    market: if(contains('symbol', '-'), 'margin', '')
    margin_mode: if(on('isIsolated'), 'isolated', 'cross')
    listed_in: "''"
  # A trigger that the market has passed fires at once.
  stop:
    <<: *order
    trigger_when: if(is('stop', ''), 'falls', lookup(param('stop'), 'unknown', 'loss', 'falls', 'entry', 'rises'))
    listed_in: if(all(contains('symbol', '-'), is('tradeType', '', 'TRADE'), not(single(path, '/margin/'))), 'spot', '')
  oco:
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    price: param('price')
    qty_in_coins: contains('symbol', '-')
    market: *spot_market
    borrows: on('autoBorrow')
    margin_mode: *margin_mode
    refuse: [*two_margin_modes]
    parts: [{role: alternative, if: yes, attributes: oco_stop}]
  oco_stop: {qty: param('size'), price: param('limitPrice'), trigger: param('stopPrice'), trigger_when: "if(is('side', 'sell'), 'falls', 'rises')"}
  # The size of futures orders is in lots. With closeOrder, KuCoin chooses the size and the side. A market order that also states them, as
  # OctoBot's does, counts as stated: either KuCoin executes that, or it only closes the position.
  futures:
    symbol: param('symbol')
    side: if(all(on('closeOrder'), not(all(is('type', 'market'), on('size')))), '', param('side'))
    qty: if(all(on('closeOrder'), not(is('type', 'market'))), '', param('size'))
    quote_qty: if(on('closeOrder'), '', param('valueQty'))
    price: if(is('type', '', 'limit'), param('price'), '')
    market: if(single(path, '/copy-trade/'), 'copy-trading', if(single(param('symbol'), 'USD[TC]M$'), 'futures', 'inverse'))
    at_market: is('type', 'market')
    trigger: param('stopPrice')
    trigger_when: if(ends_with(path, '/st-orders'), 'unknown', lookup(param('stop'), 'unknown', 'down', 'falls', 'up', 'rises'))
    # KuCoin does not say at which price it converts valueQty to lots. At a sale's low limit price, a small amount would be many lots.
    no_value: all(on('valueQty'), any(on('stopPrice'), all(is('side', 'sell'), not(is('type', 'market')))))
    # The spot host would accept the same signed request for a symbol with a dash, and ignore these flags.
    reduce_only: >-
      all(not(contains('symbol', '-')), any(all(eq(opt(param('closeOrder')), 'true'), not(any(on('size'), on('qty'), on('valueQty')))),
      all(eq(opt(param('reduceOnly')), 'true'), any(is('positionSide', '', 'BOTH'), all(is('side', 'sell'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'buy'), eq(opt(param('positionSide')), 'SHORT'))))))
    reduces_in_mode: >-
      if(all(not(contains('symbol', '-')), not(single(path, '/copy-trade/')), any(all(is('side', 'sell'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'buy'), eq(opt(param('positionSide')), 'SHORT')))), 'hedge', '')
    exit_flag: reduceOnly=true
    hedged: not(is('positionSide', '', 'BOTH'))
    leverage: param('leverage')
    margin_mode: if(is('marginMode', ''), 'isolated', param('marginMode'))
    client_id: param('clientOid')
    listed_in: if(single(path, '^.*(/copy-trade/|/test$)'), '', 'futures')
    parts:
      - {role: attached, if: "on('triggerStopUpPrice')", attributes: stop_up}
      - {role: attached, if: "on('triggerStopDownPrice')", attributes: stop_down}
  stop_up: {at_market: yes, trigger: param('triggerStopUpPrice'), trigger_when: "'rises'"}
  stop_down: {at_market: yes, trigger: param('triggerStopDownPrice'), trigger_when: "'falls'"}
  unified:
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    qty_in_quote: is('sizeUnit', 'QUOTECCY')
    price: if(is('orderType', 'limit'), param('price'), '')
    qty_in_coins: any(is('sizeUnit', 'BASECCY'), all(is('sizeUnit', ''), is('tradeType', 'SPOT')))
    market: >-
      if(is('tradeType', 'FUTURES'), if(single(param('symbol'), 'USD[TC]M$'), 'futures', 'inverse'),
      if(is('tradeType', 'SPOT'), 'spot', if(is('tradeType', 'MARGIN', 'CROSS', 'ISOLATED'), 'margin', '')))
    at_market: is('orderType', 'market')
    price_bound: orderType="LIMIT" timeInForce="IOC" price="{price}"
    in_coins: sizeUnit="BASECCY" size="{qty}"
    trigger: param('triggerPrice')
    trigger_when: lookup(param('triggerDirection'), 'unknown', 'DOWN', 'falls', 'UP', 'rises')
    # Futures count lots (UNIT), and only a spot market order has an amount of money. KuCoin does not say how it reads other units.
    no_value: >-
      if(is('tradeType', 'FUTURES'), not(is('sizeUnit', 'UNIT')), any(is('sizeUnit', 'UNIT'), all(is('sizeUnit', 'QUOTECCY'), not(is('orderType', 'market'))),
      all(is('sizeUnit', ''), is('orderType', 'market'))))
    reduce_only: >-
      all(is('tradeType', 'FUTURES'), eq(param('reduceOnly'), 'true'),
      any(is('positionSide', '', 'BOTH'), all(is('side', 'sell'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'buy'), eq(opt(param('positionSide')), 'SHORT'))))
    exit_flag: reduceOnly=true
    hedged: not(is('positionSide', '', 'BOTH'))
    borrows: any(on('autoBorrow'), is('tradeType', 'MARGIN'))
    leverage: param('leverage')
    margin_mode: if(is('tradeType', 'CROSS', 'MARGIN'), 'cross', if(is('tradeType', 'ISOLATED'), 'isolated', param('marginMode')))
    client_id: param('clientOid')
    listed_in: if(single(path, '/unified/'), lookup(param('tradeType'), '', 'SPOT', 'spot', 'FUTURES', 'futures'), '')
    parts:
      - {role: attached, if: "on('slTriggerPrice')", attributes: unified_stop_loss}
      - {role: attached, if: "on('tpTriggerPrice')", attributes: unified_take_profit}
  unified_stop_loss: {at_market: yes, trigger: param('slTriggerPrice')}
  unified_take_profit: {at_market: yes, trigger: param('tpTriggerPrice')}
  alter:
    <<: &changed {symbol: param('symbol'), qty: param('newSize'), price: param('newPrice'), amends: yes, id_instead: clientOid=orderId}
    qty_in_coins: yes
    market: "'spot'"
    amended_id: if(is('clientOid', ''), param('orderId'), '')
    gets_new_id: yes
    listed_in: "'spot'"
  position:
    symbol: param('symbol', 'currency')
    kind: if(single(path, 'update-user-leverage$|margin-cross$'), 'margin', if(ends_with(path, '/account/mode'), '', 'futures'))
    leverage: param('leverage')
    removes_margin: >-
      any(single(path, 'withdraw'), all(ends_with(path, '/modify-margin'), not(is('type', 'DEPOSIT'))), not(single(opt(param('margin', 'amount')), '^[0-9.]*$')))
    margin_mode: if(ends_with(path, '/update-user-leverage'), if(on('isIsolated'), 'isolated', 'cross'), param('marginMode'))
    changes_account_mode: any(single(path, '/switchPositionMode$|/account/mode$'), all(ends_with(path, '/update-user-leverage'), not(is('isIsolated', 'true'))))
    reduces_in_mode: if(eq(path, '/api/v2/position/switchPositionMode'), lookup(param('positionMode'), '', '0', 'one-way', '1', 'hedge'), '')
  symbol: {symbol: "param('symbol', 'currency')"}
  cancel: {symbol: param('symbol'), kind: &cancelled_kind "if(single(opt(param('symbol')), '^[A-Z0-9]+M$'), 'futures', if(single(opt(param('symbol')), '^[A-Z0-9]+-[A-Z]+$'), 'spot', ''))"}
  # The endpoints under hf only acknowledge a request, and know no stop that is waiting. /cancel/ cancels a part of an order.
  cancel_in_path:
    kind: *cancelled_kind
    symbol: param('symbol')
    cancelled:
      id: capture(path, '^/api/v1/hf/orders/(?:sync/)?([^/]+)$')
      client_id: capture(path, '^/api/v1/hf/orders/(?:sync/)?client-order/([^/]+)$')
      only: plain
  cancel_symbol: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: {all: on('symbol'), only: plain}}
  cancel_all: {symbol: param('symbol'), cancelled: {if: "all(has('/data/succeedSymbols'), not(has('/data/failedSymbols/0')))", all: yes, only: plain}}
  cancel_listed: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: &listed {row_id: "join(',', list('/data/cancelledOrderIds'), field('/data/cancelledOrderId'))"}}
  cancel_named: {cancelled: *listed}
  cancel_message: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: {id: param('orderId'), client_id: param('clientOid'), only: plain}}
  unified_cancel: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: {if: "ends_with(path, '/cancel')", id: param('orderId'), client_id: "if(is('tradeType', 'SPOT'), param('clientOid'), '')"}}
  # A classic account ignores the symbol when it cancels a futures order by its id.
  classic_cancel: {symbol: "if(is('tradeType', 'FUTURES'), '', param('symbol'))"}
  # Only futures orders can be changed.
  amend: {<<: *changed, kind: "'futures'", amended_id: "if(all(is('clientOid', ''), is('tpTriggerPrice', ''), is('slTriggerPrice', '')), param('orderId'), '')"}
  amount: &amount {symbol: param('currency'), qty: "param('amount', 'size')"}
  loan: {<<: *amount, borrows: "ends_with(path, '/borrow')"}
params:
  # Some clients also send triggerDirection with stop orders, which the broker ignores.
  order: >-
    clientOid side symbol type remark tags stp tradeType price size|funds timeInForce cancelAfter postOnly hidden iceberg visibleSize
    autoBorrow autoRepay isIsolated marginModel allowMaxTimeWindow clientTimestamp stop stopPrice triggerDirection
  futures: >-
    clientOid side symbol leverage type remark stop stopPriceType stopPrice reduceOnly closeOrder forceHold stp marginMode positionSide price
    size|qty|valueQty timeInForce postOnly hidden iceberg visibleSize triggerStopUpPrice triggerStopDownPrice triggerDirection
  unified: >-
    tradeType clientOid symbol side orderType sizeUnit size price triggerDirection triggerPrice triggerPriceType timeInForce postOnly
    reduceOnly stp cancelAfter positionSide marginMode leverage tags autoBorrow autoRepay tpTriggerPrice tpTriggerPriceType slTriggerPrice
    slTriggerPriceType brokerTag
  alter: symbol clientOid orderId newSize newPrice
  cancel: symbol orderId clientOid
  earn: productId orderId amount accountType fromAccountType confirmPunishRedeem
  lending: currency size interestRate purchaseOrderNo
  convert: >-
    clientOrderId quoteId fromCurrency toCurrency fromCurrencySize toCurrencySize accountType
  position: symbol currency leverage isIsolated marginMode positionMode margin bizNo withdrawAmount status level accountMode accountType
  transfer: >-
    clientOid currency amount type from to fromTag toTag fromUserId toUserId fromAccountType toAccountType fromAccountTag toAccountTag
    payAccountType recAccountType direction accountType subAccountType subUserId tag subTag specialUid specialAccountType
    transferType fromAccountSymbol toAccountSymbol fromUid toUid
endpoints:
  - {methods: [POST], hosts: [api-futures.kucoin.com], paths: [/api/v1/orders/test, /api/v1/copy-trade/futures/orders/test], class: trade, effect: setting, attributes: futures, params: +futures}
  - {methods: [POST], hosts: [api-futures.kucoin.com], paths: [/api/v1/orders, /api/v1/st-orders, /api/v1/copy-trade/futures/orders, /api/v1/copy-trade/futures/st-orders], class: trade, effect: increases, value: market, attributes: futures, params: +futures}
  - {methods: [POST], hosts: [api-futures.kucoin.com], paths: [/api/v1/orders/multi], class: trade, effect: increases, value: market, attributes: "[futures]", params: "[futures]"}
  - {methods: [POST], paths: [/api/v1/orders/test, /api/v1/hf/orders/test, /api/v1/margin/order/test, /api/v3/hf/margin/order/test], class: trade, effect: setting, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/orders, /api/v1/hf/orders, /api/v1/hf/orders/sync, /api/v1/margin/order, /api/v3/hf/margin/order], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v1/stop-order, /api/v3/hf/margin/stop-order], class: trade, effect: increases, value: market, attributes: stop, params: +order}
  - {methods: [POST], paths: [/api/v1/orders/multi, /api/v1/hf/orders/multi, /api/v1/hf/orders/multi/sync], class: trade, effect: increases, value: market, attributes: "orderList[order]", params: "symbol orderList[order]"}
  - {methods: [POST], paths: [/api/v1/hf/orders/alter], class: trade, effect: increases, value: market, attributes: alter, params: symbol clientOid orderId newSize newPrice}
  - {methods: [POST], paths: [/api/v3/oco/order, /api/v3/hf/margin/oco-order], class: trade, effect: increases, value: market, attributes: oco, params: symbol clientOid side price size stopPrice limitPrice tradeType remark isIsolated autoBorrow autoRepay}
  # The second part of the path after the version is unified or classic.
  - {methods: [POST], paths: [/api/ua/v1/*/order/place, /api/ua/v2/unified/order/place], class: trade, effect: increases, value: market, attributes: unified, params: +unified}
  - {methods: [POST], paths: [/api/ua/v1/*/order/place-batch, /api/ua/v2/unified/order/place-batch], class: trade, effect: increases, value: market, attributes: "orderList[unified]", params: "tradeType orderList[unified]"}
  - {methods: [POST], paths: [/api/ua/v2/unified/order/amend], class: trade, effect: increases, value: none, attributes: amend, params: symbol orderId clientOid newPrice newSize tpTriggerPrice slTriggerPrice}
  - {methods: [POST], paths: [/api/ua/v2/unified/position/modify-margin], class: trade, effect: setting, attributes: position, params: type amount symbol tradeType positionSide}
  # This GET request changes how fees are paid.
  - {methods: [GET], paths: [/api/ua/v1/account/fee/kcs-deduct, /api/ua/v2/account/fee/kcs-deduct], class: trade, effect: setting, scope: account, params: enabled}
  - {methods: [POST], paths: [/api/v1/convert/order, /api/v1/convert/limit/order], class: trade, effect: increases, value: none, params: +convert}
  - {methods: [POST], paths: [/api/v1/struct-earn/orders], class: trade, effect: increases, value: none, params: +earn}
  - {methods: [POST], paths: [/api/v3/position/update-user-leverage, /api/v2/changeCrossUserLeverage, /api/v2/position/changeMarginMode, /api/v2/position/switchPositionMode, /api/v1/position/margin/deposit-margin, /api/v1/position/margin/auto-deposit-status, /api/v1/margin/withdrawMargin, /api/ua/v1/*/account/modify-leverage, /api/ua/v1/*/account/modify-leverage-margin-cross, /api/ua/v1/account/mode, /api/ua/v2/unified/account/modify-leverage, /api/ua/v2/unified/account/modify-leverage-margin-cross, /api/ua/v2/unified/position/margin-mode, /api/ua/v2/account/mode, /api/v1/position/risk-limit-level/change, /api/v1/copy-trade/futures/position/margin/deposit-margin, /api/v1/copy-trade/futures/position/margin/withdraw-margin, /api/v1/copy-trade/futures/position/margin/auto-deposit-status, /api/v1/copy-trade/futures/position/risk-limit-level/change, /api/v1/copy-trade/futures/position/changeMarginMode, /api/v1/copy-trade/futures/position/changeCrossUserLeverage, /api/v1/copy-trade/position/switchPositionMode], class: trade, effect: setting, attributes: position, params: +position}
  - {methods: [DELETE], paths: [/api/v1/hf/orders], class: cancel, attributes: cancel_symbol}
  - {methods: [DELETE], paths: [/api/v1/hf/orders/cancelAll], class: cancel, attributes: cancel_all}
  - {methods: [DELETE], paths: [/api/v1/orders, /api/v1/stopOrders, /api/v3/orders, /api/v3/hf/margin/orders], class: cancel, attributes: cancel_listed}
  # If a request has order ids, the orders may have another symbol than the request.
  - {methods: [DELETE], paths: [/api/v1/stop-order/cancel, /api/v3/oco/orders], class: cancel, attributes: cancel_listed, params: symbol tradeType, match_params: true}
  # These requests must have the symbol in addition to the order's id.
  - {methods: [DELETE], paths: [/api/v1/hf/orders/**, /api/v3/hf/margin/orders/**], class: cancel, attributes: cancel_in_path}
  - {methods: [DELETE], paths: [/api/v1/orders/**, /api/v1/order/client-order/*, /api/v1/stop-order/**], class: cancel, attributes: cancel_named}
  - {methods: [DELETE], paths: [/api/v3/oco/**, /api/v1/withdrawals/*, /api/v3/hf/margin/stop-order/*, /api/v3/hf/margin/oco-order/*, /api/v1/convert/limit/order/cancel, /api/v1/copy-trade/futures/orders, /api/v1/copy-trade/futures/orders/client-order, /api/v1/cancel/transfer-out, /api/ua/v2/withdrawal], class: cancel}
  - {methods: [POST], paths: [/api/ua/v1/classic/order/cancel], class: cancel, attributes: classic_cancel}
  - {methods: [POST], paths: [/api/ua/v1/*/order/cancel, /api/ua/v1/*/order/cancel-all, /api/ua/v2/unified/order/cancel, /api/ua/v2/unified/order/cancel-all], class: cancel, attributes: unified_cancel}
  - {methods: [POST], paths: [/api/v1/hf/orders/dead-cancel-all, /api/ua/v1/dcp/set], class: cancel, sets_timer: true}
  - {methods: [POST], paths: [/api/ua/v1/classic/order/cancel-batch], class: cancel}
  - {methods: [POST], paths: [/api/ua/v1/*/order/cancel-batch, /api/ua/v2/unified/order/cancel-batch], class: cancel, attributes: "cancelOrderList[symbol]"}
  - {methods: [POST], paths: [/api/v3/accounts/universal-transfer, /api/v2/accounts/inner-transfer, /api/v2/accounts/sub-transfer, /api/v1/transfer-in, /api/v2/transfer-out, /api/v3/transfer-out, /api/ua/v1/account/transfer, /api/ua/v2/account/transfer, /api/v1/broker/nd/transfer], class: transfer, attributes: amount, params: +transfer}
  - {methods: [POST], paths: [/api/v3/margin/borrow, /api/v3/margin/repay], class: transfer, attributes: loan, params: currency size timeInForce symbol isIsolated isHf}
  - {methods: [POST], paths: [/api/v3/purchase, /api/v3/redeem, /api/v3/lend/purchase/update], class: transfer, attributes: amount, params: +lending}
  # DELETE gives the money back.
  - {methods: [POST, DELETE], paths: [/api/v1/earn/orders], class: transfer, params: +earn}
  - {methods: [POST], paths: [/api/v3/deposit-address/create, /api/v1/deposit-addresses], class: transfer, attributes: symbol, params: currency chain to amount}
  - {methods: [POST], paths: [/api/v1/withdrawals, /api/v3/withdrawals, /api/ua/v2/withdrawal], class: withdraw, attributes: amount, params: currency address toAddress amount memo isInner remark chain chainId feeDeductType withdrawType}
  - {methods: [POST], paths: [/api/v2/sub/user/created, /api/v1/broker/nd/account, /api/v1/broker/nd/account/update-apikey, /api/v1/broker/nd/mark-up, /api/ua/v1/sub-account/canTransferOut, /api/ua/v2/sub-account/canTransferOut, /api/ua/v2/user/sub/create-sub-account, /api/ua/v2/user/create-sub-api-key, /api/ua/v2/rate-limit/set], class: keymgmt}
  - {methods: [GET, POST, DELETE], paths: [/api/v1/broker/nd/account/apikey, /api/v1/sub/api-key, /api/v1/sub/api-key/**], class: keymgmt}
  - {methods: [POST], paths: [/api/v1/bullet-private, /api/v2/bullet-private], class: token, stand_ins: [/data/token]}
  - {methods: [POST], paths: [/api/v1/copy-trade/getCrossModeMarginRequirement], class: read}
  - {methods: [GET], paths: [/api/v1/**, /api/v2/**, /api/v3/**, /api/ua/v1/**, /api/ua/v2/**], class: read, attributes: symbol}
public_socket_hosts: [x-push-spot.kucoin.com, x-push-futures.kucoin.com]
sockets: # kucoin.com/docs-new/websocket-api; the answer to bullet-private names the host
  - &classic
    name: classic
    hosts:
      ws-api-spot.kucoin.com: api.kucoin.com
      ws-api-futures.kucoin.com: api-futures.kucoin.com
      ws-api.kucoin.com: api.kucoin.com
      push-private.kucoin.com: api.kucoin.com
    paths: [/, /endpoint]
    query: token connectId privateChannel acceptUserMessage
    tokens: ["query:token"]
    message_name: json('/type')
    messages:
      - {rpc_methods: [ping, subscribe, unsubscribe, openTunnel, closeTunnel], class: read, params: "id type topic privateChannel response tunnelId newTunnelId"}
    refusals:
      - {when: rate-limit, body: '{"id":"{json:/id}","type":"error","code":509,"data":"{message}"}'}
      - {body: '{"id":"{json:/id}","type":"error","code":403,"data":"{message}"}'}
    rate_limits: [{content: [none], per: credential, limit: 30, window: 1m}]
    incoming:
      fill: all(is('/subject', 'orderChange', 'symbolOrderChange'), is('/data/type', 'match', 'filled', 'canceled'))
  - <<: *classic
    name: unified
    hosts: {wsapi-push.kucoin.com: api.kucoin.com}
    paths: [/]
    message_name: cat(opt(json('/action')), opt(json('/op')), opt(json('/type')))
    messages:
      - {rpc_methods: [ping, subscribe, unsubscribe, SUBSCRIBE, UNSUBSCRIBE], class: read, params: "id action op type timestamp channel tradeType accountType symbol symbols[]"}
    refusals: [{body: '{"id":"{json:/id}","result":false,"reason":"{message}"}'}]
    incoming:
      fill: single(field('/T'), '^(order|execution|position)')
  # Orders of classic accounts, as github.com/tiagosiebler/kucoin-api sends them. The URL is signed, and then KuCoin's first frame.
  - name: trade
    hosts: {wsapi.kucoin.com: api.kucoin.com}
    paths: [/v1/private]
    query: timestamp partner partner_sign enable_ns
    framing: bare-signature
    message_name: if(all(empty(opt(json('/op'))), not(empty(opt(json('/signature'))))), 'signature', opt(json('/op')))
    id: /id
    schemes:
      - name: opening
        match: {content: [none]}
        strip: ["query:apikey", "query:sign", "query:passphrase"]
        drop: [{if: yes, at: ["query:partner", "query:partner_sign"]}]
        time: param('timestamp')
        sign: hmac('sha256', cred('secret'), cat(cred('api_key'), param('timestamp')))
        place:
          - {at: "query:apikey", value: pctenc(cred('api_key'))}
          - {at: "query:sign", value: pctenc(b64(signature))}
          - {at: "query:passphrase", value: "pctenc(b64(hmac('sha256', cred('secret'), cred('passphrase'))))"}
      - name: challenge
        match: {rpc_methods: [signature]}
        strip: ["json:/signature"]
        sign: hmac('sha256', cred('secret'), cat('{"sessionId":', jsonstr(recall('challenge', 'id')), ',"timestamp":', recall('challenge', 'time'), '}'))
        place: [{at: "json:/signature", value: b64(signature)}]
    messages:
      - {rpc_methods: [signature, ping], class: read, params: id op timestamp}
      - {rpc_methods: [spot.order, spot.sync_order], <<: &entry {class: trade, effect: increases, value: market}, attributes: "args{order}", params: "id op args{order}"}
      - {rpc_methods: [spot.modify], <<: *entry, attributes: "args{alter}", params: "id op args{alter}"}
      - {rpc_methods: [margin.order], <<: *entry, attributes: "args{ws_margin}", params: "id op args{order}"}
      - {rpc_methods: [futures.order], <<: *entry, attributes: "args{futures}", params: "id op args{futures}"}
      - {rpc_methods: [futures.multi_order], <<: *entry, attributes: "args[futures]", params: "id op args[futures]"}
      - {rpc_methods: [spot.cancel, spot.sync_cancel], class: cancel, attributes: "args{cancel_message}", params: "id op args{cancel}"}
      - {rpc_methods: [margin.cancel], class: cancel, attributes: "args{cancel}", params: "id op args{cancel}"}
      - {rpc_methods: [futures.cancel, futures.multi_cancel], class: cancel, params: "id op args{*}"} # KuCoin ignores a symbol beside an ID
    batches:
      - rpc_methods: [futures.multi_order]
        errors: &futures_errors {/data: '{"orderId":null,"clientOid":"{param:clientOid}","symbol":"{param:symbol}","code":"130201","msg":"{message}"}'}
        try_again: &too_many {"130201": "429000"}
        answer: '{"id":"{json:/id}","op":"{name}","code":"200000","data":[],"inTime":"{time_number}","outTime":"{time_number}"}'
        time_unit: ms
    refusals:
      - {when: rate-limit, time_unit: ms, body: '{"id":"{json:/id}","op":"{json:/op}","code":"429000","msg":"{message}","inTime":"{time_number}","outTime":"{time_number}"}'}
      - {time_unit: ms, body: '{"id":"{json:/id}","op":"{json:/op}","code":"130201","msg":"{message}","inTime":"{time_number}","outTime":"{time_number}"}'}
    rate_limits: [{content: [none], per: credential, limit: 30, window: 1m}]
    incoming:
      id: field('/id')
      status: if(starts_with(field('/code'), '5'), '500', '200')
      remember: [{if: "all(has('/sessionId'), has('/timestamp'))", key: "'challenge'", values: {id: field('/sessionId'), time: field('/timestamp')}}]
# An account is classic or unified, and each kind has its own API. A stop order keeps its ID when it fires.
account:
  empty: "[] null"
  interval: 6s # above 5s, the ledger and the account's mode, which weighs 30, are read only when needed
  lag: 2m
  omits_withdrawals: true
  selectors: symbol orderId clientOid status side type startAt endAt limit lastId pageSize
  ok: is('/code', '200000')
  no_access: is('/code', '400007') # the key lacks the permission
  rejected: >- # the exceptions among the codes for margin name a failure, but not its cause
    all(not(is('/code', '200000', '126000', '126034', '126036', '126038', '126039')),
    any(single(field('/code'), '^(1000|1024|1260|2000|3000|3300|400[0-7]|4290|6001)[0-9]{2}$'),
    is('/code', '40010', '101030', '103000', '112010', '230003', '411100', '600203', '900001')))
  timers: # kucoin.com/docs-new, spot trading, "Set DCP"
    - name: spot
      markets: [spot]
      arm: {method: POST, url: &dcp "https://api.kucoin.com/api/v1/hf/orders/dead-cancel-all", body: '{"timeout":{timeout_s}}'}
      disarm: {method: POST, url: *dcp, body: '{"timeout":-1}'}
      check: {url: "https://api.kucoin.com/api/v1/hf/orders/active/symbols", row: /data, in_mode: classic}
  key_rejected: is('/code', '400003', '400004', '400005', '400006')
  key: # the permission Transfer allows withdrawals
    request: &key {url: "https://api.kucoin.com/api/v1/user/api-key", row: /data}
    may_withdraw: any(single(field('/permission'), '(^|,)Transfer(,|$)'), contains('/permission', 'withdraw'))
    permissions: list('/permission')
    addresses: list('/ipWhitelist')
    expires: field('/expiredAt')
    account_id: field('/uid')
  obstacles:
    - request: *key
      cases:
        - kinds: [spot]
          if: all(contains('/permission', 'General'), not(contains('/permission', 'Spot', 'Trade', 'Unified')))
          because: the key may not trade spot; give it the right "Spot"
        - kinds: [futures]
          if: all(contains('/permission', 'General'), not(contains('/permission', 'Futures', 'Trade', 'Unified')))
          because: the key may not trade futures; give it the right "Futures"
  modes:
    - request: {url: "https://api.kucoin.com/api/ua/v1/account/mode", row: /data, empty: never, no_access: not(yes)}
      mode: if(is('/selfAccountMode', 'UNIFIED'), 'unified', 'classic')
    # An account without classic futures has no position mode.
    - request: {url: "https://api-futures.kucoin.com/api/v2/position/getPositionMode", row: /data, no_access: "not(is('/code', '200000'))"}
      mode: lookup(field('/positionMode'), '', '0', 'one-way', '1', 'hedge')
  quotas:
    - {for: &public [/market/, /api/v1/ticker], limit: 2000, window: 30s, weights: {/: 2}}
    - {for: [/api/v1/accounts, /account/mode], limit: 2000, window: 30s, weights: {/accounts: 5, /accounts/ledgers: 2, /account/mode: 30}}
    - {for: api-futures., except: *public, limit: 2000, window: 30s, weights: {/: 2, /account-overview: 5, /stopOrders: 6}}
    - {for: api.kucoin., except: [/market/, /api/v1/accounts, /account/mode], limit: 4000, window: 30s, weights: {/: 2, /stop-order: 8}}
  test_orders:
    - markets: [spot]
      in_mode: unified
      method: POST
      url: https://api.kucoin.com/api/ua/v1/unified/order/place
      body: '{"tradeType":"SPOT","symbol":"{symbol}","side":"BUY","orderType":"LIMIT","postOnly":true,"size":"{qty}","sizeUnit":"BASECCY","price":"{price}","clientOid":"{client_id}"}'
      cancel: {method: POST, url: "https://api.kucoin.com/api/ua/v1/unified/order/cancel", body: '{"tradeType":"SPOT","symbol":"{symbol}","orderId":"{id}"}'}
    - markets: [spot]
      method: POST
      url: https://api.kucoin.com/api/v1/hf/orders
      body: '{"symbol":"{symbol}","side":"buy","type":"limit","postOnly":true,"size":"{qty}","price":"{price}","clientOid":"{client_id}"}'
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v1/hf/orders/{id}?symbol={symbol}"}
    - markets: [futures]
      in_mode: hedge
      <<: &futures_test
        settings: {url: "https://api-futures.kucoin.com/api/v2/position/getMarginMode?symbol={symbol}", row: /data, in_mode: classic}
        method: POST
        url: https://api-futures.kucoin.com/api/v1/orders
        cancel: {method: DELETE, url: "https://api-futures.kucoin.com/api/v1/orders/{id}"}
      body: >-
        {"symbol":"{symbol}","side":"buy","positionSide":"LONG","type":"limit","postOnly":true,"size":{qty},"price":"{price}","leverage":1,
        "marginMode":"{field:/marginMode}","clientOid":"{client_id}"}
    - markets: [futures]
      in_mode: one-way
      <<: *futures_test
      body: >-
        {"symbol":"{symbol}","side":"buy","type":"limit","postOnly":true,"size":{qty},"price":"{price}","leverage":1,
        "marginMode":"{field:/marginMode}","clientOid":"{client_id}"}
  closing:
    orders:
      - markets: [spot]
        in_mode: unified
        <<: &place_unified {method: POST, url: "https://api.kucoin.com/api/ua/v1/unified/order/place"}
        body: '{"tradeType":"SPOT","symbol":"{symbol}","side":"SELL","orderType":"MARKET","size":"{qty}","sizeUnit":"BASECCY","clientOid":"{client_id}"}'
      - markets: [spot]
        method: POST
        url: https://api.kucoin.com/api/v1/hf/orders
        body: '{"symbol":"{symbol}","side":"sell","type":"market","size":"{qty}","clientOid":"{client_id}"}'
      - markets: [spot]
        in_mode: unified
        <<: *place_unified
        body: >-
          {"tradeType":"SPOT","symbol":"{symbol}","side":"SELL","orderType":"LIMIT","timeInForce":"IOC","price":"{price}","size":"{qty}",
          "sizeUnit":"BASECCY","clientOid":"{client_id}"}
      - markets: [spot]
        method: POST
        url: https://api.kucoin.com/api/v1/hf/orders
        body: '{"symbol":"{symbol}","side":"sell","type":"limit","timeInForce":"IOC","price":"{price}","size":"{qty}","clientOid":"{client_id}"}'
      - markets: [futures, inverse]
        if: all(starts_with(path, '/api/ua/'), is('/positionSide', 'LONG', 'SHORT'))
        <<: *place_unified
        body: >-
          {"tradeType":"FUTURES","symbol":"{symbol}","side":"{side_upper}","orderType":"MARKET","size":"{qty}","sizeUnit":"UNIT",
          "reduceOnly":true,"positionSide":"{field:/positionSide}","clientOid":"{client_id}"}
      - markets: [futures, inverse]
        if: starts_with(path, '/api/ua/')
        <<: *place_unified
        body: '{"tradeType":"FUTURES","symbol":"{symbol}","side":"{side_upper}","orderType":"MARKET","size":"{qty}","sizeUnit":"UNIT","reduceOnly":true,"clientOid":"{client_id}"}'
      - markets: [futures, inverse]
        if: is('/positionSide', 'LONG', 'SHORT')
        <<: &place_futures {method: POST, url: "https://api-futures.kucoin.com/api/v1/orders"}
        body: >-
          {"symbol":"{symbol}","side":"{side}","type":"market","size":{qty},"reduceOnly":true,
          "marginMode":"{field:/marginMode}","positionSide":"{field:/positionSide}","clientOid":"{client_id}"}
      - markets: [futures, inverse]
        <<: *place_futures
        body: '{"symbol":"{symbol}","side":"{side}","type":"market","size":{qty},"reduceOnly":true,"marginMode":"{field:/marginMode}","clientOid":"{client_id}"}'
      # The same as immediate limit orders, for a market that refuses market orders.
      - markets: [futures, inverse]
        if: all(starts_with(path, '/api/ua/'), is('/positionSide', 'LONG', 'SHORT'))
        <<: *place_unified
        body: >-
          {"tradeType":"FUTURES","symbol":"{symbol}","side":"{side_upper}","orderType":"LIMIT","timeInForce":"IOC","price":"{price}","size":"{qty}","sizeUnit":"UNIT",
          "reduceOnly":true,"positionSide":"{field:/positionSide}","clientOid":"{client_id}"}
      - markets: [futures, inverse]
        if: starts_with(path, '/api/ua/')
        <<: *place_unified
        body: '{"tradeType":"FUTURES","symbol":"{symbol}","side":"{side_upper}","orderType":"LIMIT","timeInForce":"IOC","price":"{price}","size":"{qty}","sizeUnit":"UNIT","reduceOnly":true,"clientOid":"{client_id}"}'
      - markets: [futures, inverse]
        if: is('/positionSide', 'LONG', 'SHORT')
        <<: *place_futures
        body: >-
          {"symbol":"{symbol}","side":"{side}","type":"limit","timeInForce":"IOC","price":"{price}","size":{qty},"reduceOnly":true,
          "marginMode":"{field:/marginMode}","positionSide":"{field:/positionSide}","clientOid":"{client_id}"}
      - markets: [futures, inverse]
        <<: *place_futures
        body: '{"symbol":"{symbol}","side":"{side}","type":"limit","timeInForce":"IOC","price":"{price}","size":{qty},"reduceOnly":true,"marginMode":"{field:/marginMode}","clientOid":"{client_id}"}'
    cancel:
      - {list: spot, if: "eq(path, '/api/v1/hf/orders/active/page')", method: DELETE, url: "https://api.kucoin.com/api/v1/hf/orders/{id}?symbol={symbol}"}
      - {list: spot, if: "eq(path, '/api/v1/orders')", method: DELETE, url: "https://api.kucoin.com/api/v1/orders/{id}"}
      - {list: spot, if: "eq(path, '/api/v1/stop-order')", method: DELETE, url: "https://api.kucoin.com/api/v1/stop-order/{id}"}
      - {list: futures, if: "starts_with(path, '/api/v1/')", method: DELETE, url: "https://api-futures.kucoin.com/api/v1/orders/{id}"}
    stops:
      - list: spot
        if: all(starts_with(path, '/api/ua/'), not(is('/status', '0')))
        <<: *place_unified
        body: >-
          {"tradeType":"SPOT","symbol":"{symbol}","side":"SELL","orderType":"LIMIT","timeInForce":"GTC","price":"{price}","size":"{qty}",
          "sizeUnit":"BASECCY","clientOid":"{client_id}"}
      - list: spot
        if: all(starts_with(path, '/api/v1/'), not(eq(path, '/api/v1/stop-order')))
        method: POST
        url: https://api.kucoin.com/api/v1/hf/orders
        body: '{"symbol":"{symbol}","side":"sell","type":"limit","timeInForce":"GTC","price":"{price}","size":"{qty}","clientOid":"{client_id}"}'
      - list: futures
        if: all(starts_with(path, '/api/ua/'), is('/positionSide', '', 'BOTH'))
        <<: *place_unified
        body: >-
          {"tradeType":"FUTURES","symbol":"{symbol}","side":"{side_upper}","orderType":"LIMIT","price":"{price}","size":"{qty}",
          "sizeUnit":"{field:/sizeUnit}","reduceOnly":true,"clientOid":"{client_id}"}
      - list: futures
        if: all(starts_with(path, '/api/ua/'), any(all(is('/side', 'sell'), is('/positionSide', 'LONG')), all(is('/side', 'buy'), is('/positionSide', 'SHORT'))))
        <<: *place_unified
        body: >-
          {"tradeType":"FUTURES","symbol":"{symbol}","side":"{side_upper}","orderType":"LIMIT","price":"{price}","size":"{qty}",
          "sizeUnit":"{field:/sizeUnit}","reduceOnly":true,"positionSide":"{field:/positionSide}","clientOid":"{client_id}"}
      - list: futures
        if: is('/positionSide', '', 'BOTH')
        <<: *place_futures
        body: >-
          {"symbol":"{symbol}","side":"{side}","type":"limit","price":"{price}","size":{qty},"reduceOnly":true,
          "marginMode":"{field:/marginMode}","clientOid":"{client_id}"}
      - list: futures
        if: any(all(is('/side', 'sell'), is('/positionSide', 'LONG')), all(is('/side', 'buy'), is('/positionSide', 'SHORT')))
        <<: *place_futures
        body: >-
          {"symbol":"{symbol}","side":"{side}","type":"limit","price":"{price}","size":{qty},"reduceOnly":true,
          "marginMode":"{field:/marginMode}","positionSide":"{field:/positionSide}","clientOid":"{client_id}"}
      - list: spot
        if: all(is('/stop', 'loss', 'entry'), contains('/type', 'market'))
        <<: &place_stop {method: POST, url: "https://api.kucoin.com/api/v1/stop-order"}
        body: '{"symbol":"{symbol}","side":"sell","type":"market","size":"{qty}","stop":"{field:/stop}","stopPrice":"{trigger}","clientOid":"{client_id}"}'
      - list: spot
        if: is('/stop', 'loss', 'entry')
        <<: *place_stop
        body: '{"symbol":"{symbol}","side":"sell","type":"limit","price":"{price}","size":"{qty}","stop":"{field:/stop}","stopPrice":"{trigger}","clientOid":"{client_id}"}'
      - list: spot
        if: all(is('/triggerDirection', 'DOWN', 'UP'), is('/orderType', 'MARKET'))
        <<: *place_unified
        body: >-
          {"tradeType":"SPOT","symbol":"{symbol}","side":"SELL","orderType":"MARKET","size":"{qty}","sizeUnit":"BASECCY",
          "triggerPrice":"{trigger}","triggerDirection":"{field:/triggerDirection}","clientOid":"{client_id}"}
      - list: spot
        if: is('/triggerDirection', 'DOWN', 'UP')
        <<: *place_unified
        body: >-
          {"tradeType":"SPOT","symbol":"{symbol}","side":"SELL","orderType":"LIMIT","price":"{price}","size":"{qty}","sizeUnit":"BASECCY",
          "triggerPrice":"{trigger}","triggerDirection":"{field:/triggerDirection}","clientOid":"{client_id}"}
    futures_stops:
      - list: futures
        if: all(eq(path, '/api/v1/stopOrders'), is('/positionSide', '', 'BOTH'), is('/type', 'market'))
        <<: *place_futures
        body: >-
          {"symbol":"{symbol}","side":"{side}","type":"market","size":{qty},"reduceOnly":true,"marginMode":"{field:/marginMode}",
          "stop":"{field:/stop}","stopPrice":"{trigger}","stopPriceType":"{field:/stopPriceType}","clientOid":"{client_id}"}
      - list: futures
        if: all(eq(path, '/api/v1/stopOrders'), is('/positionSide', '', 'BOTH'), is('/type', 'limit'))
        <<: *place_futures
        body: >-
          {"symbol":"{symbol}","side":"{side}","type":"limit","price":"{price}","size":{qty},"reduceOnly":true,"marginMode":"{field:/marginMode}",
          "stop":"{field:/stop}","stopPrice":"{trigger}","stopPriceType":"{field:/stopPriceType}","clientOid":"{client_id}"}
    lots:
      - markets: [spot]
        request: {url: "https://api.kucoin.com/api/v2/symbols/{symbol}", row: /data}
        status: if(is('/enableTrading', 'false'), 'halted', '')
        max_qty: field('/baseMaxSize')
        max_limit_qty: field('/baseMaxSize')
        step: field('/baseIncrement')
        min_qty: field('/baseMinSize')
        min_value: field('/minFunds')
        tick: field('/priceIncrement')
      - markets: [futures, inverse]
        request: {url: "https://api-futures.kucoin.com/api/v1/contracts/active", rows: /data}
        skip: not(eq(field('/symbol'), symbol))
        status: if(is('/status', 'Init', 'BeingSettled', 'Settled', 'Paused', 'Closed'), 'halted', if(is('/status', 'CancelOnly'), 'cancel_only', ''))
        band: {price: "'1'", highest_buy: "field('/buyLimit')", lowest_sell: "field('/sellLimit')"}
        max_qty: if(on('/marketMaxOrderQty'), field('/marketMaxOrderQty'), field('/maxOrderQty'))
        max_limit_qty: field('/maxOrderQty')
        step: field('/lotSize')
        tick: field('/tickSize')
  orders:
    - name: spot
      market: spot
      symbols: {url: "https://api.kucoin.com/api/v1/hf/orders/active/symbols", rows: /data/symbols, in_mode: classic}
      open: {url: "https://api.kucoin.com/api/v1/hf/orders/active/page?symbol={symbol}&pageSize=50", rows: /data/items, limit: 50, next_page: {number: pageNum}}
      order: &listed
        id: field('/id')
        client_id: field('/clientOid')
        symbol: field('/symbol')
        side: field('/side')
        qty: field('/size')
        quote_qty: if(positive(field('/size')), '', field('/funds'))
        price: &limit_price if(contains('/type', 'market'), '', field('/price'))
        trigger: &pending_trigger if(is('/stopTriggered', 'true'), '', field('/stopPrice'))
        trigger_when: &direction lookup(field('/stop'), 'unknown', 'loss', 'falls', 'down', 'falls', 'entry', 'rises', 'up', 'rises')
        created: field('/createdAt')
        ended: any(is('/active', 'false'), is('/isActive', 'false'))
        filled: field('/dealSize')
        cost: field('/dealFunds')
        fee: &coin_fee if(eq(field('/feeCurrency'), opt(part(field('/symbol'), '-', '0'))), number('/fee'), '0')
        quote_fee: &quote_fee if(eq(field('/feeCurrency'), opt(part(field('/symbol'), '-', '1'))), number('/fee'), '0')
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v1/hf/orders?symbol={symbol}"}
      lookup:
        url: "https://api.kucoin.com/api/v1/hf/orders/{id}?symbol={symbol}"
        row: /data
        order: &any_kind {kind: "if(is('/tradeType', '', 'TRADE'), 'spot', 'margin')"} # a lookup also finds margin orders
        not_found: &unknown_order >-
          any(is('/code', '126043', '100001', 'order_not_exist'), all(is('/code', '400100'), contains('/msg', 'order not exist', 'order_not_exist', 'order does not exist')))
      recent: &done {url: "https://api.kucoin.com/api/v1/hf/orders/done?symbol={symbol}&startAt={since_ms}&limit=100", rows: /data/items, limit: 100, next_page: {cursor: "field('/data/lastId')", param: lastId}, in_mode: classic}
      history: {<<: *done, not_found: &no_symbol "any(is('/code', '900001'), all(is('/code', '400100'), contains('/msg', 'symbol', 'trading pair')))"}
    # ccxt uses the older API unless the account has a separate balance for the newer one. KuCoin has abandoned it, and answers 401000 for
    # endpoints that it has switched off.
    - name: spot
      market: spot
      open: &abandoned
        <<: &pages {url: "https://api.kucoin.com/api/v1/orders?status=active&pageSize=500", rows: /data/items, limit: 500, next_page: {number: currentPage}, in_mode: classic}
        optional: true
        no_access: &switched_off is('/code', '400007', '401000')
      order: *listed
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v1/orders?symbol={symbol}"}
      lookup: {url: "https://api.kucoin.com/api/v1/orders/{id}", row: /data, order: *any_kind, not_found: *unknown_order, optional: true, no_access: *switched_off}
      recent: {<<: *abandoned, url: "https://api.kucoin.com/api/v1/orders?status=done&symbol={symbol}&startAt={since_ms}&pageSize=500"}
      history: {<<: *abandoned, url: "https://api.kucoin.com/api/v1/orders?status=done&startAt={since_ms}&pageSize=500"}
    - name: spot
      market: spot
      read_first: true
      open: {<<: *pages, url: "https://api.kucoin.com/api/v1/stop-order?pageSize=500"}
      order: *listed
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v1/stop-order/cancel?symbol={symbol}"}
      lookup: {url: "https://api.kucoin.com/api/v1/stop-order/{id}", row: /data, not_found: *unknown_order, order: {<<: *any_kind, skip: "not(is('/status', 'NEW'))"}}
    - name: oco
      not_counted: OCO orders
      read_first: true
      market: spot
      open: {<<: *pages, url: "https://api.kucoin.com/api/v3/oco/orders?pageSize=500"}
      order: &oco {id: field('/orderId'), symbol: field('/symbol'), skip: "not(is('/status', 'NEW'))"}
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v3/oco/orders?symbol={symbol}"}
    - name: margin
      not_counted: margin orders
      market: margin
      symbols: &margin_symbols
        url: "https://api.kucoin.com/api/v3/hf/margin/order/active/symbols?tradeType=MARGIN_TRADE"
        rows: /data/symbols
        no_access: &no_margin is('/code', '400007', '101030')
        in_mode: classic
      open: {url: "https://api.kucoin.com/api/v3/hf/margin/orders/active?symbol={symbol}&tradeType=MARGIN_TRADE", rows: /data}
      order: &named {id: field('/id'), symbol: field('/symbol')}
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v3/hf/margin/orders?symbol={symbol}&tradeType=MARGIN_TRADE"}
    - name: margin
      not_counted: margin orders
      market: margin
      symbols: {<<: *margin_symbols, url: "https://api.kucoin.com/api/v3/hf/margin/order/active/symbols?tradeType=MARGIN_ISOLATED_TRADE"}
      open: {url: "https://api.kucoin.com/api/v3/hf/margin/orders/active?symbol={symbol}&tradeType=MARGIN_ISOLATED_TRADE", rows: /data}
      order: *named
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v3/hf/margin/orders?symbol={symbol}&tradeType=MARGIN_ISOLATED_TRADE"}
    - &margin_stops
      name: margin
      not_counted: margin orders
      read_first: true
      market: margin
      open: {<<: *pages, url: "https://api.kucoin.com/api/v3/hf/margin/stop-orders?tradeType=MARGIN_TRADE&pageSize=500", no_access: *no_margin}
      order: *named
      cancel: {method: DELETE, url: "https://api.kucoin.com/api/v3/hf/margin/stop-order/cancel-by-id?orderId={id}"}
    - {<<: *margin_stops, open: {<<: *pages, url: "https://api.kucoin.com/api/v3/hf/margin/stop-orders?tradeType=MARGIN_ISOLATED_TRADE&pageSize=500", no_access: *no_margin}}
    - &futures_orders
      name: futures
      open: {<<: *pages, url: "https://api-futures.kucoin.com/api/v1/orders?status=active&pageSize=500"}
      order:
        id: field('/id')
        client_id: field('/clientOid')
        symbol: field('/symbol')
        market: &listed_market if(single(field('/symbol'), 'USD[TC]M$'), 'futures', 'inverse')
        side: field('/side')
        qty: field('/size')
        price: *limit_price
        trigger: *pending_trigger
        trigger_when: *direction
        reduce_only: &closes >-
          any(is('/closeOrder', 'true'), all(is('/reduceOnly', 'true'), is('/positionSide', '', 'BOTH')),
          all(is('/side', 'sell'), is('/positionSide', 'LONG')), all(is('/side', 'buy'), is('/positionSide', 'SHORT')))
        created: field('/createdAt')
        filled: field('/filledSize')
        cost: if(single(symbol, 'USD[TC]M$'), field('/filledValue'), '') # that of an inverse contract is in coins
      history: {<<: *pages, url: "https://api-futures.kucoin.com/api/v1/orders?status=done&startAt={since_ms}&pageSize=500", order: {ended: yes}}
      lookup: {url: "https://api-futures.kucoin.com/api/v1/orders/{id}", row: /data, not_found: *unknown_order, order: {ended: "is('/status', 'done')"}}
      cancel: {method: DELETE, url: "https://api-futures.kucoin.com/api/v3/orders?symbol={symbol}"}
    - <<: *futures_orders
      read_first: true
      open: {<<: *pages, url: "https://api-futures.kucoin.com/api/v1/stopOrders?pageSize=500"}
      history: []
      lookup: []
      cancel: {method: DELETE, url: "https://api-futures.kucoin.com/api/v1/stopOrders?symbol={symbol}"}
    - &unified_spot
      name: spot
      market: spot
      open: &unified_pages {url: "https://api.kucoin.com/api/ua/v1/unified/order/open-list?tradeType=SPOT&pageSize=200", rows: /data/items, limit: 200, next_page: {number: pageNumber}, in_mode: unified}
      order: &unified_order
        id: field('/orderId')
        client_id: field('/clientOid')
        symbol: field('/symbol')
        side: field('/side')
        qty: if(is('/sizeUnit', 'QUOTECCY'), '', field('/size'))
        quote_qty: if(is('/sizeUnit', 'QUOTECCY'), field('/size'), '')
        price: if(is('/orderType', 'MARKET'), '', field('/price'))
        trigger: if(is('/status', '0'), field('/triggerPrice'), '')
        trigger_when: lookup(field('/triggerDirection'), 'unknown', 'DOWN', 'falls', 'UP', 'rises')
        created: field('/orderTime')
        ended: is('/status', '3', '5', '6') # filled, canceled, canceled after a fill
        # filledSize has the unit of size.
        filled: if(all(is('/sizeUnit', 'QUOTECCY'), positive(field('/avgPrice'))), divided(field('/filledSize'), field('/avgPrice')), field('/filledSize'))
        cost: if(is('/sizeUnit', 'QUOTECCY'), number('/filledSize'), if(is('/sizeUnit', 'UNIT'), '', times(number('/filledSize'), number('/avgPrice'))))
        fee: *coin_fee
        quote_fee: *quote_fee
      cancel: &unified_cancel {method: POST, url: "https://api.kucoin.com/api/ua/v1/unified/order/cancel", body: '{"tradeType":"SPOT","symbol":"{symbol}","orderId":"{id}"}'}
      lookup: {url: "https://api.kucoin.com/api/ua/v1/unified/order/detail?tradeType=SPOT&symbol={symbol}&orderId={id}", row: /data, not_found: *unknown_order, in_mode: unified}
      recent: &unified_history
        url: "https://api.kucoin.com/api/ua/v1/unified/order/history?tradeType=SPOT&symbol={symbol}&startAt={since_ms}&pageSize=200"
        rows: /data/items
        limit: 200
        next_page: {cursor: "field('/data/lastId')", param: lastId}
        in_mode: unified
      history: {<<: *unified_history, not_found: *no_symbol}
    - <<: *unified_spot
      open: {<<: *unified_pages, url: "https://api.kucoin.com/api/ua/v1/unified/order/open-list?tradeType=SPOT&orderFilter=ADVANCED&pageSize=200"}
      lookup: []
      recent: &advanced {<<: *unified_history, url: "https://api.kucoin.com/api/ua/v1/unified/order/history?tradeType=SPOT&orderFilter=ADVANCED&symbol={symbol}&startAt={since_ms}&pageSize=200"}
      history: {<<: *advanced, not_found: *no_symbol}
    - &unified_futures
      name: futures
      open: {<<: *unified_pages, url: "https://api.kucoin.com/api/ua/v1/unified/order/open-list?tradeType=FUTURES&pageSize=200"}
      order: {<<: *unified_order, market: *listed_market, reduce_only: *closes, qty_in_coins: "is('/sizeUnit', 'BASECCY')"}
      cancel: {<<: *unified_cancel, body: '{"tradeType":"FUTURES","symbol":"{symbol}","orderId":"{id}"}'}
    - {<<: *unified_futures, open: {<<: *unified_pages, url: "https://api.kucoin.com/api/ua/v1/unified/order/open-list?tradeType=FUTURES&orderFilter=ADVANCED&pageSize=200"}}
  not_covered: [OCO orders on margin, margin orders of unified accounts, convert orders, copy trading]
  positions:
    - request: {url: "https://api-futures.kucoin.com/api/v1/positions", rows: /data, empty: "[]", in_mode: classic}
      position: &position {market: *listed_market, symbol: field('/symbol'), side: "if(is('/positionSide', 'SHORT'), 'sell', '')", qty: field('/currentQty')}
      <<: &position_settings {leverage: field('/leverage'), margin_mode: "lookup(field('/marginMode'), '', 'CROSS', 'cross', 'ISOLATED', 'isolated')"}
    - request: {url: "https://api.kucoin.com/api/ua/v1/unified/position/open-list?pageSize=200", rows: /data, limit: 200, next_page: {number: pageNumber}, in_mode: unified}
      position: {<<: *position, qty: field('/size')}
      <<: *position_settings
  # An entry of an unknown type counts only if it adds money, so that it cannot hide a loss.
  balances:
    - request: {url: "https://api.kucoin.com/api/v1/accounts", rows: /data, empty: "[]", in_mode: classic}
      asset: field('/currency')
      amount: field('/balance')
      available: field('/available')
      skip: not(is('/type', 'trade', 'trade_hf'))
    - request: {url: "https://api.kucoin.com/api/ua/v1/unified/account/balance", rows: /data/accounts/*/currencies, in_mode: unified}
      asset: field('/currency')
      amount: field('/balance')
      available: field('/available')
  equity:
    - markets: [futures]
      request: {url: "https://api-futures.kucoin.com/api/v1/account-overview?currency=USDT", row: /data, in_mode: classic}
      value: field('/accountEquity')
      flows:
        - &transfers
          request: &ledger
            url: "https://api-futures.kucoin.com/api/v1/transaction-history?currency=USDT&startAt={since_ms}"
            rows: /data/dataList
            next_page: {cursor: "last('/offset')", param: offset, more: "is('/data/hasMore', 'true')"}
            in_mode: classic
          asset: field('/currency')
          amount: if(is('/type', 'TransferOut', 'Withdrawal'), neg(abs(field('/amount'))), field('/amount'))
          id: field('/offset')
          booked: field('/time')
          skip: if(is('/type', 'TransferOut', 'Withdrawal'), not(is('/status', 'Completed')), any(is('/type', 'RealisedPNL', 'RealizedPNL'), not(positive(field('/amount')))))
    - markets: [futures]
      request: {url: "https://api-futures.kucoin.com/api/v1/account-overview?currency=USDC", row: /data, in_mode: classic}
      value: field('/accountEquity')
      flows: [{<<: *transfers, request: {<<: *ledger, url: "https://api-futures.kucoin.com/api/v1/transaction-history?currency=USDC&startAt={since_ms}"}}]
    - markets: [futures]
      request: {url: "https://api.kucoin.com/api/ua/v1/unified/account/overview", row: /data, in_mode: unified}
      value: field('/equity')
      includes_spot: true
      flows:
        - request: {<<: *unified_history, url: "https://api.kucoin.com/api/ua/v1/account/ledger?accountType=UNIFIED&startAt={since_ms}&pageSize=200"}
          asset: field('/currency')
          amount: if(is('/direction', 'OUT'), neg(abs(field('/amount'))), field('/amount'))
          id: field('/id')
          booked: field('/ts')
          skip: if(is('/direction', 'OUT'), not(contains('/businessType', 'TRANSFER')), contains('/businessType', 'EXCHANGE', 'FEE'))
batches:
  - hosts: [api-futures.kucoin.com]
    paths: [/api/v1/orders/multi]
    errors: *futures_errors
    try_again: *too_many
    answer: &listed_results '{"code":"200000","data":[]}'
  - paths: [/api/v1/orders/multi]
    errors: {/data/data: '{"id":null,"clientOid":"{param:clientOid}","symbol":"{param:symbol}","side":"{param:side}","status":"fail","failMsg":"{message}"}'}
    answer: '{"code":"200000","data":{"data":[]}}'
  - paths: [/api/v1/hf/orders/multi, /api/v1/hf/orders/multi/sync]
    errors: {/data: '{"clientOid":"{param:clientOid}","success":false,"failMsg":"{message}"}'}
    answer: *listed_results
  - paths: ["/api/ua/v1/*/order/place-batch", /api/ua/v2/unified/order/place-batch]
    errors: {/data/items: '{"clientOid":"{param:clientOid}","code":"130201","msg":"{message}"}'}
    try_again: *too_many
    answer: '{"code":"200000","data":{"tradeType":"{json:/tradeType}","items":[]}}'
refusals:
  - {when: rate-limit, status: 429, body: '{"code":"429000","msg":"{message}"}'}
  - {when: clock, status: 400, body: '{"code":"400002","msg":"{message}"}'}
  - {status: 200, body: '{"code":"130201","msg":"{message}"}'}
redact: [token, apiSecret, passphrase]
test_fields: {kucoin: {api_key: apiKey, secret: secret, passphrase: password}, kucoinfutures: {api_key: apiKey, secret: secret, passphrase: password}}

clients: {ccxt_futures_class: kucoinfutures}

notes:
  review_fills: spot, for up to 20 symbols from `--symbols`; classic futures
  review_outflows: no withdrawals; transfers out of USDT and USDC futures or the unified account
  websockets: spot, futures and unified
