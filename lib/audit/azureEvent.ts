import type { JsonObject } from '../core/json/jsonObject'
import { parsedOrNull, textIn } from './json'

/** Maps audit event fields to the columns of Azure Monitor's AKSAudit and AKSAuditAdmin tables. */
const textColumns = {
  auditID: 'AuditId',
  level: 'Level',
  stage: 'Stage',
  requestURI: 'RequestUri',
  verb: 'Verb',
  userAgent: 'UserAgent',
  requestReceivedTimestamp: 'RequestReceivedTime',
  stageTimestamp: 'StageReceivedTime',
}
/** The Azure CLI exports these as strings that contain JSON. */
const dynamicColumns = {
  user: 'User',
  impersonatedUser: 'ImpersonatedUser',
  sourceIPs: 'SourceIps',
  objectRef: 'ObjectRef',
  responseStatus: 'ResponseStatus',
  requestObject: 'RequestObject',
  responseObject: 'ResponseObject',
  annotations: 'Annotations',
}

/** The resource ID of an Azure record's cluster, or ''. It is lowercased, because exports differ in letter case. */
export const azureClusterOf = (record: JsonObject): string =>
  (textIn(record, '_ResourceId') || textIn(record, 'ResourceId') || textIn(record, 'resourceId')).toLowerCase()

export function azureEvent(row: JsonObject): JsonObject {
  const parsed = (value: unknown) => (typeof value === 'string' ? parsedOrNull(value) : value)
  return Object.fromEntries([
    ['sourceCluster', azureClusterOf(row)],
    ...Object.entries(textColumns).map(([field, column]) => [field, row[column]]),
    ...Object.entries(dynamicColumns).map(([field, column]) => [field, parsed(row[column])]),
  ])
}
