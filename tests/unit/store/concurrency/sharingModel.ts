import type { ChangeInput } from '@/lib/store'
import { seededRandom } from '../../../support/generators/seededRandom'
import { bytes, change } from '../testDatabase'

/** A few similar values, so that clusters share equal values and store deltas against each other's values. */
const contents = Array.from({ length: 12 }, (_, at) => {
  const random = seededRandom(at)
  return `${'the same beginning '.repeat(20)}${Array.from({ length: 60 }, () => random().toString(36)).join('')}`
})
const keys = 7n

/** Returns the change at `revision`. It is deterministic, and each seed gives `contents` in a different order. */
export function sharedChange(seed: number, revision: bigint): ChangeInput {
  const random = seededRandom(seed * 100_003 + Number(revision))
  const content = contents[Math.floor(random() * contents.length)] ?? ''
  const first = ((revision - 1n) % keys) + 1n
  return change({
    revision,
    key: bytes(`/app/${first}`),
    op: revision === first ? 'create' : 'update',
    createRevision: first,
    version: (revision - first) / keys + 1n,
    value: bytes(random() < 0.3 ? `${content}${random()}` : content),
    // The manager changes every ten revisions, so all writers insert the same new label at about the same time.
    manager: `manager ${revision / 10n}`,
  })
}
