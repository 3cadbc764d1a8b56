# NDAX. apidoc.ndax.io (Authentication: signature with the API key). AlphaPoint operates the API.
# A session token from a login works too, but Warder cannot log in.
name: ndax
title: NDAX
order_id: [/ReplacementOrderId, /OrderId]
hosts: [api.ndax.io, ndaxmarginstaging.cdnhop.net]
port: 8443
spelling: {example: "1"}
secret_fields: {api_key: utf8, secret: utf8, user_id: utf8}
clock: {unit: any, window: 60s}
schemes:
  - name: signature
    signature_covers: [] # only the nonce, the user and the key are signed
    strip: ["header:APIKey", "header:Signature", "header:UserId"]
    insert:
      - {at: "header:Nonce", value: ts, if_absent: true}
      - {at: "query:UserId", value: pctenc(cred('user_id')), if_present: true} # in requests for the user's accounts
    time: header('Nonce')
    sign: hmac('sha256', cred('secret'), cat(header('Nonce'), cred('user_id'), cred('api_key')))
    place:
      - {at: "header:APIKey", value: cred('api_key')}
      - {at: "header:UserId", value: cred('user_id')}
      - {at: "header:Signature", value: hex(signature)}
attributes:
  # The symbol is the instrument's number. Side is 0 to buy and 1 to sell. OrderType is 2 for limit orders, and 4 for stop orders with a limit.
  # A market order can have a LimitPrice too; it then buys up to that amount of money.
  order:
    symbol: param('InstrumentId')
    side: if(is('Side', '0'), 'buy', if(is('Side', '1'), 'sell', param('Side')))
    qty: param('Quantity')
    price: if(is('OrderType', '2', '4'), param('LimitPrice'), '')
    qty_in_coins: yes
    no_value: any(on('TrailingAmount'), on('LimitOffset'))
    trigger: if(on('TrailingAmount'), 'trailing', '')
  change: {symbol: param('InstrumentId'), qty: param('Quantity'), amends: yes}
  symbol: {symbol: "param('InstrumentId', 'ProductId')"}
  cancel: {symbol: param('InstrumentId')}
  # The amount is somewhere in a form, which is different for each currency.
  withdrawal: {symbol: "json_of(param('Payload'), '/ProductId')"}
params:
  # The broker does not know the parameters in the last line, and ignores them. Some clients send them nevertheless.
  order: >-
    InstrumentId omsId OMSId AccountId TimeInForce Side Quantity OrderType LimitPrice ClientOrderId OrderIdOCO UseDisplayQuantity
    DisplayQuantity PegPriceType StopPrice TrailingAmount LimitOffset OrderId OrderIdToReplace
    reduceOnly postOnly timeInForce stopPrice stopLossPrice takeProfitPrice trailingAmount trailingPercent
  quote: InstrumentId omsId OMSId AccountId Bid BidQty Ask AskQty ClientBidId ClientAskId
endpoints:
  - {methods: [POST], paths: [/AP/SendOrder, /AP/CancelReplaceOrder], class: trade, effect: increases, value: stated, attributes: order, params: +order}
  - {methods: [POST], paths: [/AP/ModifyOrder], class: trade, effect: increases, value: none, attributes: change, params: omsId OMSId AccountId OrderId InstrumentId PreviousOrderRevision Quantity}
  - {methods: [POST], paths: [/AP/CreateQuote, /AP/UpdateQuote], class: trade, effect: increases, value: none, attributes: cancel, params: +quote}
  - {methods: [POST], paths: [/AP/SubmitBlockTrade], class: trade, effect: increases, value: none, params: ""} # its parameters are not known, so Warder refuses requests that have some
  - {methods: [POST], paths: [/AP/CancelOrder], class: cancel}
  - {methods: [POST], paths: [/AP/CancelAllOrders, /AP/CancelQuote], class: cancel, attributes: cancel}
  - {methods: [POST], paths: [/AP/CancelWithdraw], class: cancel}
  - {methods: [POST], paths: [/AP/CreateWithdrawTicket], class: withdraw, attributes: withdrawal, params: TfaType TFaCode Payload}
  - {methods: [GET], paths: [/AP/ConfirmWithdraw], class: withdraw, params: VerifyCode omsId OMSId}
  - {methods: [POST], paths: [/AP/CreateDepositTicket], class: transfer, params: ""} # its parameters are not known
  - methods: [POST]
    paths:
      - /AP/AddDepositTicketAttachment
      - /AP/AddUserAffiliateTag
      - /AP/AddWithdrawTicketAttachment
      - /AP/SubmitDepositTicketComment
      - /AP/SubmitWithdrawTicketComment
      - /AP/UpdateUserAffiliateTag
    class: transfer
    params: ""
  - {methods: [POST], paths: [/AP/RegisterNewDevice], class: keymgmt}
  - {methods: [GET], paths: [/AP/GetAllUnredactedUserConfigsForUser, /AP/GetUnredactedUserConfigByKey, /AP/GetUserConfig, /AP/GetUserDevices], class: keymgmt}
  - {methods: [GET], paths: [/AP/Authenticate, /AP/Authenticate2FA, /AP/AuthenticateUser, /AP/Activate2FA, /AP/EnableXP2FA], class: token}
  - methods: [POST]
    paths:
      - /AP/CancelUserReport
      - /AP/GenerateTradeActivityReport
      - /AP/GenerateTransactionActivityReport
      - /AP/GenerateTreasuryActivityReport
      - /AP/GetOrderHistoryByOrderId
      - /AP/ScheduleTradeActivityReport
      - /AP/ScheduleTransactionActivityReport
      - /AP/ScheduleTreasuryActivityReport
      - /AP/SubscribeAccountEvents
    class: read
  - methods: [GET]
    paths:
      - /AP/GetAccountDepositTransactions
      - /AP/GetAccountInfo
      - /AP/GetAccountPositions
      - /AP/GetAccountTrades
      - /AP/GetAccountTransactions
      - /AP/GetAccountWithdrawTransactions
      - /AP/GetAllAccountConfigs
      - /AP/GetAllDepositRequestInfoTemplates
      - /AP/GetAllOpenTradeReports
      - /AP/GetDepositInfo
      - /AP/GetDepositRequestInfoTemplate
      - /AP/GetDepositTicket
      - /AP/GetDepositTicketAttachment
      - /AP/GetDepositTickets
      - /AP/GetDeposits
      - /AP/GetOMSWithdrawFees
      - /AP/GetOmsFeeTiers
      - /AP/GetOpenOrders
      - /AP/GetOpenQuotes
      - /AP/GetOpenTradeReports
      - /AP/GetOrderFee
      - /AP/GetOrderHistory
      - /AP/GetOrderStatus
      - /AP/GetOrdersHistory
      - /AP/GetTradesHistory
      - /AP/GetTreasuryProductsForAccount
      - /AP/GetUserAccountInfos
      - /AP/GetUserAccounts
      - /AP/GetUserAffiliateCount
      - /AP/GetUserAffiliateTag
      - /AP/GetUserReportTickets
      - /AP/GetUserReportWriterResultRecords
      - /AP/GetWithdrawFee
      - /AP/GetWithdrawTemplate
      - /AP/GetWithdrawTemplateTypes
      - /AP/GetWithdrawTicket
      - /AP/GetWithdrawTicketAttachment
      - /AP/GetWithdrawTickets
      - /AP/GetWithdraws
    class: read
    attributes: symbol
refusals: [{status: 200, body: '{"result":false,"errormsg":"{message}","errorcode":20,"detail":null}'}]
test_fields: {ndax: {api_key: apiKey, secret: secret, user_id: uid}}
