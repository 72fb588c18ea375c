import { metricCatalogue } from '../../lib/contract'

/** Generates an OpenMetrics file with the catalogue's metrics that `names` accepts. */
export function openMetrics({ members, scrapes, scrapeSeconds, fromSeconds, names }): {
  text: string
  samples: number
} {
  const parts: string[] = []
  let samples = 0
  for (const { name, kind } of metricCatalogue.values()) {
    if (!names(name)) continue
    parts.push(`# TYPE ${name.replace(/_total$/, '')} ${kind}`)
    for (let member = 1; member <= members; member++) {
      const labels = `instance="10.0.0.${member}:2379",job="etcd"`
      const bounds = ['0.001', '0.002', '0.004', '0.008', '0.016', '0.032', '+Inf']
      const series =
        kind === 'histogram'
          ? [
              ...bounds.map((le) => `${name}_bucket{${labels},le="${le}"}`),
              `${name}_sum{${labels}}`,
              `${name}_count{${labels}}`,
            ]
          : [`${name}{${labels}}`]
      for (const [at, one] of series.entries()) {
        for (let i = 0; i < scrapes; i++) {
          const value = kind === 'gauge' ? (i * 7_919) % 1_000 : i * Math.min(at + 1, bounds.length)
          parts.push(`${one} ${value} ${fromSeconds + i * scrapeSeconds}`)
        }
        samples += scrapes
      }
    }
  }
  return { text: `${parts.join('\n')}\n# EOF\n`, samples }
}
