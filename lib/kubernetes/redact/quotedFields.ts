import { isSelector, type PathSegments, segmentsOfName } from './redactPaths'

/** The fields that stored texts quote. Their paths have no segments for list elements. */

const ofContainers = (field: string) =>
  ['containerStatuses', 'initContainerStatuses'].map((list) => segmentsOfName(`status.${list}.${field}`))

export const anyField = [['**']]
export const grantFields = ['subjects.**', 'rules.**', 'roleRef.**'].map(segmentsOfName)
export const deletionFields = [...grantFields, segmentsOfName('metadata.ownerReferences.name')]
export const imageFields = ofContainers('image')
export const exitFields = [segmentsOfName('status.message')]
const messageFields = ['status.message', 'status.conditions.message'].map(segmentsOfName)
export const podMessageFields = [...messageFields, ...ofContainers('state.waiting.message')]
const errorFields = ['error', 'errors', 'errorMessage', 'failureMessage', 'health.message', 'reason']
const customMessageFields = [...messageFields, ...errorFields.map((field) => segmentsOfName(`status.${field}`))]

export const ownMessageFields = (resource: string): PathSegments[] =>
  resource.includes('.') ? customMessageFields : messageFields

/** Whether a rule's path can redact the field in some object. An empty path redacts everything. */
export function reachesField(path: PathSegments, field: PathSegments): boolean {
  const [segment, ...rest] = path
  if (segment === undefined || field.length === 0 || field[0] === '**') return true
  if (segment === '**')
    return field.some((name, at) => (name === '**' || name === rest[0]) && reachesField(rest, field.slice(at)))
  if (isSelector(segment) && reachesField(rest, field)) return true
  return (segment === '*' || segment === field[0]) && reachesField(rest, field.slice(1))
}
