import { nextLogEntry } from '../chain/operatorLogChain'
import type { Channel, Silence } from '../generated/sqlite/client'
import type { ChannelRow, SilenceRow } from '../interfaces/notify'
import { operatorKinds } from '../interfaces/operatorLog'
import type { StoreReader } from '../store'
import { type MetadataClient, withTimes } from './client'

export const metadataReads = [
  'alertRules',
  'ruleErrors',
  'silences',
  'silence',
  'channels',
  'channel',
  'channelHealth',
  'operatorLog',
  'ruleTextChanges',
  'verifyOperatorLog',
] as const

export type MetadataReader = Pick<StoreReader, (typeof metadataReads)[number]>

const ruleSources = ['builtin', 'database', 'settings'] as const
const logPageSize = 500

export function createMetadataReader({ read }: MetadataClient): MetadataReader {
  return {
    async alertRules() {
      const rules = await read((db) => db.alertRule.findMany({ orderBy: [{ name: 'asc' }, { source: 'asc' }] }))
      return rules.flatMap((rule) => {
        const source = ruleSources.find((known) => known === rule.source)
        return source ? { ...withTimes(rule), source, document: parse(rule.document) } : []
      })
    },
    ruleErrors: async () => (await read((db) => db.alertRuleFault.findMany())).map(withTimes),
    async silences(endsAfterMs) {
      const where = { endsMs: { gt: Math.floor(endsAfterMs) } }
      const rows = await read((db) => db.silence.findMany({ where, orderBy: [{ endsMs: 'desc' }, { id: 'asc' }] }))
      return (await Promise.all(rows.map(silenceOf))).filter((silence) => silence !== null)
    },
    async silence(id) {
      const row = await read((db) => db.silence.findUnique({ where: { id } }))
      return row && silenceOf(row)
    },
    channels: async () => (await read((db) => db.channel.findMany({ orderBy: { name: 'asc' } }))).map(channelOf),
    async channel(id) {
      const row = await read((db) => db.channel.findUnique({ where: { id } }))
      return row && channelOf(row)
    },
    channelHealth: async () => (await read((db) => db.channelHealth.findMany())).map(withTimes),
    async operatorLog({ limit, beforeSeq }) {
      const where = beforeSeq === null ? {} : { seq: { lt: Math.min(beforeSeq, 2 ** 31 - 1) } }
      const rows = await read((db) =>
        db.operatorLog.findMany({ omit: { hash: true }, where, orderBy: { seq: 'desc' }, take: limit }),
      )
      return rows.map((row) => {
        const kind = operatorKinds.find((known) => known === row.kind)
        if (kind === undefined) throw new TypeError(`unknown operator log entry kind: ${row.kind}`)
        return { ...withTimes(row), kind, before: parse(row.before), after: parse(row.after) }
      })
    },
    async ruleTextChanges() {
      const hadTexts = ['"annotations":', '"runbookUrl":'].map((field) => ({ before: { contains: field } }))
      const where = { kind: 'alert rule', OR: hadTexts }
      const rows = await read((db) => db.operatorLog.groupBy({ by: ['name'], where, _max: { atMs: true } }))
      return rows.map(({ name, _max }) => ({ name, atMs: Number(_max.atMs) }))
    },
    async verifyOperatorLog(knownHead) {
      let newest: { seq: number; hash: Uint8Array } | null = null
      let hasKnownHead = false
      const head = () => Buffer.from(newest?.hash ?? []).toString('hex')
      const result = (reason: string | null) => {
        const entries = newest?.seq ?? 0
        const firstBad = reason === null ? null : { seq: entries + 1, reason }
        return { entries, head: head(), firstBad, holdsKnownHead: knownHead === undefined ? null : hasKnownHead }
      }
      for (;;) {
        const where = { seq: { gt: result(null).entries } }
        const rows = await read((db) => db.operatorLog.findMany({ where, orderBy: { seq: 'asc' }, take: logPageSize }))
        for (const row of rows) {
          const expected = nextLogEntry(newest, withTimes(row))
          if (row.seq !== expected.seq) return result('this entry is missing')
          if (Buffer.compare(row.hash, expected.hash) !== 0)
            return result('this entry was altered, or an earlier entry was deleted')
          newest = row
          hasKnownHead ||= head() === knownHead
        }
        if (rows.length < logPageSize) return result(null)
      }
    },
  }
}

const parse = (json: string | null): unknown => (json === null ? null : JSON.parse(json))

/** The schemas load on first use, so that threads that only read history never load them. */
let schemas: Promise<typeof import('@/lib/contract/alerts/silence')> | undefined

/** Returns null if the matchers or the schedule cannot be parsed. Ignoring them instead would silence too much. */
async function silenceOf({ schedule, ...row }: Silence): Promise<SilenceRow | null> {
  schemas ??= import('@/lib/contract/alerts/silence')
  const { silence, weeklyPeriod } = await schemas
  const matchers = silence.shape.matchers.min(1).safeParse(parse(row.matchers))
  const periods = weeklyPeriod.array().nullable().safeParse(parse(schedule))
  if (!matchers.success || !periods.success) return null
  return { ...withTimes(row), matchers: matchers.data, ...(periods.data && { schedule: periods.data }) }
}

const channelOf = (row: Channel): ChannelRow => ({
  ...withTimes(row),
  document: parse(row.document),
  sealed: Buffer.from(row.sealed),
})
