import { onTestFinished } from 'vitest'
import { changeAlertRule } from '@/lib/api/alerts/alertRules'
import { channelInput, ruleWithChannels } from '@/lib/contract'
import { systemClock } from '@/lib/core/clock'
import { provideServerContext } from '@/lib/query/service/serverContext'
import { openOperatorWriter } from '@/lib/store'
import { noChannels, openToAll } from '../../support/fakes/fakeOperator'
import { openTemporaryStore } from './recordedStore'
import { callRoute } from './routes'

export const target = { kind: 'webhook', url: 'http://127.0.0.1:9/', secret: 'sesame' }
export const rule = {
  name: 'DB config',
  measure: { kind: 'metric', metric: 'up', agg: 'last' },
  comparison: '==',
  thresholds: [{ severity: 'warning', value: 0 }],
}
const limitedEditor = { role: 'editor', name: 'bob', clusters: ['prod'], namespaces: null }

/** Serves the API with one custom rule, and a channel from the configuration file for each list of matchers. */
export async function serving(configured: readonly object[] = []) {
  const record = await openTemporaryStore()
  const operator = await openOperatorWriter({ databaseUrl: record.databaseUrl, clock: systemClock })
  const channels = configured.map((matchers) => channelInput.parse({ name: 'fixed', target, matchers }))
  const withdraw = provideServerContext({
    access: openToAll,
    notify: { ...noChannels, settings: { ...noChannels.settings, channels } },
    reader: record.reader,
    operator,
    version: '1.0.0',
    startedAtMs: Date.now(),
    settings: { databaseUrl: 'file:record.db', clusters: [] },
  })
  onTestFinished(async () => {
    withdraw()
    await operator.close()
    await record.close()
  })
  const call = async (name, options) => (await callRoute(name, {}, options)).json()
  const { id } = await call('createAlertRule', { body: rule })
  const renameAsLimited = (more = {}) =>
    changeAlertRule(
      { reader: record.reader, operator, nowMs: Date.now(), notify: noChannels, caller: limitedEditor },
      { id, body: ruleWithChannels.parse({ ...rule, name: 'Database', ...more }) },
    )
  return {
    call,
    id,
    operator,
    renameAsLimited,
    rename: (name: string) => call('changeAlertRule', { params: { id }, body: { ...rule, name } }),
  }
}
