import { median } from '../../lib/core/median'
import type { Figure } from './scenario'

/** Formats figures as a Markdown table. */

const row = (...cells: string[]) => `| ${cells.join(' | ')} |`
const rounded = (value: number) => value.toLocaleString('en', { maximumSignificantDigits: value < 10 ? 2 : 3 })
const ratioText = (ratio: number) => (Number.isFinite(ratio) ? `${ratio.toFixed(2)}×` : 'n/a')

export function tableHeader(commit?: string): string {
  const columns = commit ? [commit, 'Checkout', 'Ratio', 'Each round'] : ['etcdscope', 'Peer', 'Ratio']
  return `${row('Measurement', ...columns)}\n|---|${'---|'.repeat(columns.length)}`
}

export function tableRow({ name, unit, rounds, peer }: Figure): string {
  const values = [...rounds.flat(), ...(peer?.rounds ?? [])]
  if (!values.every((value) => Number.isFinite(value) && value >= 0)) throw new Error(`${name} is invalid: ${values}`)
  const cell = (all: readonly number[]) => `${rounded(median(all))}${unit.startsWith('%') ? '' : ' '}${unit}`
  const checkout = rounds.at(-1)
  if (rounds.length > 1) {
    const ratios = checkout.map((value, round) => value / rounds[0][round])
    return row(name, ...rounds.map(cell), ratioText(median(ratios)), ratios.map(ratioText).join(', '))
  }
  if (peer === undefined) return row(name, cell(checkout), '', '')
  return row(
    name,
    cell(checkout),
    `${peer.name}: ${cell(peer.rounds)}`,
    `${rounded(median(checkout) / median(peer.rounds))}×`,
  )
}
