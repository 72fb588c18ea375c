// @module-tag etcd

import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { startHttpReceiver } from '../../support/alerts/httpReceiver'
import { startEtcd } from '../../support/etcd/etcdServer'
import { startProduct } from '../../support/product/product'
import { until } from '../../support/until'

const span = z.object({
  traceId: z.string(),
  spanId: z.string(),
  parentSpanId: z.string().optional(),
  name: z.string(),
})
type Span = z.infer<typeof span>
const traceExport = z.object({
  resourceSpans: z.array(
    z.object({
      resource: z.object({ attributes: z.array(z.object({ key: z.string(), value: z.looseObject({}) })) }),
      scopeSpans: z.array(z.object({ spans: z.array(span) })),
    }),
  ),
})

it('writes JSON logs and exports OTLP spans when configured, without keys, values or secrets', async () => {
  const receiver = await startHttpReceiver()
  const etcd = await startEtcd({ version: '3.4' })
  onTestFinished(() => etcd.stop())
  const product = await startProduct({
    ETCDCTL_ENDPOINTS: etcd.endpoints.join(','),
    ETCDSCOPE_CLUSTER: 'prod',
    ETCDSCOPE_ALLOW_PRIVATE_TARGETS: '1',
    ETCDSCOPE_LOG: 'json',
    OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_EXPORTER_OTLP_HEADERS: 'x-tenant=us',
    OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=test',
    OTEL_BSP_SCHEDULE_DELAY: '100',
  })
  onTestFinished(() => product.dispose())

  await etcd.etcdctl('put', 'app/hidden-key', 'hidden-value')
  const traceId = '0af7651916cd43dd8448eb211c80319c'
  await until('the value to be recorded', async () => {
    const headers = { traceparent: `00-${traceId}-b7ad6b7169203331-01` }
    return (await fetch(`${product.address}/api/v1/clusters/prod/value?key=app/hidden-key`, { headers })).ok
  })
  const post = (path: string, body: unknown) =>
    fetch(`${product.address}/api/v1${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })
  const target = { kind: 'webhook', url: `${receiver.url}/hidden-path`, secret: 'hidden-secret' }
  const channel = z.object({ id: z.string() }).parse(await (await post('/channels', { name: 'office', target })).json())
  await post(`/channels/${channel.id}/test`, {})

  const exported = () => receiver.requests.filter(({ path }) => path === '/v1/traces')
  const spansOf = (process: string): Span[] =>
    exported()
      .flatMap(({ body }) => traceExport.parse(JSON.parse(body)).resourceSpans)
      .filter(({ resource }) =>
        JSON.stringify(resource).includes(`"etcdscope.process","value":{"stringValue":"${process}"}`),
      )
      .flatMap(({ scopeSpans }) => scopeSpans.flatMap(({ spans }) => spans))
  const waitForSpan = (process: string, name: string) =>
    until(`a span ${name} of ${process}`, () => spansOf(process).find((one) => one.name === name))

  const request = await waitForSpan('web', 'GET /api/v1/clusters/{cluster}/value')
  expect(request).toMatchObject({ traceId, parentSpanId: 'b7ad6b7169203331' })
  // The request was repeated until the value was recorded, so any attempt's span can be the query's parent.
  await until('a query span within a request span', () => {
    const spans = spansOf('web')
    const requests = spans.filter(({ name }) => name === request.name).map(({ spanId }) => spanId)
    return spans.some(({ name, parentSpanId = '' }) => name === 'query value' && requests.includes(parentSpanId))
  })
  expect(await waitForSpan('web', 'notify webhook')).toMatchObject({
    traceId: (await waitForSpan('web', 'POST /api/v1/channels/{id}/test')).traceId,
  })
  const batch = await waitForSpan('collector', 'record batch')
  const write = (one: Span) => one.name === 'store transaction' && one.parentSpanId === batch.spanId
  await until('the batch to be written', () => spansOf('collector').some(write))
  await waitForSpan('alerts', 'store transaction')
  expect(exported()[0]?.headers['x-tenant']).toBe('us')
  expect(exported()[0]?.body).toContain('deployment.environment.name')
  expect(exported().some(({ body }) => body.includes('"key":"http.route"'))).toBe(true)

  expect(await product.stop()).toBe(0)
  const log = product.output.map((line) => z.looseObject({ process: z.string() }).parse(JSON.parse(line)))
  expect(log).toContainEqual(
    expect.objectContaining({ process: 'web', level: 'info', message: 'etcdscope is shutting down.' }),
  )
  const emitted = [...exported().map(({ body }) => body), ...product.output].join('\n')
  expect(emitted).not.toMatch(/hidden-(?:key|value|path|secret)/)
})
