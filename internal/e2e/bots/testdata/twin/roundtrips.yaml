# The requests of a bot at each exchange that is not in markets.yaml. ../README.md describes the fields.
# Where only spot is in markets.yaml, the entries EXCHANGE-spot and EXCHANGE-futures are for spotonly_test.go.
# The forms market, stop, amend and cancel are those of ccxt 4.5.92, where it has the exchange.
apex:
  symbol: ETH-USDT
  order:
    at: POST https://omni.apex.exchange/api/v3/order
    body: 'symbol=ETH-USDT&side=$side(BUY,SELL)&type=LIMIT&size=$qty&price=$price'
  cancel:
    at: POST https://omni.apex.exchange/api/v3/delete-order
    body: 'id=$id'
  exit:
    at: POST https://omni.apex.exchange/api/v3/order
    body: 'symbol=ETH-USDT&side=$side(BUY,SELL)&type=LIMIT&size=$qty&price=$price&reduceOnly=true'
backpack:
  symbol: SOL_USDC
  order:
    at: POST https://api.backpack.exchange/api/v1/order
    body: '{"orderType":"Limit","price":"$price","quantity":"$qty","side":"$side(Bid,Ask)","symbol":"SOL_USDC"}'
  market:
    at: POST https://api.backpack.exchange/api/v1/order
    body: '{"orderType":"Market","quantity":"$qty","side":"Bid","symbol":"SOL_USDC"}'
  stop:
    at: POST https://api.backpack.exchange/api/v1/order
    body: '{"orderType":"Limit","price":"$price","side":"Ask","symbol":"SOL_USDC","triggerPrice":"$stop","triggerQuantity":"$qty"}'
  cancel:
    at: DELETE https://api.backpack.exchange/api/v1/order
    body: '{"orderId":"$id","symbol":"SOL_USDC"}'
bigone:
  symbol: SOL-USDT
  order:
    at: POST https://big.one/api/v3/viewer/orders
    body: '{"asset_pair_name":"SOL-USDT","side":"$side(BID,ASK)","amount":"$qty","price":"$price","type":"LIMIT"}'
  stop:
    at: POST https://big.one/api/v3/viewer/orders
    body: '{"asset_pair_name":"SOL-USDT","side":"ASK","amount":"$qty","price":"$price","stop_price":"$stop","operator":"LTE","type":"STOP_LIMIT"}'
  cancel:
    at: POST https://big.one/api/v3/viewer/orders/$id/cancel
    body: '{}'
bingx-spot:
  simulated: true
  ticker: ETH-USDT
  symbol: ETH/USDT
  order:
    at: POST https://open-api.bingx.com/openApi/spot/v1/trade/order?symbol=ETH-USDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$side(101,99)&timestamp=$ms
bingx-futures:
  ticker: BTC-USDT
  symbol: BTC/USDT:USDT
  order:
    at: POST https://open-api.bingx.com/openApi/swap/v2/trade/order?symbol=BTC-USDT&side=BUY&positionSide=LONG&type=LIMIT&quantity=$qty&price=$price&timestamp=$ms
  market:
    at: POST https://open-api.bingx.com/openApi/swap/v2/trade/order?symbol=BTC-USDT&side=BUY&positionSide=LONG&type=MARKET&quantity=$qty&timestamp=$ms
  exit:
    at: POST https://open-api.bingx.com/openApi/swap/v2/trade/order?symbol=BTC-USDT&side=SELL&positionSide=LONG&type=MARKET&quantity=$qty&timestamp=$ms
  stop:
    at: POST https://open-api.bingx.com/openApi/swap/v2/trade/order?symbol=BTC-USDT&side=SELL&positionSide=LONG&type=STOP_MARKET&quantity=$qty&stopPrice=90&timestamp=$ms
  cancel:
    at: DELETE https://open-api.bingx.com/openApi/swap/v2/trade/order?symbol=BTC-USDT&orderId=$id&timestamp=$ms
bit2c:
  symbol: BTC/NIS
  order:
    at: POST https://bit2c.co.il/Order/AddOrder
    body: 'nonce=$ms&Amount=$qty&Pair=BtcNis&Price=$price&IsBid=$side(true,false)'
  market:
    at: POST https://bit2c.co.il/Order/AddOrderMarketPriceBuy
    body: 'nonce=$ms&Amount=$qty&Pair=BtcNis'
  cancel:
    at: POST https://bit2c.co.il/Order/CancelOrder
    body: 'nonce=$ms&id=$id'
bitbank:
  symbol: sol_jpy
  order:
    at: POST https://api.bitbank.cc/v1/user/spot/order
    body: '{"pair":"sol_jpy","amount":"$qty","side":"$side(buy,sell)","type":"limit","price":"$price"}'
  market:
    at: POST https://api.bitbank.cc/v1/user/spot/order
    body: '{"pair":"sol_jpy","amount":"$qty","side":"buy","type":"market"}'
  cancel:
    at: POST https://api.bitbank.cc/v1/user/spot/cancel_order
    body: '{"order_id":"$id","pair":"sol_jpy"}'
bitbns:
  symbol: SOL/INR
  order:
    at: POST https://api.bitbns.com/api/trade/v2/orders
    body: '{"side":"$side(BUY,SELL)","symbol":"SOL","quantity":"$qty","rate":"$price"}'
  market:
    at: POST https://api.bitbns.com/api/trade/v1/placeMarketOrderQnty/SOL
    body: '{"side":"BUY","quantity":"$qty","market":"INR"}'
  stop:
    at: POST https://api.bitbns.com/api/trade/v2/orders
    body: '{"side":"SELL","symbol":"SOL","quantity":"$qty","rate":"$price","t_rate":"$stop"}'
  cancel:
    at: POST https://api.bitbns.com/api/trade/v2/cancel
    body: '{"entry_id":"$id","symbol":"SOL","side":"cancelOrder"}'
bitfinex:
  symbol: SOL/USD
  order:
    at: POST https://api.bitfinex.com/v2/auth/w/order/submit
    headers: {bfx-nonce: $ms}
    body: '{"symbol":"tSOLUSD","amount":"$side(,-)$qty","price":"$price","type":"EXCHANGE LIMIT"}'
  market:
    at: POST https://api.bitfinex.com/v2/auth/w/order/submit
    headers: {bfx-nonce: $ms}
    body: '{"symbol":"tSOLUSD","amount":"$qty","type":"EXCHANGE MARKET"}'
  stop:
    at: POST https://api.bitfinex.com/v2/auth/w/order/submit
    headers: {bfx-nonce: $ms}
    body: '{"symbol":"tSOLUSD","amount":"-$qty","price":"$stop","price_aux_limit":"$price","type":"EXCHANGE STOP LIMIT"}'
  amend:
    at: POST https://api.bitfinex.com/v2/auth/w/order/update
    headers: {bfx-nonce: $ms}
    body: '{"id":$id,"amount":"-$qty","price":"$price"}'
  cancel:
    at: POST https://api.bitfinex.com/v2/auth/w/order/cancel
    headers: {bfx-nonce: $ms}
    body: '{"id":$id}'
bitflyer:
  symbol: SOL/JPY
  order:
    at: POST https://api.bitflyer.com/v1/me/sendchildorder
    body: '{"product_code":"SOL_JPY","child_order_type":"LIMIT","side":"$side(BUY,SELL)","size":$qty,"price":$price}'
  market:
    at: POST https://api.bitflyer.com/v1/me/sendchildorder
    body: '{"product_code":"SOL_JPY","child_order_type":"MARKET","side":"BUY","size":$qty}'
  cancel:
    at: POST https://api.bitflyer.com/v1/me/cancelchildorder
    body: '{"product_code":"SOL_JPY","child_order_acceptance_id":"$id"}'
bithumb:
  symbol: SOL/KRW
  order:
    at: POST https://api.bithumb.com/v2/orders
    body: '{"market":"KRW-SOL","side":"$side(bid,ask)","price":"$price","volume":"$qty","order_type":"limit"}'
  cancel:
    at: DELETE https://api.bithumb.com/v2/order?order_id=$id
bitopro:
  symbol: sol_twd
  order:
    at: POST https://api.bitopro.com/v3/orders/sol_twd
    body: '{"type":"limit","pair":"sol_twd","action":"$side(buy,sell)","amount":"$qty","timestamp":$ms,"price":"$price"}'
  market:
    at: POST https://api.bitopro.com/v3/orders/sol_twd
    body: '{"type":"market","pair":"sol_twd","action":"buy","amount":"$qty","timestamp":$ms}'
  cancel:
    at: DELETE https://api.bitopro.com/v3/orders/sol_twd/$id
bitrue:
  symbol: SOL/USDT
  order:
    at: POST https://www.bitrue.com/api/v1/order
    body: 'symbol=SOLUSDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$price&timestamp=$ms'
  market:
    at: POST https://www.bitrue.com/api/v1/order
    body: 'timestamp=$ms&recvWindow=5000&side=BUY&type=MARKET&symbol=SOLUSDT&quantity=$qty'
  stop:
    at: POST https://www.bitrue.com/api/v1/order
    body: 'timestamp=$ms&recvWindow=5000&side=SELL&type=LIMIT&price=$price&symbol=SOLUSDT&quantity=$qty&stopPrice=$stop'
  cancel:
    at: DELETE https://www.bitrue.com/api/v1/order?timestamp=$ms&recvWindow=5000&orderId=$id&symbol=SOLUSDT
bitso:
  symbol: SOL/MXN
  order:
    at: POST https://bitso.com/api/v3/orders
    body: '{"book":"sol_mxn","side":"$side(buy,sell)","type":"limit","major":"$qty","price":"$price"}'
  market:
    at: POST https://bitso.com/api/v3/orders
    body: '{"book":"sol_mxn","side":"buy","type":"market","major":"$qty"}'
  cancel:
    at: DELETE https://bitso.com/api/v3/orders/$id
bitstamp:
  symbol: solusd
  order:
    at: POST https://www.bitstamp.net/api/v2/$side(buy,sell)/solusd/
    body: 'amount=$qty&price=$price'
  market:
    at: POST https://www.bitstamp.net/api/v2/buy/market/solusd/
    body: 'amount=$qty'
  amend:
    at: POST https://www.bitstamp.net/api/v2/replace_order/
    body: 'amount=$qty&price=$price&id=$id'
  cancel:
    at: POST https://www.bitstamp.net/api/v2/cancel_order/
    body: 'id=$id'
bitteam:
  symbol: "24"
  order:
    at: POST https://bit.team/trade/api/ccxt/ordercreate
    body: '{"pairId":"24","type":"limit","side":"$side(buy,sell)","amount":"$qty","price":"$price"}'
  market:
    at: POST https://bit.team/trade/api/ccxt/ordercreate
    body: '{"pairId":"24","type":"market","side":"buy","amount":"$qty"}'
  cancel:
    at: POST https://bit.team/trade/api/ccxt/cancelorder
    body: '{"id":"$id"}'
blockchaincom:
  symbol: SOL-USD
  order:
    at: POST https://api.blockchain.com/v3/exchange/orders
    body: '{"ordType":"LIMIT","symbol":"SOL-USD","side":"$side(BUY,SELL)","orderQty":"$qty","price":"$price"}'
  market:
    at: POST https://api.blockchain.com/v3/exchange/orders
    body: '{"ordType":"MARKET","symbol":"SOL-USD","side":"BUY","orderQty":"$qty"}'
  stop:
    at: POST https://api.blockchain.com/v3/exchange/orders
    body: '{"ordType":"STOPLIMIT","symbol":"SOL-USD","side":"SELL","orderQty":"$qty","price":"$price","stopPx":"$stop"}'
  cancel:
    at: DELETE https://api.blockchain.com/v3/exchange/orders/$id
    body: '{}'
blofin:
  symbol: ETH/USDT:USDT
  order:
    at: POST https://openapi.blofin.com/api/v1/trade/order
    body: '{"instId":"ETH-USDT","side":"$side(buy,sell)","orderType":"limit","size":"$qty","marginMode":"cross","price":"$price"}'
  market:
    at: POST https://openapi.blofin.com/api/v1/trade/order
    body: '{"instId":"ETH-USDT","side":"buy","orderType":"market","size":"$qty","marginMode":"cross"}'
  stop:
    at: POST https://openapi.blofin.com/api/v1/trade/order-algo
    body: '{"instId":"ETH-USDT","side":"sell","orderType":"trigger","size":"$qty","marginMode":"cross","orderPrice":"$price","triggerPrice":"$stop"}'
  cancel:
    at: POST https://openapi.blofin.com/api/v1/trade/cancel-order
    body: '{"instId":"ETH-USDT","orderId":"$id"}'
  exit:
    at: POST https://openapi.blofin.com/api/v1/trade/order
    body: '{"instId":"ETH-USDT","side":"$side(buy,sell)","orderType":"limit","size":"$qty","marginMode":"cross","price":"$price","reduceOnly":"true"}'
btc-markets:
  symbol: SOL-AUD
  order:
    at: POST https://api.btcmarkets.net/v3/orders
    body: '{"amount":"$qty","marketId":"SOL-AUD","price":"$price","side":"$side(Bid,Ask)","type":"Limit"}'
  market:
    at: POST https://api.btcmarkets.net/v3/orders
    body: '{"amount":"$qty","marketId":"SOL-AUD","side":"Bid","type":"Market"}'
  cancel:
    at: DELETE https://api.btcmarkets.net/v3/orders/$id
btcbox:
  symbol: BTC/JPY
  order:
    at: POST https://www.btcbox.co.jp/api/v1/trade_add
    body: 'nonce=$ms&amount=$qty&price=$price&type=$side(buy,sell)&coin=btc'
  cancel:
    at: POST https://www.btcbox.co.jp/api/v1/trade_cancel
    body: 'nonce=$ms&id=$id&coin=btc'
btcturk:
  symbol: SOLTRY
  order:
    at: POST https://api.btcturk.com/api/v1/order
    body: '{"orderType":"$side(buy,sell)","orderMethod":"limit","pairSymbol":"SOLTRY","quantity":"$qty","price":"$price"}'
  market:
    at: POST https://api.btcturk.com/api/v1/order
    body: '{"orderType":"buy","orderMethod":"market","pairSymbol":"SOLTRY","quantity":"$qty"}'
  cancel:
    at: DELETE https://api.btcturk.com/api/v1/order?id=$id
btse:
  symbol: SOL-USDT
  order:
    at: POST https://api.btse.com/spot/api/v4/trade/orders
    body: '{"symbol":"SOL-USDT","orderSide":"$side(BUY,SELL)","orderSize":"$qty","orderType":"LIMIT","orderPrice":"$price"}'
  stop:
    at: POST https://api.btse.com/spot/api/v4/trade/orders/algo
    body: '{"symbol":"SOL-USDT","orderSide":"SELL","orderSize":"$qty","orderType":"CONDITIONAL","orderPrice":"$price","triggerOrderType":"TAKE_PROFIT_LIMIT","triggerPrice":"$stop","triggerPriceType":"LAST_PRICE"}'
  amend:
    at: PUT https://api.btse.com/spot/api/v4/trade/orders
    body: '{"orderId":"$id","orderSize":"$qty","orderPrice":"$price","symbol":"SOL-USDT"}'
  cancel:
    at: DELETE https://api.btse.com/spot/api/v4/trade/orders?orderId=$id&symbol=SOL-USDT
bydfi:
  symbol: ETH-USDT
  order:
    at: POST https://api.bydfi.com/api/v1/fapi/trade/place_order
    body: '{"price":"$price","quantity":"$qty","side":"$side(BUY,SELL)","symbol":"ETH-USDT","type":"LIMIT","wallet":"W001"}'
  market:
    at: POST https://api.bydfi.com/api/v1/fapi/trade/place_order
    body: '{"quantity":"$qty","side":"BUY","symbol":"ETH-USDT","type":"MARKET","wallet":"W001"}'
  amend:
    at: POST https://api.bydfi.com/api/v1/fapi/trade/edit_order
    body: '{"orderId":"$id","price":"$price","quantity":"$qty","side":"SELL","symbol":"ETH-USDT","wallet":"W001"}'
  cancel:
    at: POST https://api.bydfi.com/api/v1/fapi/trade/cancel_all_order
    body: '{"symbol":"ETH-USDT","wallet":"W001"}'
  exit:
    at: POST https://api.bydfi.com/api/v1/fapi/trade/place_order
    body: '{"price":"$price","quantity":"$qty","side":"$side(BUY,SELL)","symbol":"ETH-USDT","type":"LIMIT","wallet":"W001","reduceOnly":true}'
cex:
  symbol: SOL/USD
  order:
    at: POST https://trade.cex.io/api/spot/rest/do_my_new_order
    body: '{"currency1":"SOL","currency2":"USD","orderType":"Limit","side":"$side(BUY,SELL)","amountCcy1":"$qty","price":"$price"}'
  market:
    at: POST https://trade.cex.io/api/spot/rest/do_my_new_order
    body: '{"currency1":"SOL","currency2":"USD","accountId":5550001,"orderType":"Market","side":"BUY","timestamp":$ms,"amountCcy1":"$qty"}'
  stop:
    at: POST https://trade.cex.io/api/spot/rest/do_my_new_order
    body: '{"currency1":"SOL","currency2":"USD","accountId":5550001,"orderType":"Limit","side":"SELL","timestamp":$ms,"amountCcy1":"$qty","price":"$price","timeInForce":"GTC","type":"Stop Limit","stopPrice":"$stop"}'
  cancel:
    at: POST https://trade.cex.io/api/spot/rest/do_cancel_my_order
    body: '{"orderId":$id,"cancelRequestId":"c_$ms","timestamp":$ms}'
coinbase-exchange:
  ticker: SOL-USD
  symbol: SOL-USD
  order:
    at: POST https://api.exchange.coinbase.com/orders
    body: '{"type":"limit","side":"$side(buy,sell)","product_id":"SOL-USD","price":"$price","size":"$qty"}'
  market:
    at: POST https://api.exchange.coinbase.com/orders
    body: '{"type":"market","side":"buy","product_id":"SOL-USD","size":"$qty"}'
  stop:
    at: POST https://api.exchange.coinbase.com/orders
    body: '{"type":"limit","side":"sell","product_id":"SOL-USD","stop_price":"$stop","price":"$price","size":"$qty"}'
  cancel:
    at: DELETE https://api.exchange.coinbase.com/orders/$id
    body: '{"product_id":"SOL/USD"}'
coincheck:
  symbol: sol_jpy
  order:
    at: POST https://coincheck.com/api/exchange/orders
    body: 'amount=$qty&order_type=$side(buy,sell)&pair=sol_jpy&rate=$price'
  cancel:
    at: DELETE https://coincheck.com/api/exchange/orders/$id
coinex:
  symbol: SOLUSDT
  order:
    at: POST https://api.coinex.com/v2/spot/order
    body: '{"amount":"$qty","market":"SOLUSDT","market_type":"SPOT","price":"$price","side":"$side(buy,sell)","type":"limit"}'
  cancel:
    at: POST https://api.coinex.com/v2/spot/cancel-order
    body: '{"market":"SOLUSDT","market_type":"SPOT","order_id":$id}'
coinmate:
  symbol: SOL_CZK
  order:
    at: POST https://coinmate.io/api/$side(buy,sell)Limit
    body: 'nonce=$ms&currencyPair=SOL_CZK&amount=$qty&price=$price'
  stop:
    at: POST https://coinmate.io/api/sellLimit
    body: 'nonce=$ms&currencyPair=SOL_CZK&amount=$qty&price=$price&triggerPrice=$stop'
  cancel:
    at: POST https://coinmate.io/api/cancelOrderWithInfo
    body: 'nonce=$ms&orderId=$id'
coinone:
  symbol: SOL/KRW
  order:
    at: POST https://api.coinone.co.kr/v2.1/order/limit
    body: '{"quote_currency":"KRW","target_currency":"SOL","type":"LIMIT","side":"$side(BUY,SELL)","price":"$price","qty":"$qty"}'
  cancel:
    at: POST https://api.coinone.co.kr/v2/order/cancel
    body: '{"nonce":"$ms","order_id":"$id","price":$price,"qty":$qty,"is_ask":1,"currency":"SOL"}'
coinsph:
  symbol: SOLPHP
  order:
    at: POST https://api.pro.coins.ph/openapi/v1/order?symbol=SOLPHP&type=LIMIT&side=$side(BUY,SELL)&price=$price&quantity=$qty&timeInForce=GTC&newOrderRespType=FULL&timestamp=$ms
  cancel:
    at: DELETE https://api.pro.coins.ph/openapi/v1/order?orderId=$id&timestamp=$ms
coinspot:
  symbol: SOL/AUD
  order:
    at: POST https://www.coinspot.com.au/api/my/$side(buy,sell)
    body: '{"nonce":$ms,"cointype":"sol","amount":$qty,"rate":$price}'
  cancel:
    at: POST https://www.coinspot.com.au/api/my/buy/cancel
    body: '{"nonce":$ms,"id":"$id"}'
cryptomus:
  symbol: SOL/USDT
  order:
    at: POST https://api.cryptomus.com/v2/user-api/exchange/orders
    body: '{"market":"SOL_USDT","direction":"$side(buy,sell)","quantity":"$qty","price":"$price"}'
  cancel:
    at: DELETE https://api.cryptomus.com/v2/user-api/exchange/orders/$id
    body: '{}'
deepcoin:
  symbol: SOL-USDT
  order:
    at: POST https://api.deepcoin.com/deepcoin/trade/order
    body: '{"instId":"SOL-USDT","side":"$side(buy,sell)","ordType":"limit","px":"$price","sz":"$qty","tgtCcy":"base_ccy","tdMode":"cash"}'
  market:
    at: POST https://api.deepcoin.com/deepcoin/trade/order
    body: '{"instId":"SOL-USDT","side":"buy","ordType":"market","sz":"$qty","tgtCcy":"base_ccy","tdMode":"cash"}'
  stop:
    at: POST https://api.deepcoin.com/deepcoin/trade/trigger-order
    body: '{"instId":"SOL-USDT","productGroup":"Spot","sz":"$qty","side":"sell","orderType":"limit","triggerPrice":$stop,"price":"$price","isCrossMargin":1,"tdMode":"cross","mrgPosition":"merge"}'
  cancel:
    at: POST https://api.deepcoin.com/deepcoin/trade/cancel-order
    body: '{"instId":"SOL-USDT","ordId":"$id"}'
delta:
  symbol: "320"
  order:
    at: POST https://api.delta.exchange/v2/orders
    body: '{"product_id":320,"size":"$qty","side":"$side(buy,sell)","order_type":"limit_order","limit_price":"$price"}'
  market:
    at: POST https://api.delta.exchange/v2/orders
    body: '{"product_id":320,"size":"$qty","side":"buy","order_type":"market_order"}'
  amend:
    at: PUT https://api.delta.exchange/v2/orders
    body: '{"id":$id,"product_id":320,"size":$qty,"limit_price":"$price"}'
  cancel:
    at: DELETE https://api.delta.exchange/v2/orders
    body: '{"id":$id,"product_id":320}'
  exit:
    at: POST https://api.delta.exchange/v2/orders
    body: '{"product_id":320,"size":"$qty","side":"$side(buy,sell)","order_type":"limit_order","limit_price":"$price","reduce_only":true}'
digifinex:
  symbol: sol_usdt
  order:
    at: POST https://openapi.digifinex.com/v3/spot/order/new
    body: 'amount=$qty&market=spot&price=$price&symbol=sol_usdt&type=$side(buy,sell)'
  cancel:
    at: POST https://openapi.digifinex.com/v3/spot/order/cancel
    body: 'market=spot&order_id=$id'
foxbit:
  symbol: solbrl
  order:
    at: POST https://api.foxbit.com.br/rest/v3/orders
    body: '{"market_symbol":"solbrl","side":"$side(BUY,SELL)","type":"LIMIT","quantity":"$qty","price":"$price"}'
  market:
    at: POST https://api.foxbit.com.br/rest/v3/orders
    body: '{"market_symbol":"solbrl","side":"BUY","type":"MARKET","quantity":"$qty"}'
  stop:
    at: POST https://api.foxbit.com.br/rest/v3/orders
    body: '{"market_symbol":"solbrl","side":"SELL","type":"LIMIT","stop_price":"$stop","quantity":"$qty","price":"$price"}'
  amend:
    at: POST https://api.foxbit.com.br/rest/v3/orders/cancel-replace
    body: '{"mode":"ALLOW_FAILURE","cancel":{"type":"ID","id":$id},"create":{"type":"LIMIT","side":"SELL","market_symbol":"solbrl","quantity":"$qty","price":"$price"}}'
  cancel:
    at: PUT https://api.foxbit.com.br/rest/v3/orders/cancel
    body: '{"id":$id,"type":"ID"}'
gemini:
  symbol: SOL/USD
  order:
    at: POST https://api.gemini.com/v1/order/new
    body: '{"symbol":"solusd","amount":"$qty","price":"$price","side":"$side(buy,sell)","type":"exchange limit"}'
  cancel:
    at: POST https://api.gemini.com/v1/order/cancel
    body: '{"order_id":"$id"}'
hashkey:
  symbol: SOL/USDT
  order:
    at: POST https://api-glb.hashkey.com/api/v1/spot/order
    body: 'timestamp=$ms&symbol=SOLUSDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$price'
  market:
    at: POST https://api-glb.hashkey.com/api/v1.1/spot/order
    body: 'timestamp=$ms&symbol=SOLUSDT&side=BUY&type=MARKET&quantity=$qty'
  cancel:
    at: DELETE https://api-glb.hashkey.com/api/v1/spot/order
    body: 'timestamp=$ms&orderId=$id'
hitbtc:
  symbol: SOLUSDT
  order:
    at: POST https://api.hitbtc.com/api/3/spot/order
    body: '{"type":"limit","side":"$side(buy,sell)","quantity":"$qty","symbol":"SOLUSDT","price":"$price"}'
  market:
    at: POST https://api.hitbtc.com/api/3/spot/order
    body: '{"type":"market","side":"buy","quantity":"$qty","symbol":"SOLUSDT"}'
  stop:
    at: POST https://api.hitbtc.com/api/3/spot/order
    body: '{"type":"stopLimit","side":"sell","quantity":"$qty","symbol":"SOLUSDT","price":"$price","stop_price":"$stop"}'
  amend:
    at: PATCH https://api.hitbtc.com/api/3/spot/order/$id
    body: '{"client_order_id":"$id","quantity":"$qty","price":"$price"}'
  cancel:
    at: DELETE https://api.hitbtc.com/api/3/spot/order/$id
    body: '{"client_order_id":"$id"}'
hollaex:
  symbol: sol-usdt
  order:
    at: POST https://api.hollaex.com/v2/order
    body: '{"symbol":"sol-usdt","side":"$side(buy,sell)","size":"$qty","type":"limit","price":"$price"}'
  market:
    at: POST https://api.hollaex.com/v2/order
    body: '{"symbol":"sol-usdt","side":"buy","size":"$qty","type":"market"}'
  stop:
    at: POST https://api.hollaex.com/v2/order
    body: '{"symbol":"sol-usdt","side":"sell","size":"$qty","type":"limit","price":"$price","stop":"$stop"}'
  cancel:
    at: DELETE https://api.hollaex.com/v2/order?order_id=$id
htx-spot:
  simulated: true
  ticker: ethusdt
  symbol: ETH/USDT
  order:
    at: POST https://api.huobi.pro/v1/order/orders/place
    body: '{"account-id":100009,"symbol":"ethusdt","type":"$side(buy,sell)-limit","amount":"$qty","price":"$side(101,99)"}'
htx-futures:
  ticker: BTC-USDT
  symbol: BTC/USDT:USDT
  order:
    at: POST https://api.hbdm.com/linear-swap-api/v1/swap_cross_order
    body: '{"contract_code":"BTC-USDT","volume":$qty,"direction":"buy","offset":"open","lever_rate":1,"price":$price,"order_price_type":"limit"}'
  exit:
    at: POST https://api.hbdm.com/linear-swap-api/v1/swap_cross_order
    body: '{"contract_code":"BTC-USDT","volume":$qty,"direction":"sell","offset":"close","lever_rate":1,"price":$price,"order_price_type":"limit"}'
  stop:
    at: POST https://api.hbdm.com/linear-swap-api/v1/swap_cross_tpsl_order
    body: '{"contract_code":"BTC-USDT","volume":$qty,"direction":"sell","sl_trigger_price":90,"sl_order_price_type":"optimal_5"}'
  cancel:
    at: POST https://api.hbdm.com/linear-swap-api/v1/swap_cross_cancel
    body: '{"contract_code":"BTC-USDT","order_id":"$id"}'
independent-reserve:
  symbol: SOL/AUD
  order:
    at: POST https://api.independentreserve.com/Private/PlaceLimitOrder
    body: '{"nonce":$ms,"primaryCurrencyCode":"SOL","secondaryCurrencyCode":"AUD","orderType":"Limit$side(Bid,Offer)","volume":$qty,"price":$price}'
  market:
    at: POST https://api.independentreserve.com/Private/PlaceMarketOrder
    body: '{"nonce":$ms,"primaryCurrencyCode":"SOL","secondaryCurrencyCode":"AUD","orderType":"MarketBid","volume":$qty}'
  cancel:
    at: POST https://api.independentreserve.com/Private/CancelOrder
    body: '{"nonce":$ms,"orderGuid":"$id"}'
indodax:
  symbol: SOL/IDR
  order:
    at: POST https://indodax.com/tapi
    body: 'method=trade&timestamp=$ms&recvWindow=5000&pair=sol_idr&type=$side(buy,sell)&price=$price&sol=$qty'
  cancel:
    at: POST https://indodax.com/tapi
    body: 'method=cancelOrder&timestamp=$ms&recvWindow=5000&order_id=$id&pair=sol_idr&type=buy&side=buy'
latoken:
  symbol: SOL
  order:
    at: POST https://api.latoken.com/v2/auth/order/place
    body: '{"baseCurrency":"SOL","quoteCurrency":"USDT","side":"$side(BUY,SELL)","condition":"GTC","type":"LIMIT","quantity":"$qty","price":"$price"}'
  market:
    at: POST https://api.latoken.com/v2/auth/order/place
    body: '{"baseCurrency":"SOL","quoteCurrency":"USDT","side":"BUY","condition":"GTC","type":"MARKET","quantity":"$qty","timestamp":$ms}'
  stop:
    at: POST https://api.latoken.com/v2/auth/stopOrder/place
    body: '{"baseCurrency":"SOL","quoteCurrency":"USDT","side":"SELL","condition":"GTC","type":"LIMIT","quantity":"$qty","timestamp":$ms,"price":"$price","stopPrice":"$stop"}'
  cancel:
    at: POST https://api.latoken.com/v2/auth/order/cancel
    body: '{"id":"$id"}'
lbank:
  symbol: sol_usdt
  order:
    at: POST https://api.lbank.info/v2/supplement/create_order.do
    body: 'amount=$qty&price=$price&symbol=sol_usdt&type=$side(buy,sell)'
  cancel:
    at: POST https://api.lbank.info/v2/supplement/cancel_order.do
    body: 'orderId=$id&symbol=sol_usdt'
luno:
  symbol: SOLZAR
  order:
    at: POST https://api.luno.com/api/1/postorder?pair=SOLZAR&volume=$qty&price=$price&type=$side(BID,ASK)
  cancel:
    at: POST https://api.luno.com/api/1/stoporder?order_id=$id
mercado-bitcoin:
  symbol: SOL-BRL
  order:
    at: POST https://www.mercadobitcoin.net/tapi/v3/
    body: 'tapi_method=place_$side(buy,sell)_order&tapi_nonce=$ms&coin_pair=SOL-BRL&limit_price=$price&quantity=$qty'
  cancel:
    at: POST https://www.mercadobitcoin.net/tapi/v3/
    body: 'tapi_method=cancel_order&tapi_nonce=$ms&coin_pair=SOL-BRL&order_id=$id'
mexc-spot:
  simulated: true
  ticker: ETHUSDT
  symbol: ETH/USDT
  order:
    at: POST https://api.mexc.com/api/v3/order?symbol=ETHUSDT&side=$side(BUY,SELL)&type=LIMIT&quantity=$qty&price=$side(101,99)&timestamp=$ms&recvWindow=5000
mexc-futures:
  ticker: BTC_USDT
  symbol: BTC/USDT:USDT
  order:
    at: POST https://api.mexc.com/api/v1/private/order/create
    headers: {Request-Time: $ms}
    body: '{"symbol":"BTC_USDT","price":$price,"vol":$qty,"side":$side(1,4),"type":1,"openType":2,"positionMode":1}'
  stop:
    at: POST https://api.mexc.com/api/v1/private/order/create
    headers: {Request-Time: $ms}
    body: '{"symbol":"BTC_USDT","price":103,"vol":$qty,"side":4,"type":1,"openType":2,"positionMode":1}'
  cancel:
    at: POST https://api.mexc.com/api/v1/private/order/cancel
    headers: {Request-Time: $ms}
    body: '[$id]'
mudrex:
  symbol: ETHUSDT
  order:
    at: POST https://trade.mudrex.com/fapi/v1/futures/ETHUSDT/order?is_symbol=1
    body: '{"leverage":"1","quantity":"$qty","order_price":"$price","order_type":"$side(LONG,SHORT)","trigger_type":"LIMIT"}'
  amend:
    at: PATCH https://trade.mudrex.com/fapi/v1/futures/orders/$id
    body: '{"quantity":"$qty","order_price":"$price"}'
  cancel:
    at: DELETE https://trade.mudrex.com/fapi/v1/futures/orders/$id
  exit:
    at: POST https://trade.mudrex.com/fapi/v1/futures/ETHUSDT/order?is_symbol=1
    body: '{"leverage":"1","quantity":"$qty","order_price":"$price","order_type":"$side(LONG,SHORT)","trigger_type":"LIMIT","reduce_only":true}'
ndax:
  symbol: "1"
  order:
    at: POST https://api.ndax.io:8443/AP/SendOrder
    body: '{"InstrumentId":1,"omsId":1,"AccountId":5550001,"TimeInForce":1,"Side":$side(0,1),"Quantity":$qty,"OrderType":2,"LimitPrice":$price}'
  market:
    at: POST https://api.ndax.io:8443/AP/SendOrder
    body: '{"InstrumentId":1,"omsId":1,"AccountId":5550001,"TimeInForce":1,"Side":0,"Quantity":$qty,"OrderType":1}'
  stop:
    at: POST https://api.ndax.io:8443/AP/SendOrder
    body: '{"InstrumentId":1,"omsId":1,"AccountId":5550001,"TimeInForce":1,"Side":1,"Quantity":$qty,"OrderType":4,"LimitPrice":$price,"StopPrice":"$stop"}'
  amend:
    at: POST https://api.ndax.io:8443/AP/CancelReplaceOrder
    body: '{"OrderIdToReplace":$id,"InstrumentId":1,"omsId":1,"AccountId":5550001,"TimeInForce":1,"Side":1,"Quantity":$qty,"OrderType":2,"LimitPrice":$price}'
  cancel:
    at: POST https://api.ndax.io:8443/AP/CancelOrder
    body: '{"omsId":1,"OrderId":$id}'
one-trading:
  symbol: SOL_EUR
  order:
    at: POST https://api.onetrading.com/fast/v1/account/orders
    body: '{"instrument_code":"SOL_EUR","type":"LIMIT","side":"$side(BUY,SELL)","amount":"$qty","price":"$price","time_in_force":"GOOD_TILL_CANCELLED"}'
  market:
    at: POST https://api.onetrading.com/fast/v1/account/orders
    body: '{"instrument_code":"SOL_EUR","type":"MARKET","side":"BUY","amount":"$qty","time_in_force":"GOOD_TILL_CANCELLED"}'
  stop:
    at: POST https://api.onetrading.com/fast/v1/account/orders
    body: '{"instrument_code":"SOL_EUR","type":"STOP","side":"SELL","amount":"$qty","trigger_price":"$stop","price":"$price","time_in_force":"GOOD_TILL_CANCELLED"}'
  cancel:
    at: DELETE https://api.onetrading.com/fast/v1/account/orders/$id
p2b:
  symbol: SOL/USDT
  order:
    at: POST https://api.p2pb2b.com/api/v2/order/new
    body: '{"market":"SOL_USDT","side":"$side(buy,sell)","amount":"$qty","price":"$price","request":"/api/v2/order/new","nonce":"$ms"}'
  cancel:
    at: POST https://api.p2pb2b.com/api/v2/order/cancel
    body: '{"market":"SOL_USDT","orderId":"$id","request":"/api/v2/order/cancel","nonce":"$ms"}'
paymium:
  symbol: BTC/EUR
  order:
    at: POST https://paymium.com/api/v1/user/orders
    body: '{"type":"LimitOrder","currency":"eur","direction":"$side(buy,sell)","amount":$qty,"price":$price}'
  market:
    at: POST https://paymium.com/api/v1/user/orders
    body: '{"type":"MarketOrder","currency":"eur","direction":"buy","amount":$qty}'
  cancel:
    at: DELETE https://paymium.com/api/v1/user/orders/$id/cancel
phemex:
  symbol: SOL/USDT
  order:
    at: POST https://api.phemex.com/spot/orders
    body: '{"symbol":"sSOLUSDT","side":"$side(Buy,Sell)","ordType":"Limit","qtyType":"ByBase","baseQtyEv":$qty00000000,"priceEp":$price00000000}'
  market:
    at: POST https://api.phemex.com/spot/orders
    body: '{"symbol":"sSOLUSDT","side":"Buy","ordType":"Market","qtyType":"ByBase","baseQtyEv":$qty00000000}'
  stop:
    at: POST https://api.phemex.com/spot/orders
    body: '{"symbol":"sSOLUSDT","side":"Sell","ordType":"StopLimit","stopPxEp":$stop00000000,"trigger":"ByLastPrice","qtyType":"ByBase","baseQtyEv":$qty00000000,"priceEp":$price00000000}'
  amend:
    at: PUT https://api.phemex.com/spot/orders?symbol=sSOLUSDT&orderID=$id&priceEp=$price00000000&baseQtyEV=$qty00000000
  cancel:
    at: DELETE https://api.phemex.com/spot/orders?symbol=sSOLUSDT&orderID=$id
poloniex:
  symbol: SOL_USDT
  order:
    at: POST https://api.poloniex.com/orders
    body: '{"symbol":"SOL_USDT","side":"$side(BUY,SELL)","type":"LIMIT","quantity":"$qty","price":"$price"}'
  stop:
    at: POST https://api.poloniex.com/smartorders
    body: '{"symbol":"SOL_USDT","side":"SELL","stopPrice":$stop,"type":"STOP_LIMIT","quantity":"$qty","price":"$price"}'
  amend:
    at: PUT https://api.poloniex.com/orders/$id
    body: '{"type":"LIMIT","quantity":"$qty","price":"$price"}'
  cancel:
    at: DELETE https://api.poloniex.com/orders/$id
tokocrypto:
  symbol: SOL/USDT
  order:
    at: POST https://www.tokocrypto.com/open/v1/orders
    body: 'timestamp=$ms&symbol=SOL_USDT&type=1&side=$side(0,1)&quantity=$qty&price=$price'
  stop:
    at: POST https://www.tokocrypto.com/open/v1/orders
    body: 'timestamp=$ms&symbol=SOL_USDT&type=4&side=1&quantity=$qty&price=$price&stopPrice=$stop&timeInForce=1&recvWindow=5000'
  cancel:
    at: POST https://www.tokocrypto.com/open/v1/orders/cancel
    body: 'timestamp=$ms&orderId=$id&recvWindow=5000'
toobit:
  symbol: SOLUSDT
  order:
    at: POST https://api.toobit.com/api/v1/spot/order
    body: 'symbol=SOLUSDT&side=$side(BUY,SELL)&price=$price&quantity=$qty&type=LIMIT&recvWindow=5000&timestamp=$ms'
  cancel:
    at: DELETE https://api.toobit.com/api/v1/spot/order
    body: 'orderId=$id&symbol=SOLUSDT&recvWindow=5000&timestamp=$ms'
upbit:
  symbol: SOL/KRW
  order:
    at: POST https://api.upbit.com/v1/orders
    body: '{"market":"KRW-SOL","side":"$side(bid,ask)","ord_type":"limit","volume":"$qty","price":"$price"}'
  amend:
    at: POST https://api.upbit.com/v1/orders/cancel_and_new
    body: '{"prev_order_uuid":"$id","new_ord_type":"limit","new_price":"$price","new_volume":"$qty"}'
  cancel:
    at: DELETE https://api.upbit.com/v1/order?uuid=$id
weex:
  symbol: SOLUSDT
  order:
    at: POST https://api-spot.weex.com/api/v3/order
    body: '{"symbol":"SOLUSDT","side":"$side(BUY,SELL)","type":"LIMIT","quantity":"$qty","price":"$price"}'
  market:
    at: POST https://api-spot.weex.com/api/v3/order
    body: '{"symbol":"SOLUSDT","side":"BUY","type":"MARKET","quantity":"$qty"}'
  cancel:
    at: DELETE https://api-spot.weex.com/api/v3/order?orderId=$id
whitebit:
  symbol: SOL_USDT
  order:
    at: POST https://whitebit.com/api/v4/order/new
    body: '{"request":"/api/v4/order/new","nonce":"$ms","nonceWindow":false,"market":"SOL_USDT","side":"$side(buy,sell)","amount":"$qty","price":"$price"}'
  market:
    at: POST https://whitebit.com/api/v4/order/stock_market
    body: '{"request":"/api/v4/order/stock_market","nonce":"$ms","nonceWindow":false,"market":"SOL_USDT","side":"buy","amount":"$qty"}'
  stop:
    at: POST https://whitebit.com/api/v4/order/stop_limit
    body: '{"request":"/api/v4/order/stop_limit","nonce":"$ms","nonceWindow":false,"market":"SOL_USDT","side":"sell","amount":"$qty","activation_price":"$stop","price":"$price"}'
  amend:
    at: POST https://whitebit.com/api/v4/order/modify
    body: '{"request":"/api/v4/order/modify","nonce":"$ms","nonceWindow":false,"market":"SOL_USDT","orderId":"$id","amount":"$qty","price":"$price"}'
  cancel:
    at: POST https://whitebit.com/api/v4/order/cancel
    body: '{"request":"/api/v4/order/cancel","nonce":"$ms","nonceWindow":false,"market":"SOL_USDT","orderId":$id}'
woo:
  symbol: SOL/USDT
  order:
    at: POST https://api.woox.io/v3/trade/order
    body: '{"price":"$price","quantity":"$qty","side":"$side(BUY,SELL)","symbol":"SPOT_SOL_USDT","type":"LIMIT"}'
  market:
    at: POST https://api.woox.io/v3/trade/order
    body: '{"quantity":"$qty","side":"BUY","symbol":"SPOT_SOL_USDT","type":"MARKET"}'
  stop:
    at: POST https://api.woox.io/v3/trade/algoOrder
    body: '{"algoType":"STOP","price":"$price","quantity":"$qty","side":"SELL","symbol":"SPOT_SOL_USDT","triggerPrice":"$stop","type":"LIMIT"}'
  amend:
    at: PUT https://api.woox.io/v3/trade/order
    body: '{"orderId":"$id","price":"$price","quantity":"$qty"}'
  cancel:
    at: DELETE https://api.woox.io/v3/trade/order?orderId=$id&symbol=SPOT_SOL_USDT
woofipro:
  symbol: ETH/USDC:USDC
  order:
    at: POST https://api-evm.orderly.org/v1/order
    body: '{"order_price":"$price","order_quantity":"$qty","order_type":"LIMIT","side":"$side(BUY,SELL)","symbol":"PERP_ETH_USDC"}'
  cancel:
    at: DELETE https://api-evm.orderly.org/v1/order?order_id=$id&symbol=PERP_ETH_USDC
  exit:
    at: POST https://api-evm.orderly.org/v1/order
    body: '{"order_price":"$price","order_quantity":"$qty","order_type":"LIMIT","side":"$side(BUY,SELL)","symbol":"PERP_ETH_USDC","reduce_only":true}'
xt:
  symbol: sol_usdt
  order:
    at: POST https://sapi.xt.com/v4/order
    body: '{"symbol":"sol_usdt","side":"$side(BUY,SELL)","type":"LIMIT","bizType":"SPOT","price":"$price","quantity":"$qty","timeInForce":"GTC"}'
  amend:
    at: PUT https://sapi.xt.com/v4/order/$id
    body: '{"price":"$price","quantity":"$qty"}'
  cancel:
    at: DELETE https://sapi.xt.com/v4/order/$id
zaif:
  symbol: sol_jpy
  order:
    at: POST https://api.zaif.jp/tapi
    body: 'method=trade&nonce=$seconds&currency_pair=sol_jpy&action=$side(bid,ask)&amount=$qty&price=$price'
  cancel:
    at: POST https://api.zaif.jp/tapi
    body: 'method=cancel_order&nonce=$seconds&order_id=$id'
zebpay:
  symbol: SOL/INR
  order:
    at: POST https://sapi.zebpay.com/api/v2/ex/orders
    body: '{"symbol":"SOL-INR","side":"$side(BUY,SELL)","type":"LIMIT","amount":"$qty","price":"$price","timestamp":"$ms"}'
  cancel:
    at: DELETE https://sapi.zebpay.com/api/v2/ex/order?orderId=$id&timestamp=$ms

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
  stop:
    at: POST https://demo-api.ig.com/gateway/deal/workingorders/otc
    headers: {X-IG-API-KEY: $api_key, CST: $Cst, X-SECURITY-TOKEN: $X-Security-Token, Version: "2"}
    body: >-
      {"epic":"CS.D.EURUSD.MINI.IP","expiry":"-","currencyCode":"USD","guaranteedStop":false,"forceOpen":true,"direction":"SELL",
      "size":0.08,"type":"STOP","level":1.06}
  bid:
    at: POST https://demo-api.ig.com/gateway/deal/workingorders/otc
    headers: {X-IG-API-KEY: $api_key, CST: $Cst, X-SECURITY-TOKEN: $X-Security-Token, Version: "2"}
    body: >-
      {"epic":"CS.D.EURUSD.MINI.IP","expiry":"-","currencyCode":"USD","guaranteedStop":false,"forceOpen":true,"direction":"BUY",
      "size":0.005,"type":"LIMIT","level":1.09}
  cancel:
    at: POST https://demo-api.ig.com/gateway/deal/workingorders/otc/DO$id
    headers: {X-IG-API-KEY: $api_key, CST: $Cst, X-SECURITY-TOKEN: $X-Security-Token, Version: "2", _method: DELETE}
    body: '{}'
kraken-futures:
  symbol: PF_XBTUSD
  simulated: true
  order:
    at: POST https://futures.kraken.com/derivatives/api/v3/sendorder?symbol=PF_XBTUSD&side=$side(buy,sell)&size=0.015&orderType=mkt
  stop:
    at: POST https://futures.kraken.com/derivatives/api/v3/sendorder?symbol=PF_XBTUSD&side=sell&size=0.015&orderType=stp&stopPrice=48000&reduceOnly=true
  bid:
    at: POST https://futures.kraken.com/derivatives/api/v3/sendorder?symbol=PF_XBTUSD&side=buy&size=0.002&orderType=lmt&limitPrice=49500
  cancel:
    at: POST https://futures.kraken.com/derivatives/api/v3/cancelorder?order_id=$id
oanda:
  symbol: EUR_USD
  simulated: true
  flags: --environment practice
  order:
    at: POST https://api-fxpractice.oanda.com/v3/accounts/this_account/orders
    body: '{"order":{"instrument":"EUR_USD","units":"$side(,-)800","positionFill":"$side(DEFAULT,REDUCE_ONLY)"}}'
  stop:
    at: POST https://api-fxpractice.oanda.com/v3/accounts/this_account/orders
    body: '{"order":{"instrument":"EUR_USD","units":"-800","type":"STOP","price":"1.06","positionFill":"REDUCE_ONLY"}}'
  bid:
    at: POST https://api-fxpractice.oanda.com/v3/accounts/this_account/orders
    body: '{"order":{"instrument":"EUR_USD","units":"90","type":"LIMIT","price":"1.09"}}'
  cancel:
    at: PUT https://api-fxpractice.oanda.com/v3/accounts/this_account/orders/$id/cancel
schwab:
  pause: 4s # at a faster pace, Warder's own reads use up the rate limit
  symbol: AAPL
  simulated: true
  order:
    at: POST https://api.schwabapi.com/trader/v1/accounts/this_account/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"session":"NORMAL","duration":"DAY","orderStrategyType":"SINGLE","orderType":"MARKET","orderLegCollection":
      [{"instruction":"$side(BUY,SELL)","quantity":3,"instrument":{"assetType":"EQUITY","symbol":"AAPL"}}]}
  stop:
    at: POST https://api.schwabapi.com/trader/v1/accounts/this_account/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"session":"NORMAL","duration":"DAY","orderStrategyType":"SINGLE","orderType":"STOP","stopPrice":190,"orderLegCollection":
      [{"instruction":"SELL","quantity":3,"instrument":{"assetType":"EQUITY","symbol":"AAPL"}}]}
  bid:
    at: POST https://api.schwabapi.com/trader/v1/accounts/this_account/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"session":"NORMAL","duration":"DAY","orderStrategyType":"SINGLE","orderType":"LIMIT","price":198,"orderLegCollection":
      [{"instruction":"BUY","quantity":1,"instrument":{"assetType":"EQUITY","symbol":"AAPL"}}]}
  cancel:
    at: DELETE https://api.schwabapi.com/trader/v1/accounts/this_account/orders/$id
    headers: {Authorization: Bearer $access_token}
tradestation:
  pause: 2s
  symbol: AAPL
  simulated: true
  flags: --environment sim
  order:
    at: POST https://sim-api.tradestation.com/v3/orderexecution/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"AccountID":"this_account","Symbol":"AAPL","Quantity":"3","TradeAction":"$side(BUY,SELL)","TimeInForce":{"Duration":"DAY"},
      "OrderType":"Market"}
  stop:
    at: POST https://sim-api.tradestation.com/v3/orderexecution/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"AccountID":"this_account","Symbol":"AAPL","Quantity":"3","TradeAction":"SELL","TimeInForce":{"Duration":"DAY"},
      "OrderType":"StopMarket","StopPrice":"190"}
  bid:
    at: POST https://sim-api.tradestation.com/v3/orderexecution/orders
    headers: {Authorization: Bearer $access_token}
    body: >-
      {"AccountID":"this_account","Symbol":"AAPL","Quantity":"1","TradeAction":"BUY","TimeInForce":{"Duration":"DAY"},
      "OrderType":"Limit","LimitPrice":"198"}
  cancel:
    at: DELETE https://sim-api.tradestation.com/v3/orderexecution/orders/$id
    headers: {Authorization: Bearer $access_token}
