symbols: ["BTC/USDC:USDC", "ETH/USDC:USDC", UBTC/USDC]
symbol_ids: {"BTC/USDC:USDC": 0, "ETH/USDC:USDC": 1, "AAPL/USDC:USDC": 2, UBTC/USDC: 10001, UETH/USDC: 10002}
hosts: {/: api.hyperliquid.xyz}
encoding: {POST /: json}
rpc_method: [action, type]
always: {nonce: "#$nonce"}
never: [signature, expiresAfter, type]
settings: {abstraction: default|unifiedAccount}

requests:
  - at: ["POST /exchange#order"]
    market: perpetuals
    params: &plain {action: {grouping: na, orders: [&limit {a: "#$asset", b: "#$side(true,false)", p: $price, s: $qty, r: false, t: {limit: {tif: Gtc}}}]}}
  - {at: ["POST /exchange#order"], market: spot, params: *plain}
  - at: ["POST /exchange#order"]
    market: perpetuals
    params: &other {action: {grouping: na, orders: [{<<: *limit, r: "#true|#false", t: {limit: {tif: Ioc|Alo|FrontendMarket}}}]}}
  - {at: ["POST /exchange#order"], market: spot, params: *other}
  - at: ["POST /exchange#order"]
    market: perpetuals
    params: &stops {action: {grouping: na|positionTpsl, orders: [&stop {<<: *limit, r: "#true|#false", p: $stop_limit, t: {trigger: {isMarket: "#true|#false", triggerPx: $stop, tpsl: sl}}}]}}
  - {at: ["POST /exchange#order"], market: spot, params: *stops}
  - at: ["POST /exchange#order"]
    market: perpetuals
    params: {action: {grouping: na, orders: [*limit, {<<: *limit, p: $profit_limit, t: {trigger: {isMarket: "#true|#false", triggerPx: $profit, tpsl: tp}}}]}}
  - at: ["POST /exchange#order"]
    market: perpetuals
    params:
      action:
        grouping: normalTpsl
        orders: [*limit, {<<: *limit, b: "#$side(false,true)", r: "#true|#false", p: $profit, t: {trigger: {isMarket: false, triggerPx: $profit, tpsl: sl}}}]
  - {at: ["POST /exchange#modify"], market: perpetuals, params: {action: {oid: "#$id", order: *limit}}}
  - {at: ["POST /exchange#batchModify"], market: perpetuals, params: {action: {modifies: [{oid: "#$id", order: *limit}]}}}
  - {at: ["POST /exchange#batchModify"], market: perpetuals, params: {action: {modifies: [{oid: "#$id", order: *stop}]}}}
  - {at: ["POST /exchange#batchModify"], market: spot, params: {action: {modifies: [{oid: "#$id", order: *limit}]}}}
  - {at: ["POST /exchange#cancel"], market: perpetuals, params: {action: {cancels: [{a: "#$asset", o: "#$id"}]}}}
  - {at: ["POST /exchange#updateLeverage"], market: perpetuals, params: {action: {asset: "#$asset", isCross: "#true|#false", leverage: "#$leverage"}}}
  - {at: ["POST /exchange#updateIsolatedMargin"], market: perpetuals, params: {action: {asset: "#$asset", isBuy: true, ntli: "#1000000|#-1000000"}}}

values:
  a: "#$asset|#$asset|#2|#10002|#110000"
  asset: "#$asset|#2"
  b: "#true|#false"
  p: $price|$stop|$profit
  s: $qty|0
  r: "#true|#false"
  c: $client_id
  f: "#0|#10"
  tif: Gtc|Ioc|Alo|FrontendMarket
  isMarket: "#true|#false"
  tpsl: tp|sl
  grouping: na|normalTpsl|positionTpsl
  oid: "#$id"
  leverage: "#$leverage"
  vaultAddress: "0x00000000000000000000000000000000000000aa"

ccxt: # freqtrade/exchange/hyperliquid.py
  - name: futures
    class: hyperliquid
    symbol: BTC/USDC:USDC
    options: {defaultSlippage: 0.02}
    prepare: [[setMarginMode, isolated, $symbol, {leverage: 3}]]
    time_in_force: [GTC, IOC]
    exit_params: {reduceOnly: true}
    market_needs_price: true
    stop_types: {limit: limit}
    stop_params: {stopLossPrice: $stop}
