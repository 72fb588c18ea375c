import type { ClusterRef, StoreWriter } from '../store'
import type { RemovalRequest, RemovalStep, SizedStep } from '../store/interfaces/retention'

export interface RemovalPosition {
  readonly cluster: ClusterRef
  /** The cluster's last step of this kind. */
  previous: RemovalStep | null
}

/**
 * Finds the oldest data of several clusters that takes about `bytes`, as at most one step for each. It merges smaller
 * steps in the order of their ends, so the older data that remains is less than `bytes` too.
 */
export async function planRemoval<Position extends RemovalPosition>(
  writer: StoreWriter,
  positions: readonly Position[],
  { kind, bytes, untilMs }: Omit<RemovalRequest, 'previous'>,
): Promise<{ steps: Map<Position, RemovalStep>; withData: Position[] }> {
  const partBytes = bytes / positions.length
  const parts = new Map<Position, SizedStep>()
  async function findPart(position: Position, previous: RemovalStep | null) {
    const part = await writer.nextRemoval(position.cluster, { kind, previous, bytes: partBytes, untilMs })
    if (part === null) parts.delete(position)
    else parts.set(position, part)
  }
  for (const position of positions) await findPart(position, position.previous)
  const withData = [...parts.keys()]
  const steps = new Map<Position, RemovalStep>()
  let left = bytes
  while (parts.size > 0) {
    const [position, part] = [...parts].reduce((oldest, each) => (each[1].atMs < oldest[1].atMs ? each : oldest))
    const planned = steps.get(position)
    const step = planned === undefined ? part : joined(planned, part)
    if (step === null) break
    steps.set(position, step)
    left -= part.bytes
    if (left < partBytes) break
    await findPart(position, part)
  }
  return { steps, withData }
}

/** Null if one step cannot cover both. Incidents are found again until they have been removed. */
function joined(first: RemovalStep, second: RemovalStep): RemovalStep | null {
  if (first.kind === 'derived') return second
  if (first.range === undefined || first.range.epoch !== second.range?.epoch) return null
  return { ...second, range: { ...second.range, after: first.range.after } }
}
