import type { Caveat } from '../../../contract'
import { timeOf } from '../../../core/time/instant'
import { lengthOf } from '../../../core/time/timeSpan'
import { caveatLine } from '../../../format/caveats'
import { formatUtc, plural } from '../../../format/units'
import { between } from '../../caveats/gapCaveats'
import type { Header } from '../../evidence/formats'
import { type Html, html } from '../html'
import type { Recording } from './readRecording'
import { facts, lines } from './sheetParts'

export function recordingSection(header: Header, { beganMs, scopes, caveats, audit }: Recording): Html {
  const isGap = ({ kind, from }: Caveat) => kind === 'gap' && from !== null
  const removed = caveats.filter(({ kind }) => kind === 'retention' || kind === 'expired')
  const gaps = [
    ...caveats.filter(isGap).map(({ text }) => text),
    ...header.gaps.map(
      ({ epoch, fromRevision, toRevision, reason, keyPrefixes }) =>
        `Revisions ${fromRevision} to ${toRevision} of epoch ${epoch}${keyPrefixes ? `, under ${keyPrefixes.join(', ')},` : ''} are not recorded: ${reason}.`,
    ),
  ]
  const stated = new Set(removed.map((one) => caveatLine(one, timeOf)))
  const warnings = header.warnings.filter((warning) => !stated.has(warning))
  const scopeLines = scopes.map(({ text, sinceMs }, at) => (at === 0 ? text : `From ${formatUtc(sinceMs)}: ${text}`))
  const or = (texts: readonly string[], otherwise: string) => (texts.length > 0 ? lines(texts) : otherwise)
  return html`<h2>What was recorded</h2>
${facts([
  ['Recording began', beganMs === null ? 'Nothing has been recorded.' : formatUtc(beganMs)],
  ['Scope', or(scopeLines, 'Nothing was recorded in this period.')],
  ['Gaps', or(gaps, 'None in the recorded part of this period.')],
  [
    'Retention',
    or(
      removed.map(({ text }) => text),
      'It has removed no change that this export would have.',
    ),
  ],
  ['Audit log', lines(auditLines(audit))],
  ['Warnings in the file', or(warnings, 'None.')],
])}`
}

function auditLines(audit: Recording['audit']): string[] {
  if (audit === null) return ['None. No author is known.']
  const { checked, uncovered } = audit
  if (checked === null)
    return ['Unknown. No recorded part of this period is old enough for its events to have arrived.']
  if (uncovered.reduce((sum, span) => sum + lengthOf(span), 0) >= lengthOf(checked))
    return [`It has no events ${between(checked)}, so the authors of that time are unknown.`]
  if (uncovered.length === 0)
    return [
      `It has events ${between(checked)}, without a pause of over five minutes.`,
      'The two minutes before this sheet was made are not checked, because their events may still arrive.',
    ]
  return [
    `It covers only a part of the period. Authors are unknown in ${plural(uncovered.length, 'interval')}:`,
    ...uncovered.map(({ fromMs, toMs }) => `${formatUtc(fromMs)} to ${formatUtc(toMs)}`),
  ]
}
