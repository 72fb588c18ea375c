type Unit = 'line' | 'event' | 'record' | 'sample' | 'histogram' | 'log'

/** Counts the records of a file that were not read, by reason. No reason may quote a record, which can contain a secret. */
export class SkippedRecords {
  readonly #counts = new Map<string, { readonly unit: Unit; count: number }>()

  /** `reason` follows the unit in a sentence, as in "3 lines in no known format". It must fit any count. */
  add(unit: Unit, reason: string, count = 1): void {
    if (count <= 0) return
    const known = this.#counts.get(reason) ?? { unit, count: 0 }
    known.count += count
    this.#counts.set(reason, known)
  }

  addAll(other: SkippedRecords): void {
    for (const [reason, { unit, count }] of other.#counts) this.add(unit, reason, count)
  }

  /** One sentence for each reason, the most frequent first. */
  sentences(): string[] {
    return [...this.#counts]
      .sort(([, a], [, b]) => b.count - a.count)
      .map(
        ([reason, { unit, count }]) =>
          `Skipped ${count.toLocaleString('en-US')} ${unit}${count === 1 ? '' : 's'} ${reason}.`,
      )
  }

  /** Appends the sentences to a message. */
  after(message: string): string {
    return [message, ...this.sentences()].join(' ')
  }
}
