/** Detects that this process was stopped, or that the machine has slept, from the times of a job that runs often. */
export class Pauses {
  /** When the job first ran after the last pause. Without a `lastMs`, its first run counts as such. */
  wokeMs = Number.NEGATIVE_INFINITY

  constructor(
    private lastMs = Number.NEGATIVE_INFINITY,
    private readonly limitMs = 60_000,
  ) {}

  /** Notes a run of the job, and returns whether a pause preceded it. */
  note(nowMs: number): boolean {
    const wasPaused = nowMs - this.lastMs > this.limitMs
    this.lastMs = nowMs
    if (wasPaused) this.wokeMs = nowMs
    return wasPaused
  }
}
