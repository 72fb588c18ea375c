import { isJsonObject, type JsonObject } from '../core/json/jsonObject'
import { azureClusterOf, azureEvent } from './azureEvent'
import { googleEvent } from './googleEvent'
import { listIn, objectIn, parsedOrNull, textIn } from './json'

/** The JSON properties that hold the list of events in an API server's EventList and in cloud log exports. */
export const eventLists: readonly string[] = ['items', 'events', 'logEvents', 'records', 'entries', 'results']

/** Real exports have at most six levels. The limit protects the stack. */
const maxDepth = 16

/**
 * Finds the audit events in an EventList or in an export from CloudWatch, Azure Monitor or Google Cloud Logging.
 * `onOther` is called for each record that is something else.
 */
export function* eventsIn(value: unknown, onOther = () => {}, depth = 0): Generator<JsonObject> {
  if (depth > maxDepth) return onOther()
  if (Array.isArray(value)) {
    // A row of Logs Insights is a list of its fields.
    const message = value.find((one) => isJsonObject(one) && one.field === '@message')
    for (const one of message ? [message] : value) yield* eventsIn(one, onOther, depth + 1)
    return
  }
  if (!isJsonObject(value)) return onOther()
  if ('auditID' in value) yield value
  else if ('AuditId' in value) yield azureEvent(value)
  else if ('protoPayload' in value) {
    // A project's audit log also contains the calls to all other Google services.
    if (['k8s.io', ''].includes(textIn(objectIn(value, 'protoPayload'), 'serviceName'))) yield googleEvent(value)
    else onOther()
  } else if (embeddedText(value) !== '') {
    const sourceCluster = azureClusterOf(value)
    for (const event of eventsIn(parsedOrNull(embeddedText(value)), onOther, depth + 1))
      yield sourceCluster === '' ? event : { ...event, sourceCluster }
  } else if (eventLists.some((list) => Array.isArray(value[list]))) {
    for (const list of eventLists) yield* eventsIn(listIn(value, list), onOther, depth + 1)
  } else onOther()
}

/** Returns the event's JSON text from a record of CloudWatch Logs, Logs Insights, Azure logs, AzureDiagnostics or Docker. */
function embeddedText(record: JsonObject): string {
  if (record.field === '@message') return textIn(record, 'value')
  return (
    textIn(record, 'message') ||
    textIn(record, '@message') ||
    textIn(objectIn(record, 'properties'), 'log') ||
    textIn(record, 'log_s') ||
    textIn(record, 'log')
  )
}

/** The cluster that a cloud export names for the event. Empty for other formats. */
export const sourceClusterOf = (event: JsonObject): string => textIn(event, 'sourceCluster')
