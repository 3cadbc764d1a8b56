# OKX v5. www.okx.com/docs-v5/en/#overview-rest-authentication
name: okx
title: OKX
order_id: [/data/0/ordId, /data/0/algoId]
hosts: [www.okx.com, eea.okx.com, us.okx.com, aws.okx.com, openapi.okx.com, my.okx.com, app.okx.com, tr.okx.com]
secret_fields: {api_key: utf8, secret: utf8, passphrase: utf8}
rate_limits: # okx.com/docs-v5, "Rate Limits" and "Sub-account rate limit"
  - {per: endpoint}
  - paths: [/api/v5/trade/order, /api/v5/trade/batch-orders, /api/v5/trade/amend-order, /api/v5/trade/amend-batch-orders]
    classes: [trade]
    per: credential
    limit: 1000
    window: 2s
# The code "does not indicate success or failure of order".
unknown_outcome: {status: 504, body: '{"code":"50004","data":[],"msg":"{message}"}'}
clock: {unit: iso_ms, window: 30s}
schemes:
  - name: v5
    signature_covers: [method, path, query, body]
    strip: ["header:OK-ACCESS-KEY", "header:OK-ACCESS-SIGN", "header:OK-ACCESS-PASSPHRASE"]
    insert: [{at: "header:OK-ACCESS-TIMESTAMP", value: ts, if_absent: true}]
    time: header('OK-ACCESS-TIMESTAMP')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query))"}]
    sign: hmac('sha256', cred('secret'), cat(header('OK-ACCESS-TIMESTAMP'), method, target, body))
    place:
      - {at: "header:OK-ACCESS-KEY", value: cred('api_key')}
      - {at: "header:OK-ACCESS-PASSPHRASE", value: cred('passphrase')}
      - {at: "header:OK-ACCESS-SIGN", value: b64(signature)}
margin_borrows: true
controls: [markets, no-borrowing, max-leverage]
no_exits: [options]
markets:
  spot: &spot {kind: spot, bounds_purchases: true, adjusts_to_band: true, symbol: "{base}-{quote}", ticker: {url: "https://{host}/api/v5/market/tickers?instType=SPOT", list: /data, symbol: /instId, price: /last, spacing: 1100ms}}
  margin: {<<: *spot, kind: margin, bounds_purchases: false}
  swap:
    kind: futures
    symbol: "{base}-{quote}-SWAP"
    ticker: {url: "https://{host}/api/v5/market/tickers?instType=SWAP", list: /data, symbol: /instId, price: /last, spacing: 1100ms}
    contracts: {url: "https://{host}/api/v5/public/instruments?instType=SWAP", list: /data, symbol: /instId, size: /ctVal, type: /ctType, linear: [linear], inverse: [inverse]}
  futures:
    kind: futures
    ticker: {url: "https://{host}/api/v5/market/tickers?instType=FUTURES", list: /data, symbol: /instId, price: /last, spacing: 1100ms}
    contracts: {url: "https://{host}/api/v5/public/instruments?instType=FUTURES", list: /data, symbol: /instId, size: /ctVal, type: /ctType, linear: [linear], inverse: [inverse]}
symbol_ids: # WebSocket orders name their instrument by instIdCode
  - &codes {url: "https://www.okx.com/api/v5/public/instruments?instType=SPOT", rows: /data, id: field('/instIdCode'), symbol: field('/instId')}
  - {<<: *codes, url: "https://www.okx.com/api/v5/public/instruments?instType=SWAP", may_be_empty: true}
  - {<<: *codes, url: "https://www.okx.com/api/v5/public/instruments?instType=FUTURES", may_be_empty: true}
# An instId has two parts for a pair of coins, three for a swap or a future, and more for an option or an event contract.
attributes:
  # Only the size of a spot market order can be in quote currency. The default is quote currency for buying and coins for selling; tgtCcy
  # changes the unit. For margin orders, some account modes ignore tgtCcy. So if tgtCcy differs from the default, the unit is unknown, and
  # the order has no quantity.
  order: &order
    symbol: param('instId')
    side: param('side')
    qty: if(all(is('ordType', 'market'), empty(opt(part(param('instId'), '-', '2'))), not(is('tdMode', 'cash')), any(all(is('side', 'buy'), is('tgtCcy', 'base_ccy')), all(is('side', 'sell'), is('tgtCcy', 'quote_ccy')))), '', param('sz'))
    qty_in_quote: all(is('ordType', 'market'), empty(opt(part(param('instId'), '-', '2'))), any(is('tgtCcy', 'quote_ccy'), all(is('side', 'buy'), not(is('tgtCcy', 'base_ccy')))))
    price: if(is('ordType', 'limit', 'post_only', 'fok', 'ioc', 'mmp', 'mmp_and_post_only', 'op_fok', 'elp', 'rpi'), param('px'), '')
    qty_in_coins: &is_pair empty(opt(part(param('instId'), '-', '2')))
    # A cross margin order needs ccy. Without it, tdMode=cross is a spot order, which borrows if the account borrows automatically.
    market: &market >-
      if(empty(opt(part(param('instId'), '-', '2'))),
      if(any(is('tdMode', 'isolated'), all(is('tdMode', 'cross'), not(is('ccy', ''))), not(is('mgnMode', ''))), 'margin', 'spot'),
      if(empty(opt(part(param('instId'), '-', '3'))), if(ends_with(param('instId'), '-SWAP'), 'swap', 'futures'), ''))
    kind: &options if(empty(opt(part(param('instId'), '-', '3'))), '', 'options')
    at_market: is('ordType', 'market', 'optimal_limit_ioc')
    # OKX refuses posSide long and short unless the account is in long/short mode. There, the closing side only reduces.
    reduce_only: >-
      all(single(param('instId'), '^[^-]+-[^-]+-[^-]+$'), any(all(is('side', 'sell'), eq(opt(param('posSide')), 'long')), all(is('side', 'buy'), eq(opt(param('posSide')), 'short'))))
    reduces_in_mode: >-
      if(not(eq(param('reduceOnly'), 'true')), '',
      if(single(param('instId'), '^[^-]+-[^-]+-[^-]+$'), if(is('posSide', '', 'net'), 'net', ''),
      if(all(single(param('instId'), '^[^-]+-[^-]+$'), is('tdMode', 'isolated', 'cross'), not(is('ccy', ''))), 'single-currency', '')))
    exits_in_mode: >-
      if(single(param('instId'), '^[^-]+-[^-]+-[^-]+$'), if(is('posSide', '', 'net'), 'net,long-short', ''),
      if(all(single(param('instId'), '^[^-]+-[^-]+$'), any(is('tdMode', 'isolated'), all(is('tdMode', 'cross'), not(is('ccy', ''))))), 'single-currency', ''))
    borrows: all(empty(opt(part(param('instId'), '-', '2'))), not(is('tdMode', 'cash', 'spot_isolated')))
    margin_mode: if(all(empty(opt(part(param('instId'), '-', '2'))), is('tdMode', 'cross'), is('ccy', '')), '', if(is('tdMode', 'cross', 'isolated'), param('tdMode'), ''))
    exit_flag: reduceOnly=true
    hedged: not(is('posSide', '', 'net'))
    currency: param('tradeQuoteCcy')
    slippage_percent: if(positive(opt(param('slippagePct'))), times(param('slippagePct'), '100'), '') # 0.01 is 1 %
    # With pxAmendType, OKX lowers a price above its own limit.
    price_bound: ordType="ioc" px="{price}" pxAmendType="1" tgtCcy=null banAmend=null slippagePct=null
    in_coins: tgtCcy="base_ccy" sz="{qty}"
    client_id: param('clOrdId')
    new_client_id: clOrdId="{client_id}"
    listed_in: if(any(is('tdMode', 'spot_isolated'), not(empty(opt(part(param('instId'), '-', '3'))))), '', 'orders')
    refuse:
      - &opens_and_reduces
        if: all(on('reduceOnly'), any(all(is('side', 'buy'), is('posSide', 'long')), all(is('side', 'sell'), is('posSide', 'short'))))
        because: reduceOnly cannot be combined with a side that opens the position of posSide
    parts:
      - &stop_loss_of_purchase {role: attached, if: "is('side', 'buy')", attributes: stop_loss_sale}
      - &stop_loss_of_sale {role: attached, if: "is('side', 'sell')", attributes: stop_loss_purchase}
      - &take_profit_of_purchase {role: attached, if: "is('side', 'buy')", attributes: take_profit_sale}
      - &take_profit_of_sale {role: attached, if: "is('side', 'sell')", attributes: take_profit_purchase}
      - &attached_1 {<<: *stop_loss_of_purchase, attributes: "attachAlgoOrds[stop_loss_sale]"}
      - &attached_2 {<<: *stop_loss_of_sale, attributes: "attachAlgoOrds[stop_loss_purchase]"}
      - &attached_3 {<<: *take_profit_of_purchase, attributes: "attachAlgoOrds[take_profit_sale]"}
      - &attached_4 {<<: *take_profit_of_sale, attributes: "attachAlgoOrds[take_profit_purchase]"}
      # A stop on a spot sale buys coins, and one on an order that closes a position has the side that opens it.
      - &reopens
        role: additional
        if: any(on('reduceOnly'), all(is('side', 'sell'), any(is('posSide', 'long'), empty(opt(part(param('instId'), '-', '2'))))), all(is('side', 'buy'), is('posSide', 'short')))
        attributes: "attachAlgoOrds[unvalued]"
      - role: additional
        if: all(any(on('slOrdPx'), on('tpOrdPx')), any(on('reduceOnly'), all(is('side', 'sell'), any(is('posSide', 'long'), empty(opt(part(param('instId'), '-', '2'))))), all(is('side', 'buy'), is('posSide', 'short'))))
        attributes: unvalued
  unvalued: {no_value: yes}
  # The price -1 means a market order.
  stop_loss_sale: &stop_loss {price: "if(is('slOrdPx', '-1'), '', param('slOrdPx'))", at_market: "is('slOrdPx', '-1')", trigger: param('slTriggerPx'), trigger_when: "'falls'"}
  stop_loss_purchase: {<<: *stop_loss, trigger_when: "'rises'"}
  take_profit_sale: &take_profit
    price: if(is('tpOrdPx', '-1'), '', param('tpOrdPx'))
    at_market: is('tpOrdPx', '-1')
    trigger: if(is('tpOrdKind', 'limit'), '', if(on('tpTriggerRatio'), 'unknown', param('tpTriggerPx')))
    trigger_when: "'rises'"
  take_profit_purchase: {<<: *take_profit, trigger_when: "'falls'"}
  # A stop order that buys at the market's price has no quantity without base_ccy, because its unit depends on the account's mode.
  algo:
    <<: *order
    price_bound: orderPx="{price}" | slOrdPx="{price}" | tpOrdPx="{price}"
    qty: &algo_qty >-
      if(any(not(empty(opt(part(param('instId'), '-', '2')))), all(is('tdMode', 'cash'), is('tgtCcy', 'base_ccy')), all(is('side', 'sell'), is('tgtCcy', '', 'base_ccy')),
      all(is('ordType', 'conditional', 'oco', 'trigger'), is('tgtCcy', '', 'base_ccy'), not(any(is('slOrdPx', '-1'), is('tpOrdPx', '-1'), is('orderPx', '-1'))))), param('sz'), '')
    qty_in_quote: not(yes)
    # With a stop-loss and a take-profit, these three describe the stop-loss.
    price: >-
      if(is('ordType', 'trigger'), if(is('orderPx', '-1'), '', param('orderPx')), if(not(is('ordType', 'conditional', 'oco')), '',
      if(any(on('slTriggerPx'), on('slOrdPx')), if(is('slOrdPx', '-1'), '', param('slOrdPx')), if(is('tpOrdPx', '-1'), '', param('tpOrdPx')))))
    at_market: >-
      any(is('ordType', 'move_order_stop', 'chase'), all(is('ordType', 'trigger'), is('orderPx', '-1')),
      all(is('ordType', 'conditional', 'oco'), if(any(on('slTriggerPx'), on('slOrdPx')), is('slOrdPx', '-1'), is('tpOrdPx', '-1'))))
    trigger: >-
      if(is('ordType', 'trigger'), param('triggerPx'), if(not(is('ordType', 'conditional', 'oco')), '',
      if(any(on('slTriggerPx'), on('slOrdPx')), param('slTriggerPx'), if(is('tpOrdKind', 'limit'), '', param('tpTriggerPx')))))
    trigger_when: >-
      if(is('ordType', 'trigger'), 'reached',
      if(any(on('slTriggerPx'), on('slOrdPx')), if(is('side', 'sell'), 'falls', 'rises'), if(is('side', 'sell'), 'rises', 'falls')))
    # Trailing, chasing and sliced orders follow the market. OKX documents tgtCcy only for the type conditional.
    no_value: >-
      any(not(is('ordType', 'conditional', 'oco', 'trigger')),
      all(empty(opt(part(param('instId'), '-', '2'))), is('side', 'buy'), not(is('ordType', 'conditional')), any(is('slOrdPx', '-1'), is('tpOrdPx', '-1'), is('orderPx', '-1'))))
    reduce_only: >-
      all(single(param('instId'), '^[^-]+-[^-]+-[^-]+$'), any(all(is('side', 'sell'), eq(opt(param('posSide')), 'long')), all(is('side', 'buy'), eq(opt(param('posSide')), 'short')),
      all(is('closeFraction', '1'), is('ordType', 'conditional', 'oco'), is('slOrdPx', '', '-1'), is('tpOrdPx', '', '-1'))))
    # The types trigger, twap and iceberg have no parameter reduceOnly.
    reduces_in_mode: >-
      if(not(all(eq(param('reduceOnly'), 'true'), is('ordType', 'conditional', 'oco', 'move_order_stop', 'chase'))), '',
      if(single(param('instId'), '^[^-]+-[^-]+-[^-]+$'), if(is('posSide', '', 'net'), 'net', ''),
      if(all(single(param('instId'), '^[^-]+-[^-]+$'), is('tdMode', 'isolated', 'cross'), not(is('ccy', ''))), 'single-currency', '')))
    client_id: param('algoClOrdId')
    new_client_id: algoClOrdId="{client_id}"
    listed_in: >-
      if(any(is('tdMode', 'spot_isolated'), is('tpOrdKind', 'limit'), not(empty(opt(part(param('instId'), '-', '3'))))), '',
      lookup(param('ordType'), '', 'conditional', 'stops', 'oco', 'stops', 'trigger', 'triggers', 'move_order_stop', 'trailing-stops'))
    parts:
      - {role: alternative, if: "all(is('ordType', 'conditional', 'oco'), any(on('slTriggerPx'), on('slOrdPx')), any(on('tpTriggerPx'), on('tpOrdPx')))", attributes: second_leg}
      - {role: attached, if: "all(not(is('ordType', 'conditional', 'oco')), any(on('slOrdPx'), on('tpOrdPx')))", attributes: unknown_stop}
      - *attached_1
      - *attached_2
      - *attached_3
      - *attached_4
      - *reopens
  second_leg: {<<: *take_profit, qty: *algo_qty, trigger_when: "if(is('side', 'sell'), 'rises', 'falls')"}
  # An order can be changed by its id under another symbol, so the size of a contract would not be certain.
  amend: &amend
    symbol: param('instId')
    qty: param('newSz')
    price: param('newPx')
    qty_in_coins: *is_pair
    market: if(empty(opt(part(param('instId'), '-', '2'))), 'spot', '')
    kind: &kind_of_symbol if(empty(opt(part(param('instId'), '-', '2'))), 'spot', if(empty(opt(part(param('instId'), '-', '3'))), 'futures', 'options'))
    borrows: *is_pair # it may be a margin order
    amends: yes
    amended_id: >-
      if(all(is('clOrdId', ''), is('newPxUsd', ''), is('newPxVol', ''), is('newSlTriggerPx', ''), is('newSlOrdPx', ''), is('newTpTriggerPx', ''), is('newTpOrdPx', ''),
      eq(count('attachAlgoOrds'), '0')), param('ordId'), '')
    id_instead: clOrdId=ordId
    restate: newSz="{qty}" newPx="{price}"
    listed_in: if(empty(opt(part(param('instId'), '-', '2'))), 'orders', '')
    parts:
      - {role: attached, attributes: changed_stop}
      - &changed_attached {role: attached, attributes: "attachAlgoOrds[changed_stop]"}
  # A change shows neither the side of a stop nor the trigger or price that it keeps. So only a stop at the market's price meets the collar.
  changed_stop:
    trigger: >-
      if(any(not(is('newSlOrdPx', '', '-1')), not(is('newTpOrdPx', '', '-1')), not(is('slOrdPx', '', '-1')), not(is('tpOrdPx', '', '-1')),
      all(is('newSlOrdPx', ''), any(on('newSlTriggerPx'), on('newSlTriggerRatio'))), all(is('newTpOrdPx', ''), any(on('newTpTriggerPx'), on('newTpTriggerRatio')))), 'unknown', '')
  unknown_stop: {trigger: "'unknown'"}
  # OKX refuses the trigger of a stop-loss or a take-profit that the market has passed. With both, the main facts describe the stop-loss,
  # unless it is complete and the take-profit is not: limits must see that a change keeps a price or a trigger.
  amend_algo:
    derived:
      leg: >-
        if(all(on('newSlTriggerPx'), on('newSlOrdPx')), if(if(on('newTpTriggerPx'), not(on('newTpOrdPx')), on('newTpOrdPx')), 'newTp', 'newSl'),
        if(any(on('newSlTriggerPx'), on('newSlOrdPx')), 'newSl', if(any(on('newTpTriggerPx'), on('newTpOrdPx')), 'newTp', 'new')))
    symbol: param('instId')
    qty: param('newSz')
    price: >-
      if(any(eq(param_named(cat(opt(param('leg')), 'OrdPx')), '-1'), all(on('newOrdPx'), not(is('leg', 'new')))), '', param_named(cat(opt(param('leg')), 'OrdPx')))
    at_market: eq(opt(param_named(cat(opt(param('leg')), 'OrdPx'))), '-1')
    trigger: param_named(cat(opt(param('leg')), 'TriggerPx'))
    kind: *kind_of_symbol
    amends: yes
    amended_id: >-
      if(all(is('algoClOrdId', ''), is('newTpOrdKind', '', 'condition'), eq(count('attachAlgoOrds'), '0'),
      any(is('leg', 'new'), all(is('newTriggerPx', ''), is('newOrdPx', '')))), param('algoId'), '')
    id_instead: algoClOrdId=algoId
    parts:
      - {role: alternative, if: "all(is('leg', 'newSl'), on('newTpOrdPx'))", attributes: changed_take_profit}
      - {role: alternative, if: "all(is('leg', 'newTp'), on('newSlOrdPx'))", attributes: changed_stop_loss}
      - *changed_attached
  changed_stop_loss: {price: "if(is('newSlOrdPx', '-1'), '', param('newSlOrdPx'))", at_market: "is('newSlOrdPx', '-1')", trigger: param('newSlTriggerPx')}
  changed_take_profit: {price: "if(is('newTpOrdPx', '-1'), '', param('newTpOrdPx'))", at_market: "is('newTpOrdPx', '-1')", trigger: param('newTpTriggerPx')}
  order_message:
    <<: *order
    derived: &by_code {instId: symbol_of(param('instIdCode'))}
    refuse:
      - *opens_and_reduces
      - {if: "on('callbackRatio')", because: "OKX takes trailing stops only over REST; in ccxt, call createOrder instead of createOrderWs"}
  amend_message: {<<: *amend, derived: *by_code}
  cancel: {symbol: "param('instId', 'ccy')", kind: "if(is('instId', ''), '', if(single(param('instId'), '^[^-]+-[^-]+-[^-]+$'), 'futures', 'spot'))"}
  cancel_message:
    symbol: if(is('instIdCode', ''), param('instId'), symbol_of(param('instIdCode')))
    kind: if(single(if(is('instIdCode', ''), param('instId'), symbol_of(param('instIdCode'))), '^[^-]+-[^-]+-[^-]+$'), 'futures', '')
  close: {symbol: "param('instId', 'ccy')", market: *market, kind: *options}
  # These name a strategy by its ID. Unless stopType is 2, OKX sells its coins or closes its position.
  grid_stop: &grid_stop {symbol: param('instId'), replaces: param('algoId'), listed_in: "'grid'", at_market: "not(is('stopType', '2'))"}
  dca_stop: {<<: *grid_stop, listed_in: "'dca'"}
  recurring_stop: {kind: "'spot'"}
  futures_stop: {kind: "'futures'"}
  cancel_algo: {symbol: param('instId'), kind: "if(empty(opt(part(param('instId'), '-', '2'))), '', if(empty(opt(part(param('instId'), '-', '3'))), 'futures', 'options'))"}
  close_grid: {kind: "'futures'", price: "if(is('mktClose', 'true'), '', param('px'))"}
  # Without instId, the leverage is that of a currency in margin trading.
  leverage:
    symbol: param('instId', 'ccy')
    market: *market
    kind: if(is('instId', ''), 'margin', '')
    leverage: param('lever')
    long_leverage: if(all(is('mgnMode', 'isolated'), is('posSide', 'long')), param('lever'), '')
    short_leverage: if(all(is('mgnMode', 'isolated'), is('posSide', 'short')), param('lever'), '')
    margin_mode: param('mgnMode')
  margin:
    symbol: param('instId', 'ccy')
    removes_margin: any(not(is('type', 'add')), not(single(opt(param('amt')), '^[0-9.]*$')))
    borrows: any(on('loanTrans'), on('auto'))
  account:
    symbol: param('instId', 'ccy')
    kind: if(ends_with(path, '/mmp-reset'), 'options', '')
    leverage: param('lever')
    borrows: all(ends_with(path, '/set-auto-loan'), not(is('autoLoan', 'false')))
    changes_account_mode: any(ends_with(path, '/set-position-mode'), ends_with(path, '/set-account-level'))
    reduces_in_mode: if(ends_with(path, '/set-position-mode'), lookup(param('posMode'), '', 'net_mode', 'net', 'long_short_mode', 'long-short'), '')
  # Spreads, block trades and copied trades do not say whether they borrow, or at which leverage they trade.
  spread: {symbol: param('sprdId'), side: param('side'), qty: param('sz'), price: "if(is('ordType', 'market'), '', param('px'))", borrows: yes}
  block: {symbol: "param('instId', 'ccy')", borrows: yes}
  copy: {leverage: "'unknown'", borrows: yes}
  copy_leverage: {leverage: param('lever'), margin_mode: param('mgnMode')}
  strategy:
    symbol: param('instId', 'ccy')
    kind: lookup(param('algoOrdType'), '', 'grid', 'spot', 'spot_dca', 'spot', 'contract_grid', 'futures', 'contract_dca', 'futures')
    leverage: param('lever')
    removes_margin: any(is('type', 'reduce'), ends_with(path, '/margin/reduce'))
  recurring: {kind: "'spot'", borrows: "not(is('tdMode', '', 'cash'))"}
  signal: {kind: "'futures'", leverage: param('lever'), removes_margin: "is('type', 'reduce')"}
  sub_order: {symbol: param('instId'), side: param('side'), qty: param('sz'), price: "if(is('ordType', 'limit'), param('px'), '')", kind: "'futures'"}
  symbol: {symbol: "param('instId', 'ccy')"}
  amount: &amount {symbol: param('ccy'), qty: param('amt')}
  transfer: {<<: *amount, borrows: on('loanTrans')}
  loan: {<<: *amount, borrows: "not(is('side', 'repay'))"}
  term_loan: {symbol: param('ccy'), borrows: "not(single(path, '/repay[a-z-]*$'))"}
params:
  # Some clients also send postOnly, hedged and createMarketBuyOrderRequiresPrice, and in an amendment marginMode and those of
  # ccxt_amend, which the broker does not know and ignores.
  order: >-
    instId tdMode ccy clOrdId tag side posSide ordType sz px|pxUsd|pxVol reduceOnly tgtCcy banAmend pxAmendType tradeQuoteCcy stpId stpMode
    rpiTakerAccess isElpTakerAccess slippagePct quickMgnType attachAlgoOrds[attached] tpTriggerPx tpTriggerPxType tpOrdPx slTriggerPx
    slTriggerPxType slOrdPx postOnly hedged createMarketBuyOrderRequiresPrice
  attached: >-
    attachAlgoId attachAlgoClOrdId tpTriggerPx tpTriggerRatio tpTriggerPxType tpOrdPx tpOrdKind slTriggerPx slTriggerRatio slTriggerPxType
    slOrdPx sz amendPxOnTriggerType newTpTriggerPx newTpTriggerRatio newTpOrdPx newTpOrdKind newSlTriggerPx newSlTriggerRatio newSlOrdPx
    newTpTriggerPxType newSlTriggerPxType callbackRatio callbackSpread activePx newCallbackRatio newCallbackSpread newActivePx
  algo: >-
    instId tdMode ccy side posSide ordType sz|closeFraction tag tgtCcy algoClOrdId clOrdId tradeQuoteCcy tpTriggerPx tpTriggerPxType tpOrdPx
    tpOrdKind slTriggerPx slTriggerPxType slOrdPx cxlOnClosePos reduceOnly triggerPx triggerPxType orderPx attachAlgoOrds[attached]
    callbackRatio|callbackSpread activePx pxVar|pxSpread szLimit pxLimit timeInterval chaseType chaseVal maxChaseType maxChaseVal
    advanceOrdType lmtOrderNumber aggressiveness
  amend: >-
    instId cxlOnFail ordId clOrdId reqId newSz newPx|newPxUsd|newPxVol pxAmendType newTpTriggerPx newTpTriggerPxType newTpOrdPx newTpOrdKind
    newSlTriggerPx newSlTriggerPxType newSlOrdPx attachAlgoOrds[attached] rpiTakerAccess isElpTakerAccess marginMode +ccxt_amend
  ccxt_amend: stopLossPrice takeProfitPrice clientOrderId reduceOnly stopLoss{*} takeProfit{*}
  amend_algo: >-
    instId algoId algoClOrdId cxlOnFail reqId newSz newTpTriggerPx newTpTriggerPxType newTpOrdPx newTpOrdKind newSlTriggerPx
    newSlTriggerPxType newSlOrdPx newTriggerPx newTriggerPxType newOrdPx attachAlgoOrds[attached] +ccxt_amend
  account: >-
    instId ccy lever mgnMode posSide posMode greeksType isoMode type acctLv autoRepay autoLoan collateralEnabled ccyList[] clSpotInUseAmt
    riskOffsetType instType instFamily timeInterval frozenInterval qtyLimit countLimit feeType settleCcy stgyType earnType action apr
  copy: >-
    instType instId uniqueCode subPosId subPosType subPosCloseType tpTriggerPx slTriggerPx tpOrdPx slOrdPx tpTriggerPxType slTriggerPxType tag
    ordType px profitSharingRatio copyMgnMode copyInstIdType copyMode copyTotalAmt copyAmt copyRatio tpRatio slRatio slTotalAmt mgnMode lever
  grid: >-
    algoId instId algoOrdType maxPx minPx gridNum runType tpTriggerPx slTriggerPx algoClOrdId tag profitSharingRatio quoteSz baseSz
    tradeQuoteCcy sz direction lever basePos tpRatio slRatio topUpAmt topUpAmount stopType mktClose px type amt percent allowReinvestProfit
    triggerParams[trigger]
  trigger: triggerAction triggerStrategy delaySeconds timeframe thold triggerCond timePeriod triggerPx stopType
  recurring: >-
    algoId stgyName recurringList[part] period recurringDay recurringTime recurringHour timeZone amt investmentCcy tdMode algoClOrdId tag
    tradeQuoteCcy minPx maxPx
  part: ccy ratio amt
  signal: >-
    algoId instId signalChanId signalChanName signalChanDesc lever investAmt subOrdType includeAll instIds[] ratio type amt allowReinvest
    entrySettingParam{entry} exitSettingParam{exit}
  entry: allowMultipleEntry entryType amt ratio[]
  exit: tpSlType tpPct slPct
  leg: instId tdMode ccy sz lmtPx side posSide tgtCcy tradeQuoteCcy
  quote_leg: +leg px
  dca: >-
    algoId instId algoOrdType initOrdAmt allowReinvest safetyOrdAmt maxSafetyOrds pxSteps pxStepsMult volMult tpPct slPct slMode direction lever
    triggerParams[trigger] profitSharingRatio trackingMode tag algoClOrdId tradeQuoteCcy reserveFunds stopType price amt ordType tpPrice
  maker: instType includeALL includeAll data[maker_family]
  maker_family: uly instFamily maxBlockSz makerPxBand
  moved: from{moved_from} to{moved_to}
  moved_from: posId side sz
  moved_to: tdMode posSide ccy
  withdrawal: ccy amt dest toAddr toAddrType fee chain areaCode rcvrInfo{receiver} clientId
  receiver: walletType exchId rcvrFirstName rcvrLastName rcvrCountry rcvrCountrySubDivision rcvrTownName rcvrStreetName
  # WebSocket messages
  message: id op expTime
  login: timestamp
  channel: channel instType instFamily instId uly ccy algoId sprdId extraParams
  # callbackRatio is listed only so that the refusal can name another way.
  order_message: +order instIdCode callbackRatio
  amend_message: +amend instIdCode newClOrdId # nautilus_trader sends newClOrdId, which OKX does not document
  cancel_message: instId instIdCode ordId clOrdId trigger # ccxt passes trigger on
  mass_cancel: instType instFamily lockInterval
  spread: sprdId clOrdId tag side ordType sz px
  spread_amend: ordId clOrdId reqId newSz newPx
  spread_cancel: sprdId ordId clOrdId
endpoints:
  - {methods: [POST], paths: [/api/v5/trade/order], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [POST], paths: [/api/v5/trade/batch-orders], class: trade, effect: increases, value: market, attributes: "[order]", params: "[order]"}
  - {methods: [POST], paths: [/api/v5/trade/order-algo], class: trade, effect: increases, value: market, attributes: algo, params: +algo}
  - {methods: [POST], paths: [/api/v5/trade/amend-order], class: trade, effect: increases, value: market, attributes: amend, params: +amend}
  - {methods: [POST], paths: [/api/v5/trade/amend-batch-orders], class: trade, effect: increases, value: market, attributes: "[amend]", params: "[amend]"}
  - {methods: [POST], paths: [/api/v5/trade/amend-algos], class: trade, effect: increases, value: none, attributes: amend_algo, params: +amend_algo}
  - {methods: [POST], paths: [/api/v5/trade/close-position], class: trade, effect: reduces, attributes: close, params: instId posSide mgnMode ccy autoCxl clOrdId tag}
  - {methods: [POST], paths: [/api/v5/account/set-leverage], class: trade, effect: setting, attributes: leverage, params: +account}
  - {methods: [POST], paths: [/api/v5/account/position/margin-balance], class: trade, effect: setting, attributes: margin, params: instId posSide type amt ccy auto loanTrans}
  - {methods: [POST], paths: [/api/v5/account/set-greeks, /api/v5/account/set-isolated-mode, /api/v5/account/set-auto-repay, /api/v5/account/set-auto-loan, /api/v5/account/set-collateral-assets, /api/v5/account/set-riskOffset-type, /api/v5/account/set-riskOffset-amt, /api/v5/account/set-fee-type, /api/v5/account/set-settle-currency, /api/v5/account/set-trading-config, /api/v5/account/account-level-switch-preset, /api/v5/account/activate-option, /api/v5/account/mmp-config], class: trade, effect: setting, scope: account, attributes: account, params: +account}
  - {methods: [POST], paths: [/api/v5/account/set-position-mode, /api/v5/account/set-account-level, /api/v5/account/mmp-reset], class: trade, effect: setting, attributes: account, params: +account}
  - {methods: [POST], paths: [/api/v5/rfq/mmp-config, /api/v5/rfq/mmp-reset], class: trade, effect: setting, scope: account, attributes: symbol, params: +account}
  - {methods: [POST], paths: [/api/v5/account/set-auto-earn], class: trade, effect: increases, value: none, attributes: symbol, params: +account}
  - {methods: [POST], paths: [/api/v5/asset/convert/trade], class: trade, effect: increases, value: none, params: quoteId baseCcy quoteCcy side sz szCcy clTReqId tag}
  - {methods: [POST], paths: [/api/v5/sprd/order], class: trade, effect: increases, value: none, attributes: spread, params: +spread}
  - {methods: [POST], paths: [/api/v5/sprd/amend-order], class: trade, effect: increases, value: none, attributes: block, params: +spread_amend}
  - {methods: [POST], paths: [/api/v5/asset/convert-dust-assets], class: trade, effect: increases, value: none, params: "ccy[]"}
  - {methods: [POST], paths: [/api/v5/trade/easy-convert], class: trade, effect: increases, value: none, params: "fromCcy[] toCcy source"}
  - {methods: [POST], paths: [/api/v5/trade/one-click-repay], class: trade, effect: increases, value: none, params: "debtCcy[] repayCcy"}
  - {methods: [POST], paths: [/api/v5/trade/one-click-repay-v2], class: trade, effect: increases, value: none, params: "debtCcy repayCcyList[]"}
  - {methods: [POST], paths: [/api/v5/fiat/buy-sell/trade], class: trade, effect: increases, value: none, params: clTReqId side fromCcy toCcy rfqAmt rfqCcy paymentMethod quoteId}
  - {methods: [POST], paths: [/api/v5/finance/sfp/dcd/trade, /api/v5/finance/sfp/dcd/order, /api/v5/finance/sfp/dcd/redeem], class: trade, effect: increases, value: none, params: quoteId ordId clOrdId}
  - {methods: [POST], paths: [/api/v5/copytrading/stop-copy-trading], class: trade, effect: stops, scope: strategy, params: +copy}
  - {methods: [POST], paths: [/api/v5/copytrading/batch-set-leverage], class: trade, effect: setting, scope: account, attributes: copy_leverage, params: +copy}
  - {methods: [POST], paths: [/api/v5/copytrading/algo-order, /api/v5/copytrading/close-subposition, /api/v5/copytrading/set-instruments, /api/v5/copytrading/amend-profit-sharing-ratio], class: trade, effect: increases, value: none, params: +copy}
  - {methods: [POST], paths: [/api/v5/copytrading/first-copy-settings, /api/v5/copytrading/amend-copy-settings], class: trade, effect: increases, value: none, attributes: copy, params: +copy}
  # Stopping a strategy can sell its coins, or close its position.
  - {methods: [POST], paths: [/api/v5/tradingBot/grid/stop-order-algo], class: trade, effect: stops, scope: strategy, attributes: "[grid_stop]", params: "[grid]"}
  - {methods: [POST], paths: [/api/v5/tradingBot/dca/stop], class: trade, effect: stops, scope: strategy, attributes: dca_stop, params: +dca}
  - {methods: [POST], paths: [/api/v5/tradingBot/recurring/stop-order-algo], class: trade, effect: stops, scope: strategy, attributes: "[recurring_stop]", params: "[recurring]"}
  - {methods: [POST], paths: [/api/v5/tradingBot/signal/stop-order-algo], class: trade, effect: stops, scope: strategy, attributes: "[futures_stop]", params: "[recurring]"}
  - {methods: [POST], paths: [/api/v5/tradingBot/recurring/pause], class: trade, effect: stops, scope: strategy, attributes: recurring_stop, params: +recurring}
  - {methods: [POST], paths: [/api/v5/tradingBot/grid/close-position], class: trade, effect: reduces, attributes: close_grid, params: +grid}
  - {methods: [POST], paths: [/api/v5/tradingBot/signal/close-position], class: trade, effect: reduces, attributes: signal, params: +signal}
  - {methods: [POST], paths: [/api/v5/tradingBot/grid/order-algo, /api/v5/tradingBot/grid/copy-order-algo, /api/v5/tradingBot/grid/amend-order-algo, /api/v5/tradingBot/grid/amend-algo-basic-param, /api/v5/tradingBot/grid/adjust-investment, /api/v5/tradingBot/grid/margin-balance, /api/v5/tradingBot/grid/order-instant-trigger], class: trade, effect: increases, value: none, attributes: strategy, params: +grid}
  - {methods: [POST], paths: [/api/v5/tradingBot/dca/create, /api/v5/tradingBot/dca/amend-order-algo, /api/v5/tradingBot/dca/orders/manual-buy, /api/v5/tradingBot/dca/settings/reinvestment, /api/v5/tradingBot/dca/settings/take-profit, /api/v5/tradingBot/dca/margin/add, /api/v5/tradingBot/dca/margin/reduce], class: trade, effect: increases, value: none, attributes: strategy, params: +dca}
  - {methods: [POST], paths: [/api/v5/tradingBot/recurring/order-algo, /api/v5/tradingBot/recurring/amend-order-algo, /api/v5/tradingBot/recurring/add-investment, /api/v5/tradingBot/recurring/amend-price-range, /api/v5/tradingBot/recurring/amend-recurring-amount, /api/v5/tradingBot/recurring/amend-recurring-time, /api/v5/tradingBot/recurring/restart], class: trade, effect: increases, value: none, attributes: recurring, params: +recurring}
  - {methods: [POST], paths: [/api/v5/tradingBot/signal/create-signal, /api/v5/tradingBot/signal/order-algo, /api/v5/tradingBot/signal/amendTPSL, /api/v5/tradingBot/signal/set-instruments, /api/v5/tradingBot/signal/margin-balance], class: trade, effect: increases, value: none, attributes: signal, params: +signal}
  - {methods: [POST], paths: [/api/v5/tradingBot/signal/sub-order], class: trade, effect: increases, value: none, attributes: sub_order, params: algoId instId side ordType sz px reduceOnly}
  - {methods: [POST], paths: [/api/v5/rfq/maker-instrument-settings], class: trade, effect: setting, scope: account, params: "[maker]"}
  - {methods: [POST], paths: [/api/v5/rfq/create-quote], class: trade, effect: increases, value: none, attributes: "legs[block]", params: "rfqId clQuoteId tag anonymous quoteSide expiresIn legs[quote_leg]"}
  - {methods: [POST], paths: [/api/v5/rfq/execute-quote], class: trade, effect: increases, value: none, attributes: "legs[block]", params: "rfqId quoteId legs[leg]"}
  - {methods: [POST], paths: [/api/v5/rfq/create-rfq], class: trade, effect: increases, value: none, attributes: "legs[block]", params: "counterparties[] anonymous clRfqId tag allowPartialExecution legs[leg]"}
  - {methods: [POST], paths: [/api/v5/trade/cancel-algos, /api/v5/trade/cancel-advance-algos], class: cancel, scope: strategy, attributes: "[cancel_algo]"}
  - {methods: [POST], paths: [/api/v5/trade/cancel-batch-orders], class: cancel, attributes: "[cancel]"}
  - {methods: [POST], paths: [/api/v5/trade/cancel-order], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/api/v5/trade/cancel-all-after], class: cancel, sets_timer: true}
  - {methods: [POST], paths: [/api/v5/tradingBot/grid/cancel-close-order], class: cancel, scope: strategy, attributes: futures_stop}
  - {methods: [POST], paths: [/api/v5/tradingBot/signal/cancel-sub-order], class: cancel, scope: strategy, attributes: cancel_algo}
  - {methods: [POST], paths: [/api/v5/trade/mass-cancel, /api/v5/rfq/cancel-*, /api/v5/sprd/cancel-*, /api/v5/sprd/mass-cancel, /api/v5/asset/cancel-withdrawal, /api/v5/fiat/cancel-withdrawal], class: cancel}
  - {methods: [POST], paths: [/api/v5/asset/withdrawal], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/api/v5/asset/withdrawal-lightning], class: withdraw, attributes: amount, params: ccy invoice memo}
  - {methods: [POST], paths: [/api/v5/fiat/create-withdrawal], class: withdraw, attributes: amount, params: paymentAcctId ccy amt paymentMethod clientId}
  - {methods: [POST], paths: [/api/v5/asset/transfer, /api/v5/asset/subaccount/transfer], class: transfer, attributes: transfer, params: ccy amt from to subAcct fromSubAccount toSubAccount type loanTrans omitPosRisk clientId}
  - {methods: [POST], paths: [/api/v5/account/borrow-repay, /api/v5/account/spot-manual-borrow-repay], class: transfer, attributes: loan, params: ccy amt side ordId}
  - {methods: [POST], paths: [/api/v5/finance/savings/purchase-redempt], class: transfer, attributes: amount, params: ccy amt side rate}
  - {methods: [POST], paths: [/api/v5/finance/savings/set-lending-rate], class: transfer, attributes: symbol, params: ccy rate}
  - {methods: [POST], paths: [/api/v5/finance/staking-defi/purchase, /api/v5/finance/staking-defi/redeem, /api/v5/finance/staking-defi/cancel, /api/v5/finance/staking-defi/eth/*, /api/v5/finance/staking-defi/sol/*], class: transfer, params: "productId investData[part] term tag ordId protocolType allowEarlyRedeem amt"}
  # The parameters of these two endpoints were not verified, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/api/v5/finance/flexible-loan/borrow, /api/v5/finance/flexible-loan/repay], class: transfer, attributes: term_loan, params: ""}
  - {methods: [POST], paths: [/api/v5/finance/okusd/subscribe, /api/v5/finance/okusd/redeem], class: transfer, params: amt clOrdId redeemType}
  # Moves positions between the master account and its sub-accounts.
  - {methods: [POST], paths: [/api/v5/account/move-positions], class: transfer, params: "fromAcct toAcct clientId legs[moved]"}
  - {methods: [POST], paths: [/api/v5/account/demo-adjust-balance], class: transfer, params: "type adjustments[part]"} # play money for tests
  - {methods: [POST], paths: [/api/v5/asset/broker/nd/subaccount-deposit-address, /api/v5/asset/broker/nd/modify-subaccount-deposit-address], class: transfer, attributes: symbol, params: subAcct ccy chain addrType addr to}
  - {methods: [POST], paths: [/api/v5/finance/flexible-loan/adjust-collateral], class: transfer, params: type collateralCcy collateralAmt}
  - {methods: [POST], paths: [/api/v5/account/quick-margin-borrow-repay], class: transfer, attributes: loan, params: instId ccy side amt}
  - {methods: [POST], paths: [/api/v5/account/fixed-loan/borrowing-order, /api/v5/account/fixed-loan/amend-borrowing-order, /api/v5/account/fixed-loan/manual-reborrow, /api/v5/account/fixed-loan/repay-borrowing-order], class: transfer, attributes: term_loan, params: ccy amt maxRate term reborrow reborrowRate renewMaxRate ordId}
  - {methods: [POST], paths: [/api/v5/tradingBot/grid/withdraw-income], class: transfer, params: algoId}
  - {methods: [GET, POST], paths: [/api/v5/broker/nd/rebate-per-orders, /api/v5/broker/fd/rebate-per-orders, /api/v5/broker/dma/trades], class: read}
  - {methods: [GET, POST], paths: [/api/v5/broker/nd/subaccount/apikey, /api/v5/broker/dma/subaccount/apikey], class: keymgmt}
  - {methods: [POST], paths: [/api/v5/broker/nd/*, /api/v5/broker/nd/subaccount/*, /api/v5/account/subaccount/set-loan-allocation], class: keymgmt}
  - {methods: [GET, POST], paths: [/api/v5/users/subaccount/**], class: keymgmt}
  - {methods: [POST], paths: [/api/v5/asset/convert/estimate-quote, /api/v5/fiat/buy-sell/quote, /api/v5/finance/sfp/dcd/quote, /api/v5/finance/sfp/dcd/redeem-quote], class: read}
  # These calculate something or prepare an archive.
  - {methods: [POST], paths: [/api/v5/trade/order-precheck, /api/v5/trade/fills-archive, /api/v5/account/bills-history-archive, /api/v5/asset/monthly-statement, /api/v5/account/position-builder, /api/v5/account/position-builder-graph, /api/v5/account/simulated_margin, /api/v5/finance/flexible-loan/max-loan, /api/v5/tradingBot/grid/min-investment, /api/v5/tradingBot/grid/compute-margin-balance], class: read}
  # In these requests, ccy is a list of currencies and not a symbol.
  - {methods: [GET], paths: [/api/v5/account/balance, /api/v5/asset/balances], class: read}
  - {methods: [GET], paths: [/api/v5/skill/categories, /api/v5/skill/search], class: read} # for OKX's MCP server
  - {methods: [GET], paths: [/api/v5/account/**, /api/v5/trade/**, /api/v5/rfq/**, /api/v5/asset/**, /api/v5/finance/**, /api/v5/sprd/**, /api/v5/fiat/**, /api/v5/tradingBot/**, /api/v5/copytrading/**, /api/v5/affiliate/**, /api/v5/support/**, /api/v5/broker/**, /api/v5/users/entrust-subaccount-list, /api/v5/users/glp/**, /api/v5/users/partner/if-rebate], class: read, attributes: symbol}
environments:
  - {name: production, hosts: &global [www.okx.com, openapi.okx.com, aws.okx.com]}
  - {name: demo, hosts: *global, headers: &demo {x-simulated-trading: "1"}}
  - &eea {name: eea, hosts: [eea.okx.com, my.okx.com], replace: {www.okx.com: eea.okx.com}, without_paths: &no_bots [/api/v5/tradingBot/**]}
  - {<<: *eea, name: eea-demo, headers: *demo}
  - &us {name: us, hosts: [us.okx.com, app.okx.com], replace: {www.okx.com: us.okx.com}, without_paths: *no_bots}
  - {<<: *us, name: us-demo, headers: *demo}
  - {name: turkey, hosts: [tr.okx.com], replace: {www.okx.com: tr.okx.com}, without_paths: *no_bots}
account:
  empty: "[]"
  interval: 8s # a reading asks seven times for algo orders, which allow 20 requests in 2 seconds
  lag: 2m
  selectors: instId ordId clOrdId algoId algoClOrdId state after before begin end limit
  ok: is('/code', '0')
  # 51054, 51149 and 51412 are timeouts. The other codes from 50000 on that are left out are failures of the exchange.
  # 60011 to 60014 come over WebSockets: no login, an illegal request, invalid arguments, and too many requests.
  rejected: >-
    all(not(is('/code', '51054', '51149', '51412')), not(is('/data/0/sCode', '51054', '51149', '51412')),
    single(if(is('/code', '1'), field('/data/0/sCode'), field('/code')),
    '^(500(0[026-9]|1[0-24-9]|2[0-57-9]|3[0-8]|4[01]|5[12]|6[0-2]|71)|501[0-9]{2}|51[0-9]{3}|540[0-9]{2}|6001[1-4])$'))
  timers: # okx.com/docs-v5, "Cancel All After"
    - name: orders
      markets: [spot, margin, swap, futures]
      shortest: 10s
      longest: 120s
      arm: {method: POST, url: "https://www.okx.com/api/v5/trade/cancel-all-after", body: '{"timeOut":"{timeout_s}"}'}
  key_rejected: is('/code', '50101', '50105', '50110', '50111', '50113', '50119')
  key:
    request: &config {url: "https://www.okx.com/api/v5/account/config", rows: /data, empty: never}
    may_withdraw: contains('/perm', 'withdraw')
    permissions: list('/perm')
    addresses: list('/ip')
    account_id: field('/uid')
  obstacles:
    - request: *config
      cases:
        - {if: "all(contains('/perm', 'read_only'), not(contains('/perm', 'trade')))", because: 'the key may not trade; give it the right "Trade"'}
        - kinds: [futures]
          if: is('/acctLv', '1')
          because: the account is in spot mode; choose futures mode or multi-currency margin
        - kinds: [futures]
          if: all(is('/acctLv', '4'), is('/posMode', 'net_mode'))
          because: with portfolio margin, reduceOnly does not apply, so Warder recognizes no exits; choose futures mode or multi-currency margin
        - kinds: [margin]
          if: is('/acctLv', '1', '3', '4')
          because: Warder recognizes exits from margin positions only in futures mode; choose that mode
  # reduceOnly applies only in futures mode (acctLv 2) and multi-currency margin mode (3). Only the first has cross margin positions.
  modes:
    - {request: *config, mode: "if(is('/posMode', 'long_short_mode'), 'long-short', if(all(is('/posMode', 'net_mode'), is('/acctLv', '2', '3')), 'net', ''))"}
    - {request: *config, mode: "lookup(field('/acctLv'), '', '2', 'single-currency', '3', 'multi-currency', '4', 'multi-currency')"}
    # An account borrows for a spot sale with enableSpotBorrow in spot mode, and with autoLoan in the modes with multi-currency margin.
    - {request: *config, mode: "if(all(is('/autoLoan', 'false'), is('/enableSpotBorrow', 'false')), 'no-loans', '')"}
  quotas:
    - {for: /account/config, limit: 5, window: 2s, per_path: true}
    - {for: [/account/balance, /account/positions, /account/bills], limit: 10, window: 2s, per_path: true}
    - {for: [/market/tickers, /orders-algo-pending, /tradingBot/], limit: 20, window: 2s, per_path: true}
    - {for: /trade/orders-pending, limit: 60, window: 2s, per_path: true}
  test_orders:
    - markets: [spot]
      in_mode: multi-currency
      <<: &test_order
        method: POST
        url: https://www.okx.com/api/v5/trade/order
        cancel: {method: POST, url: "https://www.okx.com/api/v5/trade/cancel-order", body: '{"instId":"{symbol}","ordId":"{id}"}'}
      body: &cross_test '{"instId":"{symbol}","tdMode":"cross","side":"buy","ordType":"post_only","sz":"{qty}","px":"{price}","clOrdId":"{client_id}"}'
    - {markets: [spot], <<: *test_order, body: '{"instId":"{symbol}","tdMode":"cash","side":"buy","ordType":"post_only","sz":"{qty}","px":"{price}","clOrdId":"{client_id}"}'}
    - markets: [swap]
      in_mode: long-short
      <<: *test_order
      body: '{"instId":"{symbol}","tdMode":"cross","side":"buy","posSide":"long","ordType":"post_only","sz":"{qty}","px":"{price}","clOrdId":"{client_id}"}'
    - {markets: [swap], <<: *test_order, body: *cross_test}
  closing:
    orders:
      - markets: [spot] # these accounts refuse tdMode=cash
        in_mode: multi-currency
        <<: &place {method: POST, url: "https://www.okx.com/api/v5/trade/order"}
        body: '{"instId":"{symbol}","tdMode":"cross","side":"sell","ordType":"market","sz":"{qty}","tgtCcy":"base_ccy","clOrdId":"{client_id}"}'
      - {markets: [spot], <<: *place, body: '{"instId":"{symbol}","tdMode":"cash","side":"sell","ordType":"market","sz":"{qty}","tgtCcy":"base_ccy","clOrdId":"{client_id}"}'}
      - markets: [spot]
        in_mode: multi-currency
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"cross","side":"sell","ordType":"ioc","sz":"{qty}","px":"{price}","clOrdId":"{client_id}"}'
      - markets: [spot]
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"cash","side":"sell","ordType":"ioc","sz":"{qty}","px":"{price}","clOrdId":"{client_id}"}'
      - markets: [swap, futures]
        if: is('/posSide', 'long', 'short')
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"{field:/mgnMode}","side":"{side}","posSide":"{field:/posSide}","ordType":"market","sz":"{qty}"}'
      - markets: [swap, futures]
        in_mode: net
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"{field:/mgnMode}","side":"{side}","ordType":"market","sz":"{qty}","reduceOnly":true}'
      # Portfolio margin ignores reduceOnly.
      - {markets: [swap, futures], method: POST, url: "https://www.okx.com/api/v5/trade/close-position", body: '{"instId":"{symbol}","mgnMode":"{field:/mgnMode}"}'}
      # The same as immediate limit orders, for a market that refuses market orders.
      - markets: [swap, futures]
        if: is('/posSide', 'long', 'short')
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"{field:/mgnMode}","side":"{side}","posSide":"{field:/posSide}","ordType":"ioc","px":"{price}","sz":"{qty}"}'
      - markets: [swap, futures]
        in_mode: net
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"{field:/mgnMode}","side":"{side}","ordType":"ioc","px":"{price}","sz":"{qty}","reduceOnly":true}'
    stops:
      - markets: [spot]
        if: is('/ordType', 'oco')
        <<: &place_algo {method: POST, url: "https://www.okx.com/api/v5/trade/order-algo"}
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"oco","sz":"{qty}","algoClOrdId":"{client_id}",
          "slTriggerPx":"{field:/slTriggerPx}","slOrdPx":"{field:/slOrdPx}","tpTriggerPx":"{field:/tpTriggerPx}","tpOrdPx":"{field:/tpOrdPx}"}
      - markets: [spot]
        if: all(is('/ordType', 'conditional'), on('/slTriggerPx'))
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"conditional","sz":"{qty}","algoClOrdId":"{client_id}",
          "slTriggerPx":"{field:/slTriggerPx}","slOrdPx":"{field:/slOrdPx}"}
      - markets: [spot]
        if: is('/ordType', 'conditional')
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"conditional","sz":"{qty}","algoClOrdId":"{client_id}",
          "tpTriggerPx":"{field:/tpTriggerPx}","tpOrdPx":"{field:/tpOrdPx}"}
      - markets: [spot]
        if: is('/ordType', 'trigger')
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"trigger","sz":"{qty}","algoClOrdId":"{client_id}",
          "triggerPx":"{trigger}","orderPx":"{field:/ordPx}"}
      - markets: [spot]
        if: all(on('/callbackRatio'), on('/activePx'), not(on('/moveTriggerPx')))
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"move_order_stop","sz":"{qty}","algoClOrdId":"{client_id}",
          "callbackRatio":"{field:/callbackRatio}","activePx":"{field:/activePx}"}
      - markets: [spot]
        if: all(on('/callbackSpread'), on('/activePx'), not(on('/moveTriggerPx')))
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"move_order_stop","sz":"{qty}","algoClOrdId":"{client_id}",
          "callbackSpread":"{field:/callbackSpread}","activePx":"{field:/activePx}"}
      - markets: [spot]
        if: on('/callbackRatio')
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"move_order_stop","sz":"{qty}","algoClOrdId":"{client_id}",
          "callbackRatio":"{field:/callbackRatio}"}
      - markets: [spot]
        if: on('/callbackSpread')
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"move_order_stop","sz":"{qty}","algoClOrdId":"{client_id}",
          "callbackSpread":"{field:/callbackSpread}"}
      - markets: [spot]
        list: orders
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"sell","ordType":"limit","sz":"{qty}","px":"{price}","clOrdId":"{client_id}"}'
      - markets: [swap, futures]
        list: orders
        if: is('/posSide', 'long', 'short')
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"{side}","ordType":"limit","sz":"{qty}","px":"{price}","posSide":"{field:/posSide}"}'
      - markets: [swap, futures]
        list: orders
        <<: *place
        body: '{"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"{side}","ordType":"limit","sz":"{qty}","px":"{price}","reduceOnly":true}'
    futures_stops:
      - markets: [swap, futures]
        if: all(is('/posSide', 'net'), is('/ordType', 'conditional'), on('/slTriggerPx'))
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"{side}","ordType":"conditional","sz":"{qty}","reduceOnly":true,
          "slTriggerPx":"{field:/slTriggerPx}","slOrdPx":"{field:/slOrdPx}"}
      - markets: [swap, futures]
        if: all(is('/posSide', 'net'), is('/ordType', 'trigger'))
        <<: *place_algo
        body: >-
          {"instId":"{symbol}","tdMode":"{field:/tdMode}","side":"{side}","ordType":"trigger","sz":"{qty}","reduceOnly":true,
          "triggerPx":"{trigger}","orderPx":"{field:/ordPx}"}
    lots:
      - markets: [spot]
        request: {url: "https://www.okx.com/api/v5/public/instruments?instType=SPOT&instId={symbol}", rows: /data}
        status: lookup(field('/state'), 'halted', '', '', 'live', '', 'post_only', 'post_only')
        # On spot, maxMktSz counts USDT. It and maxMktAmt both apply, so the smaller one counts.
        max_value: if(contains('/quoteCcy', 'USD'), neg(max(neg(field('/maxMktSz')), neg(field('/maxMktAmt')))), '')
        max_limit_value: if(contains('/quoteCcy', 'USD'), field('/maxLmtAmt'), '')
        <<: &lots
          also: [{url: "https://www.okx.com/api/v5/public/price-limit?instId={symbol}", rows: /data}]
          skip: not(eq(field('/instId'), symbol))
          band: {price: "'1'", highest_buy: "field('/buyLmt')", lowest_sell: "field('/sellLmt')"}
          max_limit_qty: field('/maxLmtSz')
          step: field('/lotSz')
          min_qty: field('/minSz')
          tick: field('/tickSz')
      - &swap_lots
        <<: *lots
        markets: [swap]
        request: {url: "https://www.okx.com/api/v5/public/instruments?instType=SWAP&instId={symbol}", rows: /data}
        status: if(is('/state', 'suspend', 'preopen', 'rebase'), 'halted', if(is('/state', 'post_only'), 'post_only', ''))
        max_qty: field('/maxMktSz')
      - {<<: *swap_lots, markets: [futures], request: {url: "https://www.okx.com/api/v5/public/instruments?instType=FUTURES&instId={symbol}", rows: /data}}
  orders:
    - name: orders
      market: spot
      open: &pending {url: "https://www.okx.com/api/v5/trade/orders-pending?instType=SPOT", rows: /data, limit: 100, next_page: {cursor: "last('/ordId')", param: after}}
      order: &listed
        id: field('/ordId')
        client_id: field('/clOrdId')
        symbol: field('/instId')
        side: field('/side')
        qty: if(all(is('/ordType', 'market'), is('/tgtCcy', 'quote_ccy')), '', field('/sz'))
        quote_qty: if(all(is('/ordType', 'market'), is('/tgtCcy', 'quote_ccy')), field('/sz'), '')
        price: if(is('/ordType', 'market'), '', field('/px'))
        reduce_only: &closes >-
          all(is('/instType', 'SWAP', 'FUTURES'),
          any(is('/reduceOnly', 'true'), on('/closeFraction'), all(is('/side', 'sell'), is('/posSide', 'long')), all(is('/side', 'buy'), is('/posSide', 'short'))))
        created: field('/cTime')
        ended: is('/state', 'filled', 'canceled', 'mmp_canceled')
        derived: is('/source', '6', '7', '13', '25', '34') # the kinds of stop orders and strategies
        filled: field('/accFillSz')
        cost: if(is('/instType', 'SWAP', 'FUTURES'), '', times(number('/accFillSz'), number('/avgPx'))) # contracts have sizes
        fee: if(eq(field('/feeCcy'), opt(part(field('/instId'), '-', '0'))), neg(number('/fee')), '0') # a paid fee is negative
        quote_fee: if(eq(field('/feeCcy'), opt(part(field('/instId'), '-', '0'))), '0', neg(number('/fee')))
      cancel: &cancel {method: POST, url: "https://www.okx.com/api/v5/trade/cancel-batch-orders", body: "[{orders}]", order: '{"instId":"{symbol}","ordId":"{id}"}', batch: 20}
      lookup: # it finds the orders of all markets
        url: "https://www.okx.com/api/v5/trade/order?instId={symbol}&ordId={id}"
        rows: /data
        not_found: &unknown_order is('/code', '51603')
        order:
          market: &listed_market lookup(field('/instType'), '', 'SPOT', 'spot', 'MARGIN', 'margin', 'SWAP', 'swap', 'FUTURES', 'futures')
          skip: not(empty(opt(part(field('/instId'), '-', '3')))) # options
      recent: {<<: *pending, url: "https://www.okx.com/api/v5/trade/orders-history?instType=SPOT&instId={symbol}&begin={since_ms}"}
      history: &history
        <<: *pending
        url: "https://www.okx.com/api/v5/trade/orders-history?instType=SPOT&begin={since_ms}"
        order: {forced: "is('/category', 'adl', 'full_liquidation', 'partial_liquidation', 'delivery')"}
    - name: orders
      market: margin
      open: {<<: *pending, url: "https://www.okx.com/api/v5/trade/orders-pending?instType=MARGIN"}
      history: {<<: *history, url: "https://www.okx.com/api/v5/trade/orders-history?instType=MARGIN&begin={since_ms}"}
      order: *listed
      cancel: *cancel
    - name: orders
      market: swap
      open: {<<: *pending, url: "https://www.okx.com/api/v5/trade/orders-pending?instType=SWAP"}
      history: {<<: *history, url: "https://www.okx.com/api/v5/trade/orders-history?instType=SWAP&begin={since_ms}"}
      order: *listed
      cancel: *cancel
    - name: orders
      market: futures
      open: {<<: *pending, url: "https://www.okx.com/api/v5/trade/orders-pending?instType=FUTURES"}
      history: {<<: *history, url: "https://www.okx.com/api/v5/trade/orders-history?instType=FUTURES&begin={since_ms}"}
      order: *listed
      cancel: *cancel
    - name: options
      not_counted: options and event contracts
      open: {<<: *pending, url: "https://www.okx.com/api/v5/trade/orders-pending"}
      order: {id: field('/ordId'), symbol: field('/instId'), kind: "'options'", skip: "empty(opt(part(field('/instId'), '-', '3')))"}
      cancel: *cancel
    # Of a stop-loss and a take-profit, the one with the higher trigger describes the order.
    - &stops
      name: stops
      read_first: true
      open: &algos {url: "https://www.okx.com/api/v5/trade/orders-algo-pending?ordType=conditional,oco", rows: /data, limit: 100, next_page: {cursor: "last('/algoId')", param: after}}
      order: &stop
        id: field('/algoId')
        client_id: field('/algoClOrdId')
        symbol: field('/instId')
        market: *listed_market
        side: field('/side')
        qty: if(all(is('/tgtCcy', 'quote_ccy'), is('/side', 'buy'), any(is('/slOrdPx', '-1'), is('/tpOrdPx', '-1'), is('/ordPx', '-1'))), '', field('/sz'))
        quote_qty: if(all(is('/tgtCcy', 'quote_ccy'), is('/side', 'buy'), any(is('/slOrdPx', '-1'), is('/tpOrdPx', '-1'), is('/ordPx', '-1'))), field('/sz'), '')
        price: max(if(positive(field('/slOrdPx')), field('/slOrdPx'), ''), if(positive(field('/tpOrdPx')), field('/tpOrdPx'), ''), if(positive(field('/ordPx')), field('/ordPx'), ''))
        at_market: any(is('/slOrdPx', '-1'), is('/tpOrdPx', '-1'), is('/ordPx', '-1'), is('/ordType', 'move_order_stop'))
        trigger: max(field('/slTriggerPx'), field('/tpTriggerPx'), field('/triggerPx'))
        reduce_only: *closes
        created: field('/cTime')
        # An order that has fired names the order that it has placed.
        ended: any(is('/state', 'canceled', 'order_failed'), all(is('/state', 'effective'), not(empty(field('/ordIdList/0', '/ordId')))))
        filled: "'0'"
        successor: if(is('/state', 'effective'), field('/ordIdList/0', '/ordId'), '')
        successor_list: "'orders'"
      cancel: &cancel_algos {method: POST, url: "https://www.okx.com/api/v5/trade/cancel-algos", body: "[{orders}]", order: '{"instId":"{symbol}","algoId":"{id}"}', batch: 10}
      lookup: {url: "https://www.okx.com/api/v5/trade/order-algo?algoId={id}", rows: /data, not_found: *unknown_order}
      recent: {<<: *algos, url: "https://www.okx.com/api/v5/trade/orders-algo-history?ordType=conditional,oco&state=effective&instId={symbol}"}
      cancelled_stop: if(all(eq(path, '/api/v5/trade/cancel-algos'), is('/data/0/sCode', '0')), field('/data/0/algoId'), '') # it fails after the stop has fired
      oco: {} # the pair has one ID, and names the order that it has placed
    - <<: *stops
      name: triggers
      open: {<<: *algos, url: "https://www.okx.com/api/v5/trade/orders-algo-pending?ordType=trigger"}
      recent: {<<: *algos, url: "https://www.okx.com/api/v5/trade/orders-algo-history?ordType=trigger&state=effective&instId={symbol}"}
    - <<: *stops
      name: trailing-stops
      open: {<<: *algos, url: "https://www.okx.com/api/v5/trade/orders-algo-pending?ordType=move_order_stop"}
      recent: {<<: *algos, url: "https://www.okx.com/api/v5/trade/orders-algo-history?ordType=move_order_stop&state=effective&instId={symbol}"}
    # The documents do not say how much of a strategy is done, so all of it counts.
    - &sliced
      name: twap
      read_first: true
      open: &strategies
        <<: *algos
        url: "https://www.okx.com/api/v5/trade/orders-algo-pending?ordType=twap"
        optional: true
        # The errors mean: not in this account mode, not in demo trading, no permission (two codes), and the site has no such type.
        no_access: any(is('/code', '51010', '50038', '50030', '50120'), all(is('/code', '51000'), contains('/msg', 'ordType')))
      order:
        id: field('/algoId')
        client_id: field('/algoClOrdId')
        symbol: field('/instId')
        market: *listed_market
        side: field('/side')
        qty: number('/sz')
        price: field('/pxLimit')
        reduce_only: *closes
      cancel: *cancel_algos
    - {<<: *sliced, name: chase, open: {<<: *strategies, url: "https://www.okx.com/api/v5/trade/orders-algo-pending?ordType=chase"}}
    - {<<: *sliced, name: iceberg, open: {<<: *strategies, url: "https://www.okx.com/api/v5/trade/orders-algo-pending?ordType=iceberg"}}
    - {<<: *sliced, name: iceberg, open: {<<: *strategies, url: "https://www.okx.com/api/v5/trade/orders-algo-pending?ordType=smart_iceberg"}}
    # With stopType 2, a strategy keeps its coins or its position.
    - &grid
      name: grid
      read_first: true
      market: spot
      open: {<<: *strategies, url: "https://www.okx.com/api/v5/tradingBot/grid/orders-algo-pending?algoOrdType=grid"}
      order: &invested
        id: field('/algoId')
        symbol: field('/instId')
        side: if(is('/algoOrdType', 'grid', 'spot_dca'), 'buy', lookup(field('/direction'), 'both', 'long', 'buy', 'short', 'sell'))
        quote_qty: times(number('/investment'), if(is('/algoOrdType', 'grid'), '1', number('/lever')))
        no_value: not(any(is('/algoOrdType', 'grid'), contains('/instId', '-USDT-', '-USDC-'))) # other contracts can have their margin in coins
        skip: any(is('/state', 'stopping'), all(is('/state', 'no_close_position'), is('/algoOrdType', 'grid', 'spot_dca')))
        stopped: is('/state', 'no_close_position') # the account's positions do not include those of strategies
      cancel:
        method: POST
        url: "https://www.okx.com/api/v5/tradingBot/grid/stop-order-algo"
        body: '[{"algoId":"{id}","instId":"{symbol}","algoOrdType":"{field:/algoOrdType}","stopType":"2"}]'
    - {<<: *grid, market: swap, open: {<<: *strategies, url: "https://www.okx.com/api/v5/tradingBot/grid/orders-algo-pending?algoOrdType=contract_grid"}}
    - &dca
      <<: *grid
      name: dca
      open: {<<: *strategies, url: "https://www.okx.com/api/v5/tradingBot/dca/ongoing-list?algoOrdType=spot_dca"}
      order: # the investment need not include the money for later orders
        <<: *invested
        quote_qty: >-
          times(max(number('/investmentAmt'), plus(number('/initOrdAmt'), times(number('/safetyOrdAmt'), number('/maxSafetyOrds')))),
          if(is('/algoOrdType', 'spot_dca'), '1', number('/lever')))
        no_value: not(eq(field('/investmentCcy'), opt(part(field('/instId'), '-', '1'))))
      cancel: {method: POST, url: "https://www.okx.com/api/v5/tradingBot/dca/stop", body: '{"algoId":"{id}","algoOrdType":"{field:/algoOrdType}","stopType":"2"}'}
    - {<<: *dca, market: swap, open: {<<: *strategies, url: "https://www.okx.com/api/v5/tradingBot/dca/ongoing-list?algoOrdType=contract_dca"}}
    - name: recurring # a plan has several coins and no end
      not_counted: recurring purchases
      market: spot
      open: {<<: *strategies, url: "https://www.okx.com/api/v5/tradingBot/recurring/orders-algo-pending"}
      order: {id: field('/algoId'), symbol: "cat(field('/recurringList/0/ccy'), '-', field('/investmentCcy'))", skip: "is('/state', 'stopping')"}
      cancel: {method: POST, url: "https://www.okx.com/api/v5/tradingBot/recurring/stop-order-algo", body: '[{"algoId":"{id}"}]'}
  not_covered: [signal bots, copy trading, spread orders, block trades]
  # In a multi-currency account, a margin order changes only the balances. So positions do not show all that margin orders hold.
  positions:
    - request: {url: "https://www.okx.com/api/v5/account/positions", rows: /data}
      position:
        skip: is('/instType', 'MARGIN', 'OPTION', 'EVENTS')
        market: if(is('/instType', 'SWAP'), 'swap', 'futures')
        symbol: field('/instId')
        side: lookup(field('/posSide'), '', 'long', 'buy', 'short', 'sell')
        qty: field('/pos')
      leverage: field('/lever')
      margin_mode: field('/mgnMode')
  balances:
    - {request: {url: "https://www.okx.com/api/v5/account/balance", rows: /data/0/details}, asset: "field('/ccy')", amount: "field('/cashBal')",
       available: "field('/availBal')"}
  equity:
    - markets: [margin, swap, futures]
      request: {url: "https://www.okx.com/api/v5/account/balance", rows: /data}
      value: field('/totalEq')
      coins: {rows: /details, asset: field('/ccy'), amount: field('/eq'), value: field('/eqUsd')}
      includes_spot: true
      flows: # bills of type 1 are transfers
        - request: {url: "https://www.okx.com/api/v5/account/bills?type=1&begin={since_ms}", rows: /data, limit: 100, next_page: {cursor: "last('/billId')", param: after}}
          asset: field('/ccy')
          amount: field('/balChg')
          id: field('/billId')
          booked: field('/ts')
  withdrawals: # before selects the newer entries; the errors mean: not in demo trading, no permission (two codes)
    - request: {url: "https://www.okx.com/api/v5/asset/withdrawal-history?before={since_ms}", rows: /data, limit: 100, no_access: "is('/code', '50038', '50030', '50120')"}
      id: field('/wdId')
      asset: field('/ccy')
      amount: neg(field('/amt'))
      time: field('/ts')
batches: # the code is 1 if all orders have failed, and 2 if some have
  - paths: [/api/v5/trade/batch-orders, /api/v5/trade/amend-batch-orders]
    <<: &order_errors
      errors: {/data: '{"clOrdId":"{param:clOrdId}","ordId":"{param:ordId}","reqId":"{param:reqId}","tag":"{param:tag}","sCode":"50027","sMsg":"{message}"}'}
      try_again: {"50027": "50011"}
      partly: {/code: ["0", "2"]}
      time_unit: us
    answer: '{"code":"1","msg":"All operations failed","data":[],"inTime":"{time}","outTime":"{time}"}'
refusals:
  - {when: rate-limit, status: 429, body: '{"code":"50011","data":[],"msg":"{message}"}'}
  - {when: clock, status: 401, body: '{"code":"50102","data":[],"msg":"{message}"}'}
  - {status: 200, body: '{"code":"50027","data":[],"msg":"{message}"}'}
redact: [secretKey, passphrase]
clients: {mcp_server: [npx, -y, "@okx_ai/okx-trade-mcp@1.2.9", --modules, all]} # without the flag, it has no tools for prices
test_fields: {okx: {api_key: apiKey, secret: secret, passphrase: password}, okxus: {api_key: apiKey, secret: secret, passphrase: password}, myokx: {api_key: apiKey, secret: secret, passphrase: password}}
sockets: # okx.com/docs-v5, "WebSocket" and "WS / Place order"
  - name: v5
    hosts:
      ws.okx.com: www.okx.com
      wsaws.okx.com: aws.okx.com
      wspap.okx.com: www.okx.com/demo
      wseea.okx.com: eea.okx.com
      wseeapap.okx.com: eea.okx.com/eea-demo
      wsus.okx.com: us.okx.com
      wsuspap.okx.com: us.okx.com/us-demo
    ports: ["8443"]
    paths: [/ws/v5/private, /ws/v5/business, /ws/v5/public] # some public order books need a login
    query: brokerId
    keep_alives: [ping]
    message_name: json('/op')
    id: /id
    clock: {unit: s, window: 30s}
    schemes:
      - name: login
        match: {rpc_methods: [login]}
        strip: ["json:/args/0/apiKey", "json:/args/0/passphrase", "json:/args/0/sign"]
        time: part(json('/args/0/timestamp'), '.', '0')
        sign: hmac('sha256', cred('secret'), cat(json('/args/0/timestamp'), 'GET/users/self/verify'))
        place:
          - {at: "json:/args/0/apiKey", value: cred('api_key')}
          - {at: "json:/args/0/passphrase", value: cred('passphrase')}
          - {at: "json:/args/0/sign", value: b64(signature)}
    messages:
      - {rpc_methods: [login], class: read, params: "id op args[login]"}
      - {rpc_methods: [subscribe, unsubscribe], class: read, params: "id op args[channel]"}
      - {rpc_methods: [order, batch-orders], class: trade, effect: increases, value: market, attributes: "args[order_message]", params: "+message args[order_message]"}
      - {rpc_methods: [amend-order, batch-amend-orders], class: trade, effect: increases, value: market, attributes: "args[amend_message]", params: "+message +ccxt_amend args[amend_message]"}
      - {rpc_methods: [cancel-order, batch-cancel-orders], class: cancel, attributes: "args[cancel_message]", params: "+message args[cancel_message]"}
      - {rpc_methods: [mass-cancel], class: cancel, params: "+message args[mass_cancel]"}
      - {rpc_methods: [sprd-order], class: trade, effect: increases, value: none, attributes: "args[spread]", params: "+message args[spread]"}
      - {rpc_methods: [sprd-amend-order], class: trade, effect: increases, value: none, attributes: "args[block]", params: "+message args[spread_amend]"}
      - {rpc_methods: [sprd-cancel-order, sprd-mass-cancel], class: cancel, params: "+message args[spread_cancel]"}
    batches:
      - <<: *order_errors
        rpc_methods: [batch-orders, batch-amend-orders]
        answer: '{"id":"{json:/id}","op":"{name}","code":"1","msg":"","data":[],"inTime":"{time}","outTime":"{time}"}'
    refusals:
      - {when: clock, body: '{"event":"error","code":"60006","msg":"{message}","connId":"0"}'}
      - {when: rate-limit, rpc_methods: [login, subscribe, unsubscribe], body: '{"id":"{json:/id}","event":"error","code":"60014","msg":"{message}","connId":"0"}'}
      - {rpc_methods: [login], body: '{"event":"error","code":"60009","msg":"{message}","connId":"0"}'}
      - {rpc_methods: [subscribe, unsubscribe], body: '{"id":"{json:/id}","event":"error","code":"60012","msg":"{message}","connId":"0"}'}
      - {when: rate-limit, time_unit: us, body: '{"id":"{json:/id}","op":"{json:/op}","code":"50011","msg":"{message}","data":[],"inTime":"{time}","outTime":"{time}"}'}
      - {has: ["json:/id"], time_unit: us, body: '{"id":"{json:/id}","op":"{json:/op}","code":"50027","msg":"{message}","data":[],"inTime":"{time}","outTime":"{time}"}'}
      - {body: '{"event":"error","code":"60012","msg":"{message}","connId":"0"}'}
    rate_limits:
      - {content: [none], per: address, limit: 3, window: 1s}
      - {classes: [trade], per: credential, limit: 1000, window: 2s}
    incoming:
      id: field('/id')
      status: if(any(is('/code', '50001', '50004', '50013', '50026'), is('/data/0/sCode', '50001', '50004', '50013', '50026', '51149')), '500', '200')
      fill: >-
        all(has('/data'), any(is('/arg/channel', 'fills', 'balance_and_position'), all(is('/arg/channel', 'orders'), not(is('/data/0/state', 'live')))))

notes:
  review_fills: spot, margin, swaps, futures
  review_outflows: withdrawals; transfers out of the trading account
  websocket_orders: spot, swaps, futures
  websockets: send options and algo orders over REST
  rate_limits: only for orders
