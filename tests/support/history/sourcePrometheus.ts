import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { PrometheusSeries } from './sourceRecording'

/** Serves recorded samples through Prometheus's query API. It supports only the forms of query that etcdscope sends. */
export async function serveSamples(series: readonly PrometheusSeries[]) {
  const server = createServer(async (request, response) => {
    const form = new URLSearchParams(await text(request))
    const result = evaluate(series, form.get('query') ?? '', Math.round(Number(form.get('time')) * 1_000))
    response.statusCode = result === null ? 400 : 200
    response.end(
      JSON.stringify(result === null ? { error: `Unsupported: ${form.get('query')}` } : { data: { result } }),
    )
  })
  // On a busy machine, the server could otherwise close an idle connection just as the client reuses it.
  server.keepAliveTimeout = 0
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => void server.close() }
}

function evaluate(series: readonly PrometheusSeries[], query: string, atMs: number) {
  const parts = /^(?:(last|max)_over_time\()?(\w*)\{(.*)\}\[(\d+)s\]\)?( > 0)?$/.exec(query)
  if (parts === null) return null
  const [, aggregate, name, matchers = '', seconds, isPositive] = parts
  const tests = [...`${name && `__name__="${name}",`}${matchers}`.matchAll(/(\w+)=(~?)("(?:\\.|[^"\\])*")/g)].map(
    ([, label = '', isPattern, quoted = '']) => {
      const wanted = JSON.parse(quoted)
      const pattern = isPattern ? new RegExp(`^(?:${wanted})$`) : null
      return ({ labels: { [label]: value = '' } }: PrometheusSeries) => pattern?.test(value) ?? value === wanted
    },
  )
  return series
    .filter((one) => tests.every((test) => test(one)))
    .flatMap(({ labels, samples }): object[] => {
      const inside = samples.filter(([sampleMs]) => sampleMs >= atMs - Number(seconds) * 1_000 && sampleMs <= atMs)
      const numbers = inside.map(([, value]) => value)
      const value = aggregate === 'max' ? Math.max(...numbers) : (numbers.at(-1) ?? 0)
      if (inside.length === 0 || (isPositive && value <= 0)) return []
      if (aggregate === undefined)
        return [{ metric: labels, values: inside.map(([ms, one]) => [ms / 1_000, `${one}`]) }]
      const metric = aggregate === 'max' ? { ...labels, __name__: undefined } : labels
      return [{ metric, value: [atMs / 1_000, `${value}`] }]
    })
}
