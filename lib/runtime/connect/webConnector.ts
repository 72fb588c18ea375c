import { isDeepStrictEqual } from 'node:util'
import { type Environment, readFlag } from '../../config/environment'
import type { ConfigCluster } from '../../config/schema/clusterSchema'
import { isRemotelyReachable } from '../../config/server/externalAddress'
import type { Clock } from '../../core/clock'
import { AppError, badRequest, errorMessage } from '../../core/errors'
import { snapshotOf } from '../../history/common/recordedSnapshot'
import type { Connector } from '../../history/common/scope'
import type { StoreReader } from '../../store'
import type { Configuration } from '../configuration'
import { entryOfForm, fieldOfSetting, formError, formOfEntry } from './formEntry'
import { localContexts } from './localContexts'
import { readSaved, writeSaved } from './savedFile'

const [pollMs, maxPolls] = [100, 100]

/** Connects clusters for the web UI. A request can name a context, but never a file or a command. */
export function webConnector(
  configuration: Configuration,
  env: Environment,
  reader: StoreReader,
  clock: Clock,
): Connector {
  function contexts() {
    if (!isRemotelyReachable(configuration.settings)) return localContexts(env)
    throw badRequest('context', 'Other machines can reach this dashboard, so it does not read the local kubeconfig.')
  }
  function kubernetesOf(context: string) {
    const found = contexts().find((one) => one.context === context)
    if (found === undefined) throw badRequest('context', 'The local kubeconfig has no such context.')
    return { kubeconfig: found.kubeconfig, context }
  }
  const savedEntry = (name: string) =>
    configuration.settings.clusters.some((one) => one.name === name && one.isSaved)
      ? readSaved(configuration.settings.dataDir).find((one) => one.name === name)
      : undefined
  function editableEntry(name: string): ConfigCluster {
    const entry = savedEntry(name)
    if (entry !== undefined) return entry
    throw badRequest('cluster', `${name} was not connected here. Change it in the configuration.`)
  }
  async function reload(subject: string) {
    await configuration.reload()
    if (configuration.status.error !== null) throw badRequest(subject, configuration.status.error)
  }
  return {
    connectionOf(name) {
      const entry = savedEntry(name)
      const { file } = configuration.status
      const isConfigured = configuration.settings.clusters.some((one) => one.name === name)
      const origin = entry ? 'saved' : !isConfigured ? 'none' : file === null ? 'environment' : 'file'
      return { origin, file: origin === 'file' ? file : null, editable: entry ? formOfEntry(entry) : null }
    },
    async replace(name, newName, first) {
      // If the clusters cannot be loaded as they are, a change would stop halfway.
      await reload('cluster')
      const entry = editableEntry(name)
      const result = await first()
      writeSaved(configuration.settings.dataDir, name, newName === null ? null : { ...entry, name: newName })
      await reload('cluster')
      return result
    },
    async correct(name, change, first) {
      const current = () => {
        const { automation = [], notConfiguration = [] } = editableEntry(name).corrections ?? {}
        return { automation, notConfiguration }
      }
      await reload('cluster')
      if (change(current()) === null) return current()
      await first()
      // Another request can have changed the entry meanwhile.
      const corrections = change(current()) ?? current()
      writeSaved(configuration.settings.dataDir, name, { ...editableEntry(name), corrections })
      await reload('cluster')
      const reported = async () => {
        const row = await reader.cluster(name)
        return row && snapshotOf(row, clock.nowMs())?.document.corrections
      }
      for (let polls = 0; polls < maxPolls && !isDeepStrictEqual(await reported(), current()); polls++)
        await clock.sleep(pollMs)
      return corrections
    },
    contexts() {
      try {
        return { items: contexts().map(({ context, isCurrent }) => ({ name: context, isCurrent })), problem: null }
      } catch (error) {
        return { items: [], problem: errorMessage(error) }
      }
    },
    async connect({ name, context, replace, otherCluster, ...form }) {
      const { dataDir, databaseUrl, clusters, role } = configuration.settings
      if (readFlag(env, 'ETCDSCOPE_DEMO'))
        throw badRequest('context', 'Start etcdscope without ETCDSCOPE_DEMO to connect a cluster.')
      if (!context === !form.endpoints) throw badRequest('endpoints', 'Set either a context or endpoints.')
      const replaced = replace && name !== undefined ? savedEntry(name) : undefined
      if (replace && !(replaced && formOfEntry(replaced)))
        throw badRequest('name', 'This connection cannot be edited here.')
      if (!replace && clusters.some((one) => one.name === name))
        throw badRequest('name', `The name ${name} is already in use.`)
      if (context && form.include) throw badRequest('include', 'Key prefixes need endpoints.')
      const wanted: Omit<ConfigCluster, 'name'> = context ? { kubernetes: kubernetesOf(context) } : entryOfForm(form)
      // An emptied field removes the prefixes, which connecting again would keep.
      if (replaced?.scope?.include) wanted.scope ??= { include: undefined }
      const { connectCluster } = await import('./connectCluster')
      const taken = clusters.map((one) => one.name)
      const result = await connectCluster(wanted, {
        name,
        dataDir,
        databaseUrl,
        otherCluster,
        env,
        subjectOf: fieldOfSetting,
        origin: 'form',
        taken,
        archived: (await reader.clusters()).filter((row) => row.archivedMs != null && !taken.includes(row.name)),
        // In the web role, the collector may have another data directory.
        isManaged: configuration.status.file !== null || role === 'web',
      }).catch((error: unknown) => {
        // A failed test is a problem with the request, not an outage of this server.
        throw error instanceof AppError ? formError(error, 'context') : error
      })
      if (result.snippet !== null) return result
      await reload('context')
      // The page opens the cluster next, so wait until the collector has reported it.
      for (let polls = 0; polls < maxPolls && !(await reader.cluster(result.name))?.snapshot; polls++)
        await clock.sleep(pollMs)
      return result
    },
  }
}
