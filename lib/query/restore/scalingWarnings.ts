import type { RollbackAdvice } from '../../contract'
import type { ObjectHistory } from '../../explain/objectHistory'
import { objectIn } from '../../kubernetes/dependencies/paths'
import { type Rewrite, titleOf } from './undoAdvice'

/** A manifest has the replicas of its time, which can be too few for the present load. */
export async function scalingWarnings(history: ObjectHistory, writes: readonly Rewrite[]): Promise<RollbackAdvice[]> {
  const advice: RollbackAdvice[] = []
  for (const { row, live, restored } of writes) {
    const [from, to] = [live, restored].map((object) => objectIn(object, 'spec').replicas)
    if (typeof from !== 'number' || typeof to !== 'number' || from === to) continue
    const autoscalers = await history.all('horizontalpodautoscalers', row.namespace, history.now.revision)
    const autoscaler = autoscalers.find(({ object }) => {
      const { kind, name } = objectIn(object, 'spec.scaleTargetRef')
      return kind === live?.kind && name === row.name
    })
    if (autoscaler === undefined) continue
    const text = `This scales ${titleOf(row)} from ${from} to ${to} replicas, although the autoscaler ${autoscaler.name} manages them. To keep its capacity, set replicas to ${from} in the file.`
    advice.push({ kind: 'overwrite', text })
  }
  return advice
}
