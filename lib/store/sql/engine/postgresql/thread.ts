import { parentPort } from 'node:worker_threads'
import { serveConnection } from './connection'
import type { Settings } from './messages'

/** The worker thread that owns all PostgreSQL connections of a process. Each store opens its own connection. */
parentPort?.on('message', (settings: Settings) => serveConnection(settings))
