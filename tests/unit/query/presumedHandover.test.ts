// @module-tag slow

import { expect, it } from 'vitest'
import { classificationCounts } from '@/app/_charts/leaderChangeLabels'
import { leaderMarks } from '@/app/_charts/prepareMarks'
import { etcdFindings } from '@/app/_screens/applications/etcdFindings'
import { groupResults } from '@/app/_ui/frame/groupResults'
import { leaderChanges } from '@/lib/alerts/evaluation/states/leaderStates'
import { searchResponse } from '@/lib/contract'
import { leaderChangeItem } from '@/lib/incidents/elections/leaderChangeItem'
import { search } from '@/lib/query/changes/search'
import { postmortem } from '@/lib/query/report/postmortem'
import { reportData } from '@/lib/query/report/report'
import { reportPage } from '@/lib/query/report/reportPage'
import { eventFamilies } from '@/lib/query/service/eventFamilies'
import { feedHistory } from '../../support/history/feedHistory'

const move = { fromMemberId: 'a', fromName: 'm1', toMemberId: 'b', toName: 'm2', leaderlessMs: 0, elections: 1 }

it.each([
  ['transfer', 7n, 'planned'],
  ['timeout', 7n, 'possibly planned'],
  ['metrics', 0n, 'possibly planned'],
])('a counted handover by %s in term %s is "%s" everywhere', async (transition, term, expected) => {
  const history = await feedHistory()
  history.nowMs = Date.UTC(2026, 0, 1)
  const { reader, cluster, nowMs } = history
  const row = { ...move, atMs: nowMs - 1_000, term, revision: null, planned: true, transition }
  await history.writer.recordLeaderChange(cluster, row)
  const [scope, item] = [history.scope(), leaderChangeItem(row)]

  const found = searchResponse.parse(await search(scope, { cluster: 'prod', q: 'leader', limit: 5 }))
  const listed = groupResults([{ cluster: 'prod', search: found, workloads: [] }], 'leader', nowMs).live
  const measure = await leaderChanges.read(reader, cluster, { fromMs: nowMs, toMs: nowMs, windowMs: 60_000 })
  const [{ details }] = measure({ nowMs, series: () => [] })
  const report = await reportData(scope, { cluster: 'prod', from: '1 min', to: 'now' })
  const members = [{ name: 'm1', version: null, dbSizeBytes: null, quotaBytes: null }]
  const incident = {
    ...{ id: 'i', title: 'Leader change', severity: 'info', from: item.at, to: item.at, impact: { summary: '' } },
    ...{ causes: [], observations: [], notes: [], precededBy: [], leaderChanges: [item] },
  }
  const texts = {
    search: listed.flatMap(({ items }) => items)[0].label,
    count: classificationCounts([item]).join(),
    application: etcdFindings([item], [], [])[0].text,
    alert: details.changes,
    latest: details.latest,
    report: /The leader changed from.*/.exec(reportPage({ ...report, members }))[0],
    postmortem: await postmortem(scope, await reader.cluster('prod'), incident, []),
    annotation: (await eventFamilies(scope))[0].samples[0].labels.type ?? '',
  }
  expect.soft(leaderMarks([item])[0].kind === 'planned', 'legend').toBe(expected === 'planned')
  for (const [place, text] of Object.entries(texts))
    expect.soft(/(possibly )?planned/.exec(text.toLowerCase())?.[0], place).toBe(expected)
})

it.each([
  ['observed', {}, 'exact'],
  ['not observed', { earliestMs: 0 }, 'at the latest'],
  ['imported', { transition: 'prometheus' }, 'at the latest'],
])('the metric of a leader change that was %s says how exact its time is', async (_, how, time) => {
  const history = await feedHistory()
  const row = { ...move, atMs: history.nowMs - 1_000, term: 7n, revision: null, planned: false, ...how }
  await history.writer.recordLeaderChange(history.cluster, row)
  expect((await eventFamilies(history.scope()))[0].samples).toMatchObject([{ labels: { time } }])
})
