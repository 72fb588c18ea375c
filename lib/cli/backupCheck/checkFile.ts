import { DamagedFile } from '../../archive/badFile'
import { type Snapshot, type SnapshotOptions, withSnapshot } from '../../archive/snapshot/readSnapshot'
import type { BackupReport, RestorePreview } from '../../contract'
import { errorMessage } from '../../core/errors'
import { timeOrNull } from '../../core/time/instant'
import type { History } from './compareWithHistory'
import { createContents } from './contents'
import {
  ageFindings,
  ageText,
  collapseFindings,
  dataAgeOf,
  encryptionFindings,
  type Finding,
  fileFindings,
} from './findings'
import { judgeContent } from './judgeContent'
import { restoreCommand } from './restoreCommand'

export interface CheckResult extends BackupReport {
  /** Null if the file could not be read. */
  readonly snapshot: Pick<Snapshot, 'version' | 'fileBytes' | 'hasChecksum' | 'alarms' | 'entry'> | null
  /** Null if the content was not compared. */
  readonly equalKeys: number | null
  /** The age of the data as a sentence. Null if the file could not be read. */
  readonly age: string | null
  readonly undo: RestorePreview | null
  /** Null unless the backup could be restored. */
  readonly restore: ReturnType<typeof restoreCommand> | null
}

export interface CheckOptions extends SnapshotOptions {
  readonly maxAgeMs?: number | undefined
  readonly acceptsFewerKeys?: boolean
  /** Receives the snapshot while it is open. */
  readonly inspect?: (snapshot: Snapshot) => void
  /** Receives the error that ended the check. */
  readonly onFailure?: (error: unknown) => void
}

/** Checks a backup, and compares it with the history if there is one. A failure becomes the verdict. */
export async function checkFile(file: string, history: History | null, options: CheckOptions): Promise<CheckResult> {
  let facts: Omit<CheckResult, 'verdict' | 'problems' | 'notes'> = {
    file,
    revision: null,
    epoch: null,
    keys: null,
    snapshot: null,
    equalKeys: null,
    age: null,
    undo: null,
    restore: null,
  }
  const findings: Finding[] = []
  const contents = createContents()
  async function judge(snapshot: Snapshot): Promise<void> {
    const { revision, keyspace, version, fileBytes, hasChecksum, alarms, entry } = snapshot
    const unleasedKeys = keyspace.size - contents.leased.size
    facts = { ...facts, revision: String(revision), keys: keyspace.size, unleasedKeys }
    facts = { ...facts, snapshot: { version, fileBytes, hasChecksum, alarms, entry } }
    options.inspect?.(snapshot)
    findings.push(...fileFindings(snapshot, contents, history))
    if (keyspace.size === 0) {
      // The file is intact, but a restore would delete everything.
      const isBehind = BigInt(history?.cluster.storedRevision ?? 0) > revision
      const text = 'The backup has no keys. It may be from a member that started with an empty data directory.'
      return void findings.push({ verdict: isBehind ? 'bad' : 'unknown', text })
    }
    facts = { ...facts, restore: restoreCommand(snapshot, contents.isKubernetes, history?.cluster) }
    if (history !== null) {
      const { verdict, problems, notes, equalKeys, undo } = await judgeContent(snapshot, history, options.signal)
      if (verdict !== 'good') findings.push(...problems.map((text) => ({ verdict, text })))
      findings.push(...notes.map((text) => ({ text })))
      facts = { ...facts, equalKeys, undo, epoch: undo?.epoch ?? null }
      if (undo !== null && !options.acceptsFewerKeys)
        findings.push(...(await collapseFindings(history, undo, unleasedKeys)))
    }
    const [age, nowMs] = [dataAgeOf(snapshot, contents, facts.undo), Date.now()]
    facts = { ...facts, age: ageText(age, nowMs), ...(age && { outdatedAt: timeOrNull(age.sinceMs) }) }
    findings.push(...ageFindings(age, options.maxAgeMs, nowMs), ...(await encryptionFindings(contents, history)))
  }
  try {
    await withSnapshot(file, { ...options, onRecord: contents.onRecord }, judge)
  } catch (error) {
    options.signal.throwIfAborted()
    options.onFailure?.(error)
    findings.push({ verdict: error instanceof DamagedFile ? 'bad' : 'unknown', text: errorMessage(error) })
  }
  const having = (verdict: Finding['verdict']) => findings.filter((one) => one.verdict === verdict)
  const [bad, unknown, notes] = [having('bad'), having('unknown'), having(undefined)]
  return {
    verdict: bad.length > 0 ? 'bad' : unknown.length > 0 ? 'unknown' : 'good',
    ...facts,
    problems: [...bad, ...unknown].map(({ text }) => text),
    notes: notes.map(({ text }) => text),
    restore: bad.every(({ isRestorable }) => isRestorable) ? facts.restore : null,
  }
}
