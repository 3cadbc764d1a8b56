# The requests of the twin test's bot. ../README.md describes the fields.
binance:
  spot:
    market: spot
    symbols: [BTCUSDT, ETHUSDT]
    fee_coin: BNB
    entry: &binance_limit
      at: POST /api/v3/order
      params: &binance_priced {<<: &binance {symbol: $symbol, side: "$side(BUY,SELL)", quantity: $qty}, type: LIMIT, timeInForce: GTC, price: $price}
    exit: *binance_limit
    market_exit: {at: POST /api/v3/order, params: {<<: *binance, type: MARKET}}
    stop: {at: POST /api/v3/order, params: {<<: *binance_priced, type: STOP_LOSS_LIMIT, stopPrice: $stop, price: $stop_limit}}
    find: {at: GET /api/v3/order, params: &binance_id {symbol: $symbol, orderId: $id}}
    cancel: {at: DELETE /api/v3/order, params: *binance_id}
    amend: {at: POST /api/v3/order/cancelReplace, params: &binance_replace {<<: *binance_priced, cancelOrderId: $id, cancelReplaceMode: STOP_ON_FAILURE}}
    amend_stop: {at: POST /api/v3/order/cancelReplace, params: {<<: *binance_replace, type: STOP_LOSS_LIMIT, stopPrice: $stop, price: $stop_limit}}
    money_exit: {at: POST /api/v3/order, params: {symbol: $symbol, side: SELL, type: MARKET, quoteOrderQty: $money}}
    balance: {at: GET /api/v3/account}
  futures:
    market: um
    symbols: [BTCUSDT, ETHUSDT]
    fee_coin: BNB
    entry: {at: POST /fapi/v1/order, params: *binance_priced}
    exit: {at: POST /fapi/v1/order, params: {<<: *binance_priced, reduceOnly: "true"}}
    market_exit: {at: POST /fapi/v1/order, params: {<<: *binance, type: MARKET, reduceOnly: "true"}}
    stop: {at: POST /fapi/v1/algoOrder, params: {<<: *binance_priced, algoType: CONDITIONAL, type: STOP, triggerPrice: $stop, price: $stop_limit, reduceOnly: "true"}}
    market_stop: {at: POST /fapi/v1/algoOrder, params: {<<: *binance, algoType: CONDITIONAL, type: STOP_MARKET, triggerPrice: $stop}}
    find: {at: GET /fapi/v1/order, params: *binance_id}
    cancel: {at: DELETE /fapi/v1/order, params: *binance_id}
    amend: {at: PUT /fapi/v1/order, params: {<<: *binance, orderId: $id, price: $price}}
    find_stop: {at: GET /fapi/v1/algoOrder, params: {algoId: $id}}
    cancel_stop: {at: DELETE /fapi/v1/algoOrder, params: {algoId: $id}}
    batch: {at: POST /fapi/v1/batchOrders, params: {batchOrders: $orders}}
    balance: {at: GET /fapi/v3/account}
    leverage: {at: POST /fapi/v1/leverage, params: {symbol: $symbol, leverage: $leverage}}
    styles:
      hummingbot: {exit: {at: POST /fapi/v1/order, params: *binance_priced}, market_exit: {at: POST /fapi/v1/order, params: {<<: *binance, type: MARKET}}}
      passivbot:
        hedge: true
        entry: &binance_hedged {at: POST /fapi/v1/order, params: {<<: *binance_priced, positionSide: LONG}}
        exit: *binance_hedged
        market_exit: {at: POST /fapi/v1/order, params: {<<: *binance, type: MARKET, positionSide: LONG}}

bybit:
  spot:
    market: spot
    symbols: [BTCUSDT, ETHUSDT]
    entry: &bybit_limit
      at: POST /v5/order/create
      params: &bybit_priced {<<: &bybit {category: spot, symbol: $symbol, side: "$side(Buy,Sell)", qty: $qty}, orderType: Limit, price: $price}
    exit: *bybit_limit
    market_exit: {at: POST /v5/order/create, params: {<<: *bybit, orderType: Market, marketUnit: baseCoin}}
    stop: {at: POST /v5/order/create, params: {<<: *bybit_priced, price: $stop_limit, triggerPrice: $stop, orderFilter: tpslOrder}}
    find: {at: GET /v5/order/realtime, params: &bybit_id {category: spot, symbol: $symbol, orderId: $id}}
    cancel: {at: POST /v5/order/cancel, params: *bybit_id}
    amend: {at: POST /v5/order/amend, params: {<<: *bybit_id, qty: $qty, price: $price}}
    amend_stop: {at: POST /v5/order/amend, params: {<<: *bybit_id, qty: $qty, price: $stop_limit, triggerPrice: $stop}}
    cancel_stop: {at: POST /v5/order/cancel, params: {<<: *bybit_id, orderFilter: tpslOrder}}
    money_exit: {at: POST /v5/order/create, params: {<<: *bybit, orderType: Market, marketUnit: quoteCoin, qty: $money}}
    batch: {at: POST /v5/order/create-batch, params: {category: spot, request: $orders}}
    balance: &bybit_balance {at: GET /v5/account/wallet-balance, params: {accountType: UNIFIED}}
  futures:
    market: linear
    symbols: [BTCUSDT, ETHUSDT]
    entry: {at: POST /v5/order/create, params: &bybit_linear {<<: *bybit_priced, category: linear}}
    exit: {at: POST /v5/order/create, params: {<<: *bybit_linear, reduceOnly: true}}
    market_exit: {at: POST /v5/order/create, params: {<<: *bybit, category: linear, orderType: Market, reduceOnly: true}}
    stop: {at: POST /v5/order/create, params: {<<: *bybit_linear, price: $stop_limit, triggerPrice: $stop, triggerDirection: "#$side(1,2)", reduceOnly: true}}
    market_stop: {at: POST /v5/order/create, params: {<<: *bybit, category: linear, orderType: Market, triggerPrice: $stop, triggerDirection: "#$side(1,2)"}}
    find: {at: GET /v5/order/realtime, params: &bybit_linear_id {<<: *bybit_id, category: linear}}
    cancel: {at: POST /v5/order/cancel, params: *bybit_linear_id}
    amend: {at: POST /v5/order/amend, params: {<<: *bybit_linear_id, qty: $qty, price: $price}}
    amend_stop: {at: POST /v5/order/amend, params: {<<: *bybit_linear_id, qty: $qty, price: $stop_limit, triggerPrice: $stop}}
    batch: {at: POST /v5/order/create-batch, params: {category: linear, request: $orders}}
    balance: *bybit_balance
    leverage: {at: POST /v5/position/set-leverage, params: {category: linear, symbol: $symbol, buyLeverage: $leverage, sellLeverage: $leverage}}
    styles:
      passivbot:
        hedge: true
        entry: &bybit_hedged {at: POST /v5/order/create, params: {<<: *bybit_linear, positionIdx: "#1"}}
        exit: *bybit_hedged
        market_exit: {at: POST /v5/order/create, params: {<<: *bybit, category: linear, orderType: Market, positionIdx: "#1"}}

okx:
  spot:
    market: SPOT
    symbols: [BTC-USDT, ETH-USDT]
    settings: {acctLv: "1"}
    entry: &okx_limit
      at: POST /api/v5/trade/order
      params: &okx_priced {<<: &okx {instId: $symbol, tdMode: cash, side: "$side(buy,sell)", sz: $qty}, ordType: limit, px: $price}
    exit: *okx_limit
    market_exit: {at: POST /api/v5/trade/order, params: {<<: *okx, ordType: market, tgtCcy: base_ccy}}
    stop: {at: POST /api/v5/trade/order-algo, params: &okx_stop {<<: *okx, ordType: conditional, slTriggerPx: $stop, slOrdPx: $stop_limit}}
    money_exit: {at: POST /api/v5/trade/order, params: {<<: *okx, ordType: market, tgtCcy: quote_ccy, sz: $money}}
    <<: &okx_common
      batch: {at: POST /api/v5/trade/batch-orders, params: $orders}
      find: {at: GET /api/v5/trade/order, params: &okx_id {instId: $symbol, ordId: $id}}
      cancel: {at: POST /api/v5/trade/cancel-order, params: *okx_id}
      amend: {at: POST /api/v5/trade/amend-order, params: {<<: *okx_id, newSz: $qty, newPx: $price}}
      amend_stop: {at: POST /api/v5/trade/amend-algos, params: {instId: $symbol, algoId: $id, newSz: $qty, newSlTriggerPx: $stop, newSlOrdPx: $stop_limit}}
      find_stop: {at: GET /api/v5/trade/order-algo, params: {algoId: $id}}
      cancel_stop: {at: POST /api/v5/trade/cancel-algos, params: [{instId: $symbol, algoId: $id}]}
      balance: {at: GET /api/v5/account/balance}
  futures:
    <<: *okx_common
    market: SWAP
    symbols: [BTC-USDT-SWAP, ETH-USDT-SWAP]
    settings: {acctLv: "2"}
    entry: {at: POST /api/v5/trade/order, params: {<<: *okx_priced, tdMode: isolated}}
    exit: {at: POST /api/v5/trade/order, params: {<<: *okx_priced, tdMode: isolated, reduceOnly: true}}
    market_exit: {at: POST /api/v5/trade/order, params: {<<: *okx, tdMode: isolated, ordType: market, reduceOnly: true}}
    stop: {at: POST /api/v5/trade/order-algo, params: {<<: *okx_stop, tdMode: isolated, reduceOnly: true}}
    market_stop: {at: POST /api/v5/trade/order-algo, params: {<<: *okx_stop, tdMode: isolated, slOrdPx: "-1"}}
    leverage: {at: POST /api/v5/account/set-leverage, params: {instId: $symbol, lever: $leverage, mgnMode: isolated}}
    styles:
      passivbot:
        hedge: true
        entry: &okx_hedged {at: POST /api/v5/trade/order, params: {<<: *okx_priced, tdMode: isolated, posSide: long}}
        exit: *okx_hedged
        market_exit: {at: POST /api/v5/trade/order, params: {<<: *okx, tdMode: isolated, ordType: market, posSide: long}}

kraken:
  spot:
    market: spot
    symbols: [XBTUSDT, ETHUSDT]
    entry: &kraken_limit {at: POST /0/private/AddOrder, params: {<<: &kraken {pair: $symbol, type: "$side(buy,sell)", volume: $qty}, ordertype: limit, price: $price}}
    exit: *kraken_limit
    market_exit: {at: POST /0/private/AddOrder, params: {<<: *kraken, ordertype: market}}
    stop: {at: POST /0/private/AddOrder, params: {<<: *kraken, ordertype: stop-loss-limit, price: $stop, price2: $stop_limit}}
    find: {at: POST /0/private/QueryOrders, params: {txid: $id}}
    cancel: {at: POST /0/private/CancelOrder, params: {txid: $id}}
    amend: {at: POST /0/private/AmendOrder, params: {txid: $id, order_qty: $qty, limit_price: $price}}
    amend_stop: {at: POST /0/private/AmendOrder, params: {txid: $id, order_qty: $qty, limit_price: $stop_limit, trigger_price: $stop}}
    batch: {at: POST /0/private/AddOrderBatch, params: {pair: $symbol, orders: $orders}}
    balance: {at: POST /0/private/BalanceEx}

mexc:
  spot:
    market: spot
    symbols: [BTCUSDT, ETHUSDT]
    fee_coin: MX
    entry: &mexc_limit {at: POST /api/v3/order, params: {<<: &mexc {symbol: $symbol, side: "$side(BUY,SELL)", quantity: $qty}, type: LIMIT, price: $price}}
    exit: *mexc_limit
    market_exit: {at: POST /api/v3/order, params: {<<: *mexc, type: MARKET}}
    money_exit: {at: POST /api/v3/order, params: {symbol: $symbol, side: SELL, type: MARKET, quoteOrderQty: $money}}
    find: {at: GET /api/v3/order, params: &mexc_id {symbol: $symbol, orderId: $id}}
    cancel: {at: DELETE /api/v3/order, params: *mexc_id}
    batch: {at: POST /api/v3/batchOrders, params: {batchOrders: $orders}}
    balance: {at: GET /api/v3/account}

bingx:
  spot:
    market: spot
    symbols: [BTC-USDT, ETH-USDT]
    entry: &bingx_limit
      at: &bingx_order POST /openApi/spot/v1/trade/order
      params: &bingx_priced {<<: &bingx {symbol: $symbol, side: "$side(BUY,SELL)", quantity: $qty}, type: LIMIT, price: $price}
    exit: *bingx_limit
    market_exit: {at: *bingx_order, params: {<<: *bingx, type: MARKET}}
    money_exit: {at: *bingx_order, params: {symbol: $symbol, side: SELL, type: MARKET, quoteOrderQty: $money}}
    stop: {at: *bingx_order, params: &bingx_stop {<<: *bingx, type: TAKE_STOP_LIMIT, stopPrice: $stop, price: $stop_limit}}
    find: {at: GET /openApi/spot/v1/trade/query, params: &bingx_id {symbol: $symbol, orderId: $id}}
    cancel: {at: POST /openApi/spot/v1/trade/cancel, params: *bingx_id}
    amend: {at: &bingx_replace POST /openApi/spot/v1/trade/order/cancelReplace, params: {<<: *bingx_priced, cancelOrderId: $id, cancelReplaceMode: STOP_ON_FAILURE}}
    amend_stop: {at: *bingx_replace, params: {<<: *bingx_stop, cancelOrderId: $id, cancelReplaceMode: STOP_ON_FAILURE}}
    batch: {at: POST /openApi/spot/v1/trade/batchOrders, params: {data: $orders, sync: "true"}}
    balance: {at: GET /openApi/spot/v1/account/balance}

htx:
  spot:
    market: spot
    symbols: [btcusdt, ethusdt]
    fee_coin: HTX
    entry: &htx_limit
      at: &htx_order POST /v1/order/orders/place
      params: {<<: &htx {account-id: "100009", symbol: $symbol, amount: $qty}, type: "$side(buy,sell)-limit", price: $price}
    exit: *htx_limit
    market_exit: {at: *htx_order, params: {<<: *htx, type: sell-market}}
    stop: {at: *htx_order, params: {<<: *htx, type: "$side(buy,sell)-stop-limit", stop-price: $stop, price: $stop_limit, operator: "$side(gte,lte)"}}
    find: {at: GET /v1/order/orders/$id}
    cancel: {at: POST /v1/order/orders/$id/submitcancel}
    batch: {at: POST /v1/order/batch-orders, params: $orders}
    balance: {at: GET /v1/account/accounts/100009/balance}

gate:
  spot:
    market: spot
    symbols: [BTC_USDT, ETH_USDT]
    fee_coin: GT
    entry: &gate_limit {at: POST /api/v4/spot/orders, params: {<<: &gate {currency_pair: $symbol, side: "$side(buy,sell)", amount: $qty}, type: limit, price: $price}}
    exit: *gate_limit
    market_exit: {at: POST /api/v4/spot/orders, params: {<<: *gate, type: market, time_in_force: ioc}}
    stop:
      at: POST /api/v4/spot/price_orders
      params: {market: $symbol, put: {type: limit, side: sell, amount: $qty, price: $stop_limit, account: normal}, trigger: {price: $stop, rule: "<=", expiration: 86400}}
    find: {at: GET /api/v4/spot/orders/$id, params: {currency_pair: $symbol}}
    cancel: {at: DELETE /api/v4/spot/orders/$id, params: {currency_pair: $symbol}}
    amend: {at: PATCH /api/v4/spot/orders/$id, params: {order_id: $id, currency_pair: $symbol, amount: $qty, price: $price}}
    find_stop: {at: GET /api/v4/spot/price_orders/$id}
    cancel_stop: {at: DELETE /api/v4/spot/price_orders/$id}
    batch: {at: POST /api/v4/spot/batch_orders, params: $orders}
    balance: {at: GET /api/v4/spot/accounts}
  futures:
    market: usdt
    symbols: [BTC_USDT, ETH_USDT]
    entry: {at: POST /api/v4/futures/usdt/orders, params: &gate_futures {contract: $symbol, size: "#$side(,-)$qty", price: $price}}
    exit: {at: POST /api/v4/futures/usdt/orders, params: {<<: *gate_futures, reduce_only: true}}
    market_exit: {at: POST /api/v4/futures/usdt/orders, params: {<<: *gate_futures, price: "0", tif: ioc, reduce_only: true}}
    stop: {at: POST /api/v4/futures/usdt/price_orders, params: {initial: {<<: *gate_futures, price: $stop_limit, reduce_only: true}, trigger: {price: $stop, rule: "#$side(1,2)"}}}
    market_stop: {at: POST /api/v4/futures/usdt/price_orders, params: {initial: {<<: *gate_futures, price: "0", tif: ioc}, trigger: {price: $stop, rule: 2}}}
    find: {at: GET /api/v4/futures/usdt/orders/$id}
    cancel: {at: DELETE /api/v4/futures/usdt/orders/$id}
    amend: {at: PUT /api/v4/futures/usdt/orders/$id, params: {size: "#$side(,-)$qty", price: $price}}
    find_stop: {at: GET /api/v4/futures/usdt/price_orders/$id}
    cancel_stop: {at: DELETE /api/v4/futures/usdt/price_orders/$id}
    batch: {at: POST /api/v4/futures/usdt/batch_orders, params: $orders}
    balance: {at: GET /api/v4/futures/usdt/accounts}
    leverage: {at: POST /api/v4/futures/usdt/positions/$symbol/leverage, params: {leverage: $leverage}}
    styles: {passivbot: {}}

bitget:
  spot:
    market: SPOT
    symbols: [BTCUSDT, ETHUSDT]
    fee_coin: BGB
    entry: &bitget_limit
      at: POST /api/v2/spot/trade/place-order
      params: &bitget_priced {<<: &bitget {symbol: $symbol, side: "$side(buy,sell)", size: $qty}, orderType: limit, force: gtc, price: $price}
    exit: *bitget_limit
    market_exit: {at: POST /api/v2/spot/trade/place-order, params: {<<: *bitget, orderType: market}}
    stop: {at: POST /api/v2/spot/trade/place-plan-order, params: {<<: *bitget, orderType: limit, executePrice: $stop_limit, triggerPrice: $stop, planType: amount}}
    find: {at: GET /api/v2/spot/trade/orderInfo, params: {orderId: $id}}
    cancel: {at: POST /api/v2/spot/trade/cancel-order, params: {symbol: $symbol, orderId: $id}}
    amend: {at: POST /api/v2/spot/trade/cancel-replace-order, params: {symbol: $symbol, orderId: $id, size: $qty, price: $price}}
    amend_stop: {at: POST /api/v2/spot/trade/modify-plan-order, params: {orderId: $id, size: $qty, orderType: limit, executePrice: $stop_limit, triggerPrice: $stop}}
    find_stop: {at: GET /api/v2/spot/trade/current-plan-order, params: {symbol: $symbol}}
    cancel_stop: {at: POST /api/v2/spot/trade/cancel-plan-order, params: {orderId: $id}}
    batch: {at: POST /api/v2/spot/trade/batch-orders, params: {symbol: $symbol, orderList: $orders}}
    balance: {at: GET /api/v2/spot/account/assets}
  futures:
    market: USDT-FUTURES
    symbols: [BTCUSDT, ETHUSDT]
    entry:
      at: POST /api/v2/mix/order/place-order
      params: &bitget_futures {<<: [*bitget_priced, &bitget_product {symbol: $symbol, productType: USDT-FUTURES}], marginCoin: USDT, marginMode: isolated}
    exit: {at: POST /api/v2/mix/order/place-order, params: {<<: *bitget_futures, reduceOnly: "YES"}}
    market_exit: {at: POST /api/v2/mix/order/place-order, params: &bitget_close {<<: [*bitget, *bitget_product], marginCoin: USDT, marginMode: isolated, orderType: market, reduceOnly: "YES"}}
    stop: {at: POST /api/v2/mix/order/place-plan-order, params: {<<: *bitget_close, planType: normal_plan, orderType: limit, price: $stop_limit, triggerPrice: $stop}}
    market_stop: {at: POST /api/v2/mix/order/place-plan-order, params: {<<: *bitget_close, reduceOnly: "NO", planType: normal_plan, triggerPrice: $stop}}
    find: {at: GET /api/v2/mix/order/detail, params: &bitget_id {<<: *bitget_product, orderId: $id}}
    cancel: {at: POST /api/v2/mix/order/cancel-order, params: *bitget_id}
    amend: {at: POST /api/v2/mix/order/modify-order, params: {<<: *bitget_id, newSize: $qty, newPrice: $price}}
    amend_stop: {at: POST /api/v2/mix/order/modify-plan-order, params: {<<: *bitget_id, newSize: $qty, newPrice: $stop_limit, newTriggerPrice: $stop}}
    find_stop: {at: GET /api/v2/mix/order/orders-plan-pending, params: {<<: *bitget_product, planType: normal_plan}}
    cancel_stop: {at: POST /api/v2/mix/order/cancel-plan-order, params: {<<: *bitget_product, planType: normal_plan, orderIdList: [{orderId: $id}]}}
    batch: {at: POST /api/v2/mix/order/batch-place-order, params: {<<: *bitget_product, marginCoin: USDT, marginMode: isolated, orderList: $orders}}
    balance: {at: GET /api/v2/mix/account/accounts, params: {productType: USDT-FUTURES}}
    leverage: {at: POST /api/v2/mix/account/set-leverage, params: {<<: *bitget_product, marginCoin: USDT, leverage: $leverage}}
    styles:
      passivbot:
        hedge: true
        entry: {at: POST /api/v2/mix/order/place-order, params: {<<: *bitget_futures, tradeSide: open}}
        exit: {at: POST /api/v2/mix/order/place-order, params: {<<: *bitget_futures, side: buy, tradeSide: close}}
        market_exit:
          at: POST /api/v2/mix/order/place-order
          params: {<<: [*bitget, *bitget_product], marginCoin: USDT, marginMode: isolated, orderType: market, side: buy, tradeSide: close}

kucoin:
  spot:
    market: spot
    symbols: [BTC-USDT, ETH-USDT]
    entry: &kucoin_limit
      at: POST /api/v1/hf/orders
      params: &kucoin_priced {<<: &kucoin {symbol: $symbol, side: "$side(buy,sell)", size: $qty, clientOid: $client_id}, type: limit, price: $price}
    exit: *kucoin_limit
    market_exit: {at: POST /api/v1/hf/orders, params: {<<: *kucoin, type: market}}
    stop: {at: POST /api/v1/stop-order, params: {<<: *kucoin_priced, stop: loss, stopPrice: $stop, price: $stop_limit}}
    find: {at: GET /api/v1/hf/orders/$id, params: {symbol: $symbol}}
    cancel: {at: DELETE /api/v1/hf/orders/$id, params: {symbol: $symbol}}
    amend: {at: POST /api/v1/hf/orders/alter, params: {symbol: $symbol, orderId: $id, newSize: $qty, newPrice: $price}}
    find_stop: {at: GET /api/v1/stop-order/$id}
    cancel_stop: {at: DELETE /api/v1/stop-order/$id}
    money_exit: {at: POST /api/v1/hf/orders, params: {symbol: $symbol, side: sell, clientOid: $client_id, type: market, funds: $money}}
    batch: {at: POST /api/v1/hf/orders/multi, params: {orderList: $orders}}
    balance: {at: GET /api/v1/accounts}
  futures:
    market: futures
    symbols: [XBTUSDTM, ETHUSDTM]
    entry: {at: &kucoin_futures POST api-futures.kucoin.com/api/v1/orders, params: &kucoin_lots {<<: *kucoin_priced, size: "#$qty", leverage: "#$leverage"}}
    exit: {at: *kucoin_futures, params: {<<: *kucoin_lots, reduceOnly: true}}
    market_exit: {at: *kucoin_futures, params: {<<: *kucoin, size: "#$qty", type: market, reduceOnly: true}}
    stop: {at: *kucoin_futures, params: {<<: *kucoin_lots, stop: "$side(up,down)", stopPrice: $stop, stopPriceType: TP, price: $stop_limit, reduceOnly: true}}
    market_stop: {at: *kucoin_futures, params: {<<: *kucoin, size: "#$qty", leverage: "#$leverage", type: market, stop: down, stopPrice: $stop, stopPriceType: TP}}
    find: {at: GET api-futures.kucoin.com/api/v1/orders/$id}
    cancel: {at: DELETE api-futures.kucoin.com/api/v1/orders/$id}
    batch: {at: POST api-futures.kucoin.com/api/v1/orders/multi, params: $orders}
    balance: {at: GET api-futures.kucoin.com/api/v1/account-overview, params: {currency: USDT}}
    leverage: {at: POST api-futures.kucoin.com/api/v2/changeCrossUserLeverage, params: {symbol: $symbol, leverage: $leverage}}
    styles:
      passivbot:
        hedge: true
        entry: {at: *kucoin_futures, params: {<<: *kucoin_lots, positionSide: LONG}}
        exit: {at: *kucoin_futures, params: {<<: *kucoin_lots, positionSide: LONG, reduceOnly: true}}
        market_exit: {at: *kucoin_futures, params: {<<: *kucoin, size: "#$qty", type: market, positionSide: LONG, reduceOnly: true}}

# A market order is an immediate order whose limit allows for slippage.
hyperliquid:
  spot:
    market: spot
    symbols: [UBTC/USDC, UETH/USDC]
    entry: &hyperliquid_limit
      at: &hyperliquid_order "POST /exchange#order"
      params: {action: {grouping: na, orders: [&hyperliquid {a: "#$asset", b: "#$side(true,false)", p: $price, s: $qty, r: false, t: {limit: {tif: Gtc}}}]}}
    exit: *hyperliquid_limit
    market_exit: {at: *hyperliquid_order, params: {action: {grouping: na, orders: [&hyperliquid_market {<<: *hyperliquid, t: {limit: {tif: Ioc}}}]}}}
    stop:
      at: *hyperliquid_order
      params: {action: {grouping: na, orders: [&hyperliquid_stop {<<: *hyperliquid, p: $stop_limit, t: {trigger: {isMarket: false, triggerPx: $stop, tpsl: sl}}}]}}
    find: &hyperliquid_find {at: POST /info, params: {type: orderStatus, user: $user, oid: "#$id"}}
    cancel: &hyperliquid_cancel {at: "POST /exchange#cancel", params: {action: {cancels: [{a: "#$asset", o: "#$id"}]}}}
    amend: {at: &hyperliquid_modify "POST /exchange#batchModify", params: {action: {modifies: [{oid: "#$id", order: *hyperliquid}]}}}
    amend_stop: {at: *hyperliquid_modify, params: {action: {modifies: [{oid: "#$id", order: *hyperliquid_stop}]}}}
    batch: &hyperliquid_batch {at: *hyperliquid_order, params: {action: {grouping: na, orders: $orders}}}
    balance: {at: POST /info, params: {type: spotClearinghouseState, user: $user}}
  futures:
    market: perpetuals
    symbols: ["BTC/USDC:USDC", "ETH/USDC:USDC"]
    entry: *hyperliquid_limit
    exit: {at: *hyperliquid_order, params: {action: {grouping: na, orders: [{<<: *hyperliquid, r: true}]}}}
    market_exit: {at: *hyperliquid_order, params: {action: {grouping: na, orders: [{<<: *hyperliquid_market, r: true}]}}}
    stop: {at: *hyperliquid_order, params: {action: {grouping: na, orders: [{<<: *hyperliquid_stop, r: true}]}}}
    market_stop: {at: *hyperliquid_order, params: {action: {grouping: na, orders: [{<<: *hyperliquid_stop, t: {trigger: {isMarket: true, triggerPx: $stop, tpsl: sl}}}]}}}
    find: *hyperliquid_find
    cancel: *hyperliquid_cancel
    amend: {at: *hyperliquid_modify, params: {action: {modifies: [{oid: "#$id", order: {<<: *hyperliquid, r: true}}]}}}
    amend_stop: {at: *hyperliquid_modify, params: {action: {modifies: [{oid: "#$id", order: {<<: *hyperliquid_stop, r: true}}]}}}
    batch: *hyperliquid_batch
    balance: {at: POST /info, params: {type: clearinghouseState, user: $user}}
    leverage: {at: "POST /exchange#updateLeverage", params: {action: {asset: "#$asset", isCross: false, leverage: "#$leverage"}}}
    styles: {passivbot: {}}

alpaca:
  crypto: &alpaca_crypto
    market: crypto
    symbols: [BTC/USD, ETH/USD]
    entry: &alpaca_limit {at: POST /v2/orders, params: {<<: &alpaca {symbol: $symbol, side: "$side(buy,sell)", qty: $qty, time_in_force: gtc}, type: limit, limit_price: $price}}
    exit: *alpaca_limit
    market_exit: {at: POST /v2/orders, params: {<<: *alpaca, type: market}}
    stop: {at: POST /v2/orders, params: {<<: *alpaca, type: stop_limit, stop_price: $stop, limit_price: $stop_limit}}
    find: {at: GET /v2/orders/$id}
    cancel: {at: DELETE /v2/orders/$id}
    amend: {at: PATCH /v2/orders/$id, params: {qty: $qty, limit_price: $price}}
    amend_stop: {at: PATCH /v2/orders/$id, params: {qty: $qty, limit_price: $stop_limit, stop_price: $stop}}
    money_exit: {at: POST /v2/orders, params: {symbol: $symbol, side: sell, notional: $money, time_in_force: day, type: market}}
    balance: {at: GET /v2/positions}
  shares: {<<: *alpaca_crypto, market: shares, symbols: [AAPL]}

# Warder has no position limits at the exchanges below.
deribit:
  futures:
    market: all
    symbols: [BTC_USDC-PERPETUAL, ETH_USDC-PERPETUAL]
    entry: {at: GET www.deribit.com/api/v2/private/buy, params: {<<: &deribit {instrument_name: $symbol, amount: $qty}, type: limit, price: $price}}
    exit: {at: &deribit_sell GET www.deribit.com/api/v2/private/sell, params: {<<: *deribit, type: limit, price: $price, reduce_only: "true"}}
    market_exit: {at: *deribit_sell, params: {<<: *deribit, type: market, reduce_only: "true"}}
    stop: {at: *deribit_sell, params: {<<: *deribit, type: stop_limit, trigger: last_price, trigger_price: $stop, price: $stop_limit, reduce_only: "true"}}
    find: {at: GET www.deribit.com/api/v2/private/get_order_state, params: {order_id: $id}}
    cancel: {at: GET www.deribit.com/api/v2/private/cancel, params: {order_id: $id}}
    amend: {at: GET www.deribit.com/api/v2/private/edit, params: {order_id: $id, amount: $qty, price: $price}}

coinbase:
  spot:
    market: spot
    symbols: [BTC-USDT, ETH-USDT]
    entry: &coinbase_limit
      at: &coinbase_orders POST api.coinbase.com/api/v3/brokerage/orders
      params:
        <<: &coinbase {client_order_id: $client_id, product_id: $symbol, side: "$side(BUY,SELL)"}
        order_configuration: {limit_limit_gtc: {base_size: $qty, limit_price: $price}}
    exit: *coinbase_limit
    market_exit: {at: *coinbase_orders, params: {<<: *coinbase, order_configuration: {market_market_ioc: {base_size: $qty}}}}
    stop:
      at: *coinbase_orders
      params:
        <<: *coinbase
        order_configuration: {stop_limit_stop_limit_gtc: {base_size: $qty, limit_price: $stop_limit, stop_price: $stop, stop_direction: STOP_DIRECTION_STOP_DOWN}}
    find: {at: GET api.coinbase.com/api/v3/brokerage/orders/historical/$id}
    cancel: {at: POST api.coinbase.com/api/v3/brokerage/orders/batch_cancel, params: {order_ids: [$id]}}
    amend: {at: POST api.coinbase.com/api/v3/brokerage/orders/edit, params: {order_id: $id, size: $qty, price: $price}}
    balance: {at: GET api.coinbase.com/api/v3/brokerage/accounts}

bitvavo:
  spot:
    market: spot
    symbols: [BTC-USDC, ETH-USDC]
    entry: &bitvavo_limit
      at: POST /v2/order
      params: {<<: &bitvavo {market: $symbol, side: "$side(buy,sell)", operatorId: 7}, orderType: limit, amount: $qty, price: $price}
    exit: *bitvavo_limit
    market_exit: {at: POST /v2/order, params: {<<: *bitvavo, orderType: market, amount: $qty}}
    money_exit: {at: POST /v2/order, params: {<<: *bitvavo, orderType: market, amountQuote: $money}}
    stop:
      at: POST /v2/order
      params: {<<: *bitvavo, orderType: stopLossLimit, amount: $qty, price: $stop_limit, triggerAmount: $stop, triggerType: price, triggerReference: lastTrade}
    find: {at: GET /v2/order, params: {market: $symbol, orderId: $id}}
    cancel: {at: DELETE /v2/order, params: &bitvavo_order {market: $symbol, orderId: $id, operatorId: 7}}
    amend: {at: PUT /v2/order, params: {<<: *bitvavo_order, amount: $qty, price: $price}}
    amend_stop: {at: PUT /v2/order, params: {<<: *bitvavo_order, amount: $qty, price: $stop_limit, triggerAmount: $stop}}
    balance: {at: GET /v2/balance}

cryptocom:
  spot:
    market: spot
    symbols: [BTC_USDT, ETH_USDT]
    entry: &cryptocom_limit
      at: POST /exchange/v1/private/create-order
      params: {params: {<<: &cryptocom {instrument_name: $symbol, side: "$side(BUY,SELL)", quantity: $qty, spot_margin: SPOT}, type: LIMIT, price: $price}}
    exit: *cryptocom_limit
    market_exit: {at: POST /exchange/v1/private/create-order, params: {params: {<<: *cryptocom, type: MARKET}}}
    stop: {at: POST /exchange/v1/private/advanced/create-order, params: {params: {<<: *cryptocom, type: STOP_LIMIT, ref_price: $stop, price: $stop_limit}}}
    find: {at: POST /exchange/v1/private/get-order-detail, params: &cryptocom_order {params: {order_id: $id}}}
    cancel: {at: POST /exchange/v1/private/cancel-order, params: *cryptocom_order}
    find_stop: {at: POST /exchange/v1/private/advanced/get-order-detail, params: *cryptocom_order}
    cancel_stop: {at: POST /exchange/v1/private/advanced/cancel-order, params: *cryptocom_order}
    amend: {at: POST /exchange/v1/private/amend-order, params: {params: {order_id: $id, new_quantity: $qty, new_price: $price}}}
    amend_stop:
      at: POST /exchange/v1/private/advanced/amend-order
      params: {params: {order_id: $id, new_quantity: $qty, new_price: $stop_limit, new_ref_price: $stop}}
    balance: {at: POST /exchange/v1/private/user-balance, params: {params: {}}}
