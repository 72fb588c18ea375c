// @module-tag replay

import { describe, expect, it } from 'vitest'
import { presentValue } from '@/lib/kubernetes'
import { liveKeysAt, readRecordedHistory, readRecordedLists } from '../../support/history/recordedHistory'

type Item = { metadata: { uid: string; resourceVersion: string; name: string } } & Record<string, unknown>

/** These lists have no storage of their own. The API server computes them or converts them from core Events. */
const computedPaths = ['/api/v1/componentstatuses', '/apis/events.k8s.io/v1/events']
/** CRDs are stored as v1beta1 JSON. The API server converts them to v1, but etcdscope shows them as stored. */
const convertedPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

const events = readRecordedHistory()
const lists = readRecordedLists()
const byRevision = new Map(events.map((event) => [String(event.modRevision), event]))

/** Converts a core Event as the events.k8s.io API does. */
function asEventsApi(core: Record<string, unknown>): Record<string, unknown> {
  const { involvedObject, message, source, firstTimestamp, lastTimestamp, count, reportingComponent, ...rest } = core
  const { reportingInstance, apiVersion: _, ...others } = rest
  const sourceText = source as Record<string, unknown>
  return {
    apiVersion: 'events.k8s.io/v1',
    ...others,
    regarding: involvedObject,
    note: message,
    ...(reportingComponent === '' ? {} : { reportingController: reportingComponent }),
    ...(reportingInstance === '' ? {} : { reportingInstance }),
    ...(Object.keys(sourceText).length === 0 ? {} : { deprecatedSource: source }),
    deprecatedFirstTimestamp: firstTimestamp,
    deprecatedLastTimestamp: lastTimestamp,
    ...(count === undefined ? {} : { deprecatedCount: count }),
  }
}

/** Drops the fields that either side may omit or print as null. */
function compact(value: unknown): unknown {
  const object = value as Record<string, unknown>
  return Object.fromEntries(Object.entries(object).filter(([, v]) => v !== null && v !== '' && !isEmptyObject(v)))
}

function isEmptyObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && Object.keys(value).length === 0
}

function present(revision: string) {
  const event = byRevision.get(revision)
  if (event === undefined) throw new Error(`the recording has no revision ${revision}`)
  return presentValue(event.key, event.value, event.modRevision)
}

describe('decoding stored objects', () => {
  const stored = Object.entries(lists).filter(([path]) => !computedPaths.includes(path) && path !== convertedPath)

  it.each(stored)("matches the API server's JSON for %s", (_path, list) => {
    const kind = list.kind.replace(/List$/, '')
    for (const item of list.items as Item[]) {
      const presented = present(item.metadata.resourceVersion)
      expect(presented.note).toBeNull()
      expect(presented.object).toStrictEqual({ apiVersion: list.apiVersion, kind, ...item })
    }
  })

  it('covers 2,952 objects, and shows a CustomResourceDefinition in its stored version', () => {
    expect(stored.reduce((sum, [, list]) => sum + list.items.length, 0)).toBe(2952)
    const definition = lists[convertedPath]?.items[0] as Item
    expect(present(definition.metadata.resourceVersion).object).toMatchObject({
      apiVersion: 'apiextensions.k8s.io/v1beta1',
      kind: 'CustomResourceDefinition',
      metadata: definition.metadata,
    })
  })

  it('matches the events.k8s.io Events after renaming their fields', () => {
    for (const item of (lists['/apis/events.k8s.io/v1/events']?.items ?? []) as Item[]) {
      const core = present(item.metadata.resourceVersion).object as Record<string, unknown>
      expect(compact(asEventsApi(core))).toEqual(compact({ apiVersion: 'events.k8s.io/v1', kind: 'Event', ...item }))
    }
  })
})

describe('the recorded history', () => {
  it('decodes completely for every put', () => {
    const opaque = events
      .filter((e) => e.op === 'put' && e.key.toString() !== 'compact_rev_key')
      .flatMap((e) => {
        const { encoding, note } = presentValue(e.key, e.value, e.modRevision)
        return encoding === 'kubernetes' && note === null ? [] : [`${e.key} ${encoding} ${note}`]
      })
    expect(opaque).toEqual([])
  })

  it('ends with 2,956 live keys', () => {
    expect(liveKeysAt(events, 12001n).size).toBe(2956)
  })
})
