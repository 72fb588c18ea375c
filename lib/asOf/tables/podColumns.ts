import type { JsonObject } from '../../core/json/jsonObject'
import { conditionIn, isTerminating, numberIn, objectsIn, textIn, textsIn } from '../../kubernetes/dependencies/paths'
import { age, type Columns, text } from './cells'

/** The columns of `kubectl get pods`. They differ from etcdscope's own phases, which say whether a Pod has a problem. */

const hasState = (status: JsonObject, state: string) => objectsIn(status, `state.${state}`).length > 0

function endOf(status: JsonObject): string {
  if (!hasState(status, 'terminated')) return ''
  const signal = numberIn(status, 'state.terminated.signal')
  const code = numberIn(status, 'state.terminated.exitCode')
  return textIn(status, 'state.terminated.reason') || (signal ? `Signal:${signal}` : `ExitCode:${code}`)
}

function progressOf(pod: JsonObject) {
  const initContainers = objectsIn(pod, 'spec.initContainers')
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always').map(({ name }) => name)
  const inits = objectsIn(pod, 'status.initContainerStatuses')
  const isUp = (one: JsonObject) => sidecars.includes(one.name) && one.started === true
  const hasSucceeded = (one: JsonObject) => numberIn(one, 'state.terminated.exitCode') === 0
  const pending = inits.find((one) => !hasSucceeded(one) && !isUp(one))
  const reached = pending ? inits.slice(0, inits.indexOf(pending) + 1) : inits
  const isInitialized = pending === undefined || conditionIn(pod, 'Initialized', 'True') !== undefined
  const containers = isInitialized ? objectsIn(pod, 'status.containerStatuses') : []
  const waiting = textIn(pending, 'state.waiting.reason').replace('PodInitializing', '')
  const running = containers.filter((one) => one.ready && hasState(one, 'running'))
  return {
    initStatus: pending && `Init:${endOf(pending) || waiting || `${reached.length - 1}/${initContainers.length}`}`,
    containers,
    isRunning: running.length > 0,
    ready: running.length + reached.filter((one) => isUp(one) && !hasSucceeded(one) && one.ready).length,
    total: objectsIn(pod, 'spec.containers').length + sidecars.length,
    restarted: isInitialized ? [...reached.filter(({ name }) => sidecars.includes(name)), ...containers] : reached,
  }
}

function statusOf(pod: JsonObject): string {
  const phase = textIn(pod, 'status.phase')
  const reason = textIn(pod, 'status.reason')
  if (isTerminating(pod) && reason === 'NodeLost') return 'Unknown'
  if (isTerminating(pod) && phase !== 'Succeeded' && phase !== 'Failed') return 'Terminating'
  const { containers, initStatus, isRunning } = progressOf(pod)
  const own = containers.map((one) => textIn(one, 'state.waiting.reason') || endOf(one)).find(Boolean)
  const isGated = conditionIn(pod, 'PodScheduled', 'False')?.reason === 'SchedulingGated'
  const status = own ?? initStatus ?? (isGated ? 'SchedulingGated' : reason || phase)
  if (status !== 'Completed') return status
  if (isRunning && conditionIn(pod, 'Ready', 'True')) return 'Running'
  const failed = containers.find((one) => numberIn(one, 'state.terminated.exitCode'))
  return failed ? endOf(failed) : isRunning ? 'NotReady' : status
}

export const podColumns: Columns = {
  Ready(pod) {
    const { ready, total } = progressOf(pod)
    return `${ready}/${total}`
  },
  Status: statusOf,
  Restarts(pod, ago) {
    const { restarted } = progressOf(pod)
    const count = restarted.reduce((sum, one) => sum + (numberIn(one, 'restartCount') ?? 0), 0)
    const last = textsIn({ restarted }, 'restarted.lastState.terminated.finishedAt').sort().at(-1)
    return count > 0 && last ? `${count} (${ago(last)} ago)` : String(count)
  },
  Age: age,
  '+IP': text('status.podIP', '<none>'),
  '+Node': text('spec.nodeName', '<none>'),
  '+Nominated Node': text('status.nominatedNodeName', '<none>'),
  '+Readiness Gates'(pod) {
    const gates = textsIn(pod, 'spec.readinessGates.conditionType')
    return gates.length === 0
      ? '<none>'
      : `${gates.filter((type) => conditionIn(pod, type, 'True')).length}/${gates.length}`
  },
}
