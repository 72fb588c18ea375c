import type { PluginContext } from '../../apiserver'
import { checkApiServer } from '../../collector/apiserver/checkApiServer'
import { readKubeContext } from '../../config/clusters/mergedKubeconfig'
import type { ClusterSettings } from '../../config/settings'
import { systemClock } from '../../core/clock'
import { AppError } from '../../core/errors'
import { checkEndpoints } from '../../etcd'
import { connectionStepLabels } from '../../format/connectionStepLabels'

/** Tests a connection that a user has just described. */

/** Rejects with the step that failed and its fix if no endpoint works. Otherwise, it returns the failures of the others. */
export async function testConnection(cluster: ClusterSettings, terminal: PluginContext['terminal']) {
  const checked = (await Promise.all([checkEndpoints(cluster), checkApiServer(cluster, systemClock, terminal)])).flat()
  const failures = checked.flatMap(({ endpoint, steps }) => {
    const { step, detail = '', remedy } = steps.find(({ outcome }) => outcome === 'failed') ?? {}
    if (step === undefined) return []
    const text = `${connectionStepLabels[step]} failed for ${endpoint}: ${detail.replace(/\.$/, '')}. ${remedy ?? ''}`
    return text.trim()
  })
  const { kubernetes, endpoints } = cluster
  const isDirect = endpoints.length > 0
  const context = kubernetes?.kubeconfig
    ? readKubeContext({ subject: 'kubeconfig', path: kubernetes.kubeconfig }, '.', kubernetes.context, 'context')
    : null
  if (failures.length === checked.length) {
    const [failure = 'No endpoint was given.'] = failures
    const isNamed =
      isDirect || context === null || [context.cluster, context.user].some((one) => one && failure.includes(one.label))
    throw new AppError('UNREACHABLE', isNamed ? failure : `${failure} The settings are from ${context.context.label}.`)
  }
  return { failures, context }
}
