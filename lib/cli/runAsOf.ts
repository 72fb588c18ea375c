import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { contextName, type Past } from '../asOf/past'
import { runProgram } from '../asOf/runProgram'
import { serve } from '../asOf/serve'
import { requireSafeShell } from '../asOf/shells'
import { version } from '../config/version'
import { problem } from '../contract'
import { AppError } from '../core/errors'
import { chosenCluster } from './chosenCluster'
import type { CommandContext } from './command'
import { runWithCleanup } from './runInterruptible'
import { openSource } from './source/openSource'
import { reportingCaveats } from './source/reportCaveats'
import type { Source } from './source/source'
import { visibleText } from './terminal/visibleText'

/** Implements `etcdscope as-of`: opens the history, serves it, runs the program and removes every trace. */

type Given = Readonly<Record<'snapshot' | 'epoch' | 'cluster' | 'server' | 'token', string | undefined>> & {
  readonly at: string
  readonly program: readonly string[]
}

export async function runAsOf(given: Given, context: CommandContext): Promise<number> {
  requireSafeShell(given.program)
  const { terminal, abort, env } = context
  const note = (line: string) => terminal.note(visibleText(line))
  await using opened = new AsyncDisposableStack()
  // A further signal must not end the process before its files are removed.
  const ignore = () => {}
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, ignore)
    opened.defer(() => void process.off(signal, ignore))
  }
  const folder = await mkdtemp(path.join(tmpdir(), 'etcdscope-as-of-'))
  opened.defer(() => rm(folder, { recursive: true, force: true }))

  let past: Past | undefined
  const interruption = await runWithCleanup(abort, async () => {
    const source = await (given.snapshot === undefined
      ? openSource(given, context)
      : openSnapshot(given.snapshot, folder, context))
    opened.defer(() => source.close())
    past = await openPast(source, given, (line) => note(`Warning: ${line}`))
    return undefined
  })
  if (interruption !== undefined || past === undefined) return interruption ?? 1

  const { kubeconfig } = opened.use(await serve(past))
  const name = contextName(past)
  if (given.program.length === 0)
    note(`In this shell, kubectl reads ${name} (revision ${past.revision}). Leave it with exit.`)
  context.makeOutputPrivate?.()
  return await runProgram({ command: given.program, env, folder, kubeconfig, context: name, note })
}

async function openSnapshot(file: string, folder: string, { env, abort, terminal }: CommandContext): Promise<Source> {
  const { temporaryImport } = await import('../runtime/temporaryImport')
  const { openDatabaseSource } = await import('./source/databaseSource')
  const { signal } = abort
  const log = (line: string) => terminal.progress(visibleText(line).slice(-78))
  const settings = await temporaryImport(file, folder, { env, signal, log }).finally(() => terminal.progress(null))
  return openDatabaseSource({ settings, version: version(), signal })
}

async function openPast(source: Source, given: Given, warn: (line: string) => void): Promise<Past> {
  const reporting = reportingCaveats(source, warn)
  // kubectl prints the caveats of each response. Other programs hide them, so they get those of the whole cluster.
  const asked = path.basename(given.program[0] ?? '') === 'kubectl' ? source : reporting
  const { name: cluster } = await chosenCluster(asked, given.cluster)
  const state = await asked.request('apiResources', { cluster, at: given.at, epoch: given.epoch }).catch(withNearest)
  // A type that is outside the scope is missing from discovery, so kubectl sends no request that could get a warning.
  reporting.report(state.caveats.filter(({ kind }) => kind === 'scope'))
  // A relative time would move on, and the revision keeps later commits out.
  const at = /^(now|\d+)$/.test(given.at) ? given.at : state.at
  const point = { cluster, at, epoch: state.epoch, revision: state.revision }
  return { ...state, cluster, objects: (query) => source.request('objects', { ...query, ...point }) }
}

function withNearest(error: unknown): never {
  const nearest = error instanceof AppError && problem.shape.nearest.safeParse(error.detail?.nearest).data
  if (!nearest) throw error
  const times = nearest.from && nearest.to ? `, from ${nearest.from} to ${nearest.to}` : ''
  const epoch = nearest.epoch > 1 ? ` of epoch ${nearest.epoch}` : ''
  const advice = `The nearest recorded revisions are ${nearest.fromRevision} to ${nearest.toRevision}${epoch}${times}.`
  throw new AppError(error.code, `${error.message.replace(/\.?$/, '.')} ${advice}`, { cause: error })
}
