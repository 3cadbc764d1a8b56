# WOOFi Pro, ModeTrade and other exchanges that use Orderly. orderly.network/docs/build-on-omnichain/evm-api/api-authentication
name: woofipro
title: WOOFi Pro
order_id: [/data/order_id, /data/rows/0/order_id]
hosts: [api-evm.orderly.org, testnet-api-evm.orderly.org, api.orderly.org, testnet-api.orderly.org]
spelling: {futures: "PERP_{base}_{quote}"}
secret_fields: {api_key: utf8, orderly_secret: seed base58, account_id: utf8}
clock: {unit: ms, window: 60s}
schemes:
  - name: v1
    signature_covers: [method, path, query, body]
    strip: ["header:orderly-key", "header:orderly-signature", "header:orderly-account-id"]
    insert: [{at: "header:orderly-timestamp", value: ts, if_absent: true}]
    time: header('orderly-timestamp')
    let: [{name: target, is: "if(empty(query), path, cat(path, '?', query_decoded))"}]
    sign: ed25519(cred('orderly_secret'), cat(header('orderly-timestamp'), method, target, body))
    place:
      - {at: "header:orderly-account-id", value: cred('account_id')}
      - {at: "header:orderly-key", value: "if(eq(part(cred('api_key'), ':', '0'), 'ed25519'), cred('api_key'), cat('ed25519:', cred('api_key')))"}
      - {at: "header:orderly-signature", value: b64url(signature)}
attributes:
  # order_quantity is in coins, and order_amount is an amount of money. Without order_price, an order of the type IOC or FOK is a market order.
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('order_quantity')
    quote_qty: param('order_amount')
    price: if(is('order_type', 'LIMIT', 'IOC', 'FOK', 'POST_ONLY'), param('order_price'), '')
    qty_in_coins: yes
    kind: "'futures'"
    amends: eq(method, 'PUT')
    reduce_only: all(eq(method, 'POST'), eq(opt(param('reduce_only')), 'true'))
    at_market: is('order_type', 'MARKET')
  # An order with a trigger can have further orders, which fill at any price.
  algo:
    symbol: param('symbol')
    side: param('side')
    qty: param('quantity')
    price: if(is('type', 'LIMIT'), param('price'), '')
    kind: "'futures'"
    reduce_only: >-
      any(all(is('algo_type', 'STOP'), eq(opt(param('reduce_only')), 'true')),
      all(is('algo_type', 'POSITIONAL_TP_SL', 'TP_SL'),
      eq(opt(json('/child_orders/0/reduce_only')), 'true'), empty(opt(json_raw('/child_orders/0/child_orders'))),
      any(eq(count('child_orders'), '1'), all(eq(count('child_orders'), '2'),
      eq(opt(json('/child_orders/1/reduce_only')), 'true'), empty(opt(json_raw('/child_orders/1/child_orders')))))))
    at_market: all(is('algo_type', 'STOP'), is('type', 'MARKET'))
  algo_edit: {qty: param('quantity'), price: param('price'), kind: "'futures'", amends: yes}
  symbol: {symbol: "param('symbol', 'balance_token')"}
  cancel: {symbol: param('symbol')}
  # The amount is in the token's smallest unit.
  message: {symbol: param('token'), qty: param('amount')}
  setting: {symbol: param('symbol'), kind: "'futures'", leverage: param('leverage'), margin_mode: "param('margin_mode', 'default_margin_mode')"}
  any_futures: {kind: "'futures'"}
params:
  # Some clients also send parameters that the broker does not know and ignores.
  ignored: stopLossPrice takeProfitPrice trailingPercent trailingAmount trailingTriggerPrice hedged marginMode leverage stopPrice
  order: >-
    symbol side order_type order_price order_quantity|order_amount visible_quantity reduce_only slippage level post_only_adjust client_order_id
    order_tag margin_mode +ignored
  algo: >-
    symbol side algo_type type quantity price trigger_price trigger_price_type reduce_only visible_quantity client_order_id order_tag is_activated
    margin_mode child_orders[child] +ignored
  child: symbol side algo_type type quantity price trigger_price trigger_price_type reduce_only child_orders[stop]
  stop: symbol side algo_type type quantity price trigger_price trigger_price_type reduce_only
  signed: signature userAddress verifyingContract message{message}
  message: brokerId chainId chainType receiver token amount withdrawNonce settleNonce transferNonce timestamp
endpoints:
  # These also need a signature of the user's wallet. An internal transfer can go to any account.
  - methods: [POST]
    paths: [/v1/withdraw_request, /v1/delegate_withdraw_request, /v1/internal_transfer, /v2/internal_transfer]
    class: withdraw
    attributes: "message{message}"
    params: +signed
  - {methods: [POST], paths: [/v1/settle_pnl, /v1/delegate_settle_pnl], class: transfer, params: +signed}
  - {methods: [POST], paths: [/v1/order], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [PUT], paths: [/v1/order], class: trade, effect: increases, value: stated, attributes: order, params: +order order_id}
  - {methods: [POST], paths: [/v1/batch-order], class: trade, effect: increases, value: stated, attributes: "orders[order]", params: "orders[order]"}
  - {methods: [POST], paths: [/v1/algo/order], class: trade, effect: increases, value: none, attributes: algo, params: +algo}
  - {methods: [PUT], paths: [/v1/algo/order], class: trade, effect: increases, value: none, attributes: algo_edit, params: order_id quantity price trigger_price triggerPrice order_tag client_order_id}
  - methods: [POST]
    paths: [/v1/client/leverage, /v1/client/leverages, /v1/client/margin_mode, /v1/position_margin]
    class: trade
    effect: setting
    attributes: setting
    params: symbol leverage margin_mode default_margin_mode amount type
  # The parameters of these endpoints were not verified, so Warder refuses requests that have any.
  - {methods: [POST], paths: [/v1/client/maintenance_config], class: trade, effect: setting, scope: account, params: ""}
  - {methods: [POST], paths: [/v1/liquidation, /v1/claim_insurance_fund], class: trade, effect: increases, value: none, attributes: any_futures, params: ""}
  - methods: [DELETE]
    paths:
      - /v1/order
      - /v1/orders
      - /v1/batch-order
      - /v1/client/order
      - /v1/client/batch-order
      - /v1/algo/order
      - /v1/algo/orders
      - /v1/algo/client/order
    class: cancel
    attributes: cancel
  - {methods: [POST], paths: [/v1/order/cancel_all_after], class: cancel, sets_timer: true}
  # Keys, wallets that may act for the account, and the fees of other people
  - methods: [POST]
    paths:
      - /v1/orderly_key
      - /v1/client/set_orderly_key_ip_restriction
      - /v1/client/reset_orderly_key_ip_restriction
      - /v1/delegate_signer
      - /v1/delegate_orderly_key
      - /v1/broker/fee_rate/*
      - /v1/referral/create
      - /v1/referral/update
      - /v1/referral/bind
      - /v1/referral/edit_split
      - /v1/referral/edit_referee_description
      - /v1/referral/multi_level/admin
      - /v1/referral/multi_level/admin/update
      - /v1/referral/multi_level/admin/*/affiliate
      - /v1/referral/multi_level/claim_code
      - /v1/referral/multi_level/rebate_rate/*
    class: keymgmt
  - {methods: [POST], paths: [/v1/notification/inbox/mark_read, /v1/notification/inbox/mark_read_all], class: read}
  - methods: [GET]
    paths:
      - /v1/client/**
      - /v1/order/*
      - /v1/order/*/trades
      - /v1/orders
      - /v1/algo/**
      - /v1/trade/*
      - /v1/trades
      - /v1/liquidations
      - /v1/asset/history
      - /v1/withdraw_nonce
      - /v1/settle_nonce
      - /v1/transfer_nonce
      - /v1/internal_transfer_history
      - /v1/pnl_settlement/history
      - /v1/volume/**
      - /v1/positions
      - /v1/positions_lite
      - /v1/position_history
      - /v1/account_info
      - /v1/position/*
      - /v1/funding_fee/history
      - /v1/notification/**
      - /v1/broker/**
      - /v1/referral/**
      - /v1/orderbook/*
      - /v1/kline
      - /v1/tv/kline_history
      - /v1/staking/**
    class: read
    attributes: symbol
batches:
  - paths: [/v1/batch-order]
    errors: {/data/rows: '{"order_id":null,"client_order_id":"{param:client_order_id}","error_message":"{message}"}'}
refusals:
  - {methods: [POST, PUT], paths: [/v1/order, /v1/batch-order, /v1/algo/order], status: 400, body: '{"success":false,"code":-1102,"message":"{message}"}'}
  - {status: 400, body: '{"success":false,"code":-1002,"message":"{message}"}'}
test_fields:
  woofipro: &fields {api_key: apiKey, orderly_secret: secret, account_id: accountId}
  modetrade: *fields
