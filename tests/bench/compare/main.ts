/**
 * `npm run bench compare REF [name…]` measures this checkout and the commit REF in alternating rounds. It prints the
 * median of each and their ratio. The versions are observed only through /proc and the HTTP API, so REF can be any
 * release.
 */
import { median } from '../../../lib/core/median'
import { catchUp } from './catchUp'
import { demo } from './demo'
import { idle } from './idle'
import { kubernetesWrites } from './kubernetesWrites'
import { large } from './large'
import { randomText } from './randomText'
import { readers } from './readers'
import { buildVersions, type Figure } from './versions'

const scenarios = { kubernetes: kubernetesWrites, catchup: catchUp, idle, text: randomText, readers, large, demo }

const [ref, ...names] = process.argv.slice(2)
if (ref === undefined || names.some((name) => !Object.hasOwn(scenarios, name))) {
  console.error(`Usage: npm run bench compare REF [${Object.keys(scenarios).join('|')}]…`)
  process.exit(2)
}
const versions = buildVersions(ref)
const row = (name: string, ...cells: string[]) => console.log(name.padEnd(62), ...cells.map((cell) => cell.padStart(9)))
const digits = (value: number) => value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0)

row('Median of the rounds', versions[0].name, versions[1].name, 'ratio', 'target')
for (const [name, measure] of Object.entries(scenarios)) {
  if (names.length > 0 && !names.includes(name)) continue
  for (const figure of await measure(versions)) print(figure)
}

function print({ name, rounds, atMost, atLeast, ratioAtMost }: Figure): void {
  const [before, now] = rounds.map((values) => median(values))
  const limit = atMost ?? (ratioAtMost ?? Number.POSITIVE_INFINITY) * before
  const missed = now > limit || now < (atLeast ?? 0)
  const target = (atMost && `≤ ${atMost}`) ?? (atLeast && `≥ ${atLeast}`) ?? (ratioAtMost && `≤ ${ratioAtMost}×`) ?? ''
  row(name, digits(before), digits(now), `${(now / before).toFixed(2)}×`, target, missed ? 'MISS' : '')
  if (missed) process.exitCode = 1
}
