import type { BackupCheck } from '@/lib/contract'
import { backupHistory, scrapeMarker, snapshotTimes } from '@/lib/history/members/backup'
import { outdatedSinceMs } from '@/lib/history/members/backupAge'
import { backupChecksUntil, lastGoodOf } from '@/lib/history/members/reportedBackups'
import { lookbackMs } from '../dependencies'
import { newestWithin } from '../latestValue'
import type { RecordedState } from './state'

/** Hours since the last snapshot, or since the first scrape if none was seen. No value while no member is scraped. */
export const backupAgeHours: RecordedState = {
  kind: 'record',
  changesWhenQuiet: true,
  metrics: () => ({ [scrapeMarker]: lookbackMs }),
  async read(reader, cluster, { fromMs, toMs, isNow }) {
    const before = await backupHistory(reader, cluster, fromMs)
    const { sinceMs } = isNow ? before : await backupHistory(reader, cluster, toMs)
    const later = isNow ? [] : await snapshotTimes(reader, cluster, fromMs, toMs)
    return ({ nowMs, series }) => {
      const lastMs = later.findLast((atMs) => atMs <= nowMs) ?? before.lastMs ?? sinceMs
      const isScraped = series(scrapeMarker).some((one) => newestWithin(one, nowMs) !== null)
      return lastMs === null || !isScraped ? [] : [{ labels: {}, value: Math.max(0, nowMs - lastMs) / 3_600_000 }]
    }
  },
}

/** Whether the last reported check failed. No value before the first report. */
export const backupCheckFailed: RecordedState = {
  kind: 'record',
  changesWhenQuiet: true,
  follows: 'members',
  metrics: () => ({}),
  async read(reader, cluster, { toMs, isNow }) {
    const checks = await backupChecksUntil(reader, cluster, isNow ? Number.MAX_SAFE_INTEGER : toMs, isNow ? 1 : 1_000)
    return ({ nowMs }) => {
      const last = checks.find(({ at }) => isNow || Date.parse(at) <= nowMs)
      return last ? [{ labels: {}, value: Number(last.verdict !== 'good'), details: { file: last.file } }] : []
    }
  },
}

/** Hours since the first change that the last good backup lacks. No value before a good backup is reported. */
export const backupDataAgeHours: RecordedState = {
  kind: 'record',
  changesWhenQuiet: true,
  // The first change after a backup is then seen up to 30 seconds late, but the age still counts from that change.
  follows: 'members',
  metrics: () => ({}),
  async read(reader, cluster, { toMs, isNow }) {
    const checks = await backupChecksUntil(reader, cluster, isNow ? Number.MAX_SAFE_INTEGER : toMs, isNow ? 100 : 1_000)
    const goodAt = (nowMs: number) => lastGoodOf(checks.filter(({ at }) => isNow || Date.parse(at) <= nowMs))
    const row = checks.length === 0 ? null : await reader.cluster(cluster.name)
    const sinceMs = new Map<BackupCheck, number | null>()
    for (const good of new Set((isNow ? checks.slice(0, 1) : checks).map(({ at }) => goodAt(Date.parse(at))))) {
      if (good === null || row === null) continue
      const point = { epoch: Number(good.epoch), revision: BigInt(good.revision ?? 0) }
      sinceMs.set(good, good.outdatedAt ? Date.parse(good.outdatedAt) : await outdatedSinceMs(reader, row, point))
    }
    return ({ nowMs }) => {
      const good = goodAt(nowMs)
      if (good === null) return []
      const value = Math.max(0, nowMs - (sinceMs.get(good) ?? nowMs)) / 3_600_000
      return [{ labels: {}, value, details: { file: good.file } }]
    }
  },
}
