/** The tables that the notifier uses, in memory, so that a seed takes a fraction of a second. */
export function memoryStore() {
  const alerts = new Map()
  const transitions: { kind: string; id: string }[] = []
  const groups = new Map()
  const outbox = []
  const health = new Map()
  let cursor = 0
  const keyOf = ({ channelId, groupKey }) => `${channelId}\n${groupKey}`
  const waitingFor = (id: string) => outbox.filter(({ channelId, state }) => channelId === id && state === 'waiting')
  const about = (alertId: string) => outbox.filter(({ alertIds }) => alertIds.includes(alertId))
  const isUnsent = ({ state }) => ['waiting', 'held', 'rejected'].includes(state)
  const scheduled = () => [...groups.values()].filter(({ dueMs }) => dueMs !== null).sort((a, b) => a.dueMs - b.dueMs)

  const reader = {
    onCommit: () => () => {},
    notifyState: async () => ({ cursor, revision: 0 }),
    alertTransitionsAfter: async (seq: number, limit: number) =>
      transitions
        .slice(seq, seq + limit)
        .map(({ kind, id }, at) => ({ seq: seq + at + 1, kind, alert: alerts.get(id) })),
    alert: async (id: string) => alerts.get(id) ?? null,
    alerts: async ({ rule, phases }) =>
      [...alerts.values()].filter((one) => phases.includes(one.phase) && one.rule === (rule ?? one.rule)).reverse(),
    notifiedOf: async (ids: string[]) =>
      ids.flatMap((alertId) =>
        about(alertId)
          .toSorted((a, b) => Number(isUnsent(b)) - Number(isUnsent(a)) || b.id - a.id)
          .map((row) => ({ ...row, alertId, state: { held: 'waiting', rejected: 'failed' }[row.state] ?? row.state })),
      ),
    channelHealth: async () => [...health.values()],
  }
  const writer = {
    dueGroups: async (_: string[], nowMs: number) => scheduled().filter(({ dueMs }) => dueMs <= nowMs),
    nextDueMs: async () => scheduled()[0]?.dueMs ?? null,
    groupsOf: async (id: string) => [...groups.values()].filter(({ channelId }) => channelId === id),
    group: async (channelId: string, groupKey: string) => groups.get(keyOf({ channelId, groupKey })) ?? null,
    async commitPlan(plan) {
      cursor = plan.cursor
      for (const row of plan.removedGroups) groups.delete(keyOf(row))
      for (const row of plan.groups) groups.set(keyOf(row), row)
      for (const row of plan.notifications) outbox.push({ ...row, id: outbox.length, attempts: 0, state: 'waiting' })
    },
    waiting: async (id: string) => waitingFor(id).map((row) => ({ ...row })),
    waitingGroups: async (id: string) => ({
      groups: new Set(waitingFor(id).map(({ groupKey }) => groupKey)),
      notifications: waitingFor(id).length,
    }),
    setAside: async (id: string) =>
      outbox
        .filter((row) => row.channelId === id && isUnsent(row) && row.state !== 'waiting')
        .map((row) => ({ ...row })),
    message: async (id: number) => ({ ...outbox[id] }),
    earlier: async (own) =>
      outbox
        .filter((row) => keyOf(row) === keyOf(own) && isUnsent(row) && row.id !== own.id)
        .filter((row) => row.state !== 'waiting' || (own.state === 'waiting' && row.id < own.id))
        .map((row) => ({ ...row })),
    acceptedOf: async (id: string, alertIds: string[]) =>
      new Map(
        alertIds.flatMap((alertId) =>
          about(alertId)
            .filter(({ channelId, state }) => channelId === id && state === 'sent')
            .map(({ endedMs }) => [alertId, endedMs]),
        ),
      ),
    async rewrite({ edits }) {
      for (const { id, parts } of edits) {
        const [first = { state: 'deleted', alertIds: [] }, ...others] = parts
        for (const part of others) outbox.push({ ...outbox[id], ...part, id: outbox.length })
        Object.assign(outbox[id], first)
      }
      return true
    },
    async recordSent({ id, channelId }, atMs: number) {
      Object.assign(outbox[id], { state: 'sent', endedMs: atMs })
      health.delete(channelId)
    },
    async recordFailure({ id, channelId }, { state, failures, nextTryMs }) {
      Object.assign(outbox[id], { state, attempts: outbox[id].attempts + 1 })
      health.set(channelId, { channelId, failures, nextTryMs })
    },
    dropOtherChannels: async () => {},
    dropEnded: async () => 0,
  }
  return { alerts, transitions, reader, writer }
}
