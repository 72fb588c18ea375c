import { Client, credentials } from '@grpc/grpc-js'
import { decodeWatchResponse, encodeWatchRequest } from '../../lib/etcd/wire/watch'

/**
 * Receives and decodes a watch of all keys, and stores nothing. Usage: `bareReceiver <endpoint> <pause in ms>`. With a
 * pause, the thread sleeps between reads, so that events collect in the socket. It reports its revision on request.
 */

const [endpoint, pauseMs] = [new URL(process.argv[2]), Number(process.argv[3])]
const client = new Client(endpoint.host, credentials.createInsecure(), { 'grpc-node.flow_control_window': 1 << 24 })
const watch = client.makeBidiStreamRequest('/etcdserverpb.Watch/Watch', encodeWatchRequest, decodeWatchResponse)
let revision = 0n
watch.on('data', ({ events }) => {
  revision = events.at(-1)?.modRevision ?? revision
})
const allKeys = { key: Buffer.of(0), rangeEnd: Buffer.of(0) }
watch.write({ create: { ...allKeys, startRevision: 0n, watchId: 0n, progressNotify: false, fragment: false } })
process.on('message', () => process.send(Number(revision)))

const never = new Int32Array(new SharedArrayBuffer(4))
function pause() {
  Atomics.wait(never, 0, 0, pauseMs)
  setTimeout(pause, 2)
}
if (pauseMs > 0) pause()
