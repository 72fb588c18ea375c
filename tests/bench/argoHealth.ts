import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { parseAllDocuments } from 'yaml'
import { readHealthScripts } from '../../lib/config/argoHealthChecks'
import { systemClock } from '../../lib/core/clock'
import { factsOf } from '../../lib/kubernetes/kinds/facts'
import { createLuaSandbox } from '../../lib/workloads/scripts/luaSandbox'
import { scriptFinder } from '../../lib/workloads/scripts/scriptedHealth'

/**
 * Compares etcdscope's health with the samples in Argo CD's resource_customizations, with and without Argo's scripts.
 * `--groups` selects API groups by their first letter. The default omits o to z. Those groups are a held-out test
 * set, on which the health rules were not tuned.
 *
 *   node --import @oxc-node/core/register tests/bench/argoHealth.ts DIRECTORY [--groups a-n] [--list]
 */

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { groups: { type: 'string', default: 'a-n' }, list: { type: 'boolean' } },
})
const [root] = positionals
if (root === undefined) throw new Error("Pass the path of Argo CD's resource_customizations directory.")

const read = (path: string) => parseAllDocuments(readFileSync(path, 'utf8'), { uniqueKeys: false })[0]?.toJS()
const samples = readdirSync(root, { withFileTypes: true })
  .filter((group) => group.isDirectory() && new RegExp(`^[${values.groups}]`).test(group.name))
  .flatMap(({ name }) => readdirSync(join(root, name), { recursive: true }).map((file) => join(root, name, `${file}`)))
  .filter((file) => file.endsWith('health_test.yaml'))
  .flatMap((file) =>
    read(file).tests.map((test) => {
      const path = join(dirname(file), test.inputPath ?? test.inputpath)
      return { path, object: read(path), expected: test.healthStatus.status, message: test.healthStatus.message ?? '' }
    }),
  )

const scriptOf = scriptFinder(readHealthScripts({ subject: 'DIRECTORY', path: root }, process.cwd()))
const atMs = Date.now()
const results = await createLuaSandbox(systemClock)(
  samples.map(({ object }) => ({ source: scriptOf(object) ?? '', object, atMs })),
)

for (const withScripts of [true, false]) {
  const scored = samples.map((sample, at) => {
    const { object } = sample
    const resource = `${object.kind.toLowerCase()}s.${object.apiVersion.split('/')[0]}`
    const facts = factsOf(resource, object, atMs, null, [], withScripts ? results[at] : null)
    return { ...sample, actual: facts?.health.health ?? 'not listed', detail: facts?.health.message }
  })
  const wrong = scored.filter(({ expected, actual }) => expected !== actual)
  const agreeing = scored.length - wrong.length
  const degraded = scored.filter(({ expected }) => expected === 'Degraded')
  const percent = ((100 * agreeing) / scored.length).toFixed(1)
  console.log(
    `${withScripts ? 'With' : 'Without'} scripts: ${agreeing} of ${scored.length} agree (${percent} %).`,
    `${degraded.filter(({ actual }) => actual === 'Healthy').length} of ${degraded.length} Degraded samples are Healthy.`,
  )
  for (const { path, expected, actual, detail } of values.list ? wrong : [])
    console.log(`  ${path}: expected ${expected}, got ${actual} (${detail})`)
}

const sameOutput = samples.filter(({ expected, message }, at) => {
  const result = results[at]
  return (
    result?.health === (expected === 'Missing' ? 'Degraded' : expected) && (result.message ?? '') === message.trim()
  )
})
console.log(`The scripts alone: ${sameOutput.length} of ${samples.length} have the expected status and message.`)
