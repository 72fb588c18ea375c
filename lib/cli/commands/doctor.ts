import type { ClusterSettings } from '../../config/settings'
import type { DoctorReport } from '../../contract'
import { AppError, badRequest } from '../../core/errors'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { type CommandContext, command, type ParsedValues } from '../command'
import { connectionOptions, flagOfSetting, installationOf, wantedCluster } from '../connectionFlags'
import { formatOptions, sourceOptions } from '../queryCommand'
import { runInterruptible } from '../runInterruptible'
import { visibleJson } from '../terminal/visibleText'

const options = { ...connectionOptions, ...clusterOption, ...formatOptions, ...sourceOptions }
type Given = ParsedValues<{ readonly options: typeof options }>

interface Examined {
  readonly name: string
  readonly report: DoctorReport
}

export const doctor = command(
  {
    name: 'doctor',
    summary: 'check what will hurt a cluster',
    about:
      'With connection flags, it needs no dashboard, takes at most 30 seconds and saves nothing. ' +
      'Without them, it checks a recorded cluster, and uses its history too.',
    options,
    examples: [
      { line: 'etcdscope doctor --context prod', description: 'check a Kubernetes cluster' },
      { line: 'etcdscope doctor --endpoints 10.0.0.1:2379 --cacert ca.crt', description: 'check etcd directly' },
      { line: 'etcdscope doctor --cluster prod --json', description: 'check a recorded cluster, for a script' },
    ],
    exitCodes: {
      0: 'no check failed, but there may be warnings',
      1: 'a check found a risk of data loss or of an outage',
      4: 'the cluster could not be checked',
    },
    failureCode: 4,
  },
  (given, context) =>
    runInterruptible(context.abort, async () => {
      const { terminal } = context
      const flag = Object.keys(connectionOptions).find((name) => given[name as keyof Given])
      const recorded = (['cluster', 'server'] as const).find((name) => given[name] !== undefined)
      if (flag && recorded) throw badRequest(recorded, `--${recorded} is for a recorded cluster. Leave out --${flag}.`)
      terminal.progress('Checking the cluster')
      const examining = flag ? examineLive(given, context) : examineRecorded(given, context)
      const { name, report } = await examining.finally(() => terminal.progress(null))
      context.abort.signal.throwIfAborted()
      const { doctorText } = await import('../doctorText')
      const asJson = given.json || given.output === 'json'
      await terminal.write(asJson ? `${visibleJson(report, 2)}\n` : doctorText(name, report, terminal))
      return report.items.some(({ status }) => status === 'failed') ? 1 : 0
    }),
)

async function examineLive(given: Given, context: CommandContext): Promise<Examined> {
  const { clusterOfEntry } = await import('../../runtime/connect/clusterOfEntry')
  const { env } = await installationOf(context.env)
  if (given['metrics-urls'] && !given.endpoints && !given.context && !given.kubeconfig)
    throw badRequest('metrics-urls', '--metrics-urls needs --context or --endpoints.')
  const wanted = await wantedCluster(given, env)
  let cluster: ClusterSettings
  try {
    cluster = clusterOfEntry({ name: 'doctor', ...wanted }, { env, subjectOf: flagOfSetting, origin: 'flags' })
  } catch (error) {
    // These settings come from flags, so a bad one is a usage error.
    throw error instanceof AppError && error.code === 'BAD_SETTING'
      ? badRequest(error.subject ?? '', error.message)
      : error
  }
  const name = wanted.kubernetes?.context ?? cluster.endpoints.join(', ')
  return { name, report: await surveyed(cluster, given, context) }
}

async function surveyed(cluster: ClusterSettings, given: Given, { terminal, abort }: CommandContext) {
  const { surveyEntry } = await import('../../runtime/connect/surveyEntry')
  const { runChecks } = await import('../../doctor/runChecks')
  return runChecks(await surveyEntry(cluster, { apiOnly: given['api-only'], signal: abort.signal, terminal }))
}

/** A cluster that is configured, as by ETCDCTL_ENDPOINTS, but has no history yet, is checked without one. */
async function examineRecorded(given: Given, context: CommandContext): Promise<Examined> {
  const { openSource } = await import('../source/openSource')
  const { discoverEndpoints, readSettings } = await import('../../runtime/readSettings')
  const source = await openSource(given, context).catch((error: unknown) =>
    error instanceof AppError && error.subject === 'DATABASE_URL' && error.detail?.isMissing
      ? null
      : Promise.reject(error),
  )
  try {
    const { items = [] } = (await source?.request('clusters', {})) ?? {}
    const isWanted = ({ name, demo }: { name: string; demo: boolean }) =>
      given.cluster ? name === given.cluster : !demo
    const configured = given.server ? [] : readSettings(context.env).settings.clusters.filter(isWanted)
    const only = configured.length === 1 ? configured[0]?.name : undefined
    if (source !== null && items.some(({ name }) => only === undefined || name === only)) {
      const { name } = await chosenCluster(source, given.cluster ?? only)
      return { name, report: await source.request('doctor', { cluster: name }) }
    }
    const [cluster, another] = (await discoverEndpoints({ clusters: configured })).clusters
    if (another !== undefined) throw badRequest('--cluster', 'Several clusters are configured. Add --cluster.')
    if (cluster !== undefined) return { name: cluster.name, report: await surveyed(cluster, given, context) }
    if (given.cluster !== undefined) throw new AppError('NOT_FOUND', 'No cluster has been recorded yet.')
    return await examineLive(given, context)
  } finally {
    await source?.close()
  }
}
