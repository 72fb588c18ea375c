import { expect, it } from 'vitest'
import { deletionOf } from '@/lib/history/restore/deleteCommand'
import { decideByKey, decideByValue, nothingLost } from '@/lib/query/recovery/lostOutcome'

const combinations = (...names: string[]) =>
  Array.from({ length: 2 ** names.length }, (_, bits) =>
    Object.fromEntries(names.map((name, at) => [name, (bits >> at) % 2 === 1])),
  )

it('leaves out no key that changed after the backup, and gives a reason for each that it decides', () => {
  for (const facts of combinations('changedAfterBackup', 'isInScope', 'isPruned', 'isControlPlaneState')) {
    const decision = decideByKey(facts)
    expect(decision === nothingLost).toBe(!facts.changedAfterBackup)
    if (decision !== null && decision !== nothingLost) expect(decision.reason).toMatch(/\w/)
  }
})

it('exports only a key that is untouched and has no obstacle, and gives a reason for every other', () => {
  const obstacles = [null, ...['automatic', 'unavailable'].map((outcome) => ({ outcome, reason: 'why' }))]
  for (const facts of combinations('existedBefore', 'existsNow', 'isUntouched'))
    for (const obstacle of obstacles) {
      const { outcome, reason } = decideByValue({ ...facts, obstacle, isAsBefore: false, cancelsOut: false })
      const isExported = facts.isUntouched && obstacle === null
      expect(['create', 'revert', 'delete'].includes(outcome)).toBe(isExported)
      expect(reason === null).toBe(isExported)
      expect(outcome === 'delete').toBe(isExported && !facts.existedBefore)
    }
})

const rbac = '/apis/rbac.authorization.k8s.io/v1'
const uidFlag = "-o 'jsonpath={.metadata.uid}'"
const withheld = (key: string) => ({ key: Buffer.from(`/registry/${key}`), value: null, revision: 7n })

it.each([
  [
    'clusterrolebindings/ada@example.com',
    `${rbac}/clusterrolebindings/ada%40example.com`,
    `${uidFlag} clusterrolebindings ada@example.com`,
  ],
  ['roles/shop/read only', `${rbac}/namespaces/shop/roles/read%20only`, `-n shop ${uidFlag} roles 'read only'`],
  ['roles/shop/--all', `${rbac}/namespaces/shop/roles/--all`, `-n shop ${uidFlag} -- roles --all`],
  ['clusterroles/--all', `${rbac}/clusterroles/--all`, `${uidFlag} -- clusterroles --all`],
])('deletes only the object %s', (key, url, lookup) => {
  expect(deletionOf(withheld(key), [], { context: 'prod' })).toEqual({
    command: `kubectl --context prod delete --interactive=false --raw '${url}?resourceVersion=7&propagationPolicy=Background&uid='"$(kubectl --context prod get ${lookup} || echo unknown)"`,
  })
})

it('has no command for a custom resource whose value is withheld', () => {
  expect(deletionOf(withheld('example.com/widgets/shop/blue'), [])).toMatchObject({ command: null })
})
