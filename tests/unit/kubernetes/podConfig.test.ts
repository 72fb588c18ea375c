import { describe, expect, it } from 'vitest'
import { configUsesOf } from '@/lib/kubernetes/kinds/podConfig'

const at = '2026-11-22T10:00:00Z'
const running = (name: string) => ({ name, state: { running: { startedAt: at } } })

describe('configUsesOf', () => {
  it('finds each use of a ConfigMap or Secret once', () => {
    const pod = {
      spec: {
        imagePullSecrets: [{ name: 'regcred' }],
        volumes: [
          { name: 'conf', configMap: { name: 'files' } },
          { name: 'tls', secret: { secretName: 'cert' } },
          { name: 'all', projected: { sources: [{ configMap: { name: 'ca' } }, { secret: { name: 'token' } }] } },
          { name: 'scratch', emptyDir: {} },
        ],
        containers: [
          {
            name: 'web',
            env: [
              { name: 'A', value: 'plain' },
              { name: 'B', valueFrom: { configMapKeyRef: { name: 'one', key: 'b' } } },
              { name: 'C', valueFrom: { configMapKeyRef: { name: 'one', key: 'c' } } },
              { name: 'D', valueFrom: { secretKeyRef: { name: 'two', key: 'd' } } },
            ],
            envFrom: [{ configMapRef: { name: 'three' } }, { secretRef: { name: 'four' } }],
            volumeMounts: [
              { name: 'conf', mountPath: '/conf' },
              { name: 'tls', mountPath: '/tls/cert.pem', subPath: 'cert.pem' },
              { name: 'all', mountPath: '/all' },
              { name: 'scratch', mountPath: '/tmp' },
            ],
          },
        ],
      },
      status: { containerStatuses: [running('web')] },
    }
    const uses = configUsesOf(pod)
    expect(uses.every((use) => use.container === 'web' && use.startedAt === at)).toBe(true)
    expect(uses.map(({ kind, name, way }) => `${kind} ${name} ${way}`).sort()).toEqual([
      'ConfigMap ca volume',
      'ConfigMap files volume',
      'ConfigMap one env',
      'ConfigMap three envFrom',
      'Secret cert subPath',
      'Secret four envFrom',
      'Secret regcred imagePullSecrets',
      'Secret token volume',
      'Secret two env',
    ])
  })

  it('lists only the referenced entries, including those mounted as files', () => {
    const conf = {
      name: 'conf',
      items: [
        { key: 'a', path: 'etc/a.yaml' },
        { key: 'b', path: 'b' },
      ],
    }
    const pod = {
      spec: {
        volumes: [
          { name: 'conf', configMap: conf },
          { name: 'all', configMap: { name: 'all' } },
        ],
        containers: [
          {
            name: 'web',
            env: ['x', 'y', 'x'].map((key) => ({ name: key, valueFrom: { configMapKeyRef: { name: 'env', key } } })),
            volumeMounts: [
              { name: 'conf', mountPath: '/a', subPath: 'etc' },
              { name: 'all', mountPath: '/one', subPath: 'one' },
              { name: 'all', mountPath: '/all' },
            ],
          },
        ],
      },
      status: { containerStatuses: [running('web')] },
    }
    expect(configUsesOf(pod).map(({ name, way, keys }) => [name, way, keys])).toEqual([
      ['env', 'env', ['x', 'y']],
      ['conf', 'subPath', ['a']],
      ['all', 'subPath', ['one']],
      ['all', 'volume', null],
    ])
  })

  it.each<[string, object]>([
    ['waits', { state: { waiting: { reason: 'CrashLoopBackOff' } } }],
    ['has ended', { state: { terminated: { startedAt: at } } }],
    ['has no status yet', {}],
  ])('ignores a container that %s', (_, status) => {
    const spec = { containers: [{ name: 'web', envFrom: [{ configMapRef: { name: 'a' } }] }] }
    expect(configUsesOf({ spec, status: { containerStatuses: [{ name: 'web', ...status }] } })).toEqual([])
  })

  it('returns nothing for a malformed Pod', () => {
    expect(configUsesOf({ spec: 'text', status: [1] })).toEqual([])
    expect(configUsesOf({ spec: { containers: [null, 3, { name: 'x' }] }, status: { containerStatuses: {} } })).toEqual(
      [],
    )
  })
})
