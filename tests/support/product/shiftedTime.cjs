// Shifts the clock and the uptime of a process by the milliseconds in the file SHIFT_FILE, as a suspension does.
const { readFileSync } = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const os = require('node:os')

const [now, uptime] = [Date.now, os.uptime]
let [shiftMs, readMs] = [0, 0]

Date.now = () => {
  const realMs = now()
  if (realMs - readMs > 50) [shiftMs, readMs] = [Number(readFileSync(process.env.SHIFT_FILE, 'utf8')), realMs]
  return realMs + shiftMs
}
Date.now()
os.uptime = () => uptime() + shiftMs / 1000
syncBuiltinESMExports()
