import { expect, it } from 'vitest'
import { matchesTerms, tolerates, withRuntimeClass } from '@/lib/kubernetes/dependencies/nodeFit'
import { demandOf } from '@/lib/kubernetes/dependencies/podSpec'

// The expected values are from the quota admission and the scheduler of Kubernetes 1.34.

const container = (cpu: number) => ({ resources: { requests: { cpu: String(cpu) } } })
const sidecar = (cpu: number) => ({ ...container(cpu), restartPolicy: 'Always' })

it.each([
  ['an init container', [container(3)], [container(1), container(1)], 3],
  ['a sidecar', [sidecar(2)], [container(1)], 3],
  ['an init container after a sidecar', [sidecar(2), container(4)], [container(1)], 6],
  ['an init container before a sidecar', [container(4), sidecar(2)], [container(1)], 4],
])('computes the CPU request of a Pod with %s', (_name, initContainers, containers, cpu) => {
  expect(demandOf({ initContainers, containers }, 'requests.cpu')).toBe(cpu)
})

it('matches no Node with an empty node selector term', () => {
  expect(matchesTerms([{}], { metadata: { name: 'node-1' } })).toBe(false)
})

it('adds the overhead of a RuntimeClass to requests, and to limits that are set', () => {
  const written = { containers: [{ resources: { limits: { cpu: '2' } } }] }
  const spec = withRuntimeClass(written, { overhead: { podFixed: { cpu: '250m', memory: '1Ki' } } })
  expect(['cpu', 'limits.cpu', 'memory', 'limits.memory'].map((name) => demandOf(spec, name))).toEqual([
    2.25, 2.25, 1024, 0,
  ])
})

it("uses the Pod's own resources in place of those of its containers", () => {
  const containers = [{ resources: { requests: { cpu: '1' } } }]
  const spec = { containers, resources: { requests: { cpu: '4' }, limits: { memory: '2' } } }
  expect(['cpu', 'memory', 'limits.memory', 'limits.cpu'].map((name) => demandOf(spec, name))).toEqual([4, 2, 2, 0])
})

it.each([
  ['Gt', '900', '950', true],
  ['Gt', '950', '950', false],
  ['Lt', '1000', '950', true],
  ['Lt', '1000', 'high', false],
])('compares a toleration %s %s with the taint value %s as numbers', (operator, value, tainted, expected) => {
  expect(tolerates({ key: 'sla', operator, value }, { key: 'sla', value: tainted, effect: 'NoSchedule' })).toBe(
    expected,
  )
})
