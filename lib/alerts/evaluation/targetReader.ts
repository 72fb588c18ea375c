import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { ClusterRef, StoreReader } from '../../store'
import type { NamedMember } from '../rules/instances'
import { TargetLabels } from './scrapeTarget'

const refreshMs = 10_000

/** Keeps a cluster's `TargetLabels` up to date. `current` is a cache key, so it is replaced only on a change. */
export class TargetReader {
  current: TargetLabels
  readonly #reader: Pick<StoreReader, 'cluster'>
  readonly #name: string
  readonly #isLive: boolean
  #members: readonly NamedMember[] = []
  #text = ''
  #readMs: number | null = null

  constructor(reader: Pick<StoreReader, 'cluster'>, { name }: ClusterRef, isLive: boolean) {
    this.current = new TargetLabels({ name })
    this.#reader = reader
    this.#name = name
    this.#isLive = isLive
  }

  async refresh(nowMs: number): Promise<void> {
    if (this.#readMs !== null && (!this.#isLive || Math.abs(nowMs - this.#readMs) < refreshMs)) return
    const row = await this.#reader.cluster(this.#name)
    const { members = [], labels = {} } = (row && snapshotOf(row, nowMs)?.document) ?? {}
    // If the member list is empty, keep the previous addresses, so that alerts keep their `instance` label.
    if (members.length > 0)
      this.#members = members.map(({ id, name, displayName, clientUrls }) => ({ id, name, displayName, clientUrls }))
    if (members.length > 0 || !this.#isLive) this.#readMs = nowMs
    const text = JSON.stringify([labels, this.#members])
    if (text !== this.#text) this.current = new TargetLabels({ name: this.#name, labels }, this.#members)
    this.#text = text
  }
}
