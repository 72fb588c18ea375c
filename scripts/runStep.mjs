import { spawn, spawnSync } from 'node:child_process'
import { constants, setPriority } from 'node:os'

/** Runs one command of a script. Only node: builtins here: it runs before anything is installed. */

const running = new Set()
let forwarding = false

/** Signals that end the script end the command first, so that no half-finished build goes on alone. */
function forwardSignals() {
  if (forwarding) return
  forwarding = true
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, onSignal)
  }
}

function onSignal(signal) {
  for (const child of running) child.kill(signal)
  process.exit(128 + constants.signals[signal])
}

/** The scripts' own signal handlers end here; what runs next brings its own. */
export function stopForwardingSignals() {
  forwarding = false
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.off(signal, onSignal)
}

const parentLookMs = 500

/**
 * `npm start` is a chain of npm, mostly a shell, and this process, and who ends npm by its pid ends npm alone. So when
 * a process of that chain is gone, this one is told to stop, whichever signal ended the other.
 */
export function stopWithNpm() {
  if (process.env.npm_lifecycle_event === undefined) return
  const { ppid } = process
  const chain = [ppid, ...npmAbove(ppid)]
  const look = setInterval(() => {
    if (process.ppid === ppid && chain.every(isAlive)) return
    clearInterval(look)
    process.kill(process.pid, 'SIGTERM')
  }, parentLookMs)
  look.unref()
}

/** npm's pid where a shell stands between. Windows has no `ps`: there the parent alone is watched. */
function npmAbove(ppid) {
  const { stdout } = spawnSync('ps', ['-o', 'ppid=', '-o', 'comm=', '-p', String(ppid)], { encoding: 'utf8' })
  const [, pid, isShell] = /^\s*(\d+)\s+(?:\S*\/)?(\w*sh)?\s*$/.exec(stdout ?? '') ?? []
  return isShell === undefined ? [] : [Number(pid)]
}

function isAlive(pid) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    // Somebody else's process may not be signalled, but it is there.
    return error.code === 'EPERM'
  }
}

export const quietEnv = {
  ...process.env,
  NEXT_TELEMETRY_DISABLED: '1',
  CHECKPOINT_DISABLE: '1',
  PRISMA_HIDE_UPDATE_MESSAGE: '1',
  DO_NOT_TRACK: '1',
}

/**
 * @param {string} command
 * @param {string[]} args
 * @param {{ cwd?: string, env?: NodeJS.ProcessEnv, quiet?: boolean, shell?: boolean, idle?: boolean }} [options]
 *   `quiet` captures the output instead of printing it. `idle` gives the command the lowest CPU priority.
 * @returns {Promise<{ code: number, output: string, ms: number }>}
 */
export function runStep(command, args, options = {}) {
  forwardSignals()
  const { quiet = false, env = quietEnv, cwd, shell = false, idle = false } = options
  const startedMs = performance.now()
  return new Promise((resolve) => {
    const child = spawn(command, args, {
      cwd,
      env,
      shell,
      stdio: ['ignore', quiet ? 'pipe' : 'inherit', quiet ? 'pipe' : 'inherit'],
    })
    running.add(child)
    if (idle && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW)
    const chunks = []
    child.stdout?.on('data', (chunk) => chunks.push(chunk))
    child.stderr?.on('data', (chunk) => chunks.push(chunk))
    const done = (code, message = '') => {
      running.delete(child)
      resolve({ code, output: Buffer.concat(chunks).toString('utf8') + message, ms: performance.now() - startedMs })
    }
    child.once('error', (error) => done(127, `${command}: ${error.message}\n`))
    child.once('close', (code) => done(code ?? 1))
  })
}

/** Runs a step that must succeed: says what it is, how long it took, and on failure what it printed. */
export async function mustStep(label, command, args, options = {}) {
  say(`${label} …`)
  const result = await runStep(command, args, { quiet: true, ...options })
  if (result.code !== 0) {
    process.stderr.write(result.output)
    throw new ScriptError(`${label} failed (exit code ${result.code}).`)
  }
  say(`${label}: ${seconds(result.ms)}`)
}

/** A failure that one sentence explains; no stack is shown for it. */
export class ScriptError extends Error {}

export function say(line) {
  process.stderr.write(`${line}\n`)
}

export function seconds(ms) {
  return ms < 60_000
    ? `${(ms / 1000).toFixed(1)} s`
    : `${Math.floor(ms / 60_000)} min ${Math.round((ms % 60_000) / 1000)} s`
}

/** The frame of every script: one sentence for what a person can mend, a stack for what is our fault. */
export async function main(body) {
  try {
    await body()
  } catch (error) {
    if (error instanceof ScriptError) say(`etcdscope: ${error.message}`)
    else console.error(error)
    process.exit(1)
  }
}
