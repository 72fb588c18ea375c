import type { VerifyResponse } from '../../../contract'
import { repairedText } from '../../../contract/history/repairs'
import { printKeyName } from '../../../core/text/printedKey'
import { formatUtc, plural } from '../../../format/units'
import { type Html, html } from '../html'
import { facts, lines } from './sheetParts'

/** In this file, a verification is null if the caller may not run one. `head` is the chain head in the export. */

const time = (iso: string) => formatUtc(Date.parse(iso))

/** It has passed only if it found no fault, and the chain that it checked has the export's head. */
export function verdictOf(verification: VerifyResponse | null): { hasPassed: boolean; text: string } {
  const without = (text: string) => ({ hasPassed: false, text })
  if (verification === null)
    return without('Not verified. A verification needs access to all namespaces, which the exporting account lacks.')
  if (!verification.ok) return without(`Verification failed. ${faultsOf(verification).join(' ')}`)
  if (verification.chain.holdsHead !== true) return without('Not verified. The history was empty.')
  return { hasPassed: true, text: 'Passed. The stored history matches its hash chain.' }
}

function faultsOf({ firstBad, chain, audit }: VerifyResponse): string[] {
  const faults: string[] = []
  if (firstBad !== null) {
    const { epoch, revision, toRevision, reason } = firstBad
    const where = toRevision === revision ? `revision ${revision}` : `revisions ${revision} to ${toRevision}`
    const key = (firstBad.key ?? firstBad.keyBase64) === undefined ? '' : `, key ${printKeyName(firstBad)}`
    faults.push(`The history is broken at ${where} of epoch ${epoch}${key}: ${reason}.`)
  } else if (chain.holdsHead === false) faults.push('The hash chain no longer contains the head of this export.')
  if (audit !== undefined && audit.firstBad !== null)
    faults.push(`The stored audit log is broken at page ${audit.firstBad}.`)
  return faults
}

export function verificationSection(verification: VerifyResponse | null, head: string | null): Html {
  const { hasPassed, text } = verdictOf(verification)
  const { purged, repairs = [], notChecked } = verification ?? {}
  return html`<h2>Verification</h2>
${facts([
  ['Result', html`<b>${text}</b>`],
  ['Head of the hash chain', head === null ? 'None' : html`<code>${head}</code>`],
  verification && hasPassed ? ['Checked', checkedText(verification)] : null,
  notChecked && hasPassed ? ['Not checked', notChecked] : null,
  purged ? ['Purged', `Values of ${plural(purged.changes, 'change')}, most recently at ${time(purged.lastAt)}`] : null,
  repairs.length > 0
    ? ['Repaired', lines(repairs.map((one) => `${time(one.at)}: revisions ${repairedText(one)}`))]
    : null,
])}
${
  head === null
    ? null
    : html`<p><small>Someone who can write to the database can rebuild the whole chain, and only a head that was saved earlier shows that. Keep this sheet, and check the history against it later with <code>etcdscope verify --head ${head}</code></small></p>`
}`
}

function checkedText({ checkedChanges, checkedValues, checkedAuthors = 0, chain, audit }: VerifyResponse): string {
  const counts = [plural(checkedChanges, 'change'), plural(checkedValues, 'value'), plural(chain.links, 'link')]
  const authors = audit
    ? ` ${plural(checkedAuthors, 'author')} against ${plural(audit.pages, 'page')} of the audit log.`
    : ''
  return `The whole history of the cluster, after the file was written: ${counts.join(', ')}.${authors}`
}
