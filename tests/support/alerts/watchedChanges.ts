import { onTestFinished } from 'vitest'
import { openOperatorWriter } from '@/lib/store'
import { eachChangeRule, feedHistory } from '../history/feedHistory'
import { plannedMessages } from './plannedMessages'

export const each = eachChangeRule('Edits', {})
export const counting = { ...each, measure: { ...each.measure, by: ['name'] } }
export const twoThresholds = [
  { severity: 'warning', value: 0, forMs: 0 },
  { severity: 'critical', value: 3, forMs: 0 },
]
export const webhook = { kind: 'webhook', url: 'http://receiver.test/' }
export const pager = { kind: 'pagerduty', routingKey: 'k' }

export const authorsIn = ({ title, text }) => [...new Set(`${title} ${text}`.match(/\buser\d+/g))].sort()

/** Takes changes through the engine and the planner, in steps of five seconds. */
export async function watching(rule, settings = {}) {
  const history = await feedHistory()
  history.save(rule)
  const options = { databaseUrl: history.databaseUrl, clock: history.clock }
  const ownership = await history.alerts.acquireAlerts('test', 3_600_000)
  const planner = await plannedMessages(history.reader, options, ownership, settings)
  const operator = await openOperatorWriter(options)
  onTestFinished(async () => void (await Promise.all([planner.close(), operator.close()])))
  const messages = []
  let silences = 0
  async function wait(seconds: number) {
    for (let at = 0; at < seconds; at += 5) {
      await history.evaluate(5_000)
      messages.push(...(await planner.at(history.nowMs)))
    }
  }
  return {
    history,
    operator,
    messages,
    wait,
    authors: () => messages.map(authorsIn),
    restart() {
      history.restart()
      planner.restart()
    },
    async edit(manager: string, seconds: number, given = {}) {
      await history.append([history.write({ name: 'prices', manager, ...given })])
      await wait(seconds)
    },
    silence(seconds: number, matcher = { name: 'name', op: '=', value: 'prices' }, afterMs = 0) {
      const times = {
        startsMs: history.nowMs + afterMs,
        endsMs: history.nowMs + seconds * 1_000,
        createdMs: 0,
        updatedMs: 0,
      }
      return operator.saveSilence({ id: `s${silences++}`, author: 'a', reason: 'r', matchers: [matcher], ...times })
    },
  }
}
