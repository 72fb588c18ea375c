import { resolve } from 'node:path'
import { badSetting } from '../badSetting'
import type { ConfigCluster } from '../schema/clusterSchema'
import type { LogSourceSettings } from '../settings'

/** Validates `clusters[].logs`. `where` locates an entry for errors. Relative paths are resolved against `folder`. */
export function logSourcesOf(cluster: ConfigCluster, where: (index: number) => string, folder: string) {
  const seen = new Set<string>()
  return cluster.logs?.map((source, index): LogSourceSettings => {
    const { member, file, pod, podSelector, namespace = 'kube-system', container, timeZone } = source
    const invalid = (rule: string) => badSetting(where(index), `${where(index)} ${rule}.`)
    if ([file, pod, podSelector].filter((one) => one !== undefined).length !== 1) {
      throw invalid('must have exactly one of file, pod and podSelector')
    }
    const identity = file === undefined ? `${namespace} ${pod} ${podSelector}` : resolve(folder, file)
    if (seen.has(identity)) throw invalid('repeats an earlier entry. Each member has its own log')
    seen.add(identity)
    if (podSelector !== undefined) {
      if (member !== undefined) throw invalid('cannot have a member, because podSelector selects several Pods')
    } else if (member === undefined)
      throw invalid('must have a member, which is the name of the member that writes the log')
    else if (file !== undefined) return { member, file: identity, timeZone }
    if (cluster.kubernetes === undefined) throw invalid("reads Pod logs, which needs the cluster's kubernetes setting")
    return { member, namespace, pod, podSelector, container }
  })
}
