// Trades with unmodified jspurefix through the agent, at a broker that wants a user name and a password.
//
// The arguments are the agent's address and the lease's two parts. The script prints a line when it has traded, and logs out at the end of
// standard input.
import 'reflect-metadata'
import assert from 'node:assert/strict'
import { EventEmitter, on, once } from 'node:events'
import { AsciiSession, EmptyLogFactory, MsgType, SessionLauncher } from 'jspurefix'

const [agent, username, password] = process.argv.slice(2)
const [host, port] = agent.split(':')
setTimeout(() => assert.fail('the run takes too long'), 100_000).unref()

/** @typedef {import('jspurefix').ILooseObject} Fields */

class Trader extends AsciiSession {
  events = new EventEmitter()
  reports = on(this.events, 'report')

  /** @param {string} type @param {import('jspurefix').MsgView} view */
  onApplicationMsg(type, view) {
    if (type === MsgType.ExecutionReport) this.events.emit('report', view.toObject())
  }

  /** Sends a message, and returns the first report for it that has this OrdStatus. @param {string} type @param {Fields} fields @param {string} status @returns {Promise<Fields>} */
  async ask(type, fields, status) {
    this.send(type, { Instrument: { Symbol: 'BTC/USD' }, Side: '1', TransactTime: new Date(), ...fields })
    for (;;) {
      const { value: [report] } = await this.reports.next()
      if (report.ClOrdID === fields.ClOrdID && report.OrdStatus === status) return report
      assert.notEqual(report.OrdStatus, '8', report.Text)
    }
  }

  async onReady() {
    /** @param {string} id @param {number} quantity @param {number} price */
    const limit = (id, quantity, price) => ({ ClOrdID: id, OrdType: '2', OrderQtyData: { OrderQty: quantity }, Price: price })
    const filled = await this.ask(MsgType.NewOrderSingle, limit('filled', 0.002, 50000), '2')
    const { OrderID } = await this.ask(MsgType.NewOrderSingle, limit('resting', 0.002, 49500), '0')
    const replaced = await this.ask(MsgType.OrderCancelReplaceRequest, { ...limit('replaced', 0.003, 49400), OrderID, OrigClOrdID: 'resting' }, '0')
    await this.ask(MsgType.OrderCancelRequest, { ClOrdID: 'canceled', OrderID, OrigClOrdID: 'replaced' }, '4')
    const refused = await this.ask(MsgType.NewOrderSingle, limit('refused', 10, 50000), '8')
    console.log(filled.CumQty, replaced.Price, refused.Text)
    await once(process.stdin.resume(), 'end')
    this.done()
  }

  onLogon() { return true }
  onDecoded() {}
  onEncoded() {}
  onStopped() {}
}

class Launcher extends SessionLauncher {
  makeFactory() {
    return { makeSession: (/** @type {import('jspurefix').IJsFixConfig} */ config) => new Trader(config) }
  }
}

await new Launcher({
  application: { type: 'initiator', name: 'bot', tcp: { host, port: Number(port) }, protocol: 'ascii', dictionary: 'qf44' },
  BeginString: 'FIX.4.4', SenderCompId: 'BOT', TargetCompID: 'BROKER', HeartBtInt: 30, ResetSeqNumFlag: true, Username: username, Password: password,
}, null, new EmptyLogFactory()).run()
