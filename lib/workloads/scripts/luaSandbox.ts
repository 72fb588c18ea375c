import { createContext, Script } from 'node:vm'
import { LuaFactory } from 'wasmoon'
import type { Clock } from '../../core/clock'
import { healthStatuses } from '../../core/cluster/healthRule'
import type { JsonObject } from '../../kubernetes/decode/decodeObject'
import type { HealthAssessment } from '../../kubernetes/kinds/health/assessment'
import { luaPrelude } from './luaPrelude'

/** Runs Argo CD health scripts within limits. A script blocks its thread, so luaThread.ts runs this in a worker. */

export interface ScriptRun {
  readonly source: string
  readonly object: JsonObject
  /** The time that `os.time()` returns. */
  readonly atMs: number
}

/** A result is null if the script returned nothing. A batch must finish before the next one starts. */
export type RunScripts = (runs: readonly ScriptRun[]) => Promise<(HealthAssessment | null)[]>

/** Counting instructions gives the same result on an idle and a busy machine. */
const maxInstructions = 5_000_000
const maxMemoryMiB = 32
/** The time limit stops what the instruction count cannot see, such as a pattern that backtracks. */
const defaultTimeoutMs = 1_000
const maxMessageBytes = 2_100
/** Exceeding a limit earns a script strikes. At this many in a window, the script is skipped until the window ends. */
const maxStrikes = 20
const strikeWindowMs = 60_000

/** A limit that takes longer to reach costs more strikes. */
const limits = {
  instructions: { strikes: 1, text: `it ran more than ${maxInstructions.toLocaleString('en-US')} instructions` },
  memory: { strikes: 4, text: `it needed more than ${maxMemoryMiB} MiB of memory` },
  crash: { strikes: 4, text: 'it exhausted the stack or the memory of the Lua runtime' },
  time: { strikes: 10, text: 'it exceeded its time limit' },
}

interface Outcome {
  readonly kind: keyof typeof limits | 'error' | 'nothing' | 'result'
  readonly status?: string
  readonly message?: string
}

const failed = (message: string): HealthAssessment => ({ health: 'Unknown', reason: 'HealthCheckFailed', message })

export function createLuaSandbox(clock: Clock, timeoutMs = defaultTimeoutMs): RunScripts {
  let lua: Awaited<ReturnType<typeof startLua>> | null = null
  const offenders = new Map<string, { strikes: number; readonly untilMs: number; readonly text: string }>()

  async function attempt(run: ScriptRun): Promise<Outcome> {
    lua ??= await startLua(timeoutMs)
    try {
      return lua(run)
    } catch (error) {
      // The runtime was interrupted at an arbitrary point, so its memory cannot be used again.
      lua = null
      return { kind: Reflect.get(Object(error), 'code') === 'ERR_SCRIPT_EXECUTION_TIMEOUT' ? 'time' : 'crash' }
    }
  }

  async function assess(run: ScriptRun): Promise<HealthAssessment | null> {
    for (const [source, { untilMs }] of offenders) if (untilMs <= clock.nowMs()) offenders.delete(source)
    const known = offenders.get(run.source)
    if (known !== undefined && known.strikes >= maxStrikes)
      return failed(`it was skipped, because on other objects ${known.text}`)
    const first = await attempt(run)
    // Retry a timeout once, because the cause can be a paused or overloaded process instead of the script.
    const { kind, status = '', message = '' } = first.kind === 'time' ? await attempt(run) : first
    if (kind === 'nothing') return null
    if (kind === 'error') return failed(message || 'it raised an error without a message')
    if (kind === 'result') return resultOf(status, message)
    const { strikes, text } = limits[kind]
    const untilMs = known?.untilMs ?? clock.nowMs() + strikeWindowMs
    offenders.set(run.source, { strikes: (known?.strikes ?? 0) + strikes, untilMs, text })
    return failed(text)
  }

  return async (runs) => {
    const results: (HealthAssessment | null)[] = []
    for (const run of runs) results.push(await assess(run))
    return results
  }
}

function resultOf(status: string, message: string): HealthAssessment {
  const health = status === 'Missing' ? 'Degraded' : healthStatuses.find((one) => one === status)
  if (health === undefined) return failed(`it returned the invalid status "${status.slice(0, 40)}"`)
  return { health, reason: health === 'Healthy' ? null : 'HealthCheck', message: message.trim() || null }
}

/** Only text and numbers cross into Lua, so a script has no reference to a JavaScript object. */
async function startLua(timeout: number): Promise<(run: ScriptRun) => Outcome> {
  const { global } = await new LuaFactory().createEngine({ enableProxy: false, traceAllocations: true })
  global.loadString(luaPrelude, '=sandbox')
  global.pushValue(maxInstructions)
  global.pushValue(maxMessageBytes)
  global.runSync(2)
  global.setMemoryMax(maxMemoryMiB * 2 ** 20)
  // The vm module is used only for its timeout, which also interrupts WebAssembly.
  const [context, call] = [createContext(), new Script('work()')]
  return ({ source, object, atMs }) => {
    const values = [withValidEscapes(source), `return ${literalOf(object)}`, Math.floor(atMs / 1000)]
    context.work = () => global.call('run', ...values)
    const [kind, status, message] = call.runInContext(context, { timeout })
    global.setTop(0)
    return { kind, status, message }
  }
}

const commentOrString = /(?:--)?\[(=*)\[[\s\S]*?\]\1\]|--.*|(["'])(?:\\[\s\S]|(?!\2)[^\\\n])*\2/g

/** Lua 5.1 reads an unknown escape such as `\.` as the character itself. Lua 5.4 rejects it. */
const withValidEscapes = (source: string) =>
  source.replace(commentOrString, (token, _level, quote) =>
    quote === undefined
      ? token
      : token.replace(/\\([\s\S])/g, (whole, character) => (/[abfnrtv\\"'\d\r\n]/.test(character) ? whole : character)),
  )

/** Formats a value as a Lua literal. Null elements are dropped from lists, as in Argo CD. */
function literalOf(value: unknown): string {
  if (typeof value === 'string')
    return `"${value.replace(/["\\\0\r\n]/g, (character) => `\\${String(character.charCodeAt(0)).padStart(3, '0')}`)}"`
  if (typeof value !== 'object' || value === null) return String(value ?? 'nil')
  const items = Array.isArray(value)
    ? value.filter((item) => item !== null).map(literalOf)
    : Object.entries(value).map(([name, item]) => `[${literalOf(name)}]=${literalOf(item)}`)
  return `{${items.join(',')}}`
}
