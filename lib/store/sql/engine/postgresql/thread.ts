import { MessagePort, parentPort } from 'node:worker_threads'
import { serveConnection } from './connection'
import type { DriverSettings } from './messages'

/** The driver thread, which owns PostgreSQL connections. A port in a message lets another thread open connections. */
function serve(port: MessagePort | null): void {
  port?.on('message', (sent: DriverSettings | MessagePort) =>
    sent instanceof MessagePort ? serve(sent) : serveConnection(sent),
  )
}
serve(parentPort)
