import { Revision } from '@/app/_ui/Figures'
import { StaleNote } from '@/app/_ui/States'

/** Workload states normally trail the recording slightly, so a lag up to this many revisions is not reported. */
const MAX_NORMAL_LAG = 1000n

/** Warns that workload states are not up to date while older history is still being processed. */
export function DerivedNote({ through, revision }: { through: string; revision: string }) {
  if (BigInt(through) + MAX_NORMAL_LAG >= BigInt(revision)) return null
  return (
    <StaleNote>
      computed up to revision <Revision value={through} /> of <Revision value={revision} />: older history is being
      processed
    </StaleNote>
  )
}
