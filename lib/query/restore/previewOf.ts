import type { FreshnessInput } from '../../contract'
import { printYaml } from '../../core/text/printYaml'
import { withBinaryDescribed } from '../../format/binaryData'
import { manifestOf } from '../../history/common/recordedObject'
import type { Scope } from '../../history/common/scope'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import { textAt } from '../../kubernetes/decode/fields'
import { metadataOf } from '../../kubernetes/decode/identity'
import type { ChangeRow } from '../../store/store'
import type { Preview } from './plan'

/** Prints an object before and after a rollback, without opened credentials. */

type Identity = Pick<ChangeRow, 'resource' | 'namespace'>

export const inputOf = ({ resource, namespace }: Identity): FreshnessInput =>
  resource === null ? 'objects' : { resources: [resource], namespace }

export function previewTitleOf(object: JsonObject): string {
  const name = ['namespace', 'name'].flatMap((field) => textAt(metadataOf(object), field) ?? []).join('/')
  return `${textAt(object, 'kind')} ${name}`
}

export function previewOf(
  { hideOpened }: Scope,
  row: Identity,
  live: JsonObject | null,
  document: JsonObject | null,
): Preview {
  const print = (one: JsonObject | null) =>
    one === null ? '' : printYaml(withBinaryDescribed(hideOpened?.object(one) ?? one))
  const [before, after] = [print(live && manifestOf(live)), print(document)]
  const action = document === null ? 'delete' : live === null ? 'create' : 'replace'
  return { title: previewTitleOf(document ?? live ?? {}), action, before, after, input: inputOf(row) }
}
