# Deriv, with both of its APIs. The current one: github.com/deriv-com/deriv-api-schemas. The legacy one: config/v3 in deriv-com/deriv-api-docs.
# Left out on purpose: all that moves money or changes the account, logout, and auto_*, copy_* and bulk purchases, with which Deriv trades by itself.
name: deriv
title: Deriv
hosts: [api.derivws.com]
# The owner of an app can take a markup on each contract that is bought with its ID. So the node replaces the bot's app ID by the credential's.
secret_fields: {api_key: utf8, app_id: utf8}
clock: {unit: s, window: 60s}
rate_limits: [{per: credential}]
schemes:
  - name: bearer
    signature_covers: []
    contains_secret: true
    strip: ["header:Authorization"]
    place:
      - {at: "header:Authorization", value: "cat('Bearer ', cred('api_key'))"}
      - {at: "header:Deriv-App-ID", value: cred('app_id'), for_credential: true}
attributes:
  # The stake is the cost, unless the amount is the payout, a cancellation costs a fee, or a lookback is priced by its multiplier.
  # Then price counts, which is the most that Deriv may charge.
  contract:
    <<: &purchase
      side: "'buy'"
      kind: "'options'"
      account: &account if(ends_with(path, '/ws/demo'), 'demo', recall('login', 'account'))
    symbol: param('parameters/symbol', 'parameters/underlying_symbol')
    currency: param('parameters/currency')
    quote_qty: >-
      if(all(is('parameters/basis', 'stake'), not(on('parameters/cancellation')), not(contains('parameters/contract_type', 'LB'))),
        param('parameters/amount'),
        if(positive(param('price')), max(param('price'), if(is('parameters/basis', 'stake'), opt(param('parameters/amount')), '')), ''))
    refuse:
      - {if: "not(is('buy', '1'))", because: a purchase has either the ID of a proposal or parameters}
      - {if: "on('parameters/app_markup_percentage')", because: "app_markup_percentage is a fee for the app's owner, and is not allowed"}
  proposed:
    <<: *purchase
    symbol: recall(cat('proposal ', param('buy')), 'symbol')
    currency: opt(recall(cat('proposal ', param('buy')), 'currency'))
    quote_qty: >-
      opt(if(eq(recall(cat('proposal ', param('buy')), 'is_fixed'), 'yes'),
        recall(cat('proposal ', param('buy')), 'cost'),
        if(positive(param('price')), max(param('price'), recall(cat('proposal ', param('buy')), 'cost')), '')))
    refuse:
      - if: empty(opt(recall(cat('proposal ', param('buy')), 'symbol')))
        because: Warder has not seen this proposal on the connection since its login; request a new proposal, and buy that
  closing: {kind: "'options'", account: *account}
params:
  message: req_id passthrough{*}
  limit_order: stop_loss take_profit
  terms: >-
    amount barrier barrier2 basis cancellation contract_type currency date_expiry duration duration_unit growth_rate limit_order{limit_order}
    multiplier payout_per_point selected_tick
  current_terms: +terms underlying_symbol
  legacy_terms: +terms symbol barrier_range date_start product_type trade_risk_profile trading_period_start
  current_contract: +current_terms app_markup_percentage
  legacy_contract: +legacy_terms app_markup_percentage
  filters: >-
    +message account action_type adjust_start_time barrier_category[] base_currency contract_id contract_type[] count currency date_from date_to
    description end granularity include_spread landing_company landing_company_short limit offset product_type sort start style subscribe target_currency
endpoints:
  - {methods: [POST], paths: [/trading/v1/options/accounts/*/otp], class: token, params: "", stand_ins: ["/data/url?otp"]}
  - methods: [GET]
    paths: [/trading/v1/options/accounts, /trading/v1/options/legacy/accounts, /trading/v1/options/legacy/migration-status, /trading/v1/options/legacy/statement]
    class: read
order_id: [/buy/contract_id]
refusals: [{status: 403, body: '{"errors":[{"status":403,"code":"AccessDenied","message":"{message}"}]}'}]
test_fields: {deriv: {api_key: apiKey, app_id: appId}}
sockets:
  - name: current
    hosts: {api.derivws.com: api.derivws.com}
    paths: [/trading/v1/options/ws/demo, /trading/v1/options/ws/real]
    query: otp
    tokens: ["query:otp"]
    name_is_member: true
    id: /req_id
    numeric_id: true
    messages:
      - {rpc_methods: [proposal], class: read, params: "+message +current_terms proposal subscribe"}
      - {<<: &buy {rpc_methods: [buy], class: trade, effect: increases, value: stated}, has: ["json:/parameters"], attributes: contract,
         params: "+message buy price subscribe parameters{current_contract}"}
      - &buy_proposal {<<: *buy, attributes: proposed, params: "+message buy price subscribe"}
      - &sell {<<: &exit {class: trade, effect: reduces, attributes: closing}, rpc_methods: [sell], params: "+message sell price"}
      - &cancel {<<: *exit, rpc_methods: [cancel], params: "+message cancel"}
      - &update {<<: *exit, rpc_methods: [contract_update], params: "+message contract_update contract_id limit_order{limit_order}"}
      - &reads
        rpc_methods: [active_symbols, balance, contract_update_history, contracts_for, contracts_list, forget, forget_all, ping, portfolio, profit_table,
                      proposal_open_contract, statement, ticks, ticks_history, time, trading_times, transaction]
        class: read
        params: "+filters active_symbols|balance|contract_update_history|contracts_for|contracts_list|forget|forget_all{*}|ping|portfolio|profit_table|\
          proposal_open_contract|statement|ticks{*}|ticks_history|time|trading_times|transaction"
    refusals: &refusals
      - {when: rate-limit, body: '{"msg_type":"{name}","req_id":"{json:/req_id}","echo_req":"{json:}","error":{"code":"RateLimit","message":"{message}"}}'}
      - {body: '{"msg_type":"{name}","req_id":"{json:/req_id}","echo_req":"{json:}","error":{"code":"PermissionDenied","message":"{message}"}}'}
    incoming:
      <<: &answers
        id: field('/req_id')
        status: if(is('/error/code', 'InternalServerError', 'WrongResponse'), '500', '200')
        ok: not(has('/error'))
        rejected: >-
          is('/error/code', 'AuthorizationRequired', 'ContractBuyValidationError', 'ContractCreationFailure', 'InputValidationFailed', 'InsufficientBalance',
            'InvalidContractProposal', 'PermissionDenied', 'PriceMoved', 'RateLimit')
      remember:
        - &proposals
          if: all(is('/msg_type', 'proposal'), has('/proposal/id'))
          key: cat('proposal ', field('/proposal/id'))
          values:
            symbol: field('/echo_req/symbol', '/echo_req/underlying_symbol')
            currency: field('/echo_req/currency')
            cost: max(field('/proposal/ask_price'), if(is('/echo_req/basis', 'stake'), field('/echo_req/amount'), ''))
            is_fixed: if(all(is('/echo_req/basis', 'stake'), not(on('/echo_req/cancellation')), not(contains('/echo_req/contract_type', 'LB'))), 'yes', 'no')
  - name: legacy
    hosts: {ws.derivws.com: api.derivws.com, ws.binaryws.com: api.derivws.com}
    paths: [/websockets/v3]
    query: app_id l brand
    name_is_member: true
    id: /req_id
    numeric_id: true
    schemes:
      - name: app
        match: {content: [none]}
        require: ["not(empty(param('app_id')))"] # also refuses a second one
        place: [{at: "query:app_id", value: pctenc(cred('app_id')), for_credential: true}]
      - name: authorize
        match: {rpc_methods: [authorize]}
        strip: ["json:/authorize"]
        place: [{at: "json:/authorize", value: cred('api_key')}]
    messages: # without tokens and loginid, which choose another account than the one that authorize has reported
      - {rpc_methods: [authorize], class: read, params: "+message authorize add_to_login_history"}
      - {rpc_methods: [proposal], class: read, params: "+message +legacy_terms proposal subscribe"}
      - {<<: *buy, has: ["json:/parameters"], attributes: contract, params: "+message buy price subscribe parameters{legacy_contract}"}
      - *buy_proposal
      - *sell
      - *cancel
      - *update
      - {<<: *exit, rpc_methods: [sell_expired], params: "+message sell_expired"}
      - *reads
      - rpc_methods: [asset_index, exchange_rates, get_limits, payout_currencies, trading_durations, website_status]
        class: read
        params: "+filters asset_index|exchange_rates|get_limits|payout_currencies|trading_durations|website_status"
    refusals: *refusals
    incoming:
      <<: *answers
      remember:
        - *proposals
        - if: all(is('/msg_type', 'authorize'), has('/authorize/loginid'))
          key: "'login'"
          keep: true
          values: {account: "if(is('/authorize/is_virtual', '1'), 'demo', 'real')"}

clients:
  lines:
    - name: derivApi
      title: "@deriv/deriv-api, with the legacy API"
      text: |-
        const api = new DerivAPIBasic({ endpoint: "{wss}ws.derivws.com/", app_id: 1 }); // any app ID works
        await api.authorize("{api_key}");
    - name: client
      title: any client
      text: |-
        POST {https}api.derivws.com/trading/v1/options/accounts/ACCOUNT/otp
        Authorization: Bearer {api_key}
        Deriv-App-ID: 1
        then connect to data.url of the answer; replace ACCOUNT by the ID of your account at Deriv; any app ID works
