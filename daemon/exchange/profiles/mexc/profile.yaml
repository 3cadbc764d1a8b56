# MEXC spot v3 (parameters) and v2 (headers). mexcdevelop.github.io/apidocs/spot_v3_en
name: mexc
title: MEXC
order_id: [/orderId, /data/orderId, /data, /0/orderId]
hosts: [api.mexc.com, www.mexc.com, contract.mexc.com]
secret_fields: {api_key: utf8, secret: utf8}
controls: [markets, no-borrowing]
rate_limits: # mexcdevelop.github.io/apidocs/spot_v3_en, "Limits"
  - {paths: [/api/v3/**], per: endpoint, limit: 500, window: 10s}
spot_needs_coins: true
clock: {unit: ms, window: 60s}
schemes:
  - &v3
    name: v3
    signature_covers: []
    match: {paths: [/api/v3/**], content: [none]}
    strip: ["header:X-MEXC-APIKEY", "query:signature"]
    insert: [{at: "query:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), query)
    place:
      - {at: "header:X-MEXC-APIKEY", value: cred('api_key')}
      - {at: "query:signature", value: hex(signature)}
  # MEXC reads the parameters of these requests from a JSON body that is not signed.
  - <<: *v3
    name: broker
    signature_covers: [query]
    match: {methods: [POST, PUT, DELETE], paths: [/api/v3/broker/**], content: [json]}
    insert:
      - {at: "query:timestamp", value: ts, if_absent: true}
      - {at: "query:recvWindow", value: "'5000'", if_absent: true}
  - name: v2
    signature_covers: []
    match: {paths: [/open/api/v2/**, /api/v1/private/**]}
    strip: ["header:ApiKey", "header:Signature"]
    insert: [{at: "header:Request-Time", value: ts, if_absent: true}]
    time: header('Request-Time')
    window: opt(header('Recv-Window'))
    sign: hmac('sha256', cred('secret'), cat(cred('api_key'), header('Request-Time'), if(eq(method, 'POST'), body, query_sorted)))
    place:
      - {at: "header:ApiKey", value: cred('api_key')}
      - {at: "header:Signature", value: hex(signature)}
markets:
  spot:
    kind: spot
    bounds_purchases: true
    symbol: "{base}{quote}"
    ticker: {url: "https://{host}/api/v3/ticker/price", symbol: /symbol, price: /price}
  futures:
    kind: futures
    symbol: "{base}_{quote}"
    ticker: {url: "https://api.mexc.com/api/v1/contract/ticker?symbol={symbol}", price: /data/lastPrice}
    contracts: {url: "https://api.mexc.com/api/v1/contract/detail", list: /data, symbol: /symbol, size: /contractSize, type: /settleCoin, linear: [USDT, USDC]}
attributes:
  # Some clients send a price with a market order. The broker ignores it.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('quoteOrderQty')
    in_coins: quoteOrderQty=null quantity="{qty}"
    price: if(is('type', 'MARKET'), '', param('price'))
    qty_in_coins: yes
    market: "'spot'"
    at_market: "is('type', 'MARKET')"
    price_bound: type="IMMEDIATE_OR_CANCEL" price="{price}"
    client_id: param('newClientOrderId')
    new_client_id: newClientOrderId="{client_id}"
    listed_in: if(eq(path, '/api/v3/order/test'), '', 'spot')
  # Side: 1 opens a long position, 2 closes a short one, 3 opens a short one, 4 closes a long one. Types 5 and 6 are market orders.
  contract:
    symbol: param('symbol')
    side: if(is('side', '1', '2'), 'buy', if(is('side', '3', '4'), 'sell', ''))
    qty: if(on('flashClose'), '', param('vol'))
    price: if(is('type', '5', '6'), '', param('price'))
    market: "'futures'"
    at_market: "is('type', '5', '6')"
    reduce_only: all(is('side', '2', '4'), any(eq(opt(param('reduceOnly')), 'true'), is('positionMode', '1')))
    leverage: param('leverage')
    margin_mode: if(is('openType', '1'), 'isolated', if(is('openType', '2'), 'cross', opt(param('openType'))))
  plan:
    symbol: param('symbol')
    side: if(is('side', '1', '2'), 'buy', if(is('side', '3', '4'), 'sell', ''))
    qty: param('vol')
    price: if(is('orderType', '5', '6'), '', param('price'))
    market: "'futures'"
    reduce_only: all(is('side', '2', '4'), any(eq(opt(param('reduceOnly')), 'true'), is('positionMode', '1')))
    leverage: param('leverage')
    margin_mode: if(is('openType', '1'), 'isolated', if(is('openType', '2'), 'cross', opt(param('openType'))))
    at_market: all(is('orderType', '5', '6'), positive(opt(param('triggerPrice'))))
    trigger: param('triggerPrice')
    trigger_when: lookup(param('triggerType'), 'unknown', '1', 'rises', '2', 'falls')
  trailing:
    symbol: param('symbol')
    side: if(is('side', '1', '2'), 'buy', if(is('side', '3', '4'), 'sell', ''))
    qty: param('vol')
    kind: "'futures'"
    reduce_only: all(is('side', '2', '4'), any(eq(opt(param('reduceOnly')), 'true'), is('positionMode', '1')))
    leverage: param('leverage')
    margin_mode: if(is('openType', '1'), 'isolated', if(is('openType', '2'), 'cross', opt(param('openType'))))
    at_market: yes
  # API v2 calls the sides BID and ASK.
  old_order:
    symbol: param('symbol')
    side: if(is('trade_type', 'BID'), 'buy', if(is('trade_type', 'ASK'), 'sell', ''))
    qty: param('quantity')
    price: param('price')
    qty_in_coins: yes
    kind: "'spot'"
  symbol: {symbol: "param('symbol', 'coin', 'asset', 'currency')"}
  old_amount: {symbol: param('currency'), qty: param('amount')}
  futures: {symbol: param('symbol'), kind: "'futures'"}
  cancel_spot: {symbol: param('symbol'), kind: "'spot'", cancelled: {row_id: field('/orderId')}}
  cancel_symbol: {symbol: param('symbol'), kind: "'spot'", cancelled: {rows: "", row_id: field('/orderId')}}
  amount: {symbol: "param('asset', 'coin')", qty: param('amount')}
  setting:
    symbol: if(ends_with(path, '/change_position_mode'), '', param('symbol'))
    kind: "'futures'"
    leverage: param('leverage')
    margin_mode: if(is('openType', '1'), 'isolated', if(is('openType', '2'), 'cross', opt(param('openType'))))
params:
  # Some clients also send the last three parameters, which the broker ignores.
  order: >-
    symbol side type quantity|quoteOrderQty price newClientOrderId stpMode recvWindow timestamp triggerPrice stopLossPrice takeProfitPrice
  contract: >-
    symbol price vol leverage side type openType positionId externalOid stopLossPrice takeProfitPrice lossTrend profitTrend priceProtect
    positionMode reduceOnly marketCeiling flashClose bboTypeNum stpMode timeInForce
  plan: >-
    symbol price vol leverage side type openType triggerPrice triggerType executeCycle orderType trend positionMode reduceOnly priceProtect
    lossTrend profitTrend stopLossPrice takeProfitPrice
  stop: >-
    orderId stopPlanOrderId symbol positionId positionType vol stopLossPrice takeProfitPrice lossTrend profitTrend priceProtect profitLossVolType
    takeProfitVol stopLossVol volType takeProfitReverse stopLossReverse takeProfitType stopLossType takeProfitOrderPrice stopLossOrderPrice
    triggerPrice price executeCycle orderType trend triggerType
  trailing: symbol leverage side vol openType trend activePrice backType backValue positionMode reduceOnly trackOrderId
  old_order: symbol price quantity trade_type order_type client_order_id
  position: symbol positionId leverage openType positionType positionMode amount type isEnabled vol level
  withdrawal: coin withdrawOrderId network netWork contractAddress address memo amount remark recvWindow timestamp
  transfer: fromAccountType toAccountType fromAccount toAccount areaCode asset amount tranId recvWindow timestamp
endpoints:
  - {methods: [POST], paths: [/api/v3/order, /api/v3/order/test], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v3/batchOrders], class: trade, effect: increases, value: market, attributes: "batchOrders[order]", params: "batchOrders[order] recvWindow timestamp"}
  - {methods: [POST], paths: [/api/v1/private/order/create, /api/v1/private/order/submit], class: trade, effect: increases, value: market, attributes: contract, params: +contract}
  - {methods: [POST], paths: [/api/v1/private/order/submit_batch], class: trade, effect: increases, value: market, attributes: "[contract]", params: "[contract]"}
  - {methods: [POST], paths: [/api/v1/private/planorder/place, /api/v1/private/planorder/place/v2], class: trade, effect: increases, value: market, attributes: plan, params: +plan}
  # This closes the positions of all symbols, whichever one the request states.
  - {methods: [POST], paths: [/api/v1/private/position/close_all], class: trade, effect: reduces, params: +position}
  - {methods: [POST], paths: [/api/v1/private/position/reverse], class: trade, effect: increases, value: none, attributes: futures, params: +position}
  - methods: [POST]
    paths:
      - /api/v1/private/position/change_leverage
      - /api/v1/private/position/change_margin
      - /api/v1/private/position/change_position_mode
      - /api/v1/private/position/change_auto_add_im
      - /api/v1/private/account/change_risk_level
    class: trade
    effect: setting
    attributes: setting
    params: +position
  - {methods: [POST], paths: [/api/v1/private/order/chase_limit_order, /api/v1/private/order/change_limit_order], class: trade, effect: increases, value: none, attributes: futures, params: orderId price vol}
  - {methods: [POST], paths: [/api/v1/private/stoporder/place, /api/v1/private/stoporder/change_price, /api/v1/private/stoporder/change_plan_price, /api/v1/private/planorder/change_stop_order], class: trade, effect: increases, value: none, attributes: futures, params: +stop}
  - {methods: [POST], paths: [/api/v1/private/trackorder/place], class: trade, effect: increases, value: none, attributes: trailing, params: +trailing}
  - {methods: [POST], paths: [/api/v1/private/trackorder/change_order], class: trade, effect: increases, value: none, attributes: futures, params: +trailing}
  - {methods: [POST], paths: [/open/api/v2/order/place], class: trade, effect: increases, value: stated, attributes: old_order, params: +old_order}
  - {methods: [POST], paths: [/open/api/v2/order/place_batch, /open/api/v2/order/advanced/place_batch], class: trade, effect: increases, value: stated, attributes: "[old_order]", params: "[old_order]"}
  - {methods: [POST], paths: [/api/v3/capital/convert], class: trade, effect: increases, value: none, params: asset recvWindow timestamp}
  - {methods: [POST], paths: [/api/v3/mxDeduct/enable], class: trade, effect: setting, scope: account, params: mxDeductEnable recvWindow timestamp}
  - {methods: [DELETE], paths: [/api/v3/order], class: cancel, attributes: cancel_spot}
  - {methods: [DELETE], paths: [/api/v3/openOrders], class: cancel, attributes: cancel_symbol}
  - {methods: [DELETE], paths: [/api/v3/order/all, /api/v3/capital/withdraw, /open/api/v2/order/cancel, /open/api/v2/order/cancel_by_symbol, /open/api/v2/asset/withdraw, /api/v3/margin/order, /api/v3/margin/openOrders], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/api/v1/private/planorder/cancel], class: cancel, attributes: "[symbol]"}
  - {methods: [POST], paths: [/api/v1/private/order/cancel, /api/v1/private/order/batch_cancel_with_external, /api/v1/private/stoporder/cancel, /api/v1/private/stoporder/cancel_all, /api/v1/private/trackorder/cancel], class: cancel}
  - {methods: [POST], paths: [/api/v1/private/order/cancel_all, /api/v1/private/order/cancel_with_external, /api/v1/private/planorder/cancel_all], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/api/v3/capital/withdraw, /api/v3/capital/withdraw/apply, /api/v3/broker/capital/withdraw/apply], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/open/api/v2/asset/withdraw], class: withdraw, attributes: old_amount, params: currency chain amount address remark}
  - {methods: [POST], paths: [/api/v3/capital/transfer/internal], class: withdraw, attributes: amount, params: +transfer}
  - {methods: [POST], paths: [/open/api/v2/asset/internal/transfer], class: transfer, attributes: old_amount, params: currency amount from to}
  - {methods: [POST], paths: [/api/v3/capital/transfer, /api/v3/capital/sub-account/universalTransfer, /api/v3/broker/sub-account/universalTransfer], class: transfer, attributes: amount, params: +transfer}
  - {methods: [POST], paths: [/api/v3/capital/deposit/address, /api/v3/broker/capital/deposit/subAddress], class: transfer, attributes: symbol, params: coin network recvWindow timestamp}
  - {methods: [GET, POST, PUT, DELETE], paths: [/api/v3/userDataStream], class: token}
  - {methods: [GET, POST, DELETE], paths: [/api/v3/sub-account/apiKey, /api/v3/broker/sub-account/apiKey, /api/v3/apiKeyInfo], class: keymgmt}
  - methods: [POST]
    paths:
      - /api/v3/sub-account/virtualSubAccount
      - /api/v3/sub-account/futures
      - /api/v3/sub-account/margin
      - /api/v3/broker/sub-account/virtualSubAccount
      - /api/v3/broker/sub-account/futures
    class: keymgmt
  # These decide which accounts may not trade with each other.
  - {methods: [POST, DELETE], paths: [/api/v3/strategy/group, /api/v3/strategy/group/uid], class: keymgmt}
  - {methods: [POST], paths: [/api/v1/private/market_maker/self_trade/blacklist/*], class: keymgmt}
  - methods: [POST]
    paths:
      - /api/v1/private/order/open_order_total_count
      - /api/v1/private/order/batch_query_with_external
      - /api/v1/private/account/asset/analysis/v3
      - /api/v1/private/account/asset/analysis/recent/v3
      - /api/v1/private/account/asset/analysis/calendar/daily/v3
      - /api/v1/private/account/asset/analysis/calendar/monthly/v3
    class: read
  - {methods: [GET], paths: [/api/v3/account, /api/v3/order, /api/v3/openOrders, /api/v3/allOrders, /api/v3/myTrades, /api/v3/tradeFee, /api/v3/capital/**, /api/v3/uid, /api/v3/selfSymbols, /api/v3/asset/internal/transfer/record, /api/v3/broker/**, /api/v3/kyc/status, /api/v3/margin/**, /api/v3/mxDeduct/enable, /api/v3/rebate/**, /api/v3/strategy/group, /api/v3/strategy/group/uid, /api/v3/sub-account/list, /api/v3/sub-account/asset, /api/v1/private/**, /open/api/v2/**], class: read, attributes: symbol}
account: # mexc.com/api-docs/spot-v3/spot-account-trade
  empty: "[]"
  selectors: symbol orderId origClientOrderId startTime endTime limit recvWindow timestamp signature
  ok: is('/code', '', '0', '200')
  # The excepted codes are internal errors and timeouts. A batch has a code for each order.
  rejected: >-
    all(starts_with(path, '/api/v3/'), not(is('/code', '0', '200')), any(has('/code'), has('/0/code')), not(has('/orderId')),
      not(single(field('/code', '/0/code'), '^(500|503|504|20002|730000)$')))
  key_rejected: is('/code', '602', '10072', '700001', '700002', '700006')
  key: # no request says whether the key may withdraw
    - {request: {url: "https://api.mexc.com/api/v3/uid", no_access: &no_right "is('/code', '700007')"}, account_id: field('/uid')}
    - request: {url: "https://api.mexc.com/api/v3/account"}
  quotas: [{limit: 500, window: 10s, per_path: true, weights: {/account: 10, /allOrders: 10, /myTrades: 10, /openOrders: 3, "/order?": 2}}]
  test_orders:
    - markets: [spot]
      method: POST
      url: https://api.mexc.com/api/v3/order?symbol={symbol}&side=BUY&type=LIMIT_MAKER&quantity={qty}&price={price}&newClientOrderId={client_id}
      cancel: &cancel_one {method: DELETE, url: "https://api.mexc.com/api/v3/order?symbol={symbol}&orderId={id}"}
  closing:
    orders:
      - markets: [spot]
        method: POST
        url: https://api.mexc.com/api/v3/order?symbol={symbol}&side=SELL&type=MARKET&quantity={qty}&newClientOrderId={client_id}
      - markets: [spot]
        method: POST
        url: https://api.mexc.com/api/v3/order?symbol={symbol}&side=SELL&type=IMMEDIATE_OR_CANCEL&quantity={qty}&price={price}&newClientOrderId={client_id}
    cancel: [*cancel_one]
    stops: # MEXC has no spot stops, so this is a take-profit
      - list: spot
        method: POST
        url: https://api.mexc.com/api/v3/order?symbol={symbol}&side=SELL&type=LIMIT&quantity={qty}&price={price}&newClientOrderId={client_id}
    lots:
      - markets: [spot]
        request: {url: "https://api.mexc.com/api/v3/exchangeInfo?symbol={symbol}", rows: /symbols}
        status: >-
          if(any(is('/status', '2', '3'), is('/tradeSideType', '4')), 'halted',
            if(not(contains('/orderTypes', 'MARKET')), 'limit_only', if(is('/tradeSideType', '3'), 'reduce_only', '')))
        decimals: field('/baseAssetPrecision')
        min_qty: field('/baseSizePrecision')
        min_value: field('/quoteAmountPrecision')
        max_value: field('/maxQuoteAmountMarket', '/maxQuoteAmount')
        max_limit_value: field('/maxQuoteAmount')
        tick_decimals: field('/quoteAssetPrecision')
        base: field('/baseAsset')
        quote: field('/quoteAsset')
  orders:
    - name: spot
      market: spot
      open: {url: "https://api.mexc.com/api/v3/openOrders", no_access: *no_right}
      # The documents still require a symbol, although ccxt and Mexc.Net leave it out.
      open_in_symbol: {url: "https://api.mexc.com/api/v3/openOrders?symbol={symbol}", no_access: *no_right, not_found: &no_symbol "is('/code', '-1121', '30014', '30021')"}
      most_symbols: 5
      order:
        id: field('/orderId')
        client_id: field('/clientOrderId')
        symbol: field('/symbol')
        side: field('/side')
        qty: number('/origQty')
        quote_qty: if(positive(number('/origQty')), '', field('/origQuoteOrderQty')) # a limit order has both
        price: if(is('/type', 'MARKET'), '', field('/price'))
        filled: field('/executedQty')
        cost: field('/cummulativeQuoteQty')
        created: field('/time')
        ended: is('/status', 'FILLED', 'CANCELED', 'PARTIALLY_CANCELED')
      lookup: {url: "https://api.mexc.com/api/v3/order?symbol={symbol}&orderId={id}", row: "", not_found: "is('/code', '-2013', '-2011')"}
      recent: &all_orders {url: "https://api.mexc.com/api/v3/allOrders?symbol={symbol}&startTime={since_ms}&limit=1000", limit: 1000}
      history: {<<: *all_orders, no_access: *no_right, not_found: *no_symbol}
      fees: # MEXC lists only 100 fills, so the fees of an order with more stay unknown
        request: {url: "https://api.mexc.com/api/v3/myTrades?symbol={symbol}&orderId={id}&limit=100"}
        qty: number('/qty')
        fee: if(eq(base_of(symbol), field('/commissionAsset')), number('/commission'), '0')
        quote_fee: if(eq(quote_of(symbol), field('/commissionAsset')), number('/commission'), '0')
        other_fee: if(any(eq(base_of(symbol), field('/commissionAsset')), eq(quote_of(symbol), field('/commissionAsset'))), '0', number('/commission'))
        other_fee_asset: field('/commissionAsset')
      cancel_answer:
        order:
          client_id: field('/origClientOrderId')
          skip: not(all(any(eq(path, '/api/v3/order'), eq(path, '/api/v3/openOrders')), has('/executedQty')))
      cancel: {method: DELETE, url: "https://api.mexc.com/api/v3/openOrders?symbol={symbol}"}
  not_covered: [futures]
  balances:
    - request: {url: "https://api.mexc.com/api/v3/account", rows: /balances, no_access: *no_right}
      asset: field('/asset')
      amount: plus(field('/free'), field('/locked'))
      available: field('/free')
  withdrawals:
    - request: {url: "https://api.mexc.com/api/v3/capital/withdraw/history?limit=1000", limit: 1000, no_access: *no_right} # of seven days
      id: field('/id')
      asset: part(field('/coin'), '-', '0') # the network can follow the coin
      amount: neg(field('/amount'))
      time: field('/applyTime')
batches:
  - paths: [/api/v3/batchOrders]
    errors: {"": '{"newClientOrderId":"{param:newClientOrderId}","msg":"{message}","code":70011}'}
    answer: "[]"
  - paths: [/api/v1/private/order/submit_batch]
    errors: {/data: '{"externalOid":"{param:externalOid}","orderId":null,"errorMsg":"{message}","errorCode":704}'}
    answer: '{"success":true,"code":0,"data":[]}'
refusals:
  - {when: clock, status: 400, body: '{"code":700003,"msg":"{message}"}'}
  - {paths: [/api/v1/private/**], status: 200, body: '{"success":false,"code":704,"message":"{message}"}'}
  - {status: 400, body: '{"code":70011,"msg":"{message}"}'}
redact: [listenKey, apiKey, secretKey]
test_fields: {mexc: {api_key: apiKey, secret: secret}}

notes:
  rate_limits: only for spot
  review_fills: spot
  review_outflows: withdrawals
  signature_lifetime: 'in `/api/v1/private` and `/open/api/v2`: as long as the exchange allows, because the receive-window header is not signed'
