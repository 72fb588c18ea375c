/**
 * Compares an imperfect control plane with a healthy one: the time until `connect` is live, and the requests of an idle
 * cluster with 500 CustomResourceDefinitions. BENCH_MEASURE_SECONDS sets how long the requests are counted.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startImperfectControlPlane } from '../support/kubernetes/imperfectControlPlane'
import { applyObjects } from '../support/kubernetes/imperfections'
import { type Product, startProduct } from '../support/product/product'
import { runCli } from '../support/product/runCli'
import { until } from '../support/until'
import { quantile, report } from './measure'

const measureSeconds = Number(process.env.BENCH_MEASURE_SECONDS ?? 600)
const faults = ['undecryptableSecret', 'deadWebhook'] as const
const paths = ['balanced', 'direct'] as const

const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-bench-'))
const file = (name: string) => path.join(folder, name)
const rules = [{ level: 'Metadata', users: paths }, { level: 'None' }]
const omitStages = ['ResponseStarted', 'ResponseComplete']
writeFileSync(file('policy.json'), JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', omitStages, rules }))
const plane = await startImperfectControlPlane({
  broken: ['unusualNames'],
  users: paths,
  apiserverFlags: [`--audit-policy-file=${file('policy.json')}`, `--audit-log-path=${file('audit.log')}`],
})

const untilLive = (product: Product, name: string) =>
  until(
    `${name} to be live`,
    async () => (await (await fetch(`${product.address}/api/v1/clusters/${name}`)).json()).state === 'live',
    600_000,
  )

async function connectSeconds(): Promise<number> {
  const product = await startProduct({ KUBECONFIG: plane.kubeconfig })
  try {
    const startedMs = performance.now()
    const env = { KUBECONFIG: plane.kubeconfig, DATABASE_URL: product.databaseUrl }
    const { code, err } = await runCli(['connect', '--context', plane.context], { env })
    if (code !== 0) throw new Error(err)
    await untilLive(product, plane.context)
    return (performance.now() - startedMs) / 1000
  } finally {
    await product.dispose()
  }
}

async function compareConnecting() {
  const medianOfThree = async () =>
    quantile([await connectSeconds(), await connectSeconds(), await connectSeconds()], 0.5)
  const healthy = await medianOfThree()
  await plane.break(...faults)
  const imperfect = await medianOfThree()
  await plane.repair(...faults)
  const detail = `${imperfect.toFixed(1)} s, against ${healthy.toFixed(1)} s when healthy`
  report('connect until live, imperfect', imperfect / healthy, '×', { bound: 1.5, sense: 'at most' }, detail)
}

const definition = (at: number) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `things${at}.g${at % 20}.example.com` },
  spec: {
    group: `g${at % 20}.example.com`,
    scope: 'Namespaced',
    names: { plural: `things${at}`, kind: `Thing${at}` },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
})

async function compareRequests() {
  await applyObjects(plane, ...Array.from({ length: 500 }, (_, at) => definition(at)))
  const clusters = paths.map((name) => {
    const config = JSON.parse(readFileSync((name === 'direct' ? plane.apiservers[0] : plane).kubeconfig, 'utf8'))
    config.users[0].user.token = `token-of-${name}`
    writeFileSync(file(name), JSON.stringify(config))
    return { name, kubernetes: { kubeconfig: file(name) } }
  })
  writeFileSync(file('etcdscope.yaml'), JSON.stringify({ clusters }))
  const product = await startProduct({ ETCDSCOPE_CONFIG: file('etcdscope.yaml') })
  try {
    for (const name of paths) await untilLive(product, name)
    // The window starts when both recordings have opened their watches.
    await sleep(15_000)
    const before = readFileSync(file('audit.log')).length
    await sleep(measureSeconds * 1000)
    const log = readFileSync(file('audit.log')).subarray(before).toString('utf8')
    const [balanced, direct] = paths.map((name) => log.split(`"username":"${name}"`).length - 1)
    const detail = `${balanced} requests in ${measureSeconds} s, against ${direct} on a direct path`
    report('idle requests with 500 CRDs, balanced', balanced / direct, '×', { bound: 2, sense: 'at most' }, detail)
  } finally {
    await product.dispose()
  }
}

try {
  await compareConnecting()
  await compareRequests()
} finally {
  await plane.stop()
  rmSync(folder, { recursive: true })
}
