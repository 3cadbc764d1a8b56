# BingX. bingx-api.github.io/docs (signature authentication)
name: bingx
title: BingX
order_id: [/data/orderId, /data/order/orderId, /orderId, /data/mainOrderId, /data/orders/0/orderId, /data/orderOpenResponse/orderId, /data/newOrderResponse/orderId, /data/0/orderId]
hosts: [open-api.bingx.com, open-api-vst.bingx.com]
secret_fields: {api_key: utf8, secret: utf8}
controls: [markets, no-borrowing]
rate_limits: # skills/references/rate-limits.md in github.com/BingX-API/api-ai-skills
  - paths: [/openApi/spot/**]
    per: endpoint
    window: 1s
    response: {remaining: X-Ratelimit-Requests-Remain, reset: X-Ratelimit-Requests-Expire}
spot_needs_coins: true
clock: {unit: ms, window: 60s}
schemes:
  # BingX signs the parameters before they are percent-encoded.
  - name: params
    signature_covers: []
    match: {content: [none]}
    strip: ["header:X-BX-APIKEY", "query:signature"]
    insert: [{at: "query:timestamp", value: ts, if_absent: true}]
    time: param('timestamp')
    window: opt(param('recvWindow'))
    sign: hmac('sha256', cred('secret'), query_decoded)
    place:
      - {at: "header:X-BX-APIKEY", value: cred('api_key')}
      - {at: "query:signature", value: hex(signature)}
  # The endpoints for sub-accounts read a JSON body. It is signed like a query, with its members sorted by name.
  - name: json
    signature_covers: []
    match: {content: [json]}
    strip: ["header:X-BX-APIKEY", "json:/signature"]
    time: json('/timestamp')
    window: opt(json('/recvWindow'))
    sign: hmac('sha256', cred('secret'), json_query('', '/signature'))
    place:
      - {at: "header:X-BX-APIKEY", value: cred('api_key')}
      - {at: "json:/signature", value: hex(signature)}
markets: # the demo host trades only futures, at the real prices
  spot:
    kind: spot
    bounds_purchases: true
    symbol: "{base}-{quote}"
    ticker: {url: "https://open-api.bingx.com/openApi/spot/v2/quote/price?symbol={symbol}", price: /data/*/price}
  swap:
    kind: futures
    symbol: "{base}-{quote}"
    ticker: {url: "https://open-api.bingx.com/openApi/swap/v1/ticker/price?symbol={symbol}", price: /data/price}
  inverse:
    kind: futures
    ticker: {url: "https://open-api.bingx.com/openApi/cswap/v1/market/ticker?symbol={symbol}", price: /data/*/lastPrice}
attributes:
  spot: &spot
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    quote_qty: param('quoteOrderQty')
    price: if(is('type', 'LIMIT', 'TRIGGER_LIMIT', 'TAKE_STOP_LIMIT'), param('price'), '')
    qty_in_coins: yes
    market: "'spot'"
    at_market: is('type', 'MARKET', 'TRIGGER_MARKET', 'TAKE_STOP_MARKET')
    trigger: if(contains('type', 'TRIGGER', 'TAKE_STOP'), param('stopPrice'), '')
    price_bound: type="LIMIT" timeInForce="IOC" price="{price}" | type="TRIGGER_LIMIT" timeInForce="IOC" price="{price}"
    in_coins: quoteOrderQty=null quantity="{qty}"
    client_id: param('newClientOrderId')
    new_client_id: newClientOrderId="{client_id}"
    listed_in: if(eq(host, 'open-api.bingx.com'), 'spot', '') # Warder reads no orders at the demo host
  # Without a restriction, a part of the old order can be filled before BingX cancels it. An unfilled order is PENDING, and a waiting stop NEW.
  replacement: &replacement
    <<: *spot
    replaces: >-
      if(all(eq(param('cancelReplaceMode'), 'STOP_ON_FAILURE'), single(param('cancelRestrictions'), '^(NEW|PENDING)$'),
        is('cancelClientOrderId', ''), is('cancelClientOrderID', '')), param('cancelOrderId'), '')
    exit_flag: cancelRestrictions="PENDING"
  stop_replacement: {<<: *replacement, exit_flag: cancelRestrictions="NEW"}
  oco:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    price: param('limitPrice')
    qty_in_coins: yes
    market: "'spot'"
    listed_in: if(eq(host, 'open-api.bingx.com'), 'oco', '')
    parts: [{role: alternative, if: yes, attributes: oco_stop}]
  oco_stop: {qty: param('quantity'), price: param('orderPrice'), trigger: param('triggerPrice')}
  # In a trailing order, price is the distance to the market's price. An order with closePosition closes the whole position.
  swap:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('closePosition'), '', param('quantity'))
    quote_qty: if(on('closePosition'), '', param('quoteOrderQty'))
    price: if(is('type', 'LIMIT', 'TRIGGER_LIMIT', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    qty_in_coins: yes
    market: "'swap'"
    trigger: &trigger if(is('type', 'LIMIT', 'MARKET'), '', if(contains('type', 'TRAILING'), 'trailing', param('stopPrice')))
    no_value: contains('type', 'TRAILING')
    reduce_only: any(all(eq(opt(param('positionSide')), 'BOTH'), eq(opt(param('reduceOnly')), 'true')), all(is('side', 'SELL'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'BUY'), eq(opt(param('positionSide')), 'SHORT')))
    at_market: all(is('type', 'MARKET', 'STOP_MARKET', 'TAKE_PROFIT_MARKET', 'TRIGGER_MARKET'), not(on('stopLoss')), not(on('takeProfit')))
    refuse:
      - {if: "all(on('closePosition'), not(is('type', 'STOP_MARKET', 'TAKE_PROFIT_MARKET')))", because: closePosition requires the type STOP_MARKET or TAKE_PROFIT_MARKET}
    parts:
      - {role: attached, attributes: "takeProfit{stop}"}
      - {role: attached, attributes: "stopLoss{stop}"}
  # The quantity of a coin-margined order counts contracts.
  inverse:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('closePosition'), '', param('quantity'))
    price: if(is('type', 'LIMIT', 'TRIGGER_LIMIT', 'STOP', 'TAKE_PROFIT'), param('price'), '')
    market: "'inverse'"
    trigger: *trigger
    reduce_only: any(all(eq(opt(param('positionSide')), 'BOTH'), eq(opt(param('reduceOnly')), 'true')), all(is('side', 'SELL'), eq(opt(param('positionSide')), 'LONG')), all(is('side', 'BUY'), eq(opt(param('positionSide')), 'SHORT')))
    at_market: all(is('type', 'MARKET', 'STOP_MARKET', 'TAKE_PROFIT_MARKET', 'TRIGGER_MARKET'), not(on('stopLoss')), not(on('takeProfit')))
    refuse:
      - {if: "all(on('closePosition'), not(is('type', 'STOP_MARKET', 'TAKE_PROFIT_MARKET')))", because: closePosition requires the type STOP_MARKET or TAKE_PROFIT_MARKET}
    parts:
      - {role: attached, attributes: "takeProfit{stop}"}
      - {role: attached, attributes: "stopLoss{stop}"}
  twap: {symbol: param('symbol'), side: param('side'), qty: param('totalAmount'), kind: "'futures'"}
  # BingX identifies the order by its id, and may ignore the symbol.
  amend: {qty: param('quantity'), amends: yes, kind: "'futures'"}
  symbol: {symbol: "param('symbol', 'coin', 'asset')"}
  cancel: {symbol: param('symbol')}
  futures: {symbol: param('symbol'), kind: "'futures'"}
  cancel_spot: {symbol: param('symbol'), kind: "'spot'", cancelled: {row_id: field('/data/orderId')}}
  cancel_spots: {symbol: param('symbol'), kind: "'spot'", cancelled: {rows: /data/orders, row_id: field('/orderId')}}
  cancel_pair: {symbol: param('symbol'), kind: "'spot'", cancelled: {id: param('orderId')}}
  amount: {symbol: "param('asset', 'coin', 'assetName')", qty: "param('amount', 'transferAmount')"}
  stop: {price: param('price'), trigger: "param('stopPrice', 'triggerPrice')", trigger_when: "'unknown'"}
  setting:
    symbol: if(ends_with(path, '/dual'), '', param('symbol'))
    kind: "'futures'"
    leverage: param('leverage')
    margin_mode: if(is('marginType', 'ISOLATED', 'SEPARATE_ISOLATED'), 'isolated', if(is('marginType', 'CROSSED'), 'cross', opt(param('marginType'))))
params:
  signed: timestamp recvWindow
  # Some clients also send stops, reduceOnly and marginMode with a spot order. The documentation does not list them.
  spot: >-
    symbol side type quantity|quoteOrderQty price stopPrice newClientOrderId timeInForce triggerPriceType triggerDirection stopLoss{stop}
    takeProfit{stop} reduceOnly marginMode
  stop: type stopPrice price workingType stopGuaranteed quantity triggerPrice triggerPriceType
  swap: >-
    symbol side positionSide type quantity|quoteOrderQty price stopPrice priceRate activationPrice workingType
    clientOrderId clientOrderID timeInForce reduceOnly closePosition stopGuaranteed positionId triggerPriceType
    triggerDirection marginMode leverage
  stops: stopLoss{stop} takeProfit{stop}
  batch: +swap stopLoss takeProfit # in a batch, the stops are JSON texts
  replace: cancelOrderId cancelClientOrderId cancelClientOrderID cancelReplaceMode cancelRestrictions CancelRestrictions
  position: >-
    symbol side positionSide leverage marginType marginMode dualSidePosition assetMode amount type positionId functionSwitch posMode
  batch_replace: +batch +replace
  withdrawal: coin network address addressTag amount walletType withdrawOrderId vaspEntityId
  internal: coin userAccountType userAccount callingCode amount walletType transferClientId userAccountNote
  transfer: asset amount type tranId fromAccount toAccount
  sub_transfer: assetName transferAmount fromUid fromType fromAccountType toUid toType toAccountType remark
endpoints:
  - {methods: [POST], paths: [/openApi/spot/v1/trade/order], class: trade, effect: increases, value: market, attributes: spot, params: +signed +spot}
  - {methods: [POST], paths: [/openApi/spot/v1/trade/batchOrders], class: trade, effect: increases, value: market, attributes: "data[spot]", params: "+signed data[spot] sync"}
  - {methods: [POST], paths: [/openApi/spot/v1/trade/order/cancelReplace], has: ["query:stopPrice"], class: trade, effect: increases, value: market, attributes: stop_replacement, params: +signed +spot +replace}
  - {methods: [POST], paths: [/openApi/spot/v1/trade/order/cancelReplace], class: trade, effect: increases, value: market, attributes: replacement, params: +signed +spot +replace}
  - {methods: [POST], paths: [/openApi/spot/v1/oco/order], class: trade, effect: increases, value: market, attributes: oco, params: +signed symbol side quantity limitPrice orderPrice triggerPrice listClientOrderId aboveClientOrderId belowClientOrderId}
  - {methods: [POST], paths: [/openApi/swap/v2/trade/order, /openApi/swap/v2/trade/order/test], class: trade, effect: increases, value: market, attributes: swap, params: +signed +swap +stops}
  - {methods: [POST], paths: [/openApi/swap/v2/trade/batchOrders], class: trade, effect: increases, value: market, attributes: "batchOrders[swap]", params: "+signed batchOrders[batch]"}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/cancelReplace], class: trade, effect: increases, value: market, attributes: swap, params: +signed +swap +stops +replace}
  - {methods: [GET, POST], paths: [/openApi/swap/v1/trade/batchCancelReplace], class: trade, effect: increases, value: market, attributes: "batchOrders[swap]", params: "+signed batchOrders[batch_replace]"}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/amend], class: trade, effect: increases, value: none, attributes: amend, params: +signed symbol orderId clientOrderId quantity}
  - {methods: [POST], paths: [/openApi/swap/v1/twap/order], class: trade, effect: increases, value: none, attributes: twap, params: +signed symbol side positionSide priceType priceVariance triggerPrice interval amountPerOrder totalAmount}
  - {methods: [POST], paths: [/openApi/cswap/v1/trade/order, /openApi/cswap/v2/trade/order], class: trade, effect: increases, value: none, attributes: inverse, params: +signed +swap +stops}
  # These close a position, or all positions.
  - {methods: [POST], paths: [/openApi/swap/v2/trade/closeAllPositions, /openApi/cswap/v1/trade/closeAllPositions], class: trade, effect: reduces, attributes: futures, params: +signed +position}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/closePosition], class: trade, effect: reduces, attributes: futures, params: +signed positionId}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/reverse], class: trade, effect: increases, value: none, attributes: futures, params: +signed type symbol triggerPrice workingType}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/spot/trader/sellOrder], class: trade, effect: increases, value: none, params: +signed orderId}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/swap/trace/closeTrackOrder], class: trade, effect: reduces, attributes: futures, params: +signed positionId}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/swap/trace/setTPSL], class: trade, effect: increases, value: none, attributes: futures, params: +signed positionId stopLoss takeProfit}
  - {methods: [POST], paths: [/openApi/copyTrading/v1/PFutures/setCommission], class: trade, effect: setting, scope: account, params: +signed newCommission}
  - {methods: [POST], paths: [/openApi/wealth/v1/product/dual-currency/order], class: trade, effect: increases, value: none, params: "+signed amount selectAccounts[] sku productId strikePrice quoteId investmentAsset exerciseAsset settleTargetAccount"}
  - methods: [POST]
    paths:
      - /openApi/swap/v1/trade/assetMode
    class: trade
    effect: setting
    scope: account
    attributes: setting
    params: +signed +position
  - methods: [POST]
    paths:
      - /openApi/swap/v1/positionSide/dual
      - /openApi/swap/v1/trade/autoAddMargin
      - /openApi/swap/v2/trade/marginType
      - /openApi/swap/v2/trade/leverage
      - /openApi/swap/v2/trade/positionMargin
      - /openApi/cswap/v1/trade/marginType
      - /openApi/cswap/v1/trade/leverage
      - /openApi/cswap/v1/trade/positionMargin
    class: trade
    effect: setting
    attributes: setting
    params: +signed +position
  - {methods: [POST], paths: [/openApi/spot/v1/trade/cancel], class: cancel, attributes: cancel_spot}
  - {methods: [POST], paths: [/openApi/spot/v1/trade/cancelOrders, /openApi/spot/v1/trade/cancelOpenOrders], class: cancel, attributes: cancel_spots}
  - {methods: [POST], paths: [/openApi/spot/v1/oco/cancel], class: cancel, attributes: cancel_pair}
  - methods: [POST]
    paths:
      - /openApi/spot/v1/trade/cancelAllAfter
      - /openApi/swap/v2/trade/cancelAllAfter
      - /openApi/cswap/v1/trade/allOpenOrders
    class: cancel
    attributes: cancel
  - {methods: [POST], paths: [/openApi/swap/v1/twap/cancelOrder], class: cancel, scope: strategy}
  - {methods: [DELETE], paths: [/openApi/swap/v2/trade/order, /openApi/swap/v2/trade/batchOrders, /openApi/swap/v2/trade/allOpenOrders, /openApi/cswap/v1/trade/allOpenOrders, /openApi/cswap/v1/trade/cancelOrder], class: cancel, attributes: cancel}
  # Internal transfers can go to any user of BingX.
  - {methods: [POST], paths: [/openApi/wallets/v1/capital/withdraw/apply], class: withdraw, attributes: amount, params: +signed +withdrawal}
  - {methods: [POST], paths: [/openApi/wallets/v1/capital/innerTransfer/apply, /openApi/wallets/v1/capital/subAccountInnerTransfer/apply], class: withdraw, attributes: amount, params: +signed +internal}
  - {methods: [POST], paths: [/openApi/api/asset/v1/transfer, /openApi/api/v3/post/asset/transfer, /openApi/spot/v3/post/asset/transfer], class: transfer, attributes: amount, params: +signed +transfer}
  - {methods: [POST], paths: [/openApi/account/transfer/v1/subAccount/transferAsset], class: transfer, attributes: amount, params: +signed +sub_transfer}
  - {methods: [POST], paths: [/openApi/swap/v1/trade/getVst, /openApi/swap/v2/trade/getVst], class: transfer, params: +signed} # play money for tests
  - {methods: [POST], paths: [/openApi/wallets/v1/capital/deposit/createSubAddress], class: transfer, attributes: amount, params: +signed coin subUid network walletType}
  # API keys of sub-accounts and their rights
  - {methods: [POST], paths: [/openApi/subAccount/v1/**, /openApi/account/v1/innerTransfer/authorizeSubAccount], class: keymgmt}
  - {methods: [GET], paths: [/openApi/account/v1/apiKey/query], class: keymgmt}
  - {methods: [POST, PUT, DELETE], paths: [/openApi/user/auth/userDataStream], class: token}
  - {methods: [POST], paths: [/openApi/account/transfer/v1/subAccount/transferAsset/supportCoins, /openApi/wealth/v1/product/dual-currency/invest-asset-list], class: read}
  - methods: [GET]
    paths:
      - /openApi/spot/**
      - /openApi/swap/**
      - /openApi/cswap/**
      - /openApi/contract/**
      - /openApi/fund/**
      - /openApi/api/**
      - /openApi/wallets/**
      - /openApi/subAccount/v1/list
      - /openApi/subAccount/v1/assets
      - /openApi/subAccount/v1/allAccountBalance
      - /openApi/account/**
      - /openApi/v1/account/apiPermissions
      - /openApi/v1/account/apiRestrictions
      - /openApi/copyTrading/**
      - /openApi/agent/**
      - /openApi/wealth/**
    class: read
    attributes: symbol
account: # skills/spot-trade/api-reference.md in github.com/BingX-API/api-ai-skills, and ccxt
  empty: "[] null"
  selectors: symbol orderId clientOrderId clientOrderID startTime endTime pageSize status type recvWindow timestamp signature
  ok: is('/code', '', '0')
  no_access: is('/code', '100004')
  rejected: >-
    any(is('/code', '100001', '100004', '100202', '100204', '100400', '100404', '100410', '100412', '100413', '100414', '100419', '100421', '100440',
      '100441', '100490', '101402', '109429'), is('/data/openResult/result', 'false'), is('/data/newOrderResult', 'FAILURE'))
  key_rejected: is('/code', '100001', '100413', '100419')
  key:
    - request: &rights {url: "https://open-api.bingx.com/openApi/v1/account/apiPermissions"}
      may_withdraw: >- # of the six rights, 1 is for spot trading, and 5 for withdrawals
          any(is('/permissions/0', '5'), is('/permissions/1', '5'), is('/permissions/2', '5'),
          is('/permissions/3', '5'), is('/permissions/4', '5'), is('/permissions/5', '5'))
      addresses: list('/ipAddresses')
    - {request: {url: "https://open-api.bingx.com/openApi/account/v1/uid"}, account_id: field('/data/uid')}
  obstacles:
    - request: *rights
      cases:
        - if: >-
            all(has('/permissions'), not(any(is('/permissions/0', '1'), is('/permissions/1', '1'), is('/permissions/2', '1'),
              is('/permissions/3', '1'), is('/permissions/4', '1'), is('/permissions/5', '1'))))
          kinds: [spot]
          because: the API key may not trade on spot; enable "Spot Trading" for it at BingX
  quotas:
    - {for: [/account/balance, /oco/], limit: 5, window: 1s, per_path: true}
    - {for: /trade/, limit: 10, window: 1s, per_path: true}
  test_orders:
    - markets: [spot]
      method: POST
      url: https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol={symbol}&side=BUY&type=LIMIT&timeInForce=PostOnly&quantity={qty}&price={price}&newClientOrderId={client_id}
      cancel: &cancel_one {method: POST, url: "https://open-api.bingx.com/openApi/spot/v1/trade/cancel?symbol={symbol}&orderId={id}"}
  closing:
    orders:
      - markets: [spot]
        method: POST
        url: https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol={symbol}&side=SELL&type=MARKET&quantity={qty}&newClientOrderId={client_id}
      - markets: [spot]
        method: POST
        url: https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol={symbol}&side=SELL&type=LIMIT&timeInForce=IOC&quantity={qty}&price={price}&newClientOrderId={client_id}
    cancel: [{<<: *cancel_one, list: spot}]
    stops:
      - list: oco
        if: is('/orderType', 'ocoTps')
        method: POST
        url: https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol={symbol}&side=SELL&type=TAKE_STOP_LIMIT&quantity={qty}&stopPrice={trigger}&price={price}&newClientOrderId={client_id}
      - list: spot
        if: is('/type', 'TAKE_STOP_MARKET', 'TRIGGER_MARKET')
        method: POST
        url: https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&stopPrice={trigger}&newClientOrderId={client_id}
      - list: spot
        if: is('/type', 'TAKE_STOP_LIMIT', 'TRIGGER_LIMIT')
        method: POST
        url: https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol={symbol}&side=SELL&type={field:/type}&quantity={qty}&stopPrice={trigger}&price={price}&newClientOrderId={client_id}
      - list: spot
        method: POST
        url: https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol={symbol}&side=SELL&type=LIMIT&quantity={qty}&price={price}&newClientOrderId={client_id}
    pairs:
      - list: oco
        link: field('/orderListId')
        method: POST
        url: https://open-api.bingx.com/openApi/spot/v1/oco/order?symbol={symbol}&side=SELL&quantity={qty}&limitPrice={other_price}&triggerPrice={trigger}&orderPrice={price}
    lots:
      - markets: [spot]
        request: {url: "https://open-api.bingx.com/openApi/spot/v1/common/symbols?symbol={symbol}", rows: /data/symbols}
        status: if(any(not(is('/status', '1', '29')), is('/apiStateSell', 'false')), 'halted', if(is('/apiStateBuy', 'false'), 'reduce_only', ''))
        step: number('/stepSize')
        min_value: number('/minNotional')
        max_value: if(on('/maxMarketNotional'), number('/maxMarketNotional'), number('/maxNotional'))
        max_limit_value: number('/maxNotional')
        tick: number('/tickSize')
  orders:
    - name: spot
      market: spot
      open:
        url: https://open-api.bingx.com/openApi/spot/v1/trade/openOrders
        rows: /data/orders
        order: &fees # they are negative; without feeAsset, they are in the coin that the order receives
          fee: if(if(has('/feeAsset'), eq(field('/feeAsset'), base_of(symbol)), is('/side', 'BUY')), abs(number('/fee')), '0')
          quote_fee: if(if(has('/feeAsset'), eq(field('/feeAsset'), quote_of(symbol)), is('/side', 'SELL')), abs(number('/fee')), '0')
      order: &order
        id: field('/orderId')
        client_id: field('/clientOrderID', '/clientOrderId')
        symbol: field('/symbol')
        side: field('/side')
        qty: number('/origQty')
        quote_qty: if(positive(number('/origQty')), '', field('/origQuoteOrderQty'))
        price: if(contains('/type', 'MARKET'), '', field('/price'))
        trigger: field('/StopPrice', '/stopPrice')
        filled: field('/executedQty')
        cost: field('/cummulativeQuoteQty')
        created: field('/time')
        ended: is('/status', 'FILLED', 'CANCELED', 'FAILED')
      lookup: &lookup
        url: https://open-api.bingx.com/openApi/spot/v1/trade/query?symbol={symbol}&orderId={id}
        row: /data
        not_found: all(is('/code', '100404', '100400'), contains('/msg', 'order not exist', 'order does not exist')) # the codes have other meanings too
        order: *fees
      recent: &history
        url: https://open-api.bingx.com/openApi/spot/v1/trade/historyOrders?symbol={symbol}&startTime={since_ms}&endTime={now_ms}&pageSize=100
        rows: /data/orders
        limit: 100
        next_page: {number: pageIndex}
        order: *fees
      history: {<<: *history, url: "https://open-api.bingx.com/openApi/spot/v1/trade/historyOrders?startTime={since_ms}&endTime={now_ms}&pageSize=100"}
      answer: # ccxt and the documents have different names for the parts of a replacement
        row: /data
        children: [/orders, /orderOpenResponse, /newOrderResponse]
        order: {created: field('/transactTime'), skip: "not(has('/executedQty'))"}
      cancel_answer:
        row: /data
        children: [/orders, /orderCancelResponse, /cancelResponse]
        order: {skip: "not(all(single(path, '^/openApi/spot/v1/trade/.*cancel'), has('/executedQty')))"}
      cancel: # the documents do not say whether the request for a symbol includes its stops
        - {method: POST, url: "https://open-api.bingx.com/openApi/spot/v1/trade/cancelOpenOrders?symbol={symbol}"}
        - {<<: *cancel_one, if: "contains('/type', 'TRIGGER', 'TAKE_STOP')"}
    - name: oco # the lists of pairs state no fills, so Warder looks each order of a pair up like a plain one
      market: spot
      open:
        url: https://open-api.bingx.com/openApi/spot/v1/oco/openOrderList?pageIndex=1&pageSize=100
        rows: /data
        empty: "[] {}"
        limit: 100
        order: {qty: "number('/quantity')", price: "number('/price')", trigger: "number('/triggerPrice')", created: "field('/transactionTime')"}
      order: *order
      lookup: *lookup
      oco: {second_id: /data/1/orderId} # as in the examples of github.com/JKorf/BingX.Net
      cancel: {method: POST, url: "https://open-api.bingx.com/openApi/spot/v1/oco/cancel?orderId={id}"}
  not_covered: [futures, trading bots, copy trading]
  balances:
    - request: {url: "https://open-api.bingx.com/openApi/spot/v1/account/balance", rows: /data/balances, empty: "[]"}
      asset: field('/asset')
      amount: plus(field('/free'), field('/locked'))
      available: field('/free')
  withdrawals:
    - request: {url: "https://open-api.bingx.com/openApi/api/v3/capital/withdraw/history?startTime={since_ms}&endTime={now_ms}&limit=1000", limit: 1000, next_page: {offset: offset}}
      id: field('/id')
      asset: field('/coin')
      amount: neg(abs(field('/amount')))
      booked: field('/applyTime')
batches: # no error of a single order is published, so it has the form of other errors
  - paths: [/openApi/spot/v1/trade/batchOrders, /openApi/swap/v2/trade/batchOrders, /openApi/swap/v1/trade/batchCancelReplace]
    errors: {/data/orders: '{"symbol":"{param:symbol}","side":"{param:side}","status":"FAILED","code":100004,"msg":"{message}"}'}
refusals: [{status: 200, body: '{"code":100004,"msg":"{message}"}'}]
redact: [listenKey, apiKey, apiSecret, secretKey]
test_fields: {bingx: {api_key: apiKey, secret: secret}}

notes:
  rate_limits: only for spot
  review_fills: spot
  review_outflows: withdrawals
