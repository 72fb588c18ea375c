import { Time } from '@/app/_ui/Figures'
import type { WorkloadResponse } from '@/lib/contract'

type Removals = Pick<WorkloadResponse, 'removedBefore' | 'thinnedBefore'>

/** Keeps the empty start of a chart from looking like a time without problems. */
export function RemovedStatesNote({ of: { removedBefore, thinnedBefore } = {} }: { of: Removals | undefined }) {
  return (
    <>
      {removedBefore && (
        <p className="mid">
          Retention or the size limit removed the states before <Time value={removedBefore} as="moment" />.
        </p>
      )}
      {thinnedBefore && (
        <p className="mid">
          Before <Time value={thinnedBefore} as="moment" />, retention may have removed deleted Pods, and deleted
          workloads that never failed.
        </p>
      )}
    </>
  )
}
