# Bitget. www.bitget.com/api-doc/common/signature
name: bitget
title: Bitget
order_id: [/data/orderId, /data/0/orderId, /data/successList/0/orderId]
hosts: [api.bitget.com]
environments:
  - {name: production, hosts: [api.bitget.com]}
  - {name: demo, hosts: [api.bitget.com], headers: {paptrading: "1"}, without_paths: [/api/v2/spot/wallet/withdrawal-records, /api/v3/account/withdrawal-records]}
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
rate_limits: # Bitget's API documentation, FAQ, "What is the rate limit of API?" and the next question
  - {per: endpoint, window: 1s, response: {remaining: X-Mbx-Used-Remain-Limit}}
  - {per: address, limit: 6000, window: 1m}
spot_needs_coins: true
clock: {unit: ms, window: 30s}
schemes:
  - name: v2
    signature_covers: [method, path, query, body]
    strip: ["header:ACCESS-KEY", "header:ACCESS-SIGN", "header:ACCESS-PASSPHRASE"]
    insert: [{at: "header:ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query_decoded))"}]
    sign: hmac('sha256', cred('secret'), cat(header('ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:ACCESS-KEY", value: cred('api_key')}
      - {at: "header:ACCESS-PASSPHRASE", value: cred('passphrase')}
      - {at: "header:ACCESS-SIGN", value: b64(signature)}
controls: [markets, no-borrowing, max-leverage]
no_exits: [margin]
entry_forms:
  spot: &both an amendment of both stops of a strategy in a unified account, with a limit price
  futures: *both
markets:
  spot: &spot {kind: spot, bounds_purchases: true, symbol: "{base}{quote}", ticker: {url: "https://{host}/api/v2/spot/market/tickers?symbol={symbol}", price: /data/*/lastPr, spacing: 600ms}}
  margin: {<<: *spot, kind: margin, bounds_purchases: false}
  USDT-FUTURES: {kind: futures, symbol: "{base}{quote}", ticker: {url: "https://{host}/api/v2/mix/market/ticker?productType=USDT-FUTURES&symbol={symbol}", price: /data/*/lastPr, spacing: 600ms}}
  USDC-FUTURES: {kind: futures, symbol: "{base}PERP", ticker: {url: "https://{host}/api/v2/mix/market/ticker?productType=USDC-FUTURES&symbol={symbol}", price: /data/*/lastPr, spacing: 600ms}}
  # Orders for these contracts have no value. The price is for the collar.
  COIN-FUTURES: {kind: futures, ticker: {url: "https://{host}/api/v2/mix/market/ticker?productType=COIN-FUTURES&symbol={symbol}", price: /data/*/lastPr, spacing: 600ms}}
attributes: # www.bitget.com/api-doc
  # Classic accounts: spot. The size of a market order is in quote currency when it buys, and in coins when it sells.
  spot: &spot_attributes
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    qty_in_quote: all(is('orderType', 'market'), not(is('side', 'sell')))
    price: if(is('orderType', 'limit'), param('price'), '')
    qty_in_coins: yes
    market: "'spot'"
    at_market: is('orderType', 'market')
    # Bitget documents triggerPrice only for a single order with tpslType=tpsl, and not how to follow such an order after it has fired.
    trigger: param('triggerPrice')
    trigger_when: if(all(eq(opt(param('tpslType')), 'tpsl'), ends_with(path, '/place-order')), 'reached', 'unknown')
    listed_in: >-
      if(all(is('tpslType', '', 'normal'), is('triggerPrice', '')), 'spot', if(all(eq(opt(param('tpslType')), 'tpsl'), ends_with(path, '/place-order')), 'spot-tpsl', ''))
    client_id: param('clientOid')
    no_value: all(not(is('side', 'buy')), any(on('presetStopLossPrice'), on('presetTakeProfitPrice'))) # the stops of a sale buy
    parts: [{role: attached, attributes: spot_stop_loss}, {role: attached, attributes: spot_take_profit}]
  spot_stop_loss:
    trigger: param('presetStopLossPrice')
    trigger_when: &after_loss if(is('side', 'buy'), 'falls', 'rises')
    price: param('executeStopLossPrice')
    at_market: all(on('presetStopLossPrice'), not(on('executeStopLossPrice')))
  spot_take_profit:
    trigger: param('presetTakeProfitPrice')
    trigger_when: &after_profit if(is('side', 'buy'), 'rises', 'falls')
    price: param('executeTakeProfitPrice')
    at_market: all(on('presetTakeProfitPrice'), not(on('executeTakeProfitPrice')))
  # The size of a plan order is in quote currency if planType is total. executePrice is the limit of the resulting order.
  plan:
    symbol: param('symbol')
    side: param('side')
    qty: param('size')
    qty_in_quote: is('planType', 'total')
    in_coins: planType="amount" size="{qty}"
    price: if(is('orderType', 'limit'), param('executePrice'), '')
    qty_in_coins: yes
    market: "'spot'"
    at_market: is('orderType', 'market')
    trigger: param('triggerPrice')
    listed_in: "'spot-plans'"
    client_id: param('clientOid')
  margin:
    symbol: param('symbol')
    side: param('side')
    qty: param('baseSize')
    quote_qty: param('quoteSize')
    price: if(is('orderType', 'limit'), param('price'), '')
    qty_in_coins: yes
    market: "'margin'"
    at_market: is('orderType', 'market')
    borrows: not(is('loanType', '', 'normal', 'autoRepay'))
    margin_mode: if(starts_with(path, '/api/v2/margin/isolated/'), 'isolated', 'cross')
    client_id: param('clientOid')

  # Classic accounts: futures. Hedge mode requires tradeSide (error 40774), so an order with reduceOnly and without tradeSide reduces or fails.
  # With tradeSide=close, side names the position in hedge mode: buy closes a long position. One-way mode ignores tradeSide, and buys.
  futures: &futures
    symbol: param('symbol')
    side: if(is('tradeSide', '', 'open'), param('side'), '')
    side_in_mode: if(is('tradeSide', 'close'), if(is('side', 'buy'), 'sell', if(is('side', 'sell'), 'buy', '')), '')
    qty: param('size')
    # Some clients send a plan's price in two parameters.
    price: "if(all(is('orderType', 'limit'), any(is('executePrice', ''), eq(opt(param('executePrice')), opt(param('price'))))), param('price'), '')"
    qty_in_coins: is('productType', 'USDT-FUTURES', 'USDC-FUTURES')
    market: &product if(is('productType', 'USDT-FUTURES', 'USDC-FUTURES', 'COIN-FUTURES'), upper(param('productType')), '')
    kind: "'futures'"
    at_market: is('orderType', 'market')
    reduce_only: all(eq(opt(param('reduceOnly')), 'YES'), is('tradeSide', '', 'close'))
    exit_flag: reduceOnly="YES"
    hedged: not(is('tradeSide', ''))
    reduces_in_mode: if(single(opt(param('tradeSide')), '^[cC]lose$'), cat(upper(param('productType')), ' hedge_mode'), '') # ccxt sends Close
    margin_mode: if(is('marginMode', 'isolated'), 'isolated', 'cross')
    listed_in: if(all(is('tradeSide', '', 'open'), not(is('productType', 'COIN-FUTURES'))), 'futures', '')
    client_id: param('clientOid')
    refuse:
      - {if: "all(is('reduceOnly', 'yes'), is('tradeSide', 'open'))", because: reduceOnly cannot be combined with tradeSide=open}
      - if: not(any(is('holdSide', ''), all(is('tradeSide', 'open', 'close'), any(all(is('side', 'buy'), is('holdSide', 'long')), all(is('side', 'sell'), is('holdSide', 'short'))))))
        because: holdSide needs tradeSide, and must be long for the side buy and short for the side sell
    parts: [{role: attached, attributes: futures_stop_loss}, {role: attached, attributes: futures_take_profit}]
  futures_plan:
    <<: *futures
    # A trigger that is no number means that the price at which the order starts is not known.
    trigger: if(is('planType', 'normal_plan'), param('triggerPrice'), 'trailing')
    reduce_only: all(single(opt(param('reduceOnly')), '^(YES|yes)$'), is('tradeSide', '', 'close'))
    listed_in: if(all(is('tradeSide', '', 'open'), not(is('productType', 'COIN-FUTURES'))), if(is('planType', 'normal_plan'), 'futures-plans', 'futures-trailing'), '')
  futures_stop_loss:
    trigger: if(is('planType', '', 'normal_plan'), param('presetStopLossPrice', 'stopLossTriggerPrice'), '') # of a trailing order: a percentage
    trigger_when: *after_loss
    price: param('presetStopLossExecutePrice', 'stopLossExecutePrice')
    at_market: all(any(on('presetStopLossPrice'), on('stopLossTriggerPrice')), not(any(on('presetStopLossExecutePrice'), on('stopLossExecutePrice'))))
  futures_take_profit:
    trigger: if(is('planType', '', 'normal_plan'), param('presetStopSurplusPrice', 'stopSurplusTriggerPrice'), '')
    trigger_when: *after_profit
    price: param('presetStopSurplusExecutePrice', 'stopSurplusExecutePrice')
    at_market: all(any(on('presetStopSurplusPrice'), on('stopSurplusTriggerPrice')), not(any(on('presetStopSurplusExecutePrice'), on('stopSurplusExecutePrice'))))
  # The stops of a position. holdSide names the position. executePrice is a limit, whatever orderType says.
  close: &close
    symbol: param('symbol')
    side: if(is('holdSide', 'long', 'buy'), 'sell', if(is('holdSide', 'short', 'sell'), 'buy', ''))
    market: *product
    kind: "'futures'"
  stop:
    <<: *close
    qty: param('size')
    price: param('executePrice')
    trigger: if(is('planType', 'moving_plan'), 'trailing', param('triggerPrice'))
    trigger_when: >-
      if(is('holdSide', 'long', 'buy'), if(is('planType', 'loss_plan', 'pos_loss'), 'falls', 'rises'), if(is('planType', 'loss_plan', 'pos_loss'), 'rises', 'falls'))
  position_stops:
    <<: *close
    price: param('stopLossExecutePrice')
    trigger: param('stopLossTriggerPrice')
    trigger_when: if(is('holdSide', 'long', 'buy'), 'falls', 'rises')
    parts: [{role: alternative, attributes: position_take_profit}]
  position_take_profit:
    price: param('stopSurplusExecutePrice')
    at_market: all(on('stopSurplusTriggerPrice'), not(on('stopSurplusExecutePrice')))
    trigger: param('stopSurplusTriggerPrice')
    trigger_when: if(is('holdSide', 'long', 'buy'), 'rises', 'falls')
  # Bitget refuses a trigger of a position's stop that the market has passed.
  amend_stop: {symbol: param('symbol'), qty: "param('newSize', 'size')", price: param('executePrice'), trigger: param('triggerPrice'), market: *product, kind: "'futures'", amends: yes}
  amend:
    symbol: param('symbol')
    qty: param('newSize', 'size')
    price: param('newPrice', 'executePrice', 'price')
    kind: &kind_of_path if(single(path, '[/]mix[/-]'), 'futures', 'spot')
    at_market: all(is('orderType', 'market'), ends_with(path, '/modify-plan-order'))
    trigger: param('newTriggerPrice', 'triggerPrice')
    trigger_when: "'unknown'"
    amends: yes
    amended_id: if(all(is('clientOid', ''), is('newPresetStopSurplusPrice', ''), is('newPresetStopLossPrice', '')), param('orderId'), '')
    gets_new_id: not(ends_with(path, '/modify-plan-order'))
    id_instead: clientOid=orderId
  # Without amended_id, it is never an exit: Warder would not learn the new IDs from the answer to a batch.
  batch_amend: {symbol: param('symbol'), qty: param('size'), price: param('price'), kind: "'spot'", amends: yes}
  unvalued: {symbol: param('symbol'), kind: *kind_of_path}
  copied: {kind: *kind_of_path} # a trader or an order by its ID, whatever symbol the request states

  # Unified accounts. Hedge mode requires posSide. A spot order cannot borrow without autoBorrow, which Warder does not accept.
  unified: &unified
    symbol: param('symbol')
    side: param('side')
    qty: param('qty')
    qty_in_quote: all(is('category', 'SPOT', 'MARGIN'), is('orderType', 'market'), not(is('side', 'sell')))
    price: if(is('orderType', '', 'limit'), param('price'), '')
    qty_in_coins: is('category', 'SPOT', 'MARGIN', 'USDT-FUTURES', 'USDC-FUTURES')
    market: &category lookup(upper(param('category')), '', 'SPOT', 'spot', 'MARGIN', 'margin', 'USDT-FUTURES', 'USDT-FUTURES', 'USDC-FUTURES', 'USDC-FUTURES', 'COIN-FUTURES', 'COIN-FUTURES')
    at_market: is('orderType', 'market')
    trigger: param('triggerPrice') # ccxt sends it, but Bitget does not document it here
    trigger_when: "'unknown'"
    reduce_only: all(contains('category', '-FUTURES'), single(opt(param('reduceOnly')), '^(yes|YES)$'))
    exit_flag: reduceOnly="yes"
    hedged: not(is('posSide', ''))
    reduces_in_mode: >-
      if(all(contains('category', '-FUTURES'), any(all(is('side', 'sell'), eq(opt(param('posSide')), 'long')), all(is('side', 'buy'), eq(opt(param('posSide')), 'short')))), 'unified hedge_mode', '')
    borrows: is('category', 'MARGIN')
    margin_mode: if(is('category', 'SPOT'), '', if(all(contains('category', '-FUTURES'), is('marginMode', 'isolated')), 'isolated', 'cross'))
    listed_in: if(is('triggerPrice', ''), 'unified', '')
    client_id: param('clientOid')
    no_value: all(is('category', 'SPOT', 'MARGIN'), not(is('side', 'buy')), any(on('stopLoss'), on('takeProfit'))) # the stops of a sale buy
    refuse:
      - if: all(is('reduceOnly', 'yes'), any(all(is('side', 'buy'), is('posSide', 'long')), all(is('side', 'sell'), is('posSide', 'short'))))
        because: reduceOnly cannot be combined with a side and a posSide that open a position
      - if: any(on('trailingPercent'), on('trailingTriggerPrice'))
        because: a unified account would ignore ccxt's trailingPercent, and execute the order at once; place a stop with stopLossPrice, and move it
    parts: [{role: attached, attributes: unified_stop_loss}, {role: attached, attributes: unified_take_profit}]
  unified_stop_loss:
    trigger: param('stopLoss')
    trigger_when: *after_loss
    price: if(is('slOrderType', 'market'), '', param('slLimitPrice'))
    at_market: all(on('stopLoss'), not(is('slOrderType', 'limit')))
  unified_take_profit:
    trigger: param('takeProfit')
    trigger_when: *after_profit
    price: if(is('tpOrderType', 'market'), '', param('tpLimitPrice'))
    at_market: all(on('takeProfit'), not(is('tpOrderType', 'limit')))
  # A strategy of the type tpsl is a stop-loss, a take-profit, or both. Unless tpslMode is partial, it closes everything, whatever qty says.
  # Warder follows only the sale of a stated quantity of coins. Other strategies have no value, and pass limits only if they reduce.
  unified_strategy:
    <<: *unified
    side: if(is('side', ''), lookup(opt(param('posSide')), '', 'long', 'sell', 'short', 'buy'), param('side'))
    qty: if(all(is('category', 'SPOT', 'MARGIN'), not(all(is('side', 'sell'), eq(opt(param('tpslMode')), 'partial')))), '', param('qty'))
    qty_in_quote: not(yes)
    qty_in_coins: all(is('category', 'SPOT'), is('side', 'sell'), eq(opt(param('tpslMode')), 'partial'), is('type', '', 'tpsl'))
    price: if(on('stopLoss'), if(is('slOrderType', 'market'), '', param('slLimitPrice')), if(is('tpOrderType', 'market'), '', param('tpLimitPrice')))
    at_market: if(is('type', 'trigger'), yes, not(if(on('stopLoss'), is('slOrderType', 'limit'), is('tpOrderType', 'limit'))))
    trigger: if(is('type', 'trigger'), param('triggerPrice'), if(on('stopLoss'), param('stopLoss'), param('takeProfit')))
    trigger_when: >-
      if(is('type', 'trigger'), 'reached', if(any(is('side', 'sell'), all(is('side', ''), is('posSide', 'long'))),
      if(on('stopLoss'), 'falls', 'rises'), if(on('stopLoss'), 'rises', 'falls')))
    reduce_only: >-
      all(contains('category', '-FUTURES'), any(single(opt(param('reduceOnly')), '^(yes|YES)$'), all(is('type', '', 'tpsl'),
      any(all(is('side', '', 'sell'), eq(opt(param('posSide')), 'long')), all(is('side', '', 'buy'), eq(opt(param('posSide')), 'short'))))))
    margin_mode: "''"
    listed_in: if(all(is('category', 'SPOT'), is('side', 'sell'), eq(opt(param('tpslMode')), 'partial'), is('type', '', 'tpsl')), 'unified-stops', '')
    parts: [{role: alternative, if: "all(on('stopLoss'), on('takeProfit'))", attributes: strategy_take_profit}]
  strategy_take_profit:
    trigger: param('takeProfit')
    trigger_when: if(any(is('side', 'sell'), all(is('side', ''), is('posSide', 'long'))), 'rises', 'falls')
    price: if(is('tpOrderType', 'market'), '', param('tpLimitPrice'))
    at_market: not(is('tpOrderType', 'limit'))
  unified_close: {symbol: param('symbol'), market: *category, kind: "'futures'"}
  # The stored order decides about the symbol and the market.
  unified_amend:
    symbol: param('symbol')
    qty: param('qty')
    price: if(ends_with(path, '/modify-strategy-order'), if(all(on('slLimitPrice'), on('tpLimitPrice')), '', param('slLimitPrice', 'tpLimitPrice')), param('price'))
    at_market: if(on('stopLoss'), is('slOrderType', 'market'), is('tpOrderType', 'market'))
    trigger: if(on('stopLoss'), param('stopLoss'), param('takeProfit'))
    trigger_when: "'unknown'"
    amends: yes
    # Only the change of a plain order, of one stop of a strategy, or of both triggers, states all that the collar needs.
    amended_id: >-
      if(all(is('clientOid', ''), is('triggerPrice', ''), if(ends_with(path, '/modify-strategy-order'),
      all(is('price', ''), any(is('slLimitPrice', ''), all(is('takeProfit', ''), is('tpLimitPrice', ''))), any(is('tpLimitPrice', ''), is('stopLoss', ''))),
      all(is('stopLoss', ''), is('takeProfit', ''), is('slLimitPrice', ''), is('tpLimitPrice', '')))), param('orderId'), '')
    id_instead: clientOid=orderId
    borrows: on('qty')

  # WebSocket messages have other names for some parameters. A batch ignores reduceOnly, and has no marginMode.
  spot_message: {<<: *spot_attributes, derived: {symbol: param('instId')}}
  futures_message: {<<: *futures, derived: {symbol: param('instId'), productType: param('instType')}}
  cancel_message:
    symbol: param('instId')
    cancelled: {if: "is('/arg/0/instType', 'SPOT')", id: json('/args/0/params/orderId'), client_id: json('/args/0/params/clientOid'), only: plain}
  unified_cancel_message: {cancelled: {rows: /args, row_id: "if(is('/code', '', '0'), field('/orderId'), '')"}}
  unified_message: &unified_message {<<: *unified, derived: {takeProfit: param('takeprofit'), stopLoss: param('stoploss')}}
  unified_batch_message: {<<: *unified_message, reduce_only: not(yes), margin_mode: "if(is('category', 'SPOT'), '', 'cross')"}

  # Settings. reduces_in_mode names the mode that a request sets.
  setting:
    symbol: param('symbol', 'coin')
    kind: "'futures'"
    removes_margin: any(not(single(opt(param('amount')), '^[0-9.]*$')), all(eq(path, '/api/v3/account/set-margin'), not(is('operation', 'add'))))
  leverage:
    symbol: if(ends_with(path, '/set-all-leverage'), '', if(is('category', 'MARGIN'), param('coin'), param('symbol', 'coin')))
    kind: if(is('category', 'MARGIN'), 'margin', 'futures')
    leverage: max(opt(param('leverage')), opt(param('longLeverage')), opt(param('shortLeverage')))
    long_leverage: if(is('leverage', ''), param('longLeverage'), if(all(is('holdSide', 'long'), is('longLeverage', ''), is('shortLeverage', '')), param('leverage'), ''))
    short_leverage: if(is('leverage', ''), param('shortLeverage'), if(all(is('holdSide', 'short'), is('longLeverage', ''), is('shortLeverage', '')), param('leverage'), ''))
  margin_mode: {symbol: param('symbol'), kind: "'futures'", margin_mode: "if(is('marginMode', 'isolated', 'fixed'), 'isolated', 'cross')"}
  auto_margin: {symbol: param('symbol'), kind: "'futures'", margin_mode: "if(is('autoMargin', 'off'), '', 'cross')"} # the whole balance backs the position
  position_mode:
    kind: "'futures'"
    changes_account_mode: yes
    reduces_in_mode: >-
      if(starts_with(path, '/api/v3/'), cat('unified ', param('holdMode')),
      if(ends_with(path, '/set-position-mode'), cat(upper(param('productType')), ' ', param('posMode')), ''))
  account_mode: {changes_account_mode: yes, borrows: yes} # with other coins as collateral, a loss becomes a debt

  # Bitget has shut down the API v1 (error 30032). It has other names of sides: close_short buys, and close_long sells.
  old_spot:
    symbol: param('symbol')
    side: param('side')
    qty: "param('quantity', 'size')"
    qty_in_quote: all(is('orderType', 'market'), not(is('side', 'sell')))
    price: "if(is('orderType', 'limit'), param('price', 'executePrice'), '')"
    qty_in_coins: yes
    kind: "'spot'"
  old_margin:
    symbol: param('symbol')
    side: param('side')
    qty: param('baseQuantity')
    quote_qty: param('quoteAmount')
    price: if(is('orderType', 'limit'), param('price'), '')
    qty_in_coins: yes
    kind: "'margin'"
    borrows: yes
  old_futures:
    symbol: param('symbol')
    side: if(is('side', 'open_long', 'close_short', 'buy_single'), 'buy', if(is('side', 'open_short', 'close_long', 'sell_single'), 'sell', ''))
    qty: param('size')
    price: "if(is('orderType', 'limit'), param('price', 'executePrice'), '')"
    kind: "'futures'"
  symbol: {symbol: "param('symbol', 'coin')"}
  cancel:
    symbol: param('symbol')
    kind: &cancelled_kind >-
      if(any(single(path, '[/]mix[/]'), is('category', 'USDT-FUTURES', 'USDC-FUTURES', 'COIN-FUTURES')), 'futures',
      if(any(single(path, '[/](spot|margin)[/]'), is('category', 'SPOT', 'MARGIN')), 'spot', ''))
  cancel_order: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: {row_id: field('/data/orderId')}}
  cancel_plan:
    symbol: param('symbol')
    replaces: if(is('clientOid', ''), opt(param('orderId')), '')
    cancelled: {<<: &cancelled_stop {id: param('orderId'), client_id: param('clientOid'), only: stops}, if: "is('/data/result', 'success')"}
  cancel_strategy: {symbol: param('symbol'), cancelled: *cancelled_stop}
  cancel_symbol: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: {all: on('symbol'), only: plain}}
  cancel_batch: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: &cancelled_batch {rows: /data/successList, row_id: field('/orderId')}}
  cancel_plans: {cancelled: *cancelled_batch}
  unified_cancel_symbol: {kind: *cancelled_kind, symbol: param('symbol'), cancelled: {rows: /data/list, row_id: "if(is('/code', '', '00000'), field('/orderId'), '')"}}
  # marginCoin identifies the contract only for coin-margined futures.
  positions: {symbol: "if(is('productType', 'COIN-FUTURES'), param('symbol', 'marginCoin'), opt(param('symbol')))"}
  amount: &amount {symbol: param('coin'), qty: "param('amount', 'size', 'borrowAmount', 'repayAmount')"}
  transfer: {<<: *amount, borrows: on('allowBorrow')}
  loan: {<<: *amount, borrows: "ends_with(path, '/borrow')"}
  pledge: {borrows: "not(single(path, '/(repay|revise-pledge)$'))"}
params:
  # Some clients also send timeInForce, triggerDirection and, in an order, holdSide, which the broker ignores.
  spot: >-
    symbol side orderType force price size clientOid triggerPrice tpslType requestTime receiveWindow stpMode presetTakeProfitPrice
    executeTakeProfitPrice presetStopLossPrice executeStopLossPrice timeInForce
  spot_plan: symbol side orderType force price executePrice planType size triggerPrice triggerType clientOid stpMode tpslType triggerDirection
  margin: symbol side orderType price loanType force baseSize|quoteSize clientOid stpMode
  futures: >-
    symbol productType marginMode marginCoin size price side tradeSide orderType force clientOid reduceOnly presetStopSurplusPrice
    presetStopLossPrice presetStopSurplusExecutePrice presetStopLossExecutePrice stpMode timeInForce holdSide
  futures_plan: >-
    planType symbol productType marginMode marginCoin size price executePrice callbackRatio triggerPrice triggerType side tradeSide orderType
    force clientOid reduceOnly stopSurplusTriggerPrice stopSurplusExecutePrice stopSurplusTriggerType stopLossTriggerPrice
    stopLossExecutePrice stopLossTriggerType stpMode triggerDirection
  stop: >-
    marginCoin productType symbol planType triggerPrice triggerType executePrice holdSide size rangeRate clientOid stpMode orderType force
  # ccxt passes reduceOnly on in an amendment, where Bitget does not know it.
  amend: >-
    symbol productType marginCoin orderId clientOid newClientOid newSize|size newPrice|price|executePrice newTriggerPrice triggerPrice
    newTriggerType triggerType orderType newCallbackRatio newPresetStopSurplusPrice newPresetStopLossPrice rangeRate
    reduceOnly
  position: >-
    symbol productType marginCoin leverage longLeverage shortLeverage holdSide marginMode posMode amount autoMargin category coin holdMode assetMode type mode accountMode collateralType deduct
  batch_amend: symbol orderId clientOid newClientOid size price
  old_spot: symbol side orderType force price quantity clientOrderId
  old_spot_plan: symbol side orderType triggerPrice executePrice size triggerType clientOid timeInForceValue placeType orderId
  old_margin: symbol side orderType price loanType timeInForce baseQuantity|quoteAmount clientOid stpMode
  old_futures: >-
    symbol marginCoin size price|executePrice triggerPrice triggerType side orderType timeInForceValue clientOid reduceOnly reverse
    presetTakeProfitPrice presetStopLossPrice rangeRate
  old_stop: >-
    symbol marginCoin productType planType orderId clientOid newClientOid triggerPrice triggerType holdSide size price executePrice orderType
    rangeRate presetTakeProfitPrice presetStopLossPrice
  position_stop: >-
    marginCoin productType symbol stopSurplusTriggerPrice stopSurplusSize stopSurplusTriggerType stopSurplusExecutePrice stopLossTriggerPrice
    stopLossSize stopLossTriggerType stopLossExecutePrice holdSide stpMode stopSurplusClientOid stopLossClientOid
  copy: >-
    symbol productType productCode trackingNo trackingNos[] trackingOrderNo trackingOrderNos[] trackOrderNo traderId traderUid followerUid
    operation enable showTotalEquity showTpsl settingType stopSurplusPrice stopLossPrice stopProfitPrice stopSurplusRatio stopLossRatio
    holdSide closeType subPosId marginCoin marginMode settings[copy_setting] setting[copy_setting] settingList[copy_setting] stopSurplusTriggerPrice
    stopLossTriggerPrice takeProfitPrice autoCopy mode
  copy_setting: >-
    symbol productType productCode marginType marginCoin leverageType longLeverage shortLeverage leverage traceType traceValue maxHoldSize
    stopSurplusRatio stopLossRatio maxTraceAmount maxTraceSize holdSide
  earn: productId productSubId periodType amount coin orderId redeemType account
  pledge: >-
    loanCoin pledgeCoin daily pledgeAmount loanAmount amount orderId repayAll repayUnlock reviseType coin repayCoin pledgeType
  # Some clients also send the last parameter, which the broker does not know and ignores.
  unified: >-
    category symbol qty price side orderType timeInForce posSide clientOid reduceOnly stpMode triggerPrice triggerBy tpTriggerBy slTriggerBy
    takeProfit stopLoss tpOrderType slOrderType tpLimitPrice slLimitPrice marginMode
    createMarketBuyOrderRequiresPrice
  unified_amend: >-
    category symbol orderId clientOid qty price autoCancel triggerPrice tpTriggerBy slTriggerBy takeProfit stopLoss tpOrderType slOrderType
    tpLimitPrice slLimitPrice reduceOnly
  withdrawal: >-
    coin transferType address chain innerToType areaCode tag size remark clientOid memberCode identityType companyName firstName lastName
  transfer: fromType toType amount coin symbol clientOid fromUserId toUserId allowBorrow subUid direction accountType
  broker: subUid subaccountUid coin chain tag amount address clientOid dest toAccountType
  loan: coin borrowAmount|repayAmount symbol clientOid
  # WebSocket messages
  login: timestamp
  topic: instType channel topic instId symbol coin interval
  classic_message: id instType instId channel
  spot_args: +classic_message params{spot_message}
  spot_message: orderType side size force price clientOid stpMode
  futures_args: +classic_message params{futures_message}
  futures_message: +spot_message marginCoin marginMode tradeSide reduceOnly presetStopSurplusPrice presetStopLossPrice
  cancel_args: +classic_message params{order_ids}
  order_ids: orderId clientOid
  unified_request: op id topic category apiCode requestTime receiveWindow
  unified_message: >-
    symbol qty price side orderType timeInForce posSide clientOid reduceOnly stpMode tpTriggerBy slTriggerBy takeProfit|takeprofit stopLoss|stoploss
    tpOrderType slOrderType tpLimitPrice slLimitPrice marginMode
  unified_amend_message: +order_ids symbol qty price autoCancel
  unified_cancel_message: +order_ids symbol category
endpoints:
  - {methods: [POST], paths: [/api/v2/spot/trade/place-order], class: trade, effect: increases, value: market, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/api/v2/spot/trade/batch-orders], class: trade, effect: increases, value: market, attributes: "orderList[spot]", params: "symbol batchMode orderList[spot]"}
  - {methods: [POST], paths: [/api/v2/spot/trade/place-plan-order], class: trade, effect: increases, value: market, attributes: plan, params: +spot_plan}
  - {methods: [POST], paths: [/api/v2/spot/trade/cancel-replace-order, /api/v2/spot/trade/modify-plan-order], class: trade, effect: increases, value: none, attributes: amend, params: +amend}
  - {methods: [POST], paths: [/api/v2/spot/trade/batch-cancel-replace-order], class: trade, effect: increases, value: none, attributes: "orderList[batch_amend]", params: "orderList[batch_amend]"}
  - {methods: [POST], paths: [/api/v2/margin/crossed/place-order, /api/v2/margin/isolated/place-order], class: trade, effect: increases, value: market, attributes: margin, params: +margin}
  - {methods: [POST], paths: [/api/v2/margin/crossed/batch-place-order, /api/v2/margin/isolated/batch-place-order], class: trade, effect: increases, value: market, attributes: "orderList[margin]", params: "symbol orderList[margin]"}
  - {methods: [POST], paths: [/api/v2/mix/order/place-order], class: trade, effect: increases, value: market, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/api/v2/mix/order/batch-place-order], class: trade, effect: increases, value: market, attributes: "orderList[futures]", params: "symbol productType marginMode marginCoin orderList[futures]"}
  - {methods: [POST], paths: [/api/v2/mix/order/place-plan-order], class: trade, effect: increases, value: market, attributes: futures_plan, params: +futures_plan}
  - {methods: [POST], paths: [/api/v2/mix/order/place-tpsl-order], class: trade, effect: reduces, attributes: stop, params: +stop}
  - {methods: [POST], paths: [/api/v2/mix/order/place-pos-tpsl], class: trade, effect: reduces, attributes: position_stops, params: +position_stop}
  - {methods: [POST], paths: [/api/v2/mix/order/click-backhand], class: trade, effect: increases, value: none, attributes: unvalued, params: symbol marginCoin productType size side tradeSide clientOid}
  - {methods: [POST], paths: [/api/v2/mix/order/modify-order, /api/v2/mix/order/modify-plan-order], class: trade, effect: increases, value: none, attributes: amend, params: +amend}
  - {methods: [POST], paths: [/api/v2/mix/order/modify-tpsl-order], class: trade, effect: reduces, attributes: amend_stop, params: +amend}
  - {methods: [POST], paths: [/api/v2/mix/order/close-positions], class: trade, effect: reduces, attributes: close, params: symbol holdSide productType}
  - {methods: [POST], paths: [/api/v2/mix/account/set-all-leverage], class: trade, effect: setting, scope: account, attributes: leverage, params: +position}
  - {methods: [POST], paths: [/api/v2/mix/account/set-leverage, /api/v3/account/set-leverage, /api/mix/v1/account/setLeverage], class: trade, effect: setting, attributes: leverage, params: +position}
  - {methods: [POST], paths: [/api/v2/mix/account/set-margin-mode, /api/mix/v1/account/setMarginMode], class: trade, effect: setting, attributes: margin_mode, params: +position}
  - {methods: [POST], paths: [/api/v2/mix/account/set-auto-margin], class: trade, effect: setting, attributes: auto_margin, params: +position}
  - {methods: [POST], paths: [/api/v3/account/switch-deduct], class: trade, effect: setting, scope: account, attributes: setting, params: +position posSide operation}
  - {methods: [POST], paths: [/api/v2/mix/account/set-margin, /api/v3/account/set-margin, /api/mix/v1/account/setMargin], class: trade, effect: setting, attributes: setting, params: +position posSide operation}
  - {methods: [POST], paths: [/api/v2/mix/account/set-position-mode, /api/v3/account/set-hold-mode, /api/mix/v1/account/setPositionMode], class: trade, effect: setting, attributes: position_mode, params: +position}
  - {methods: [POST], paths: [/api/v2/mix/account/set-asset-mode, /api/v2/spot/account/upgrade, /api/v3/account/set-collateral-type, /api/v3/account/adjust-account-mode, /api/v3/account/switch], class: trade, effect: setting, attributes: account_mode, params: +position}
  - {methods: [POST], paths: [/api/v3/trade/place-order], class: trade, effect: increases, value: market, attributes: unified, params: +unified trailingPercent trailingTriggerPrice}
  - {methods: [POST], paths: [/api/v3/trade/place-batch], class: trade, effect: increases, value: market, attributes: "[unified]", params: "[unified]"}
  - {methods: [POST], paths: [/api/v3/trade/batch-modify-order], class: trade, effect: increases, value: none, attributes: "[unified_amend]", params: "[unified_amend]"}
  - {methods: [POST], paths: [/api/v2/convert/trade, /api/v2/mix/account/union-convert, /api/spot/v1/convert/trade], class: trade, effect: increases, value: none, params: fromCoin fromCoinSize cnvtPrice toCoin toCoinSize traceId coin amount productType}
  - {methods: [POST], paths: [/api/v2/convert/bgb-convert], class: trade, effect: increases, value: none, params: "coinList[]"}
  - {methods: [POST], paths: [/api/v3/trade/grid/close-bot], class: trade, effect: stops, scope: strategy, params: botId category}
  # Copy trading
  - {methods: [POST], paths: [/api/v2/copy/mix-follower/cancel-trader, /api/v2/copy/spot-follower/cancel-trader, /api/v2/copy/spot-follower/stop-order], class: trade, effect: stops, scope: strategy, attributes: copied, params: +copy}
  - {methods: [POST], paths: [/api/v2/copy/mix-follower/close-positions, /api/v2/copy/mix-trader/order-close-positions], class: trade, effect: reduces, attributes: unvalued, params: +copy}
  - methods: [POST]
    paths:
      - /api/v2/copy/mix-follower/*
      - /api/v2/copy/mix-trader/*
      - /api/v2/copy/spot-follower/*
      - /api/v2/copy/spot-trader/*
      - /api/mix/v1/trace/closeTrackOrder
      - /api/mix/v1/trace/closeTrackOrderBySymbol
      - /api/mix/v1/trace/modifyTPSL
      - /api/mix/v1/trace/setUpCopySymbols
      - /api/mix/v1/trace/followerSetBatchTraceConfig
      - /api/mix/v1/trace/followerCloseByTrackingNo
      - /api/mix/v1/trace/followerCloseByAll
      - /api/mix/v1/trace/followerSetTpsl
      - /api/mix/v1/trace/cancelCopyTrader
      - /api/mix/v1/trace/removeFollower
      - /api/mix/v1/trace/traderUpdateConfig
      - /api/mix/v1/trace/traderUpdateTpslRatioConfig
      - /api/spot/v1/trace/config/setFollowerConfig
      - /api/spot/v1/trace/config/setProductCode
      - /api/spot/v1/trace/order/closeTrackingOrder
      - /api/spot/v1/trace/order/updateTpsl
      - /api/spot/v1/trace/order/followerEndOrder
      - /api/spot/v1/trace/user/removeTrader
      - /api/spot/v1/trace/user/removeFollower
    class: trade
    effect: increases
    value: none
    attributes: unvalued
    params: +copy
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - methods: [POST]
    paths:
      - /api/v3/trade/place-reality-order
      - /api/v3/trade/grid/create-bot
      - /api/v3/trade/grid/modify-bot
      - /api/v3/trade/grid/modify-grid-interval
      - /api/v3/trade/grid/add-investment
      - /api/v3/trade/grid/create-neutral-bot
      - /api/v3/trade/grid/modify-neutral-bot
      - /api/v3/trade/grid/modify-neutral-grid-interval
      - /api/v3/stockplus/trade/place-order
      - /api/v3/stockplus/trade/modify-order
      - /api/v3/convert/small-assets-trade
    class: trade
    effect: increases
    value: none
    params: ""
  # API v1: orders
  - {methods: [POST], paths: [/api/spot/v1/trade/orders], class: trade, effect: increases, value: none, attributes: old_spot, params: +old_spot}
  - {methods: [POST], paths: [/api/spot/v1/trade/batch-orders], class: trade, effect: increases, value: none, attributes: "orderList[old_spot]", params: "symbol orderList[old_spot]"}
  - {methods: [POST], paths: [/api/spot/v1/plan/placePlan, /api/spot/v1/plan/modifyPlan], class: trade, effect: increases, value: none, attributes: old_spot, params: +old_spot_plan}
  - {methods: [POST], paths: [/api/margin/v1/cross/order/placeOrder, /api/margin/v1/isolated/order/placeOrder], class: trade, effect: increases, value: none, attributes: old_margin, params: +old_margin}
  - {methods: [POST], paths: [/api/margin/v1/cross/order/batchPlaceOrder, /api/margin/v1/isolated/order/batchPlaceOrder], class: trade, effect: increases, value: none, attributes: "orderList[old_margin]", params: "symbol orderList[old_margin]"}
  - {methods: [POST], paths: [/api/mix/v1/order/placeOrder, /api/mix/v1/plan/placePlan, /api/mix/v1/plan/placeTrailStop], class: trade, effect: increases, value: none, attributes: old_futures, params: +old_futures}
  - {methods: [POST], paths: [/api/mix/v1/order/batch-orders], class: trade, effect: increases, value: none, attributes: "orderDataList[old_futures]", params: "symbol marginCoin orderDataList[old_futures]"}
  - methods: [POST]
    paths:
      - /api/mix/v1/order/modifyOrder
      - /api/mix/v1/order/close-all-positions
      - /api/mix/v1/plan/modifyPlan
      - /api/mix/v1/plan/modifyPlanPreset
      - /api/mix/v1/plan/modifyTPSLPlan
      - /api/mix/v1/plan/placeTPSL
      - /api/mix/v1/plan/placePositionsTPSL
    class: trade
    effect: increases
    value: none
    attributes: unvalued
    params: +old_stop
  - {methods: [POST], paths: [/api/v3/trade/place-strategy-order], class: trade, effect: increases, value: none, attributes: unified_strategy, params: +unified type tpslMode triggerType}
  - {methods: [POST], paths: [/api/v3/trade/modify-order], class: trade, effect: increases, value: none, attributes: unified_amend, params: +unified_amend}
  - {methods: [POST], paths: [/api/v3/trade/modify-strategy-order], class: trade, effect: increases, value: none, attributes: unified_amend, params: +unified_amend}
  - {methods: [POST], paths: [/api/v3/trade/close-positions], class: trade, effect: reduces, attributes: unified_close, params: category symbol posSide}
  - {methods: [POST], paths: [/api/v2/spot/trade/cancel-order, /api/v3/trade/cancel-order], class: cancel, attributes: cancel_order}
  - {methods: [POST], paths: [/api/v2/spot/trade/cancel-plan-order], class: cancel, attributes: cancel_plan}
  - {methods: [POST], paths: [/api/v3/trade/cancel-strategy-order], class: cancel, attributes: cancel_strategy}
  - {methods: [POST], paths: [/api/v2/spot/trade/cancel-symbol-order], class: cancel, attributes: cancel_symbol}
  - {methods: [POST], paths: [/api/v2/spot/trade/batch-cancel-order], class: cancel, attributes: cancel_batch}
  - {methods: [POST], paths: [/api/v2/spot/trade/batch-cancel-plan-order], class: cancel, attributes: cancel_plans}
  - {methods: [POST], paths: [/api/v3/trade/cancel-symbol-order], class: cancel, attributes: unified_cancel_symbol}
  - {methods: [POST], paths: [/api/v2/mix/order/cancel-order, /api/v2/mix/order/batch-cancel-orders, /api/v2/mix/order/cancel-plan-order, /api/v2/margin/crossed/cancel-order, /api/v2/margin/crossed/batch-cancel-order, /api/v2/margin/isolated/cancel-order, /api/v2/margin/isolated/batch-cancel-order], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/api/v3/trade/cancel-batch], class: cancel, attributes: "[cancel]"}
  - {methods: [POST], paths: [/api/v3/trade/countdown-cancel-all], class: cancel, sets_timer: true}
  - {methods: [POST], paths: [/api/v2/spot/wallet/cancel-withdrawal, /api/v2/mix/order/cancel-all-orders, /api/v3/trade/cancel-reality-order, /api/v3/stockplus/trade/cancel-order, /api/v3/account/cancel-withdrawal], class: cancel}
  - methods: [POST]
    paths:
      - /api/spot/v1/trade/cancel-order
      - /api/spot/v1/trade/cancel-order-v2
      - /api/spot/v1/trade/cancel-symbol-order
      - /api/spot/v1/trade/cancel-batch-orders
      - /api/spot/v1/trade/cancel-batch-orders-v2
      - /api/spot/v1/plan/cancelPlan
      - /api/spot/v1/plan/batchCancelPlan
      - /api/margin/v1/cross/order/cancelOrder
      - /api/margin/v1/cross/order/batchCancelOrder
      - /api/margin/v1/isolated/order/cancelOrder
      - /api/margin/v1/isolated/order/batchCancelOrder
      - /api/mix/v1/order/cancel-order
      - /api/mix/v1/order/cancel-batch-orders
      - /api/mix/v1/order/cancel-symbol-orders
      - /api/mix/v1/order/cancel-all-orders
      - /api/mix/v1/plan/cancelPlan
      - /api/mix/v1/plan/cancelSymbolPlan
      - /api/mix/v1/plan/cancelAllPlan
    class: cancel
  - {methods: [POST], paths: [/api/v2/spot/wallet/withdrawal, /api/v3/account/withdrawal, /api/v3/account/withdraw, /api/spot/v1/wallet/withdrawal, /api/spot/v1/wallet/withdrawal-v2], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/api/spot/v1/wallet/withdrawal-inner, /api/spot/v1/wallet/withdrawal-inner-v2], class: withdraw, attributes: amount, params: coin toUid toType areaCode amount clientOid}
  # Withdrawals by brokers for their customers
  - {methods: [POST], paths: [/api/v2/broker/account/subaccount-withdrawal, /api/v3/broker/sub-withdrawal, /api/broker/v1/account/sub-withdrawal], class: withdraw, attributes: amount, params: +broker}
  # An offer to other users sells or buys coins. order-release gives the coins to the buyer.
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/api/v3/p2p/ad-create, /api/v3/p2p/ad-update, /api/v3/p2p/ad-operate, /api/v3/p2p/order-release], class: withdraw, params: ""}
  - {methods: [POST], paths: [/api/v3/p2p/order-pay, /api/v3/account/move-positions], class: transfer, params: ""}
  - {methods: [POST], paths: [/api/v2/spot/wallet/transfer, /api/v2/spot/wallet/subaccount-transfer, /api/v3/account/transfer, /api/v3/account/sub-transfer, /api/v3/account/sub-master-transfer, /api/v3/copy/futures/transfer, /api/v3/stockplus/asset/transfer, /api/spot/v1/wallet/transfer, /api/spot/v1/wallet/transfer-v2, /api/spot/v1/wallet/subTransfer], class: transfer, attributes: transfer, params: +transfer}
  - {methods: [POST], paths: [/api/v2/margin/crossed/account/borrow, /api/v2/margin/crossed/account/repay, /api/v2/margin/isolated/account/borrow, /api/v2/margin/isolated/account/repay, /api/margin/v1/cross/account/repay, /api/margin/v1/cross/account/borrow, /api/margin/v1/isolated/account/borrow, /api/margin/v1/isolated/account/repay, /api/v3/account/repay], class: transfer, attributes: loan, params: +loan}
  - methods: [POST]
    paths:
      - /api/v2/margin/crossed/account/flash-repay
      - /api/v2/margin/isolated/account/flash-repay
      - /api/margin/v1/cross/account/flashRepay
      - /api/margin/v1/isolated/account/flashRepay
    class: transfer
    attributes: symbol
    params: "coin symbolList[] symbols[]"
  - {methods: [POST], paths: [/api/v2/earn/savings/*, /api/v2/earn/elite/*, /api/v2/earn/sharkfin/*, /api/v3/earn/elite-subscribe, /api/v3/earn/elite-redeem], class: transfer, attributes: amount, params: +earn}
  - {methods: [POST], paths: [/api/v2/earn/loan/*, /api/v3/loan/*, /api/spot/v1/loan/*], class: transfer, attributes: pledge, params: +pledge}
  # These decide which account deposits go to.
  - {methods: [POST], paths: [/api/v2/spot/wallet/modify-deposit-account, /api/v3/account/deposit-account], class: transfer, attributes: symbol, params: accountType coin}
  - {methods: [POST], paths: [/api/v2/broker/account/subaccount-address, /api/v2/broker/account/set-subaccount-autotransfer, /api/v3/broker/sub-deposit-address, /api/broker/v1/account/sub-address, /api/broker/v1/account/sub-auto-transfer], class: transfer, attributes: symbol, params: +broker}
  # Sub-accounts and their API keys
  - {methods: [GET], paths: [/api/v2/broker/manage/subaccount-apikey-list, /api/v2/user/virtual-subaccount-apikey-list, /api/v3/broker/query-sub-apikey, /api/v3/user/sub-api-list, /api/user/v1/sub/virtual-api-list, /api/broker/v1/account/sub-api-list], class: keymgmt}
  - {methods: [POST], paths: [/api/v2/user/*, /api/v2/broker/account/*, /api/v2/broker/manage/*, /api/v3/user/*, /api/v3/user/sub-account/*, /api/v3/broker/*, /api/user/v1/sub/*, /api/broker/v1/account/*, /api/v3/ins-loan/bind-uid], class: keymgmt}
  # These read or calculate something.
  - methods: [POST]
    paths:
      - /api/v2/broker/customer-asset
      - /api/v2/broker/customer-deposit
      - /api/v2/broker/customer-list
      - /api/v2/broker/customer-trade-volume
      - /api/v2/margin/crossed/account/query-flash-repay-status
      - /api/v2/margin/isolated/account/query-flash-repay-status
      - /api/v3/account/max-open-available
      - /api/v3/p2p/fee-simulate
      - /api/v3/trade/grid/validate
      - /api/v3/trade/grid/validate-neutral
      - /api/margin/v1/cross/account/maxBorrowableAmount
      - /api/margin/v1/cross/account/queryFlashRepayStatus
      - /api/margin/v1/isolated/account/maxBorrowableAmount
      - /api/margin/v1/isolated/account/queryFlashRepayStatus
      - /api/margin/v1/isolated/account/riskRate
      - /api/mix/v1/account/sub-account-contract-assets
      - /api/mix/v1/account/open-count
      - /api/mix/v1/trace/myTraderList
      - /api/mix/v1/trace/myFollowerList
      - /api/mix/v1/trace/queryTraderTpslRatioConfig
      - /api/mix/v1/trace/public/getFollowerConfig
      - /api/mix/v1/trace/report/order/*
      - /api/spot/v1/account/sub-account-spot-assets
      - /api/spot/v1/account/bills
      - /api/spot/v1/convert/quoted-price
      - /api/spot/v1/plan/currentPlan
      - /api/spot/v1/plan/historyPlan
      - /api/spot/v1/trace/getRemovableFollower
      - /api/spot/v1/trace/config/getTraderSettings
      - /api/spot/v1/trace/config/getFollowerSettings
      - /api/spot/v1/trace/order/orderCurrentList
      - /api/spot/v1/trace/order/orderHistoryList
      - /api/spot/v1/trace/order/spotInfoList
      - /api/spot/v1/trace/profit/*
      - /api/spot/v1/trace/user/myTraders
      - /api/spot/v1/trace/user/myFollowers
      - /api/spot/v1/trace/user/getTraderInfo
      - /api/spot/v1/trade/orderInfo
      - /api/spot/v1/trade/open-orders
      - /api/spot/v1/trade/history
      - /api/spot/v1/trade/fills
    class: read
  - {methods: [GET], paths: [/api/v2/mix/position/**], class: read, attributes: positions}
  - {methods: [GET], paths: [/api/v2/**, /api/v3/**, /api/spot/v1/**, /api/mix/v1/**, /api/margin/v1/**, /api/p2p/v1/**, /api/user/v1/**, /api/broker/v1/**], class: read, attributes: symbol}
# An account is classic (API v2) or unified (API v3). The other API answers 40084 or 40085. 40014 means that the key lacks a right.
account:
  empty: "[] null"
  interval: 6s # above 5s, the ledgers are read only when needed; they also list every trade
  lag: 2m
  selectors: symbol orderId clientOid startTime endTime limit idLessThan cursor
  spacing: 1s # an address may send 6,000 requests in a minute
  ok: is('/code', '00000')
  no_access: is('/code', '40014', '40084', '40085')
  # After a timeout or an internal error, the order may exist. "Place Order" names some of these codes, and the list of errors the others.
  rejected: >-
    all(any(eq(status, '400'), eq(status, '429')), on('/code'), not(is('/code', '00000',
    '19000', '25000', '25001', '25003', '31027', '40010', '40015', '40200', '40400', '40604', '40725',
    '40846', '40856', '40910', '43059', '45001', '49040', '50008', '50010', '50031', '59021', '59046', '80002')))
  timers: # only unified accounts have one
    - name: unified
      markets: [spot, margin, USDT-FUTURES, USDC-FUTURES, COIN-FUTURES]
      longest: 60s
      arm: {method: POST, url: "https://api.bitget.com/api/v3/trade/countdown-cancel-all", body: '{"countdown":"{timeout_s}"}'}
      check: {url: "https://api.bitget.com/api/v3/account/settings", row: /data}
  key_rejected: is('/code', '40006', '40009', '40012', '40018', '40036', '40037', '40099')
  key:
    - {request: {url: "https://api.bitget.com/api/v2/spot/account/info", row: /data}, may_withdraw: "contains('/authorities', 'wwow')",
       permissions: "list('/authorities')", addresses: "list('/ips')", account_id: "field('/userId')"}
    - {request: {url: "https://api.bitget.com/api/v3/account/info", row: /data}, may_withdraw: "contains('/permissions', 'withdraw')",
       permissions: "list('/permissions')", addresses: "list('/ips')", account_id: "field('/userId')"}
    - {request: {url: "https://api.bitget.com/api/v2/mix/account/accounts?productType=USDT-FUTURES", rows: /data}}
  obstacles:
    - request: {url: "https://api.bitget.com/api/v2/spot/account/info", row: /data}
      cases:
        - {kinds: [spot], if: "all(contains('/authorities', 'stor'), not(contains('/authorities', 'stow')))", because: "the key may not trade spot; let it read and write"}
        - {kinds: [futures], if: "all(contains('/authorities', 'coor'), not(contains('/authorities', 'coow')))", because: "the key may not trade futures; let it read and write"}
    - request: {url: "https://api.bitget.com/api/v3/account/info", row: /data}
      cases: [{if: "is('/permType', 'read-only', 'read_only')", because: "the key is read-only; let it read and write"}]
  modes:
    - request: {url: "https://api.bitget.com/api/v2/mix/account/account?productType=USDT-FUTURES&symbol=BTCUSDT&marginCoin=USDT", row: /data}
      mode: lookup(field('/posMode'), '', 'hedge_mode', 'USDT-FUTURES hedge_mode', 'one_way_mode', 'USDT-FUTURES one_way_mode')
    - request: {url: "https://api.bitget.com/api/v2/mix/account/account?productType=USDC-FUTURES&symbol=BTCPERP&marginCoin=USDC", row: /data}
      mode: lookup(field('/posMode'), '', 'hedge_mode', 'USDC-FUTURES hedge_mode', 'one_way_mode', 'USDC-FUTURES one_way_mode')
    # A product has one mode for all its contracts. 40309 means that a contract was removed.
    - request: &coin_account
        {url: "https://api.bitget.com/api/v2/mix/account/account?productType=COIN-FUTURES&symbol=BTCUSD&marginCoin=BTC", row: /data, no_access: "is('/code', '40014', '40084', '40085', '40309')"}
      mode: &coin_mode lookup(field('/posMode'), '', 'hedge_mode', 'COIN-FUTURES hedge_mode', 'one_way_mode', 'COIN-FUTURES one_way_mode')
    - request: {<<: *coin_account, url: "https://api.bitget.com/api/v2/mix/account/account?productType=COIN-FUTURES&symbol=ETHUSD&marginCoin=ETH"}
      mode: *coin_mode
    - request: {url: "https://api.bitget.com/api/v3/account/settings", row: /data}
      mode: lookup(field('/holdMode'), '', 'hedge_mode', 'unified hedge_mode', 'one_way_mode', 'unified one_way_mode')
  quotas:
    - {limit: 6000, window: 1m}
    - {for: /all-position, limit: 5, window: 1s, per_path: true}
    - {for: [/v2/mix/account/, /v2/mix/order/, /v2/spot/account/assets], limit: 10, window: 1s, per_path: true}
    - {for: [/market/, /v2/spot/trade/, /api/v3/], limit: 20, window: 1s, per_path: true}
  test_orders:
    - markets: [spot]
      in_mode: [unified one_way_mode, unified hedge_mode]
      <<: &unified_test
        method: POST
        url: https://api.bitget.com/api/v3/trade/place-order
        cancel: {method: POST, url: "https://api.bitget.com/api/v3/trade/cancel-order", body: '{"orderId":"{id}"}'}
      body: '{"category":"SPOT","symbol":"{symbol}","side":"buy","orderType":"limit","timeInForce":"post_only","qty":"{qty}","price":"{price}","clientOid":"{client_id}"}'
    - markets: [spot]
      method: POST
      url: https://api.bitget.com/api/v2/spot/trade/place-order
      body: '{"symbol":"{symbol}","side":"buy","orderType":"limit","force":"post_only","size":"{qty}","price":"{price}","clientOid":"{client_id}"}'
      cancel: {method: POST, url: "https://api.bitget.com/api/v2/spot/trade/cancel-order", body: '{"symbol":"{symbol}","orderId":"{id}"}'}
    - markets: [USDT-FUTURES]
      in_mode: unified hedge_mode
      <<: *unified_test
      body: >-
        {"category":"USDT-FUTURES","symbol":"{symbol}","side":"buy","posSide":"long","orderType":"limit","timeInForce":"post_only","qty":"{qty}",
        "price":"{price}","clientOid":"{client_id}"}
    - markets: [USDT-FUTURES]
      in_mode: unified one_way_mode
      <<: *unified_test
      body: '{"category":"USDT-FUTURES","symbol":"{symbol}","side":"buy","orderType":"limit","timeInForce":"post_only","qty":"{qty}","price":"{price}","clientOid":"{client_id}"}'
    - markets: [USDT-FUTURES]
      settings: {url: "https://api.bitget.com/api/v2/mix/account/account?productType=USDT-FUTURES&symbol={symbol}&marginCoin=USDT", row: /data}
      if: is('/posMode', 'hedge_mode')
      <<: &classic_test
        method: POST
        url: https://api.bitget.com/api/v2/mix/order/place-order
        cancel: {method: POST, url: "https://api.bitget.com/api/v2/mix/order/cancel-order", body: '{"productType":"USDT-FUTURES","symbol":"{symbol}","orderId":"{id}"}'}
      body: >-
        {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"USDT","side":"buy","tradeSide":"open",
        "orderType":"limit","force":"post_only","size":"{qty}","price":"{price}","clientOid":"{client_id}"}
    - markets: [USDT-FUTURES]
      <<: *classic_test
      body: >-
        {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"USDT","side":"buy",
        "orderType":"limit","force":"post_only","size":"{qty}","price":"{price}","clientOid":"{client_id}"}
  closing:
    orders:
      - markets: [spot]
        in_mode: [unified one_way_mode, unified hedge_mode]
        <<: &place_unified {method: POST, url: "https://api.bitget.com/api/v3/trade/place-order"}
        body: '{"category":"SPOT","symbol":"{symbol}","side":"sell","orderType":"market","qty":"{qty}","clientOid":"{client_id}"}'
      - markets: [spot]
        method: POST
        url: https://api.bitget.com/api/v2/spot/trade/place-order
        body: '{"symbol":"{symbol}","side":"sell","orderType":"market","force":"gtc","size":"{qty}","clientOid":"{client_id}"}'
      - markets: [spot]
        in_mode: [unified one_way_mode, unified hedge_mode]
        <<: *place_unified
        body: '{"category":"SPOT","symbol":"{symbol}","side":"sell","orderType":"limit","timeInForce":"ioc","qty":"{qty}","price":"{price}","clientOid":"{client_id}"}'
      - markets: [spot]
        method: POST
        url: https://api.bitget.com/api/v2/spot/trade/place-order
        body: '{"symbol":"{symbol}","side":"sell","orderType":"limit","force":"ioc","size":"{qty}","price":"{price}","clientOid":"{client_id}"}'
      - markets: [USDT-FUTURES]
        if: &unified_hedged all(starts_with(path, '/api/v3/'), is('/holdMode', 'hedge_mode'))
        <<: *place_unified
        body: '{"category":"USDT-FUTURES","symbol":"{symbol}","side":"{side}","posSide":"{field:/posSide}","marginMode":"{field:/marginMode}","orderType":"market","qty":"{qty}"}'
      - markets: [USDT-FUTURES]
        if: &is_unified starts_with(path, '/api/v3/')
        <<: *place_unified
        body: '{"category":"USDT-FUTURES","symbol":"{symbol}","side":"{side}","marginMode":"{field:/marginMode}","orderType":"market","qty":"{qty}","reduceOnly":"yes"}'
      - markets: [USDT-FUTURES]
        if: is('/posMode', 'hedge_mode')
        <<: &place_classic {method: POST, url: "https://api.bitget.com/api/v2/mix/order/place-order"}
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"market","size":"{qty}"}
      - markets: [USDT-FUTURES]
        <<: *place_classic
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"market","size":"{qty}"}
      - markets: [USDC-FUTURES]
        if: *unified_hedged
        <<: *place_unified
        body: '{"category":"USDC-FUTURES","symbol":"{symbol}","side":"{side}","posSide":"{field:/posSide}","marginMode":"{field:/marginMode}","orderType":"market","qty":"{qty}"}'
      - markets: [USDC-FUTURES]
        if: *is_unified
        <<: *place_unified
        body: '{"category":"USDC-FUTURES","symbol":"{symbol}","side":"{side}","marginMode":"{field:/marginMode}","orderType":"market","qty":"{qty}","reduceOnly":"yes"}'
      - markets: [USDC-FUTURES]
        if: is('/posMode', 'hedge_mode')
        <<: *place_classic
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"market","size":"{qty}"}
      - markets: [USDC-FUTURES]
        <<: *place_classic
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"market","size":"{qty}"}
      - markets: [COIN-FUTURES] # this request needs no quantity, whose unit is not that of the lots
        if: *unified_hedged
        <<: &close_unified {method: POST, url: "https://api.bitget.com/api/v3/trade/close-positions"}
        body: '{"category":"COIN-FUTURES","symbol":"{symbol}","posSide":"{field:/posSide}"}'
      - {markets: [COIN-FUTURES], if: *is_unified, <<: *close_unified, body: '{"category":"COIN-FUTURES","symbol":"{symbol}"}'}
      - markets: [COIN-FUTURES]
        if: is('/posMode', 'hedge_mode')
        <<: *place_classic
        body: >-
          {"productType":"COIN-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"market","size":"{qty}"}
      - markets: [COIN-FUTURES]
        <<: *place_classic
        body: >-
          {"productType":"COIN-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"market","size":"{qty}"}
      # The same as immediate limit orders, for a market that refuses market orders.
      - markets: [USDT-FUTURES]
        if: *unified_hedged
        <<: *place_unified
        body: '{"category":"USDT-FUTURES","symbol":"{symbol}","side":"{side}","posSide":"{field:/posSide}","marginMode":"{field:/marginMode}","orderType":"limit","timeInForce":"ioc","price":"{price}","qty":"{qty}"}'
      - markets: [USDT-FUTURES]
        if: *is_unified
        <<: *place_unified
        body: '{"category":"USDT-FUTURES","symbol":"{symbol}","side":"{side}","marginMode":"{field:/marginMode}","orderType":"limit","timeInForce":"ioc","price":"{price}","qty":"{qty}","reduceOnly":"yes"}'
      - markets: [USDT-FUTURES]
        if: is('/posMode', 'hedge_mode')
        <<: *place_classic
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"limit","force":"ioc","price":"{price}","size":"{qty}"}
      - markets: [USDT-FUTURES]
        <<: *place_classic
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"limit","force":"ioc","price":"{price}","size":"{qty}"}
      - markets: [USDC-FUTURES]
        if: *unified_hedged
        <<: *place_unified
        body: '{"category":"USDC-FUTURES","symbol":"{symbol}","side":"{side}","posSide":"{field:/posSide}","marginMode":"{field:/marginMode}","orderType":"limit","timeInForce":"ioc","price":"{price}","qty":"{qty}"}'
      - markets: [USDC-FUTURES]
        if: *is_unified
        <<: *place_unified
        body: '{"category":"USDC-FUTURES","symbol":"{symbol}","side":"{side}","marginMode":"{field:/marginMode}","orderType":"limit","timeInForce":"ioc","price":"{price}","qty":"{qty}","reduceOnly":"yes"}'
      - markets: [USDC-FUTURES]
        if: is('/posMode', 'hedge_mode')
        <<: *place_classic
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"limit","force":"ioc","price":"{price}","size":"{qty}"}
      - markets: [USDC-FUTURES]
        <<: *place_classic
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"limit","force":"ioc","price":"{price}","size":"{qty}"}
    cancel:
      - {list: spot, method: POST, url: "https://api.bitget.com/api/v2/spot/trade/cancel-order", body: '{"symbol":"{symbol}","orderId":"{id}"}'}
      - {list: spot-plans, method: POST, url: "https://api.bitget.com/api/v2/spot/trade/cancel-plan-order", body: '{"orderId":"{id}"}'}
      - markets: [USDT-FUTURES]
        list: futures
        method: POST
        url: https://api.bitget.com/api/v2/mix/order/cancel-order
        body: '{"productType":"USDT-FUTURES","symbol":"{symbol}","orderId":"{id}"}'
      - markets: [USDC-FUTURES]
        list: futures
        method: POST
        url: https://api.bitget.com/api/v2/mix/order/cancel-order
        body: '{"productType":"USDC-FUTURES","symbol":"{symbol}","orderId":"{id}"}'
      - markets: [COIN-FUTURES]
        list: futures
        method: POST
        url: https://api.bitget.com/api/v2/mix/order/cancel-order
        body: '{"productType":"COIN-FUTURES","symbol":"{symbol}","orderId":"{id}"}'
      - {list: unified, method: POST, url: "https://api.bitget.com/api/v3/trade/cancel-order", body: '{"orderId":"{id}"}'}
    stops: # a stop of a classic account comes back as a plan
      - list: spot
        method: POST
        url: https://api.bitget.com/api/v2/spot/trade/place-order
        body: '{"symbol":"{symbol}","side":"sell","orderType":"limit","force":"gtc","size":"{qty}","price":"{price}","clientOid":"{client_id}"}'
      - markets: [spot]
        list: unified
        <<: *place_unified
        body: '{"category":"SPOT","symbol":"{symbol}","side":"sell","orderType":"limit","timeInForce":"gtc","qty":"{qty}","price":"{price}","clientOid":"{client_id}"}'
      - markets: [USDT-FUTURES, USDC-FUTURES]
        list: unified
        if: *unified_hedged
        <<: *place_unified
        body: >-
          {"category":"{field:/category}","symbol":"{symbol}","side":"{side}","marginMode":"{field:/marginMode}",
          "orderType":"limit","timeInForce":"gtc","qty":"{qty}","price":"{price}","posSide":"{field:/posSide}"}
      - markets: [USDT-FUTURES, USDC-FUTURES]
        list: unified
        <<: *place_unified
        body: >-
          {"category":"{field:/category}","symbol":"{symbol}","side":"{side}","marginMode":"{field:/marginMode}",
          "orderType":"limit","timeInForce":"gtc","qty":"{qty}","price":"{price}","reduceOnly":"yes"}
      - markets: [USDT-FUTURES]
        list: futures
        if: &closes_hedged all(is('/posMode', 'hedge_mode'), is('/tradeSide', 'close'))
        <<: *place_classic
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"limit","force":"gtc","size":"{qty}","price":"{price}"}
      - markets: [USDT-FUTURES]
        list: futures
        if: is('/posMode', 'one_way_mode')
        <<: *place_classic
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"limit","force":"gtc","size":"{qty}","price":"{price}"}
      - markets: [USDC-FUTURES]
        list: futures
        if: *closes_hedged
        <<: *place_classic
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"limit","force":"gtc","size":"{qty}","price":"{price}"}
      - markets: [USDC-FUTURES]
        list: futures
        if: is('/posMode', 'one_way_mode')
        <<: *place_classic
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"limit","force":"gtc","size":"{qty}","price":"{price}"}
      - markets: [COIN-FUTURES]
        list: futures
        if: *closes_hedged
        <<: *place_classic
        body: >-
          {"productType":"COIN-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{other_side}","tradeSide":"close","orderType":"limit","force":"gtc","size":"{qty}","price":"{price}"}
      - markets: [COIN-FUTURES]
        list: futures
        if: is('/posMode', 'one_way_mode')
        <<: *place_classic
        body: >-
          {"productType":"COIN-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "side":"{side}","reduceOnly":"YES","orderType":"limit","force":"gtc","size":"{qty}","price":"{price}"}
      - markets: [spot]
        if: all(starts_with(path, '/api/v2/'), is('/orderType', 'market'))
        <<: &place_plan {method: POST, url: "https://api.bitget.com/api/v2/spot/trade/place-plan-order"}
        body: '{"symbol":"{symbol}","side":"sell","orderType":"market","planType":"amount","size":"{qty}","triggerPrice":"{trigger}","triggerType":"fill_price","clientOid":"{client_id}"}'
      - markets: [spot]
        if: starts_with(path, '/api/v2/')
        <<: *place_plan
        body: >-
          {"symbol":"{symbol}","side":"sell","orderType":"limit","executePrice":"{price}","planType":"amount","size":"{qty}",
          "triggerPrice":"{trigger}","triggerType":"fill_price","clientOid":"{client_id}"}
      - list: unified-stops
        if: all(on('/stopLoss'), is('/slOrderType', 'limit'))
        <<: &place_strategy {method: POST, url: "https://api.bitget.com/api/v3/trade/place-strategy-order"}
        body: >-
          {"category":"SPOT","symbol":"{symbol}","type":"tpsl","tpslMode":"partial","side":"sell","qty":"{qty}",
          "stopLoss":"{trigger}","slOrderType":"limit","slLimitPrice":"{field:/slLimitPrice}","clientOid":"{client_id}"}
      - list: unified-stops
        if: on('/stopLoss')
        <<: *place_strategy
        body: >-
          {"category":"SPOT","symbol":"{symbol}","type":"tpsl","tpslMode":"partial","side":"sell","qty":"{qty}",
          "stopLoss":"{trigger}","slOrderType":"market","clientOid":"{client_id}"}
      - list: unified-stops
        if: is('/tpOrderType', 'limit')
        <<: *place_strategy
        body: >-
          {"category":"SPOT","symbol":"{symbol}","type":"tpsl","tpslMode":"partial","side":"sell","qty":"{qty}",
          "takeProfit":"{trigger}","tpOrderType":"limit","tpLimitPrice":"{field:/tpLimitPrice}","clientOid":"{client_id}"}
      - list: unified-stops
        <<: *place_strategy
        body: >-
          {"category":"SPOT","symbol":"{symbol}","type":"tpsl","tpslMode":"partial","side":"sell","qty":"{qty}",
          "takeProfit":"{trigger}","tpOrderType":"market","clientOid":"{client_id}"}
    positions: # a classic account counts them in coins, and so do its orders
      - market: COIN-FUTURES
        request: {url: "https://api.bitget.com/api/v2/mix/position/all-position?productType=COIN-FUTURES", rows: /data, no_access: "is('/code', '40085')"}
        position: &position {symbol: upper(field('/symbol')), qty: field('/total'), side: "lookup(field('/holdSide', '/posSide'), 'unknown', 'long', 'buy', 'short', 'sell')"}
      - market: COIN-FUTURES
        request: {url: "https://api.bitget.com/api/v3/position/current-position?category=COIN-FUTURES", rows: /data/list, no_access: "is('/code', '40084')"}
        position: *position
    futures_stops:
      - markets: [USDT-FUTURES]
        if: all(is('/planType', 'normal_plan'), is('/posMode', 'one_way_mode'), is('/orderType', 'market'))
        <<: &place_futures_plan {method: POST, url: "https://api.bitget.com/api/v2/mix/order/place-plan-order"}
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "planType":"normal_plan","triggerPrice":"{trigger}","triggerType":"{field:/triggerType}",
          "side":"{side}","reduceOnly":"YES","orderType":"market","size":"{qty}"}
      - markets: [USDT-FUTURES]
        if: all(is('/planType', 'normal_plan'), is('/posMode', 'one_way_mode'), is('/orderType', 'limit'))
        <<: *place_futures_plan
        body: >-
          {"productType":"USDT-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "planType":"normal_plan","triggerPrice":"{trigger}","triggerType":"{field:/triggerType}",
          "side":"{side}","reduceOnly":"YES","orderType":"limit","size":"{qty}","price":"{price}"}
      - markets: [USDC-FUTURES]
        if: all(is('/planType', 'normal_plan'), is('/posMode', 'one_way_mode'), is('/orderType', 'market'))
        <<: *place_futures_plan
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "planType":"normal_plan","triggerPrice":"{trigger}","triggerType":"{field:/triggerType}",
          "side":"{side}","reduceOnly":"YES","orderType":"market","size":"{qty}"}
      - markets: [USDC-FUTURES]
        if: all(is('/planType', 'normal_plan'), is('/posMode', 'one_way_mode'), is('/orderType', 'limit'))
        <<: *place_futures_plan
        body: >-
          {"productType":"USDC-FUTURES","symbol":"{symbol}","marginMode":"{field:/marginMode}","marginCoin":"{field:/marginCoin}",
          "planType":"normal_plan","triggerPrice":"{trigger}","triggerType":"{field:/triggerType}",
          "side":"{side}","reduceOnly":"YES","orderType":"limit","size":"{qty}","price":"{price}"}
    lots:
      - markets: [spot]
        request: {url: "https://api.bitget.com/api/v2/spot/public/symbols?symbol={symbol}", rows: /data}
        skip: not(eq(field('/symbol'), symbol))
        status: if(is('/status', '', 'online', 'gray'), '', 'halted')
        band: &band
          highest_buy: if(on('/buyLimitPriceRatio'), plus('1', field('/buyLimitPriceRatio')), '')
          lowest_sell: if(on('/sellLimitPriceRatio'), minus('1', field('/sellLimitPriceRatio')), '')
        max_value: if(is('/quoteCoin', 'USDT', 'USDC'), field('/maxMarketOrderValue'), '')
        max_limit_value: if(is('/quoteCoin', 'USDT', 'USDC'), field('/maxLimitOrderValue'), '')
        decimals: field('/quantityPrecision')
        min_value: if(is('/quoteCoin', 'USDT', 'USDC'), field('/minTradeUSDT'), '')
        tick_decimals: field('/pricePrecision')
        base: field('/baseCoin')
        quote: field('/quoteCoin')
      - &futures_lots
        markets: [USDT-FUTURES]
        request: {url: "https://api.bitget.com/api/v2/mix/market/contracts?productType=USDT-FUTURES&symbol={symbol}", rows: /data}
        skip: not(eq(field('/symbol'), symbol))
        status: &futures_status if(is('/symbolStatus', 'listed', 'maintain', 'restrictedAPI', 'off'), 'halted', if(is('/symbolStatus', 'limit_open'), 'reduce_only', ''))
        band: *band
        max_qty: field('/maxMarketOrderQty')
        max_limit_qty: field('/maxOrderQty')
        step: field('/sizeMultiplier')
        min_qty: field('/minTradeNum')
        min_value: field('/minTradeUSDT')
        tick_decimals: if(is('/priceEndStep', '1'), field('/pricePlace'), minus(field('/pricePlace'), '1'))
      - <<: *futures_lots
        markets: [USDC-FUTURES]
        request: {url: "https://api.bitget.com/api/v2/mix/market/contracts?productType=USDC-FUTURES&symbol={symbol}", rows: /data}
      - <<: *futures_lots
        markets: [COIN-FUTURES]
        request: {url: &coin_contracts "https://api.bitget.com/api/v2/mix/market/contracts?productType=COIN-FUTURES&symbol={symbol}", rows: /data, in_mode: COIN-FUTURES one_way_mode}
      - {<<: *futures_lots, markets: [COIN-FUTURES], request: {url: *coin_contracts, rows: /data, in_mode: COIN-FUTURES hedge_mode}}
      - markets: [COIN-FUTURES] # the listed sizes count coins, and the orders of a unified account count dollars
        request: {url: *coin_contracts, rows: /data}
        skip: not(eq(field('/symbol'), symbol))
        status: *futures_status
        band: *band
  orders:
    - name: spot
      market: spot
      open: &spot_page
        url: "https://api.bitget.com/api/v2/spot/trade/unfilled-orders?limit=100"
        rows: /data
        limit: 100
        next_page: {cursor: last('/orderId'), param: idLessThan}
      lookup: {url: "https://api.bitget.com/api/v2/spot/trade/orderInfo?orderId={id}", rows: /data, not_found: "is('/code', '43001', '40109')"}
      recent: {<<: *spot_page, url: "https://api.bitget.com/api/v2/spot/trade/history-orders?symbol={symbol}&startTime={since_ms}&limit=100"}
      history: {<<: *spot_page, url: "https://api.bitget.com/api/v2/spot/trade/history-orders?startTime={since_ms}&limit=100"}
      order: &spot_order
        <<: &ids {id: field('/orderId'), client_id: field('/clientOid'), symbol: upper(field('/symbol'))}
        side: field('/side')
        qty: if(all(is('/orderType', 'market'), is('/side', 'buy')), '', field('/size'))
        quote_qty: if(all(is('/orderType', 'market'), is('/side', 'buy')), field('/size'), '')
        price: if(is('/orderType', 'market'), '', field('/price', '/priceAvg')) # the list of open orders has the limit in priceAvg
        filled: field('/baseVolume')
        cost: field('/quoteVolume')
        created: field('/cTime')
        ended: is('/status', 'filled', 'cancelled', 'canceled')
      fees:
        request: {<<: *spot_page, url: "https://api.bitget.com/api/v2/spot/trade/fills?symbol={symbol}&orderId={id}&limit=100", next_page: {cursor: last('/tradeId'), param: idLessThan}}
        qty: field('/size')
        fee: if(eq(field('/feeDetail/feeCoin'), base_of(symbol)), abs(field('/feeDetail/totalFee')), '')
        quote_fee: if(eq(field('/feeDetail/feeCoin'), quote_of(symbol)), abs(field('/feeDetail/totalFee')), '')
        other_fee: if(any(eq(field('/feeDetail/feeCoin'), base_of(symbol)), eq(field('/feeDetail/feeCoin'), quote_of(symbol))), '', abs(field('/feeDetail/totalFee')))
        other_fee_asset: field('/feeDetail/feeCoin')
      cancel: {method: POST, url: "https://api.bitget.com/api/v2/spot/trade/cancel-symbol-order", body: '{"symbol":"{symbol}"}'}
    - name: spot-tpsl
      market: spot
      read_first: true
      open: {<<: *spot_page, url: "https://api.bitget.com/api/v2/spot/trade/unfilled-orders?tpslType=tpsl&limit=100"}
      order: {<<: *spot_order, trigger: field('/triggerPrice')}
      cancel: {method: POST, url: "https://api.bitget.com/api/v2/spot/trade/cancel-order", body: '{"symbol":"{symbol}","tpslType":"tpsl","orderId":"{id}"}'}
    - name: spot-plans
      market: spot
      read_first: true
      open: &plan_page
        url: "https://api.bitget.com/api/v2/spot/trade/current-plan-order?limit=100"
        rows: /data/orderList
        next_page: {cursor: field('/data/idLessThan'), param: idLessThan, more: on('/data/nextFlag')}
      # No request returns one plan. The lists begin with the highest ID, and the requests follow the order of a plan's states.
      lookup:
        - {<<: *plan_page, url: "https://api.bitget.com/api/v2/spot/trade/current-plan-order?symbol={symbol}&limit=100"}
        - url: "https://api.bitget.com/api/v2/spot/trade/history-plan-order?symbol={symbol}&limit=100"
          rows: /data/orderList
          next_page: {cursor: field('/data/idLessThan'), param: idLessThan, more: "all(on('/data/nextFlag'), positive(minus(last('/orderId'), id)))"}
          order: {skip: "is('/status', 'executed')"}
        - url: "https://api.bitget.com/api/v2/spot/trade/plan-sub-order?planOrderId={id}"
          rows: /data
          # The answer has neither side nor size. The plan itself can add nothing to a position any more.
          order: {id: id, skip: "not(on('/orderId'))", ended: yes, reduce_only: yes, successor: field('/orderId'), successor_list: "'spot'"}
      recent:
        <<: *plan_page
        url: "https://api.bitget.com/api/v2/spot/trade/history-plan-order?symbol={symbol}&startTime={since_ms}&endTime={now_ms}&limit=100"
      order:
        <<: *ids
        side: field('/side')
        qty: if(is('/planType', 'total'), '', field('/size'))
        quote_qty: if(is('/planType', 'total'), field('/size'), '')
        price: if(is('/orderType', 'market'), '', field('/executePrice'))
        trigger: field('/triggerPrice')
        created: field('/cTime')
        ended: is('/status', 'cancelled', 'fail_execute') # an executed plan goes on until lookup has found its order
      cancelled_stop: if(all(eq(path, '/api/v2/spot/trade/cancel-plan-order'), is('/data/result', 'success')), id, '')
      cancel: {method: POST, url: "https://api.bitget.com/api/v2/spot/trade/batch-cancel-plan-order", body: '{"symbolList":["{symbol}"]}'}
    - name: futures
      market: USDT-FUTURES
      quotes: [USDT]
      open: &futures_page
        url: "https://api.bitget.com/api/v2/mix/order/orders-pending?productType=USDT-FUTURES&limit=100"
        rows: /data/entrustedList
        limit: 100
        next_page: {cursor: field('/data/endId'), param: idLessThan}
      # The list of plans does not show reduceOnly. So in one-way mode, a stop that is a plan counts as an entry on its side.
      order: &futures_order
        <<: *ids
        side: if(is('/tradeSide', 'close'), lookup(field('/posSide'), '', 'long', 'sell', 'short', 'buy'), field('/side'))
        qty: field('/size')
        price: if(is('/orderType', 'market'), '', field('/price'))
        trigger: field('/triggerPrice')
        reduce_only: any(is('/reduceOnly', 'yes'), all(is('/posMode', 'hedge_mode'), contains('/tradeSide', 'close')))
        filled: field('/baseVolume')
        cost: field('/quoteVolume')
        created: field('/cTime')
        derived: contains('/orderSource', 'profit', 'loss', 'plan')
      history: &futures_history
        <<: *futures_page
        url: "https://api.bitget.com/api/v2/mix/order/orders-history?productType=USDT-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"
        order: {<<: *futures_order, ended: yes, forced: "contains('/orderSource', 'liquidation', 'delivery_')"}
      lookup:
        url: "https://api.bitget.com/api/v2/mix/order/detail?productType=USDT-FUTURES&symbol={symbol}&orderId={id}"
        row: /data
        not_found: is('/code', '40109')
        order: {ended: "is('/state', 'filled', 'canceled')"}
      cancel: {method: POST, url: "https://api.bitget.com/api/v2/mix/order/batch-cancel-orders", body: '{"symbol":"{symbol}","productType":"USDT-FUTURES"}'}
    - name: futures-plans
      market: USDT-FUTURES
      quotes: [USDT]
      read_first: true
      open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=USDT-FUTURES&planType=normal_plan&limit=100"}
      order: *futures_order
      lookup: &plan_lookup
        url: "https://api.bitget.com/api/v2/mix/order/orders-plan-history?productType=USDT-FUTURES&planType=normal_plan&orderId={id}"
        rows: /data/entrustedList
        order: {ended: "is('/planStatus', 'cancelled')", filled: "'0'"}
      cancelled_stop: if(eq(path, '/api/v2/mix/order/cancel-plan-order'), field('/data/successList/0/orderId'), '')
      cancel: &cancel_usdt_plans
        method: POST
        url: "https://api.bitget.com/api/v2/mix/order/cancel-plan-order"
        body: '{"symbol":"{symbol}","productType":"USDT-FUTURES","planType":"{field:/planType}","orderIdList":[{orders}]}'
        order: '{"orderId":"{id}"}'
        batch: 50
    - {name: futures-trailing, market: USDT-FUTURES, quotes: [USDT], read_first: true, order: *futures_order, cancel: *cancel_usdt_plans, open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=USDT-FUTURES&planType=track_plan&limit=100"}}
    - {name: futures-stops, market: USDT-FUTURES, quotes: [USDT], not_counted: &exits "the stops of positions, which only reduce", read_first: true, order: *ids, cancel: *cancel_usdt_plans, open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=USDT-FUTURES&planType=profit_loss&limit=100"}}
    - name: futures
      market: USDC-FUTURES
      quotes: [USDC]
      open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-pending?productType=USDC-FUTURES&limit=100"}
      history: {<<: *futures_history, url: "https://api.bitget.com/api/v2/mix/order/orders-history?productType=USDC-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"}
      order: *futures_order
      cancel: {method: POST, url: "https://api.bitget.com/api/v2/mix/order/batch-cancel-orders", body: '{"symbol":"{symbol}","productType":"USDC-FUTURES"}'}
    - name: futures-plans
      market: USDC-FUTURES
      quotes: [USDC]
      read_first: true
      open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=USDC-FUTURES&planType=normal_plan&limit=100"}
      order: *futures_order
      lookup: {<<: *plan_lookup, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-history?productType=USDC-FUTURES&planType=normal_plan&orderId={id}"}
      cancel: &cancel_usdc_plans
        method: POST
        url: "https://api.bitget.com/api/v2/mix/order/cancel-plan-order"
        body: '{"symbol":"{symbol}","productType":"USDC-FUTURES","planType":"{field:/planType}","orderIdList":[{orders}]}'
        order: '{"orderId":"{id}"}'
        batch: 50
    - {name: futures-trailing, market: USDC-FUTURES, quotes: [USDC], read_first: true, order: *futures_order, cancel: *cancel_usdc_plans, open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=USDC-FUTURES&planType=track_plan&limit=100"}}
    - {name: futures-stops, market: USDC-FUTURES, quotes: [USDC], not_counted: *exits, read_first: true, order: *ids, cancel: *cancel_usdc_plans, open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=USDC-FUTURES&planType=profit_loss&limit=100"}}
    - name: futures
      market: COIN-FUTURES
      not_counted: &coin_orders COIN-FUTURES orders of classic accounts
      open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-pending?productType=COIN-FUTURES&limit=100"}
      history: {<<: *futures_history, url: "https://api.bitget.com/api/v2/mix/order/orders-history?productType=COIN-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"}
      cancel_only: true
      order: *futures_order
      cancel: {method: POST, url: "https://api.bitget.com/api/v2/mix/order/batch-cancel-orders", body: '{"symbol":"{symbol}","productType":"COIN-FUTURES"}'}
    - name: futures-plans
      market: COIN-FUTURES
      not_counted: *coin_orders
      read_first: true
      open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=COIN-FUTURES&planType=normal_plan&limit=100"}
      cancel_only: true
      order: *futures_order
      cancel: &cancel_coin_plans
        method: POST
        url: "https://api.bitget.com/api/v2/mix/order/cancel-plan-order"
        body: '{"symbol":"{symbol}","productType":"COIN-FUTURES","planType":"{field:/planType}","orderIdList":[{orders}]}'
        order: '{"orderId":"{id}"}'
        batch: 50
    - {name: futures-trailing, market: COIN-FUTURES, not_counted: *coin_orders, read_first: true, order: *ids, cancel: *cancel_coin_plans, open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=COIN-FUTURES&planType=track_plan&limit=100"}}
    - {name: futures-stops, market: COIN-FUTURES, not_counted: *coin_orders, read_first: true, order: *ids, cancel: *cancel_coin_plans, open: {<<: *futures_page, url: "https://api.bitget.com/api/v2/mix/order/orders-plan-pending?productType=COIN-FUTURES&planType=profit_loss&limit=100"}}
    - name: unified
      open: &unified_page
        url: "https://api.bitget.com/api/v3/trade/unfilled-orders?limit=100"
        rows: /data/list
        limit: 100
        next_page: {cursor: field('/data/cursor'), param: cursor}
      lookup: {url: "https://api.bitget.com/api/v3/trade/order-info?orderId={id}", row: /data, not_found: "is('/code', '25204')"}
      recent: {<<: *unified_page, url: "https://api.bitget.com/api/v3/trade/history-orders?category=SPOT&symbol={symbol}&startTime={since_ms}&endTime={now_ms}&limit=100"}
      history:
        - &unified_history
          <<: *unified_page
          url: "https://api.bitget.com/api/v3/trade/history-orders?category=SPOT&startTime={since_ms}&endTime={now_ms}&limit=100"
          order: {forced: "any(is('/execType', 'offset', 'reduce', 'liquidation', 'delivery'), contains('/delegateType', 'liquidation', 'delivery_', 'off_close'))"}
        - {<<: *unified_history, url: "https://api.bitget.com/api/v3/trade/history-orders?category=MARGIN&startTime={since_ms}&endTime={now_ms}&limit=100"}
        - {<<: *unified_history, url: "https://api.bitget.com/api/v3/trade/history-orders?category=USDT-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"}
        - {<<: *unified_history, url: "https://api.bitget.com/api/v3/trade/history-orders?category=USDC-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"}
        - {<<: *unified_history, url: "https://api.bitget.com/api/v3/trade/history-orders?category=COIN-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"}
      order:
        <<: *ids
        market: lookup(upper(field('/category')), '', 'SPOT', 'spot', 'MARGIN', 'margin', 'USDT-FUTURES', 'USDT-FUTURES', 'USDC-FUTURES', 'USDC-FUTURES', 'COIN-FUTURES', 'COIN-FUTURES')
        side: field('/side')
        qty: if(any(is('/category', 'COIN-FUTURES'), all(is('/category', 'SPOT', 'MARGIN'), is('/orderType', 'market'), is('/side', 'buy'))), '', field('/qty'))
        quote_qty: if(is('/category', 'COIN-FUTURES'), field('/qty'), if(all(is('/category', 'SPOT', 'MARGIN'), is('/orderType', 'market'), is('/side', 'buy')), field('/amount'), ''))
        price: if(is('/orderType', 'market'), '', field('/price'))
        reduce_only: >-
          all(contains('/category', '-FUTURES'), any(is('/reduceOnly', 'yes'), all(is('/holdMode', 'hedge_mode'),
          any(all(is('/side', 'sell'), is('/posSide', 'long')), all(is('/side', 'buy'), is('/posSide', 'short'))))))
        filled: field('/cumExecQty')
        cost: field('/cumExecValue')
        created: field('/createdTime')
        ended: is('/orderStatus', 'filled', 'cancelled', 'canceled')
        derived: contains('/delegateType', 'stop_', 'plan_', 'tpsl', 'strategy_oco', 'strategy_trace', 'iceberg', 'time_share')
      fees:
        rows: /feeDetail
        fee: if(eq(field('/feeCoin'), base_of(symbol)), abs(field('/fee')), '')
        quote_fee: if(eq(field('/feeCoin'), quote_of(symbol)), abs(field('/fee')), '')
        other_fee: if(any(eq(field('/feeCoin'), base_of(symbol)), eq(field('/feeCoin'), quote_of(symbol))), '', abs(field('/fee')))
        other_fee_asset: field('/feeCoin')
      cancel: {method: POST, url: "https://api.bitget.com/api/v3/trade/cancel-symbol-order", body: '{"category":"{field:/category}","symbol":"{symbol}"}'}
    - name: unified-stops
      market: spot
      read_first: true
      open: {url: "https://api.bitget.com/api/v3/trade/unfilled-strategy-orders?category=SPOT&type=tpsl", rows: /data}
      lookup:
        - {url: "https://api.bitget.com/api/v3/trade/unfilled-strategy-orders?category=SPOT&type=tpsl", rows: /data}
        - url: "https://api.bitget.com/api/v3/trade/history-strategy-orders?category=SPOT&type=tpsl&limit=100"
          rows: /data/list
          next_page: {cursor: field('/data/cursor'), param: cursor, more: "positive(minus(last('/orderId'), id))"}
          order: {skip: "is('/status', 'success')"}
        - url: "https://api.bitget.com/api/v3/trade/strategy-sub-orders?orderId={id}"
          rows: /data/list
          order: {id: id, ended: yes, successor: field('/subOrderId'), successor_list: "'unified'"}
      recent: {<<: *unified_page, url: "https://api.bitget.com/api/v3/trade/history-strategy-orders?category=SPOT&type=tpsl&startTime={since_ms}&endTime={now_ms}&limit=100"}
      order:
        <<: *ids
        side: if(has('/side'), field('/side'), 'sell') # the history has no side, and Warder follows only sales
        qty: number('/qty')
        trigger: field('/stopLoss', '/takeProfit')
        created: field('/createdTime')
        ended: is('/status', 'cancelled', 'failed')
      cancel: &cancel_strategy {method: POST, url: "https://api.bitget.com/api/v3/trade/cancel-strategy-order", body: '{"orderId":"{id}"}'}
    - name: unified-strategies # trigger orders, trailing stops, OCO, iceberg and TWAP
      market: spot
      read_first: true
      open: {url: "https://api.bitget.com/api/v3/trade/unfilled-strategy-orders?category=SPOT", rows: /data, order: {skip: "is('/type', 'tpsl')"}}
      order: &strategy
        <<: *ids
        side: field('/side')
        qty: number('/qty')
        price: if(is('/triggerOrderType', 'limit'), field('/triggerOrderPrice'), '')
        trigger: field('/triggerPrice')
        reduce_only: all(contains('/category', '-FUTURES'), is('/type', '', 'tpsl'))
      cancel: *cancel_strategy
    - {name: unified-strategies, market: margin, read_first: true, order: *strategy, cancel: *cancel_strategy, open: {url: "https://api.bitget.com/api/v3/trade/unfilled-strategy-orders?category=MARGIN", rows: /data}}
    - {name: unified-strategies, market: USDT-FUTURES, quotes: [USDT], read_first: true, order: *strategy, cancel: *cancel_strategy, open: {url: "https://api.bitget.com/api/v3/trade/unfilled-strategy-orders?category=USDT-FUTURES", rows: /data}}
    - {name: unified-strategies, market: USDC-FUTURES, quotes: [USDC], read_first: true, order: *strategy, cancel: *cancel_strategy, open: {url: "https://api.bitget.com/api/v3/trade/unfilled-strategy-orders?category=USDC-FUTURES", rows: /data}}
    - {name: unified-strategies, market: COIN-FUTURES, not_counted: COIN-FUTURES strategies, read_first: true, order: *ids, cancel: *cancel_strategy, open: {url: "https://api.bitget.com/api/v3/trade/unfilled-strategy-orders?category=COIN-FUTURES", rows: /data}}
  not_covered: [margin orders of classic accounts, grid bots, copy trading, Stock+ orders]
  # A key can have the right to place orders, but not to read positions. So 40014 is an error here.
  positions:
    - market: USDT-FUTURES
      quotes: [USDT]
      request: &classic {url: "https://api.bitget.com/api/v2/mix/position/all-position?productType=USDT-FUTURES", rows: /data, empty: "[]", no_access: "is('/code', '40085')"}
      position: *position
      <<: &position_settings {leverage: field('/leverage'), margin_mode: "lookup(field('/marginMode'), '', 'crossed', 'cross', 'isolated', 'isolated')"}
    - {market: USDC-FUTURES, quotes: [USDC], position: *position, <<: *position_settings, request: {<<: *classic, url: "https://api.bitget.com/api/v2/mix/position/all-position?productType=USDC-FUTURES"}}
    - market: USDT-FUTURES
      quotes: [USDT]
      request: &unified_positions {url: "https://api.bitget.com/api/v3/position/current-position?category=USDT-FUTURES", rows: /data/list, no_access: "is('/code', '40084')"}
      position: *position
      <<: *position_settings
    - {market: USDC-FUTURES, quotes: [USDC], position: *position, <<: *position_settings, request: {<<: *unified_positions, url: "https://api.bitget.com/api/v3/position/current-position?category=USDC-FUTURES"}}
  balances:
    - request: {url: "https://api.bitget.com/api/v2/spot/account/assets", rows: /data, empty: "[]"}
      asset: field('/coin')
      amount: plus(field('/available'), plus(field('/frozen'), field('/locked')))
      available: field('/available')
    - {request: {url: "https://api.bitget.com/api/v3/account/assets", rows: /data/assets}, asset: "field('/coin')", amount: "field('/balance')"}
  equity:
    - markets: [USDT-FUTURES]
      request: {<<: *classic, url: "https://api.bitget.com/api/v2/mix/account/accounts?productType=USDT-FUTURES", empty: never}
      value: field('/usdtEquity')
      collateral: field('/unionTotalMargin', '/unionTotalMagin') # in multi-assets mode
      flows:
        - &bills
          request: &bill_page
            url: "https://api.bitget.com/api/v2/mix/account/bill?productType=USDT-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"
            no_access: is('/code', '40085')
            rows: /data/bills
            limit: 100
            next_page: {cursor: field('/data/endId'), param: idLessThan}
          asset: upper(field('/coin'))
          amount: if(contains('/businessType', 'trans_to_'), neg(abs(field('/amount'))), field('/amount'))
          id: field('/billId')
          booked: field('/cTime')
          skip: >-
            any(contains('/businessType', 'open_', 'close_', 'buy', 'sell', 'burst_', 'delivery_', 'settle', '_margin'),
            not(any(contains('/businessType', 'trans_from_', 'trans_to_'), positive(field('/amount')))))
    - markets: [USDC-FUTURES]
      request: {<<: *classic, url: "https://api.bitget.com/api/v2/mix/account/accounts?productType=USDC-FUTURES"}
      value: field('/usdtEquity')
      flows:
        - {<<: *bills, request: {<<: *bill_page, url: "https://api.bitget.com/api/v2/mix/account/bill?productType=USDC-FUTURES&startTime={since_ms}&endTime={now_ms}&limit=100"}}
    - markets: [USDT-FUTURES, USDC-FUTURES]
      includes_spot: true
      request: {url: "https://api.bitget.com/api/v3/account/assets", row: /data, no_access: "is('/code', '40084')"}
      value: field('/usdtEquity')
      coins: {rows: /assets, asset: upper(field('/coin')), amount: field('/equity'), value: field('/usdValue')}
      flows: # Bitget does not document which of the two categories has the transfers
        - &records
          request: &record_page
            <<: *unified_page
            url: "https://api.bitget.com/api/v3/account/financial-records?category=OTHER&startTime={since_ms}&endTime={now_ms}&limit=100"
            no_access: is('/code', '40084')
          asset: upper(field('/coin'))
          amount: if(is('/type', 'TRANSFER_OUT'), neg(abs(field('/amount'))), field('/amount'))
          id: field('/id')
          booked: field('/ts')
          skip: any(contains('/type', 'ORDER_', 'SETTLE_FEE', 'EXCHANGE_'), not(any(is('/type', 'TRANSFER_OUT'), positive(field('/amount')))))
        - {<<: *records, request: {<<: *record_page, url: "https://api.bitget.com/api/v3/account/financial-records?category=SPOT&startTime={since_ms}&endTime={now_ms}&limit=100"}}
  withdrawals:
    - &withdrawals
      request: {<<: *spot_page, url: "https://api.bitget.com/api/v2/spot/wallet/withdrawal-records?startTime={since_ms}&endTime={now_ms}&limit=100"}
      id: field('/orderId')
      asset: upper(field('/coin'))
      amount: neg(abs(field('/size')))
      time: field('/cTime', '/createdTime')
    - <<: *withdrawals
      request:
        <<: *spot_page
        url: "https://api.bitget.com/api/v3/account/withdrawal-records?startTime={since_ms}&endTime={now_ms}&limit=100"
        next_page: {cursor: last('/orderId'), param: cursor}
batches:
  - paths: [/api/v2/spot/trade/batch-orders, "/api/v2/margin/*/batch-place-order", /api/v2/mix/order/batch-place-order]
    errors: {/data/failureList: &failure '{"orderId":"","clientOid":"{param:clientOid}","errorMsg":"{message}","errorCode":"40014"}'}
    accepted: /data/successList
    <<: &batch {try_again: {"40014": "429"}, time_unit: ms}
    answer: '{"code":"00000","msg":"success","requestTime":"{time_number}","data":{"successList":[],"failureList":[]}}'
  - <<: *batch
    paths: [/api/v3/trade/place-batch, /api/v3/trade/batch-modify-order]
    errors: {/data: '{"orderId":"{param:orderId}","clientOid":"{param:clientOid}","code":"40014","msg":"{message}"}'}
    answer: &listed_results '{"code":"00000","msg":"success","requestTime":"{time_number}","data":[]}'
  - <<: *batch
    paths: [/api/v2/spot/trade/batch-cancel-replace-order]
    errors: {/data: '{"orderId":"{param:orderId}","clientOid":"{param:clientOid}","success":"failure","msg":"{message}"}'}
    answer: *listed_results
  - {<<: *batch, paths: [/api/spot/v1/trade/batch-orders, "/api/margin/v1/*/order/batchPlaceOrder"], errors: {/data/failure: *failure}, accepted: /data/resultList}
  - {<<: *batch, paths: [/api/mix/v1/order/batch-orders], errors: {/data/failure: *failure}, accepted: /data/orderInfo}
refusals:
  - {when: rate-limit, status: 429, body: '{"code":"429","msg":"{message}","requestTime":0,"data":null}'}
  - {when: clock, status: 400, body: '{"code":"40008","msg":"{message}","requestTime":0,"data":null}'}
  - {status: 400, body: '{"code":"40014","msg":"{message}","requestTime":0,"data":null}'}
redact: [secretKey, passphrase]
test_fields: {bitget: {api_key: apiKey, secret: secret, passphrase: password}}
sockets: # www.bitget.com/api-doc, "Websocket API" and "Place Order Channel" of both kinds of accounts
  - &socket
    name: classic
    hosts: {ws.bitget.com: api.bitget.com, wspap.bitget.com: api.bitget.com/demo}
    paths: [/v2/ws/private]
    keep_alives: [ping]
    message_name: if(eq(json('/op'), 'trade'), cat(upper(json('/args/0/instType')), '/', json('/args/0/channel')), part(json('/op'), '/', '0'))
    id: /args/0/id
    clock: {unit: any, window: 30s} # clients send seconds or milliseconds
    schemes:
      - name: login
        match: {rpc_methods: [login]}
        strip: ["json:/args/0/apiKey", "json:/args/0/passphrase", "json:/args/0/sign"]
        drop: [{if: yes, at: ["json:/url"]}] # ccxt sends the agent's address there
        time: json('/args/0/timestamp')
        sign: hmac('sha256', cred('secret'), cat(json('/args/0/timestamp'), 'GET/user/verify'))
        place:
          - {at: "json:/args/0/apiKey", value: cred('api_key')}
          - {at: "json:/args/0/passphrase", value: cred('passphrase')}
          - {at: "json:/args/0/sign", value: b64(signature)}
    messages:
      - &login {rpc_methods: [login], class: read, params: "op args[login] url"}
      - &subscriptions {rpc_methods: [subscribe, unsubscribe], class: read, params: "op args[topic] uta"}
      - {rpc_methods: [SPOT/place-order], class: trade, effect: increases, value: market, attributes: "args/0/params{spot_message}", params: "op apiCode args[spot_args]"}
      - rpc_methods: [USDT-FUTURES/place-order, USDC-FUTURES/place-order, COIN-FUTURES/place-order]
        class: trade
        effect: increases
        value: market
        attributes: "args/0/params{futures_message}"
        params: "op apiCode args[futures_args]"
      - rpc_methods: [SPOT/cancel-order, USDT-FUTURES/cancel-order, USDC-FUTURES/cancel-order, COIN-FUTURES/cancel-order]
        class: cancel
        attributes: "args/0{cancel_message}"
        params: "op apiCode args[cancel_args]"
    refusals:
      - &old_login {when: clock, body: '{"event":"error","code":30014,"msg":"{message}"}'}
      - {when: rate-limit, has: ["json:/args/0/id"], body: '{"event":"error","arg":"{json:/args}","code":30006,"msg":"{message}"}'}
      - {has: ["json:/args/0/id"], body: '{"event":"error","arg":"{json:/args}","code":40014,"msg":"{message}"}'}
      - &too_often {when: rate-limit, body: '{"event":"error","code":30006,"msg":"{message}"}'}
      - &failed_login {rpc_methods: [login], body: '{"event":"error","code":30005,"msg":"{message}"}'}
      - &other {body: '{"event":"error","code":30016,"msg":"{message}"}'}
    rate_limits: [{content: [none], per: address, limit: 300, window: 5m}]
    incoming: &incoming
      id: field('/arg/0/id', '/arg/id')
      status: >- # timeouts and internal errors
        if(is('/code', '19000', '25000', '25001', '25003', '31027', '40010', '40015', '40200', '40400', '40604', '40725',
        '40846', '40856', '40910', '43059', '45001', '49040', '50008', '50010', '50031', '59021', '59046', '80002'), '500', '200')
      ok: is('/code', '0')
      rejected: all(is('/event', 'error'), on('/code'))
      order_id: [/arg/0/params/orderId]
      fill: >-
        all(has('/data'), any(is('/arg/channel', 'fill', 'positions'), is('/arg/topic', 'fill', 'position'),
          contains('/data/0/status', 'filled', 'cancel'), contains('/data/0/orderStatus', 'filled', 'cancel')))
  - <<: *socket
    name: unified
    paths: [/v3/ws/private]
    message_name: if(eq(json('/op'), 'trade'), cat('trade/', json('/topic')), part(json('/op'), '/', '0'))
    id: /id
    messages:
      - *login
      - *subscriptions
      - {rpc_methods: [trade/place-order], class: trade, effect: increases, value: market, attributes: "args/0{unified_message}", params: "+unified_request args[unified_message]"}
      - {rpc_methods: [trade/batch-place], class: trade, effect: increases, value: market, attributes: "args[unified_batch_message]", params: "+unified_request args[unified_message]"}
      - {rpc_methods: [trade/modify-order, trade/batch-modify], class: trade, effect: increases, value: none, attributes: "args[unified_amend]", params: "+unified_request args[unified_amend_message]"}
      - {rpc_methods: [trade/cancel-order, trade/batch-cancel], class: cancel, attributes: unified_cancel_message, params: "+unified_request args[unified_cancel_message]"}
    batches:
      - rpc_methods: [trade/batch-place, trade/batch-modify]
        errors: {/args: '{"code":"40014","msg":"{message}","symbol":"{param:symbol}","orderId":"{param:orderId}","clientOid":"{param:clientOid}"}'}
        try_again: {"40014": "30006"}
        answer: '{"event":"trade","id":"{json:/id}","category":"{json:/category}","topic":"{json:/topic}","args":[],"code":"0","msg":"Success","ts":"{time}"}'
        time_unit: ms
    refusals:
      - *old_login
      - {when: rate-limit, has: ["json:/id"], body: '{"event":"error","id":"{json:/id}","topic":"{json:/topic}","code":"30006","msg":"{message}"}'}
      - {has: ["json:/id"], body: '{"event":"error","id":"{json:/id}","topic":"{json:/topic}","code":"40014","msg":"{message}"}'}
      - *too_often
      - *failed_login
      - *other
    incoming: {<<: *incoming, id: field('/id'), order_id: [/args/0/orderId]}

# Warder refuses a sale of coins that an open stop-loss sells too.
clients: {freqtrade_spot: '"_ft_has_params": {"stoploss_blocks_assets": true}'}

notes:
  review_fills: spot, futures; margin in unified accounts
  review_outflows: withdrawals; transfers out of USDT and USDC futures or the unified account
  websockets: classic and unified accounts; in a unified account, a batch never counts as reducing a position
