import type { ServedResource } from '../contract'
import type { JsonObject } from '../core/json/jsonObject'

/** The group `events.k8s.io` serves the core Events under other field names. k9s lists Events only there. */

export const eventsGroup = 'events.k8s.io'

const renamed: Readonly<Record<string, string>> = {
  involvedObject: 'regarding',
  message: 'note',
  reportingComponent: 'reportingController',
  source: 'deprecatedSource',
  firstTimestamp: 'deprecatedFirstTimestamp',
  lastTimestamp: 'deprecatedLastTimestamp',
  count: 'deprecatedCount',
}

export const withEventsApi = (resources: readonly ServedResource[]): ServedResource[] => [
  ...resources,
  ...resources
    .filter(({ group, plural }) => group === '' && plural === 'events')
    .map((one) => ({ ...one, group: eventsGroup })),
]

export function inEventsApi(event: JsonObject): JsonObject {
  const fields = Object.entries(event).flatMap(([name, value]) =>
    value === '' ? [] : [[renamed[name] ?? name, value]],
  )
  return { ...Object.fromEntries(fields), apiVersion: `${eventsGroup}/v1` }
}

export const inCoreFields = (fieldSelector: string): string =>
  fieldSelector.replace(/(?<=^|,)\w+/g, (name) => Object.keys(renamed).find((core) => renamed[core] === name) ?? name)
