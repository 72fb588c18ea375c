import { type ContextTarget, kubectl } from '../../format/clusterCommands'
import { type Shell, sh } from '../../format/shellQuote'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { textAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'

/** Begins the command that applies a JSON patch to an object, in the object's API version. */
export function patchCommandOf(object: JsonObject, target: ContextTarget): Shell {
  const [version, group] = String(object.apiVersion).split('/').reverse()
  const type = [String(object.kind).toLowerCase(), ...(group === undefined ? [] : [version, group])].join('.')
  const name = textAt(metadataOf(object), 'name')
  const namespace = textAt(metadataOf(object), 'namespace')
  return sh`${kubectl(target)} patch ${`${type}/${name}`} ${namespace ? ['-n', namespace] : []} --type=json`
}
