import { isDeepStrictEqual } from 'node:util'
import type { ClusterSettings, Settings } from './settings'

/** Compares two configurations, and decides which part of the new one applies without a restart. */

/** Comparisons skip these fields, which hold a file position or an error. Moving a line does not change a setting. */
const ignoredFields: ReadonlySet<string> = new Set(['subject', 'at', 'reloadError'])

function comparable(value: unknown, field?: string): unknown {
  if (Array.isArray(value)) return value.map((item) => comparable(item))
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value
  // Label names are chosen by the user, so a label must be compared even if its name is in `ignoredFields`.
  if (field === 'labels') return value
  const fields = Object.entries(value).filter(([name, item]) => item !== undefined && !ignoredFields.has(name))
  return Object.fromEntries(fields.map(([name, item]) => [name, comparable(item, name)]))
}

/** Compares every field, so a new setting needs no code here. */
export const isSameSetting = (a: unknown, b: unknown): boolean => isDeepStrictEqual(comparable(a), comparable(b))

/** The settings in effect after a reload. A cluster that did not change stays the same object. */
export function reloadedSettings(running: Settings, read: Settings): Settings {
  const before = new Map(running.clusters.map((cluster) => [cluster.name, cluster]))
  const clusters = read.clusters.map((cluster) => {
    const old = before.get(cluster.name)
    return old !== undefined && isSameSetting(old, cluster) ? old : cluster
  })
  // The web server accepts a new address only after a restart, so links in notifications keep the old one.
  const notify = { ...read.alerts.notify, externalUrl: running.alerts.notify.externalUrl }
  return { ...running, demo: running.demo && read.demo, clusters, alerts: { ...read.alerts, notify } }
}

/** Maps the names of settings in the code to their names in the configuration file, where the two differ. */
const namesInFile: Readonly<Record<string, string>> = {
  externalUrls: 'externalUrl',
  secretKeys: 'secretKeyFile',
  portGiven: 'port',
  dataDir: 'databaseUrl',
} satisfies Partial<Record<keyof Settings, string>>

/** Returns the names of the changed settings that a reload cannot apply. */
export function settingsNeedingRestart(running: Settings, read: Settings): string[] {
  const { clusters: _clusters, demo: _demo, notes: _notes, alerts, ...fixed } = read
  const names = Object.entries(fixed)
    .filter(([name, value]) => !isSameSetting(value, Reflect.get(running, name)))
    .map(([name]) => namesInFile[name] ?? name)
  // `alerts.externalUrl` defaults to the server's address, so it can change as a side effect of another setting. It is
  // therefore reported only if no other setting changed.
  if (names.length === 0 && alerts.notify.externalUrl !== running.alerts.notify.externalUrl)
    return ['alerts.externalUrl']
  return [...new Set(names)]
}

/** Lists changes for the log, such as `changed alerts.rules`. `after` must come from {@link reloadedSettings}. */
export function describeChanges(before: Settings, after: Settings): string[] {
  const without = (all: readonly ClusterSettings[], others: readonly ClusterSettings[]) => {
    const names = new Set(others.map(({ name }) => name))
    return all.filter(({ name }) => !names.has(name))
  }
  const added = without(after.clusters, before.clusters)
  const notChanged = new Set([...before.clusters, ...added])
  const clusters = {
    added,
    changed: after.clusters.filter((cluster) => !notChanged.has(cluster)),
    removed: without(before.clusters, after.clusters),
  }
  const alertsOf = ({ alerts: { intervalMs, rules, notify } }: Settings) => {
    const { channels, allowTargets, ca } = notify
    const allowPrivateTargets = [notify.allowPrivateTargets, notify.forbidPrivateTargets]
    return { interval: intervalMs, rules, channels, allowPrivateTargets, allowTargets, caFile: ca }
  }
  const oldAlerts = alertsOf(before)
  return [
    ...Object.entries(clusters).flatMap(([verb, list]) => (list.length === 0 ? [] : `${verb} ${namesOf(list)}`)),
    ...Object.entries(alertsOf(after)).flatMap(([name, value]) =>
      isSameSetting(value, Reflect.get(oldAlerts, name)) ? [] : `changed alerts.${name}`,
    ),
  ]
}

const maxNamed = 10

function namesOf(clusters: readonly ClusterSettings[]): string {
  if (clusters.length > maxNamed) return `${clusters.length} clusters`
  return `${clusters.length === 1 ? 'cluster' : 'clusters'} ${clusters.map(({ name }) => name).join(', ')}`
}
