import { expect, it } from 'vitest'
import { stepForCause } from '@/lib/alerts/notify/message/stepForCause'

const service = { labels: { object_kind: 'Service', namespace: 'argocd', name: 'metrics' } }

it.each([
  [{ kind: 'Node', namespace: null, name: 'n2', change: null }, /^Restart the kubelet/],
  [
    { kind: 'Deployment', namespace: 'argocd', name: 'metrics', change: {}, canRollBack: true },
    /Deployment.*roll it back/,
  ],
  [{ kind: 'Secret', namespace: 'argocd', name: 'tls', change: {}, reverted: true }, /^Wait/],
])('advises on the cause %o of a Service without endpoints', (root, step) => {
  expect(stepForCause(root, service)).toMatch(step)
})

it("leaves the rule's step if the object itself was changed, or the cause is unknown", () => {
  expect(stepForCause({ kind: 'Service', namespace: 'argocd', name: 'metrics', change: {} }, service)).toBeUndefined()
  expect(stepForCause(undefined, service)).toBeUndefined()
})

it.each([
  [{ canRollBack: false }, /and correct it\.$/],
  [{ canRollBack: false, reverted: true }, /^Wait/],
])("replaces the rule's advice to roll back a change of the object itself with %o", (state, step) => {
  expect(
    stepForCause({ kind: 'Service', namespace: 'argocd', name: 'metrics', change: {}, ...state }, service),
  ).toMatch(step)
})
