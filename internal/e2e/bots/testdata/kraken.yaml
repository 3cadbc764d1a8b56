symbols: [XBTUSDT, ETHUSDT]
hosts: {/: api.kraken.com}
encoding: {POST /: form, POST /0/private/AddOrderBatch: json, POST /0/private/CancelOrderBatch: json}
always: {nonce: $nonce}
id_format: "%d"
slow: true
session_requests: 16

requests:
  - at: [POST /0/private/AddOrder]
    market: spot
    params: &limit {pair: $symbol, type: "$side(buy,sell)", ordertype: limit, volume: $qty, price: $price}
  - at: [POST /0/private/AddOrder]
    market: spot
    params: &market {pair: $symbol, type: "$side(buy,sell)", ordertype: market, volume: $qty, oflags: fciq|fcib}
  - at: [POST /0/private/AddOrder]
    market: spot
    params: {<<: *market, volume: $money, oflags: viqc}
  - at: [POST /0/private/AddOrder]
    market: spot
    params: &stop {<<: *limit, ordertype: stop-loss|stop-loss-limit, price: $stop, price2: $stop_limit}
  - at: [POST /0/private/AddOrder]
    market: spot
    params: {<<: *limit, ordertype: take-profit|take-profit-limit, price: $profit, price2: $profit_limit}
  - at: [POST /0/private/AddOrder]
    market: spot
    params: &relative {<<: *limit, ordertype: trailing-stop|stop-loss|take-profit|trailing-stop-limit, price: "+2%|+500|-2%|+400%", price2: "-1%|-90%"}
  - at: [POST /0/private/AddOrder]
    market: spot
    params: &closed {<<: *limit, "close[ordertype]": stop-loss|stop-loss-limit|limit, "close[price]": "$profit|$stop|-90%", "close[price2]": "$profit_limit|-90%"}
  - at: [POST /0/private/AddOrderBatch]
    market: spot
    params: {pair: $symbol, orders: [*limit, *market]}
  - at: [POST /0/private/AmendOrder]
    market: spot
    params: {pair: $symbol, txid: $id, order_qty: $qty, limit_price: $price}
  - at: [POST /0/private/EditOrder]
    market: spot
    params: {pair: $symbol, txid: $id, volume: $qty, price: $price}
  - at: [POST /0/private/CancelOrder]
    market: spot
    params: {txid: $id}

  - at: [POST /0/private/AddOrder]
    market: margin
    params: {<<: *limit, leverage: 2|3}
  - at: [POST /0/private/AddOrder]
    market: margin
    params: {<<: *market, leverage: "2|3:1|5", reduce_only: "true|false", volume: $qty|$qty|0}
  - at: [POST /0/private/AddOrder]
    market: margin
    params: {<<: *stop, leverage: "2", reduce_only: "true|false"}
  - at: [POST /0/private/AddOrder]
    market: margin
    params: {<<: *relative, leverage: "2", reduce_only: "true|false"}
  - at: [POST /0/private/AddOrder]
    market: margin
    params: {<<: *closed, leverage: "2", reduce_only: "true|false"}
  - at: [POST /0/private/CancelOrder]
    market: margin
    params: {txid: $id}

values:
  ordertype: market|limit|iceberg|stop-loss|take-profit|stop-loss-limit|take-profit-limit|trailing-stop|trailing-stop-limit|settle-position
  type: buy|sell
  oflags: post|fcib|fciq|viqc|VIQC|post,viqc|nompp
  leverage: "none|0|1|2|2:1|02|5|10"
  reduce_only: "true|false|True|1"
  timeinforce: GTC|IOC|GTD
  starttm: "0|+60"
  trigger: last|index
  validate: "true|false"
  stptype: cancel-newest|cancel-both
  asset_class: tokenized_asset

ccxt: # freqtrade/exchange/kraken.py
  - name: spot
    class: kraken
    symbol: BTC/USDT
    time_in_force: [GTC, IOC, PO]
    entry_params: {trading_agreement: agree}
    exit_params: {trading_agreement: agree}
    stop_types: {limit: limit, market: market}
    stop_params: {stopLossPrice: $stop}
    pause: 2400 # a move adds 9 to a counter that falls by at most 3.75 each second (docs.kraken.com/exchange/guides/general/ratelimits)
