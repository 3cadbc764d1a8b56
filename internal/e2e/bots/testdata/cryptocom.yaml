symbols: [BTC_USDT, ETH_USDT]
hosts: {/: api.crypto.com}
encoding: {POST /: json}
always: {id: $nonce}
never: [method]
path_in_body: {method: /exchange/v1/}
settings: {triggers: advanced|legacy}

requests:
  - at: &orders [POST /exchange/v1/private/create-order]
    market: spot
    params: {params: &limit {<<: &order {instrument_name: $symbol, side: "$side(BUY,SELL)"}, type: LIMIT, quantity: $qty, price: $price}}
  - at: *orders
    market: spot
    params: {params: &market {<<: *order, type: MARKET, quantity: $qty, client_oid: $client_id}}
  - at: *orders
    market: spot
    params: {params: {<<: *order, type: MARKET, notional: $money}}
  - at: &stops [POST /exchange/v1/private/advanced/create-order, POST /exchange/v1/private/create-order]
    market: spot
    params: {params: {<<: *limit, type: STOP_LOSS|STOP_LIMIT, ref_price: $stop, price: $stop_limit}}
  - at: *stops
    market: spot
    params: {params: {<<: *limit, type: TAKE_PROFIT|TAKE_PROFIT_LIMIT, ref_price: $profit, price: $profit_limit}}
  - at: [POST /exchange/v1/private/create-order-list]
    market: spot
    params: {params: {contingency_type: LIST, order_list: [*limit, *market]}}
  - at: [POST /exchange/v1/private/amend-order]
    market: spot
    params: {params: &change {order_id: $id, new_quantity: $qty, new_price: $price}}
  - at: [POST /exchange/v1/private/advanced/amend-order]
    market: spot
    params: {params: {<<: *change, new_price: $stop_limit|0, new_ref_price: $stop}}
  - at: [POST /exchange/v1/private/cancel-order, POST /exchange/v1/private/advanced/cancel-order]
    market: spot
    params: {params: {order_id: $id}}

values:
  type: MARKET|LIMIT|STOP_LOSS|STOP_LIMIT|TAKE_PROFIT|TAKE_PROFIT_LIMIT
  side: BUY|SELL
  time_in_force: GOOD_TILL_CANCEL|IMMEDIATE_OR_CANCEL|FILL_OR_KILL
  exec_inst: POST_ONLY|REDUCE_ONLY|MARGIN_ORDER|ISOLATED_MARGIN
  spot_margin: SPOT|MARGIN
  contingency_type: LIST|OCO
  fee_instrument_name: $base|$quote
  instrument_name: $symbol

ccxt:
  - name: spot
    class: cryptocom
    symbol: BTC/USDT
    settings: {triggers: legacy} # ccxt sends stops to private/create-order
    time_in_force: [GTC, IOC, FOK, PO]
    stop_types: {limit: limit, market: market}
    stop_params: {stopLossPrice: $stop}
