import { expect, it } from 'vitest'
import { volumeRemarks } from '@/lib/kubernetes/restore/boundFields'

const claim = (spec: object, uid = 'u-9') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data', uid },
  spec,
})
const releaseAdvice =
  "its data is on volume disk-1: if the claim stays Pending, the volume is still Released; to make it available, run: kubectl --context prod patch pv disk-1 --type=json -p '" +
  '[{"op":"test","path":"/spec/claimRef/uid","value":"u-9"},{"op":"remove","path":"/spec/claimRef/uid"}]\''

it.each<[string, object, object | null, string[]]>([
  ['was deleted and had a volume', claim({ volumeName: 'disk-1' }), null, [releaseAdvice]],
  ['was deleted and had no volume', claim({}), null, []],
  ['still exists', claim({ volumeName: 'disk-1' }), claim({ volumeName: 'disk-1' }), []],
  [
    'has shell syntax in its volume name',
    claim({ volumeName: 'a; reboot' }),
    null,
    ['its data is on volume a; reboot: if the claim stays Pending, the volume is still Released'],
  ],
])('gives the right volume advice for a claim that %s', (_what, recorded, live, remarks) => {
  expect(volumeRemarks({ ...recorded }, live && { ...live }, 'kubectl --context prod')).toEqual(remarks)
})
