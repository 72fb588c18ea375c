import type { AnswerOf } from '../../contract'
import { ScopeError } from '../../core/errors'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { managedFieldsOption, printedWithoutManagedFields } from '../managedFields'
import { type KeyName, keyArgument, keyMeant, namespaceOption } from '../objectKey'
import { question } from '../question'
import type { Source } from '../source/source'
import type { Paint, Tone } from '../terminal/terminal'
import { visibleLines } from '../terminal/visibleText'
import { typedMoment } from '../typedMoment'

export const diff = question(
  {
    name: 'diff',
    summary: 'compare the value of a key at two points in time',
    about: 'Without --from, shows the latest change at or before --to.',
    arguments: { key: keyArgument },
    options: {
      from: { value: 'REV|TIME', help: 'a revision (12345) or a time (1h, yesterday, 2026-01-31 14:00)' },
      to: { value: 'REV|TIME', help: 'revision or time to compare with (default: now)' },
      ...namespaceOption,
      ...clusterOption,
      ...managedFieldsOption,
    },
    examples: [
      {
        line: 'etcdscope diff deploy/web -n shop --from yesterday',
        does: 'show how a Deployment changed since yesterday',
      },
      { line: 'etcdscope diff deploy/web -n shop --to 12345', does: 'show what revision 12345 changed' },
    ],
    exitCodes: { 0: 'no differences', 1: 'differences found', 4: 'configuration, database or server error' },
    failureCode: 4,
  },
  async ({ key, from, to, namespace, cluster, ...more }, { source, terminal, asJson, printJson }) => {
    const { name } = await chosenCluster(source, cluster)
    const meant = await keyMeant(source, name, key, namespace)
    const until = typedMoment(to, 'to')
    const moments =
      from === undefined
        ? await newestVersion(source, { ...meant, cluster: name }, until)
        : { from: typedMoment(from, 'from'), to: until }
    const answer = await source.ask('diff', { ...meant, ...moments, cluster: name })
    const isSame = answer.unified === '' && answer.changes.length === 0
    if (asJson) {
      await printJson(answer)
      return isSame ? 0 : 1
    }
    const unified = more['show-managed-fields'] ? answer.unified : await withoutManagedFields(answer)
    await terminal.write(painted(visibleLines(unified), terminal.paint))
    if (answer.truncated) terminal.note('The values are too large to compare completely. Use get to read each one.')
    return isSame || unified === '' ? 0 : 1
  },
)

/** Returns the revisions before and after the key's latest change, which may be a deletion. */
async function newestVersion(source: Source, of: KeyName & { cluster: string }, until: string | undefined) {
  const bound = /^\d+$/.test(until ?? '') ? { toRevision: until } : { to: until }
  const { items } = await source.ask('changes', { ...of, ...bound, limit: 2 })
  const [newest, before] = items
  if (newest === undefined)
    throw new ScopeError('NOT_FOUND', 'No version of this key was recorded at or before that point.')
  const { epoch, revision } = newest
  // A version can be read at its own revision even if history lacks the complete keyspace at that revision.
  const from = before?.epoch === epoch ? before.revision : String(BigInt(revision) - 1n)
  return { epoch, from, to: revision }
}

async function withoutManagedFields({ language, before, after, unified }: AnswerOf<'diff'>): Promise<string> {
  if (language !== 'yaml') return unified
  const { unifiedDiff } = await import('../../query/values/unifiedDiff')
  const [old, now] = unified.split('\n', 2).map((header) => {
    const [name = '', version] = header.slice('--- '.length).split('\t')
    return { name, ...(version !== undefined && { version }) }
  })
  if (old === undefined || now === undefined) return ''
  const sides = { before: old, after: now }
  return unifiedDiff(printedWithoutManagedFields(before), printedWithoutManagedFields(after), sides)
}

const tones: readonly (readonly [string, Tone])[] = [
  ['---', 'strong'],
  ['+++', 'strong'],
  ['@@', 'name'],
  ['-', 'bad'],
  ['+', 'good'],
]

function painted(unified: string, paint: Paint): string {
  const toneOf = (line: string) => tones.find(([start]) => line.startsWith(start))?.[1] ?? null
  return unified.replace(/^.+$/gm, (line) => paint(toneOf(line), line))
}
