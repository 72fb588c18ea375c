import type { VerifyResponse } from '../../../contract'
import { exactBytes, formatCount, formatUtc, plural } from '../../../format/units'
import type { Header, Totals } from '../../evidence/formats'
import { type Html, html } from '../html'
import { htmlPage } from '../htmlPage'
import { countsSection, operationsSection } from './authorSections'
import type { AuthorTally } from './authorTally'
import type { Recording } from './readRecording'
import { recordingSection } from './recordingSection'
import { facts, lines } from './sheetParts'
import { verdictOf, verificationSection } from './verificationSection'

interface CoverSheet {
  readonly header: Header
  readonly totals: Totals
  readonly file: { readonly name: string; readonly bytes: number; readonly sha256: string }
  readonly recording: Recording
  /** Null if the caller is limited to namespaces. */
  readonly verification: VerifyResponse | null
  readonly tally: AuthorTally
  /** The authors that an admin has marked as automation. */
  readonly marked: readonly string[]
  readonly externalUrl: string | undefined
}

const time = (iso: string) => formatUtc(Date.parse(iso))

export function coverSheetPage(sheet: CoverSheet): string {
  const { header, verification, tally } = sheet
  const verdict = verdictOf(verification)
  return htmlPage(
    `Changes in ${header.cluster}: cover sheet`,
    html`<p><small>Created by etcdscope ${header.etcdscopeVersion} at ${time(header.exportedAt)}. All times are UTC. This sheet has names of users and objects, and no stored values.</small></p>
${verdict.hasPassed ? null : html`<p class="alarm"><b>${verdict.text}</b></p>`}
${exportSection(sheet)}
${recordingSection(header, sheet.recording)}
${verificationSection(verification, header.chainHead)}
${countsSection(tally, sheet.totals)}
${operationsSection(tally, header.cluster, sheet.externalUrl)}`,
  )
}

function exportSection({ header, totals, file, verification, marked }: CoverSheet): Html {
  const filters = [
    ...filterLines(header),
    ...(verification === null ? ['Only the namespaces that the exporting account may see'] : []),
  ]
  const estimated = totals.estimatedTimes > 0 ? `, ${formatCount(totals.estimatedTimes)} with an estimated time` : ''
  return html`<h2>The export</h2>
${facts([
  ['Period', `${header.from === null ? 'The start of the history' : time(header.from)} to ${time(header.to)}`],
  ['Filter', filters.length > 0 ? lines(filters) : 'None'],
  marked.length > 0 ? ['Marked as automation', `${marked.join(', ')}. They do not count as people.`] : null,
  ['File', html`<code>${file.name}</code>, ${exactBytes(file.bytes)}`],
  ['Contents', `${plural(totals.changes, 'change')}${estimated}`],
  ['SHA-256', html`<code>${file.sha256}</code>`],
])}
<p><small>To check that the file belongs to this sheet, compare its hash with the output of <code>sha256sum</code>, or of <code>Get-FileHash</code> in PowerShell. Do that before a spreadsheet saves the file.</small></p>`
}

/** A parameter without a label is shown by its name, so that no filter can be missing. */
const filterLabels: Readonly<Record<string, string>> = {
  prefix: 'Key prefix',
  key: 'Key',
  keyBase64: 'Key in base64',
  preset: 'Presets',
  resource: 'Resources',
  namespace: 'Namespaces',
  name: 'Name',
  manager: 'Field managers',
  user: 'User, client or address contains',
  author: 'Authors',
  op: 'Kinds of write',
  significance: 'Types of change',
  q: 'Search',
  epoch: 'Epoch',
  fromRevision: 'From revision',
  toRevision: 'To revision',
}

function filterLines({ filters: { people, ...filters }, automation, position }: Header): string[] {
  const textOf = (value: unknown) => [value ?? []].flat().join(', ')
  return [
    ...(automation
      ? [
          `Changes by people, which leaves out these users: ${automation.join(', ')}. A leading minus marks an exception.`,
        ]
      : []),
    ...Object.entries(filters).flatMap(([name, value]) =>
      textOf(value) ? `${filterLabels[name] ?? name}: ${textOf(value)}` : [],
    ),
    ...(position
      ? [`The changes that no earlier export of its series has. The next one continues from ${position}`]
      : []),
  ]
}
