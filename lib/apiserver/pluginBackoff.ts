import { Pauses } from '../core/time/pauses'
/** Decides when a failing credential plugin runs again. Each run can open a browser tab (ADR 0066). */

/** What a client can tell about its connection while it has no credential. */
export interface RetrySigns {
  readonly server: string
  readonly kubeconfigVersion: () => string
  /** Never rejects. */
  readonly isReachable: () => Promise<boolean>
}

const longestDesktopPauseMs = 3 * 3_600_000
const longestServerPauseMs = 4 * 60_000
const wakeCheckMs = 2_000
/** A flapping VPN, or a tool that keeps writing the kubeconfig, causes only this many runs until a user is back. */
const unattendedRuns = { reachable: 3, kubeconfig: 3 }

const isDesktop = () =>
  ['darwin', 'win32'].includes(process.platform) ||
  ['DISPLAY', 'WAYLAND_DISPLAY', 'WSL_DISTRO_NAME', 'BROWSER'].some((name) => process.env[name])

export class PluginBackoff {
  #failures = 0
  #isRequested = false
  #runsLeft = { ...unattendedRuns }
  #hasKubeconfigChanged = () => false
  readonly #servers = new Map<string, { isReachable: boolean; probeAtMs: number; readonly signs: RetrySigns }>()
  #wakeTimer: NodeJS.Timeout | undefined

  /** The time from the end of the last run to the next one. Nothing makes it shorter than `firstMs`. */
  pauseMs(firstMs: number): number {
    if (this.#failures === 0 || firstMs === 0 || this.#isRequested || this.#hasKubeconfigChanged()) return firstMs
    return Math.min(firstMs * 2 ** (this.#failures - 1), isDesktop() ? longestDesktopPauseMs : longestServerPauseMs)
  }

  /** Allows one early run. If that fails too, the pauses continue to grow. */
  request(): void {
    this.#isRequested = true
    this.#runsLeft = { ...unattendedRuns }
  }

  started(): void {
    if (this.#failures > 0 && this.#hasKubeconfigChanged()) this.#runsLeft.kubeconfig--
    this.#isRequested = false
  }

  failed(signs: RetrySigns | undefined): void {
    this.#failures++
    // The version is read after the run, because some plugins write to the kubeconfig themselves.
    const version = signs?.kubeconfigVersion()
    this.#hasKubeconfigChanged = () => this.#runsLeft.kubeconfig > 0 && signs?.kubeconfigVersion() !== version
    this.#wakeTimer ??= this.#watchForWaking()
  }

  reset(): void {
    this.#failures = 0
    this.#runsLeft = { ...unattendedRuns }
    this.#servers.clear()
    clearInterval(this.#wakeTimer)
    this.#wakeTimer = undefined
  }

  /** Requests a run if the API server has become reachable, because the identity provider often needs the same VPN. */
  async probe(signs: RetrySigns, nowMs: number, intervalMs: number): Promise<void> {
    const server = this.#servers.get(signs.server) ?? { isReachable: true, probeAtMs: nowMs, signs }
    if (nowMs < server.probeAtMs) return
    this.#servers.set(signs.server, server)
    server.probeAtMs = Number.POSITIVE_INFINITY
    const isReachable = await signs.isReachable()
    if (isReachable && !server.isReachable && this.#runsLeft.reachable > 0) {
      this.#runsLeft.reachable--
      this.#isRequested = true
    }
    Object.assign(server, { isReachable, probeAtMs: nowMs + intervalMs })
  }

  /** It uses the system's time and timer, which show every kind of sleep at once and keep no command from exiting. */
  #watchForWaking(): NodeJS.Timeout {
    const pauses = new Pauses(Date.now())
    return setInterval(() => {
      if (!pauses.note(Date.now())) return
      this.request()
      // That run can come before the network is back, and the next regular probe only afterwards.
      for (const server of this.#servers.values()) {
        void server.signs.isReachable().then((isReachable) => Object.assign(server, { isReachable }))
      }
    }, wakeCheckMs).unref()
  }
}
