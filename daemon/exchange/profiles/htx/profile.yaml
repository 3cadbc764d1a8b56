# HTX, and BitTrade, which has HTX's older API. www.htx.com/en-us/opend/newApiPages (authentication)
name: htx
title: HTX
order_id: [/data/order_id_str, /data, /data/order_id, /data/0/order-id, /data/0/order_id, /data/0/algo_id, /data/success/0/order_id_str, /data/tp_order/order_id_str, /data/sl_order/order_id_str]
hosts: [api.huobi.pro, api-aws.huobi.pro, api.hbdm.com, api.hbdm.vn, api-cloud.bittrade.co.jp]
secret_fields: {api_key: utf8, secret: utf8}
controls: [markets, no-borrowing]
spot_needs_coins: true
entry_forms: {spot: a conditional order at /v2/algo-orders}
rate_limits: # HTX's spot API reference, "New Version Rate limit Rule"
  - hosts: [api.huobi.pro, api-aws.huobi.pro]
    per: endpoint
    window: 2s
    response: {remaining: X-Hb-Ratelimit-Requests-Remain, reset: X-Hb-Ratelimit-Requests-Expire}
# The hosts for futures have other error codes.
unknown_outcome: {status: 504, body: '{"status":"error","err-code":"timeout","err-msg":"{message}"}', except_hosts: [api.hbdm.com, api.hbdm.vn]}
clock: {unit: iso_s, window: 60s}
schemes:
  - name: v2
    signature_covers: [method, host, path, query]
    strip: ["query:Signature"]
    insert:
      - {at: "query:AccessKeyId", value: pctenc(cred('api_key'))}
      - {at: "query:SignatureMethod", value: "'HmacSHA256'"}
      - {at: "query:SignatureVersion", value: "'2'"}
      - {at: "query:Timestamp", value: pctenc(ts), if_absent: true}
    time: param('Timestamp')
    sign: hmac('sha256', cred('secret'), join('\n', method, host, path, query_sorted))
    place: [{at: "query:Signature", value: pctenc(b64(signature))}]
markets:
  spot:
    kind: spot
    bounds_purchases: true
    <<: &pairs {symbol: "{base}{quote}", lower_case: true, ticker: {url: "https://{host}/market/detail/merged?symbol={symbol}", price: /tick/close}}
  margin: {<<: *pairs, kind: margin}
  linear:
    kind: futures
    symbol: "{base}-{quote}"
    ticker: {url: "https://{host}/linear-swap-ex/market/detail/merged?contract_code={symbol}", price: /tick/close}
    contracts: {url: "https://{host}/linear-swap-api/v1/swap_contract_info?business_type=all", list: /data, symbol: /contract_code, size: /contract_size}
attributes:
  # The type contains the side: buy-limit, sell-market. The amount of a market order that buys is in quote currency.
  spot:
    symbol: param('symbol')
    side: part(param('type'), '-', '0')
    qty: param('amount')
    qty_in_quote: is('type', 'buy-market')
    price: if(is('type', 'buy-market', 'sell-market'), '', param('price'))
    qty_in_coins: yes
    # HTX refuses the ID of a margin account unless the source names that kind of account.
    market: if(all(is('source', '', 'spot-api', 'api'), not(ends_with(path, '/auto/place'))), 'spot', 'margin')
    at_market: "is('type', 'buy-market', 'sell-market')"
    client_id: param('client-order-id')
    new_client_id: client-order-id="{client_id}"
    listed_in: "'spot'"
    borrows: ends_with(path, '/auto/place')
    trigger: if(contains('type', 'stop-limit'), param('stop-price'), '')
    trigger_when: lookup(param('operator'), 'unknown', 'gte', 'rises', 'lte', 'falls')
  # Warder follows no conditional order: its only ID is the one that the bot chooses, and may repeat or take from another order.
  # It fires when the market reaches its stop price.
  spot_algo:
    symbol: param('symbol')
    side: param('orderSide')
    qty: param('orderSize')
    quote_qty: param('orderValue')
    price: if(is('orderType', 'limit'), param('orderPrice'), '')
    qty_in_coins: yes
    market: "'spot'"
    at_market: is('orderType', 'market')
    listed_in: "'conditional'"
    trigger: if(all(on('trailingRate'), is('orderSide', 'sell')), 'trailing', param('stopPrice'))
    no_value: all(on('trailingRate'), is('orderValue', ''))
  futures:
    symbol: param('contract_code')
    side: param('side')
    qty: param('volume')
    price: if(is('type', 'market'), '', param('price'))
    market: "'linear'"
    at_market: any(is('type', 'market'), on('price_match'))
    reduce_only: all(is('position_side', '', 'both'), eq(opt(param('reduce_only')), '1'))
    margin_mode: param('margin_mode')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  # If both the stop-loss and the take-profit order have a price, it is unknown which one will be used.
  algo:
    symbol: param('contract_code')
    side: param('side')
    qty: param('volume')
    price: "if(any(is('type', 'market'), not(any(is('sl_order_price', ''), is('tp_order_price', '')))), '', param('price', 'sl_order_price', 'tp_order_price'))"
    kind: "'futures'"
  swap:
    symbol: "param('contract_code', 'symbol')"
    side: param('direction')
    qty: param('volume')
    price: if(is('order_price_type', 'limit', 'post_only', 'fok', 'ioc'), param('price', 'order_price'), '')
    market: "if(eq(part(path, '/', '1'), 'linear-swap-api'), 'linear', '')"
    kind: "'futures'"
    leverage: param('lever_rate')
    reduce_only: any(eq(opt(param('offset')), 'close'), all(starts_with(path, '/linear-swap-api/'), is('offset', '', 'both'), eq(opt(param('reduce_only')), '1')))
    at_market: any(is('order_price_type', 'market'), contains('order_price_type', 'opponent', 'optimal'))
    no_value: ends_with(path, 'track_order')
    trigger: if(ends_with(path, 'trigger_order'), param('trigger_price'), '')
    trigger_when: lookup(param('trigger_type'), 'unknown', 'ge', 'rises', 'le', 'falls')
    refuse:
      - {if: "not(eq(opt(param('price', 'order_price')), opt(param('order_price', 'price'))))", because: price and order_price must not differ}
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  swap_stop:
    symbol: param('contract_code')
    side: param('direction')
    qty: param('volume')
    price: "if(not(any(is('sl_order_price', ''), is('tp_order_price', ''))), '', param('sl_order_price', 'tp_order_price'))"
    market: if(eq(part(path, '/', '1'), 'linear-swap-api'), 'linear', '')
    kind: "'futures'"
    trigger: if(is('sl_order_price', ''), param('tp_trigger_price'), param('sl_trigger_price'))
    trigger_when: if(is('sl_order_price', ''), if(is('direction', 'sell'), 'rises', 'falls'), if(is('direction', 'sell'), 'falls', 'rises'))
    parts:
      - {role: alternative, if: "not(any(is('sl_order_price', ''), is('tp_order_price', '')))", attributes: closing_take_profit}
      - {role: alternative, if: "not(any(is('sl_order_price', ''), is('tp_order_price', '')))", attributes: closing_stop_loss}
  symbol: {symbol: "param('symbol', 'contract_code', 'contract', 'currency')"}
  cancel: {cancelled: {row_id: field('/data')}}
  cancel_by_client_id: {cancelled: {if: "is('/data', '7', '10')", client_id: param('client-order-id')}} # cancelled, or being cancelled
  cancel_batch: {cancelled: {if: "not(has('/data/failed/0'))", id: only('order-ids'), client_id: only('client-order-ids')}}
  position: {symbol: "param('symbol', 'contract_code')", kind: "'futures'"}
  amount: {symbol: param('currency'), qty: param('amount'), borrows: "ends_with(path, 'margin/orders')"}
  take_profit:
    price: param('tp_order_price')
    trigger: if(is('tp_order_price', ''), '', param('tp_trigger_price'))
    trigger_when: if(any(is('direction', 'buy'), is('side', 'buy')), 'rises', 'falls')
  stop_loss:
    price: param('sl_order_price')
    trigger: if(is('sl_order_price', ''), '', param('sl_trigger_price'))
    trigger_when: if(any(is('direction', 'buy'), is('side', 'buy')), 'falls', 'rises')
  closing_take_profit: {price: param('tp_order_price'), trigger: param('tp_trigger_price'), trigger_when: "if(is('direction', 'sell'), 'rises', 'falls')"}
  closing_stop_loss: {price: param('sl_order_price'), trigger: param('sl_trigger_price'), trigger_when: "if(is('direction', 'sell'), 'falls', 'rises')"}
  setting: {symbol: "if(single(path, '/position/mode$|_switch_position_mode$'), '', param('symbol', 'contract_code', 'currency'))", kind: "'futures'", leverage: param('lever_rate'), margin_mode: param('margin_mode')}
params:
  # Some clients also send trigger prices in parameters that the broker does not know and ignores.
  spot: account-id symbol type amount price source client-order-id self-match-prevent stop-price operator triggerPrice stopLossPrice takeProfitPrice postOnly timeInForce
  spot_algo: accountId symbol orderSide orderType orderPrice orderSize|orderValue stopPrice timeInForce clientOrderId trailingRate
  protection: >-
    tp_trigger_price tp_trigger_price_type tp_order_price tp_order_price_type tp_type tp_order_type sl_trigger_price sl_trigger_price_type
    sl_order_price sl_order_price_type sl_type sl_order_type price_protect self_match_prevent channel_code
  futures: >-
    +protection contract_code volume margin_mode position_side side time_in_force price type reduce_only client_order_id price_match
    offset
  algo: >-
    +protection contract_code volume margin_mode position_side side time_in_force price type reduce_only algo_client_order_id trigger_price
    trigger_price_type order_price_type active_price callback_rate
  swap: >-
    +protection symbol pair contract_type contract_code reduce_only client_order_id price volume direction offset lever_rate order_price_type
    trigger_type trigger_price order_price active_price callback_rate
  position: contract_code pair lever_rate margin_mode position_mode position_side margin_account symbol client_order_id assets_mode
    fee_option deduction_currency amount type currency
  withdrawal: address currency amount fee chain addr-tag client-order-id
  transfer: >-
    currency amount type symbol from to margin-account from-user from-account-type from-account to-user to-account-type to-account sub-uid
    client-order-id accountId transactId sub_uid contract_code from_margin_account to_margin_account client_order_id fromUid toUid groupId
endpoints:
  - {methods: [POST], paths: [/v1/order/orders/place, /v1/order/auto/place], class: trade, effect: increases, value: market, attributes: spot, params: +spot}
  - {methods: [POST], paths: [/v1/order/batch-orders], class: trade, effect: increases, value: market, attributes: "[spot]", params: "[spot]"}
  - {methods: [POST], paths: [/v2/algo-orders], class: trade, effect: increases, value: market, attributes: spot_algo, params: +spot_algo}
  - {methods: [POST], paths: [/v5/trade/order], class: trade, effect: increases, value: market, attributes: futures, params: +futures}
  - {methods: [POST], paths: [/v5/trade/batch_orders], class: trade, effect: increases, value: market, attributes: "[futures]", params: "[futures]"}
  - {methods: [POST], paths: [/v5/algo/order], class: trade, effect: increases, value: none, attributes: algo, params: +algo}
  - methods: [POST]
    paths:
      - /swap-api/v1/swap_lightning_close_position
      - /linear-swap-api/v1/swap_lightning_close_position
      - /linear-swap-api/v1/swap_cross_lightning_close_position
      - /api/v1/lightning_close_position
    class: trade
    effect: reduces
    attributes: swap
    params: +swap
  - methods: [POST]
    paths:
      - /swap-api/v1/swap_order
      - /swap-api/v1/swap_trigger_order
      - /swap-api/v1/swap_track_order
      - /linear-swap-api/v1/swap_order
      - /linear-swap-api/v1/swap_cross_order
      - /linear-swap-api/v1/swap_trigger_order
      - /linear-swap-api/v1/swap_cross_trigger_order
      - /linear-swap-api/v1/swap_track_order
      - /linear-swap-api/v1/swap_cross_track_order
      - /api/v1/contract_order
      - /api/v1/contract_trigger_order
      - /api/v1/contract_track_order
    class: trade
    effect: increases
    value: market
    attributes: swap
    params: +swap
  - {methods: [POST], paths: [/swap-api/v1/swap_batchorder, /linear-swap-api/v1/swap_batchorder, /linear-swap-api/v1/swap_cross_batchorder, /api/v1/contract_batchorder], class: trade, effect: increases, value: market, attributes: "orders_data[swap]", params: "orders_data[swap]"}
  - {methods: [POST], paths: [/swap-api/v1/swap_tpsl_order, /linear-swap-api/v1/swap_tpsl_order, /linear-swap-api/v1/swap_cross_tpsl_order, /api/v1/contract_tpsl_order], class: trade, effect: reduces, attributes: swap_stop, params: +swap}
  - {methods: [POST], paths: [/v5/trade/position, /v5/trade/position_all], class: trade, effect: reduces, attributes: position, params: +position}
  - methods: [POST]
    paths:
      - /v5/account/asset_mode
      - /v5/account/fee_deduction_currency
    class: trade
    effect: setting
    scope: account
    attributes: setting
    params: +position
  - methods: [POST]
    paths:
      - /v5/position/lever
      - /v5/position/mode
      - /v5/position/margin
      - /swap-api/v1/swap_switch_lever_rate
      - /linear-swap-api/v1/swap_switch_lever_rate
      - /linear-swap-api/v1/swap_cross_switch_lever_rate
      - /linear-swap-api/v1/swap_switch_position_mode
      - /linear-swap-api/v1/swap_cross_switch_position_mode
      - /api/v1/contract_switch_lever_rate
    class: trade
    effect: setting
    attributes: setting
    params: +position
  - {methods: [POST], paths: [/v1/order/orders/*/submitcancel], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v1/order/orders/submitCancelClientOrder], class: cancel, attributes: cancel_by_client_id}
  - {methods: [POST], paths: [/v1/order/orders/batchcancel], class: cancel, attributes: cancel_batch}
  - {methods: [POST], paths: [/v2/algo-orders/cancellation, /v2/algo-orders/cancel-all-after, /v1/dw/withdraw-virtual/*/cancel, /v5/trade/cancel-after, /swap-api/v1/swap-cancel-after, /linear-swap-api/v1/linear-cancel-after, /api/v1/contract-cancel-after], class: cancel}
  - methods: [POST]
    paths:
      - /v1/order/orders/batchCancelOpenOrders
      - /v5/trade/cancel_order
      - /v5/trade/cancel_batch_orders
      - /v5/trade/cancel_all_orders
      - /swap-api/v1/swap_cancel
      - /swap-api/v1/swap_cancelall
      - /swap-api/v1/swap_trigger_cancel
      - /swap-api/v1/swap_trigger_cancelall
      - /swap-api/v1/swap_tpsl_cancel
      - /swap-api/v1/swap_tpsl_cancelall
      - /swap-api/v1/swap_track_cancel
      - /swap-api/v1/swap_track_cancelall
      - /linear-swap-api/v1/swap_cancel
      - /linear-swap-api/v1/swap_cancelall
      - /linear-swap-api/v1/swap_cross_cancel
      - /linear-swap-api/v1/swap_cross_cancelall
      - /linear-swap-api/v1/swap_trigger_cancel
      - /linear-swap-api/v1/swap_cross_trigger_cancel
      - /linear-swap-api/v1/swap_trigger_cancelall
      - /linear-swap-api/v1/swap_cross_trigger_cancelall
      - /linear-swap-api/v1/swap_tpsl_cancel
      - /linear-swap-api/v1/swap_cross_tpsl_cancel
      - /linear-swap-api/v1/swap_tpsl_cancelall
      - /linear-swap-api/v1/swap_cross_tpsl_cancelall
      - /linear-swap-api/v1/swap_track_cancel
      - /linear-swap-api/v1/swap_cross_track_cancel
      - /linear-swap-api/v1/swap_track_cancelall
      - /linear-swap-api/v1/swap_cross_track_cancelall
      - /api/v1/contract_cancel
      - /api/v1/contract_cancelall
      - /api/v1/contract_trigger_cancel
      - /api/v1/contract_trigger_cancelall
      - /api/v1/contract_tpsl_cancel
      - /api/v1/contract_tpsl_cancelall
      - /api/v1/contract_track_cancel
      - /api/v1/contract_track_cancelall
    class: cancel
    attributes: symbol
  - {methods: [POST], paths: [/v5/algo/cancel_orders], class: cancel, attributes: "[symbol]"}
  - {methods: [POST], paths: [/v1/dw/withdraw/api/create], class: withdraw, attributes: amount, params: +withdrawal}
  - methods: [POST]
    paths:
      - /v1/account/transfer
      - /v2/account/transfer
      - /v1/futures/transfer
      - /v1/subuser/transfer
      - /v1/dw/transfer-in/margin
      - /v1/dw/transfer-out/margin
      - /v1/cross-margin/transfer-in
      - /v1/cross-margin/transfer-out
      - /v1/margin/orders
      - /v1/margin/orders/*/repay
      - /v1/cross-margin/orders
      - /v1/cross-margin/orders/*/repay
      - /v2/account/repayment
      - /v5/account/universal_transfer
      - /api/v1/contract_master_sub_transfer
      - /swap-api/v1/swap_master_sub_transfer
      - /linear-swap-api/v1/swap_master_sub_transfer
      - /linear-swap-api/v1/swap_transfer_inner
      - /api/v6/copyTrading/trader/transfer
    class: transfer
    attributes: amount
    params: +transfer
  - {methods: [POST], paths: [/v1/stable-coin/exchange], class: trade, effect: increases, value: none, params: quote-id}
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - methods: [POST]
    paths: [/linear-swap-api/v3/swap_switch_account_type, /linear-swap-api/v3/linear_swap_fee_switch]
    class: trade
    effect: setting
    scope: account
    params: ""
  - methods: [POST]
    paths: [/linear-swap-api/v3/fix_position_margin_change]
    class: trade
    effect: setting
    params: ""
  - methods: [POST]
    paths:
      - /v1/retail/order/place
      - /v2/c2c/offer
      - /v2/etp/creation
      - /v2/etp/redemption
      - /api/v6/copyTrading/trader/follower
      - /api/v6/copyTrading/trader/follower-settings
      - /api/v6/copyTrading/trader/config
    class: trade
    effect: increases
    value: none
    params: ""
  - {methods: [POST], paths: [/v2/c2c/repayment, /v2/c2c/transfer, /v2/point/transfer], class: transfer, params: ""}
  - {methods: [POST], paths: [/v2/c2c/cancellation, /v2/c2c/cancel-all, /v2/etp/*/cancel, /v2/etp/batch-cancel], class: cancel}
  - methods: [POST]
    paths:
      - /v2/sub-user/management
      - /v2/sub-user/creation
      - /v2/sub-user/tradable-market
      - /v2/sub-user/transferability
      - /v2/sub-user/deduct-mode
      - /api/v1/contract_sub_auth
      - /swap-api/v1/swap_sub_auth
      - /linear-swap-api/v1/swap_sub_auth
    class: keymgmt
  - {methods: [GET, POST], paths: [/api/v6/copyTrading/trader/apikey], class: keymgmt}
  - {methods: [GET, POST], paths: [/v2/user/api-key, /v2/sub-user/api-key-generation, /v2/sub-user/api-key-modification, /v2/sub-user/api-key-deletion], class: keymgmt}
  - methods: [POST]
    paths:
      - /api/v1/contract_sub_account_info_list
      - /api/v1/contract_account_info
      - /api/v1/contract_position_info
      - /api/v3/contract_financial_record_exact
      - /swap-api/v1/swap_account_info
      - /api/v1/contract_balance_valuation
      - /api/v1/contract_sub_account_list
      - /api/v1/contract_sub_account_info
      - /api/v1/contract_sub_position_info
      - /api/v1/contract_financial_record
      - /api/v1/contract_financial_record_exact
      - /api/v1/contract_user_settlement_records
      - /api/v1/contract_order_limit
      - /api/v1/contract_fee
      - /api/v1/contract_transfer_limit
      - /api/v1/contract_position_limit
      - /api/v1/contract_account_position_info
      - /api/v1/contract_master_sub_transfer_record
      - /api/v1/contract_available_level_rate
      - /api/v1/contract_order_info
      - /api/v1/contract_order_detail
      - /api/v1/contract_openorders
      - /api/v1/contract_hisorders
      - /api/v1/contract_hisorders_exact
      - /api/v1/contract_matchresults
      - /api/v1/contract_matchresults_exact
      - /api/v1/contract_trigger_openorders
      - /api/v1/contract_trigger_hisorders
      - /api/v1/contract_tpsl_openorders
      - /api/v1/contract_tpsl_hisorders
      - /api/v1/contract_relation_tpsl_order
      - /api/v1/contract_track_openorders
      - /api/v1/contract_track_hisorders
      - /api/v3/contract_financial_record
      - /api/v3/contract_hisorders
      - /api/v3/contract_hisorders_exact
      - /api/v3/contract_matchresults
      - /api/v3/contract_matchresults_exact
      - /swap-api/v1/swap_balance_valuation
      - /swap-api/v1/swap_sub_account_list
      - /swap-api/v1/swap_sub_account_info_list
      - /swap-api/v1/swap_sub_account_info
      - /swap-api/v1/swap_sub_position_info
      - /swap-api/v1/swap_financial_record
      - /swap-api/v1/swap_financial_record_exact
      - /swap-api/v1/swap_user_settlement_records
      - /swap-api/v1/swap_available_level_rate
      - /swap-api/v1/swap_order_limit
      - /swap-api/v1/swap_fee
      - /swap-api/v1/swap_transfer_limit
      - /swap-api/v1/swap_position_limit
      - /swap-api/v1/swap_master_sub_transfer_record
      - /swap-api/v1/swap_hisorders
      - /swap-api/v1/swap_hisorders_exact
      - /swap-api/v1/swap_matchresults
      - /swap-api/v1/swap_matchresults_exact
      - /swap-api/v1/swap_relation_tpsl_order
      - /swap-api/v3/swap_financial_record
      - /swap-api/v1/swap_account_position_info
      - /swap-api/v1/swap_position_info
      - /swap-api/v1/swap_order_info
      - /swap-api/v1/swap_order_detail
      - /swap-api/v1/swap_openorders
      - /swap-api/v1/swap_trigger_openorders
      - /swap-api/v1/swap_trigger_hisorders
      - /swap-api/v1/swap_tpsl_openorders
      - /swap-api/v1/swap_tpsl_hisorders
      - /swap-api/v1/swap_track_openorders
      - /swap-api/v1/swap_track_hisorders
      - /swap-api/v3/swap_financial_record_exact
      - /swap-api/v3/swap_hisorders
      - /swap-api/v3/swap_hisorders_exact
      - /swap-api/v3/swap_matchresults
      - /swap-api/v3/swap_matchresults_exact
      - /linear-swap-api/v1/swap_account_info
      - /linear-swap-api/v1/swap_cross_account_info
      - /linear-swap-api/v1/swap_position_info
      - /linear-swap-api/v1/swap_cross_position_info
      - /linear-swap-api/v1/swap_openorders
      - /linear-swap-api/v1/swap_cross_openorders
      - /linear-swap-api/v1/swap_lever_position_limit
      - /linear-swap-api/v1/swap_cross_lever_position_limit
      - /linear-swap-api/v1/swap_balance_valuation
      - /linear-swap-api/v1/swap_account_position_info
      - /linear-swap-api/v1/swap_cross_account_position_info
      - /linear-swap-api/v1/swap_sub_account_list
      - /linear-swap-api/v1/swap_cross_sub_account_list
      - /linear-swap-api/v1/swap_sub_account_info_list
      - /linear-swap-api/v1/swap_cross_sub_account_info_list
      - /linear-swap-api/v1/swap_sub_account_info
      - /linear-swap-api/v1/swap_cross_sub_account_info
      - /linear-swap-api/v1/swap_sub_position_info
      - /linear-swap-api/v1/swap_cross_sub_position_info
      - /linear-swap-api/v1/swap_financial_record
      - /linear-swap-api/v1/swap_financial_record_exact
      - /linear-swap-api/v1/swap_user_settlement_records
      - /linear-swap-api/v1/swap_cross_user_settlement_records
      - /linear-swap-api/v1/swap_available_level_rate
      - /linear-swap-api/v1/swap_cross_available_level_rate
      - /linear-swap-api/v1/swap_order_limit
      - /linear-swap-api/v1/swap_fee
      - /linear-swap-api/v1/swap_transfer_limit
      - /linear-swap-api/v1/swap_cross_transfer_limit
      - /linear-swap-api/v1/swap_position_limit
      - /linear-swap-api/v1/swap_cross_position_limit
      - /linear-swap-api/v1/swap_master_sub_transfer_record
      - /linear-swap-api/v3/swap_financial_record
      - /linear-swap-api/v3/swap_financial_record_exact
      - /linear-swap-api/v1/swap_order_info
      - /linear-swap-api/v1/swap_cross_order_info
      - /linear-swap-api/v1/swap_order_detail
      - /linear-swap-api/v1/swap_cross_order_detail
      - /linear-swap-api/v1/swap_hisorders
      - /linear-swap-api/v1/swap_cross_hisorders
      - /linear-swap-api/v1/swap_hisorders_exact
      - /linear-swap-api/v1/swap_cross_hisorders_exact
      - /linear-swap-api/v1/swap_matchresults
      - /linear-swap-api/v1/swap_cross_matchresults
      - /linear-swap-api/v1/swap_matchresults_exact
      - /linear-swap-api/v1/swap_cross_matchresults_exact
      - /linear-swap-api/v3/swap_matchresults
      - /linear-swap-api/v3/swap_cross_matchresults
      - /linear-swap-api/v3/swap_matchresults_exact
      - /linear-swap-api/v3/swap_cross_matchresults_exact
      - /linear-swap-api/v3/swap_hisorders
      - /linear-swap-api/v3/swap_cross_hisorders
      - /linear-swap-api/v3/swap_hisorders_exact
      - /linear-swap-api/v3/swap_cross_hisorders_exact
      - /linear-swap-api/v1/swap_trigger_openorders
      - /linear-swap-api/v1/swap_cross_trigger_openorders
      - /linear-swap-api/v1/swap_trigger_hisorders
      - /linear-swap-api/v1/swap_cross_trigger_hisorders
      - /linear-swap-api/v1/swap_tpsl_openorders
      - /linear-swap-api/v1/swap_cross_tpsl_openorders
      - /linear-swap-api/v1/swap_tpsl_hisorders
      - /linear-swap-api/v1/swap_cross_tpsl_hisorders
      - /linear-swap-api/v1/swap_relation_tpsl_order
      - /linear-swap-api/v1/swap_cross_relation_tpsl_order
      - /linear-swap-api/v1/swap_track_openorders
      - /linear-swap-api/v1/swap_cross_track_openorders
      - /linear-swap-api/v1/swap_track_hisorders
      - /linear-swap-api/v1/swap_cross_track_hisorders
    class: read
    attributes: symbol
  - methods: [GET]
    paths:
      - /v1/account/accounts
      - /v1/account/accounts/*
      - /v1/account/accounts/*/balance
      - /v1/account/history
      - /v2/account/**
      - /v2/reference/transact-fee-rate
      - /v1/fee/fee-rate/get
      - /v2/point/account
      - /v1/subuser/aggregate-balance
      - /v2/sub-user/user-list
      - /v2/sub-user/user-state
      - /v2/sub-user/account-list
      - /v2/sub-user/deposit-address
      - /v2/sub-user/query-deposit
      - /v2/user/uid
      - /v1/retail/order/list
      - /v1/query/deposit-withdraw
      - /v1/order/**
      - /v2/algo-orders/**
      - /v1/margin/**
      - /v1/cross-margin/**
      - /v5/account/**
      - /v5/algo/**
      - /v5/position/**
      - /v5/trade/**
      - /v5/market/assets_deduction_currency
      - /v5/market/multi_assets_margin
      - /v5/market/risk/limit
      - /v1/points/**
      - /v1/query/withdraw/client-order-id
      - /v1/stable-coin/**
      - /v1/stable_coin/exchange_rate
      - /v2/c2c/**
      - /v2/etp/**
      - /v2/invitee/rebate/**
      - /v2/reference/currencies
      - /api/v1/contract_sub_auth_list
      - /api/v1/contract_api_trading_status
      - /swap-api/v1/swap_sub_auth_list
      - /swap-api/v1/swap_api_trading_status
      - /linear-swap-api/v1/swap_sub_auth_list
      - /linear-swap-api/v1/swap_api_trading_status
      - /linear-swap-api/v1/swap_cross_position_side
      - /linear-swap-api/v1/swap_position_side
      - /linear-swap-api/v3/unified_account_info
      - /linear-swap-api/v3/fix_position_margin_change_record
      - /linear-swap-api/v3/swap_unified_account_type
      - /linear-swap-api/v3/linear_swap_overview_account_info
      - /api/v6/copyTrading/trader/**
    class: read
    attributes: symbol
environments:
  - {name: production, hosts: [api.hbdm.com, api.hbdm.vn, api.huobi.pro, api-aws.huobi.pro]} # Warder finds contracts at the first
  - {name: bittrade, hosts: [api-cloud.bittrade.co.jp], replace: {api.huobi.pro: api-cloud.bittrade.co.jp}, without_paths: [/v2/**]}
account: # the branch v1_en of github.com/huobiapi/docs
  empty: "[]"
  selectors: account-id symbol side types direct size start-time AccessKeyId SignatureMethod SignatureVersion Timestamp Signature
  ok: all(not(is('/status', 'error')), is('/code', '', '200'))
  rejected: >-
    any(single(field('/err-code', '/data/0/err-code'), '^(account-|api-signature-|base-symbol-|invalid-|validation-|order-(limit|market|value|order|etp|stop|price|holding|amount|account))'),
      is('/err-code', 'bad-request', 'base-argument-unsupported', 'base-operation-forbidden', 'base-request-exceed-frequency-limit', 'rate-too-many-requests',
        'order-disabled', 'order-invalid-price', 'order-source-invalid', 'order-type-invalid'))
  key_rejected: all(is('/err-code', 'api-signature-not-valid'), not(contains('/err-msg', 'time')))
  key: # only a request of the main user says whether a key may withdraw
    - request: {url: "https://api.huobi.pro/v1/account/accounts", row: ""}
      account_id: find('/data', '/type', 'spot', '/id')
  quotas:
    - {for: [/order/history, /algo-orders, /deposit-withdraw], limit: 20, window: 2s, per_path: true}
    - {for: [/order/openOrders, /order/orders/], limit: 50, window: 2s, per_path: true}
    - {for: /account/accounts, limit: 100, window: 2s, per_path: true}
  test_orders:
    - markets: [spot]
      <<: &place {method: POST, url: "https://api.huobi.pro/v1/order/orders/place"}
      body: '{"account-id":"{account_id}","symbol":"{symbol}","type":"buy-limit-maker","amount":"{qty}","price":"{price}","client-order-id":"{client_id}"}'
      cancel: {method: POST, url: "https://api.huobi.pro/v1/order/orders/{id}/submitcancel", body: "{}"}
  closing:
    orders:
      - markets: [spot]
        <<: *place
        body: '{"account-id":"{account_id}","symbol":"{symbol}","type":"sell-market","amount":"{qty}","client-order-id":"{client_id}"}'
      - markets: [spot]
        <<: *place
        body: '{"account-id":"{account_id}","symbol":"{symbol}","type":"sell-ioc","amount":"{qty}","price":"{price}","client-order-id":"{client_id}"}'
    stops:
      - list: spot
        if: contains('/type', 'stop-limit')
        <<: *place
        body: >-
          {"account-id":"{field:/account-id}","symbol":"{symbol}","type":"{field:/type}","amount":"{qty}","price":"{price}",
          "stop-price":"{trigger}","operator":"{field:/operator}","client-order-id":"{client_id}"}
      - list: spot
        <<: *place
        body: '{"account-id":"{field:/account-id}","symbol":"{symbol}","type":"sell-limit","amount":"{qty}","price":"{price}","client-order-id":"{client_id}"}'
    lots:
      - markets: [spot, margin]
        request: {url: "https://api.huobi.pro/v1/common/symbols", rows: /data}
        skip: not(eq(field('/symbol'), symbol))
        status: if(all(is('/state', 'online'), not(is('/api-trading', 'disabled'))), '', 'halted')
        decimals: field('/amount-precision')
        min_qty: max(number('/sell-market-min-order-amt'), number('/limit-order-min-order-amt'), number('/min-order-amt'))
        min_value: number('/min-order-value')
        max_qty: number('/sell-market-max-order-amt')
        max_limit_qty: number('/limit-order-max-order-amt')
        tick_decimals: field('/price-precision')
        base: upper(field('/base-currency'))
        quote: upper(field('/quote-currency'))
  orders:
    - name: conditional
      read_first: true
      market: spot
      open: {url: "https://api.huobi.pro/v2/algo-orders/opening?limit=500", rows: /data, next_page: {cursor: field('/nextId'), param: fromId}}
      order:
        id: field('/clientOrderId')
        symbol: field('/symbol')
        side: field('/orderSide')
        qty: field('/orderSize')
        quote_qty: field('/orderValue')
        price: if(is('/orderType', 'limit'), field('/orderPrice'), '')
        trigger: field('/stopPrice')
        created: field('/orderOrigTime')
      cancel: {method: POST, url: "https://api.huobi.pro/v2/algo-orders/cancellation", body: '{"clientOrderIds":[{orders}]}', order: '"{id}"', batch: 50}
    - name: spot # with the orders of the margin accounts
      market: spot
      open: {url: "https://api.huobi.pro/v1/order/openOrders?size=500&direct=next", rows: /data, limit: 500, next_page: {cursor: last('/id'), param: from}}
      order: # only the list of open orders spells "filled" right
        id: field('/id')
        client_id: field('/client-order-id')
        symbol: field('/symbol')
        market: if(contains('/source', 'margin'), 'margin', 'spot')
        side: part(field('/type'), '-', '0')
        qty: if(is('/type', 'buy-market'), '', field('/amount'))
        quote_qty: if(is('/type', 'buy-market'), field('/amount'), '')
        price: if(contains('/type', 'market'), '', field('/price'))
        trigger: field('/stop-price')
        trigger_when: lookup(field('/operator'), 'unknown', 'gte', 'rises', 'lte', 'falls')
        filled: field('/filled-amount', '/field-amount')
        cost: field('/filled-cash-amount', '/field-cash-amount')
        created: field('/created-at')
        ended: is('/state', 'filled', 'canceled', 'partial-canceled')
        skip: contains('/type', 'grid') # the API cannot cancel the orders of HTX's own grids
      lookup: {url: "https://api.huobi.pro/v1/order/orders/{id}", row: /data, not_found: &not_found "is('/err-code', 'base-record-invalid', 'base-not-found', 'not-found')"}
      recent: &history # of 48 hours; HTX refuses an earlier start-time
        url: https://api.huobi.pro/v1/order/history?symbol={symbol}&size=100
        rows: /data
        next_page: {cursor: "if(has('/next-time'), field('/next-time'), last('/next-time'))", param: end-time}
      history: {<<: *history, url: "https://api.huobi.pro/v1/order/history?size=100"}
      fees: # a negative fee is a rebate, which HTX pays later; a point pays a fee of one USDT
        request: {url: "https://api.huobi.pro/v1/order/orders/{id}/matchresults", rows: /data, not_found: *not_found}
        qty: number('/filled-amount')
        fee: if(eq(upper(field('/fee-currency')), base_of(symbol)), max(number('/filled-fees'), '0'), '0')
        quote_fee: if(eq(upper(field('/fee-currency')), quote_of(symbol)), max(number('/filled-fees'), '0'), '0')
        other_fee: number('/filled-points')
        other_fee_asset: if(is('/fee-deduct-currency', 'hbpoint'), 'USDT', field('/fee-deduct-currency'))
      cancel: {method: POST, url: "https://api.huobi.pro/v1/order/orders/batchcancel", body: '{"order-ids":[{orders}]}', order: '"{id}"', batch: 50}
  not_covered: [futures, grid bots]
  balances: # each coin has a row for its free part, and one for its locked part
    - request: {url: "https://api.huobi.pro/v1/account/accounts/{account_id}/balance", rows: /data/list}
      asset: field('/currency')
      amount: field('/balance')
      available: if(is('/type', 'trade'), field('/balance'), '0')
      skip: not(is('/type', 'trade', 'frozen'))
  withdrawals:
    - request:
        url: https://api.huobi.pro/v1/query/deposit-withdraw?type=withdraw&direct=next&size=100
        rows: /data
        limit: 100
        next_page: {cursor: last('/id'), param: from}
        no_access: is('/err-code', 'base-operation-forbidden') # a sub-user cannot list withdrawals
      id: field('/id')
      asset: upper(field('/currency'))
      amount: neg(number('/amount'))
      time: field('/created-at')
batches:
  - paths: [/v1/order/batch-orders]
    errors: {/data: '{"client-order-id":"{param:client-order-id}","err-code":"api-signature-not-valid","err-msg":"API key has no permission: {message}"}'}
    answer: '{"status":"ok","data":[]}'
  - paths: [/v5/trade/batch_orders]
    errors: {/data: '{"code":1220,"message":"{message}","client_order_id":"{param:client_order_id}"}'}
    answer: '{"code":200,"message":"Success","data":[],"ts":"{time_number}"}'
    time_unit: ms
  - paths: [/swap-api/v1/swap_batchorder, /linear-swap-api/v1/swap_batchorder, /linear-swap-api/v1/swap_cross_batchorder, /api/v1/contract_batchorder]
    errors: {/data/errors: '{"index":0,"err_code":1220,"err_msg":"{message}"}'}
    accepted: /data/success
    number: index
    first_number: 1
    answer: '{"status":"ok","data":{"errors":[],"success":[]},"ts":"{time_number}"}'
    time_unit: ms
refusals:
  - {paths: [/v2/**], status: 200, body: '{"status":"error","code":2002,"message":"API key has no permission: {message}"}'}
  - {hosts: [api.hbdm.com, api.hbdm.vn], status: 200, body: '{"status":"error","err_code":1220,"err_msg":"API key has no permission: {message}","ts":0}'}
  - {status: 200, body: '{"status":"error","err-code":"api-signature-not-valid","err-msg":"API key has no permission: {message}","data":null}'}
redact: [secretKey]
test_fields:
  htx: &fields {api_key: apiKey, secret: secret}
  bittrade: *fields

notes:
  rate_limits: only for spot
  review_fills: spot, margin
  review_outflows: withdrawals
