import type { DoctorReport } from '../contract'
import { arrangeChecks, type Finding, findingLabels, loadLists } from '../format/doctor'
import { etcdctlSetup } from '../format/etcdctl'
import type { Terminal } from './terminal/terminal'
import { visibleText } from './terminal/visibleText'

/** Prints the results of the checks, the worst first. */
export function doctorText(name: string, report: DoctorReport, { paint, columns }: Terminal): string {
  const { counts, findings, unchecked, passed } = arrangeChecks(report)
  const width = Math.min(columns ?? Number.POSITIVE_INFINITY, 120)
  const paragraph = (label: string, text: string) => wrapped(`  ${label}`, visibleText(text), columns && width)
  const heading = (text: string) => `\n${paint('strong', text)}\n`

  function findingText({ status, title, details, why, fix, source }: Finding): string {
    const steps = fix.map(({ text, command }, at) => {
      // A command is never wrapped, so that it can be copied.
      const line = command === undefined ? '' : `            ${visibleText(command)}\n`
      return paragraph(at === 0 ? 'Fix:    ' : '        ', text) + line
    })
    return [
      `\n${paint(status === 'failed' ? 'bad' : 'warn', findingLabels[status].toUpperCase())}  ${paint('strong', title)}\n`,
      ...details.map((text) => paragraph('', text)),
      paragraph('Why:    ', why),
      ...steps,
      `  Source: ${source}\n`,
    ].join('')
  }

  const usesEtcdctl = findings.some(({ fix }) => fix.some(({ command }) => command?.startsWith('etcdctl')))
  const reasons = [...unchecked.map(({ titles, reason }) => `${titles}: ${reason}`), ...report.notes]
  return [
    `${paint('strong', visibleText(name))}: ${counts}\n`,
    ...findings.map(findingText),
    usesEtcdctl ? `\n${wrapped('', etcdctlSetup, columns && width)}` : '',
    ...(reasons.length > 0 ? [heading('Not checked'), ...reasons.map((text) => paragraph('- ', text))] : []),
    passed === '' ? '' : `\n${wrapped('Passed: ', `${passed}.`, columns && width)}`,
    ...(report.load ? loadLists(report.load) : []).flatMap(({ title, rows }) => [
      heading(title),
      ...rows.map(({ name: resource, text }) => `  ${text.padStart(12)}  ${visibleText(resource)}\n`),
    ]),
  ].join('')
}

/** Wraps at spaces, and indents the following lines to the end of the label. Without a width, it returns one line. */
function wrapped(label: string, text: string, width: number | null): string {
  const room = Math.max(20, (width ?? text.length + label.length) - label.length)
  const lines = text.match(new RegExp(`\\S.{0,${room - 1}}(?=\\s|$)|\\S+`, 'g')) ?? []
  return `${label}${lines.join(`\n${' '.repeat(label.length)}`)}\n`
}
