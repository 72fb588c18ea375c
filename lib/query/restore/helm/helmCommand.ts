import type { Release } from '../../../explain/rules/release'
import { type ContextTarget, helm, kubectl } from '../../../format/clusterCommands'
import { sh } from '../../../format/shellQuote'

export interface RollbackCommand {
  /** The release with the revision to return to. */
  readonly release: Release
  /** The newest revision of the release, and the resource version of its Secret. */
  readonly newest: { readonly version: number; readonly resourceVersion: bigint }
  /** Null leaves the flag out, because Helm 3 rejects it. */
  readonly isServerSide: boolean | null
}

/**
 * Helm has no precondition, so kubectl lists the Secrets from the newest revision on. A further revision adds one, and a
 * new status or a new installation changes the resource version.
 */
export function helmCommand(target: ContextTarget, { release, newest, isServerSide }: RollbackCommand): string {
  const { name, namespace, version } = release
  const selector = `owner=helm,name=${name},version>${newest.version - 1}`
  const found = sh`${kubectl(target)} get secrets -n ${namespace} -l ${selector} -o ${'jsonpath={.items..resourceVersion}'}`
  const method = isServerSide === null ? [] : [`--server-side=${isServerSide}`, isServerSide ? '--force-conflicts' : []]
  const rollback = sh`${helm(target)} rollback ${name} ${String(version)} -n ${namespace} ${method}`
  const stop = sh`echo ${'The release differs from the preview.'} >&2; false`
  return sh`if [ "$(${found})" = ${String(newest.resourceVersion)} ]; then ${rollback}; else ${stop}; fi`.text
}
