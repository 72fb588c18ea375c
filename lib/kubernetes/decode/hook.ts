import type { JsonObject } from './decodeObject'
import { objectAt } from './fields'

/** Whether the object is a hook of Helm or Argo CD. */
export function isHook(object: JsonObject | null | undefined): boolean {
  const annotations = objectAt(objectAt(object ?? {}, 'metadata'), 'annotations')
  return (annotations['helm.sh/hook'] ?? annotations['argocd.argoproj.io/hook']) !== undefined
}
