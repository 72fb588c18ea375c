import { type PathStep, pathText } from '../../core/json/jsonPath'
import { isJsonObject } from '../decode/decodeObject'
import { recogniseValue } from '../decode/recogniseValue'
import { isUndecodedName } from '../decode/undecoded'
import { isCredentialName, isProbableCredential } from './credentials'

const maxDepth = 30

/** Returns the paths of a value's probable credentials, for use in redaction rules. A null path is the whole value. */
export function findProbableCredentials(key: string, value: Uint8Array): (string | null)[] {
  const recognised = recogniseValue(value)
  if (recognised.encoding === 'text') {
    return isProbableCredential(key.split('/').slice(-2).join('.'), recognised.text.trim()) ? [null] : []
  }
  if (recognised.encoding !== 'kubernetes' && recognised.encoding !== 'json') return []
  const found = new Set<string>()

  function visit(part: unknown, name: string, path: readonly PathStep[]): void {
    const isValue = typeof part === 'string' || (typeof part === 'number' && /password/i.test(name))
    if (isValue && isProbableCredential(name, String(part))) found.add(pathText(path))
    if (path.length >= maxDepth) return
    if (Array.isArray(part)) {
      if (hasCredentialFlag(part)) found.add(pathText(path))
      else
        for (const element of part) visit(element, typeof element === 'string' ? name : '', [...path, stepOf(element)])
    } else if (isJsonObject(part)) {
      for (const [field, inner] of Object.entries(part)) {
        if (isCopy(field) || isUndecodedName(field)) continue
        const named = [part.name, part.key, name].find((one) => typeof one === 'string')
        const parent = field === 'command' || field === 'args' ? pathByName(path, part) : path
        visit(inner, field === 'value' ? (named ?? field) : field, [...parent, field])
      }
    }
  }

  const { object } = recognised
  if (recognised.encoding === 'json') visit(object, '', [])
  else if (!isCreatedFromTemplate(recognised.object))
    visit({ ...recognised.object, status: ownStatusOf(recognised.object) }, '', [])
  return [...found].map((path) => path || null)
}

/** Controllers put the tokens that they issue at the top of a status. Its nested parts often copy the spec. */
const ownStatusOf = ({ status }: Record<string, unknown>) =>
  isJsonObject(status) && Object.fromEntries(Object.entries(status).filter(([, part]) => typeof part === 'string'))

/** These fields mirror other fields. They are skipped, because a rule for the original field also covers them. */
const isCopy = (field: string) => field === 'managedFields' || field.endsWith('/last-applied-configuration')

function isCreatedFromTemplate({ kind, metadata }: Record<string, unknown>): boolean {
  const owners = isJsonObject(metadata) && Array.isArray(metadata.ownerReferences) ? metadata.ownerReferences : []
  const templated = /^(ReplicaSet|ReplicationController|StatefulSet|DaemonSet|Job|CronJob)$/
  return (kind === 'Pod' || kind === 'Job') && owners.some((owner) => templated.test(String(owner?.kind)))
}

/** Selects an environment variable by name, so that the suggested rule leaves the other variables readable. */
function stepOf(element: unknown): PathStep {
  const isVariable = isJsonObject(element) && 'value' in element && hasPlainName(element)
  return isVariable ? { name: String(element.name) } : { every: true }
}

const hasPlainName = ({ name }: Record<string, unknown>) => /^[\w.-]+$/.test(String(name ?? ''))

/** Selects a container by name, because a rule for every container would remove the command lines of all Pods. */
function pathByName(path: readonly PathStep[], container: Record<string, unknown>): readonly PathStep[] {
  const isElement = typeof path.at(-1) === 'object'
  return isElement && hasPlainName(container) ? [...path.slice(0, -1), { name: String(container.name) }] : path
}

function hasCredentialFlag(list: readonly unknown[]): boolean {
  return list.some((argument, index) => {
    const [, flag, value = list[index + 1]] =
      (typeof argument === 'string' && /^--?([\w.-]+)(?:=(.*))?$/.exec(argument)) || []
    if (flag === undefined || typeof value !== 'string' || value.startsWith('-')) return false
    return isCredentialName(flag) && isProbableCredential(flag, value)
  })
}
