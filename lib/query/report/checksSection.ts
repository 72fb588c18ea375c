import type { DoctorReport } from '../../contract'
import { arrangeChecks, findingLabels } from '../../format/doctor'
import { type Html, html, withCode } from './html'
import type { Mask } from './maskNames'

/** The results of the checks of `doctor`, for a report about saved files. */
export function checksSection(report: DoctorReport, mask: Mask): Html {
  const { counts, findings, unchecked, passed } = arrangeChecks(report)
  return html`<h2>Checks</h2>
<p>${counts}.</p>
${findings.map(
  ({ status, title, details, why, fix, source }) => html`<h3>${findingLabels[status]}: ${title}</h3>
<ul>${details.map((text) => html`<li>${mask(text)}</li>`)}</ul>
<p><b>Why it matters:</b> ${why}</p>
<p><b>Fix:</b> ${fix.map(({ text, command }) => html`${withCode(mask(text))} ${command ? html`<code>${mask(command)}</code> ` : null}`)}</p>
<p><small>Source: ${source}</small></p>`,
)}
${unchecked.length === 0 ? null : html`<h3>Not checked</h3><ul>${unchecked.map(({ titles, reason }) => html`<li>${titles}: ${withCode(mask(reason))}</li>`)}</ul>`}
${passed === '' ? null : html`<h3>Passed</h3><p>${passed}.</p>`}`
}
