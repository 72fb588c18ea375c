import { interactiveWork } from '../../core/cluster/runs'
import type { JsonObject } from '../decode/decodeObject'
import { objectAt, objectsAt, textAt } from '../decode/fields'
import { isHook } from '../decode/hook'
import { metadataOf } from '../decode/identity'
import { hashOf } from './template'

/** Says whether two Jobs or Pods do the same work. The image is left out, because a new one is the usual repair. */

/** Returns an empty text for other runs, whose series alone says what they do. */
export function workOf(resource: string, object: JsonObject): string {
  if (resource !== 'jobs' && resource !== 'pods') return ''
  // A hook gets the values of its revision, and the next revision replaces it. Only its release tells it from another.
  if (isHook(object)) return hashOf(['hook', releaseOf(object)]).toString(36)
  const pod = resource === 'pods' ? object : objectAt(objectAt(object, 'spec'), 'template')
  const spec = objectAt(pod, 'spec')
  const containers = [...objectsAt(spec, 'initContainers'), ...objectsAt(spec, 'containers')]
  if (resource === 'pods' && containers.some(({ stdin }) => stdin === true)) return interactiveWork
  const programs = containers.map((container) => [
    container.command ?? [],
    container.args ?? [],
    container.envFrom ?? [],
    objectsAt(container, 'volumeMounts').flatMap(
      (mount) => textAt(mount, 'subPath') || textAt(mount, 'subPathExpr') || [],
    ),
    objectsAt(container, 'env')
      .map((variable) => `${textAt(variable, 'name')}=${sourceOf(variable, metadataOf(pod))}`)
      .sort(),
  ])
  return hashOf([programs, objectsAt(spec, 'volumes').flatMap(dataOf).sort()]).toString(36)
}

function releaseOf(object: JsonObject): string {
  const labels = objectAt(metadataOf(object), 'labels')
  return textAt(labels, 'app.kubernetes.io/instance') ?? textAt(labels, 'release') ?? ''
}

function sourceOf(variable: JsonObject, metadata: JsonObject): string {
  const source = objectAt(variable, 'valueFrom')
  const fieldPath = textAt(objectAt(source, 'fieldRef'), 'fieldPath') ?? ''
  const [, field, name = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(fieldPath) ?? []
  // These labels only repeat the identity of the run.
  if (field !== undefined && !/(job-name|controller-uid)$/.test(name))
    return textAt(objectAt(metadata, field), name) ?? ''
  return textAt(variable, 'value') || String(hashOf(source))
}

/** The name of a volume is left out, because that of the service account's token is random. */
function dataOf({ name: _name, emptyDir, downwardAPI, ...source }: JsonObject): number | [] {
  return emptyDir === undefined && downwardAPI === undefined ? hashOf(source) : []
}
