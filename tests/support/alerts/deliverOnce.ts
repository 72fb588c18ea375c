import { createDeliver } from '../../../lib/alerts/notify/deliver'
import { systemResolve } from '../../../lib/alerts/notify/network/checkedTarget'

/** Sends one message and prints the outcome, for tests of variables that Node.js reads only at startup. */
const { channel, delivery, ca } = JSON.parse(process.argv[2] ?? '{}')
const deliver = createDeliver({ check: () => true, resolve: systemResolve, timeoutMs: 60_000, nowMs: Date.now, ca })
process.stdout.write(JSON.stringify(await deliver(channel, delivery)))
