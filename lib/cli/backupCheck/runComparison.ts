import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { DamagedArchive } from '../../archive/badFile'
import { saveSnapshot } from '../../archive/saveSnapshot'
import type { Snapshot } from '../../archive/snapshot/readSnapshot'
import { AppError, badRequest } from '../../core/errors'
import { plural } from '../../format/units'
import { chosenCluster } from '../chosenCluster'
import type { CommandContext } from '../command'
import { openSource } from '../source/openSource'
import { visibleJson, visibleText } from '../terminal/visibleText'
import { type CheckOptions, checkFile } from './checkFile'
import { type Copy, chooseCopy, differencesOf } from './chooseCopy'
import type { History } from './compareWithHistory'
import { fingerprintKeyOf } from './fingerprintKey'

type Flags = Record<'cluster' | 'server' | 'token' | 'save' | 'expect', string | undefined> & {
  asJson: boolean
  isUnanimous: boolean
}

const maxListedKeys = 10

const limit =
  "A database lacks the writes that are only in its member's WAL, and those that only a lost member had. The copies do not show them."

/** Implements `etcdscope compare-copies`, and returns its exit code. */
export async function runComparison(files: readonly string[], flags: Flags, context: CommandContext): Promise<number> {
  const { terminal, env, abort } = context
  const { save, expect } = flags
  const expected = expect === undefined ? undefined : files.find((file) => resolve(file) === resolve(expect))
  if (expect !== undefined && expected === undefined)
    throw badRequest('--expect', '--expect must be one of the copies.')
  if (save !== undefined && existsSync(save)) throw badRequest('--save', `${save} exists. Rename it, and try again.`)

  const options = {
    env,
    signal: abort.signal,
    progress: terminal.progress,
    log: () => undefined,
    acceptsFewerKeys: true,
  }
  const history = await historyOf(flags, context)
  const copies: Awaited<ReturnType<typeof readCopy>>[] = []
  try {
    for (const file of files) copies.push(await readCopy(file, history, options))
  } finally {
    terminal.progress(null)
    await history?.source.close()
  }
  const { best, diverged, ...choice } = chooseCopy(copies, expected)
  const isOther = best !== null && expected !== undefined && best.file !== expected
  const differences = differencesOf(copies).map(({ files, keys }) => ({
    files,
    count: keys.length,
    keys: keys.slice(0, maxListedKeys).map((key) => Buffer.from(key, 'latin1').toString().slice(0, 300)),
  }))
  const isSplit = flags.isUnanimous && (differences.length > 0 || copies.some(({ state }) => state !== 'intact'))
  const problem = isSplit
    ? 'Not every copy is intact and has the same data.'
    : isOther
      ? `That is not the expected copy, ${expected}.`
      : choice.problem
  const saved = best !== null && problem === null ? (save ?? null) : null
  if (best !== null && saved !== null) await saveSnapshot(best.file, saved, options)

  const items = copies.map((copy) => ({
    file: copy.file,
    state: diverged.includes(copy) ? 'diverged' : copy.state,
    revision: copy.revision === 0n ? null : String(copy.revision),
    keys: copy.revision === 0n ? null : copy.keys.size,
    notes: [
      ...copy.problems,
      ...(diverged.includes(copy) ? ['Its data differs from that of the other copies.'] : []),
      ...(copy.isConfirmed ? ['The recorded history agrees with it.'] : []),
    ],
  }))
  const lines = [
    ...items.flatMap(({ file, state, revision, keys, notes }) => [
      `${file}: ${state}${keys === null ? '' : `, revision ${revision}, ${plural(keys, 'key')}`}`,
      ...notes.map((note) => `  ${note}`),
    ]),
    ...differences.flatMap(({ files, count, keys }) => [
      `${files.join(' and ')} differ in ${plural(count, 'key')}${count > keys.length ? `, of which these are the first ${keys.length}` : ''}:`,
      ...keys.map((key) => `  ${key}`),
    ]),
    '',
    ...(best === null ? [] : [`The best copy is ${best.file}, with revision ${best.revision}.`, limit]),
    ...(problem === null ? [] : [problem]),
    ...(saved === null ? [] : [`It was saved as ${saved}.`]),
  ]
  const json = { best: best?.file ?? null, saved, problem, items, differences }
  await terminal.write(
    flags.asJson ? `${visibleJson(json, 2)}\n` : lines.map((line) => `${visibleText(line)}\n`).join(''),
  )
  return problem === null ? 0 : 1
}

/** etcdscope's server can be down together with the cluster, which must not stop a recovery. */
async function historyOf(flags: Flags, context: CommandContext): Promise<History | null> {
  if ((flags.cluster ?? flags.server) === undefined) return null
  const { terminal, env } = context
  let source: History['source'] | undefined
  try {
    source = await openSource(flags, context)
    const cluster = await chosenCluster(source, flags.cluster)
    return { source, cluster, fingerprintKey: fingerprintKeyOf(source, env), progress: terminal.progress }
  } catch (error) {
    await source?.close()
    if (!(error instanceof AppError)) throw error
    terminal.note(visibleText(`The copies are not compared with the history. ${error.message}`))
    return null
  }
}

async function readCopy(file: string, history: History | null, options: CheckOptions) {
  const keys = new Map<string, [bigint, string]>()
  let isTransferBroken = false
  let provenKeys: Copy['provenKeys']
  const onLimited = (proven: ReadonlySet<string>) => {
    provenKeys = proven
  }
  const result = await checkFile(file, history && { ...history, onLimited }, {
    ...options,
    inspect(snapshot: Snapshot) {
      for (const [key, position] of snapshot.keyspace) {
        const { modRevision, value } = snapshot.read(position)
        keys.set(key, [modRevision, createHash('sha256').update(value).digest('base64')])
      }
    },
    onFailure(error) {
      isTransferBroken = error instanceof DamagedArchive
    },
  })
  const isUnread = isTransferBroken || (result.verdict === 'unknown' && result.snapshot === null)
  const state: Copy['state'] = isUnread ? 'unread' : result.restore === null ? 'damaged' : 'intact'
  const isConfirmed = state === 'intact' && result.undo !== null
  return {
    file,
    state,
    revision: BigInt(result.revision ?? 0),
    isConfirmed,
    provenKeys,
    keys,
    problems: result.problems,
  }
}
