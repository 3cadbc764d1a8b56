# Kraken Futures. docs.kraken.com/api/docs/guides/futures-rest
# The nonce is optional. It must be the current time, in any unit.
name: kraken-futures
title: Kraken Futures
order_id: [/sendStatus/order_id, /batchStatus/0/order_id]
hosts: [futures.kraken.com, demo-futures.kraken.com]
environments:
  - {name: production, hosts: [futures.kraken.com]}
  # The demo has no account log (python-kraken-sdk, User.get_account_log).
  - {name: demo, hosts: [demo-futures.kraken.com], replace: {futures.kraken.com: demo-futures.kraken.com}, without_paths: [/api/history/v3/account-log]}
secret_fields: {api_key: utf8, secret: b64}
rate_limits: # docs.kraken.com/exchange/guides/futures/ratelimits; each of these requests costs at least 10 of 500 points
  - paths: [/derivatives/api/v3/*order, /derivatives/api/v3/cancelallorders, /derivatives/api/v3/cancelallordersafter]
    per: credential
    limit: 50
    window: 10s
    refills: true
  # All histories share 100 points in 10 minutes. The order events get half, so that the loss limit can still read the account log.
  - {paths: [/api/history/v3/orders], per: credential, limit: 50, window: 10m, refills: true}
clock: {unit: any, window: 60s}
schemes:
  - name: v3
    signature_covers: [path]
    strip: ["header:APIKey", "header:Authent"]
    let: [{name: given_nonce, is: opt(header('Nonce'))}]
    nonce: header:Nonce
    time: if(empty(given_nonce), ts, given_nonce)
    sign: hmac('sha512', cred('secret'), sha256(cat(query, body, given_nonce, path_strip('/derivatives'))))
    place:
      - {at: "header:APIKey", value: cred('api_key')}
      - {at: "header:Authent", value: b64(signature)}
controls: [markets, no-borrowing, max-leverage]
entry_forms:
  futures: an amendment in a batch
markets:
  futures: &futures # the contracts PF_ and FF_, which the multi-collateral wallet pays for
    kind: futures
    symbol: "PF_{base}{quote}"
    coins: {BTC: XBT}
    ticker: {url: "https://{host}/derivatives/api/v3/tickers", list: /tickers, symbol: /symbol, price: /last}
    contracts: {url: "https://{host}/derivatives/api/v3/instruments", list: /instruments, symbol: /symbol, size: /contractSize, type: /type, linear: [flexible_futures], inverse: [futures_inverse]}
  inverse: {<<: *futures, symbol: ""} # PI_ and FI_: a contract is one dollar, and each coin has its own wallet, whose equity Warder does not read
attributes: # docs.kraken.com/api-reference/order-management/send-order
  # A batch can also change or cancel orders. Only the stored order says what that is worth.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    price: if(is('orderType', 'mkt', 'trailing_stop'), '', param('limitPrice'))
    qty_in_coins: all(is('order', '', 'send'), starts_with(upper(param('symbol')), 'PF_')) # one PF_XBTUSD contract is one coin
    market: if(not(is('order', '', 'send')), '', if(single(param('symbol'), '(?i)^[PF]F_'), 'futures', if(single(param('symbol'), '(?i)^[PF]I_'), 'inverse', '')))
    kind: &kind if(single(opt(param('symbol')), '(?i)^O[FI]_'), 'options', 'futures')
    at_market: any(is('orderType', 'mkt'), all(is('orderType', 'stp', 'take_profit', 'trailing_stop'), is('limitPrice', ''), is('limitPriceOffsetValue', '')))
    # A trigger that is no number means that the price at which the order starts is not known.
    trigger: if(is('orderType', 'lmt', 'post', 'ioc', 'fok', 'mkt'), '', if(is('orderType', 'trailing_stop'), 'trailing', param('stopPrice')))
    trigger_when: >-
      if(is('orderType', 'stp'), if(is('side', 'sell'), 'falls', 'rises'), if(is('orderType', 'take_profit'), if(is('side', 'sell'), 'rises', 'falls'), 'unknown'))
    reduce_only: all(is('order', '', 'send'), eq(opt(param('reduceOnly')), 'true'))
    exit_flag: reduceOnly=true
    amends: not(is('order', '', 'send', 'cancel'))
    client_id: param('cliOrdId')
    listed_in: if(is('order', '', 'send'), 'orders', '')
    refuse:
      - {if: "all(on('limitPrice'), not(is('limitPriceOffsetValue', '')))", because: limitPrice cannot be combined with limitPriceOffsetValue}
      - if: any(on('stopLoss[triggerPrice]'), on('takeProfit[triggerPrice]'))
        because: Kraken ignores ccxt's stopLoss and takeProfit; place the stop as an order of its own, with stopLossPrice or takeProfitPrice
  edit:
    qty: param('size')
    price: param('limitPrice')
    trigger: param('stopPrice')
    trigger_when: "'unknown'"
    kind: "'futures'"
    amends: yes
    amended_id: if(is('cliOrdId', ''), param('orderId'), '')
    id_instead: cliOrdId=orderId
    refuse:
      - if: any(on('stopLossPrice'), on('takeProfitPrice'))
        because: Kraken ignores ccxt's stopLossPrice and takeProfitPrice in an amendment; use stopPrice
      - if: all(on('clientOrderId'), is('orderId', ''), is('cliOrdId', ''))
        because: Kraken ignores ccxt's clientOrderId in an amendment; use cliOrdId
  # Without maxLeverage, a contract uses cross margin and its highest leverage.
  leverage:
    symbol: param('symbol')
    kind: *kind
    leverage: if(is('maxLeverage', ''), 'highest', param('maxLeverage'))
    margin_mode: if(is('maxLeverage', ''), 'cross', 'isolated')
  setting: {symbol: param('symbol'), kind: *kind}
  symbol: {symbol: param('symbol')}
  amount: {symbol: "param('currency', 'unit')", qty: param('amount')}
params:
  order: >-
    processBefore orderType symbol side size limitPrice stopPrice cliOrdId triggerSignal reduceOnly trailingStopMaxDeviation
    trailingStopDeviationUnit limitPriceOffsetValue limitPriceOffsetUnit broker
  edit: >-
    processBefore orderId cliOrdId size limitPrice stopPrice trailingStopMaxDeviation trailingStopDeviationUnit qtyMode
  # ccxt passes these on, and Kraken does not know them. Most are listed only so that the refusal can name another way.
  ccxt_order: stopLoss{ccxt_stop} takeProfit{ccxt_stop}
  ccxt_stop: triggerPrice
  ccxt_edit: reduceOnly clientOrderId stopLossPrice takeProfitPrice
  batch: processBefore batchOrder[batched]
  batched: +order +edit order order_id order_tag
  cancel_batch: batchOrder[cancelled]
  cancelled: order order_id cliOrdId
  setting: strategy symbol maxLeverage pnlPreference
  assignment: id contractType contract maxSize maxPosition acceptLong acceptShort timeFrame enabled
  transfer: fromAccount toAccount fromUser toUser unit amount
endpoints:
  - {methods: [POST], paths: [/derivatives/api/v3/sendorder], class: trade, effect: increases, value: market, attributes: order, params: +order +ccxt_order}
  - {methods: [POST], paths: [/derivatives/api/v3/editorder], class: trade, effect: increases, value: none, attributes: edit, params: +edit +ccxt_edit}
  # A batch that contains only order IDs, without sizes and prices, can do nothing but cancel these orders.
  - {methods: [POST], paths: [/derivatives/api/v3/batchorder], class: cancel, params: "json{cancel_batch}", match_params: true}
  - {methods: [POST], paths: [/derivatives/api/v3/batchorder], class: trade, effect: increases, value: market, attributes: "json/batchOrder[order]", params: "json{batch}"}
  - {methods: [POST], paths: [/derivatives/api/v3/cancelallordersafter], class: cancel, sets_timer: true, attributes: symbol}
  - {methods: [POST], paths: [/derivatives/api/v3/cancelorder, /derivatives/api/v3/cancelallorders], class: cancel, attributes: symbol}
  # This "withdrawal" only moves funds to the account's own spot wallet.
  - {methods: [POST], paths: [/derivatives/api/v3/withdrawal], class: transfer, attributes: amount, params: sourceWallet currency amount}
  - {methods: [POST], paths: [/derivatives/api/v3/transfer, /derivatives/api/v3/transfer/subaccount], class: transfer, attributes: amount, params: +transfer}
  - {methods: [PUT], paths: [/derivatives/api/v3/rfq-assignment/max-leverage], class: trade, effect: setting, scope: account, attributes: leverage, params: +setting}
  - {methods: [PUT], paths: [/derivatives/api/v3/leveragepreferences], class: trade, effect: setting, attributes: leverage, params: +setting}
  - {methods: [DELETE], paths: [/derivatives/api/v3/rfq-assignment/max-leverage], class: trade, effect: setting, scope: account, attributes: leverage, params: symbol}
  - {methods: [PUT], paths: [/derivatives/api/v3/self-trade-strategy], class: trade, effect: setting, scope: account, attributes: setting, params: +setting}
  - {methods: [PUT], paths: [/derivatives/api/v3/pnlpreferences], class: trade, effect: setting, attributes: setting, params: +setting}
  # A participant of this program takes over positions that are liquidated.
  - {methods: [POST], paths: [/derivatives/api/v3/assignmentprogram/add], class: trade, effect: increases, value: none, attributes: setting, params: +assignment}
  - {methods: [POST], paths: [/derivatives/api/v3/assignmentprogram/delete], class: trade, effect: stops, scope: strategy, attributes: setting, params: +assignment}
  - {methods: [PUT], paths: [/derivatives/api/v3/subaccount/*/trading-enabled], class: keymgmt}
  - {methods: [GET], paths: [/derivatives/api/v3/accounts, /derivatives/api/v3/openorders, /derivatives/api/v3/openpositions, /derivatives/api/v3/fills, /derivatives/api/v3/orders/status, /derivatives/api/v3/leveragepreferences, /derivatives/api/v3/pnlpreferences, /derivatives/api/v3/feeschedules/volumes, /derivatives/api/v3/transfers, /derivatives/api/v3/notifications, /derivatives/api/v3/recentorders, /derivatives/api/v3/assignmentprogram/current, /derivatives/api/v3/assignmentprogram/history, /derivatives/api/v3/unwindqueue, /derivatives/api/v3/self-trade-strategy, /derivatives/api/v3/subaccounts, /derivatives/api/v3/subaccount/*/trading-enabled, /derivatives/api/v3/rfq-assignment/max-leverage, /api/history/v2/**, /api/history/v3/**], class: read, attributes: symbol}
account: # docs.kraken.com/api-reference/account-information
  empty: "[]"
  interval: 6s # above 5s, the ledger is read only when needed; Kraken allows about 33 such requests in 10 minutes
  ok: is('/result', 'success')
  rejected: >-
    any(is('/error', 'apiLimitExceeded', 'authenticationError', 'invalidArgument', 'requiredArgumentMissing', 'nonceBelowThreshold', 'nonceDuplicate',
    'accountInactive', 'contractNotFound', 'insufficientFunds', 'marketUnavailable'),
    is('/sendStatus/status', 'invalidOrderType', 'invalidSide', 'invalidSize', 'invalidPrice', 'insufficientAvailableFunds', 'tooManySmallOrders',
    'tooManyOrders', 'maxPositionViolation', 'marketSuspended', 'marketInactive', 'clientOrderIdAlreadyExist', 'outsidePriceCollar', 'postWouldExecute',
    'iocWouldNotExecute', 'wouldCauseLiquidation', 'wouldNotReducePosition', 'marketIsPostOnly', 'wouldIncreasePriceDislocation',
    'clientOrderIdTooBig', 'clientOrderIdInvalid', 'fixedLeverageTooHigh'))
  timers:
    - {name: orders, markets: [futures, inverse], arm: {method: POST, url: "https://futures.kraken.com/derivatives/api/v3/cancelallordersafter?timeout={timeout_s}"}}
  key_rejected: is('/error', 'authenticationError')
  key: {request: {url: "https://futures.kraken.com/derivatives/api/v3/accounts"}} # Kraken does not say which rights a key has
  closing:
    orders:
      - {markets: [futures, inverse], method: POST, url: "https://futures.kraken.com/derivatives/api/v3/sendorder?orderType=mkt&symbol={symbol}&side={side}&size={qty}&reduceOnly=true"}
      # The same as immediate limit orders, for a market that refuses market orders.
      - {markets: [futures, inverse], method: POST, url: "https://futures.kraken.com/derivatives/api/v3/sendorder?orderType=ioc&limitPrice={price}&symbol={symbol}&side={side}&size={qty}&reduceOnly=true"}
    stops:
      - if: is('/orderType', 'lmt')
        method: POST
        url: https://futures.kraken.com/derivatives/api/v3/sendorder?orderType=lmt&symbol={symbol}&side={side}&size={qty}&limitPrice={price}&reduceOnly=true
    cancel:
      - {method: POST, url: "https://futures.kraken.com/derivatives/api/v3/cancelorder?order_id={id}"}
    lots:
      - markets: [futures, inverse]
        request: {url: "https://futures.kraken.com/derivatives/api/v3/tickers", rows: /tickers}
        skip: not(eq(upper(field('/symbol')), upper(symbol)))
        status: if(on('/suspended'), 'halted', if(on('/postOnly'), 'post_only', ''))
  orders:
    - name: orders # with stop orders
      open: {url: "https://futures.kraken.com/derivatives/api/v3/openorders", rows: /openOrders}
      order:
        id: field('/order_id')
        client_id: field('/cliOrdId')
        symbol: &symbol upper(field('/symbol'))
        market: &market if(single(field('/symbol'), '(?i)^[PF]I_'), 'inverse', 'futures')
        qty_in_coins: &in_coins starts_with(upper(field('/symbol')), 'PF_')
        side: field('/side')
        qty: plus(field('/unfilledSize'), field('/filledSize'))
        filled: field('/filledSize')
        price: field('/limitPrice')
        trigger: field('/stopPrice')
        trigger_when: if(is('/orderType', 'take_profit'), if(is('/side', 'sell'), 'rises', 'falls'), if(is('/side', 'sell'), 'falls', 'rises'))
        reduce_only: on('/reduceOnly')
        created: field('/receivedTime')
      # docs.kraken.com/api-reference/account-history/get-order-events. An event's quantity is the unfilled rest (ccxt's recorded responses).
      # There is no lookup, because orders/status forgets an order five seconds after its end.
      history:
        url: "https://futures.kraken.com/api/history/v3/orders?since={since_ms}&sort=desc&count=1000"
        ok: has('/elements')
        rows: /elements
        next_page: {cursor: "field('/continuationToken')", param: continuation_token}
        order:
          # Only an order's last event has all of its fills. If the history lags, an earlier one would state too few.
          skip: >-
            not(any(has('/event/OrderCancelled'), is('/event/OrderUpdated/reason', 'full_fill'),
            all(positive(number('/event/OrderPlaced/order/filled')),
            any(is('/event/OrderPlaced/order/orderType', 'IoC', 'Market'), not(positive(number('/event/OrderPlaced/order/quantity')))))))
          ended: yes
          id: field('/event/OrderPlaced/order/uid', '/event/OrderUpdated/newOrder/uid', '/event/OrderCancelled/order/uid')
          client_id: field('/event/OrderPlaced/order/clientId', '/event/OrderUpdated/newOrder/clientId', '/event/OrderCancelled/order/clientId')
          symbol: upper(field('/event/OrderPlaced/order/tradeable', '/event/OrderUpdated/newOrder/tradeable', '/event/OrderCancelled/order/tradeable'))
          market: >-
            if(single(field('/event/OrderPlaced/order/tradeable', '/event/OrderUpdated/newOrder/tradeable', '/event/OrderCancelled/order/tradeable'),
            '(?i)^[PF]I_'), 'inverse', 'futures')
          qty_in_coins: starts_with(symbol, 'PF_')
          side: field('/event/OrderPlaced/order/direction', '/event/OrderUpdated/newOrder/direction', '/event/OrderCancelled/order/direction')
          qty: >-
            plus(field('/event/OrderPlaced/order/quantity', '/event/OrderUpdated/newOrder/quantity', '/event/OrderCancelled/order/quantity'),
            field('/event/OrderPlaced/order/filled', '/event/OrderUpdated/newOrder/filled', '/event/OrderCancelled/order/filled'))
          filled: field('/event/OrderPlaced/order/filled', '/event/OrderUpdated/newOrder/filled', '/event/OrderCancelled/order/filled')
          price: field('/event/OrderPlaced/order/limitPrice', '/event/OrderUpdated/newOrder/limitPrice', '/event/OrderCancelled/order/limitPrice')
          created: field('/event/OrderPlaced/order/timestamp', '/event/OrderUpdated/newOrder/timestamp', '/event/OrderCancelled/order/timestamp')
          reduce_only: >-
            any(on('/event/OrderPlaced/order/reduceOnly'), on('/event/OrderUpdated/newOrder/reduceOnly'), on('/event/OrderCancelled/order/reduceOnly'))
          derived: any(contains('/event/OrderPlaced/reason', 'stop'), contains('/event/OrderPlaced/order/orderType', 'stop', 'assignment'))
          forced: >-
            any(contains('/event/OrderPlaced/order/orderType', 'liquidation', 'unwind'),
            contains('/event/OrderUpdated/newOrder/orderType', 'liquidation', 'unwind'),
            contains('/event/OrderCancelled/order/orderType', 'liquidation', 'unwind'))
      answer: # it has an event for each fill
        row: /sendStatus
        order:
          skip: not(all(is('/orderEvents/0/type', 'EXECUTION'), starts_with(upper(field('/orderEvents/0/orderPriorExecution/symbol')), 'PF_')))
          symbol: upper(field('/orderEvents/0/orderPriorExecution/symbol'))
          qty_in_coins: yes
          side: field('/orderEvents/0/orderPriorExecution/side')
          qty: field('/orderEvents/0/orderPriorExecution/quantity')
          price: field('/orderEvents/0/orderPriorExecution/limitPrice')
          reduce_only: on('/orderEvents/0/orderPriorExecution/reduceOnly')
          filled: sum('/orderEvents', '/amount')
          cost: sum('/orderEvents', '/amount', '/price')
      cancel_answer:
        row: /cancelStatus/orderEvents/0/order
        order:
          skip: not(all(eq(opt(answer('/cancelStatus/status')), 'cancelled'), has('/filled')))
          id: field('/orderId')
          qty: field('/quantity')
          filled: field('/filled')
          created: field('/timestamp')
          ended: yes
      cancel: {method: POST, url: "https://futures.kraken.com/derivatives/api/v3/cancelallorders?symbol={symbol}"}
      cancel_every: {method: POST, url: "https://futures.kraken.com/derivatives/api/v3/cancelallorders"}
  not_covered: [the assignment program]
  positions:
    - request: {url: "https://futures.kraken.com/derivatives/api/v3/openpositions", rows: /openPositions}
      position: {symbol: *symbol, market: *market, qty_in_coins: *in_coins, qty: field('/size'), side: "lookup(field('/side'), 'unknown', 'long', 'buy', 'short', 'sell')"}
  equity:
    - markets: [futures]
      request: {url: "https://futures.kraken.com/derivatives/api/v3/accounts", row: /accounts/flex}
      value: field('/portfolioValue')
      flows:
        - request:
            url: "https://futures.kraken.com/api/history/v3/account-log?since={since_ms}&sort=desc&count=500"
            ok: has('/logs')
            rows: /logs
            limit: 500
            next_page: {cursor: "minus(last('/id'), '1')", param: to}
          asset: if(is('/asset', 'xbt'), 'BTC', upper(field('/asset')))
          amount: minus(field('/new_balance'), field('/old_balance'))
          id: field('/id')
          booked: field('/date')
          # An entry with a contract changes a position, or pays its result.
          skip: >-
            any(not(is('/margin_account', 'flex')), on('/contract'), contains('/info', 'futures', 'liquidation', 'funding', 'conversion', 'settlement', 'kfee'),
            not(any(contains('/info', 'transfer'), positive(minus(field('/new_balance'), field('/old_balance'))))))
batches:
  - paths: [/derivatives/api/v3/batchorder]
    errors: {/batchStatus: '{"status":"maxPositionViolation","order_tag":"{param:order_tag}","cliOrdId":"{param:cliOrdId}","orderEvents":[],"message":"{message}"}'}
    try_again: {maxPositionViolation: marketSuspended}
    answer: '{"result":"success","serverTime":"{time}","batchStatus":[]}'
    time_unit: iso_ms
refusals:
  - {when: clock, status: 400, body: '{"result":"error","error":"nonceBelowThreshold","message":"{message}","serverTime":"1970-01-01T00:00:00.000Z"}'}
  - {status: 400, body: '{"result":"error","error":"authenticationError","message":"{message}","serverTime":"1970-01-01T00:00:00.000Z"}'}
test_fields: {krakenfutures: {api_key: apiKey, secret: secret}}
sockets: # docs.kraken.com/exchange/api-reference/futures-websocket; it takes no orders
  - name: feeds
    hosts: {futures.kraken.com: futures.kraken.com, demo-futures.kraken.com: demo-futures.kraken.com}
    paths: [/ws/v1]
    message_name: json('/event')
    schemes:
      - name: challenge
        match: {rpc_methods: [challenge]}
        strip: ["json:/api_key"]
        place: [{at: "json:/api_key", value: cred('api_key')}]
      - name: signed-challenge
        match: {has: ["json:/api_key"]}
        strip: ["json:/api_key", "json:/signed_challenge"]
        # REST requests are signed in the same way, so any other text could be an order. A challenge is a UUID.
        require: ["single(json('/original_challenge'), '^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')"]
        sign: hmac('sha512', cred('secret'), sha256(json('/original_challenge')))
        place: [{at: "json:/api_key", value: cred('api_key')}, {at: "json:/signed_challenge", value: b64(signature)}]
    messages:
      - {rpc_methods: [challenge, ping], class: read, params: event}
      - {rpc_methods: [subscribe, unsubscribe], class: read, params: "event feed product_ids[] original_challenge"}
    refusals: [{body: '{"event":"alert","message":"{message}"}'}]
    incoming:
      greeting: is('/event', 'info')
      fill: all(not(has('/event')), any(is('/feed', 'fills'), on('/is_cancel')))

notes:
  review_fills: all markets
  review_outflows: transfers out of the multi-collateral wallet
  rate_limits: only for orders and their history
  signature_lifetime: for ever, if the caller removes the nonce; the signature does not protect it
