# Phemex. phemex-docs.github.io/#rest-request-header
name: phemex
title: Phemex
order_id: [/data/orderID, /data/orderId]
hosts: [api.phemex.com, testnet-api.phemex.com]
spelling: {spot: "s{base}{quote}"}
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: s, window: 60s}
schemes:
  # The header has the time when the request expires. Clients set it to the current time plus one minute.
  - name: expiry
    signature_covers: [path, query, body]
    strip: ["header:x-phemex-access-token", "header:x-phemex-request-signature"]
    insert: [{at: "header:x-phemex-request-expiry", value: "plus_whole(ts, '60')", if_absent: true}]
    time: plus_whole(header('x-phemex-request-expiry'), '-60')
    sign: hmac('sha256', cred('secret'), cat(path, query, header('x-phemex-request-expiry'), body))
    place:
      - {at: "header:x-phemex-access-token", value: cred('api_key')}
      - {at: "header:x-phemex-request-signature", value: hex(signature)}
attributes:
  # Parameters that end in Ep or Ev are whole numbers. How many of their digits are decimals depends on the symbol or currency, so policies
  # see them as written, and price times quantity is no amount of money.
  spot:
    symbol: param('symbol')
    side: param('side')
    qty: if(is('qtyType', 'ByQuote'), '', param('baseQtyEv'))
    quote_qty: if(is('qtyType', 'ByQuote'), param('quoteQtyEv'), '')
    price: if(is('ordType', 'Limit', 'StopLimit', 'LimitIfTouched'), param('priceEp'), '')
    kind: "'spot'"
  # USDT-margined contracts: plain decimal numbers, and the quantity counts coins. closeOnTrigger closes the whole position.
  linear:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('closeOnTrigger'), '', param('orderQtyRq'))
    price: if(is('ordType', 'Limit', 'StopLimit', 'LimitIfTouched'), param('priceRp'), '')
    qty_in_coins: yes
    kind: "'futures'"
    reduce_only: any(all(is('posSide', '', 'Merged'), eq(opt(param('reduceOnly')), 'true')), all(is('side', 'Sell'), eq(opt(param('posSide')), 'Long')), all(is('side', 'Buy'), eq(opt(param('posSide')), 'Short')))
    at_market: is('ordType', 'Market', 'Stop', 'MarketIfTouched')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  # Coin-margined contracts: the quantity counts contracts.
  inverse:
    symbol: param('symbol')
    side: param('side')
    qty: if(on('closeOnTrigger'), '', param('orderQty'))
    price: if(is('ordType', 'Limit', 'StopLimit', 'LimitIfTouched'), param('priceEp'), '')
    kind: "'futures'"
    reduce_only: eq(opt(param('reduceOnly')), 'true')
    at_market: is('ordType', 'Market', 'Stop', 'MarketIfTouched')
    parts:
      - {role: attached, attributes: take_profit}
      - {role: attached, attributes: stop_loss}
  # ccxt writes baseQtyEV. The documentation has baseQtyEv and, for contracts, orderQty.
  spot_amend: {symbol: param('symbol'), qty: "param('baseQtyEv', 'baseQtyEV')", quote_qty: param('quoteQtyEv'), price: param('priceEp'), kind: "'spot'", amends: yes}
  linear_amend: {symbol: param('symbol'), qty: param('orderQtyRq'), price: param('priceRp'), kind: "'futures'", amends: yes}
  inverse_amend: {symbol: param('symbol'), qty: "param('orderQty', 'baseQtyEV')", price: param('priceEp'), kind: "'futures'", amends: yes}
  symbol: {symbol: param('symbol')}
  currency: {symbol: param('currency')}
  amount: {symbol: param('currency'), qty: "param('amount', 'amountEv')"}
  payback: {symbol: param('currency'), qty: param('amountRv')}
  take_profit: {price: "max(opt(param('tpPxRp')), opt(param('tpPxEp')))"}
  stop_loss: {price: "max(opt(param('slPxRp')), opt(param('slPxEp')))"}
  # A negative leverage means cross margin, and 0 the highest leverage. leverageEr is scaled by 100,000,000.
  setting:
    symbol: param('symbol')
    kind: "'futures'"
    leverage: max(abs(opt(param('leverage'))), abs(opt(param('leverageRr'))), abs(opt(param('longLeverageRr'))), abs(opt(param('shortLeverageRr'))), abs(times(opt(param('leverageEr')), '0.00000001')))
  position: {symbol: param('symbol'), kind: "'futures'"}
params:
  # Some clients also send the parameters in client, which the documentation does not list.
  client: triggerPriceType triggerDirection marginMode leverage
  spot: >-
    symbol side ordType qtyType baseQtyEv|quoteQtyEv priceEp stopPxEp trigger timeInForce clOrdID text takeProfitEp stopLossEp reduceOnly
    postOnly hedged +client
  linear: >-
    symbol side posSide ordType orderQtyRq priceRp stopPxRp triggerType timeInForce clOrdID text reduceOnly closeOnTrigger takeProfitRp
    stopLossRp tpTrigger slTrigger tpPxRp slPxRp tpSlTs postOnly pegOffsetValueRp pegOffsetProportionRr pegPriceType stpInstruction +client
  inverse: >-
    symbol side posSide ordType orderQty priceEp stopPxEp triggerType timeInForce clOrdID text reduceOnly closeOnTrigger takeProfitEp
    stopLossEp tpTrigger slTrigger tpPxEp slPxEp tpPxRp slPxRp postOnly pegOffsetValueEp pegPriceType actionBy +client
  amend: symbol orderID clOrdID origClOrdID stopPxEp takeProfitEp stopLossEp pegOffsetValueEp triggerType timeInForce postOnly reduceOnly
  position: symbol leverage leverageEr leverageRr longLeverageRr shortLeverageRr targetPosMode riskLimit riskLimitEv posBalanceEv posSide positionSide side marginMode
  withdrawal: currency address amount amountEv chainName addressTag otpCode
  transfer: currency amount amountEv moveOp userId fromUserId toUserId bizType clientUid
endpoints:
  - {methods: [POST], paths: [/spot/orders], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [PUT], paths: [/spot/orders/create], class: trade, effect: increases, value: stated, attributes: spot, params: +spot}
  - {methods: [PUT], paths: [/spot/orders], class: trade, effect: increases, value: stated, attributes: spot_amend, params: "+amend baseQtyEv|baseQtyEV|quoteQtyEv priceEp"}
  - {methods: [POST], paths: [/g-orders], class: trade, effect: increases, value: stated, attributes: linear, params: +linear}
  - {methods: [PUT], paths: [/g-orders/create], class: trade, effect: increases, value: stated, attributes: linear, params: +linear}
  - {methods: [PUT], paths: [/g-orders/replace], class: trade, effect: increases, value: none, attributes: linear_amend, params: "+amend orderQtyRq priceRp stopPxRp takeProfitRp stopLossRp pegOffsetValueRp pegOffsetProportionRr posSide"}
  - {methods: [POST], paths: [/orders], class: trade, effect: increases, value: none, attributes: inverse, params: +inverse}
  - {methods: [PUT], paths: [/orders/create], class: trade, effect: increases, value: none, attributes: inverse, params: +inverse}
  - {methods: [PUT], paths: [/orders/replace], class: trade, effect: increases, value: none, attributes: inverse_amend, params: "+amend orderQty|baseQtyEV priceEp"}
  - {methods: [PUT], paths: [/positions/leverage, /g-positions/leverage, /positions/riskLimit, /g-positions/switch-pos-mode-sync], class: trade, effect: setting, attributes: setting, params: +position}
  - {methods: [POST], paths: [/uta-account/switch-mode], class: trade, effect: setting, scope: account, params: riskMode}
  # Some clients send the parameters in the query and in the body.
  - {methods: [POST], paths: [/positions/assign], class: trade, effect: setting, attributes: position, params: +position, query_repeats_body: true}
  - {methods: [POST], paths: [/assets/convert], class: trade, effect: increases, value: none, params: code fromCurrency toCurrency fromAmountEv}
  - {methods: [DELETE], paths: [/spot/orders, /spot/orders/all, /orders, /orders/all, /orders/cancel, /g-orders, /g-orders/all, /g-orders/cancel], class: cancel, attributes: symbol}
  - {methods: [POST], paths: [/exchange/wallets/cancelWithdraw, /phemex-withdraw/wallets/api/cancelWithdraw], class: cancel}
  - {methods: [POST], paths: [/phemex-withdraw/wallets/api/createWithdraw, /exchange/wallets/createWithdraw], class: withdraw, attributes: amount, params: +withdrawal}
  # This adds an address for withdrawals.
  - {methods: [POST], paths: [/exchange/wallets/createWithdrawAddress], class: withdraw, attributes: currency, params: +withdrawal remark}
  - {methods: [GET], paths: [/exchange/wallets/confirm/withdraw], class: withdraw, params: code}
  - methods: [POST]
    paths:
      - /assets/transfer
      - /assets/universal-transfer
      - /assets/spots/sub-accounts/transfer
      - /assets/futures/sub-accounts/transfer
      - /exchange/wallets/transferOut
      - /exchange/wallets/transferIn
    class: transfer
    attributes: amount
    params: +transfer
  - {methods: [POST], paths: [/uta-funds/contract/payback], class: transfer, attributes: payback, params: currency amountRv}
  - {methods: [POST], paths: [/exchange/margins], class: transfer, attributes: symbol, params: symbol btcAmount btcAmountEv usdAmount usdAmountEv linkAmountEv moveOp}
  # A coin identifies the contract only for coin-margined contracts.
  - methods: [GET]
    paths:
      - /accounts/accountPositions
      - /accounts/positions
      - /assets/transfer
      - /assets/spots/sub-accounts/transfer
      - /assets/futures/sub-accounts/transfer
      - /exchange/wallets/v2/depositAddress
      - /exchange/wallets/depositList
      - /exchange/wallets/withdrawList
      - /phemex-deposit/wallets/api/**
      - /phemex-withdraw/wallets/api/**
      - /phemex-user/wallets/**
    class: read
    attributes: currency
  - methods: [GET]
    paths:
      - /spot/orders
      - /spot/orders/active
      - /spot/wallets
      - /orders/activeList
      - /g-orders/activeList
      - /exchange/spot/**
      - /exchange/order
      - /exchange/order/**
      - /exchange/margins/transfer
      - /g-accounts/**
      - /api-data/**
      - /assets/convert
      - /assets/quote
      - /phemex-user/users/children
      - /phemex-user/order/closedPositionList
      - /phemex-lb/public/api/trader/performance-info
      - /uta-api/risk/**
      - /uta-biz/assets
      - /uta-funds/contract/**
      - /uta-exchanger/assets/convert
    class: read
    attributes: symbol
refusals: [{status: 200, body: '{"code":34003,"msg":"{message}","data":null}'}]
test_fields: {phemex: {api_key: apiKey, secret: secret}}
