// NODE_OPTIONS loads this into every process and thread of the product. It adds the offset that skippingClock.ts writes
// to the date and the uptime, which is how a suspended machine looks. Timers that the skipped time covers then fire.

const { openSync, readSync } = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const os = require('node:os')

const file = openSync(process.env.SOAK_CLOCK_FILE, 'r')
const real = { now: Date.now, uptime: os.uptime, setTimeout, clearTimeout }
/** The skipped time, and the part of it during which the uptime stood still. */
const offset = new Float64Array(2)
let readMs = 0

function now() {
  const realMs = real.now()
  if (realMs !== readMs) readSync(file, offset, 0, offset.byteLength, 0)
  readMs = realMs
  return realMs + offset[0]
}

Date.now = now
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) => Reflect.construct(target, args.length > 0 ? args : [now()], newTarget),
})
now()
os.uptime = () => real.uptime() + (offset[0] - offset[1]) / 1000
syncBuiltinESMExports()

/** Shorter timers are left alone, because they fire soon anyway. */
const longMs = 500
const pending = new Map()
globalThis.setTimeout = Object.defineProperties((callback, ms, ...args) => {
  if (!(ms > longMs)) return real.setTimeout(callback, ms, ...args)
  const run = () => {
    pending.delete(timer)
    callback(...args)
  }
  const timer = real.setTimeout(run, ms)
  pending.set(timer, { run, dueMs: now() + ms, offsetMs: offset[0] })
  return timer
}, Object.getOwnPropertyDescriptors(real.setTimeout))
globalThis.clearTimeout = (timer) => {
  pending.delete(timer)
  real.clearTimeout(timer)
}
setInterval(() => {
  const nowMs = now()
  for (const [timer, { run, dueMs, offsetMs }] of pending) {
    if (offsetMs === offset[0] || dueMs > nowMs) continue
    real.clearTimeout(timer)
    run()
  }
}, 100).unref()
