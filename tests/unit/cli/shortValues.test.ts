import { expect, it } from 'vitest'
import { sourceReaders } from '@/lib/alerts/quotes/sources'
import { cutTo } from '@/lib/cli/terminal/table'
import { shortPair, shortSummary } from '@/lib/format/shortSummary'
import { seededRandom } from '../../support/generators/seededRandom'
import { writtenConfigMaps } from '../../support/history/writtenConfigMaps'
import { runCli } from '../../support/product/runCli'

const image = (project: string, tag: string) =>
  `us-central1-docker.pkg.dev/${project}/microservices-demo/recommendationservice:${tag}`

it.each([
  [
    `image server: ${image('samples', 'v0.10.1')} → ${image('release', 'v0.10.2')}, replicas 2 → 3`,
    'image server: …/samples/…:v0.10.1 → …/release/…:v0.10.2, replicas 2 → 3',
  ],
  [
    `image a: sha256:${'1'.repeat(53)} → sha256:${'2'.repeat(53)}`,
    'image a: sha256:111111111111… → sha256:222222222222…',
  ],
  [
    `created, 2 replicas, image server: ${image('a', 'v1')}`,
    'created, 2 replicas, image server: …/recommendationservice:v1',
  ],
  ['url https://db.example.com/a → https://db.example.com/b', null],
  [`image a: sha256:${'1'.repeat(52)}2 → sha256:${'1'.repeat(53)}`, null],
  ['created, image web: registry.example.com/shop/web:1.4', null],
])('shortens %s', (summary, expected) => {
  expect(shortSummary(summary)).toBe(expected ?? summary)
})

it('leaves out only what both values have', () => {
  const random = seededRandom(174)
  const pick = (items: readonly string[]) => items[Math.floor(random() * items.length)]
  const partOf = () =>
    pick(['/', '/', ':', '.']) + pick(['registry', 'production', 'v1.2.3', 'x', '', 'checkout-service'])
  let shortened = 0
  for (let round = 0; round < 2000; round++) {
    const parts = Array.from({ length: 7 }, partOf)
    const edited = parts.flatMap((part) => (random() < 0.8 ? part : Array.from({ length: random() * 3 }, partOf)))
    const whole = [parts.join(''), edited.join('')]
    const short = shortPair(whole[0], whole[1])
    expect(short[0] === short[1]).toBe(whole[0] === whole[1])
    for (const side of [0, 1]) {
      const pattern = new RegExp(`^${short[side].split('…').map(RegExp.escape).join('(.+)')}$`)
      expect(whole[side]).toMatch(pattern)
      const omitted = pattern.exec(whole[side]).slice(1)
      if (omitted.length === 1) expect(whole[1 - side]).toContain(omitted[0])
      shortened += omitted.length
    }
  }
  expect(shortened).toBeGreaterThan(1000)
})

it('shows the namespace and the differing part of a stored summary on a narrow screen, and keeps it whole in JSON', async () => {
  const { write, list, databaseUrl } = await writtenConfigMaps()
  const namespace = 'online-boutique-production-eu'
  for (const version of ['v1', 'v2'])
    write(
      'ci',
      'recommendationservice-settings',
      { url: `https://api.payments.example.com/orders/${version}` },
      { namespace },
    )
  await list()
  const run = (...more: string[]) =>
    runCli(['changes', '--all', ...more], { env: { DATABASE_URL: databaseUrl }, columns: 99 })
  expect((await run()).out).toMatch(new RegExp(`cm/${namespace}/\\S*settings +url …/v1 → …/v2`))
  expect((await run('--json')).out).toContain('→ https://api.payments.example.com/orders/v2')
})

it('cuts the middle of one change, but the end of several', () => {
  expect(cutTo('image server: …/samples/…:v1 → …/release/…:v2', 30, 'summary')).toBe('image ser…:v1 → …/release/…:v2')
  expect(cutTo('replicas 2 → 3, timeout 10s → 30s', 20, 'summary')).toBe('replicas 2 → 3, tim…')
})

it('shortens a message only after it has hidden a token, which a part would no longer look like', async () => {
  const { write, list, reader, cluster } = await writtenConfigMaps()
  const values = ['Zk3Jq8Lw2Xv9Tb5Nc7/Hd4Rf6Gs1Mp0/aQ7w', 'Zk3Jq8Lw2Xv9Tb5Nc7/Hd4Rf6Gs1Mp0/bR8x']
  for (const at of [0, 1])
    write('ci', 'app', { build: values[at], url: `https://api.payments.example.com/orders/v${at}` })
  const [{ epoch, revision, summary }] = await list()
  const sent = async (withValues: boolean) =>
    (await sourceReaders.change({ reader, cluster, withValues, isSent: true }, [{ id: `e${epoch}-${revision}` }]))[0]
      .text
  expect(summary).toContain(values[1])
  expect(await sent(true)).toBe('build … → …, url …/v0 → …/v1')
  expect(await sent(false)).toBe('key build changed, key url changed')
})
