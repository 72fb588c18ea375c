/** etcd's buckets for disk latency. They double from 1 ms to 8 s. */
const boundsSeconds = Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i)

/** A Prometheus histogram of durations. */
export class Histogram {
  #counts: number[] = []
  #count = 0
  #sumSeconds = 0

  constructor() {
    this.reset()
  }

  observe(seconds: number): void {
    boundsSeconds.forEach((bound, i) => {
      if (seconds <= bound) this.#counts[i] = (this.#counts[i] ?? 0) + 1
    })
    this.#count++
    this.#sumSeconds += seconds
  }

  /** Simulates a process restart. */
  reset(): void {
    this.#counts = boundsSeconds.map(() => 0)
    this.#count = 0
    this.#sumSeconds = 0
  }

  text(name: string): string[] {
    return [
      `# TYPE ${name} histogram`,
      ...boundsSeconds.map((bound, i) => `${name}_bucket{le="${bound}"} ${this.#counts[i]}`),
      `${name}_bucket{le="+Inf"} ${this.#count}`,
      `${name}_sum ${this.#sumSeconds}`,
      `${name}_count ${this.#count}`,
    ]
  }
}
