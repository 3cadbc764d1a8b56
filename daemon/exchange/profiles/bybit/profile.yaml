# Bybit v5 (headers) and v2/v3 (parameters). bybit-exchange.github.io/docs/v5/guide#authentication
name: bybit
title: Bybit
order_id: [/result/orderId, /result/list/0/orderId]
hosts: [
  api.bybit.com, api.bytick.com, api.bybit.ae, api.bybit.eu, api.bybitgeorgia.ge, api.bybit.id, api.manepa.jp, api.bybit.kz, api.bybit.nl, api.bybit.tr,
  api-demo.bybit.com, api-demo.bybit.eu, api-demo.bybit.id, api-testnet.bybit.com, api-testnet.bybit.eu, api-testnet.bybit.id, api-testnet.manepa.jp]
secret_fields: {api_key: utf8, secret: utf8, rsa_key: pem rsa}
one_of:
  - [secret, rsa_key]
controls: [markets, no-borrowing, max-leverage]
no_exits: [margin]
rate_limits: # bybit-exchange.github.io/docs/v5/rate-limit
  # The header for the reset has the current time until the limit is exceeded, so it is of no use.
  - {per: endpoint, window: 1s, response: {remaining: X-Bapi-Limit-Status, limit: X-Bapi-Limit}}
  - {hosts: [api.bybit.com, api.bytick.com, api.bybit.ae, api.bybit.eu, api.bybitgeorgia.ge, api.bybit.id, api.manepa.jp, api.bybit.kz, api.bybit.nl, api.bybit.tr], per: address, limit: 600, window: 5s, exceeded: {status: 403, contains: too frequent, wait: 10m}}
# ccxt does not know the code, but recognizes the words "Request timeout".
unknown_outcome: {status: 504, body: '{"retCode":10000,"retMsg":"Request timeout: {message}","result":{},"retExtInfo":{},"time":0}'}
spot_needs_coins: true
clock: {unit: ms, window: 60s}
schemes:
  - &v5
    name: v5
    needs: [secret]
    signature_covers: []
    match: {paths: [/v5/**, /contract/v3/**, /unified/v3/**]}
    strip: ["header:X-BAPI-API-KEY", "header:X-BAPI-SIGN"]
    insert:
      - {at: "header:X-BAPI-TIMESTAMP", value: ts, if_absent: true}
      - {at: "header:X-BAPI-RECV-WINDOW", value: "'5000'", if_absent: true}
    time: header('X-BAPI-TIMESTAMP')
    window: header('X-BAPI-RECV-WINDOW')
    window_at: "header:X-BAPI-RECV-WINDOW"
    sign: hmac('sha256', cred('secret'), cat(header('X-BAPI-TIMESTAMP'), cred('api_key'), header('X-BAPI-RECV-WINDOW'), if(eq(method, 'GET'), query, body)))
    place:
      - {at: "header:X-BAPI-API-KEY", value: cred('api_key')}
      - {at: "header:X-BAPI-SIGN", value: hex(signature)}
  - <<: *v5
    name: v5-rsa
    needs: [rsa_key]
    sign: rsa_pkcs1('sha256', cred('rsa_key'), cat(header('X-BAPI-TIMESTAMP'), cred('api_key'), header('X-BAPI-RECV-WINDOW'), if(eq(method, 'GET'), query, body)))
    place:
      - {at: "header:X-BAPI-API-KEY", value: cred('api_key')}
      - {at: "header:X-BAPI-SIGN", value: b64(signature)}
  - name: sorted-json
    signature_covers: [body]
    match: {content: [json]}
    strip: ["json:/sign"]
    insert:
      - {at: "json:/api_key", value: cred('api_key')}
      - {at: "json:/timestamp", value: ts, if_absent: true}
    time: json('/timestamp')
    window: opt(json('/recv_window'))
    window_at: "json:/recv_window"
    sign: hmac('sha256', cred('secret'), json_query('', '/sign'))
    place: [{at: "json:/sign", value: hex(signature)}]
  - name: sorted-params
    signature_covers: []
    strip: ["param:sign"]
    insert:
      - {at: "param:api_key", value: cred('api_key')}
      - {at: "param:recv_window", value: "'5000'", if_absent: true}
      - {at: "param:timestamp", value: ts, if_absent: true}
    time: param('timestamp')
    window: param('recv_window')
    window_at: "param:recv_window"
    sign: hmac('sha256', cred('secret'), cat(query_sorted, body_sorted))
    place: [{at: "param:sign", value: hex(signature)}]
markets:
  spot:
    kind: spot
    bounds_purchases: true
    symbol: "{base}{quote}"
    ticker: {url: "https://{host}/v5/market/tickers?category=spot&symbol={symbol}", price: /result/list/*/lastPrice}
  linear:
    kind: futures
    symbol: "{base}{quote}"
    ticker: {url: "https://{host}/v5/market/tickers?category=linear&symbol={symbol}", price: /result/list/*/lastPrice}
  inverse: # each contract is one dollar
    kind: futures
    symbol: "{base}{quote}"
    ticker: {url: "https://{host}/v5/market/tickers?category=inverse&symbol={symbol}", price: /result/list/*/lastPrice}
    contracts: {url: "https://{host}/v5/market/instruments-info?category=inverse&symbol={symbol}", size: "1", type: /result/list/*/quoteCoin, inverse: [USD]}
attributes:
  order: &order # v5/order/create-order
    symbol: param('symbol')
    side: param('side')
    qty: param('qty')
    # The quantity of a spot market order that buys is in quote currency, unless marketUnit says otherwise.
    qty_in_quote: all(is('category', 'spot'), is('orderType', 'Market'), any(is('marketUnit', 'quoteCoin'), all(is('side', 'Buy'), not(is('marketUnit', 'baseCoin')))))
    # The broker may ignore another spelling of the unit. The attached orders of a spot sale are purchases, which its value would not include.
    no_value: >-
      any(not(single(opt(param('marketUnit')), '^(baseCoin|quoteCoin)?$')),
        all(is('category', 'spot'), is('side', 'Sell'), any(positive(opt(param('takeProfit'))), positive(opt(param('stopLoss'))))))
    price: if(all(is('orderType', '', 'Limit'), is('orderIv', '')), param('price'), '') # with orderIv, the price is an option's volatility
    qty_in_coins: all(is('category', 'spot', 'linear'), not(is('orderType', '')))
    market: &category "lookup(param('category'), '', 'spot', 'spot', 'linear', 'linear', 'inverse', 'inverse')"
    kind: "if(is('category', 'option'), 'options', if(all(is('category', 'spot'), on('isLeverage')), 'margin', ''))"
    borrows: all(is('category', 'spot'), on('isLeverage'))
    # bboSideType takes one of the five best prices in the order book. That is close enough for an exit, but gives an entry no value.
    at_market: any(is('orderType', 'Market'), all(on('bboSideType'), is('category', 'linear', 'inverse'), is('reduceOnly', 'true')))
    trigger: param('triggerPrice')
    # A spot order has no parameter for the direction. The broker derives it from the last price.
    trigger_when: >-
      if(is('category', 'spot'),
        if(is('orderType', 'Limit'), lookup(param('orderFilter'), 'unknown', 'StopOrder', 'reached', 'tpslOrder', 'reached'), 'unknown'),
        lookup(param('triggerDirection'), 'unknown', '1', 'rises', '2', 'falls'))
    # The broker ignores both flags for spot. positionIdx 1 is the long position of hedge mode, and 2 the short one. One-way mode refuses both.
    reduce_only: >-
      any(all(is('category', 'linear', 'inverse', 'option'), eq(opt(param('reduceOnly')), 'true')),
        all(is('category', 'linear', 'inverse'), eq(opt(param('closeOnTrigger')), 'true')),
        all(is('category', 'linear'), any(all(is('positionIdx', '1'), is('side', 'Sell')), all(is('positionIdx', '2'), is('side', 'Buy')))))
    exit_flag: reduceOnly=true
    hedged: not(is('positionIdx', '', '0'))
    # slippageTolerance cannot replace the limit price: it counts from the best offer, however far that is.
    slippage_percent: if(is('slippageToleranceType', 'Percent'), param('slippageTolerance'), '')
    slippage_ticks: if(is('slippageToleranceType', 'TickSize'), param('slippageTolerance'), '')
    price_bound: orderType="Limit" timeInForce="IOC" price="{price}" marketUnit=null slippageToleranceType=null slippageTolerance=null
    in_coins: marketUnit="baseCoin" qty="{qty}"
    client_id: param('orderLinkId')
    new_client_id: orderLinkId="{client_id}"
    listed_in: *category
    refuse:
      - if: any(on('trailingStop'), on('activePrice'), on('slSize'), on('tpSize'))
        because: Bybit takes the stops of a position only over REST; in ccxt, call createOrder instead of createOrderWs
      - if: >-
          all(is('category', 'linear', 'inverse'), any(on('reduceOnly'), on('closeOnTrigger')),
            any(all(is('positionIdx', '1'), is('side', 'Buy')), all(is('positionIdx', '2'), is('side', 'Sell'))))
        because: reduceOnly and closeOnTrigger cannot be combined with the side that opens the position of positionIdx
      - if: >-
          all(not(is('category', 'spot')), any(positive(opt(param('takeProfit'))), positive(opt(param('stopLoss')))),
            any(on('reduceOnly'), on('closeOnTrigger'), all(is('positionIdx', '1'), is('side', 'Sell')), all(is('positionIdx', '2'), is('side', 'Buy'))))
        because: an order that closes a position cannot have takeProfit or stopLoss
      - if: all(on('positionIdx'), not(is('position_idx', '')), not(eq(opt(param('positionIdx')), opt(param('position_idx')))))
        because: positionIdx and position_idx must not differ
    parts: [{role: attached, attributes: take_profit}, {role: attached, attributes: stop_loss}]
  take_profit: &take_profit
    price: param('tpLimitPrice')
    at_market: all(positive(param('takeProfit')), not(all(is('tpOrderType', 'Limit'), on('tpLimitPrice'))))
    trigger: param('takeProfit')
    trigger_when: "lookup(upper(param('side')), 'unknown', 'BUY', 'rises', 'SELL', 'falls')"
  stop_loss: &stop_loss
    price: param('slLimitPrice')
    at_market: all(positive(param('stopLoss')), not(all(is('slOrderType', 'Limit'), on('slLimitPrice'))))
    trigger: param('stopLoss')
    trigger_when: "lookup(upper(param('side')), 'unknown', 'BUY', 'falls', 'SELL', 'rises')"
  # The request does not say whether the order buys or sells, only reduces, or ignores the new price.
  amendment:
    <<: *order
    amends: yes
    amended_id: if(all(is('orderLinkId', ''), is('orderIv', ''), any(is('triggerPrice', ''), positive(opt(param('triggerPrice'))))), param('orderId'), '')
    reduce_only: not(yes)
    exit_flag: ""
    id_instead: orderLinkId=orderId
    restate: qty="{qty}" price="{price}"
    client_id: "''"
    listed_in: "''"
    refuse: [{if: "not(any(is('stop_order_id', ''), eq(opt(param('stop_order_id')), opt(param('orderId')))))", because: stop_order_id must equal orderId}]
  # Closes a position, whichever side it has. The broker refuses a trigger that the market has passed.
  position_stops:
    symbol: param('symbol')
    market: *category
    kind: "if(is('category', 'option'), 'options', 'futures')"
    parts: [{role: attached, attributes: position_take_profit}, {role: attached, attributes: position_stop_loss}]
  position_take_profit: {<<: *take_profit, trigger_when: "'reached'"}
  position_stop_loss: {<<: *stop_loss, trigger_when: "'reached'"}
  position:
    symbol: param('symbol')
    kind: "'futures'"
    leverage: if(positive(minus(opt(param('sellLeverage')), opt(param('buyLeverage')))), param('sellLeverage'), param('buyLeverage'))
    long_leverage: param('buyLeverage')
    short_leverage: param('sellLeverage')
    removes_margin: not(single(opt(param('margin')), '^[0-9.]*$'))
    margin_mode: "opt(lookup(param('tradeMode'), 'cross', '1', 'isolated'))"
  margin_mode:
    kind: "'futures'"
    margin_mode: "if(is('setMarginMode', 'ISOLATED_MARGIN'), 'isolated', 'cross')"
    leverage: "if(is('setMarginMode', 'ISOLATED_MARGIN', 'REGULAR_MARGIN'), '', 'unlimited')" # portfolio margin ignores the leverage of positions
    changes_account_mode: not(is('setMarginMode', 'ISOLATED_MARGIN', 'REGULAR_MARGIN')) # futures bots set these two at their start
  options: {kind: "'options'"}
  strategy_stop: {replaces: param('strategyId'), listed_in: "'strategies'"}
  spot_margin: {kind: "'margin'", leverage: param('leverage'), borrows: "any(on('spotMarginMode'), on('switch'))"}
  retired_order: {<<: *order, listed_in: "''"}
  # The spot APIs v3 and v1 use different names for the same parameters. A market order that buys is in quote currency.
  old_spot:
    symbol: param('symbol')
    side: param('side')
    qty: "param('orderQty', 'quantity')"
    qty_in_quote: all(any(is('orderType', 'MARKET'), is('type', 'MARKET')), is('side', 'BUY'))
    price: "if(any(is('orderType', 'MARKET'), is('type', 'MARKET')), '', param('orderPrice', 'price'))"
    qty_in_coins: yes
  # The price is the difference between the prices of the two contracts.
  spread: {symbol: param('symbol'), side: param('side'), qty: param('qty')}
  symbol: &symbol {symbol: "param('symbol', 'coin', 'currency')"}
  in_category: &in_category {<<: *symbol, kind: "if(is('category', 'linear', 'inverse'), 'futures', if(is('category', 'spot'), 'spot', ''))"}
  cancel: {<<: *in_category, cancelled: {row_id: "field('/result/orderId', '/data/orderId')"}}
  cancel_batch:
    <<: *in_category
    cancelled: {if: "all(has('/retExtInfo/list/0/code'), not(positive(sum('/retExtInfo/list', '/code'))))", rows: /result/list, row_id: field('/orderId')}
  cancel_all: {<<: *in_category, cancelled: {if: "is('/result/success', '1')", rows: /result/list, row_id: field('/orderId')}}
  prediction_buy: {symbol: param('tokenId'), side: "'buy'", quote_qty: param('amount')}
  prediction_sell: {symbol: param('tokenId'), side: "'sell'", qty: param('size')}
  amount: {symbol: param('coin'), qty: param('amount')}
  loan: {borrows: &borrows "single(path, '(borrow|renew|[/-]loan)$')"}
  loan_amount: {symbol: param('coin'), qty: param('amount'), borrows: *borrows}
params:
  # Some clients also send position_idx, stop_order_id and, in an amendment, positionIdx, which the broker does not know and ignores.
  # So does ccxt with reduceOnly outside of new orders, and with clientOrderId, stopLossPrice, takeProfitPrice and trigger.
  order: >-
    category symbol isLeverage side orderType qty marketUnit slippageToleranceType slippageTolerance price|bboSideType bboLevel
    triggerDirection orderFilter triggerPrice triggerBy orderIv timeInForce positionIdx orderLinkId takeProfit stopLoss tpTriggerBy
    slTriggerBy reduceOnly closeOnTrigger smpType mmp tpslMode tpLimitPrice slLimitPrice tpOrderType slOrderType rpiTakerAccess
    position_idx
  amend: >-
    category symbol orderId orderLinkId orderIv triggerPrice qty price tpslMode takeProfit stopLoss tpTriggerBy slTriggerBy triggerBy
    tpLimitPrice slLimitPrice stop_order_id positionIdx reduceOnly clientOrderId stopLossPrice takeProfitPrice
  stop: >-
    category symbol tpslMode positionIdx takeProfit stopLoss trailingStop tpTriggerBy slTriggerBy activePrice tpSize slSize tpLimitPrice
    slLimitPrice tpOrderType slOrderType reduceOnly
  position: >-
    category symbol coin buyLeverage sellLeverage tradeMode mode positionIdx autoAddMargin margin riskId tpSlMode
  account: >-
    setMarginMode setHedgingMode coin collateralSwitch leverage spotMarginMode currency baseCoin window frozenPeriod qtyLimit deltaLimit
    category modifyEnable autoRepayMode switch deltaEnable
  loan: >-
    orderId loanId loanCurrency loanAmount loanTerm collateralCurrency collateralAmount collateralCoin amount direction currency orderCurrency
    orderAmount annualRate term repayType strategyType autoRepay qty collateralList[collateral]
  collateral: currency amount
  convert: fromCoin fromCoinType toCoin toCoinType requestCoin requestAmount accountType paramType paramValue requestId quoteTxId
  withdrawal: coin chain address tag amount transactionPurpose timestamp forceChain accountType feeType requestId beneficiary{beneficiary}
  beneficiary: >-
    vaspEntityId beneficiaryName beneficiaryLegalType beneficiaryWalletType beneficiaryUnhostedWalletType beneficiaryPoiNumber
    beneficiaryPoiType beneficiaryPoiIssuingCountry beneficiaryPoiExpiredDate beneficiaryAddressCountry beneficiaryAddressState
    beneficiaryAddressCity beneficiaryAddressBuilding beneficiaryAddressStreet beneficiaryAddressPostalCode beneficiaryDateOfBirth
    beneficiaryPlaceOfBirth
  moved: category symbol price side qty
  demo: coin amountStr
  message: reqId op header{message_header}
  message_header: X-BAPI-TIMESTAMP X-BAPI-RECV-WINDOW Referer
  order_message: +order trailingStop activePrice slSize tpSize # listed only so that the refusal can name another way
  batch: category request[order]
  amend_batch: category request[amend]
  cancel: category symbol orderId orderLinkId orderFilter clientOrderId trigger
  cancel_batch: category request[cancel]
endpoints:
  - {methods: [POST], paths: [/v5/order/create], class: trade, effect: increases, value: market, attributes: order, params: +order}
  - {methods: [POST], paths: [/v5/order/create-batch], class: trade, effect: increases, value: market, attributes: "request[order]", params: "category request[order]"}
  - {methods: [POST], paths: [/v5/order/amend], class: trade, effect: increases, value: market, attributes: amendment, params: +amend}
  - {methods: [POST], paths: [/v5/order/amend-batch], class: trade, effect: increases, value: market, attributes: "request[amendment]", params: "category request[amend]"}
  - {methods: [POST], paths: [/v5/position/trading-stop], class: trade, effect: reduces, attributes: position_stops, params: +stop}
  - methods: [POST]
    paths:
      - /v5/position/set-leverage
      - /v5/position/switch-isolated
      - /v5/position/switch-mode
      - /v5/position/set-auto-add-margin
      - /v5/position/add-margin
      - /v5/position/set-risk-limit
      - /v5/position/set-tpsl-mode
      - /v5/position/confirm-pending-mmr
    class: trade
    effect: setting
    attributes: position
    params: +position
  - {methods: [POST], paths: [/v5/account/set-margin-mode], class: trade, effect: setting, attributes: margin_mode, params: +account}
  - {methods: [POST], paths: [/v5/spot-margin-trade/set-leverage, /v5/spot-margin-trade/switch-mode, /v5/spot-margin-trade/set-auto-repay-mode, /v5/spot-cross-margin-trade/switch], class: trade, effect: setting, scope: account, attributes: spot_margin, params: +account}
  - {methods: [POST], paths: [/v5/account/set-hedging-mode, /v5/account/set-collateral-switch, /v5/account/mmp-modify, /v5/account/set-limit-px-action, /v5/account/upgrade-to-uta, /v5/account/set-delta-mode], class: trade, effect: setting, scope: account, params: +account}
  - {methods: [POST], paths: [/v5/account/mmp-reset], class: trade, effect: setting, attributes: options, params: +account}
  - {methods: [POST], paths: [/v5/account/set-collateral-switch-batch], class: trade, effect: setting, scope: account, params: "request[account]"}
  - {methods: [POST], paths: [/v5/asset/exchange/quote-apply, /v5/asset/exchange/convert-execute], class: trade, effect: increases, value: none, params: +convert}
  - {methods: [POST], paths: [/v5/fiat/quote-apply, /v5/fiat/trade-execute], class: trade, effect: increases, value: none, params: fromCoin fromCoinType toCoin toCoinType requestAmount requestCoinType quoteTxId subUserId webhookUrl MerchantRequestId}
  - {methods: [POST], paths: [/v5/asset/covert/get-quote, /v5/asset/covert/small-balance-execute], class: trade, effect: increases, value: none, params: "accountType fromCoinList[] toCoin quoteId"}
  - {methods: [POST], paths: [/v5/spot-lever-token/purchase, /v5/spot-lever-token/redeem], class: trade, effect: increases, value: none, params: ltCoin ltAmount quantity serialNo}
  # Contracts on events. A prediction is bought for USDC and sold in shares.
  - {methods: [POST], paths: [/v5/event/quotes], class: trade, effect: increases, value: none, attributes: symbol, params: symbol orderLinkId grossPayoutRatio amount cancelAfterMs}
  - {methods: [POST], paths: [/v5/alpha/prediction/buy], class: trade, effect: increases, value: stated, attributes: prediction_buy, params: tokenId amount payTokenCode orderType slippage eventId}
  - {methods: [POST], paths: [/v5/alpha/prediction/sell], class: trade, effect: increases, value: none, attributes: prediction_sell, params: tokenId size toTokenCode orderType slippage eventId}
  - {methods: [POST], paths: [/v5/spread/order/create], class: trade, effect: increases, value: none, attributes: spread, params: symbol side orderType qty price orderLinkId timeInForce}
  - {methods: [POST], paths: [/v5/spread/order/amend], class: trade, effect: increases, value: none, attributes: spread, params: symbol orderId orderLinkId qty price}
  - {methods: [POST], paths: [/v5/order/cancel], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/v5/order/cancel-all], class: cancel, attributes: cancel_all}
  - {methods: [POST], paths: [/v5/event/cancel, /v5/event/cancel-all], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/v5/strategy/stop], class: cancel, scope: strategy, attributes: strategy_stop}
  - {methods: [POST], paths: [/v5/spread/order/cancel, /v5/spread/order/cancel-all], class: cancel}
  - {methods: [POST], paths: [/v5/order/cancel-batch], class: cancel, attributes: "request[cancel_batch]"}
  - {methods: [POST], paths: [/v5/order/disconnected-cancel-all], class: cancel}
  - {methods: [POST], paths: [/v5/asset/withdraw/create], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/v5/asset/withdraw/cancel, /v5/crypto-loan-fixed/borrow-order-cancel, /v5/crypto-loan-fixed/supply-order-cancel, /v5/lending/redeem-cancel], class: cancel}
  # Awards go to other users.
  - {methods: [POST], paths: [/v5/broker/award/distribute-award], class: withdraw, params: accountId awardId specCode amount brokerId}
  - {methods: [POST], paths: [/v5/position/move-positions], class: transfer, params: "fromUid toUid list[moved]"}
  - {methods: [POST], paths: [/v5/earn/place-order], class: transfer, attributes: amount, params: category orderType accountType amount coin productId orderLinkId redeemPositionId toAccountType}
  - {methods: [POST], paths: [/v5/crypto-loan/borrow, /v5/crypto-loan/repay, /v5/crypto-loan/adjust-ltv, /v5/crypto-loan-common/adjust-ltv, /v5/crypto-loan-flexible/*, /v5/crypto-loan-fixed/*, /v5/spot-margin-trade/fixedborrow, /v5/spot-margin-trade/fixedborrow-renew], class: transfer, attributes: loan, params: +loan}
  - {methods: [POST], paths: [/v5/lending/purchase, /v5/lending/redeem], class: transfer, params: coin quantity serialNo}
  - {methods: [POST], paths: [/v5/spot-cross-margin-trade/loan, /v5/spot-cross-margin-trade/repay], class: transfer, attributes: loan, params: coin qty completeRepayment}
  - {methods: [POST], paths: [/v5/ins-loan/repay-loan], class: transfer, params: token quantity}
  - {methods: [POST], paths: [/v5/asset/deposit/deposit-to-account], class: transfer, params: accountType}
  - {methods: [POST], paths: [/v5/account/demo-apply-money], class: transfer, params: "adjustType utaDemoApplyMoney[demo]"}
  # Names the sender of a deposit. Bybit then credits the deposit.
  - {methods: [POST], paths: [/v5/asset/travel-rule/deposit/submit], class: transfer, params: depositId subAccountId questionnaire}
  - {methods: [POST], paths: [/v5/asset/transfer/save-transfer-sub-member], class: transfer, params: "subMemberIds[]"}
  - {methods: [POST], paths: [/v5/ins-loan/association-uid], class: keymgmt}
  - {methods: [POST], paths: [/v5/asset/transfer/inter-transfer, /v5/asset/transfer/universal-transfer], class: transfer, attributes: amount, params: transferId coin amount fromMemberId toMemberId fromAccountType toAccountType}
  - {methods: [POST], paths: [/v5/account/borrow, /v5/account/repay, /v5/account/no-convert-repay, /v5/account/quick-repayment], class: transfer, attributes: loan_amount, params: coin amount repaymentType}
  - {methods: [GET], paths: [/v5/user/query-api, /v5/user/get-member-type, /v5/user/query-sub-members, /v5/user/submembers], class: read}
  - {methods: [GET, POST], paths: [/v5/user/**], class: keymgmt}
  # These calculate something or read records.
  - {methods: [POST], paths: [/v5/order/pre-check, /v5/crypto-loan-common/max-loan, /v5/broker/award/info, /v5/broker/award/distribution-record, /v5/spot-x/launchpool/user/activity-log, /v5/spot-x/launchpool/user/history], class: read}
  - methods: [POST]
    paths:
      - /v5/alpha/prediction/event-detail
      - /v5/alpha/prediction/order-estimate
      - /v5/alpha/prediction/order-list
      - /v5/alpha/prediction/order-book
      - /v5/alpha/prediction/token-price
      - /v5/alpha/prediction/price-history
      - /v5/alpha/prediction/position-list
      - /v5/alpha/prediction/position-history
      - /v5/alpha/prediction/portfolio-summary
      - /v5/alpha/prediction/side-market-list
      - /v5/alpha/prediction/sports/match-list
      - /v5/alpha/prediction/sports/group-stage-detail
      - /fht/compliance/tax/v3/private/registertime
      - /fht/compliance/tax/v3/private/create
      - /fht/compliance/tax/v3/private/status
      - /fht/compliance/tax/v3/private/url
    class: read
  # From Bybit's MCP server 2.1.18. Its reads of P2P chats, counterparties and payment details are left out.
  - methods: [POST]
    paths:
      - /v5/alpha/trade/asset-detail
      - /v5/alpha/trade/asset-list
      - /v5/alpha/trade/biz-token-details
      - /v5/alpha/trade/biz-token-list
      - /v5/alpha/trade/biz-token-price-list
      - /v5/alpha/trade/order-list
      - /v5/alpha/trade/pay-token-list
      - /v5/alpha/trade/quote
      - /v5/alpha/lp/order-list
      - /v5/alpha/lp/pay-token-list
      - /v5/alpha/lp/pay-token-price
      - /v5/alpha/lp/pool-info
      - /v5/alpha/lp/pool-list
      - /v5/alpha/lp/position-list
      - /v5/aurora/info
      - /v5/aurora/creation
      - /v5/aurora/home
      - /v5/aurora/easy
      - /v5/aurora/explore
      - /v5/fcombobot/detail
      - /v5/fcombobot/getlimit
      - /v5/fgridbot/detail
      - /v5/fgridbot/validate
      - /v5/fmartingalebot/detail
      - /v5/fmartingalebot/getlimit
      - /v5/grid/query-grid-detail
      - /v5/grid/validate-input
      - /v5/p2p/item/online
      - /v5/p2p/item/info
      - /v5/p2p/item/personal/list
      - /v5/p2p/order/simplifyList
      - /v5/p2p/order/pending/simplifyList
    class: read
  - methods: [GET]
    paths:
      - /v5/spread/**
      - /v5/strategy/**
      - /v5/apilimit/query
      - /v5/apilimit/query-cap
      - /v5/apilimit/query-all
      - /v5/system/status
      - /v5/order/**
      - /v5/position/**
      - /v5/account/**
      - /v5/execution/**
      - /v5/market/**
      - /v5/asset/**
      - /v5/spot-margin-trade/**
      - /v5/spot-cross-margin-trade/**
      - /v5/affiliate/**
      - /v5/alpha/**
      - /v5/broker/**
      - /v5/crypto-loan/**
      - /v5/crypto-loan-*/**
      - /v5/earn/**
      - /v5/event/**
      - /v5/fiat/**
      - /v5/ins-loan/**
      - /v5/lending/**
      - /v5/pre-upgrade/**
      - /v5/rfq/**
      - /v5/spot-lever-token/**
      - /v5/spot-x/**
    class: read
    attributes: symbol
  # Old versions of the API, which the broker no longer documents
  - {methods: [POST], paths: [/contract/v3/private/order/create, /unified/v3/private/order/create], class: trade, effect: increases, value: none, attributes: retired_order, params: +order}
  - {methods: [POST], paths: [/contract/v3/private/order/replace, /unified/v3/private/order/replace], class: trade, effect: increases, value: none, attributes: amendment, params: +amend}
  - {methods: [POST], paths: [/unified/v3/private/order/create-batch], class: trade, effect: increases, value: none, attributes: "request[retired_order]", params: "category request[order]"}
  - {methods: [POST], paths: [/unified/v3/private/order/replace-batch], class: trade, effect: increases, value: none, attributes: "request[amendment]", params: "category request[amend]"}
  - {methods: [POST], paths: [/contract/v3/private/position/trading-stop, /unified/v3/private/position/trading-stop], class: trade, effect: reduces, attributes: position_stops, params: +stop}
  - {methods: [POST], paths: [/contract/v3/private/position/*, /unified/v3/private/position/*, /unified/v3/private/position/tpsl/switch-mode], class: trade, effect: setting, attributes: position, params: +position}
  - {methods: [POST], paths: [/unified/v3/private/account/upgrade-unified-account], class: trade, effect: setting, scope: account, attributes: margin_mode, params: +account}
  - {methods: [POST], paths: [/contract/v3/private/account/setMarginMode, /unified/v3/private/account/setMarginMode], class: trade, effect: setting, attributes: margin_mode, params: +account}
  - {methods: [POST], paths: [/contract/v3/private/order/cancel, /contract/v3/private/order/cancel-all, /contract/v3/private/copytrading/order/cancel, /unified/v3/private/order/cancel, /unified/v3/private/order/cancel-all, /spot/v3/private/cancel-order, /spot/v3/private/cancel-orders, /spot/v3/private/cancel-orders-by-ids], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/unified/v3/private/order/cancel-batch], class: cancel, attributes: "request[symbol]"}
  - {methods: [POST], paths: [/contract/v3/private/copytrading/order/create], class: trade, effect: increases, value: none, attributes: retired_order, params: +order}
  - {methods: [POST], paths: [/contract/v3/private/copytrading/order/close], class: trade, effect: reduces, attributes: symbol, params: symbol orderLinkId parentOrderId parentOrderLinkId}
  - {methods: [POST], paths: [/contract/v3/private/copytrading/order/trading-stop], class: trade, effect: reduces, attributes: position_stops, params: +stop parentOrderId parentOrderLinkId}
  - {methods: [POST], paths: [/contract/v3/private/copytrading/position/close], class: trade, effect: reduces, attributes: symbol, params: +position}
  - {methods: [POST], paths: [/contract/v3/private/copytrading/position/set-leverage], class: trade, effect: setting, attributes: position, params: +position}
  - {methods: [POST], paths: [/asset/v3/private/withdraw/create], class: withdraw, attributes: amount, params: +withdrawal}
  - {methods: [POST], paths: [/asset/v3/private/withdraw/cancel], class: cancel}
  - methods: [POST]
    paths:
      - /asset/v3/private/transfer/inter-transfer
      - /asset/v3/private/transfer/sub-member-transfer
      - /asset/v3/private/transfer/universal-transfer
    class: transfer
    attributes: amount
    params: transferId coin amount fromMemberId toMemberId fromAccountType toAccountType subMemberId type
  - {methods: [POST], paths: [/asset/v3/private/transfer/transfer-sub-member-save], class: transfer, params: "subMemberIds[]"}
  - {methods: [POST], paths: [/contract/v3/private/copytrading/wallet/transfer], class: transfer, attributes: amount, params: transferId coin amount fromMemberId toMemberId fromAccountType toAccountType subMemberId type}
  - {methods: [POST], paths: [/spot/v3/private/cross-margin-loan, /spot/v3/private/cross-margin-repay], class: transfer, attributes: loan, params: coin qty}
  - {methods: [POST], paths: [/spot/v3/private/purchase], class: transfer, params: ltCode ltAmount serialNo}
  - {methods: [GET], paths: [/user/v3/private/query-api, /user/v3/private/get-member-type, /user/v3/private/query-sub-members], class: read}
  - {methods: [GET, POST], paths: [/user/v3/private/*], class: keymgmt}
  - {methods: [GET], paths: [/asset/v3/**, /contract/v3/**, /spot/v3/**, /unified/v3/**], class: read, attributes: symbol}
  - {methods: [POST], paths: [/spot/v3/private/order], class: trade, effect: increases, value: none, attributes: old_spot, params: symbol orderQty|quantity side orderType|type timeInForce orderPrice|price orderLinkId orderCategory triggerPrice agentSource}
  - {methods: [POST], paths: [/spot/v3/private/redeem], class: transfer, params: ltCode redeemQuantity serialNo}
  - {methods: [GET], paths: [/v2/private/wallet/fund/records], class: read, attributes: symbol}
environments: # v5/guide and v5/demo
  - {name: production, hosts: [api.bybit.com, api.bytick.com]}
  - {name: ae, hosts: [api.bybit.ae], replace: {api.bybit.com: api.bybit.ae}}
  - {name: eu, hosts: [api.bybit.eu], replace: {api.bybit.com: api.bybit.eu}}
  - {name: ge, hosts: [api.bybitgeorgia.ge], replace: {api.bybit.com: api.bybitgeorgia.ge}}
  - {name: id, hosts: [api.bybit.id], replace: {api.bybit.com: api.bybit.id}}
  - {name: jp, hosts: [api.manepa.jp], replace: {api.bybit.com: api.manepa.jp}}
  - {name: kz, hosts: [api.bybit.kz], replace: {api.bybit.com: api.bybit.kz}}
  - {name: nl, hosts: [api.bybit.nl], replace: {api.bybit.com: api.bybit.nl}}
  - {name: tr, hosts: [api.bybit.tr], replace: {api.bybit.com: api.bybit.tr}}
  - {name: demo, hosts: [api-demo.bybit.com], replace: {api.bybit.com: api-demo.bybit.com}, without_paths: &not_in_demo [/v5/strategy/**, /v5/asset/withdraw/**]}
  - {name: demo-eu, hosts: [api-demo.bybit.eu], replace: {api.bybit.com: api-demo.bybit.eu}, without_paths: *not_in_demo}
  - {name: demo-id, hosts: [api-demo.bybit.id], replace: {api.bybit.com: api-demo.bybit.id}, without_paths: *not_in_demo}
  - {name: testnet, hosts: [api-testnet.bybit.com], replace: {api.bybit.com: api-testnet.bybit.com}}
  - {name: testnet-eu, hosts: [api-testnet.bybit.eu], replace: {api.bybit.com: api-testnet.bybit.eu}}
  - {name: testnet-id, hosts: [api-testnet.bybit.id], replace: {api.bybit.com: api-testnet.bybit.id}}
  - {name: testnet-jp, hosts: [api-testnet.manepa.jp], replace: {api.bybit.com: api-testnet.manepa.jp}}
account:
  empty: "[]"
  interval: 6s # above 5s, Warder reads the ledger only rarely, or when the equity jumps. This ledger lists every fill.
  lag: 2m
  selectors: symbol baseCoin orderId orderLinkId openOnly orderFilter orderStatus startTime endTime limit cursor
  ok: is('/retCode', '0')
  no_access: is('/retCode', '10005')
  # v5/error. The list leaves out timeouts and internal errors.
  rejected: >-
    is('/retCode',
      '10001', '10002', '10003', '10004', '10005', '10006', '10007', '10008', '10009', '10010', '10024', '10027', '10028', '10029',
      '30208', '30209', '30228', '30256', '33004', '110003', '110004', '110006', '110007', '110009', '110011', '110012', '110017',
      '110020', '110021', '110022', '110023', '110032', '110034', '110039', '110040', '110042', '110044', '110045', '110051',
      '110052', '110053', '110057', '110058', '110061', '110063', '110066', '110068', '110070', '110072', '110074', '110086',
      '110090', '110092', '110093', '110094', '110095', '110098', '110099', '110101', '110103', '110118', '110120', '110121',
      '110123', '110124', '110125', '110131', '110132', '170005', '170031', '170033', '170034', '170036', '170037', '170105',
      '170115', '170116', '170117', '170121', '170124', '170130', '170131', '170132', '170133', '170134', '170136', '170137',
      '170140', '170141', '170148', '170151', '170157', '170159', '170192', '170193', '170194', '170197', '170198', '170201',
      '170202', '170203', '170204', '170206', '170207', '170209', '170210', '170217', '170218', '170222', '170226', '170228',
      '170229', '170341', '170344', '170371', '170372', '170381', '170382', '170810')
  key_rejected: any(eq(status, '401'), is('/retCode', '10003', '10004', '10005', '10007', '10010', '33004'))
  key:
    request: &key {url: "https://api.bybit.com/v5/user/query-api", row: /result, no_access: not(yes)}
    may_withdraw: contains('/permissions/Wallet', 'Withdraw')
    permissions: if(on('/readOnly'), 'read-only', list('/permissions'))
    addresses: list('/ips')
    expires: field('/expiredAt')
    account_id: field('/userID')
  obstacles:
    - request: *key
      cases:
        - {if: "on('/readOnly')", because: "the key is read-only; let it read and write"}
        - kinds: [spot, margin]
          if: all(has('/permissions/Spot'), not(any(on('/readOnly'), contains('/permissions/Spot', 'SpotTrade'))))
          because: the key may not trade spot; give it that right
        - kinds: [futures]
          if: all(has('/permissions/ContractTrade'), not(any(on('/readOnly'), contains('/permissions/ContractTrade', 'Order'), has('/permissions/Derivatives/0'), has('/permissions/Options/0'))))
          because: the key may not trade contracts; give it the rights for their orders and positions
  # Orders and positions have separate permissions, so a key that cannot read positions may still open them.
  modes:
    - request: *key
      mode: >-
        if(all(has('/permissions/ContractTrade'), not(any(has('/permissions/ContractTrade/0'), has('/permissions/Derivatives/0'), has('/permissions/Options/0')))),
          'spot-only', 'derivatives')
  quotas:
    - {limit: 600, window: 5s}
    - {for: [/v5/order/, /v5/position/, /v5/account/], limit: 50, window: 1s, per_path: true}
    - {for: /v5/account/transaction-log, limit: 25, window: 1s, per_path: true}
    - {for: /v5/user/, limit: 10, window: 1s, per_path: true}
  test_orders:
    - markets: [spot]
      <<: &test_order {method: POST, url: "https://api.bybit.com/v5/order/create"}
      body: '{"category":"spot","symbol":"{symbol}","side":"Buy","orderType":"Limit","timeInForce":"PostOnly","qty":"{qty}","price":"{price}","orderLinkId":"{client_id}"}'
      cancel: {method: POST, url: "https://api.bybit.com/v5/order/cancel", body: '{"category":"spot","symbol":"{symbol}","orderId":"{id}"}'}
    - markets: [linear]
      settings: {url: "https://api.bybit.com/v5/position/list?category=linear&symbol={symbol}", rows: /result/list} # with a symbol, it lists empty positions too
      if: is('/positionIdx', '1', '2')
      <<: *test_order
      body: >-
        {"category":"linear","symbol":"{symbol}","side":"Buy","orderType":"Limit","timeInForce":"PostOnly","qty":"{qty}","price":"{price}",
        "positionIdx":1,"orderLinkId":"{client_id}"}
      cancel: &test_cancel {method: POST, url: "https://api.bybit.com/v5/order/cancel", body: '{"category":"linear","symbol":"{symbol}","orderId":"{id}"}'}
    - markets: [linear]
      <<: *test_order
      body: '{"category":"linear","symbol":"{symbol}","side":"Buy","orderType":"Limit","timeInForce":"PostOnly","qty":"{qty}","price":"{price}","orderLinkId":"{client_id}"}'
      cancel: *test_cancel
  closing:
    orders:
      - markets: [spot]
        <<: &create {method: POST, url: "https://api.bybit.com/v5/order/create"}
        body: '{"category":"spot","symbol":"{symbol}","side":"Sell","orderType":"Market","qty":"{qty}","marketUnit":"baseCoin","orderLinkId":"{client_id}"}'
      - markets: [spot]
        <<: *create
        body: '{"category":"spot","symbol":"{symbol}","side":"Sell","orderType":"Limit","timeInForce":"IOC","qty":"{qty}","price":"{price}","orderLinkId":"{client_id}"}'
      - markets: [linear]
        <<: *create
        body: '{"category":"linear","symbol":"{symbol}","side":"{side_title}","orderType":"Market","qty":"{qty}","reduceOnly":true,"positionIdx":{field:/positionIdx}}'
      - markets: [inverse]
        <<: *create
        body: '{"category":"inverse","symbol":"{symbol}","side":"{side_title}","orderType":"Market","qty":"{qty}","reduceOnly":true,"positionIdx":{field:/positionIdx}}'
      # The same as immediate limit orders, for a market that refuses market orders.
      - markets: [linear]
        <<: *create
        body: '{"category":"linear","symbol":"{symbol}","side":"{side_title}","orderType":"Limit","timeInForce":"IOC","price":"{price}","qty":"{qty}","reduceOnly":true,"positionIdx":{field:/positionIdx}}'
      - markets: [inverse]
        <<: *create
        body: '{"category":"inverse","symbol":"{symbol}","side":"{side_title}","orderType":"Limit","timeInForce":"IOC","price":"{price}","qty":"{qty}","reduceOnly":true,"positionIdx":{field:/positionIdx}}'
    cancel:
      - list: spot
        if: any(is('/stopOrderType', '', 'UNKNOWN'), not(is('/orderStatus', 'Untriggered')))
        <<: &cancel_one {method: POST, url: "https://api.bybit.com/v5/order/cancel"}
        body: '{"category":"spot","symbol":"{symbol}","orderId":"{id}"}'
      - {list: spot, if: "is('/stopOrderType', 'Stop')", <<: *cancel_one, body: '{"category":"spot","symbol":"{symbol}","orderId":"{id}","orderFilter":"StopOrder"}'}
      - {list: spot, if: "is('/stopOrderType', 'tpslOrder')", <<: *cancel_one, body: '{"category":"spot","symbol":"{symbol}","orderId":"{id}","orderFilter":"tpslOrder"}'}
      - {list: linear, <<: *cancel_one, body: '{"category":"linear","symbol":"{symbol}","orderId":"{id}"}'}
      - {list: inverse, <<: *cancel_one, body: '{"category":"inverse","symbol":"{symbol}","orderId":"{id}"}'}
    stops: # a stop of any kind comes back as a conditional order
      - list: spot
        if: all(is('/orderType', 'Limit'), is('/orderStatus', 'New', 'PartiallyFilled'))
        <<: *create
        body: '{"category":"spot","symbol":"{symbol}","side":"Sell","orderType":"Limit","timeInForce":"GTC","qty":"{qty}","price":"{price}","orderLinkId":"{client_id}"}'
      - list: linear
        if: &closes_position any(is('/positionIdx', '0'), all(is('/positionIdx', '1'), is('/side', 'Sell')), all(is('/positionIdx', '2'), is('/side', 'Buy')))
        <<: *create
        body: >-
          {"category":"linear","symbol":"{symbol}","side":"{side_title}","orderType":"Limit","qty":"{qty}","price":"{price}",
          "reduceOnly":true,"positionIdx":{field:/positionIdx}}
      - list: inverse
        if: *closes_position
        <<: *create
        body: >-
          {"category":"inverse","symbol":"{symbol}","side":"{side_title}","orderType":"Limit","qty":"{qty}","price":"{price}",
          "reduceOnly":true,"positionIdx":{field:/positionIdx}}
      - list: spot
        if: all(is('/stopOrderType', 'Stop', 'tpslOrder', 'BidirectionalTpslOrder'), is('/orderType', 'Limit'))
        <<: *create
        body: >-
          {"category":"spot","symbol":"{symbol}","side":"Sell","orderType":"Limit","qty":"{qty}","price":"{price}",
          "triggerPrice":"{trigger}","orderFilter":"StopOrder","orderLinkId":"{client_id}"}
      - list: spot
        if: is('/stopOrderType', 'Stop', 'tpslOrder', 'BidirectionalTpslOrder')
        <<: *create
        body: >-
          {"category":"spot","symbol":"{symbol}","side":"Sell","orderType":"Market","qty":"{qty}","marketUnit":"baseCoin",
          "triggerPrice":"{trigger}","orderFilter":"StopOrder","orderLinkId":"{client_id}"}
    futures_stops:
      - list: linear
        if: all(is('/positionIdx', '0'), is('/orderStatus', 'Untriggered'), is('/stopOrderType', 'Stop'), is('/orderType', 'Market'))
        <<: *create
        body: >-
          {"category":"linear","symbol":"{symbol}","side":"{side_title}","orderType":"Market","qty":"{qty}","reduceOnly":true,
          "triggerPrice":"{trigger}","triggerDirection":{field:/triggerDirection},"triggerBy":"{field:/triggerBy}","positionIdx":0}
      - list: linear
        if: all(is('/positionIdx', '0'), is('/orderStatus', 'Untriggered'), is('/stopOrderType', 'Stop'), is('/orderType', 'Limit'))
        <<: *create
        body: >-
          {"category":"linear","symbol":"{symbol}","side":"{side_title}","orderType":"Limit","qty":"{qty}","price":"{price}","reduceOnly":true,
          "triggerPrice":"{trigger}","triggerDirection":{field:/triggerDirection},"triggerBy":"{field:/triggerBy}","positionIdx":0}
      - list: inverse
        if: all(is('/positionIdx', '0'), is('/orderStatus', 'Untriggered'), is('/stopOrderType', 'Stop'), is('/orderType', 'Market'))
        <<: *create
        body: >-
          {"category":"inverse","symbol":"{symbol}","side":"{side_title}","orderType":"Market","qty":"{qty}","reduceOnly":true,
          "triggerPrice":"{trigger}","triggerDirection":{field:/triggerDirection},"triggerBy":"{field:/triggerBy}","positionIdx":0}
      - list: inverse
        if: all(is('/positionIdx', '0'), is('/orderStatus', 'Untriggered'), is('/stopOrderType', 'Stop'), is('/orderType', 'Limit'))
        <<: *create
        body: >-
          {"category":"inverse","symbol":"{symbol}","side":"{side_title}","orderType":"Limit","qty":"{qty}","price":"{price}","reduceOnly":true,
          "triggerPrice":"{trigger}","triggerDirection":{field:/triggerDirection},"triggerBy":"{field:/triggerBy}","positionIdx":0}
    lots:
      - markets: [spot]
        request: {url: "https://api.bybit.com/v5/market/instruments-info?category=spot&symbol={symbol}", rows: /result/list}
        also: [{url: "https://api.bybit.com/v5/market/price-limit?category=spot&symbol={symbol}", row: /result}]
        band: &band {price: "'1'", highest_buy: "field('/buyLmt')", lowest_sell: "field('/sellLmt')"}
        status: if(is('/status', '', 'Trading'), '', 'halted')
        max_limit_qty: field('/lotSizeFilter/maxLimitOrderQty')
        step: field('/lotSizeFilter/basePrecision')
        max_qty: field('/lotSizeFilter/maxMarketOrderQty')
        min_value: field('/lotSizeFilter/minOrderAmt')
        tick: field('/priceFilter/tickSize')
        base: field('/baseCoin')
        quote: field('/quoteCoin')
      - &futures_lots
        markets: [linear]
        request: {url: "https://api.bybit.com/v5/market/instruments-info?category=linear&symbol={symbol}", rows: /result/list}
        also: [{url: "https://api.bybit.com/v5/market/price-limit?category=linear&symbol={symbol}", row: /result}]
        band: *band
        status: if(is('/status', 'Delivering', 'Closed'), 'halted', '')
        max_limit_qty: field('/lotSizeFilter/maxOrderQty')
        max_qty: field('/lotSizeFilter/maxMktOrderQty')
        step: field('/lotSizeFilter/qtyStep')
        min_qty: field('/lotSizeFilter/minOrderQty')
        min_value: field('/lotSizeFilter/minNotionalValue')
        tick: field('/priceFilter/tickSize')
      - <<: *futures_lots
        markets: [inverse]
        request: {url: "https://api.bybit.com/v5/market/instruments-info?category=inverse&symbol={symbol}", rows: /result/list}
        also: [{url: "https://api.bybit.com/v5/market/price-limit?category=inverse&symbol={symbol}", row: /result}]
        min_value: "''" # a quantity counts dollars
  orders: # v5/order/open-order lists all kinds of orders, stops included
    - name: spot
      market: spot
      open: &list {url: "https://api.bybit.com/v5/order/realtime?category=spot&limit=50", rows: /result/list, limit: 50, next_page: {cursor: "field('/result/nextPageCursor')", param: cursor}}
      order:
        id: field('/orderId')
        client_id: field('/orderLinkId')
        symbol: field('/symbol')
        side: field('/side')
        qty: if(all(is('/orderType', 'Market'), any(is('/marketUnit', 'quoteCoin'), all(is('/side', 'Buy'), is('/marketUnit', '')))), '', field('/qty'))
        quote_qty: if(all(is('/orderType', 'Market'), any(is('/marketUnit', 'quoteCoin'), all(is('/side', 'Buy'), is('/marketUnit', '')))), field('/qty'), '')
        price: &price if(is('/orderType', 'Market'), '', field('/price'))
        trigger: &trigger if(is('/orderStatus', 'New', 'PartiallyFilled'), '', field('/triggerPrice'))
        kind: if(on('/isLeverage'), 'margin', 'spot')
        created: field('/createdTime')
        filled: field('/cumExecQty')
        cost: field('/cumExecValue')
        ended: &ended is('/orderStatus', 'Filled', 'Cancelled', 'PartiallyFilledCanceled', 'Rejected', 'Deactivated')
        derived: is('/stopOrderType', 'BidirectionalTpslOrder')
      fees:
        rows: /cumFeeDetail
        fee: if(starts_with(symbol, key()), field(''), '')
        quote_fee: if(ends_with(symbol, key()), field(''), '')
        other_fee: if(any(starts_with(symbol, key()), ends_with(symbol, key())), '', field(''))
        other_fee_asset: key()
      lookup: # the first list forgets ended orders, and the second one lags
        - {url: "https://api.bybit.com/v5/order/realtime?category=spot&orderId={id}", rows: /result/list}
        - {url: "https://api.bybit.com/v5/order/history?category=spot&orderId={id}", rows: /result/list}
      recent: {<<: *list, url: "https://api.bybit.com/v5/order/history?category=spot&symbol={symbol}&startTime={since_ms}&limit=50"}
      history: {<<: *list, url: "https://api.bybit.com/v5/order/history?category=spot&startTime={since_ms}&limit=50"}
      cancel: # on spot, v5/order/cancel-all cancels one kind of order
        - {if: "is('/stopOrderType', '', 'UNKNOWN')", method: POST, url: &cancel "https://api.bybit.com/v5/order/cancel-all", body: '{"category":"spot","symbol":"{symbol}"}'}
        - {if: "is('/stopOrderType', 'Stop')", method: POST, url: *cancel, body: '{"category":"spot","symbol":"{symbol}","orderFilter":"StopOrder"}'}
        - {if: "not(is('/stopOrderType', '', 'UNKNOWN', 'Stop'))", method: POST, url: *cancel, body: '{"category":"spot","symbol":"{symbol}","orderFilter":"{field:/stopOrderType}"}'}
        # The documents do not say to which kind a stop belongs after it has triggered.
        - {if: "all(not(is('/stopOrderType', '', 'UNKNOWN')), not(is('/orderStatus', 'Untriggered')))", method: POST, url: *cancel, body: '{"category":"spot","symbol":"{symbol}"}'}
    - &futures
      name: linear
      market: linear
      quotes: [USDT]
      open: {<<: *list, url: "https://api.bybit.com/v5/order/realtime?category=linear&settleCoin=USDT&limit=50"}
      order:
        id: field('/orderId')
        client_id: field('/orderLinkId')
        symbol: field('/symbol')
        side: field('/side')
        qty: field('/qty')
        price: *price
        trigger: *trigger
        trigger_when: "lookup(field('/triggerDirection'), 'unknown', '1', 'rises', '2', 'falls')"
        reduce_only: any(on('/reduceOnly'), on('/closeOnTrigger'), all(is('/positionIdx', '1'), is('/side', 'Sell')), all(is('/positionIdx', '2'), is('/side', 'Buy')))
        created: field('/createdTime')
        filled: field('/cumExecQty')
        cost: if(single(symbol, 'USD([A-Z][0-9]{2})?$'), '', field('/cumExecValue')) # that of an inverse contract is in coins
        derived: >-
          any(contains('/stopOrderType', 'TakeProfit', 'StopLoss', 'TrailingStop'),
          is('/createType', 'CreateByTrailingProfit', 'CreateByChaseOrder', 'CreateByTWAP', 'CreateByIceBerg'))
      lookup:
        - {url: "https://api.bybit.com/v5/order/realtime?category=linear&symbol={symbol}&orderId={id}", rows: /result/list, order: {ended: *ended}}
        - {url: "https://api.bybit.com/v5/order/history?category=linear&symbol={symbol}&orderId={id}", rows: /result/list, order: {ended: *ended}}
      history: &history
        <<: *list
        url: "https://api.bybit.com/v5/order/history?category=linear&settleCoin=USDT&startTime={since_ms}&limit=50"
        order:
          ended: *ended
          forced: is('/createType', 'CreateByLiq', 'CreateByTakeOver_PassThrough', 'CreateByAdl_PassThrough', 'CreateByAdminClosing', 'CreateBySettle')
      cancel: {method: POST, url: *cancel, body: '{"category":"linear","symbol":"{symbol}"}'}
    - <<: *futures
      quotes: [USDC]
      open: {<<: *list, url: "https://api.bybit.com/v5/order/realtime?category=linear&settleCoin=USDC&limit=50"}
      lookup: [] # the first list's finds these orders too
      history: {<<: *history, url: "https://api.bybit.com/v5/order/history?category=linear&settleCoin=USDC&startTime={since_ms}&limit=50"}
    - <<: *futures
      name: inverse
      market: inverse
      quotes: [USD]
      open: {<<: *list, url: "https://api.bybit.com/v5/order/realtime?category=inverse&limit=50"}
      lookup:
        - {url: "https://api.bybit.com/v5/order/realtime?category=inverse&symbol={symbol}&orderId={id}", rows: /result/list, order: {ended: *ended}}
        - {url: "https://api.bybit.com/v5/order/history?category=inverse&symbol={symbol}&orderId={id}", rows: /result/list, order: {ended: *ended}}
      history: {<<: *history, url: "https://api.bybit.com/v5/order/history?category=inverse&startTime={since_ms}&limit=50"}
      cancel: {method: POST, url: *cancel, body: '{"category":"inverse","symbol":"{symbol}"}'}
    # TWAP, iceberg, chase and POV strategies that are running (2), paused (5), or wait for their trigger (6)
    - &strategies
      name: strategies
      read_first: true
      open: &running
        url: "https://api.bybit.com/v5/strategy/list?status=2&pageSize=50"
        empty: "[] null"
        rows: /result/list
        next_page: {cursor: "field('/result/nextCursor')", param: cursor}
        optional: true
        no_access: is('/retCode', '10005', '10009', '10017', '10024', '10028') # no permission, or not for this region or kind of account
      order: # a POV strategy can have a duration instead of a size
        id: field('/strategyId')
        symbol: field('/symbol')
        market: >-
          lookup(field('/category'), '', 'UTA_SPOT', 'spot', 'UTA_INVERSE', 'inverse', 'UTA_INVERSE_FUTURE', 'inverse',
            'UTA_USDT', 'linear', 'UTA_USDT_FUTURE', 'linear', 'UTA_USDC', 'linear', 'UTA_USDC_FUTURE', 'linear')
        kind: if(all(is('/category', 'UTA_SPOT'), on('/leverageType')), 'margin', '')
        side: field('/side')
        qty: number('/size')
        quote_qty: number('/positionValue')
        filled: field('/executedSize')
        price: field('/limitPrice')
        trigger: if(on('/isTriggered'), '', field('/triggerPrice'))
        reduce_only: all(on('/reduceOnly'), not(is('/category', 'UTA_SPOT')))
      cancel: {method: POST, url: "https://api.bybit.com/v5/strategy/stop", body: '{"strategyId":"{id}"}'}
    - {<<: *strategies, open: {<<: *running, url: "https://api.bybit.com/v5/strategy/list?status=5&pageSize=50"}}
    - {<<: *strategies, open: {<<: *running, url: "https://api.bybit.com/v5/strategy/list?status=6&pageSize=50"}}
  not_covered: [options, spread orders, event contracts, "grid, DCA, martingale and combo bots"]
  positions:
    - &positions
      market: linear
      quotes: [USDT]
      request: &held {<<: *list, url: "https://api.bybit.com/v5/position/list?category=linear&settleCoin=USDT&limit=200", limit: 200, in_mode: derivatives, no_access: not(yes)}
      position: {symbol: "field('/symbol')", side: "field('/side')", qty: "field('/size')"}
      leverage: field('/leverage')
    - {<<: *positions, quotes: [USDC], request: {<<: *held, url: "https://api.bybit.com/v5/position/list?category=linear&settleCoin=USDC&limit=200"}}
    - {<<: *positions, market: inverse, quotes: [USD], request: {<<: *held, url: "https://api.bybit.com/v5/position/list?category=inverse&limit=200"}}
  balances:
    - request: {url: "https://api.bybit.com/v5/account/wallet-balance?accountType=UNIFIED", rows: /result/list/0/coin}
      asset: field('/coin')
      amount: field('/walletBalance')
      available: minus(field('/walletBalance'), number('/locked'))
  equity:
    - markets: [linear, inverse]
      includes_spot: true
      request: {url: "https://api.bybit.com/v5/account/wallet-balance?accountType=UNIFIED", row: /result/list/0, no_access: not(yes)}
      value: field('/totalEquity')
      coins: {rows: /coin, asset: field('/coin'), amount: field('/equity'), value: field('/usdValue')}
      flows:
        - request: {<<: *list, url: "https://api.bybit.com/v5/account/transaction-log?accountType=UNIFIED&startTime={since_ms}&endTime={now_ms}&limit=50", no_access: not(yes)}
          asset: field('/currency')
          amount: field('/change')
          id: field('/id')
          booked: field('/transactionTime')
          # Trading results are no flows, and loans and conversions leave the equity as it is. Savings products are outside the equity.
          # Any other type counts if it adds money. The types are in bybit-exchange/docs, enum.mdx, "type(uta-translog)".
          not_outflow: any(contains('/type', '_SUBSCRIPTION'), is('/type', 'PEF_TRANSFER_OUT', 'LOANS_PLEDGE_ASSET'))
          skip: >-
            any(is('/type', 'TRADE', 'SETTLEMENT', 'DELIVERY', 'LIQUIDATION', 'ADL', 'INTEREST', 'FEE_REFUND', 'BORROW', 'REPAY', 'CONVERT',
                'CURRENCY_BUY', 'CURRENCY_SELL', 'SPOT_REPAYMENT_BUY', 'SPOT_REPAYMENT_SELL'),
              not(any(is('/type', 'TRANSFER_OUT', 'PEF_TRANSFER_OUT', 'LOANS_PLEDGE_ASSET'), contains('/type', '_SUBSCRIPTION'), positive(field('/change')))))
  withdrawals: # only a key of the main account may read them
    - request: {<<: *list, url: "https://api.bybit.com/v5/asset/withdraw/query-record?withdrawType=2&startTime={since_ms}&endTime={now_ms}&limit=50", rows: /result/rows}
      id: field('/withdrawId')
      asset: field('/coin')
      amount: neg(field('/amount'))
      time: field('/createTime')
batches: # v5/order/batch-place
  - paths: [/v5/order/create-batch, /v5/order/amend-batch, /unified/v3/private/order/create-batch, /unified/v3/private/order/replace-batch]
    errors:
      /result/list: &unplaced '{"category":"{param:category}","symbol":"{param:symbol}","orderId":"","orderLinkId":"{param:orderLinkId}","createAt":""}'
      /retExtInfo/list: &order_error '{"code":10005,"msg":"{message}"}'
    try_again: &too_many {'"code":10005': '"code":10006'}
    answer: '{"retCode":0,"retMsg":"OK","result":{"list":[]},"retExtInfo":{"list":[]},"time":"{time_number}"}'
    time_unit: ms
refusals:
  - {when: rate-limit, status: 429, body: '{"retCode":10006,"retMsg":"{message}","result":{},"retExtInfo":{},"time":0}'}
  - {when: clock, status: 200, body: '{"retCode":10002,"retMsg":"{message}","result":{},"retExtInfo":{},"time":0}'}
  - {paths: [/v5/order/**], status: 200, body: '{"retCode":10005,"retMsg":"{message}","result":{},"retExtInfo":{},"time":0}'}
  # For 10005 at other paths, ccxt tells the user to give the key the right to withdraw. It raises the same exception for 10027.
  - {status: 200, body: '{"retCode":10027,"retMsg":"{message}","result":{},"retExtInfo":{},"time":0}'}
redact: [apiKey, secret]
test_fields: {bybit: {api_key: apiKey, secret: secret}, "bybit#rsa": {api_key: apiKey, rsa_key: secret}, bybitid: {api_key: apiKey, secret: secret}, bybiteu: {api_key: apiKey, secret: secret}}
sockets: # v5/ws/connect and v5/websocket/trade/guideline
  - name: private
    hosts: &stream_hosts
      stream.bybit.com: api.bybit.com
      stream.bytick.com: api.bytick.com
      stream.bybit.eu: api.bybit.eu
      stream.bybit.id: api.bybit.id
      stream.manepa.jp: api.manepa.jp
      stream.bybit.kz: api.bybit.kz
      stream.bybit.tr: api.bybit.tr
      stream.bybitgeorgia.ge: api.bybitgeorgia.ge
      stream-demo.bybit.com: api-demo.bybit.com
      stream-testnet.bybit.com: api-testnet.bybit.com
      stream-demo.bybit.eu: api-demo.bybit.eu # these four as in ccxt
      stream-demo.bybit.id: api-demo.bybit.id
      stream-testnet.bybit.eu: api-testnet.bybit.eu
      stream-testnet.bybit.id: api-testnet.bybit.id
    paths: [/v5/private]
    clock: {unit: ms, window: 3h} # hummingbot's login is valid for 10,000 seconds; the one that Bybit gets is valid for ten
    query: max_active_time
    message_name: json('/op')
    schemes: &logins
      - &login
        name: login
        needs: [secret]
        match: {rpc_methods: [auth]}
        strip: ["json:/args/0", "json:/args/2"]
        insert: [{at: "json:/args/1", value: "plus_whole(ts, '10000')", for_credential: true}] # pybit's login expires after a second
        expires: json('/args/1')
        sign: hmac('sha256', cred('secret'), cat('GET/realtime', json('/args/1')))
        place: [{at: "json:/args/0", value: cred('api_key')}, {at: "json:/args/2", value: hex(signature)}]
      - <<: *login
        name: login-rsa
        needs: [rsa_key]
        sign: rsa_pkcs1('sha256', cred('rsa_key'), cat('GET/realtime', json('/args/1')))
        place: [{at: "json:/args/0", value: cred('api_key')}, {at: "json:/args/2", value: b64(signature)}]
    messages:
      - {rpc_methods: [auth, subscribe, unsubscribe], class: read, params: "req_id op args[]"}
      - {rpc_methods: [ping], class: read, params: "req_id op args{*}"} # hummingbot sends a number
    refusals:
      - {body: '{"success":false,"ret_msg":"{message}","req_id":"{json:/req_id}","op":"{json:/op}","request":{"op":"{json:/op}"}}'}
    rate_limits: [&connections {content: [none], per: address, limit: 500, window: 5m}]
    incoming:
      fill: any(starts_with(field('/topic'), 'execution'), starts_with(field('/topic'), 'position'))
  - name: trade
    hosts: *stream_hosts
    paths: [/v5/trade]
    query: max_active_time
    message_name: json('/op')
    id: /reqId
    schemes: *logins
    messages:
      - {rpc_methods: [auth, ping], class: read, params: "reqId req_id op args[]"}
      - {rpc_methods: [order.create], class: trade, effect: increases, value: market, attributes: "args[order]", params: "+message args[order_message]"}
      - {rpc_methods: [order.create-batch], class: trade, effect: increases, value: market, attributes: "args/0/request[order]", params: "+message args[batch]"}
      - {rpc_methods: [order.amend], class: trade, effect: increases, value: market, attributes: "args[amendment]", params: "+message args[amend]"}
      - {rpc_methods: [order.amend-batch], class: trade, effect: increases, value: market, attributes: "args/0/request[amendment]", params: "+message args[amend_batch]"}
      - {rpc_methods: [order.cancel], class: cancel, attributes: "args[cancel]", params: "+message args[cancel]"}
      - {rpc_methods: [order.cancel-batch], class: cancel, attributes: "args/0/request[in_category]", params: "+message args[cancel_batch]"}
    batches:
      - rpc_methods: [order.create-batch, order.amend-batch]
        errors: {/data/list: *unplaced, /retExtInfo/list: *order_error}
        try_again: *too_many
        answer: '{"reqId":"{json:/reqId}","retCode":0,"retMsg":"OK","op":"{name}","data":{"list":[]},"retExtInfo":{"list":[]},"header":{"Timenow":"{time}"},"connId":"0"}'
        time_unit: ms
    refusals:
      - {when: clock, time_unit: ms, body: '{"reqId":"{json:/reqId}","retCode":10002,"retMsg":"{message}","op":"{json:/op}","data":{},"retExtInfo":{},"header":{"Timenow":"{time}"},"connId":"0"}'}
      - {when: rate-limit, time_unit: ms, body: '{"reqId":"{json:/reqId}","retCode":10006,"retMsg":"{message}","op":"{json:/op}","data":{},"retExtInfo":{},"header":{"Timenow":"{time}"},"connId":"0"}'}
      - {time_unit: ms, body: '{"reqId":"{json:/reqId}","retCode":10005,"retMsg":"{message}","op":"{json:/op}","data":{},"retExtInfo":{},"header":{"Timenow":"{time}"},"connId":"0"}'}
    rate_limits: [*connections]
    incoming:
      id: field('/reqId')
      status: if(is('/retCode', '10000', '10016', '10019'), '500', '200') # a timeout, or a server that fails or restarts
      order_id: [/data/orderId, /data/list/0/orderId]

notes:
  review_fills: spot, linear, inverse
  review_outflows: withdrawals, with a main account's key; transfers out of the unified account
  rate_limits: 'after a 403 with "too frequent", the node pauses all requests for 10 minutes; after any other 403, it pauses reads and opening orders at that host for 30 s'
