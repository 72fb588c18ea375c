import type { ResponseOf } from '../../contract'
import { hasCaveat } from '../../contract/plain'
import { AppError } from '../../core/errors'
import { documentNote, leaseNote, notComparedNote, simplifiedDiffNote } from '../../format/diffNotes'
import type { UnifiedDiff } from '../../query/values/unifiedDiff'
import { clusterOption } from '../chosenCluster'
import { comparisonCodes } from '../comparisonCodes'
import {
  managedFieldsOption,
  printedWithoutCounters,
  printedWithoutLastApplied,
  printedWithoutManagedFields,
} from '../managedFields'
import { chosenKey, type KeyArgument, keyArgument, namespaceOption } from '../objectKey'
import { queryCommand } from '../queryCommand'
import { quietly, type Source } from '../source/source'
import type { Paint, Tone } from '../terminal/terminal'
import { visibleLines, visibleText } from '../terminal/visibleText'
import { epochOption, parseRevisionOrTime } from '../timeOptions'

export const diff = queryCommand(
  {
    name: 'diff',
    summary: 'compare the value of a key at two points in time, or in two environments',
    about:
      "Without --from, shows the latest change at or before --to. It leaves out generation, resourceVersion and kubectl's last-applied-configuration, unless nothing else changed or --show-managed-fields is set.",
    arguments: { key: keyArgument },
    options: {
      from: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      to: { value: 'REV|TIME', help: 'revision or time to compare with (default: now)' },
      with: { value: 'NAME', help: 'second cluster, which --to refers to', completes: 'cluster' },
      'with-namespace': { value: 'NAME', help: 'compare with the object of the same name in this namespace' },
      'with-key': { value: 'KEY', help: 'compare with this etcd key' },
      ...epochOption,
      ...namespaceOption,
      ...clusterOption,
      ...managedFieldsOption,
    },
    examples: [
      {
        line: 'etcdscope diff deploy/web -n shop --from yesterday',
        description: 'show how a Deployment changed since yesterday',
      },
      { line: 'etcdscope diff deploy/web -n shop --to 12345', description: 'show what revision 12345 changed' },
      {
        line: 'etcdscope diff deploy/web -n shop-staging --with-namespace shop',
        description: 'compare a Deployment in two namespaces',
      },
    ],
    exitCodes: comparisonCodes,
    failureCode: 4,
  },
  async ({ key, from, to, epoch, namespace, cluster, ...more }, { source, terminal, asJson, printJson }) => {
    const { name, keyName } = await chosenKey(source, { cluster, key, namespace })
    const until = parseRevisionOrTime(to, 'to')
    const second = { with: more.with, withNamespace: more['with-namespace'], withKey: more['with-key'] }
    const isLatest = from === undefined && Object.values(second).every((given) => given === undefined)
    const range = isLatest
      ? await latestChangeRange(source, { ...keyName, cluster: name, epoch }, until)
      : { from: parseRevisionOrTime(from ?? 'now', 'from'), to: until, epoch, ...second }
    const response = await source.request('diff', { ...keyName, ...range, cluster: name })
    const isComplete = response.caveats.length === 0 && !response.truncated && !response.incomparable
    const codeOf = (isSame: boolean) => (isSame && response.lease === undefined && isComplete ? 0 : 1)
    const unseen = notComparedNote(response.notCompared)
    if (unseen !== null) terminal.note(unseen)
    if (asJson) {
      await printJson(response)
      return codeOf(response.unified === '' && response.changes.length === 0)
    }
    const { unified, simplified }: UnifiedDiff = more['show-managed-fields']
      ? response
      : await diffWithoutManagedFields(response)
    await terminal.write(colorizeDiff(visibleLines(unified), terminal.paint))
    // `patch` ignores a line after the last hunk.
    if (response.lease !== undefined) await terminal.write(`${leaseNote(response.lease)}\n`)
    const isStatus = response.changes.every(({ path }) =>
      /^(status|metadata\.(resourceVersion|managedFields))\b/.test(path),
    )
    if (isLatest && to === undefined && isStatus && response.language === 'yaml') {
      const query = { ...keyName, cluster: name, epoch, significance: 'spec', limit: 1 }
      const [edit] = (await quietly(source).request('changes', query)).items
      if (edit !== undefined) terminal.note(`This is a status update. For the latest edit, add --to ${edit.revision}.`)
    }
    for (const document of response.documents ?? []) terminal.note(structureNote(document))
    if (simplified && !hasCaveat(response, 'limit')) terminal.note(simplifiedDiffNote)
    if (response.truncated) terminal.note('The values are too large to compare completely. Use get to read each one.')
    return codeOf(unified === '')
  },
)

const verbs = { add: 'added', remove: 'removed', replace: 'changed' } as const
const maxNamedFields = 20

/** The lines of a reformatted document all differ, so its changed fields are named after them. */
function structureNote(document: NonNullable<ResponseOf<'diff'>['documents']>[number]): string {
  const named = document.changes.slice(0, maxNamedFields).map(({ path, op }) => `${path || 'document'} ${verbs[op]}`)
  const rest = document.changes.length - named.length
  const fields = named.length > 0 && `${named.join(', ')}${rest > 0 ? ` and ${rest} more` : ''}.`
  return visibleText(
    `In ${document.path || 'the value'}: ${[fields, documentNote(document)].filter(Boolean).join(' ')}`,
  )
}

/** Returns the revisions before and after the key's latest change up to `until`. That change may be a deletion. */
export async function latestChangeRange(
  source: Source,
  of: KeyArgument & { cluster: string; epoch?: string | undefined },
  until: string | undefined,
) {
  const bound = /^\d+$/.test(until ?? '') ? { toRevision: until } : { to: until }
  const listed = await source.request('changes', { ...of, ...bound, limit: 2 })
  const [newest, before] = listed.items
  if (newest === undefined)
    throw new AppError('NOT_FOUND', 'No version of this key was recorded at or before that point.')
  const { epoch, revision } = newest
  // Prefer the revision of the key's previous version. `revision - 1` cannot be read if the history has a gap there.
  // After pruning, the stored version is not the previous one, and its diff would include the removed writes.
  const { removed = [] } = await quietly(source).request('history', { ...of, limit: 1 })
  const isPruned = removed.some((range) => range.epoch === epoch && range.beforeRevision === revision)
  const from = before?.epoch === epoch && !isPruned ? before.revision : String(BigInt(revision) - 1n)
  // Among changes that were not observed, the server names the revisions to choose from.
  return { epoch, from, to: until !== undefined && hasCaveat(listed, 'unobserved') ? until : revision }
}

function isBesideLastApplied({ path, before, after }: ResponseOf<'diff'>['changes'][number]): boolean {
  const names = path === 'metadata.annotations' ? Object.keys(before ?? after ?? {}) : [path]
  return names.some(
    (name) => !/^metadata\.(resourceVersion|managedFields|generation)\b|\/last-applied-configuration/.test(name),
  )
}

export async function diffWithoutManagedFields({
  language,
  before,
  after,
  unified,
  changes,
}: ResponseOf<'diff'>): Promise<UnifiedDiff> {
  if (language !== 'yaml') return { unified }
  const { unifiedDiff } = await import('../../query/values/unifiedDiff')
  const [old, now] = unified.split('\n', 2).map((header) => {
    const [name = '', version] = header.slice('--- '.length).split('\t')
    return { name, ...(version !== undefined && { version }) }
  })
  if (old === undefined || now === undefined) return { unified: '' }
  const sides = { before: old, after: now }
  const print = (yaml: string) =>
    printedWithoutManagedFields(
      changes.some(isBesideLastApplied) ? printedWithoutCounters(printedWithoutLastApplied(yaml)) : yaml,
    )
  return unifiedDiff(print(before), print(after), sides)
}

const tones: readonly (readonly [string, Tone])[] = [
  ['---', 'strong'],
  ['+++', 'strong'],
  ['@@', 'name'],
  ['-', 'bad'],
  ['+', 'good'],
]

export function colorizeDiff(unified: string, paint: Paint): string {
  const toneOf = (line: string) => tones.find(([start]) => line.startsWith(start))?.[1] ?? null
  return unified.replace(/^.+$/gm, (line) => paint(toneOf(line), line))
}
