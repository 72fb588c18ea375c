import { hourMs, minuteMs, server } from './playedRuns'

/** Writes what the CronJob and Job controllers write for hourly schedules, and keeps its own record of each run. */

export type Fate = 'succeeds' | 'fails' | 'hangs' | 'skipped'

export interface Schedule {
  readonly name: string
  readonly minute: number
  readonly policy: 'Allow' | 'Forbid' | 'Replace'
  readonly ttlSeconds?: number
  readonly workMinutes: number
  /** The fate of each run. The last one repeats. */
  readonly fates: readonly Fate[]
}

export interface PlayedRun {
  readonly key: string
  readonly dueMs: number
  readonly fate: Fate
  /** When it succeeded, failed or was replaced. */
  endedMs?: number
}

const controller = { manager: 'kube-controller-manager' }
const controllerStatus = { ...controller, subresource: 'status' }
const keyOf = (name: string) => `/registry/cronjobs/ops/${name}`

export function createCronJob(script, name: string, spec: object) {
  script.create(keyOf(name), { apiVersion: 'batch/v1', kind: 'CronJob', spec }, server)
}

export function startJob(script, name: string, spec: object = {}, metadata: object = {}) {
  const key = `/registry/jobs/ops/${name}`
  script.create(key, { apiVersion: 'batch/v1', kind: 'Job', metadata, spec }, controller)
  script.patch(key, { status: { startTime: script.time(), active: 1, ready: 1 } }, controllerStatus)
  return key
}

export function finishJob(script, key: string, type: 'Complete' | 'Failed') {
  const conditions = [{ type, status: 'True', lastTransitionTime: script.time() }]
  const result = type === 'Complete' ? { succeeded: 1, completionTime: script.time() } : { failed: 1 }
  script.patch(key, { status: { active: null, ready: 0, conditions, ...result } }, controllerStatus)
}

/** Plays the schedules from the next whole minute. Returns the runs that were due, by schedule. */
export function playSchedules(script, schedules: readonly Schedule[], hours: number): Map<string, PlayedRun[]> {
  const runs = new Map(schedules.map(({ name }): [string, PlayedRun[]] => [name, []]))
  for (const { name, minute, policy, ttlSeconds } of schedules) {
    const jobTemplate = { spec: { ttlSecondsAfterFinished: ttlSeconds ?? null } }
    const timing = { schedule: `${minute} * * * *`, timeZone: 'Etc/UTC' }
    createCronJob(script, name, { ...timing, concurrencyPolicy: policy, jobTemplate })
  }
  const firstMs = Math.ceil(script.atMs / minuteMs) * minuteMs
  for (let nowMs = firstMs; nowMs < firstMs + hours * hourMs; nowMs += minuteMs) {
    script.atMs = nowMs
    for (const schedule of schedules) playMinute(script, schedule, runs.get(schedule.name), nowMs)
  }
  return runs
}

function playMinute(script, schedule: Schedule, runs: PlayedRun[], nowMs: number) {
  const { name, minute, policy, ttlSeconds, workMinutes, fates } = schedule
  const active = () => runs.filter(({ key, endedMs }) => script.get(key) && endedMs === undefined)
  const report = (status: object) => {
    const references = active().map(({ key }) => ({ name: key.split('/').at(-1) }))
    script.patch(keyOf(name), { status: { ...status, active: references[0] ? references : null } }, controllerStatus)
  }
  for (const run of active()) {
    if (run.fate === 'hangs' || nowMs < run.dueMs + workMinutes * minuteMs) continue
    const lastSuccessfulTime = script.time()
    finishJob(script, run.key, run.fate === 'succeeds' ? 'Complete' : 'Failed')
    run.endedMs = nowMs
    // With a time to live of zero, the Job can be gone before the CronJob controller has seen its result.
    report(run.fate === 'succeeds' && ttlSeconds !== 0 ? { lastSuccessfulTime } : {})
  }
  for (const { key, endedMs = Infinity } of runs)
    if (script.get(key) && nowMs >= endedMs + (ttlSeconds ?? Infinity) * 1000) script.remove(key)

  if (new Date(nowMs).getUTCMinutes() !== minute) return
  const isForbidden = policy === 'Forbid' && active().length > 0
  const fate = isForbidden ? 'skipped' : fates[Math.min(runs.length, fates.length - 1)]
  const jobName = `${name}-${nowMs / minuteMs}`
  for (const run of policy === 'Replace' && fate !== 'skipped' ? active() : []) {
    script.remove(run.key)
    run.endedMs = nowMs
  }
  runs.push({ key: `/registry/jobs/ops/${jobName}`, dueMs: nowMs, fate })
  if (fate === 'skipped') return
  startJob(script, jobName, {}, script.ownedBy(keyOf(name)))
  report({ lastScheduleTime: new Date(nowMs).toISOString().replace('.000', '') })
}
