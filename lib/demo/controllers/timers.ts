/** Named timers. The first `due` call starts a timer, and the first call after its delay returns true and clears it. */
export class Timers {
  readonly #dueMs = new Map<string, number>()
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  due(name: string, delayMs: number): boolean {
    const dueMs = this.#dueMs.get(name)
    if (dueMs === undefined) {
      this.#dueMs.set(name, this.#nowMs() + delayMs)
      return false
    }
    if (this.#nowMs() < dueMs) return false
    this.#dueMs.delete(name)
    return true
  }

  /** Cancels the timers whose names start with `prefix`, such as the UID of a deleted object. */
  forget(prefix: string): void {
    for (const name of this.#dueMs.keys()) if (name.startsWith(prefix)) this.#dueMs.delete(name)
  }
}
