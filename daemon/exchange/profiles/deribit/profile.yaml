# Deribit, with a signature in the Authorization header. docs.deribit.com/articles/authentication
name: deribit
title: Deribit
entry_forms:
  futures: an order without reduce_only, or an amendment, at another node than the earlier orders, and an amendment by label or over FIX
order_id: [/result/order/order_id]
hosts: [www.deribit.com, test.deribit.com]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 60s}
rpc_method: /method
schemes:
  # The login method public/auth accepts a signature of any text that the client chooses, and so also the signature of a
  # request. Anyone who has a signed request can log in with it and then do everything that the API key permits.
  - name: deri-hmac-sha256
    signature_covers: []
    match: {methods: [GET, POST]}
    strip: ["header:Authorization"]
    let:
      - {name: timestamp, is: "if(empty(opt(stripped('header:Authorization'))), ts, part(part(stripped('header:Authorization'), 'ts=', '1'), ',', '0'))"}
      - {name: nonce, is: "if(empty(opt(stripped('header:Authorization'))), rand, part(part(stripped('header:Authorization'), 'nonce=', '1'), ',', '0'))"}
      - {name: target, is: "if(empty(query), path, cat(path, '?', query))"}
    time: timestamp
    sign: hmac('sha256', cred('secret'), cat(timestamp, '\n', nonce, '\n', method, '\n', target, '\n', body, '\n'))
    place:
      - at: "header:Authorization"
        value: >- # clients differ in the order of the last two parts
          cat('deri-hmac-sha256 id=', cred('api_key'), ',ts=', timestamp, if(single(opt(stripped('header:Authorization')), ',nonce=.*,sig='),
          cat(',nonce=', nonce, ',sig=', hex(signature)), cat(',sig=', hex(signature), ',nonce=', nonce)))
markets:
  all: # the amount of an inverse future is in dollars
    kind: futures
    symbol: "{base}_{quote}-PERPETUAL"
    ticker: {url: "https://{host}/api/v2/public/ticker?instrument_name={symbol}", price: /result/last_price}
    contracts: {url: "https://{host}/api/v2/public/get_instrument?instrument_name={symbol}", size: "1", type: /result/instrument_type, inverse: [reversed]}
attributes:
  # The path gives the side. If advanced is set, an option's price is in another unit. The parameter contracts has another unit than amount.
  order: &order
    symbol: param('instrument_name')
    side: part(path, '/', '4')
    qty: param('amount')
    price: if(any(on('advanced'), not(is('type', '', 'limit', 'stop_limit', 'take_limit'))), '', param('price'))
    # Amounts of BTC_USDC and BTC_USDC-PERPETUAL are in coins, those of BTC-PERPETUAL in dollars. Names of options have three parts.
    qty_in_coins: "all(not(empty(opt(part(part(param('instrument_name'), '-', '0'), '_', '1')))), empty(opt(part(param('instrument_name'), '-', '2'))))"
    reduce_only: "all(eq(opt(param('reduce_only')), 'true'), not(empty(opt(part(param('instrument_name'), '-', '1')))))" # names of spot instruments have one part
    exit_flag: reduce_only=true
    market: "if(empty(opt(part(param('instrument_name'), '-', '2'))), 'all', '')"
    kind: if(contains('instrument_name', '-'), if(empty(opt(part(param('instrument_name'), '-', '2'))), 'futures', 'options'), 'spot')
    at_market: any(is('type', 'market', 'trailing_stop'), all(is('type', 'stop_market', 'take_market'), positive(opt(param('trigger_price')))))
    no_value: is('type', 'trailing_stop')
    trigger: if(is('type', 'stop_limit', 'stop_market', 'take_limit', 'take_market'), param('trigger_price'), '')
    trigger_when: if(contains('type', 'stop'), if(ends_with(path, '/sell'), 'falls', 'rises'), if(ends_with(path, '/sell'), 'rises', 'falls'))
  # edit changes the order with the given id, whatever the instrument is. edit_by_label searches only orders of the instrument.
  edit: &edit
    symbol: if(eq(path, '/api/v2/private/edit'), '', param('instrument_name'))
    qty: param('amount')
    price: if(on('advanced'), '', param('price'))
    trigger: param('trigger_price')
    trigger_when: "'unknown'"
    amends: yes
    # Deribit does not say whether an order keeps reduce_only if a change leaves it out.
    amended_id: if(all(is('reduce_only', 'true'), is('advanced', ''), is('label', ''), is('contracts', '')), param('order_id'), '')
    exit_flag: reduce_only=true
  # In JSON-RPC, the method says what the path says.
  order_message:
    <<: *order
    side: part(json('/method'), '/', '1')
    trigger_when: if(contains('type', 'stop'), if(ends_with(json('/method'), '/sell'), 'falls', 'rises'), if(ends_with(json('/method'), '/sell'), 'rises', 'falls'))
  edit_message:
    <<: *edit
    symbol: if(eq(json('/method'), 'private/edit'), '', param('instrument_name'))
  close:
    symbol: param('instrument_name')
    price: if(is('type', 'market'), '', param('price'))
    market: if(empty(opt(part(param('instrument_name'), '-', '2'))), 'all', '')
    kind: if(contains('instrument_name', '-'), if(empty(opt(part(param('instrument_name'), '-', '2'))), 'futures', 'options'), 'spot')
  # The direction is that of the maker. It is not clear which side this account has.
  leg: {symbol: param('instrument_name'), qty: param('amount'), price: param('price')}
  symbol: {symbol: "param('instrument_name', 'currency')"}
  amount: {symbol: param('currency'), qty: param('amount')}
  # In FIX, sizes count contracts, unless QtyType (854) is 0. Limits need the amount as in REST. A contract of an inverse future is 10 dollars
  # for BTC and 1 dollar for ETH. Other contracts have sizes that Warder does not know.
  fix_order:
    <<: &fix_instrument
      derived:
        unit: >-
          if(is('854', '0'), '1', if(single(param('55'), '^BTC-[^-]+$'), '10', if(single(param('55'), '^ETH-[^-]+$'), '1', '')))
      symbol: param('55')
      qty_in_coins: "all(not(empty(opt(part(part(param('55'), '-', '0'), '_', '1')))), empty(opt(part(param('55'), '-', '2'))))"
      market: "if(empty(opt(part(param('55'), '-', '2'))), 'all', '')"
      kind: if(contains('55', '-'), if(empty(opt(part(param('55'), '-', '2'))), 'futures', 'options'), 'spot')
    side: lookup(opt(param('54')), 'unknown', '1', 'buy', '2', 'sell')
    qty: times(param('38'), param('unit'))
    price: if(all(is('100012', ''), is('40', '', '2', '4')), param('44'), '')
    at_market: is('40', '1', 'K', 'S')
    trigger: param('99')
    trigger_when: "'unknown'"
    no_value: any(is('40', 'J'), not(is('211', '')), not(is('1094', '')))
    reduce_only: all(contains('18', 'E'), contains('55', '-'))
    exit_flag: 18="E"
    client_id: param('11')
    refuse:
      - {if: "not(single(opt(param('40')), '^[124KJS]?$'))", because: "OrdType (40) must be 1, 2, 4, K, J or S"}
      - {if: "not(single(opt(param('18')), '^[6AE ]*$'))", because: "ExecInst (18) can have 6, A and E"}
      - {if: "not(is('854', '', '0', '1'))", because: QtyType (854) must be 0 or 1}
  fix_change: {price: "if(is('100012', ''), param('44'), '')", amends: yes}
  # A side without a price or a size keeps that of the earlier quote, and so has no value.
  fix_quote:
    <<: *fix_instrument
    side: if(all(is('132', ''), is('134', '')), 'sell', 'buy')
    qty: times(if(all(is('132', ''), is('134', '')), param('135'), param('134')), param('unit'))
    price: if(all(is('132', ''), is('134', '')), param('133'), param('132'))
    parts: [{role: additional, if: "not(any(all(is('132', ''), is('134', '')), all(is('133', ''), is('135', ''))))", attributes: fix_offer}]
    refuse: [{if: "not(single(opt(param('18')), '^[6A ]*$'))", because: ExecInst (18) of a quote can have 6 and A}]
  fix_offer: {side: "'sell'", qty: "times(param('135'), param('unit'))", price: param('133')}
params:
  fix_order: 11 18 21 38 40 44 54 55 59 60 62 99 211 854 1088 1094 1138 5127 9008 100010 100012
  fix_quote_set: 302 304 295[fix_quote]
  fix_quote: 299 55 132 133 134 135 18
  fix_entry_type: "269"
  fix_symbol: "55"
  # Some clients also send trigger prices in parameters that the broker does not know and ignores.
  order: >-
    instrument_name amount|contracts type label price time_in_force display_amount refresh_amount max_show post_only reject_post_only
    reduce_only trigger_price trigger_offset trigger mmp valid_until linked_order_type trigger_fill_condition advanced triggerPrice
    stopLossPrice takeProfitPrice
  edit: >-
    order_id label instrument_name amount|contracts price post_only reject_post_only reduce_only advanced trigger_price trigger_offset mmp
    valid_until display_amount refresh_amount
  leg: instrument_name direction price amount
  quote: quote_set_id instrument_name ask{price_level} bid{price_level}
  price_level: price amount
  address: >-
    currency type address label tfa agreed personal extra_currencies[] beneficiary_vasp_name beneficiary_vasp_did beneficiary_vasp_website
    beneficiary_first_name beneficiary_last_name beneficiary_company_name beneficiary_address
  deposit: currency user_id address tx_hash
  originator: is_personal company_name first_name last_name address
  message: jsonrpc id method
  login: grant_type timestamp nonce data scope state refresh_token
  close: instrument_name type price
  mass_quote: quote_id mmp_group quotes[quote] wait detailed
endpoints:
  - {methods: [GET], paths: [/api/v2/private/buy, /api/v2/private/sell], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [GET], paths: [/api/v2/private/edit, /api/v2/private/edit_by_label], class: trade, effect: increases, value: none, attributes: edit, params: +edit}
  - {methods: [GET], paths: [/api/v2/private/close_position], class: trade, effect: reduces, attributes: close, params: +close}
  # verify_block_trade returns a signature with which the counterparty can execute the trade.
  - {methods: [GET], paths: [/api/v2/private/execute_block_trade, /api/v2/private/verify_block_trade], class: trade, effect: increases, value: none, attributes: "trades[leg]", params: "timestamp nonce role trades[leg] counterparty_signature"}
  - {methods: [GET], paths: [/api/v2/private/approve_block_trade], class: trade, effect: increases, value: none, params: timestamp nonce role}
  - {methods: [GET], paths: [/api/v2/private/mass_quote], class: trade, effect: increases, value: none, attributes: "quotes[symbol]", params: +mass_quote}
  - {methods: [GET], paths: [/api/v2/private/set_mmp_config], class: trade, effect: setting, scope: account, params: index_name mmp_group interval frozen_time quantity_limit delta_limit vega_limit max_quote_quantity block_rfq}
  - {methods: [GET], paths: [/api/v2/private/reset_mmp], class: trade, effect: setting, params: index_name mmp_group interval frozen_time quantity_limit delta_limit vega_limit max_quote_quantity block_rfq}
  - {methods: [GET], paths: [/api/v2/private/cancel, /api/v2/private/cancel_all, /api/v2/private/cancel_all_by_instrument, /api/v2/private/cancel_all_by_currency, /api/v2/private/cancel_by_label, /api/v2/private/cancel_withdrawal, /api/v2/private/cancel_quotes, /api/v2/private/cancel_transfer_by_id, /api/v2/private/reject_block_trade, /api/v2/private/invalidate_block_trade_signature], class: cancel, attributes: symbol}
  # These name no single symbol: currency can be a list.
  - {methods: [GET], paths: [/api/v2/private/cancel_all_by_currency_pair, /api/v2/private/cancel_all_by_kind_or_type], class: cancel}
  - {methods: [GET], paths: [/api/v2/private/withdraw], class: withdraw, attributes: amount, params: currency address amount priority tfa network}
  - {methods: [GET], paths: [/api/v2/private/submit_transfer_to_user], class: withdraw, attributes: amount, params: currency amount destination tfa}
  - {methods: [GET], paths: [/api/v2/private/submit_transfer_to_subaccount, /api/v2/private/submit_transfer_between_subaccounts], class: transfer, attributes: amount, params: currency amount destination source}
  # Withdrawals go to addresses in the address book.
  - {methods: [GET], paths: [/api/v2/private/add_to_address_book, /api/v2/private/update_in_address_book, /api/v2/private/remove_from_address_book], class: withdraw, params: +address}
  # Moves positions between sub-accounts.
  - {methods: [GET], paths: [/api/v2/private/move_positions], class: transfer, params: "currency source_uid target_uid trades[leg]"}
  - {methods: [GET], paths: [/api/v2/private/set_clearance_originator], class: transfer, params: "deposit_id{deposit} originator{originator}"}
  # Some clients also send a network, which the broker does not know and ignores.
  - {methods: [GET], paths: [/api/v2/private/create_deposit_address], class: transfer, attributes: symbol, params: currency network}
  # API keys, sub-accounts and settings of the account
  - methods: [GET]
    paths:
      - /api/v2/private/create_api_key
      - /api/v2/private/edit_api_key
      - /api/v2/private/list_api_keys
      - /api/v2/private/remove_api_key
      - /api/v2/private/reset_api_key
      - /api/v2/private/enable_api_key
      - /api/v2/private/disable_api_key
      - /api/v2/private/change_api_key_name
      - /api/v2/private/change_scope_in_api_key
      - /api/v2/private/set_api_key_as_default
      - /api/v2/private/create_subaccount
      - /api/v2/private/remove_subaccount
      - /api/v2/private/change_subaccount_name
      - /api/v2/private/set_email_for_subaccount
      - /api/v2/private/set_password_for_subaccount
      - /api/v2/private/disable_tfa_for_subaccount
      - /api/v2/private/toggle_subaccount_login
      - /api/v2/private/toggle_notifications_from_subaccount
      - /api/v2/private/set_disabled_trading_products
      - /api/v2/private/enable_affiliate_program
      - /api/v2/private/set_email_language
      - /api/v2/private/set_announcement_as_read
      - /api/v2/private/get_jwt # returns a token that identifies the user
    class: keymgmt
  - {methods: [GET], paths: [/api/v2/private/logout, /api/v2/private/enable_cancel_on_disconnect, /api/v2/private/disable_cancel_on_disconnect], class: cancel}
  - {methods: [GET], paths: ["/api/v2/private/get_*", /api/v2/private/subscribe, /api/v2/private/unsubscribe, /api/v2/private/unsubscribe_all, /api/v2/private/simulate_portfolio, /api/v2/private/simulate_block_trade], class: read, attributes: symbol}
  # The same methods as JSON-RPC, which nautilus_trader sends. The WebSocket shares these rows.
  - &place_call {<<: &json_rpc {methods: [POST], paths: [/api/v2]}, rpc_methods: [private/buy, private/sell], class: trade, effect: increases, value: market, attributes: "params{order_message}", params: "+message params{order}"}
  - &change_call {<<: *json_rpc, rpc_methods: [private/edit, private/edit_by_label], class: trade, effect: increases, value: none, attributes: "params{edit_message}", params: "+message params{edit}"}
  - &close_call {<<: *json_rpc, rpc_methods: [private/close_position], class: trade, effect: reduces, attributes: "params{close}", params: "+message params{close}"}
  - &quote_call {<<: *json_rpc, rpc_methods: [private/mass_quote], class: trade, effect: increases, value: none, attributes: "params/quotes[symbol]", params: "+message params{mass_quote}"}
  - &cancel_call
    <<: *json_rpc
    rpc_methods: [
      private/cancel, private/cancel_all, private/cancel_all_by_instrument, private/cancel_all_by_currency, private/cancel_by_label, private/cancel_quotes,
      private/enable_cancel_on_disconnect, private/disable_cancel_on_disconnect, private/logout]
    class: cancel
    attributes: "params{symbol}"
    params: "+message params{*}"
  - &cancel_many_call {<<: *json_rpc, rpc_methods: [private/cancel_all_by_currency_pair, private/cancel_all_by_kind_or_type], class: cancel, params: "+message params{*}"}
  - &read_call
    <<: *json_rpc
    rpc_methods: [
      private/subscribe, private/unsubscribe, private/unsubscribe_all, public/subscribe, public/unsubscribe, public/unsubscribe_all,
      public/hello, public/test, public/set_heartbeat, public/disable_heartbeat, public/get_time, public/status,
      public/ticker, public/get_order_book, public/get_instrument, public/get_instruments, public/get_currencies, public/get_index_price,
      public/get_book_summary_by_currency, public/get_book_summary_by_instrument, public/get_last_trades_by_instrument, public/get_tradingview_chart_data,
      private/get_account_summary, private/get_account_summaries, private/get_position, private/get_positions, private/get_margins,
      private/get_order_state, private/get_order_state_by_label, private/get_open_orders, private/get_open_orders_by_currency,
      private/get_open_orders_by_instrument, private/get_open_orders_by_label, private/get_order_history_by_currency,
      private/get_order_history_by_instrument, private/get_user_trades_by_currency, private/get_user_trades_by_instrument,
      private/get_user_trades_by_currency_and_time, private/get_user_trades_by_instrument_and_time, private/get_user_trades_by_order,
      private/get_cancel_on_disconnect]
    class: read
    params: "+message params{*}"
account:
  unfilled:
    market: all
    order:
      id: field('/order_id')
      symbol: field('/instrument_name')
      kind: if(contains('/instrument_name', '-'), if(empty(opt(part(field('/instrument_name'), '-', '2'))), 'futures', 'options'), 'spot')
      side: field('/direction')
      qty: number('/amount')
      filled: number('/filled_amount')
      reduce_only: on('/reduce_only')
      ended: is('/order_state', 'filled', 'cancelled', 'rejected')
    lookup: {url: "https://www.deribit.com/api/v2/private/get_order_state?order_id={id}", row: /result, not_found: "is('/error/code', '10004')"}
    cancel_answer: {row: /result, order: {skip: "not(has('/order_state'))"}}
refusals: [{status: 400, body: '{"jsonrpc":"2.0","error":{"code":13021,"message":"forbidden","data":{"reason":"{message}"}}}'}]
redact: [access_token, refresh_token, client_secret]
test_fields: {deribit: {api_key: apiKey, secret: secret}}
sockets: # docs.deribit.com/articles/authentication. A login holds for its connection, so bots do not need the tokens in its answer.
  - name: api
    hosts: {www.deribit.com: www.deribit.com, test.deribit.com: test.deribit.com}
    paths: [/ws/api/v2, /ws/api/v2/]
    tokens: ["json:/params/access_token"] # no stand-in is issued, so this refuses the token of another account
    message_name: json('/method')
    id: /id
    numeric_id: true
    schemes:
      - name: client-signature
        match: {rpc_methods: [public/auth], has: ["json:/params/signature"]}
        strip: ["json:/params/client_id", "json:/params/signature"]
        let: [{name: data, is: "opt(json('/params/data'))"}, {name: nonce, is: "opt(json('/params/nonce'))"}]
        # With a line break, the signature of a REST request would be a login.
        require: ["eq(json('/params/grant_type'), 'client_signature')", "single(cat(nonce, data), '^.*$')"]
        time: json('/params/timestamp')
        sign: hmac('sha256', cred('secret'), cat(json('/params/timestamp'), '\n', nonce, '\n', data))
        place: [{at: "json:/params/client_id", value: cred('api_key')}, {at: "json:/params/signature", value: hex(signature)}]
      - name: client-credentials
        match: {rpc_methods: [public/auth], has: ["json:/params/client_secret"]}
        strip: ["json:/params/client_id", "json:/params/client_secret"]
        require: ["eq(json('/params/grant_type'), 'client_credentials')"]
        place: [{at: "json:/params/client_id", value: cred('api_key')}, {at: "json:/params/client_secret", value: cred('secret')}]
      # The bot has no real refresh token, so the node logs in again. This proves nothing, and therefore needs an earlier login on the connection.
      - name: refresh
        match: {rpc_methods: [public/auth]}
        drop: [{if: yes, at: ["json:/params/refresh_token"]}]
        require: ["eq(json('/params/grant_type'), 'refresh_token')", "eq(opt(recall('login', 'state')), 'accepted')"]
        place:
          - {at: "json:/params/grant_type", value: "'client_credentials'", for_credential: true}
          - {at: "json:/params/client_id", value: cred('api_key'), for_credential: true}
          - {at: "json:/params/client_secret", value: cred('secret'), for_credential: true}
    messages:
      - {rpc_methods: [public/auth], class: read, params: "+message params{login}"}
      - {<<: *place_call, paths: []}
      - {<<: *change_call, paths: []}
      - {<<: *close_call, paths: []}
      - {<<: *quote_call, paths: []}
      - {<<: *cancel_call, paths: []}
      - {<<: *cancel_many_call, paths: []}
      - {<<: *read_call, paths: []}
    refusals:
      - {hosts: [test.deribit.com], when: rate-limit, time_unit: us, body: '{"jsonrpc":"2.0","id":"{json:/id}","error":{"code":10028,"message":"too_many_requests","data":{"reason":"{message}"}},"usIn":"{time_number}","usOut":"{time_number}","usDiff":0,"testnet":true}'}
      - {hosts: [test.deribit.com], time_unit: us, body: '{"jsonrpc":"2.0","id":"{json:/id}","error":{"code":13021,"message":"forbidden","data":{"reason":"{message}"}},"usIn":"{time_number}","usOut":"{time_number}","usDiff":0,"testnet":true}'}
      - {when: rate-limit, time_unit: us, body: '{"jsonrpc":"2.0","id":"{json:/id}","error":{"code":10028,"message":"too_many_requests","data":{"reason":"{message}"}},"usIn":"{time_number}","usOut":"{time_number}","usDiff":0,"testnet":false}'}
      - {time_unit: us, body: '{"jsonrpc":"2.0","id":"{json:/id}","error":{"code":13021,"message":"forbidden","data":{"reason":"{message}"}},"usIn":"{time_number}","usOut":"{time_number}","usDiff":0,"testnet":false}'}
    incoming:
      id: field('/id')
      status: if(is('/error/code', '11094', '13028', '13888'), '500', '200') # an internal error, a server that is unavailable, a timeout
      ok: not(has('/error'))
      rejected: is('/error/code', '10002', '10003', '10005', '10007', '10009', '10020', '10021', '10023', '10028', '10043', '11054', '13009', '13021', '-32602')
      fill: any(starts_with(field('/params/channel'), 'user.trades.'), starts_with(field('/params/channel'), 'user.changes.'))
      remember: [{if: "has('/result/access_token')", key: "'login'", values: {state: "'accepted'"}}]
fix: # docs.deribit.com/fix-api/production, and github.com/joaquinbejar/deribit-fix
  - name: trading
    addresses:
      fix.deribit.com:9883: www.deribit.com
      www.deribit.com:9883: www.deribit.com
      fix-test.deribit.com:9883: test.deribit.com
      test.deribit.com:9883: test.deribit.com
    versions: [FIX.4.4]
    rules: {no_reset_flag: true}
    logon: 96 9001 9002 9004 9005 9007 9009 9010 9015 9018
    logout: [9003]
    schemes:
      - name: logon
        strip: ["json:/553", "json:/554"]
        drop: [{if: yes, at: ["json:/9004", "json:/9005"]}] # an application's signature of the bot's RawData
        insert: [{at: "json:/96", value: "cat(ts, '.', b64(hexdec(cat(rand, rand))))", for_credential: true}]
        time: part(json('/96'), '.', '0')
        sign: sha256(cat(json('/96'), cred('secret')))
        place: [{at: "json:/553", value: cred('api_key')}, {at: "json:/554", value: b64(signature)}]
      - name: user
        match: {rpc_methods: [BE]}
        require: ["eq(json('/924'), '4')"] # asks for the status
        place: [{at: "json:/553", value: cred('api_key'), for_credential: true}]
    groups: {146: 55, 267: 269, 295: 299, 296: 302}
    try_again: {58: "too_many_requests: {message}", 380: "4"}
    messages:
      - {rpc_methods: [D], class: trade, effect: increases, value: market, attributes: fix_order, params: +fix_order}
      - {rpc_methods: [G], class: trade, effect: increases, value: none, attributes: fix_change, params: +fix_order 41}
      - {rpc_methods: [i], class: trade, effect: increases, value: market, attributes: "296/*/295[fix_quote]", params: "117 9019 62 296[fix_quote_set]"}
      - {rpc_methods: [F], class: cancel, params: 11 15 38 41 54 55 60 100010}
      - {rpc_methods: [q], class: cancel, params: 11 15 55 60 167 530 9031 100010}
      - {rpc_methods: [Z], class: cancel, params: 117 298 302 15 55 167 1166 9031}
      - {rpc_methods: [AF], class: read, params: 584 585 9014 15 55 911 9037 9039}
      - {rpc_methods: [AN], class: read, params: 710 724 263 15 715}
      - {rpc_methods: [AD], class: read, params: 568 569 263 55}
      - {rpc_methods: [BE], class: read, params: 923 924 15}
      - {rpc_methods: [x], class: read, params: 320 559 263 15 5544 167 9013 9018}
      - {rpc_methods: [c, e], class: read, params: 320 321 324 55 263}
      - {rpc_methods: [V], class: read, params: "55 262 263 264 265 9011 9012 100007 100008 267[fix_entry_type] 146[fix_symbol]"}
    answers: # each report has 150=I, Deribit's ID in 11, and the bot's in 41
      id_tags: [11, 41, 117, 584]
      id: if(eq(field('/35'), 'b'), field('/117'), if(any(has('/584'), not(is('/35', '8', '9'))), '', field('/41', '/11')))
      id_of_change: if(is('/35', '8', '9'), field('/11'), '')
      rejected: any(is('/39', '8'), is('/35', '9'), is('/297', '5'))
      fill: all(is('/35', '8'), is('/39', '1', '2', '4'))
      repeats: [55, 54]
    refusals: [{types: [D], each_order: "35=8 37=NONE 11 41={11} 17={uuid} 150=8 39=8 55?NONE 54?1 38 40 44 151=0 14=0 6=0 103=99 60={now} 58={message}"}]

notes:
  websockets: the bot gets no access token; a message with `access_token` is refused
  fix: under limits, send `854=0` unless the contract is a BTC or ETH future
  fix_value: not for options and `G`
  fix_exits: '`18=E` on derivatives'
  signature_covers: anyone who has a signed request can log in with it
