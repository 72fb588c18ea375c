/**
 * `npm run bench compare REF [name…]` runs this checkout and the commit REF at the same time. It prints the median of
 * each, and the median of their ratios in each round. The versions are observed only through /proc and the HTTP API, so
 * REF can be any release. With `alone` in place of REF, only the checkout runs, and its absolute targets are checked.
 */
import { median } from '../../../lib/core/median'
import { catchUp } from './catchUp'
import { demo } from './demo'
import { idle } from './idle'
import { kubernetesWrites } from './kubernetesWrites'
import { large } from './large'
import { randomText } from './randomText'
import { readers } from './readers'
import { buildVersion, type Figure, thisCheckout } from './versions'

const scenarios = { kubernetes: kubernetesWrites, catchup: catchUp, idle, text: randomText, readers, large, demo }

const [ref, ...names] = process.argv.slice(2)
if (ref === undefined || names.some((name) => !Object.hasOwn(scenarios, name))) {
  console.error(`Usage: npm run bench compare REF|alone [${Object.keys(scenarios).join('|')}]…`)
  process.exit(2)
}
const isAlone = ref === 'alone'
const versions = isAlone ? [thisCheckout] : [buildVersion(ref), thisCheckout]
const row = (name: string, ...cells: string[]) => console.log(name.padEnd(62), ...cells.map((cell) => cell.padStart(9)))
const digits = (value: number) => value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0)

row('Median of the rounds', ...versions.map(({ name }) => name), ...(isAlone ? [] : ['ratio']), 'target')
for (const [name, measure] of Object.entries(scenarios)) {
  if (names.length > 0 && !names.includes(name)) continue
  for (const figure of await measure(versions)) {
    const { cells, isMissed } = isAlone ? resultAlone(figure) : resultCompared(figure)
    row(figure.name, ...cells, isMissed ? 'MISS' : '')
    if (isMissed) process.exitCode = 1
  }
}

function resultAlone({ rounds: [values], atMost, atLeast }: Figure) {
  const value = median(values)
  const target = (atMost && `≤ ${atMost}`) ?? (atLeast && `≥ ${atLeast}`) ?? ''
  return { cells: [digits(value), target], isMissed: value > (atMost ?? value) || value < (atLeast ?? value) }
}

function resultCompared({ rounds: [before, now], ratioAtMost }: Figure) {
  const ratios = now.map((value, round) => value / before[round])
  const ratio = median(ratios)
  const target = ratioAtMost === undefined ? '' : `≤ ${ratioAtMost}×`
  const each = `(${ratios.map((one) => one.toFixed(2)).join(', ')})`
  return {
    cells: [digits(median(before)), digits(median(now)), `${ratio.toFixed(2)}×`, target, each],
    isMissed: ratio > (ratioAtMost ?? ratio),
  }
}
