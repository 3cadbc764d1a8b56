# A purchase and a sale at each exchange that is not in markets.yaml. ../README.md describes the fields.
apex:
  symbol: ETH-USDT
  order:
    at: POST https://omni.apex.exchange/api/v3/order
    body: 'symbol=ETH-USDT&side=$side(BUY,SELL)&type=LIMIT&size=$qty&price=$price'
backpack:
  symbol: SOL_USDC
  order:
    at: POST https://api.backpack.exchange/api/v1/order
    body: '{"orderType":"Limit","price":"$price","quantity":"$qty","side":"$side(Bid,Ask)","symbol":"SOL_USDC"}'
bigone:
  symbol: SOL-USDT
  order:
    at: POST https://big.one/api/v3/viewer/orders
    body: '{"asset_pair_name":"SOL-USDT","side":"$side(BID,ASK)","amount":"$qty","price":"$price","type":"LIMIT"}'
bingx:
  symbol: SOL/USDT
  order:
    at: POST https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol=SOL-USDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$price&timestamp=$ms
bit2c:
  symbol: BTC/NIS
  order:
    at: POST https://bit2c.co.il/Order/AddOrder
    body: 'nonce=$ms&Amount=$qty&Pair=BtcNis&Price=$price&IsBid=$side(true,false)'
bitbank:
  symbol: sol_jpy
  order:
    at: POST https://api.bitbank.cc/v1/user/spot/order
    body: '{"pair":"sol_jpy","amount":"$qty","side":"$side(buy,sell)","type":"limit","price":"$price"}'
bitbns:
  symbol: SOL
  order:
    at: POST https://api.bitbns.com/api/trade/v2/orders
    body: '{"side":"$side(BUY,SELL)","symbol":"SOL","quantity":"$qty","rate":"$price"}'
bitfinex:
  symbol: tSOLUSD
  order:
    at: POST https://api.bitfinex.com/v2/auth/w/order/submit
    headers: {bfx-nonce: $ms}
    body: '{"symbol":"tSOLUSD","amount":"$side(,-)$qty","price":"$price","type":"EXCHANGE LIMIT"}'
bitflyer:
  symbol: SOL/JPY
  order:
    at: POST https://api.bitflyer.com/v1/me/sendchildorder
    body: '{"product_code":"SOL_JPY","child_order_type":"LIMIT","side":"$side(BUY,SELL)","size":$qty,"price":$price}'
bithumb:
  symbol: KRW-SOL
  order:
    at: POST https://api.bithumb.com/v2/orders
    body: '{"market":"KRW-SOL","side":"$side(bid,ask)","price":"$price","volume":"$qty","order_type":"limit"}'
bitopro:
  symbol: sol_twd
  order:
    at: POST https://api.bitopro.com/v3/orders/sol_twd
    body: '{"type":"limit","pair":"sol_twd","action":"$side(buy,sell)","amount":"$qty","timestamp":$ms,"price":"$price"}'
bitrue:
  symbol: SOL/USDT
  order:
    at: POST https://www.bitrue.com/api/v1/order
    body: 'symbol=SOLUSDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$price&timestamp=$ms'
bitso:
  symbol: SOL/MXN
  order:
    at: POST https://bitso.com/api/v3/orders
    body: '{"book":"sol_mxn","side":"$side(buy,sell)","type":"limit","major":"$qty","price":"$price"}'
bitstamp:
  symbol: solusd
  order:
    at: POST https://www.bitstamp.net/api/v2/$side(buy,sell)/solusd/
    body: 'amount=$qty&price=$price'
  cancellations:
    - {at: POST https://www.bitstamp.net/api/v2/cancel_order/, body: id=$id}
    - at: POST https://www.bitstamp.net/api/v2/cancel_all_orders/solusd/
bitteam:
  symbol: "24"
  order:
    at: POST https://bit.team/trade/api/ccxt/ordercreate
    body: '{"pairId":"24","type":"limit","side":"$side(buy,sell)","amount":"$qty","price":"$price"}'
bitvavo:
  symbol: SOL/EUR
  order:
    at: POST https://api.bitvavo.com/v2/order
    body: '{"market":"SOL-EUR","side":"$side(buy,sell)","orderType":"limit","amount":"$qty","price":"$price","operatorId":1}'
  cancellations:
    - at: DELETE https://api.bitvavo.com/v2/order?market=SOL-EUR&orderId=$id&operatorId=1
    - at: DELETE https://api.bitvavo.com/v2/order?market=SOL-EUR&clientOrderId=mine&operatorId=1
    - at: DELETE https://api.bitvavo.com/v2/orders?operatorId=1
blockchaincom:
  symbol: SOL-USD
  order:
    at: POST https://api.blockchain.com/v3/exchange/orders
    body: '{"ordType":"LIMIT","symbol":"SOL-USD","side":"$side(BUY,SELL)","orderQty":"$qty","price":"$price"}'
blofin:
  symbol: ETH-USDT
  order:
    at: POST https://openapi.blofin.com/api/v1/trade/order
    body: '{"instId":"ETH-USDT","side":"$side(buy,sell)","orderType":"limit","size":"$qty","marginMode":"cross","price":"$price"}'
btc-markets:
  symbol: SOL-AUD
  order:
    at: POST https://api.btcmarkets.net/v3/orders
    body: '{"amount":"$qty","marketId":"SOL-AUD","price":"$price","side":"$side(Bid,Ask)","type":"Limit"}'
btcbox:
  symbol: btc
  order:
    at: POST https://www.btcbox.co.jp/api/v1/trade_add
    body: 'nonce=$ms&amount=$qty&price=$price&type=$side(buy,sell)&coin=btc'
btcturk:
  symbol: SOLTRY
  order:
    at: POST https://api.btcturk.com/api/v1/order
    body: '{"orderType":"$side(buy,sell)","orderMethod":"limit","pairSymbol":"SOLTRY","quantity":"$qty","price":"$price"}'
btse:
  symbol: SOL-USDT
  order:
    at: POST https://api.btse.com/spot/api/v4/trade/orders
    body: '{"symbol":"SOL-USDT","orderSide":"$side(BUY,SELL)","orderSize":"$qty","orderType":"LIMIT","orderPrice":"$price"}'
bydfi:
  symbol: ETH-USDT
  order:
    at: POST https://api.bydfi.com/api/v1/fapi/trade/place_order
    body: '{"price":"$price","quantity":"$qty","side":"$side(BUY,SELL)","symbol":"ETH-USDT","type":"LIMIT","wallet":"W001"}'
cex:
  symbol: SOL
  order:
    at: POST https://trade.cex.io/api/spot/rest/do_my_new_order
    body: '{"currency1":"SOL","currency2":"USD","orderType":"Limit","side":"$side(BUY,SELL)","amountCcy1":"$qty","price":"$price"}'
coinbase-exchange:
  ticker: SOL-USD
  symbol: SOL-USD
  order:
    at: POST https://api.exchange.coinbase.com/orders
    body: '{"type":"limit","side":"$side(buy,sell)","product_id":"SOL-USD","price":"$price","size":"$qty"}'
coincheck:
  symbol: sol_jpy
  order:
    at: POST https://coincheck.com/api/exchange/orders
    body: 'amount=$qty&order_type=$side(buy,sell)&pair=sol_jpy&rate=$price'
coinex:
  symbol: SOLUSDT
  order:
    at: POST https://api.coinex.com/v2/spot/order
    body: '{"amount":"$qty","market":"SOLUSDT","market_type":"SPOT","price":"$price","side":"$side(buy,sell)","type":"limit"}'
coinmate:
  symbol: SOL_CZK
  order:
    at: POST https://coinmate.io/api/$side(buy,sell)Limit
    body: 'nonce=$ms&currencyPair=SOL_CZK&amount=$qty&price=$price'
coinone:
  symbol: SOL
  order:
    at: POST https://api.coinone.co.kr/v2.1/order/limit
    body: '{"quote_currency":"KRW","target_currency":"SOL","type":"LIMIT","side":"$side(BUY,SELL)","price":"$price","qty":"$qty"}'
coinsph:
  symbol: SOLPHP
  order:
    at: POST https://api.pro.coins.ph/openapi/v1/order?symbol=SOLPHP&type=LIMIT&side=$side(BUY,SELL)&price=$price&quantity=$qty&timeInForce=GTC&newOrderRespType=FULL&timestamp=$ms
coinspot:
  symbol: sol
  order:
    at: POST https://www.coinspot.com.au/api/my/$side(buy,sell)
    body: '{"nonce":$ms,"cointype":"sol","amount":$qty,"rate":$price}'
cryptocom:
  ticker: SOL_USDT
  symbol: SOL_USDT
  order:
    at: POST https://api.crypto.com/exchange/v1/private/create-order
    body: '{"id":"$ms","method":"private/create-order","params":{"instrument_name":"SOL_USDT","side":"$side(BUY,SELL)","quantity":"$qty","price":"$price","spot_margin":"SPOT","type":"LIMIT"},"nonce":"$ms"}'
cryptomus:
  symbol: SOL/USDT
  order:
    at: POST https://api.cryptomus.com/v2/user-api/exchange/orders
    body: '{"market":"SOL_USDT","direction":"$side(buy,sell)","quantity":"$qty","price":"$price"}'
deepcoin:
  symbol: SOL-USDT
  order:
    at: POST https://api.deepcoin.com/deepcoin/trade/order
    body: '{"instId":"SOL-USDT","side":"$side(buy,sell)","ordType":"limit","px":"$price","sz":"$qty","tgtCcy":"base_ccy","tdMode":"cash"}'
delta:
  symbol: "320"
  order:
    at: POST https://api.delta.exchange/v2/orders
    body: '{"product_id":320,"size":"$qty","side":"$side(buy,sell)","order_type":"limit_order","limit_price":"$price"}'
digifinex:
  symbol: sol_usdt
  order:
    at: POST https://openapi.digifinex.com/v3/spot/order/new
    body: 'amount=$qty&market=spot&price=$price&symbol=sol_usdt&type=$side(buy,sell)'
fix:
  symbol: SOL/USD
  fields: {host: fix.broker.test, port: "9876", version: "4.4", sender_comp_id: FIRM, target_comp_id: BROKER}
foxbit:
  symbol: solbrl
  order:
    at: POST https://api.foxbit.com.br/rest/v3/orders
    body: '{"market_symbol":"solbrl","side":"$side(BUY,SELL)","type":"LIMIT","quantity":"$qty","price":"$price"}'
gemini:
  symbol: SOL/USD
  order:
    at: POST https://api.gemini.com/v1/order/new
    body: '{"symbol":"solusd","amount":"$qty","price":"$price","side":"$side(buy,sell)","type":"exchange limit"}'
hashkey:
  symbol: SOL/USDT
  order:
    at: POST https://api-glb.hashkey.com/api/v1/spot/order
    body: 'timestamp=$ms&symbol=SOLUSDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$price'
hitbtc:
  symbol: SOLUSDT
  order:
    at: POST https://api.hitbtc.com/api/3/spot/order
    body: '{"type":"limit","side":"$side(buy,sell)","quantity":"$qty","symbol":"SOLUSDT","price":"$price"}'
hollaex:
  symbol: sol-usdt
  order:
    at: POST https://api.hollaex.com/v2/order
    body: '{"symbol":"sol-usdt","side":"$side(buy,sell)","size":"$qty","type":"limit","price":"$price"}'
htx:
  ticker: solusdt
  symbol: SOL/USDT
  order:
    at: POST https://api.huobi.pro/v1/order/orders/place
    body: '{"account-id":5550001,"symbol":"solusdt","type":"$side(buy,sell)-limit","amount":"$qty","price":"$price"}'
  cancellations:
    - {at: POST https://api.huobi.pro/v1/order/orders/$id/submitcancel, body: '{}'}
independent-reserve:
  symbol: SOL
  order:
    at: POST https://api.independentreserve.com/Private/PlaceLimitOrder
    body: '{"nonce":$ms,"primaryCurrencyCode":"SOL","secondaryCurrencyCode":"AUD","orderType":"Limit$side(Bid,Offer)","volume":$qty,"price":$price}'
indodax:
  symbol: SOL/IDR
  order:
    at: POST https://indodax.com/tapi
    body: 'method=trade&timestamp=$ms&recvWindow=5000&pair=sol_idr&type=$side(buy,sell)&price=$price&sol=$qty'
latoken:
  symbol: SOL
  order:
    at: POST https://api.latoken.com/v2/auth/order/place
    body: '{"baseCurrency":"SOL","quoteCurrency":"USDT","side":"$side(BUY,SELL)","condition":"GTC","type":"LIMIT","quantity":"$qty","price":"$price"}'
lbank:
  symbol: sol_usdt
  order:
    at: POST https://api.lbank.info/v2/supplement/create_order.do
    body: 'amount=$qty&price=$price&symbol=sol_usdt&type=$side(buy,sell)'
luno:
  symbol: SOLZAR
  order:
    at: POST https://api.luno.com/api/1/postorder?pair=SOLZAR&volume=$qty&price=$price&type=$side(BID,ASK)
mercado-bitcoin:
  symbol: SOL-BRL
  order:
    at: POST https://www.mercadobitcoin.net/tapi/v3/
    body: 'tapi_method=place_$side(buy,sell)_order&tapi_nonce=$ms&coin_pair=SOL-BRL&limit_price=$price&quantity=$qty'
mexc:
  ticker: ETHUSDT
  symbol: ETHUSDT
  order:
    at: POST https://api.mexc.com/api/v3/order?symbol=ETHUSDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$price&timestamp=$ms&recvWindow=5000
mudrex:
  symbol: ETHUSDT
  order:
    at: POST https://trade.mudrex.com/fapi/v1/futures/ETHUSDT/order?is_symbol=1
    body: '{"leverage":"1","quantity":"$qty","order_price":"$price","order_type":"$side(LONG,SHORT)","trigger_type":"LIMIT"}'
ndax:
  symbol: "1"
  order:
    at: POST https://api.ndax.io:8443/AP/SendOrder
    body: '{"InstrumentId":1,"omsId":1,"AccountId":5550001,"TimeInForce":1,"Side":$side(0,1),"Quantity":$qty,"OrderType":2,"LimitPrice":$price}'
one-trading:
  symbol: SOL_EUR
  order:
    at: POST https://api.onetrading.com/fast/v1/account/orders
    body: '{"instrument_code":"SOL_EUR","type":"LIMIT","side":"$side(BUY,SELL)","amount":"$qty","price":"$price","time_in_force":"GOOD_TILL_CANCELLED"}'
p2b:
  symbol: SOL/USDT
  order:
    at: POST https://api.p2pb2b.com/api/v2/order/new
    body: '{"market":"SOL_USDT","side":"$side(buy,sell)","amount":"$qty","price":"$price","request":"/api/v2/order/new","nonce":"$ms"}'
paymium:
  symbol: eur
  order:
    at: POST https://paymium.com/api/v1/user/orders
    body: '{"type":"LimitOrder","currency":"eur","direction":"$side(buy,sell)","amount":$qty,"price":$price}'
phemex: # orders on spot count in units that differ by symbol, so they have no value
  symbol: ETH/USDT:USDT
  order:
    at: POST https://api.phemex.com/g-orders
    body: '{"symbol":"ETHUSDT","side":"$side(Buy,Sell)","ordType":"Limit","orderQtyRq":"$qty","priceRp":"$price"}'
poloniex:
  symbol: SOL_USDT
  order:
    at: POST https://api.poloniex.com/orders
    body: '{"symbol":"SOL_USDT","side":"$side(BUY,SELL)","type":"LIMIT","quantity":"$qty","price":"$price"}'
tokocrypto:
  symbol: SOL/USDT
  order:
    at: POST https://www.tokocrypto.com/open/v1/orders
    body: 'timestamp=$ms&symbol=SOL_USDT&type=1&side=$side(0,1)&quantity=$qty&price=$price'
toobit:
  symbol: SOLUSDT
  order:
    at: POST https://api.toobit.com/api/v1/spot/order
    body: 'symbol=SOLUSDT&side=$side(BUY,SELL)&price=$price&quantity=$qty&type=LIMIT&recvWindow=5000&timestamp=$ms'
upbit:
  symbol: KRW-SOL
  order:
    at: POST https://api.upbit.com/v1/orders
    body: '{"market":"KRW-SOL","side":"$side(bid,ask)","ord_type":"limit","volume":"$qty","price":"$price"}'
weex:
  symbol: SOLUSDT
  order:
    at: POST https://api-spot.weex.com/api/v3/order
    body: '{"symbol":"SOLUSDT","side":"$side(BUY,SELL)","type":"LIMIT","quantity":"$qty","price":"$price"}'
whitebit:
  symbol: SOL_USDT
  order:
    at: POST https://whitebit.com/api/v4/order/new
    body: '{"request":"/api/v4/order/new","nonce":"$ms","nonceWindow":false,"market":"SOL_USDT","side":"$side(buy,sell)","amount":"$qty","price":"$price"}'
woo:
  symbol: SPOT_SOL_USDT
  order:
    at: POST https://api.woox.io/v3/trade/order
    body: '{"price":"$price","quantity":"$qty","side":"$side(BUY,SELL)","symbol":"SPOT_SOL_USDT","type":"LIMIT"}'
woofipro:
  symbol: PERP_ETH_USDC
  order:
    at: POST https://api-evm.orderly.org/v1/order
    body: '{"order_price":"$price","order_quantity":"$qty","order_type":"LIMIT","side":"$side(BUY,SELL)","symbol":"PERP_ETH_USDC"}'
xt:
  symbol: sol_usdt
  order:
    at: POST https://sapi.xt.com/v4/order
    body: '{"symbol":"sol_usdt","side":"$side(BUY,SELL)","type":"LIMIT","bizType":"SPOT","price":"$price","quantity":"$qty","timeInForce":"GTC"}'
zaif:
  symbol: sol_jpy
  order:
    at: POST https://api.zaif.jp/tapi
    body: 'method=trade&nonce=$seconds&currency_pair=sol_jpy&action=$side(bid,ask)&amount=$qty&price=$price'
zebpay:
  symbol: SOL/INR
  order:
    at: POST https://sapi.zebpay.com/api/v2/ex/orders
    body: '{"symbol":"SOL-INR","side":"$side(BUY,SELL)","type":"LIMIT","amount":"$qty","price":"$price","timestamp":"$ms"}'

# The simulator of these exchanges keeps an account.
ig:
  symbol: CS.D.EURUSD.MINI.IP
  simulated: true
  flags: --environment demo
  login:
    at: POST https://demo-api.ig.com/gateway/deal/session
    headers: {X-IG-API-KEY: $api_key, Version: "2"}
    body: '{"identifier":"$username","password":"$password"}'
  order:
    at: POST https://demo-api.ig.com/gateway/deal/positions/otc
    headers: {X-IG-API-KEY: $api_key, CST: $Cst, X-SECURITY-TOKEN: $X-Security-Token, Version: "2"}
    body: >-
      {"epic":"CS.D.EURUSD.MINI.IP","expiry":"-","currencyCode":"USD","guaranteedStop":false,"forceOpen":true,"direction":"BUY",
      "size":0.08,"orderType":"MARKET"}
  exit:
    at: POST https://demo-api.ig.com/gateway/deal/positions/otc
    headers: {X-IG-API-KEY: $api_key, CST: $Cst, X-SECURITY-TOKEN: $X-Security-Token, _method: DELETE}
    body: '{"epic":"CS.D.EURUSD.MINI.IP","expiry":"-","direction":"SELL","size":0.08,"orderType":"MARKET"}'
kraken-futures:
  symbol: PF_XBTUSD
  simulated: true
  order:
    at: POST https://futures.kraken.com/derivatives/api/v3/sendorder?symbol=PF_XBTUSD&side=$side(buy,sell)&size=0.015&orderType=mkt
oanda:
  symbol: EUR_USD
  simulated: true
  flags: --environment practice
  order:
    at: POST https://api-fxpractice.oanda.com/v3/accounts/this_account/orders
    body: '{"order":{"instrument":"EUR_USD","units":"$side(,-)800","positionFill":"$side(DEFAULT,REDUCE_ONLY)"}}'
schwab:
  symbol: AAPL
  simulated: true
  order:
    at: POST https://api.schwabapi.com/trader/v1/accounts/this_account/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"session":"NORMAL","duration":"DAY","orderStrategyType":"SINGLE","orderType":"MARKET","orderLegCollection":
      [{"instruction":"$side(BUY,SELL)","quantity":4,"instrument":{"assetType":"EQUITY","symbol":"AAPL"}}]}
tradestation:
  symbol: AAPL
  simulated: true
  flags: --environment sim
  order:
    at: POST https://sim-api.tradestation.com/v3/orderexecution/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"AccountID":"this_account","Symbol":"AAPL","Quantity":"4","TradeAction":"$side(BUY,SELL)","TimeInForce":{"Duration":"DAY"},
      "OrderType":"Market"}
