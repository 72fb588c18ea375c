import { badSetting } from '../badSetting'
import { alertIntervalBoundsMs, alertIntervalMs } from '../clusters/clusterDefaults'
import { boundedDurationMs } from '../durations'
import { type Environment, readFlag } from '../environment'
import type { ReadConfig } from '../file/configFile'
import { readCertificate } from '../file/tlsFiles'
import type { AlertSettings, NotifySettings } from '../settings'
import { configChannels } from './configChannels'

/** Reads the `alerts` section of the configuration file. lib/alerts validates the contents of rules at startup. */
export function configAlerts(
  config: ReadConfig | null,
  context: { env: Environment; folder: string; ownUrl: string },
): AlertSettings {
  const alerts = config?.content.alerts
  const notify = notifyOf(config, context)
  if (config === null || alerts === undefined) return { intervalMs: alertIntervalMs, rules: [], notify }
  const names = new Set<string>()
  const rules = (alerts.rules ?? []).map((rule, index) => {
    const rulePath = ['alerts', 'rules', index]
    if (names.has(rule.name)) {
      const at = config.where([...rulePath, 'name'])
      throw badSetting(at, `${at} repeats the name "${rule.name}". Rule names must be unique.`)
    }
    names.add(rule.name)
    return { rule, at: config.where(rulePath) }
  })
  return { intervalMs: intervalOf(config, alerts.interval), rules, notify }
}

function intervalOf(config: ReadConfig, written: string | undefined): number {
  if (written === undefined) return alertIntervalMs
  return boundedDurationMs(written, () => config.where(['alerts', 'interval']), alertIntervalBoundsMs)
}

function notifyOf(
  config: ReadConfig | null,
  context: { env: Environment; folder: string; ownUrl: string },
): NotifySettings {
  const alerts = config?.content.alerts ?? {}
  return {
    channels: config === null ? [] : configChannels(config, context),
    allowPrivateTargets: alerts.allowPrivateTargets ?? readFlag(context.env, 'ETCDSCOPE_ALLOW_PRIVATE_TARGETS'),
    allowTargets: alerts.allowTargets ?? [],
    ca: config === null || alerts.caFile === undefined ? null : readCaFile(config, alerts.caFile, context.folder),
    externalUrl: (alerts.externalUrl ?? context.ownUrl).replace(/\/+$/, ''),
  }
}

function readCaFile(config: ReadConfig, path: string, folder: string): string {
  const file = { subject: config.where(['alerts', 'caFile']), path }
  return readCertificate(file, folder).pem.toString('utf8')
}
