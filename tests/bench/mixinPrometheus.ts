import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { freePorts } from '../support/network/freePorts'
import { startPrometheusProgram } from '../support/prometheus/prometheusPrograms'
import { untilValue } from '../support/until'

/** The default is the copy of etcd's monitoring mixin in Debian's etcd-server package. */
const ruleFile = process.env.ETCDSCOPE_TEST_RULE_FILE ?? '/usr/share/doc/etcd-server/op-guide/etcd3_alert.rules.yml.gz'

export const prometheusName = 'Prometheus'

export interface Monitored {
  readonly name: string
  readonly endpoints: readonly string[]
}

/** Starts a Prometheus that scrapes the clusters and evaluates the mixin, both at this interval. */
export async function startMixinPrometheus(parent: string, clusters: readonly Monitored[], interval = '15s') {
  const folder = await mkdtemp(path.join(parent, 'prometheus-'))
  const [bytes, rules] = [await readFile(ruleFile), path.join(folder, 'mixin.yml')]
  await writeFile(rules, ruleFile.endsWith('.gz') ? gunzipSync(bytes) : bytes)
  const [port] = await freePorts(1)
  const prometheus = await startPrometheusProgram('prometheus', port, folder, {
    global: { scrape_interval: interval, evaluation_interval: interval },
    rule_files: [rules],
    scrape_configs: clusters.map(({ name, endpoints }) => ({
      // The mixin selects the jobs whose names contain "etcd".
      job_name: `etcd-${name}`,
      static_configs: [{ targets: endpoints.map((url) => new URL(url).host) }],
    })),
  })
  const targetsUp = async () => {
    const { data } = await (await fetch(`${prometheus.url}/api/v1/query?query=sum(up)`)).json()
    return Number(data.result[0]?.value[1] ?? 0)
  }
  const targets = clusters.flatMap(({ endpoints }) => endpoints).length
  /** A Prometheus that scrapes nothing would look cheap. */
  const requireScrapes = () => untilValue(`Prometheus to scrape ${targets} members`, targetsUp, (up) => up === targets)
  return { ...prometheus, requireScrapes }
}
