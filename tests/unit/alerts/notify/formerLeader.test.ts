import { expect, it } from 'vitest'
import { incidentBrief } from '@/lib/alerts/notify/message/incidentBrief'

const election = (fromName: string, toName: string, planned = false) => ({ fromName, toName, planned })

it.each([
  ['it lost the leadership', [election('m1', 'm2')], 'the former leader m1'],
  ['it was a follower', [], 'm1'],
  ['another member lost it', [election('m3', 'm2')], 'm1'],
  ['it leads again', [election('m1', 'm2'), election('m2', 'm1')], 'm1'],
])('a message calls the failed member the former leader only if it is: %s', (_case, leaderChanges, subject) => {
  const summary = 'Clients of m1 were affected. m1 did not respond for 1 min 40 s.'
  const incident = { impact: { level: 'degraded', members: ['m1'], summary }, causes: [], leaderChanges }
  expect(incidentBrief(incident, undefined, '', 0).impact).toBe(`Requests to ${subject} were slow or failed.`)
})
