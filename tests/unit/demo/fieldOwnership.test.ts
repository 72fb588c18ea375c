import { describe, expect, it } from 'vitest'
import { managedFieldsAfterWrite } from '@/lib/demo/kube/fieldOwnership'
import type { ConfigMap, KubeObject } from '@/lib/demo/kube/objects'

const time = '2026-01-15T12:00:00Z'
const later = '2026-01-15T12:05:00Z'

function configMap(data: Record<string, string>): ConfigMap {
  const metadata = { name: 'web', namespace: 'shop', uid: 'u', creationTimestamp: time }
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data }
}

function owned(object: ConfigMap): ConfigMap {
  object.metadata.managedFields = managedFieldsAfterWrite(
    null,
    object,
    { manager: 'argocd-controller', operation: 'Apply' },
    time,
  )
  return object
}

const withStatus = (status: unknown): KubeObject => ({ ...configMap({}), status })

describe('managedFields', () => {
  it('assigns every field to the creator', () => {
    expect(owned(configMap({ a: '1', b: '2' })).metadata.managedFields).toEqual([
      {
        manager: 'argocd-controller',
        operation: 'Apply',
        apiVersion: 'v1',
        time,
        fieldsType: 'FieldsV1',
        fieldsV1: { 'f:data': { 'f:a': {}, 'f:b': {} } },
      },
    ])
  })

  it('moves a changed field to the manager that changed it', () => {
    const entries = managedFieldsAfterWrite(
      owned(configMap({ a: '1', b: '2' })),
      configMap({ a: '1', b: '3' }),
      { manager: 'kubectl-edit' },
      later,
    )
    expect(entries.map(({ manager, time: at, fieldsV1 }) => [manager, at, fieldsV1])).toEqual([
      ['argocd-controller', time, { 'f:data': { 'f:a': {} } }],
      ['kubectl-edit', later, { 'f:data': { 'f:b': {} } }],
    ])
  })

  it('drops removed fields, and managers that own no fields', () => {
    const entries = managedFieldsAfterWrite(
      owned(configMap({ a: '1' })),
      configMap({ b: '1' }),
      { manager: 'kubectl-edit' },
      later,
    )
    expect(entries.map(({ manager }) => manager)).toEqual(['kubectl-edit'])
  })

  it('keeps the timestamps if a write changes nothing', () => {
    const before = owned(configMap({ a: '1' }))
    const actor = { manager: 'argocd-controller', operation: 'Apply' as const }
    expect(managedFieldsAfterWrite(before, configMap({ a: '1' }), actor, later)).toEqual(before.metadata.managedFields)
  })

  it('tracks each condition separately, and names the subresource', () => {
    const [entry] = managedFieldsAfterWrite(
      null,
      withStatus({ conditions: [{ type: 'Ready', status: 'True' }] }),
      { manager: 'kubelet', subresource: 'status' },
      time,
    )
    expect(entry).toMatchObject({ subresource: 'status' })
    expect(entry?.fieldsV1).toMatchObject({
      'f:status': { 'f:conditions': { 'k:{"type":"Ready"}': { '.': {}, 'f:type': {}, 'f:status': {} } } },
    })
  })
})
