import type { JsonObject } from '../decode/decodeObject'
import { objectAt, textAt } from '../decode/fields'
import { controllerOf, metadataOf } from '../decode/identity'

/** Finds the generated part of a name. Only the last part is removed, because a schedule's own name can look random. */

const timestamp = String.raw`20\d\d-?\d\d-?\d\d[-t\d.z]*|\d{8,}`
const [uuid, hash] = ['[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}', String.raw`(?=[a-f]*\d)[0-9a-f]{7,}`]
/** Kubernetes builds random suffixes without vowels. A few words, such as `mssql`, have none either. */
const random = '[bcdfghjklmnpqrstvwxz2456789]{5,}'

/** A smaller number, or one with a leading zero, more often names a shard. */
const buildNumber = String.raw`[1-9]\d{2,}`

const suffixOf = (...parts: string[]) => new RegExp(`[-.](${parts.join('|')})$`)
const timestampSuffix = suffixOf(timestamp)
const generatedSuffix = suffixOf(timestamp, uuid, hash, buildNumber, String.raw`(?=[a-z]*\d)${random}`)
const ownedSuffix = suffixOf(timestamp, uuid, hash, random)
/** Schedulers such as Airflow append eight letters or digits to a task's name, and Spark has an ID before the role. */
const podSuffix = suffixOf(timestamp, uuid, hash, buildNumber, random, '(?<=-.*-)[a-z0-9]{8}', '[0-9a-f]{16,}-[a-z]+')
const definitionFields = /^(pipeline|task|build|\w*template)Ref$/i
const maxNameLength = 253

const nameOf = (object: JsonObject, field = 'name') => (textAt(metadataOf(object), field) ?? '').slice(0, maxNameLength)

function stemOf(object: JsonObject): string {
  const [name, prefix, owner] = [nameOf(object), nameOf(object, 'generateName'), controllerOf(object)]
  if (prefix !== '') return prefix.replace(/[-.]$/, '')
  if (owner?.name === name.replace(/-\d+$/, '')) return owner.name
  return name.replace(object.kind === 'Pod' ? podSuffix : owner === null ? generatedSuffix : ownedSuffix, '')
}

/** Whether the API server or a schedule chose the name. Other random suffixes also occur on long-lived objects. */
export const hasSerialName = (object: JsonObject): boolean =>
  nameOf(object, 'generateName') !== '' || timestampSuffix.test(nameOf(object))

export const hasGeneratedName = (object: JsonObject): boolean => stemOf(object) !== nameOf(object)

/** Returns the name that the runs of one schedule or pipeline share. It has no slash. */
export function seriesOf(object: JsonObject): string {
  // Charts often append the release's revision to the name of a hook.
  const isHelmHook = textAt(objectAt(metadataOf(object), 'annotations'), 'helm.sh/hook') !== null
  const stem = isHelmHook ? stemOf(object).replace(/-\d+$/, '') : stemOf(object)
  // Different pipelines often share a prefix such as `run-`, and one must not hide the failure of another.
  const spec = objectAt(object, 'spec')
  const field = Object.keys(spec).find((name) => definitionFields.test(name))
  const definition = field === undefined ? null : textAt(objectAt(spec, field), 'name')?.slice(0, maxNameLength)
  return (!definition || stem.includes(definition) ? stem : `${stem}.${definition}`).replaceAll('/', '.')
}
