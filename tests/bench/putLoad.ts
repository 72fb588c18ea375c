import { randomFillSync } from 'node:crypto'
import { Client, credentials } from '@grpc/grpc-js'

/**
 * A standalone load generator for etcd. Usage: `putLoad <endpoint> <mode> …`. It prints the results as one line of
 * JSON.
 *
 * - `saturate <seconds> <clients> <valueBytes>`: keeps `clients` puts in flight.
 * - `paced <seconds> <perSecond> <valueBytes>`: sends evenly spaced puts, and reports each acknowledgement's time.
 * - `transactions <seconds> <perSecond> <valueBytes>`: sends evenly spaced transactions of ten puts.
 * - `bulk <puts> <perSecond> <valueBytes>`: writes under `bulk/` in transactions of 100. A rate of 0 is unlimited.
 * - `count <puts> <clients> <valueBytes>`: sends the puts as fast as possible.
 * - `random <puts> <clients> <valueBytes>`: like `count`, with incompressible values.
 */

/** Encodes the protobuf message PutRequest {1: key, 2: value}. */
function encodePut(request: { key: Buffer; value: Buffer }): Buffer {
  return Buffer.concat([field(1, request.key), field(2, request.value)])
}

function field(id: number, bytes: Buffer): Buffer {
  const head: number[] = [(id << 3) | 2]
  let length = bytes.length
  while (length > 0x7f) {
    head.push((length & 0x7f) | 0x80)
    length >>>= 7
  }
  head.push(length)
  return Buffer.concat([Buffer.from(head), bytes])
}

/** Encodes the protobuf message TxnRequest {2: RequestOp {2: PutRequest}}, with one RequestOp per put. */
function encodeTransaction(puts: { key: Buffer; value: Buffer }[]): Buffer {
  return Buffer.concat(puts.map((request) => field(2, field(2, encodePut(request)))))
}

/** Reads the revision of a PutResponse or TxnResponse {1: header {3: revision}}. Earlier header fields are varints. */
function decodeRevision(response: Buffer): number {
  let at = 2
  for (;;) {
    const tag = response[at++] ?? 0
    let value = 0
    let scale = 1
    for (;;) {
      const byte = response[at++] ?? 0
      value += (byte & 0x7f) * scale
      scale *= 128
      if (byte < 0x80) break
    }
    if (tag >> 3 === 3) return value
  }
}

const [endpoint = '', mode = '', ...rest] = process.argv.slice(2)
const [first = 0, second = 0, valueBytes = 1024] = rest.map(Number)
const channels = Array.from(
  { length: 4 },
  () =>
    new Client(endpoint.replace('http://', ''), credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 }),
)
let next = 0
const value = Buffer.alloc(valueBytes)
for (let i = 0; i < valueBytes; i++) value[i] = 97 + ((i * 7 + (i >> 5)) % 26)

function requestOf(key: string): { key: Buffer; value: Buffer } {
  const request = { key: Buffer.from(key), value: Buffer.from(value) }
  if (mode === 'random') randomFillSync(request.value)
  request.value.write(key, 0)
  return request
}

const put = (key: string) => call('Put', encodePut, requestOf(key))
const putInTransaction = (keys: string[]) => call('Txn', encodeTransaction, keys.map(requestOf))

/** Returns the revision that was written. */
function call<T>(method: string, encode: (request: T) => Buffer, request: T): Promise<number> {
  const channel = channels[next++ % channels.length] as Client
  return new Promise((resolve, reject) =>
    channel.makeUnaryRequest(`/etcdserverpb.KV/${method}`, encode, decodeRevision, request, (error, revision) =>
      error !== null || revision === undefined ? reject(error) : resolve(revision),
    ),
  )
}

/** Starts `work` at even intervals, without waiting for earlier calls to finish. */
async function paced(seconds: number, perSecond: number, work: (index: number) => Promise<void>): Promise<void> {
  const pending: Promise<void>[] = []
  for (let index = 0; index < seconds * perSecond; index++) {
    const waitMs = startedMs + (index * 1000) / perSecond - Date.now()
    if (waitMs > 0) await new Promise((resolve) => setTimeout(resolve, waitMs))
    pending.push(work(index))
  }
  await Promise.all(pending)
}

/** Prints the result, and exits once it has been flushed. */
async function printAndExit(result: object): Promise<void> {
  await new Promise((resolve) => process.stdout.write(JSON.stringify({ ...result, seconds: secondsSince() }), resolve))
  process.exit(0)
}

const secondsSince = () => (Date.now() - startedMs) / 1000

async function inFlight(clients: number, more: () => boolean): Promise<number> {
  let done = 0
  let serial = 0
  await Promise.all(
    Array.from({ length: clients }, async () => {
      while (more()) {
        await put(`bench/${process.pid}/${(serial++).toString(36).padStart(7, '0')}`)
        done++
      }
    }),
  )
  return done
}

const startedMs = Date.now()
if (mode === 'saturate') {
  const endMs = startedMs + first * 1000
  await printAndExit({ puts: await inFlight(second, () => Date.now() < endMs) })
} else if (mode === 'count' || mode === 'random') {
  let left = first
  await printAndExit({ puts: await inFlight(second, () => left-- > 0) })
} else if (mode === 'paced') {
  const acknowledged: [revision: number, atMs: number][] = []
  await paced(first, second, async (index) => {
    const revision = await put(`bench/${process.pid}/${index % 1000}`)
    acknowledged.push([revision, Date.now()])
  })
  await printAndExit({ puts: acknowledged.length, acknowledged })
} else if (mode === 'transactions') {
  await paced(first, second, async (index) => {
    await putInTransaction(Array.from({ length: 10 }, (_, i) => `bench/${process.pid}/${index % 100}/${i}`))
  })
  await printAndExit({ puts: first * second * 10 })
} else if (mode === 'bulk') {
  let index = 0
  const putHundred = async () => {
    const own = index++
    await putInTransaction(Array.from({ length: 100 }, (_, i) => `bulk/${process.pid}/${own}/${i}`))
  }
  const sendSequentially = async () => {
    while (index < first / 100) await putHundred()
  }
  await (second > 0
    ? paced(first / second, second / 100, putHundred)
    : Promise.all(Array.from({ length: 8 }, sendSequentially)))
  await printAndExit({ puts: first })
} else throw new Error(`unknown mode ${mode}`)
