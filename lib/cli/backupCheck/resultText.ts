import { restorePreviewLines } from '../../format/restorePreview'
import { formatBytes, plural } from '../../format/units'
import type { Paint } from '../terminal/terminal'
import { visibleText } from '../terminal/visibleText'
import type { CheckResult } from './checkFile'

export interface UndoLinks {
  readonly compareUrl: string
  readonly exportCommand: string
}

const headings = { good: ['good', 'GOOD'], bad: ['bad', 'BAD'], unknown: ['warn', 'NOT CHECKED'] } as const

export function resultText(result: CheckResult, links: UndoLinks | null, paint: Paint): string {
  const { verdict, file, snapshot, revision, keys, equalKeys, problems, notes, age, undo, restore } = result
  const section = (heading: string, lines: readonly string[]) =>
    `${heading}\n${lines.map((line) => `  ${visibleText(line)}\n`).join('')}`
  const [tone, word] = headings[verdict]
  const facts = snapshot && [
    ...(snapshot.entry === null ? [] : [`The file that was read is ${snapshot.entry}.`]),
    `Revision ${revision}, ${plural(keys ?? 0, 'key')}, ${formatBytes(snapshot.fileBytes)}, etcd ${snapshot.version ?? 'of unknown version'}.`,
    ...(age === null ? [] : [age]),
    ...(verdict === 'bad' ? [] : [`The ${snapshot.hasChecksum ? 'checksum, pages' : 'pages'} and records are valid.`]),
    ...(!equalKeys ? [] : [`The recorded history agrees with ${plural(equalKeys, 'key')}.`]),
  ]
  const sections = [section(`${paint(tone, word)}: ${visibleText(file)}`, [...problems, ...(facts ?? []), ...notes])]
  if (undo && links) {
    const lines = [...restorePreviewLines(undo), `Compare: ${links.compareUrl}`, `Export: ${links.exportCommand}`]
    sections.push(section(paint('strong', 'What a restore would undo'), lines))
  }
  if (restore) sections.push(section(paint('strong', 'How to restore'), [restore.command, ...restore.notes]))
  return sections.join('\n')
}
