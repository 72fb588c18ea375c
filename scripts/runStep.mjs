import { spawn, spawnSync } from 'node:child_process'
import { constants } from 'node:os'
import { stepFailure } from './stepFailure.mjs'

// Runs the commands of the npm scripts. It imports no package, because it runs before `npm install`.

const running = new Set()
let forwarding = false

/** Forwards a terminating signal to the running commands, so that no build outlives the script. */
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

/** Removes the script's signal handlers, before running code that installs its own. */
export function stopForwardingSignals() {
  forwarding = false
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.off(signal, onSignal)
}

const parentPollMs = 500

/**
 * Sends SIGTERM to this process when npm, or the shell between npm and this process, exits. Killing npm by its PID
 * does not stop its children.
 */
export function stopWithNpm() {
  if (process.env.npm_lifecycle_event === undefined) return
  const { ppid } = process
  const chain = [ppid, ...npmAbove(ppid)]
  const timer = setInterval(() => {
    if (process.ppid === ppid && chain.every(isAlive)) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, parentPollMs)
  timer.unref()
}

/** Returns npm's PID if the parent is a shell. Windows has no `ps`, so only the parent is watched there. */
function npmAbove(ppid) {
  const { stdout } = spawnSync('ps', ['-o', 'ppid=', '-o', 'comm=', '-p', String(ppid)], { encoding: 'utf8' })
  const [, pid, isShell] = /^\s*(\d+)\s+(?:\S*\/)?(\w*sh)?\s*$/.exec(stdout ?? '') ?? []
  return isShell === undefined ? [] : [Number(pid)]
}

export function isAlive(pid) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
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
 * @param {{ cwd?: string, env?: NodeJS.ProcessEnv, quiet?: boolean, shell?: boolean }} [options]
 *   `quiet` captures the output instead of printing it.
 * @returns {Promise<{ code: number, signal: string | null, output: string, ms: number }>}
 */
export function runStep(command, args, options = {}) {
  forwardSignals()
  const { quiet = false, env = quietEnv, cwd, shell = false } = options
  const startedMs = performance.now()
  return new Promise((resolve) => {
    const child = spawn(command, args, {
      cwd,
      env,
      shell,
      stdio: ['ignore', quiet ? 'pipe' : 'inherit', quiet ? 'pipe' : 'inherit'],
    })
    running.add(child)
    const chunks = []
    child.stdout?.on('data', (chunk) => chunks.push(chunk))
    child.stderr?.on('data', (chunk) => chunks.push(chunk))
    const done = (code, signal, message = '') => {
      running.delete(child)
      const output = Buffer.concat(chunks).toString('utf8') + message
      resolve({ code, signal, output, ms: performance.now() - startedMs })
    }
    child.once('error', (error) => done(127, null, `${command}: ${error.message}\n`))
    child.once('close', (code, signal) => done(code ?? 1, signal))
  })
}

/** Runs a step and prints its label and duration. If the step fails, this prints its output and throws. */
export async function runRequiredStep(label, command, args, options = {}) {
  printLine(`${label} …`)
  const result = await runStep(command, args, { quiet: true, ...options })
  if (result.code !== 0) {
    process.stderr.write(result.output)
    throw new StepError(stepFailure(label, result))
  }
  printLine(`${label}: ${seconds(result.ms)}`)
}

/** An expected failure. Its message is printed without a stack trace. */
export class ScriptError extends Error {}

export class StepError extends ScriptError {
  /** @param {ReturnType<typeof stepFailure>} failure */
  constructor({ message, wasCutShort }) {
    super(message)
    this.wasCutShort = wasCutShort
  }
}

export function printLine(line) {
  process.stderr.write(`${line}\n`)
}

export function seconds(ms) {
  const whole = Math.round(ms / 1000)
  return whole < 60 ? `${(ms / 1000).toFixed(1)} s` : `${Math.floor(whole / 60)} min ${whole % 60} s`
}

/** Runs a script and exits with 1 if it throws. Only unexpected errors are printed with a stack trace. */
export async function main(body) {
  try {
    await body()
  } catch (error) {
    if (error instanceof ScriptError) printLine(`etcdscope: ${error.message}`)
    else console.error(error)
    process.exit(1)
  }
}
