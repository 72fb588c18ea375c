// @module-tag slow

import { expect, it } from 'vitest'
import { parseFilters, requestParams, ruleSelectorOf } from '@/app/_screens/history/filters/historyFilters'
import { backtest } from '@/lib/alerts/evaluation/backtest'
import { changes } from '@/lib/query/changes/changes'
import { changeFeed } from '@/lib/query/changes/feed/changeFeed'
import { exportChanges } from '@/lib/query/evidence/exportChanges'
import { seededRandom } from '../../support/generators/seededRandom'
import { eachChangeRule, feedHistory } from '../../support/history/feedHistory'
import { isLongRun } from '../../support/longRun'

const robot = 'system:serviceaccount:ops:scaler'
const isPerson = ({ author, isAudited, significance, manager }) =>
  author ? author !== robot : isAudited ? significance === 'spec' : manager === 'kubectl'

/** The alternatives of each filter on History, with their meaning according to the manual. */
const filters = [
  {
    'resource=cm': (write) => write.resource === 'configmaps',
    'resource=sa,Secret': (write) => write.resource !== 'configmaps',
    'resource=-secrets': (write) => write.resource !== 'secrets',
  },
  { 'namespace=shop': (write) => write.namespace === 'shop' },
  { 'people=1': isPerson },
  {
    'author=ada*': (write) => write.author === 'ada@example.com',
    'author=-ops/scaler': (write) => write.author !== robot,
    'user=ben': (write) => write.author === 'ben@example.com',
  },
  {
    'q=ada@': (write) => write.author === 'ada@example.com',
    'q=POOL': (write) => write.summary.startsWith('pool'),
    'manager=operator': (write) => write.manager === 'operator',
    'prefix=/registry/se': (write) => write.resource !== 'configmaps',
  },
  { 'significance=spec': (write) => write.significance === 'spec' },
]

it.each(Array.from({ length: isLongRun ? 60 : 4 }, (_, at) => at + 1))(
  'reports the same changes on History, in exports, in the feed, by rules and in previews: seed %i',
  async (seed) => {
    const random = seededRandom(seed)
    const pick = (...items) => items[Math.floor(random() * items.length)]
    const history = await feedHistory()
    const fromMs = history.nowMs
    const consumers = filters.map((own, at) => {
      const chosen = filters.filter((one) => one === own || random() < 0.25).map((one) => pick(...Object.entries(one)))
      const url = ['noise=1', 'op=update', ...chosen.map(([text]) => text)].join('&')
      const parsed = parseFilters(new URLSearchParams(url))
      const rule = eachChangeRule(`Rule${at}`, ruleSelectorOf(parsed))
      history.save(rule)
      const keeps = (write) => chosen.every(([, test]) => test(write))
      return { url, rule, keeps, params: requestParams(parsed), cursor: undefined, followed: [] }
    })
    async function follow() {
      for (const one of consumers) {
        const page = await changeFeed(history.scope(), { cluster: 'prod', body: { ...one.params, cursor: one.cursor } })
        one.cursor = page.cursor
        one.followed.push(...page.items)
      }
    }
    await follow()
    await history.audit([{ user: robot, atMs: fromMs - 2 * 86_400_000 }], 'imported')

    const writes = []
    const connectedAt = pick(0, 8, 15)
    let isLogDown = false
    for (let step = 0; step < 45; step++) {
      const isAudited = step >= connectedAt
      if (step === connectedAt) await history.audit([{ user: robot, atMs: history.nowMs }])
      if (random() < 0.12) isLogDown = !isLogDown
      for (let count = step < 40 ? pick(1, 2, 3) : 0; count > 0; count--) {
        const write = history.write({
          resource: pick('configmaps', 'secrets', 'serviceaccounts'),
          namespace: pick('shop', 'ops'),
          manager: pick('kubectl', 'operator'),
          significance: pick('spec', 'spec', 'status'),
          summary: pick('pool 1 → 2', 'n 1 → 2'),
        })
        const author = isAudited && !isLogDown ? pick('ada@example.com', 'ben@example.com', robot) : null
        const lateBy = pick(0, 0, 0, 1, 2)
        writes.push({
          ...write,
          author,
          user: author,
          isAudited,
          lateBy,
          storedAt: step + lateBy,
          auditedAt: step + lateBy + pick(0, 1, 2),
        })
      }
      const stored = writes.filter(({ storedAt }) => storedAt === step)
      await history.append(
        stored.filter(({ lateBy }) => lateBy === 0),
        writes.at(-1).revision,
      )
      await history.appendLate(stored.filter(({ lateBy }) => lateBy > 0))
      await history.audit(writes.filter(({ author, auditedAt }) => author && auditedAt === step))
      if (random() < 0.15) history.restart()
      if (random() < 0.7) await history.evaluate(1, { fails: random() < 0.15 })
      if (random() < 0.6) await follow()
      history.nowMs += 10_000
    }
    for (let step = 0; step < 4; step++) {
      await history.evaluate(45_000)
      await follow()
    }

    const sorted = (items) => items.map(({ revision }) => Number(revision)).sort((a, b) => a - b)
    const fired = await history.fired()
    expect(fired.length).toBeGreaterThan(20)
    for (const { url, rule, keeps, params, followed } of consumers) {
      const query = { ...params, cluster: 'prod' }
      const exported = []
      for await (const line of (await exportChanges(history.scope(), { ...query, format: 'ndjson' })).pieces)
        exported.push(JSON.parse(line))
      const range = { fromMs, toMs: history.nowMs, intervalMs: pick(5_000, 400_000) }
      const { firings } = await backtest({
        ...history,
        ...range,
        rule,
        series: false,
        thresholds: [],
        elapsedMs: () => 0,
      })
      const ways = {
        history: (await changes(history.scope(), { ...query, order: 'desc', limit: 1_000 })).items,
        export: exported.slice(1, -1),
        feed: followed,
        rule: fired.filter((alert) => alert.rule === rule.name).map(({ labels }) => labels),
        preview: firings.map(({ labels }) => labels),
      }
      for (const [way, items] of Object.entries(ways))
        expect(sorted(items), `${way} with ${url}`).toEqual(sorted(writes.filter(keeps)))
    }
  },
)
