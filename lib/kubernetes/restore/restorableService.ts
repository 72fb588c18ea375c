import { isJsonObject, type JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt } from '../decode/fields'
import { metadataOf } from '../decode/identity'
import { managersOf } from '../describe/managedFields'
import { withoutField } from './boundFields'

/** Leaves out the addresses and ports that the API server assigned, because another Service may have them by now. */
export function restorableService(service: JsonObject, live: JsonObject | null): { spec: unknown; remarks: string[] } {
  if (!isJsonObject(service.spec)) return { spec: service.spec, remarks: [] }
  // A field that the API server assigned has no field manager, unlike a field that a user chose.
  const fieldSets = managersOf(service).map(({ fields }) => fields)
  const isChosen = (field: string) => fieldSets.some((fields) => fields.includes(`"f:${field}"`))
  let spec = service.spec
  if (spec.clusterIP !== 'None' && !isChosen('clusterIP'))
    spec = withoutField(withoutField(spec, ['clusterIP']), ['clusterIPs'])

  // The API server keeps the present port if a manifest has none, so an assigned port that was edited must be named.
  const liveSpec = live !== null && metadataOf(live).uid === metadataOf(service).uid ? objectAt(live, 'spec') : null
  const livePorts = liveSpec && [
    liveSpec.healthCheckNodePort,
    ...objectsAt(liveSpec, 'ports').map((port) => port.nodePort),
  ]
  const assigned: unknown[] = []
  const withoutAssigned = (object: JsonObject, field: string, isKept: boolean) => {
    // Without managedFields, an assigned port cannot be distinguished from a chosen one, so the port is kept.
    if (object[field] === undefined || isKept || fieldSets.length === 0) return object
    if (livePorts?.includes(object[field]) === false) return object
    assigned.push(object[field])
    return withoutField(object, [field])
  }
  const hasChosenNodePort = ({ port, protocol = 'TCP' }: JsonObject) => {
    const entry = JSON.stringify(`k:{"port":${port},"protocol":"${protocol}"}`)
    return fieldSets.some((fields) => fields.split(entry)[1]?.split('}}')[0]?.includes('"f:nodePort"'))
  }
  spec = withoutAssigned(spec, 'healthCheckNodePort', isChosen('healthCheckNodePort'))
  if (Array.isArray(spec.ports)) {
    const ports = spec.ports.map((port) =>
      isJsonObject(port) ? withoutAssigned(port, 'nodePort', hasChosenNodePort(port)) : port,
    )
    spec = { ...spec, ports }
  }
  const oldAddress = spec.clusterIP === undefined ? service.spec.clusterIP : undefined
  const remarks = [
    ...(oldAddress ? [`gets a new cluster IP; the old one was ${oldAddress}`] : []),
    ...(assigned.length > 0 ? [`gets new node ports; the old ones were ${assigned.join(', ')}`] : []),
  ]
  // Only a deleted Service needs the remarks, because one that still exists keeps its current address and ports.
  return { spec, remarks: live === null ? remarks : [] }
}
