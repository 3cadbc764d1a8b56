# Gate API v4. www.gate.io/docs/developers/apiv4/#authentication
name: gate
title: Gate
order_id: [/id, /0/id]
hosts: [api.gateio.ws, fx-api.gateio.ws, api.gateeu.com, api-testnet.gateapi.io]
secret_fields: {api_key: utf8, secret: utf8}
controls: [markets, no-borrowing, max-leverage]
no_exits: [margin, options]
entry_forms:
  spot: an amendment that names its order by the text
  futures: an amendment that names its order by the text, or of a trailing order
rate_limits: # Gate API v4, "Frequency limit rule"
  - methods: [GET, DELETE]
    per: endpoint
    window: 10s
    response: &rate {remaining: X-Gate-Ratelimit-Requests-Remain, limit: X-Gate-Ratelimit-Limit, reset: X-Gate-Ratelimit-Reset-Timestamp}
  - {paths: [/api/v4/futures/**], per: endpoint, window: 10s, response: *rate}
  - {per: endpoint} # the headers of a spot order describe only its symbol
# The label means an internal error.
unknown_outcome: {status: 504, body: '{"label":"SERVER_ERROR","message":"{message}"}'}
spot_needs_coins: true
clock: {unit: s, window: 60s}
schemes:
  - name: v4
    signature_covers: [method, path, query, body]
    separates_body: true
    strip: ["header:KEY", "header:SIGN"]
    insert: [{at: "header:Timestamp", value: ts, if_absent: true}]
    time: header('Timestamp')
    sign: hmac('sha512', cred('secret'), join('\n', method, pctdec(path), query_decoded, hex(sha512(body)), header('Timestamp')))
    place:
      - {at: "header:KEY", value: cred('api_key')}
      - {at: "header:SIGN", value: hex(signature)}
markets:
  spot:
    kind: spot
    bounds_purchases: true
    symbol: "{base}_{quote}"
    ticker: {url: "https://{host}/api/v4/spot/tickers?currency_pair={symbol}", price: /*/last, spacing: 600ms}
  usdt:
    kind: futures
    symbol: "{base}_{quote}"
    ticker: {url: "https://{host}/api/v4/futures/usdt/tickers?contract={symbol}", price: /*/last, spacing: 600ms}
    contracts: {url: "https://{host}/api/v4/futures/usdt/contracts/{symbol}", size: /quanto_multiplier, type: /type, linear: [direct]}
attributes:
  # The amount of a spot market order is in quote currency when it buys, and in coins when it sells.
  spot: &spot
    symbol: param('currency_pair', 'market')
    side: param('side')
    qty: param('amount')
    qty_in_quote: all(is('type', 'market'), not(is('side', 'sell')))
    price: if(is('type', 'market'), '', param('price'))
    qty_in_coins: yes
    market: "'spot'"
    # A unified account borrows only with auto_borrow. Without account, an order uses the unified account if the user has one.
    kind: "if(all(is('account', '', 'spot', 'normal', 'unified'), not(on('auto_borrow'))), 'spot', 'margin')"
    borrows: on('auto_borrow')
    at_market: is('type', 'market')
    client_id: param('text')
    new_client_id: text="t-{client_id}"
    listed_in: "if(is('account', 'cross_margin'), '', 'spot')"
  spot_stop:
    <<: *spot
    trigger: param('trigger/price')
    trigger_when: "lookup(param('trigger/rule'), 'unknown', '>=', 'rises', '<=', 'falls')"
    client_id: "''" # text names the order's source here
    listed_in: "if(is('account', 'cross_margin'), '', 'spot-stops')"
  spot_amendment:
    <<: *spot
    amends: yes
    amended_id: if(eq(method, 'PATCH'), if(any(is('order_id', ''), eq(opt(param('order_id')), part(path, '/', '5'))), part(path, '/', '5'), ''), param('order_id'))
    listed_in: "''"
  spot_liquidation: {<<: *spot, kind: "'margin'", listed_in: "''"}
  # The sign of the size gives the side. An order that closes a position has the size 0. In price-triggered orders, amount is a size with decimals.
  futures: &futures
    symbol: param('contract', 'currency_pair')
    side: >-
      if(any(on('close'), on('is_close')), '',
        if(on('auto_size'), lookup(param('auto_size'), '', 'close_long', 'sell', 'close_short', 'buy'), side(param('amount', 'size'))))
    qty: if(on('is_close'), '', abs(param('amount', 'size')))
    price: param('price')
    market: &usdt "if(starts_with(upper(path), '/API/V4/FUTURES/USDT/'), 'usdt', '')"
    kind: "'futures'"
    at_market: not(positive(opt(param('price'))))
    no_value: on('order_value') # only responses have it, and its effect in a request is not documented
    reduce_only: any(eq(opt(param('reduce_only')), 'true'), eq(opt(param('close')), 'true'), single(opt(param('auto_size')), '^(close_long|close_short)$'))
    exit_flag: reduce_only=true
    margin_mode: param('pos_margin_mode')
    client_id: param('text')
    listed_in: *usdt
    refuse:
      - if: any(on('stopLoss/triggerPrice'), on('takeProfit/triggerPrice'))
        because: Gate ignores ccxt's stopLoss and takeProfit; place the stop as an order of its own, with stopLossPrice or takeProfitPrice
      - if: all(any(on('close'), on('auto_size')), any(positive(abs(opt(param('amount', 'size')))), on('order_value')))
        because: close and auto_size need the size 0
    parts: [{role: attached, attributes: take_profit}, {role: attached, attributes: stop_loss}]
  futures_message: {<<: *futures, market: &usdt_socket "lookup(path, '', '/v4/ws/usdt', 'usdt', '/v4/ws/futures/usdt', 'usdt')", listed_in: *usdt_socket}
  take_profit: {trigger: param('tpsl_tp_trigger_price'), trigger_when: "'unknown'", at_market: positive(param('tpsl_tp_trigger_price'))}
  stop_loss: {trigger: param('tpsl_sl_trigger_price'), trigger_when: "'unknown'", at_market: positive(param('tpsl_sl_trigger_price'))}
  futures_stop:
    <<: *futures
    trigger: param('trigger/price')
    # With another strategy_type, the trigger is a difference between prices.
    trigger_when: "if(on('trigger/strategy_type'), 'unknown', lookup(param('trigger/rule'), 'unknown', '1', 'rises', '2', 'falls'))"
    no_value: on('trigger/strategy_type')
    client_id: "''" # text names the order's source here
    listed_in: "if(starts_with(upper(path), '/API/V4/FUTURES/USDT/'), 'usdt-stops', '')"
  # The order can be one of another contract, so it has no market.
  futures_amendment: &futures_amendment
    symbol: param('contract', 'currency_pair')
    side: side(param('size'))
    qty: abs(param('size'))
    price: param('price')
    kind: "'futures'"
    amends: yes
    amended_id: >-
      if(all(is('text', ''), any(is('price', ''), positive(opt(param('price'))))),
      if(eq(method, 'PUT'), if(any(is('order_id', ''), eq(opt(param('order_id')), part(path, '/', '6'))), part(path, '/', '6'), ''), param('order_id')), '')
    restate: size="{signed_qty}" price="{price}"
    refuse:
      - if: any(on('stopLossPrice'), on('takeProfitPrice'))
        because: Gate ignores ccxt's stopLossPrice and takeProfitPrice in an amendment; place a new stop, and cancel the old one
  stop_amendment:
    <<: *futures_amendment
    restate: ""
    symbol: param('contract')
    at_market: is('price', '0')
    trigger: param('trigger_price')
    trigger_when: "'unknown'"
    amended_id: >-
      if(all(is('auto_size', ''), is('close', ''), any(is('trigger_price', ''), positive(opt(param('trigger_price')))),
      any(is('order_id', ''), eq(opt(param('order_id')), part(path, '/', '6')), eq(part(path, '/', '6'), 'amend'))),
      if(eq(part(path, '/', '6'), 'amend'), param('order_id'), part(path, '/', '6')), '')
  options: {<<: *futures, market: "''", kind: "'options'", reduce_only: not(yes), amends: "eq(method, 'PUT')", listed_in: "''"}
  # These orders follow the market's price.
  trailing: &trailing
    symbol: param('contract')
    side: side(param('amount'))
    qty: abs(param('amount'))
    market: *usdt
    kind: "'futures'"
    at_market: yes
    reduce_only: eq(opt(param('reduce_only')), 'true')
    exit_flag: reduce_only=true
    margin_mode: param('pos_margin_mode')
  chasing: {<<: *trailing, price: param('price_limit'), at_market: not(positive(opt(param('price_limit'))))}
  trailing_amendment: {symbol: param('contract'), side: side(param('amount')), qty: abs(param('amount')), kind: "'futures'", amends: yes}
  volume_share: {symbol: param('currency_pair'), side: param('side'), qty: param('amount'), kind: "'spot'"}
  # The leverage 0 selects cross margin. Its leverage is cross_leverage_limit, and the highest one without that.
  leverage: &leverage
    symbol: "part(path, '/', '6')"
    kind: "'futures'"
    leverage: if(positive(opt(param('leverage'))), param('leverage'), if(on('cross_leverage_limit'), param('cross_leverage_limit'), 'unlimited'))
    margin_mode: if(positive(opt(param('leverage'))), 'isolated', 'cross')
  dual_leverage: {<<: *leverage, symbol: "part(path, '/', '7')"}
  leverage_and_mode: {<<: *leverage, leverage: "if(on('leverage'), param('leverage'), 'unlimited')", margin_mode: "if(is('margin_mode', 'isolated'), 'isolated', 'cross')"}
  margin_mode: {symbol: param('contract'), kind: "'futures'", margin_mode: "if(is('mode', 'ISOLATED'), 'isolated', 'cross')"}
  options_setting: {kind: "'options'"}
  position_mode: {kind: "'futures'"} # applies to all contracts
  position: {symbol: "part(path, '/', '6')", kind: "'futures'"}
  position_margin: &position_margin {symbol: "part(path, '/', '6')", kind: "'futures'", removes_margin: "not(single(opt(param('change')), '^[0-9.]*$'))"}
  dual_position_margin: {<<: *position_margin, symbol: "part(path, '/', '7')"}
  spot_margin: {symbol: "param('currency_pair', 'currency')", kind: "'margin'", leverage: param('leverage')}
  # The unified modes lend money when futures lose more than the account has. Portfolio margin has no leverage for each position.
  account_mode: {changes_account_mode: yes, borrows: "not(is('mode', 'classic'))", leverage: "if(is('mode', 'classic', 'single_currency', 'multi_currency'), '', 'unlimited')"}
  # Each endpoint has one parameter that limits a cancellation to a symbol, and ignores others.
  cancel_spot: {kind: "'spot'", symbol: param('currency_pair'), cancelled: {row_id: &cancelled "if(is('/succeeded', 'false'), '', field('/id'))"}}
  cancel_all_spot: {kind: "'spot'", symbol: param('currency_pair'), cancelled: {rows: "", row_id: *cancelled, only: plain}}
  cancel_trigger: {kind: "'spot'", symbol: param('market'), cancelled: {rows: "", row_id: "if(is('/status', 'cancelled', 'canceled'), field('/id'), '')", only: stops}}
  cancel_futures: {symbol: param('contract'), kind: "if(single(path, '[/]options[/]'), '', 'futures')"}
  symbol: &symbol {symbol: "param('currency_pair', 'contract', 'market', 'currency')"}
  cancel_batch: {<<: *symbol, kind: "'spot'", cancelled: {rows: "", row_id: "if(is('/succeeded', 'true'), field('/id'), '')", only: plain}}
  amount: {symbol: param('currency'), qty: param('amount')}
  loan: {symbol: param('currency'), qty: param('amount'), borrows: "if(ends_with(path, '/cross/loans'), yes, all(ends_with(path, '/loans'), not(is('type', 'repay'))))"}
  old_loan: {symbol: param('currency'), qty: param('amount'), borrows: "all(ends_with(path, '/loans'), not(is('side', 'lend')))"}
  collateral_loan: {borrows: "ends_with(path, '/orders')"}
params:
  spot: >-
    text currency_pair type account side amount price time_in_force iceberg auto_borrow auto_repay stp_act action_mode slippage textIsRequired
  spot_edit: order_id currency_pair account amount price amend_text action_mode
  spot_put: type side price amount account time_in_force auto_borrow auto_repay text
  spot_trigger: price rule expiration text
  # Some clients also send type and textIsRequired, which the broker does not know and ignores.
  futures: >-
    contract settle size iceberg price close reduce_only tif text auto_size stp_act pid order_value market_order_slip_ratio pos_margin_mode
    action_mode tpsl_tp_trigger_price tpsl_sl_trigger_price textIsRequired type stopLoss{ccxt_stop} takeProfit{ccxt_stop}
  ccxt_stop: triggerPrice # listed only so that the refusal can name another way, like stopLossPrice and takeProfitPrice below
  futures_edit: order_id contract currency_pair account size price amend_text text reduceOnly stopLossPrice takeProfitPrice
  futures_initial: contract size|amount price close is_close tif text reduce_only is_reduce_only auto_size
  futures_trigger: strategy_type price_type price rule expiration
  following: >-
    id contract settle amount activation_price is_gte price_type price_offset reduce_only position_related text is_dual_mode pos_margin_mode
    position_mode price_limit|offset_limit price_gap_type price_gap_value
  fiat: >-
    type side crypto_currency fiat_currency crypto_amount fiat_amount promotion_code quote_token bank_id pay_coin get_coin pay_amount get_amount
    order_id
  position: leverage cross_leverage_limit pid change risk_limit dual_mode mode contract dual_side position_mode margin_mode
  leverage: +position marginMode # ccxt passes marginMode on; the broker does not know it and ignores it
  options: contract size iceberg price close reduce_only tif text mmp
  mmp: underlying window qty_limit delta_limit frozen_period
  setting: currency_pair currency leverage status mode enabled collateral_type enable_list[] disable_list[]
  loan: currency currency_pair amount type repaid_all text
  old_loan: side currency rate amount days auto_renew currency_pair fee_rate orig_id text mode ids loan_id
  collateral: >-
    order_id collateral_amount collateral_currency borrow_amount borrow_currency repay_amount repaid_all type order_type fixed_type fixed_rate
    auto_renew auto_repay collateral_currencies[part] repay_items[part] collaterals[part]
  part: currency amount repaid_all
  unified: usdt_futures spot_hedge use_funding options
  # WebSocket messages
  message: id time channel event
  subscription: +message payload[] auth{auth}
  auth: method
  payload: req_id timestamp req_header{req_header}
  req_header: X-Gate-Channel-Id x-gate-channel-id x-gate-exptime
  read_payload: +payload req_param{*} headers{*}
  spot_payload: +payload req_param{spot}
  spot_edit_payload: +payload req_param{spot_edit}
  futures_payload: +payload req_param{futures}
  futures_batch_payload: +payload req_param[futures]
  futures_edit_payload: +payload req_param{futures_edit_message}
  futures_edit_message: +futures_edit settle
  cancel_payload: +payload req_param{cancel}
  cancel_list_payload: +payload req_param[cancel]
  cancel_ids_payload: +payload req_param[]
  cancel: order_id id currency_pair contract settle account side action_mode exclude_reduce_only text
endpoints:
  - {methods: [POST], paths: [/api/v4/spot/orders], class: trade, effect: increases, value: market, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/api/v4/spot/batch_orders], class: trade, effect: increases, value: market, attributes: "[spot]", params: "[spot]"}
  # Some clients send the parameters of the body in the query too.
  - {methods: [PATCH], paths: [/api/v4/spot/orders/*], class: trade, effect: increases, value: market, attributes: spot_amendment, params: +spot_edit, query_repeats_body: true}
  - {methods: [POST], paths: [/api/v4/spot/amend_batch_orders], class: trade, effect: increases, value: market, attributes: "[spot_amendment]", params: "[spot_edit]"}
  - {methods: [POST], paths: [/api/v4/spot/price_orders], class: trade, effect: increases, value: market, attributes: "put{spot_stop}", params: "market put{spot_put} trigger{spot_trigger}"}
  - {methods: [POST], paths: [/api/v4/futures/*/orders, /api/v4/delivery/*/orders], class: trade, effect: increases, value: market, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/api/v4/futures/*/batch_orders], class: trade, effect: increases, value: market, attributes: "[futures]", params: "[futures]"}
  - {methods: [PUT], paths: [/api/v4/futures/*/orders/*], class: trade, effect: increases, value: none, attributes: futures_amendment, params: +futures_edit}
  - {methods: [POST], paths: [/api/v4/futures/*/batch_amend_orders], class: trade, effect: increases, value: none, attributes: "[futures_amendment]", params: "[futures_edit]"}
  - {methods: [POST], paths: [/api/v4/futures/*/price_orders, /api/v4/delivery/*/price_orders], class: trade, effect: increases, value: market, attributes: "initial{futures_stop}", params: "initial{futures_initial} trigger{futures_trigger} order_type settle"}
  - {methods: [POST], paths: [/api/v4/options/orders], class: trade, effect: increases, value: none, attributes: options, params: +options}
  - {methods: [PUT], paths: [/api/v4/options/orders/*], class: trade, effect: increases, value: none, attributes: options, params: contract size price}
  - {methods: [POST], paths: [/api/v4/options/mmp], class: trade, effect: setting, scope: account, params: +mmp}
  - {methods: [POST], paths: [/api/v4/options/mmp/reset], class: trade, effect: setting, attributes: options_setting, params: +mmp}
  - {methods: [PUT], paths: [/api/v4/futures/*/price_orders/*], class: trade, effect: increases, value: none, attributes: stop_amendment, params: settle order_id contract size price trigger_price price_type auto_size close}
  - {methods: [POST], paths: [/api/v4/futures/*/bbo_orders], class: trade, effect: increases, value: none, attributes: futures, params: contract settle size iceberg direction level close reduce_only tif text auto_size stp_act pid pos_margin_mode}
  - {methods: [POST], paths: [/api/v4/futures/*/autoorder/v1/trail/create], class: trade, effect: increases, value: none, attributes: trailing, params: +following}
  - {methods: [POST], paths: [/api/v4/futures/*/autoorder/v1/trail/update], class: trade, effect: increases, value: none, attributes: trailing_amendment, params: +following}
  - {methods: [POST], paths: [/api/v4/futures/*/autoorder/v1/chase/create], class: trade, effect: increases, value: none, attributes: chasing, params: +following}
  - {methods: [POST], paths: [/api/v4/spot/pov_orders], class: trade, effect: increases, value: none, attributes: volume_share, params: currency_pair side amount participation_rate ttl limit_price trigger_price text}
  - {methods: [POST], paths: [/api/v4/spot/cross_liquidate_orders], class: trade, effect: increases, value: market, attributes: spot_liquidation, params: text currency_pair amount price action_mode}
  - {methods: [POST], paths: [/api/v4/wallet/small_balance], class: trade, effect: increases, value: none, params: "currency[] is_all"}
  - {methods: [POST], paths: [/api/v4/earn/dual/orders], class: trade, effect: increases, value: none, params: plan_id copies amount text}
  - {methods: [POST], paths: [/api/v4/earn/dual/order-refund, /api/v4/earn/dual/modify-order-reinvest], class: trade, effect: increases, value: none, params: order_id status effective_time_unit}
  - {methods: [POST], paths: [/api/v4/otc/stable_coin/order/create], class: trade, effect: increases, value: none, params: +fiat}
  - {methods: [POST], paths: [/api/v4/account/debit_fee, /api/v4/unified/delta_neutral, /api/v4/unified/collateral_currencies], class: trade, effect: setting, scope: account, attributes: symbol, params: +setting}
  - {methods: [POST], paths: [/api/v4/margin/auto_repay, /api/v4/unified/leverage/user_currency_setting, /api/v4/unified/leverage/user_setting], class: trade, effect: setting, scope: account, attributes: spot_margin, params: +setting}
  - {methods: [POST], paths: [/api/v4/margin/leverage/user_market_setting], class: trade, effect: setting, attributes: spot_margin, params: +setting}
  - {methods: [POST], paths: [/api/v4/unified/account_mode], class: trade, effect: setting, attributes: account_mode, params: +setting}
  - {methods: [PUT], paths: [/api/v4/unified/unified_mode], class: trade, effect: setting, attributes: account_mode, params: "mode settings{unified}"}
  - {methods: [POST], paths: [/api/v4/account/stp_groups], class: trade, effect: setting, scope: account, params: id name creator_id create_time}
  - {methods: [POST], paths: [/api/v4/futures/*/positions/*/leverage, /api/v4/delivery/*/positions/*/leverage], class: trade, effect: setting, attributes: leverage, params: +leverage}
  - {methods: [POST], paths: [/api/v4/futures/*/dual_comp/positions/*/leverage], class: trade, effect: setting, attributes: dual_leverage, params: +leverage}
  - {methods: [POST], paths: [/api/v4/futures/*/positions/*/set_leverage], class: trade, effect: setting, attributes: leverage_and_mode, params: +position}
  - {methods: [POST], paths: [/api/v4/futures/*/positions/*/margin, /api/v4/futures/*/positions/*/risk_limit, /api/v4/delivery/*/positions/*/margin, /api/v4/delivery/*/positions/*/risk_limit], class: trade, effect: setting, attributes: position_margin, params: +position}
  - {methods: [POST], paths: [/api/v4/futures/*/dual_comp/positions/*/margin, /api/v4/futures/*/dual_comp/positions/*/risk_limit], class: trade, effect: setting, attributes: dual_position_margin, params: +position}
  - {methods: [POST], paths: [/api/v4/futures/*/positions/cross_mode, /api/v4/futures/*/dual_comp/positions/cross_mode], class: trade, effect: setting, attributes: margin_mode, params: +position}
  - {methods: [POST], paths: [/api/v4/futures/*/dual_mode, /api/v4/futures/*/set_position_mode], class: trade, effect: setting, attributes: position_mode, params: +position}
  - {methods: [POST], paths: [/api/v4/earn/autoinvest/plans/stop], class: trade, effect: stops, scope: strategy, params: plan_id}
  # The signature covers the decoded query. A signed parameter could therefore be hidden in the value of one that the broker ignores.
  - {methods: [DELETE], paths: [/api/v4/spot/orders], class: cancel, attributes: cancel_all_spot, params: account currency_pair side}
  - {methods: [DELETE], paths: [/api/v4/spot/orders/*], class: cancel, attributes: cancel_spot, params: account currency_pair side}
  - {methods: [DELETE], paths: [/api/v4/spot/price_orders], class: cancel, attributes: cancel_trigger}
  - {methods: [DELETE], paths: [/api/v4/futures/*/orders, /api/v4/futures/*/price_orders, /api/v4/delivery/*/orders, /api/v4/delivery/*/price_orders, /api/v4/options/orders], class: cancel, attributes: cancel_futures}
  - {methods: [DELETE], paths: [/api/v4/spot/price_orders/*, /api/v4/futures/*/orders/*, /api/v4/futures/*/price_orders/*, /api/v4/delivery/*/orders/*, /api/v4/delivery/*/price_orders/*, /api/v4/options/orders/*, /api/v4/margin/loans/*, /api/v4/spot/pov_orders, /api/v4/spot/pov_orders/*], class: cancel}
  - {methods: [DELETE], paths: [/api/v4/withdrawals/*], class: cancel}
  - {methods: [POST], paths: [/api/v4/spot/cancel_batch_orders], class: cancel, attributes: "[cancel_batch]"}
  - {methods: [POST], paths: [/api/v4/spot/countdown_cancel_all, /api/v4/futures/*/countdown_cancel_all], class: cancel, sets_timer: true}
  - {methods: [POST], paths: [/api/v4/futures/*/batch_cancel_orders, /api/v4/options/countdown_cancel_all, /api/v4/futures/*/autoorder/v1/*/stop, /api/v4/futures/*/autoorder/v1/*/stop_all, /api/v4/otc/order/cancel], class: cancel}
  - {methods: [POST], paths: [/api/v4/withdrawals], class: withdraw, attributes: amount, params: withdraw_order_id withdraw_id amount currency address memo chain asset_class}
  - {methods: [POST], paths: [/api/v4/withdrawals/push, /api/v4/push], class: withdraw, attributes: amount, params: receive_uid currency amount}
  # Selling coins for fiat money pays to a bank account.
  - {methods: [POST], paths: [/api/v4/otc/order/create], class: withdraw, params: +fiat}
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - methods: [POST] # these decide which bank account is paid
    paths:
      - /api/v4/otc/bank/create
      - /api/v4/otc/bank/delete
      - /api/v4/otc/bank/set_default
      - /api/v4/otc/bank/personal/bank_supplement
      - /api/v4/otc/bank/enterprise/bank_supplement
      - /api/v4/otc/upload/pre_upload
    class: withdraw
    params: ""
  - methods: [POST]
    paths: [/api/v4/earn/autoinvest/plans/create, /api/v4/earn/autoinvest/plans/update, /api/v4/earn/autoinvest/plans/add_position]
    class: trade
    effect: increases
    value: none
    params: ""
  - {methods: [POST], paths: [/api/v4/earn/fixed-term/user/lend, /api/v4/earn/fixed-term/user/pre-redeem, /api/v4/unified/quick_repayment], class: transfer, params: ""}
  - {methods: [POST], paths: [/api/v4/otc/order/paid], class: transfer, params: order_id}
  - {methods: [POST], paths: [/api/v4/wallet/transfers], class: transfer, attributes: amount, params: currency from to amount currency_pair settle client_order_id}
  - {methods: [POST], paths: [/api/v4/wallet/sub_account_transfers], class: transfer, attributes: amount, params: currency sub_account direction amount sub_account_type client_order_id}
  - {methods: [POST], paths: [/api/v4/wallet/sub_account_to_sub_account], class: transfer, attributes: amount, params: currency sub_account_type sub_account_from sub_account_from_type sub_account_to sub_account_to_type amount}
  - {methods: [POST], paths: [/api/v4/margin/uni/loans, /api/v4/margin/cross/loans, /api/v4/margin/cross/repayments, /api/v4/unified/loans], class: transfer, attributes: loan, params: +loan}
  - {methods: [POST, PATCH], paths: [/api/v4/margin/loans, /api/v4/margin/loans/*, /api/v4/margin/loan_records/*, /api/v4/margin/loans/*/repayment, /api/v4/margin/merged_loans], class: transfer, attributes: old_loan, params: +old_loan}
  - {methods: [POST], paths: [/api/v4/loan/collateral/*, /api/v4/loan/multi_collateral/*], class: transfer, attributes: collateral_loan, params: +collateral}
  - {methods: [POST, PATCH], paths: [/api/v4/earn/uni/lends], class: transfer, attributes: amount, params: currency amount type min_rate}
  - {methods: [PUT], paths: [/api/v4/earn/uni/interest_reinvest], class: transfer, attributes: symbol, params: currency status}
  - {methods: [POST], paths: [/api/v4/earn/staking/swap, /api/v4/earn/staking/eth2/swap, /api/v4/earn/structured/orders], class: transfer, params: coin side amount pid}
  # Decides whose orders may not trade with each other.
  - {methods: [POST, DELETE], paths: [/api/v4/account/stp_groups/*/users], class: keymgmt}
  - {methods: [GET, POST, PUT, DELETE], paths: [/api/v4/sub_accounts, /api/v4/sub_accounts/**], class: keymgmt}
  - {methods: [GET], paths: [/api/v4/account/main_keys], class: keymgmt, only_reads: true}
  - {methods: [POST], paths: [/api/v4/unified/portfolio_calculator, /api/v4/otc/quote, /api/v4/earn/autoinvest/min_invest_amount], class: read}
  - {methods: [GET], paths: [/api/v4/futures/*/positions/*], class: read, attributes: position}
  - {methods: [GET], paths: [/api/v4/account/**, /api/v4/earn/**, /api/v4/loan/**, /api/v4/otc/**, /api/v4/rebate/**, /api/v4/spot/**, /api/v4/margin/**, /api/v4/unified/**, /api/v4/wallet/**, /api/v4/futures/**, /api/v4/options/**, /api/v4/delivery/**, /api/v4/flash_swap/**, /api/v4/crossex/**, /api/v4/alpha/**], class: read, attributes: symbol}
environments:
  - {name: production, hosts: [api.gateio.ws, fx-api.gateio.ws]}
  - {name: eu, hosts: [api.gateeu.com], replace: {api.gateio.ws: api.gateeu.com}, without_paths: [/api/v4/futures/**]}
  - {name: testnet, hosts: [api-testnet.gateapi.io], replace: {api.gateio.ws: api-testnet.gateapi.io}}
account:
  empty: "[]"
  lag: 2m
  selectors: currency_pair market account status side from to page offset limit # each row names its account
  headers: {X-Gate-Size-Decimal: "1"} # otherwise sizes lose their decimals
  ok: not(has('/label'))
  no_access: is('/label', 'FORBIDDEN', 'USER_NOT_FOUND') # the futures account exists only after the first transfer
  rejected: >-
    any(contains('/label', 'INVALID_', 'MISSING_REQUIRED_'),
      is('/label', 'REQUEST_EXPIRED', 'AUTHENTICATION_FAILED', 'FORBIDDEN', 'IP_FORBIDDEN', 'READ_ONLY', 'TOO_MANY_REQUESTS', 'TOO_MANY_ORDERS', 'USER_NOT_FOUND', 'CONTRACT_NOT_FOUND',
        'BALANCE_NOT_ENOUGH', 'MARGIN_BALANCE_NOT_ENOUGH', 'INSUFFICIENT_AVAILABLE', 'AMOUNT_TOO_LITTLE', 'AMOUNT_TOO_MUCH', 'SIZE_TOO_SMALL', 'SIZE_TOO_LARGE',
        'PRICE_TOO_DEVIATED', 'POC_FILL_IMMEDIATELY', 'ORDER_POC_IMMEDIATE', 'INCREASE_POSITION', 'POSITION_EMPTY', 'REDUCE_ONLY_FAIL',
        'ACCOUNT_LOCKED', 'BAD_REQUEST', 'QUANTITY_NOT_ENOUGH', 'MARGIN_NOT_SUPPORTED', 'FUTURES_BALANCE_NOT_ENOUGH',
        'AUTO_BORROW_TOO_MUCH', 'TRADE_RESTRICTED', 'ORDER_EXISTS', 'FOK_NOT_FILL', 'ORDER_FOK', 'PRICE_THRESHOLD_EXCEEDED',
        'CONTRACT_IN_DELISTING', 'CONTRACT_NO_COUNTER', 'RISK_LIMIT_EXCEEDED', 'LIQUIDATE_IMMEDIATELY', 'POSITION_IN_LIQUIDATION',
        'POSITION_IN_CLOSE', 'POSITION_NOT_FOUND', 'POSITION_DUAL_MODE', 'PRICE_OVER_LIQUIDATION', 'PRICE_OVER_BANKRUPT',
        'AUTO_TRIGGER_PRICE_LESS_LAST', 'AUTO_TRIGGER_PRICE_GREATE_LAST'))
  timers:
    - name: spot
      markets: [spot]
      arm: {method: POST, url: "https://api.gateio.ws/api/v4/spot/countdown_cancel_all", body: &countdown '{"timeout":{timeout_s}}'}
      check: {url: "https://api.gateio.ws/api/v4/spot/accounts?currency=USDT"}
    - name: usdt
      markets: [usdt]
      arm: {method: POST, url: "https://api.gateio.ws/api/v4/futures/usdt/countdown_cancel_all", body: *countdown}
      check: {url: "https://api.gateio.ws/api/v4/futures/usdt/accounts"}
  key_rejected: is('/label', 'INVALID_KEY', 'INVALID_SIGNATURE', 'INVALID_CREDENTIALS', 'IP_FORBIDDEN')
  key: # no request says whether the key may withdraw
    - {request: {url: "https://api.gateio.ws/api/v4/account/detail"}, addresses: "list('/ip_whitelist')", account_id: "field('/user_id')"}
    - request: {url: "https://api.gateio.ws/api/v4/spot/accounts?currency=USDT"}
    - request: {url: "https://api.gateio.ws/api/v4/futures/usdt/accounts"}
  modes: # the documents have two names for the mode with split positions
    - request: {url: "https://api.gateio.ws/api/v4/futures/usdt/accounts"}
      mode: if(is('/position_mode', 'dual_plus', 'split'), 'dual_plus', if(any(is('/position_mode', 'single'), is('/in_dual_mode', 'false')), '', 'dual'))
  hedge_modes: [dual, dual_plus]
  quotas: [{limit: 200, window: 10s, per_path: true}]
  test_orders:
    - markets: [spot]
      method: POST
      url: https://api.gateio.ws/api/v4/spot/orders
      body: '{"currency_pair":"{symbol}","side":"buy","type":"limit","time_in_force":"poc","amount":"{qty}","price":"{price}","text":"t-{short_client_id}"}'
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/spot/orders/{id}?currency_pair={symbol}"}
    - markets: [usdt]
      method: POST
      url: https://api.gateio.ws/api/v4/futures/usdt/orders
      body: '{"contract":"{symbol}","size":"{qty}","price":"{price}","tif":"poc","text":"t-{short_client_id}"}'
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/futures/usdt/orders/{id}"}
  closing:
    orders:
      - markets: [spot]
        method: POST
        url: https://api.gateio.ws/api/v4/spot/orders
        body: '{"currency_pair":"{symbol}","side":"sell","type":"market","time_in_force":"ioc","amount":"{qty}","text":"t-{short_client_id}"}'
      - markets: [spot]
        method: POST
        url: https://api.gateio.ws/api/v4/spot/orders
        body: '{"currency_pair":"{symbol}","side":"sell","type":"limit","time_in_force":"ioc","amount":"{qty}","price":"{price}","text":"t-{short_client_id}"}'
      - markets: [usdt] # each side can have an isolated and a cross position
        if: all(is('/mode', 'dual_long', 'dual_short'), on('/pos_margin_mode'))
        in_mode: dual_plus
        method: POST
        url: https://api.gateio.ws/api/v4/futures/usdt/orders
        body: '{"contract":"{symbol}","size":"{signed_qty}","price":"0","tif":"ioc","reduce_only":true,"pos_margin_mode":"{field:/pos_margin_mode}"}'
      - markets: [usdt] # in dual mode, reduce_only selects the position that the side closes
        method: POST
        url: https://api.gateio.ws/api/v4/futures/usdt/orders
        body: '{"contract":"{symbol}","size":"{signed_qty}","price":"0","tif":"ioc","reduce_only":true}'
      # The same as immediate limit orders, for a market that refuses market orders.
      - markets: [usdt]
        if: all(is('/mode', 'dual_long', 'dual_short'), on('/pos_margin_mode'))
        in_mode: dual_plus
        method: POST
        url: https://api.gateio.ws/api/v4/futures/usdt/orders
        body: '{"contract":"{symbol}","size":"{signed_qty}","price":"{price}","tif":"ioc","reduce_only":true,"pos_margin_mode":"{field:/pos_margin_mode}"}'
      - markets: [usdt]
        method: POST
        url: https://api.gateio.ws/api/v4/futures/usdt/orders
        body: '{"contract":"{symbol}","size":"{signed_qty}","price":"{price}","tif":"ioc","reduce_only":true}'
    cancel:
      - {list: spot, method: DELETE, url: "https://api.gateio.ws/api/v4/spot/orders/{id}?currency_pair={symbol}"}
      - {list: spot-stops, method: DELETE, url: "https://api.gateio.ws/api/v4/spot/price_orders/{id}"}
      - {list: usdt, method: DELETE, url: "https://api.gateio.ws/api/v4/futures/usdt/orders/{id}"}
      - {list: usdt-stops, method: DELETE, url: "https://api.gateio.ws/api/v4/futures/usdt/price_orders/{id}"}
    stops:
      - list: spot-stops
        if: all(is('/trigger/rule', '<='), is('/put/type', 'market'))
        <<: &place_stop {method: POST, url: "https://api.gateio.ws/api/v4/spot/price_orders"}
        body: >-
          {"market":"{symbol}","trigger":{"price":"{trigger}","rule":"<=","expiration":{field:/trigger/expiration}},
          "put":{"type":"market","side":"sell","amount":"{qty}","account":"{field:/put/account}","time_in_force":"ioc"}}
      - list: spot-stops
        if: is('/trigger/rule', '<=')
        <<: *place_stop
        body: >-
          {"market":"{symbol}","trigger":{"price":"{trigger}","rule":"<=","expiration":{field:/trigger/expiration}},
          "put":{"type":"limit","side":"sell","price":"{price}","amount":"{qty}","account":"{field:/put/account}","time_in_force":"gtc"}}
      - list: spot-stops
        if: all(is('/trigger/rule', '>='), is('/put/type', 'market'))
        <<: *place_stop
        body: >-
          {"market":"{symbol}","trigger":{"price":"{trigger}","rule":">=","expiration":{field:/trigger/expiration}},
          "put":{"type":"market","side":"sell","amount":"{qty}","account":"{field:/put/account}","time_in_force":"ioc"}}
      - list: spot-stops
        if: is('/trigger/rule', '>=')
        <<: *place_stop
        body: >-
          {"market":"{symbol}","trigger":{"price":"{trigger}","rule":">=","expiration":{field:/trigger/expiration}},
          "put":{"type":"limit","side":"sell","price":"{price}","amount":"{qty}","account":"{field:/put/account}","time_in_force":"gtc"}}
      - list: spot
        method: POST
        url: https://api.gateio.ws/api/v4/spot/orders
        body: '{"currency_pair":"{symbol}","side":"sell","type":"limit","time_in_force":"gtc","amount":"{qty}","price":"{price}","text":"t-{short_client_id}"}'
      - list: usdt
        if: on('/pos_margin_mode')
        in_mode: dual_plus
        method: POST
        url: https://api.gateio.ws/api/v4/futures/usdt/orders
        body: '{"contract":"{symbol}","size":"{signed_qty}","price":"{price}","tif":"gtc","reduce_only":true,"pos_margin_mode":"{field:/pos_margin_mode}"}'
      - list: usdt
        method: POST
        url: https://api.gateio.ws/api/v4/futures/usdt/orders
        body: '{"contract":"{symbol}","size":"{signed_qty}","price":"{price}","tif":"gtc","reduce_only":true}'
    futures_stops:
      - list: usdt-stops
        if: all(is('/trigger/strategy_type', '', '0'), positive(field('/initial/price')))
        <<: &place_futures_stop {method: POST, url: "https://api.gateio.ws/api/v4/futures/usdt/price_orders"}
        body: >-
          {"initial":{"contract":"{symbol}","size":{signed_qty},"price":"{price}","reduce_only":true},
          "trigger":{"price":"{trigger}","rule":{field:/trigger/rule},"price_type":{field:/trigger/price_type}}}
      - list: usdt-stops
        if: is('/trigger/strategy_type', '', '0')
        <<: *place_futures_stop
        body: >-
          {"initial":{"contract":"{symbol}","size":{signed_qty},"price":"0","tif":"ioc","reduce_only":true},
          "trigger":{"price":"{trigger}","rule":{field:/trigger/rule},"price_type":{field:/trigger/price_type}}}
    lots:
      - markets: [spot]
        request: {url: "https://api.gateio.ws/api/v4/spot/currency_pairs/{symbol}"}
        status: lookup(field('/trade_status'), 'halted', '', '', 'tradable', '', 'sellable', 'reduce_only')
        band:
          highest_buy: if(on('/up_rate'), plus('1', field('/up_rate')), '')
          lowest_sell: if(on('/down_rate'), minus('1', field('/down_rate')), '')
        max_qty: if(on('/market_order_max_stock'), field('/market_order_max_stock'), field('/max_base_amount'))
        max_value: if(on('/market_order_max_money'), field('/market_order_max_money'), field('/max_quote_amount'))
        max_limit_qty: field('/max_base_amount')
        max_limit_value: field('/max_quote_amount')
        decimals: field('/amount_precision')
        min_qty: field('/min_base_amount')
        min_value: field('/min_quote_amount')
        tick_decimals: field('/precision')
      - markets: [usdt]
        request: {url: "https://api.gateio.ws/api/v4/futures/usdt/contracts/{symbol}"}
        status: if(is('/status', 'prelaunch', 'delisted'), 'halted', if(any(on('/in_delisting'), is('/status', 'delisting')), 'reduce_only', ''))
        band:
          price: field('/mark_price')
          lowest_buy: &lowest if(on('/order_price_deviate'), minus('1', field('/order_price_deviate')), '')
          highest_buy: &highest if(on('/order_price_deviate'), plus('1', field('/order_price_deviate')), '')
          lowest_sell: *lowest
          highest_sell: *highest
        max_qty: if(on('/market_order_size_max'), field('/market_order_size_max'), field('/order_size_max'))
        max_limit_qty: field('/order_size_max')
        step: if(is('/order_size_min', '0'), '1', field('/order_size_min')) # some contracts can be divided
        tick: field('/order_price_round')
  orders:
    - name: spot
      market: spot
      open: {url: "https://api.gateio.ws/api/v4/spot/open_orders?limit=100", rows: /*/orders, limit: 100, next_page: {number: page}} # pages count for each pair
      order:
        id: field('/id')
        client_id: if(starts_with(field('/text'), 't-'), field('/text'), '')
        symbol: field('/currency_pair')
        side: field('/side')
        qty: if(all(is('/type', 'market'), is('/side', 'buy')), '', field('/amount'))
        quote_qty: if(all(is('/type', 'market'), is('/side', 'buy')), field('/amount'), '')
        price: if(is('/type', 'market'), '', field('/price'))
        kind: if(contains('/account', 'margin'), 'margin', 'spot')
        created: field('/create_time_ms', '/create_time')
        filled: field('/filled_amount')
        cost: field('/filled_total')
        fee: if(starts_with(symbol, cat(field('/fee_currency'), '_')), field('/fee'), '')
        quote_fee: if(ends_with(symbol, cat('_', field('/fee_currency'))), field('/fee'), '')
        other_fee: if(positive(number('/gt_fee')), number('/gt_fee'), number('/point_fee'))
        other_fee_asset: if(positive(number('/gt_fee')), 'GT', 'USDT') # a point pays a fee of one USDT
        ended: is('/status', 'closed', 'cancelled')
        derived: &fired starts_with(field('/text'), 'ao-') # a client's own text must begin with t-
      answer: {order: {skip: "any(is('/fee_currency', ''), is('/filled_amount', ''))"}} # action_mode and WebSockets can leave these out
      cancel_answer:
        order:
          skip: >-
            any(not(single(path, '^(/api/v4/spot/orders(/.*)?|/ws/v4/?|/v4/ws/spot)$')), is('/succeeded', 'false'),
            is('/fee_currency', ''), is('/filled_amount', ''))
      lookup: {url: "https://api.gateio.ws/api/v4/spot/orders/{id}?currency_pair={symbol}", not_found: &not_found "is('/label', 'ORDER_NOT_FOUND', 'AUTO_ORDER_NOT_FOUND')"}
      recent: {url: "https://api.gateio.ws/api/v4/spot/orders?currency_pair={symbol}&status=finished&from={since_s}&limit=100", limit: 100, next_page: {number: page}}
      history: {url: "https://api.gateio.ws/api/v4/spot/orders?status=finished&from={since_s}&limit=100", limit: 100, next_page: {number: page}}
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/spot/orders?currency_pair={symbol}"}
    - &spot_stops
      name: spot-stops
      read_first: true
      market: spot
      open: &list {url: "https://api.gateio.ws/api/v4/spot/price_orders?status=open&limit=100", limit: 100, next_page: {offset: offset}}
      order:
        id: field('/id')
        symbol: field('/market')
        side: field('/put/side')
        qty: if(all(is('/put/type', 'market'), is('/put/side', 'buy')), '', field('/put/amount'))
        quote_qty: if(all(is('/put/type', 'market'), is('/put/side', 'buy')), field('/put/amount'), '')
        price: if(is('/put/type', 'market'), '', field('/put/price'))
        trigger: field('/trigger/price')
        trigger_when: "lookup(field('/trigger/rule'), 'unknown', '>=', 'rises', '<=', 'falls')"
        kind: if(contains('/put/account', 'margin'), 'margin', 'spot')
        created: field('/ctime')
        ended: any(on('/fired_order_id'), is('/status', 'cancelled', 'canceled', 'failed', 'expired'))
        successor: if(on('/fired_order_id'), field('/fired_order_id'), '')
        successor_list: "'spot'"
      cancelled_stop: if(all(starts_with(path, '/api/v4/spot/price_orders/'), has('/trigger/price'), is('/status', 'cancelled', 'canceled'), not(on('/fired_order_id'))), field('/id'), '')
      lookup: {url: "https://api.gateio.ws/api/v4/spot/price_orders/{id}", not_found: *not_found}
      recent: {<<: *list, url: "https://api.gateio.ws/api/v4/spot/price_orders?status=finished&market={symbol}&limit=100"}
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/spot/price_orders?market={symbol}"}
    - <<: *spot_stops # for a unified account, these requests must name it
      open: &unified
        <<: *list
        url: "https://api.gateio.ws/api/v4/spot/price_orders?status=open&account=unified&limit=100"
        no_access: any(is('/label', 'FORBIDDEN'), eq(status, '400'))
      lookup: []
      recent: {<<: *unified, url: "https://api.gateio.ws/api/v4/spot/price_orders?status=finished&market={symbol}&account=unified&limit=100"}
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/spot/price_orders?market={symbol}&account=unified"}
    - name: pov
      read_first: true
      market: spot
      open:
        url: "https://api.gateio.ws/api/v4/spot/pov_orders?status=open&limit=100"
        limit: 100
        next_page: {number: page}
        optional: true
      order: # the list does not say how much is done
        id: field('/id')
        symbol: field('/currency_pair')
        side: field('/side')
        qty: number('/amount')
        price: field('/limit_price')
        trigger: field('/trigger_price')
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/spot/pov_orders?currency_pair={symbol}"}
    - name: usdt
      market: usdt
      open: {<<: *list, url: "https://api.gateio.ws/api/v4/futures/usdt/orders?status=open&limit=100"}
      order:
        id: field('/id')
        client_id: if(starts_with(field('/text'), 't-'), field('/text'), '')
        symbol: field('/contract')
        side: side(field('/size'))
        qty: abs(field('/size'))
        filled: minus(abs(field('/size')), abs(field('/left', '/size')))
        price: field('/price')
        reduce_only: any(on('/is_reduce_only'), on('/is_close'), is('/size', '0'))
        created: field('/create_time')
        derived: *fired
      answer: {order: {ended: "is('/status', 'finished')"}}
      lookup: {url: "https://api.gateio.ws/api/v4/futures/usdt/orders/{id}", not_found: *not_found, order: {ended: "is('/status', 'finished')"}}
      history:
        <<: *list
        url: "https://api.gateio.ws/api/v4/futures/usdt/orders_timerange?from={since_s}&limit=100"
        order: {ended: "is('/status', 'finished')", forced: "any(on('/is_liq'), is('/text', 'auto_deleveraging', 'insurance'))"}
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/futures/usdt/orders?contract={symbol}"}
    - name: usdt-stops
      read_first: true
      market: usdt
      open: {<<: *list, url: "https://api.gateio.ws/api/v4/futures/usdt/price_orders?status=open&limit=100"}
      order:
        id: field('/id')
        symbol: field('/initial/contract')
        side: side(if(on('/initial/amount'), field('/initial/amount'), field('/initial/size')))
        qty: abs(if(on('/initial/amount'), field('/initial/amount'), field('/initial/size')))
        price: field('/initial/price')
        trigger: field('/trigger/price')
        trigger_when: "lookup(field('/trigger/rule'), 'unknown', '1', 'rises', '2', 'falls')"
        reduce_only: any(on('/initial/is_reduce_only'), on('/initial/reduce_only'), all(is('/initial/size', '0'), not(on('/initial/amount'))))
        created: field('/create_time')
      lookup: {url: "https://api.gateio.ws/api/v4/futures/usdt/price_orders/{id}", not_found: *not_found, order: {ended: "is('/finish_as', 'cancelled')"}}
      cancelled_stop: if(all(starts_with(path, '/api/v4/futures/usdt/price_orders/'), is('/finish_as', 'cancelled')), field('/id'), '')
      cancel: {method: DELETE, url: "https://api.gateio.ws/api/v4/futures/usdt/price_orders?contract={symbol}"}
    - name: trailing
      read_first: true
      market: usdt
      open: &following
        url: "https://api.gateio.ws/api/v4/futures/usdt/autoorder/v1/trail/list?is_finished=false&page_size=20"
        rows: /data/orders
        or_rows: /orders # client libraries disagree
        empty: "[] null"
        limit: 20
        next_page: {number: page_num}
        optional: true
      order: &follows
        id: field('/id')
        symbol: field('/contract')
        side: side(number('/amount'))
        qty: abs(number('/amount'))
        trigger: max(field('/activation_price'), field('/trigger_price'))
        reduce_only: any(on('/reduce_only'), on('/position_related'))
      cancel: {method: POST, url: "https://api.gateio.ws/api/v4/futures/usdt/autoorder/v1/trail/stop_all", body: '{"contract":"{symbol}"}'}
    - name: chasing
      read_first: true
      market: usdt
      open: {<<: *following, url: "https://api.gateio.ws/api/v4/futures/usdt/autoorder/v1/chase/list?is_finished=false&sort_by=1&page_size=20"}
      order: {<<: *follows, price: "field('/price_limit')", filled: "abs(number('/fill_amount'))"}
      cancel: {method: POST, url: "https://api.gateio.ws/api/v4/futures/usdt/autoorder/v1/chase/stop_all", body: '{"contract":"{symbol}"}'}
  not_covered: [perpetuals that do not settle in USDT, delivery futures, options, trading bots, auto-invest plans]
  positions:
    - market: usdt
      request: {<<: *list, url: "https://api.gateio.ws/api/v4/futures/usdt/positions?holding=true&limit=100"}
      position: {symbol: "field('/contract')", side: "lookup(field('/mode'), '', 'dual_long', 'buy', 'dual_short', 'sell')", qty: "field('/size')"}
      leverage: if(is('/leverage', '0'), field('/cross_leverage_limit'), field('/leverage'))
      margin_mode: if(is('/leverage', '0'), 'cross', if(has('/leverage'), 'isolated', ''))
      hedged: is('/mode', 'dual_long', 'dual_short')
  # The value is the equity minus all transfers since the account was opened, so no flows are needed. Unlike the field total, the sums in history
  # also exist in a unified account.
  balances:
    - {request: {url: "https://api.gateio.ws/api/v4/spot/accounts"}, asset: "field('/currency')", amount: "plus(field('/available'), field('/locked'))",
       available: "field('/available')"}
  equity:
    - markets: [usdt]
      request: {url: "https://api.gateio.ws/api/v4/futures/usdt/accounts"}
      value: >-
        if(all(has('/history/pnl'), has('/unrealised_pnl')),
          plus(plus(field('/history/pnl'), field('/unrealised_pnl')), plus(field('/history/fee'), plus(field('/history/fund'), field('/history/refr')))), '')
      # The collateral of a unified account is in another wallet.
      collateral: if(any(is('/enable_credit', 'true'), positive(number('/margin_mode')), not(has('/total'))), '', plus(field('/total'), field('/unrealised_pnl')))
  withdrawals:
    - request: {<<: *list, url: "https://api.gateio.ws/api/v4/wallet/withdrawals?from={since_s}&limit=100"}
      id: field('/id')
      asset: field('/currency')
      amount: neg(field('/amount'))
      time: field('/timestamp')
    - request: {<<: *list, url: "https://api.gateio.ws/api/v4/futures/usdt/account_book?type=dnw&from={since_s}&limit=100"} # transfers
      id: field('/id')
      asset: "'USDT'"
      amount: field('/change')
      time: field('/time')
  keys: # of the main account; the answer has only the beginning of each key, and Gate's SDK expects one key instead of a list
    request: {url: "https://api.gateio.ws/api/v4/account/main_keys"}
    id: cat(field('/key'), field('/created_at'))
    name: field('/name')
    created: field('/created_at')
batches:
  - paths: [/api/v4/spot/batch_orders, /api/v4/spot/amend_batch_orders]
    errors: {"": '{"text":"{param:text}","succeeded":false,"label":"FORBIDDEN","message":"{message}"}'}
    try_again: &too_many {FORBIDDEN: TOO_MANY_REQUESTS}
    answer: "[]"
  - paths: ["/api/v4/futures/*/batch_orders", "/api/v4/futures/*/batch_amend_orders"]
    errors: {"": &futures_error '{"text":"{param:text}","succeeded":false,"label":"FORBIDDEN","detail":"{message}"}'}
    try_again: *too_many
    answer: "[]"
refusals:
  - {when: rate-limit, status: 429, body: '{"label":"TOO_MANY_REQUESTS","message":"{message}"}'}
  - {when: clock, status: 401, body: '{"label":"REQUEST_EXPIRED","message":"{message}"}'}
  - {status: 403, body: '{"label":"FORBIDDEN","message":"{message}"}'}
redact: [secret]
test_fields: {gate: {api_key: apiKey, secret: secret}, gateeu: {api_key: apiKey, secret: secret}}
sockets: # Gate's "Spot WebSocket v4" and "Futures WebSocket v4". Public and private channels share each socket.
  - &socket
    name: spot
    hosts: {api.gateio.ws: api.gateio.ws, api.gateeu.com: api.gateeu.com, ws-testnet.gate.com: api-testnet.gateapi.io}
    paths: [/ws/v4/, /ws/v4, /v4/ws/spot]
    headers: [X-Gate-Size-Decimal]
    message_name: >-
      if(eq(opt(json('/event')), 'api'), json('/channel'),
        if(ends_with(json('/channel'), '.ping'), 'ping', lookup(json('/event'), '', 'subscribe', 'subscribe', 'unsubscribe', 'unsubscribe')))
    id: /payload/req_id
    schemes:
      - name: subscription
        match: {has: ["json:/auth/KEY"]}
        strip: ["json:/auth/KEY", "json:/auth/SIGN"]
        time: json('/time')
        sign: hmac('sha512', cred('secret'), cat('channel=', json('/channel'), '&event=', opt(json('/event')), '&time=', json('/time')))
        place: [{at: "json:/auth/KEY", value: cred('api_key')}, {at: "json:/auth/SIGN", value: hex(signature)}]
      - name: request # only a login needs it, but some clients sign every request
        match: {has: ["json:/payload/api_key"]}
        strip: ["json:/payload/api_key", "json:/payload/signature"]
        time: json('/payload/timestamp')
        sign: hmac('sha512', cred('secret'), join('\n', 'api', json('/channel'), opt(json_raw('/payload/req_param')), json('/payload/timestamp')))
        place: [{at: "json:/payload/api_key", value: cred('api_key')}, {at: "json:/payload/signature", value: hex(signature)}]
    messages:
      - &subscriptions {rpc_methods: [subscribe, unsubscribe, ping], class: read, params: +subscription}
      - {rpc_methods: [spot.login, spot.order_status, spot.order_list], class: read, attributes: "payload/req_param{symbol}", params: "+message payload{read_payload}"}
      - {rpc_methods: [spot.order_place], class: trade, effect: increases, value: market, attributes: "payload/req_param{spot}", params: "+message payload{spot_payload}"}
      - {rpc_methods: [spot.order_amend], class: trade, effect: increases, value: market, attributes: "payload/req_param{spot_amendment}", params: "+message payload{spot_edit_payload}"}
      - {rpc_methods: [spot.order_cancel], class: cancel, attributes: "payload/req_param{cancel_spot}", params: "+message payload{cancel_payload}"}
      - {rpc_methods: [spot.order_cancel_cp], class: cancel, attributes: "payload/req_param{cancel_all_spot}", params: "+message payload{cancel_payload}"}
      - {rpc_methods: [spot.order_cancel_ids], class: cancel, attributes: "payload/req_param[cancel_all_spot]", params: "+message payload{cancel_list_payload}"}
    refusals:
      - when: clock
        has: &request ["json:/payload/req_id"]
        time_unit: ms
        body: '{"request_id":"{json:/payload/req_id}","ack":false,"header":{"response_time":"{time}","status":"401","channel":"{json:/channel}","event":"api"},"data":{"errs":{"label":"REQUEST_EXPIRED","message":"{message}"}}}'
      - when: rate-limit
        has: *request
        time_unit: ms
        body: '{"request_id":"{json:/payload/req_id}","ack":false,"header":{"response_time":"{time}","status":"429","channel":"{json:/channel}","event":"api"},"data":{"errs":{"label":"TOO_MANY_REQUESTS","message":"{message}"}}}'
      - has: *request
        time_unit: ms
        body: '{"request_id":"{json:/payload/req_id}","ack":false,"header":{"response_time":"{time}","status":"403","channel":"{json:/channel}","event":"api"},"data":{"errs":{"label":"FORBIDDEN","message":"{message}"}}}'
      - body: '{"id":"{json:/id}","time":"{json:/time}","channel":"{json:/channel}","event":"{json:/event}","error":{"code":4,"message":"{message}"},"result":{"status":"fail"}}'
    rate_limits: [{classes: [trade], per: endpoint}, {classes: [cancel], per: endpoint}]
    incoming:
      id: if(all(on('/ack'), not(on('/data/errs/label'))), '', field('/request_id'))
      status: field('/header/status')
      body: [/data/errs, /data/result]
      fill: >-
        all(is('/event', 'update'), any(is('/channel', 'spot.usertrades', 'futures.usertrades', 'futures.positions'),
          all(is('/channel', 'spot.orders'), not(is('/result/0/event', 'put'))), all(is('/channel', 'futures.orders'), is('/result/0/status', 'finished'))))
  - <<: *socket
    name: futures
    hosts: {fx-ws.gateio.ws: api.gateio.ws, fx-ws-testnet.gateio.ws: api-testnet.gateapi.io, ws-testnet.gate.com: api-testnet.gateapi.io}
    paths: [/v4/ws/usdt, /v4/ws/btc, /v4/ws/futures/usdt, /v4/ws/futures/btc, /v4/ws/delivery/usdt, /v4/ws/delivery/btc]
    messages:
      - *subscriptions
      - {rpc_methods: [futures.login, futures.order_status, futures.order_list], class: read, attributes: "payload/req_param{symbol}", params: "+message payload{read_payload}"}
      - {rpc_methods: [futures.order_place], class: trade, effect: increases, value: market, attributes: "payload/req_param{futures_message}", params: "+message payload{futures_payload}"}
      - {rpc_methods: [futures.order_batch_place], class: trade, effect: increases, value: market, attributes: "payload/req_param[futures_message]", params: "+message payload{futures_batch_payload}"}
      - {rpc_methods: [futures.order_amend], class: trade, effect: increases, value: none, attributes: "payload/req_param{futures_amendment}", params: "+message payload{futures_edit_payload}"}
      - {rpc_methods: [futures.order_cancel_cp], class: cancel, attributes: "payload/req_param{cancel_futures}", params: "+message payload{cancel_payload}"}
      - {rpc_methods: [futures.order_cancel], class: cancel, params: "+message payload{cancel_payload}"}
      - {rpc_methods: [futures.order_cancel_ids], class: cancel, params: "+message payload{cancel_ids_payload}"}
    batches:
      - rpc_methods: [futures.order_batch_place]
        errors: {/data/result: *futures_error}
        try_again: *too_many
        answer: '{"request_id":"{json:/payload/req_id}","ack":false,"header":{"response_time":"{time}","status":"200","channel":"{json:/channel}","event":"api"},"data":{"result":[]}}'
        time_unit: ms
  - <<: *socket
    name: options
    hosts: {op-ws.gateio.live: api.gateio.ws, op-ws-testnet.gateio.live: api-testnet.gateapi.io, ws-testnet.gate.com: api-testnet.gateapi.io}
    paths: [/v4/ws, /v4/ws/usdt, /v4/ws/btc, /v4/ws/options/usdt, /v4/ws/options/btc]
    messages: [*subscriptions]
    rate_limits: []

notes:
  review_fills: spot, USDT futures
  review_outflows: withdrawals; transfers out of USDT futures
  review_keys: only the main account's
  websocket_orders: spot, futures
  websockets: for futures, give ccxt your real `uid`
  rate_limits: not for spot orders
  review_rights: only allowed IP addresses
