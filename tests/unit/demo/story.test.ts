// @module-tag slow

import { describe, expect, it } from 'vitest'
import { allControllers } from '@/lib/demo/controllers/allControllers'
import { setCondition } from '@/lib/demo/controllers/conditions'
import { createDirector } from '@/lib/demo/story/director'
import { nextVersion } from '@/lib/demo/story/nextVersion'
import { setupScript } from '@/lib/demo/story/script'
import { decodeObject } from '@/lib/kubernetes/decode/decodeObject'
import { createDemoWorld } from '../../support/fakes/demoWorld'

const seed = 20260115

/** Installs the shop, and then simulates the given number of minutes in steps of one second. */
function simulate(minutes: number) {
  const demo = createDemoWorld(seed)
  const director = createDirector(demo.world, setupScript(0))
  for (let step = 0; step < 18 + minutes * 60; step++) {
    director.step()
    demo.pass(1_000)
  }
  return demo
}

describe(`the demo workload (seed ${seed})`, () => {
  it('makes every workload available', () => {
    const { world } = simulate(0)
    expect(world.objects.list('Deployment')).toHaveLength(7)
    for (const { spec, status } of world.objects.list('Deployment')) {
      expect(status.availableReplicas).toBe(spec.replicas)
    }
  })

  it('writes values that decode to objects with consistent metadata', () => {
    const { writes } = simulate(1)
    const generations = new Map<string, number>()
    for (const { key, value, leaseId } of writes) {
      if (value === null) continue
      const { object, failure } = decodeObject(value)
      expect(failure).toBeUndefined()
      expect(key.startsWith('/registry/')).toBe(true)
      expect(leaseId !== undefined).toBe(key.startsWith('/registry/events/'))
      const metadata = object?.metadata as { uid: string; generation?: number; managedFields?: unknown[] }
      expect(metadata.uid).toMatch(/^[0-9a-f]{8}-/)
      if (!/^.registry.(events|serviceaccounts)/.test(key))
        expect(metadata.managedFields?.length ?? 0, key).toBeGreaterThan(0)
      const generation = metadata.generation ?? 0
      expect(generation).toBeGreaterThanOrEqual(generations.get(metadata.uid) ?? 0)
      generations.set(metadata.uid, generation)
    }
  })

  it('replaces every pod in a release, within the limits of the rollout strategy', () => {
    const demo = simulate(0)
    const { objects } = demo.world
    const deployment = objects.get('Deployment', 'shop', 'checkout')
    if (deployment === null) throw new Error('the shop has no checkout')
    const podNames = () =>
      objects
        .list('Pod', 'shop')
        .flatMap(({ metadata }) => (metadata.labels?.app === 'checkout' ? [metadata.name] : []))
    const before = podNames()
    objects.update<'Deployment'>(deployment, { manager: 'test' }, (draft) => {
      draft.spec.template.metadata.labels = { ...draft.spec.template.metadata.labels, release: 'next' }
    })
    for (let step = 0; step < 120; step++) {
      demo.pass(500)
      for (const controller of allControllers) controller(demo.world)
      const { spec, status } = objects.get('Deployment', 'shop', 'checkout') ?? deployment
      expect(status.availableReplicas).toBeGreaterThanOrEqual(spec.replicas - Math.floor(spec.replicas / 4))
      expect(status.replicas).toBeLessThanOrEqual(spec.replicas + Math.ceil(spec.replicas / 4))
    }
    expect(podNames()).toHaveLength(before.length)
    expect(podNames().filter((name) => before.includes(name))).toEqual([])
  })

  it('produces the same writes for the same seed', () => {
    const keys = () => simulate(0).writes.map(({ key }) => key)
    expect(keys()).toEqual(keys())
  })
})

describe('demo helpers', () => {
  it.each([
    ['registry.example.com/shop/web:2.14.0', 'registry.example.com/shop/web:2.14.1'],
    ['web:1.9-rcl', 'web:1.10'],
    ['postgres:16.4', 'postgres:16.5'],
  ])('increments %s to %s', (image, next) => {
    expect(nextVersion(image)).toBe(next)
  })

  it("changes a condition's transition time only with its status", () => {
    const conditions = [{ type: 'Ready', status: 'True' as const, lastTransitionTime: 't0' }]
    expect(setCondition(conditions, { type: 'Ready', status: 'True', reason: 'Still' }, 't1')).toBe(true)
    expect(conditions[0]?.lastTransitionTime).toBe('t0')
    expect(setCondition(conditions, { type: 'Ready', status: 'False' }, 't2')).toBe(true)
    expect(conditions[0]).toEqual({ type: 'Ready', status: 'False', lastTransitionTime: 't2' })
  })
})
