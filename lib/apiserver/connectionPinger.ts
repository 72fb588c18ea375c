import type { ClientHttp2Session } from 'node:http2'
import type { Socket } from 'node:net'
import type { Clock } from '../core/clock'
import { every } from '../core/time/scheduler'

/** Silence is counted in ticks. A pause of this process adds only one, and waiting data is read before the next. */
const tickMs = 5_000
/** The tick that notices data comes up to one tick after it. A PING thus follows within 15 s, and the end within 40 s. */
const pingAtTick = 2
const deadAtTick = 7

/** Sends a PING on a silent HTTP/2 connection, and closes the connection if it stays silent (ADR 0066). */
export class ConnectionPinger {
  #running: AbortController | null = null
  #bytesRead = -1
  #silentTicks = 0

  constructor(
    private readonly session: ClientHttp2Session,
    private readonly socket: Socket,
    private readonly clock: Clock,
  ) {}

  /** Whether a PING has been unanswered for a whole tick. */
  get isOverdue(): boolean {
    return this.#silentTicks > pingAtTick
  }

  /** It runs only while the connection is in use, because its timer keeps the process alive. */
  setActive(isActive: boolean): void {
    if (isActive === (this.#running !== null)) return
    this.#running?.abort(null)
    this.#running = isActive ? new AbortController() : null
    if (this.#running !== null) void every(this.clock, tickMs, this.#running.signal, () => this.#tick())
  }

  #tick(): void {
    // Any data counts as an answer, because on a slow link the real one can wait behind a large response.
    const { bytesRead } = this.socket
    this.#silentTicks = bytesRead === this.#bytesRead ? this.#silentTicks + 1 : 0
    this.#bytesRead = bytesRead
    if (this.session.destroyed) return
    if (this.#silentTicks >= deadAtTick) this.socket.destroy()
    // After a GOAWAY, Node.js sends no PING, although the watches continue. A SETTINGS frame is acknowledged too.
    else if (this.#silentTicks === pingAtTick && this.session.closed) this.session.settings({})
    else if (this.#silentTicks === pingAtTick) this.session.ping(() => undefined)
  }
}
