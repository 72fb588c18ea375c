import { expect, it } from 'vitest'
import { updateSummary } from '@/lib/kubernetes/describe/objectSummary'

const edit = (...path: string[]) => ({ path, before: '1', after: '2' })
const renewal = edit('spec', 'renewTime')

it.each([
  [{ desired: [renewal] }, /^renewed by a$/],
  [{ metadata: [edit('metadata', 'labels', 'team')] }, /label.*team/],
  [{ desired: [renewal, edit('spec', 'leaseDurationSeconds')] }, /leaseDurationSeconds/],
])('calls only a renewal of a Lease renewed: %j', (change, summary) => {
  const lease = { kind: 'Lease', spec: { holderIdentity: 'a' } }
  expect(updateSummary('Lease', { desired: [], metadata: [], status: [], ...change }, lease, lease)).toMatch(summary)
})
