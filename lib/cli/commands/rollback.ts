import { basename } from 'node:path'
import { AppError, badRequest } from '../../core/errors'
import { contextNote, endpointNote } from '../../format/clusterCommands'
import { simplifiedDiffNote } from '../../format/diffNotes'
import { keptEditLines, keptHeading, unknownHeading, unknownLines } from '../../format/helmPreview'
import { isFileOptional } from '../../format/isFileOptional'
import { noPatchText, patchConflictText } from '../../format/patchConflict'
import { plural } from '../../format/units'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { type KeyArgument, keyArgument, resolveKey } from '../objectKey'
import { queryCommand } from '../queryCommand'
import { saveManifest, saveOnce } from '../saveRollback'
import { quietly, type Source } from '../source/source'
import { visibleLines } from '../terminal/visibleText'
import { epochOption, parseRevisionOrTime } from '../timeOptions'
import { colorizeDiff } from './diff'

const conflictCode = 4
const unsealedNote = 'The commands can contain credentials. The operator log records that they were opened.'

/** Everyone but an admin gets the rollback of the other fields. */
function unlessDenied(error: unknown): null {
  if (error instanceof AppError && error.code === 'PERMISSION_DENIED') return null
  throw error
}

export const rollback = queryCommand(
  {
    name: 'rollback',
    summary: 'prepare the rollback of a change, an object or a namespace',
    about:
      'Saves a manifest in the current directory, and prints its diff and the kubectl commands that apply it. ' +
      'For a key that is not a Kubernetes object, saves a transaction for etcdctl. ' +
      'The undo of an update keeps later edits, or reports a conflict. For an admin, it also restores sealed credentials. ' +
      "Without --undo or --at, rolls back the object's latest configuration change. etcdscope never writes to a cluster.",
    arguments: { key: { ...keyArgument, optional: true } },
    options: {
      undo: { value: 'REV', help: 'roll back the change that this revision made to KEY' },
      at: { value: 'REV|TIME', help: 'restore the whole state at a revision (12345) or a time (1h, 2026-01-31 14:00)' },
      ...epochOption,
      namespace: {
        short: 'n',
        value: 'NAME',
        help: 'the namespace of KIND/NAME, or without KEY the namespace to restore',
      },
      app: { value: 'NAME', help: 'restore only this application of the namespace' },
      patch: { help: 'save the undo as a JSON patch of only KEY, even if Helm or a sync made the change' },
      related: { help: 'also undo the writes that seem to be from the same command' },
      only: { help: 'undo only the plain key KEY, and not the other keys of its transaction' },
      'dry-run': { help: 'do not save the manifest' },
      ...clusterOption,
    },
    examples: [
      { line: 'etcdscope rollback deploy/web -n shop', description: "roll back a Deployment's latest change" },
      { line: 'etcdscope rollback deploy/web -n shop --undo 12345', description: 'undo only revision 12345' },
      { line: 'etcdscope rollback -n shop --at 1h', description: 'restore a namespace as it was an hour ago' },
    ],
    exitCodes: { [conflictCode]: 'the undo conflicts with a later change' },
  },
  async ({ key, undo, at, namespace, app, cluster, ...more }, { source, terminal, asJson, printJson }) => {
    if (undo !== undefined && at !== undefined) throw badRequest('--undo', 'Specify either --undo or --at, not both.')
    if (key === undefined && (namespace === undefined || at === undefined))
      throw badRequest('KEY', 'Specify KEY, or --namespace and --at.')
    if (key !== undefined && app !== undefined) throw badRequest('--app', 'Specify either KEY or --app, not both.')
    if (more.patch && (key === undefined || at !== undefined))
      throw badRequest('--patch', '--patch needs KEY, and cannot be used with --at.')
    if (more.related && (at !== undefined || more.patch))
      throw badRequest('--related', '--related cannot be used with --at or --patch.')
    if (more.only && at !== undefined) throw badRequest('--only', '--only cannot be used with --at.')
    const { name } = await chosenCluster(source, cluster)
    const keyName = key === undefined ? null : await resolveKey(source, name, key, namespace)
    const point =
      keyName !== null && undo === undefined && at === undefined
        ? await latestEdit(source, name, keyName)
        : { undo, epoch: more.epoch, at: parseRevisionOrTime(at, 'at') }
    const related = more.related ? 'true' : undefined
    const request = {
      cluster: name,
      ...(keyName ?? { namespace, app }),
      ...point,
      related,
      only: more.only ? 'true' : undefined,
    }
    const plain = await source.request('rollback', request)
    const needsSeals = more.patch ? plain.sealed && !plain.patch : plain.advice.some(({ kind }) => kind === 'sealed')
    const opened = needsSeals
      ? await source.request('rollback', { ...request, unseal: 'true' }).catch(unlessDenied)
      : null
    const response = opened ?? plain
    if (opened !== null) terminal.note(unsealedNote)
    const { file, commands, objects, advice, truncated, patch, commandTarget, notes, helm } = response
    const isPlain = notes !== undefined
    const hasConflict =
      more.patch && patch ? patch.conflicts.length > 0 : advice.some(({ kind }) => kind === 'conflict')
    const exitCode = hasConflict ? conflictCode : 0
    if (asJson) {
      await printJson(response)
      return exitCode
    }

    const printCommands = async (lines: string) => {
      if (commandTarget) terminal.note(visibleLines((isPlain ? endpointNote : contextNote)(commandTarget)))
      await terminal.write(visibleLines(`\n${lines}\n`))
      return exitCode
    }
    const reportConflict = (text: string) => terminal.note(visibleLines(`Conflict: ${text}`))
    if (more.patch) {
      if (patch?.file) await terminal.write(visibleLines(patch.file.text))
      for (const warning of patch?.advice ?? []) terminal.note(visibleLines(`Warning: ${warning.text}`))
      if (patch?.conflicts.length) {
        reportConflict(patchConflictText(patch))
        return conflictCode
      }
      if (patch?.file == null || patch.command === null)
        throw badRequest('--patch', noPatchText(response.noPatchReason))
      if (!more['dry-run']) {
        await saveOnce(patch.file.name, patch.file.text)
        terminal.note(`Saved ${patch.file.name}. Read it before you apply it.`)
      }
      return printCommands(patch.command)
    }
    await terminal.write(colorizeDiff(visibleLines(objects.map(({ unified }) => unified).join('')), terminal.paint))
    for (const note of notes ?? []) await terminal.write(visibleLines(`${note}\n`))
    if (objects.some(({ simplified }) => simplified)) terminal.note(simplifiedDiffNote)
    if (truncated) terminal.note(`The diff is incomplete.${file ? ' Read the file for the other objects.' : ''}`)
    const list = (heading: string, lines: readonly string[]) => {
      if (lines.length > 0) terminal.note(visibleLines([`${heading}:`, ...lines].join('\n  ')))
    }
    if (helm) {
      list(keptHeading, keptEditLines(helm))
      list(unknownHeading, unknownLines(helm))
    }
    for (const { kind, text } of advice)
      if (kind === 'conflict') reportConflict(text)
      else terminal.note(visibleLines(`Warning: ${text}`))
    if (hasConflict) terminal.note('To restore a whole version, use --at with that revision.')
    if (response.transaction && !more.only) terminal.note('To undo only this key of the transaction, use --only.')
    if (patch?.file && advice.some(({ kind }) => kind === 'later-changes'))
      terminal.note(`To keep the later changes, use --undo ${patch.revision} --patch.`)
    if (response.related && !more.related)
      terminal.note(`To also undo ${plural(response.related, 'related change')}, use --related.`)
    if (file !== null && !more['dry-run']) {
      const content = file.text ?? quietly(source).download('export', { ...file.exportQuery, cluster: name })
      await saveManifest(basename(file.name), content, JSON.stringify([name, keyName ?? { namespace, app }]))
      const use = isFileOptional({ file, commands }) ? 'The commands do not read it.' : 'Read it before you apply it.'
      terminal.note(visibleLines(`Saved ${file.name}. ${use}`))
    }
    if (commands.length > 0) return printCommands(commands.join('\n'))
    if (!hasConflict) terminal.note('There is nothing to apply.')
    return exitCode
  },
)

async function latestEdit(source: Source, cluster: string, keyName: KeyArgument) {
  const { items } = await quietly(source).request('changes', {
    cluster,
    ...keyName,
    significance: 'spec,metadata',
    limit: 100,
  })
  // Metadata that the control plane maintains is not a change that anyone wants to undo.
  const latest = items.find(
    ({ significance, manager }) => significance !== 'metadata' || manager !== 'kube-controller-manager',
  )
  if (latest === undefined) throw new AppError('NOT_FOUND', 'No configuration change of this key is recorded.')
  return { undo: latest.revision, epoch: latest.epoch }
}
