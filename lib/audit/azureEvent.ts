import { type Json, parsedOrNull } from './json'

/** Maps audit event fields to the columns of Azure Monitor's AKSAudit and AKSAuditAdmin tables. */
const textColumns = {
  auditID: 'AuditId',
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
  responseObject: 'ResponseObject',
  annotations: 'Annotations',
}

export function azureEvent(row: Json): Json {
  const parsed = (value: unknown) => (typeof value === 'string' ? parsedOrNull(value) : value)
  return Object.fromEntries([
    ...Object.entries(textColumns).map(([field, column]) => [field, row[column]]),
    ...Object.entries(dynamicColumns).map(([field, column]) => [field, parsed(row[column])]),
  ])
}
