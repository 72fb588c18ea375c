import { accessSync, constants } from 'node:fs'
import { z } from 'zod'
import { readSize } from '../../core/parse/quantity'
import { badSetting } from '../badSetting'
import type { Environment } from '../environment'
import { parseYaml } from '../file/configFile'
import { localPath, readTextFile } from '../file/namedFile'
import { nearestName } from '../file/nearestName'
import type { KubernetesSettings } from '../settings'

/** The unvalidated API server settings of a cluster. `subject` returns a setting's name or location for errors. */
export interface KubernetesInput {
  readonly kubeconfig: string | null
  readonly context: string | null
  readonly inCluster: boolean
  readonly etcdQuota: string | null
  readonly subject: (name: 'kubeconfig' | 'context' | 'inCluster' | 'etcdQuota') => string
}

const cluster = z.looseObject({ server: z.string(), 'insecure-skip-tls-verify': z.boolean().optional() })
const context = z.looseObject({ cluster: z.string(), user: z.string().optional() })

/** The parts of a kubeconfig that are validated at startup. The client library reads the rest. */
const kubeconfigFile = z.object({
  'current-context': z.string().default(''),
  clusters: z.array(z.object({ name: z.string(), cluster })),
  contexts: z.array(z.object({ name: z.string(), context })),
  users: z.array(z.object({ name: z.string() })).nullish(),
})

const accountFolder = '/var/run/secrets/kubernetes.io/serviceaccount'

/**
 * Validates the API server settings without connecting. There is no default kubeconfig, because the one in the home
 * directory or in KUBECONFIG could belong to any cluster.
 */
export function kubernetesSource(
  written: KubernetesInput,
  configContext: {
    readonly env: Environment
    readonly folder: string
    readonly runsElsewhere?: boolean
    readonly isSaved?: boolean
  },
): KubernetesSettings {
  const { kubeconfig, inCluster, subject } = written
  if (kubeconfig !== null && inCluster) {
    throw badSetting(
      subject('inCluster'),
      `${subject('inCluster')} and ${subject('kubeconfig')} are mutually exclusive.`,
    )
  }
  const quota = quotaOf(written)
  if (kubeconfig !== null)
    return {
      // Other tools remove contexts. That must stop only the recording of a saved cluster, not the startup.
      kubeconfig: configContext.isSaved
        ? localPath(kubeconfig, configContext.folder)
        : checkKubeconfig(written, kubeconfig, configContext.folder),
      context: written.context,
      ...quota,
    }
  if (written.context !== null) {
    throw badSetting(subject('context'), `${subject('context')} needs ${subject('kubeconfig')}.`)
  }
  if (!inCluster) {
    throw badSetting(
      subject('kubeconfig'),
      `${subject('kubeconfig')} is missing, and ${subject('inCluster')} is not set.`,
    )
  }
  if (!configContext.runsElsewhere) checkAccount(subject('inCluster'), configContext.env)
  return { kubeconfig: null, context: null, ...quota }
}

function quotaOf({ etcdQuota, subject }: KubernetesInput): Pick<KubernetesSettings, 'etcdQuotaBytes'> {
  if (etcdQuota === null) return {}
  const read = readSize(etcdQuota)
  if ('value' in read && read.value >= 2 ** 20) return { etcdQuotaBytes: read.value }
  throw badSetting(subject('etcdQuota'), `${subject('etcdQuota')} must be a size of at least 1MiB, such as 8GiB.`)
}

function checkAccount(at: string, env: Environment): void {
  if ((env.KUBERNETES_SERVICE_HOST ?? '') === '' || (env.KUBERNETES_SERVICE_PORT ?? '') === '') {
    throw badSetting(at, `${at} is set, but etcdscope is not running in a pod: KUBERNETES_SERVICE_HOST is not set.`)
  }
  try {
    accessSync(`${accountFolder}/token`, constants.R_OK)
  } catch {
    throw badSetting(at, `${at} is set, but the pod has no service account token in ${accountFolder}.`)
  }
}

/** Checks that the selected context refers to a valid server, and returns the absolute path of the kubeconfig. */
function checkKubeconfig(written: KubernetesInput, path: string, folder: string): string {
  const { subject } = written
  const at = subject('kubeconfig')
  const text = readTextFile({ subject: at, path }, folder)
  const { value, fault } = parseYaml(text)
  if (fault !== null) {
    throw badSetting(at, `${at} points to ${path}, which is not valid YAML at ${fault.at}: ${fault.reason}.`)
  }
  const parsed = kubeconfigFile.safeParse(value)
  if (!parsed.success) {
    const issuePath = parsed.error.issues[0]?.path.join('.') ?? ''
    throw badSetting(
      at,
      `${at} points to ${path}, which is not a valid kubeconfig${issuePath === '' ? '' : ` (at ${issuePath})`}.`,
    )
  }
  const { clusters, contexts, users } = parsed.data
  const wanted = written.context ?? parsed.data['current-context']
  const contextSubject = written.context === null ? at : subject('context')
  if (wanted === '')
    throw badSetting(at, `${at} points to ${path}, which has no current-context. Set ${subject('context')}.`)
  const chosen = contexts.find(({ name }) => name === wanted)
  if (chosen === undefined) {
    const names = contexts.map(({ name }) => name)
    const nearest = nearestName(wanted, names)
    const advice = nearest === null ? '' : `. Did you mean ${nearest}?`
    throw badSetting(
      contextSubject,
      `${contextSubject} selects the context ${wanted}, which is not defined in ${path}${advice || '.'}`,
    )
  }
  const found = clusters.find(({ name }) => name === chosen.context.cluster)
  const { user = '' } = chosen.context
  const missing =
    found === undefined ? chosen.context.cluster : user === '' || users?.some(({ name }) => name === user) ? null : user
  if (found === undefined || missing !== null) {
    throw badSetting(at, `${at}: the context ${wanted} refers to ${missing}, which is not defined in ${path}.`)
  }
  checkServer(at, wanted, found.cluster)
  return localPath(path, folder)
}

function checkServer(at: string, context: string, { server, ...rest }: z.infer<typeof cluster>): void {
  const url = URL.canParse(server) ? new URL(server) : null
  if (url === null || (url.protocol !== 'https:' && url.protocol !== 'http:')) {
    throw badSetting(at, `${at}: the server of the context ${context} is not an http or https URL.`)
  }
  if (url.protocol === 'http:' && rest['insecure-skip-tls-verify'] !== true) {
    throw badSetting(
      at,
      `${at}: the server of the context ${context} uses http, which requires insecure-skip-tls-verify: true.`,
    )
  }
}
