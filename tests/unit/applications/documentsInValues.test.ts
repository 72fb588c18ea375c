import { isDeepStrictEqual } from 'node:util'
import { expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { objectMessageSummary, plainMessageSummary } from '@/lib/applications/messageSummary'
import { plainUpdate } from '@/lib/applications/plainSummary'
import { createDocumentComparer } from '@/lib/kubernetes/describe/documentChange'
import { seededRandom } from '../../support/generators/seededRandom'
import { writtenConfigMaps } from '../../support/history/writtenConfigMaps'
import { runCli } from '../../support/product/runCli'

const layout = 'only the layout changed'
const summaryOf = (before: string, after: string) => plainUpdate(Buffer.from(before), Buffer.from(after)).summary
const configMap = (text: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: {}, data: { file: text } })

const arn = (name: string) => `arn:aws:iam::111122223333:role/${name}`
const roles = ['admin', 'nodes-a', 'ci', 'nodes-b', 'viewer'].map((name) => ({
  rolearn: arn(name),
  username: name.startsWith('nodes') ? 'system:node:{{EC2PrivateDNSName}}' : name,
  groups: name.startsWith('nodes') ? ['system:bootstrappers', 'system:nodes'] : [name],
}))
const [fiveRoles, threeRoles] = [stringify(roles), JSON.stringify(roles.filter((_, at) => at % 2 === 0))]

it('names the roles that a reformatted document lost, in an entry, an annotation and a plain key', async () => {
  const { write, put, list, databaseUrl } = await writtenConfigMaps()
  for (const text of [fiveRoles, threeRoles]) {
    write('eksctl', 'aws-auth', { mapRoles: text })
    write('eksctl', 'noted', {}, { annotations: { roles: text } })
    put('/app/roles', Buffer.from(text))
  }
  const removed = `[${arn('nodes-a')}] removed, [${arn('nodes-b')}] removed`
  const updates = (await list()).filter(({ op }) => op === 'update')
  expect(updates.map(({ summary }) => summary)).toEqual([
    removed,
    `annotation roles: ${removed}`,
    `key mapRoles: ${removed}`,
  ])
  // A later redaction rule looks for old values only in summaries with this mark.
  for (const { marks } of updates) expect(marks).toContain('value-removed')

  for (const [key, path] of [
    ['/registry/configmaps/shop/aws-auth', 'data.mapRoles'],
    ['/app/roles', ''],
  ]) {
    const run = (...more: string[]) => runCli(['diff', key, ...more], { env: { DATABASE_URL: databaseUrl } })
    expect(JSON.parse((await run('--json')).out).documents).toMatchObject([
      {
        path,
        changes: [
          { op: 'remove', before: roles[1] },
          { op: 'remove', before: roles[3] },
        ],
      },
    ])
    const { out, err } = await run()
    expect(out).toContain(threeRoles.slice(2, 9))
    expect(err).toContain(`[rolearn=${arn('nodes-b')}] removed`)
  }
})

it.each([
  ['a: 1\nb: [x, y]\n', 'b:\n    - x\n    - y\na: 1\n'],
  ['a: 1\nb: text\n', '{"a": 1, "b": "text"}'],
  ['a: text\nb: ~\n', "---\na: 'text'\nb:\n"],
  ['# why\na:\n  b: 1\n', '# why\na:\n    b: 1\n'],
  ['a: 1\n---\nb: 2\n', '---\n{a: 1}\n---\nb:   2\n'],
  ['{"id":12345678901234567890}', '{ "id": 12345678901234567890 }'],
  ['p: [redacted, 8 B, fingerprint 0123456789abcdef]\n', '{"p": "[redacted, 8 B, fingerprint 0123456789abcdef]"}'],
])('says that only the layout changed from %j to %j', (before, after) => {
  expect(summaryOf(before, after)).toBe(layout)
  expect(objectMessageSummary(configMap(before), configMap(after))).toBe(`key file: ${layout}`)
})

it.each([
  ['a comment', 'a: 1 # old\n', 'a:  1 # new\n'],
  ['a lost comment', '# keep\na: 1\n', '{"a": 1}'],
  ['a moved comment', 'a: 1 # pin\nb: 2\n', 'a: 1\nb: 2 # pin\n'],
  ['a big integer', 'id: 123456789012345678901234\n', '{"id": 123456789012345678901235}'],
  ['a big integer in JSON', '{"id":123456789012345678901234}', '{"id": 123456789012345678901235}'],
  ['a long fraction', '{"a":0.10000000000000000001}', '{"a": 0.1}'],
  ['a version', 'v: 1.10\n', '{"v": 1.1}'],
  ['a type', 'port: 80\n', '{"port": "80"}'],
  ['a boolean of YAML 1.1', 'country: no\n', '{"country": "no"}'],
  ['an octal number', 'mode: 0644\n', '{"mode": 644}'],
  ['an empty text', 'a:\n', '{"a": ""}'],
  ['a repeated key', 'a: 1\na: 2\n', 'a: 2\n'],
  ['a repeated key in JSON', '{"a":1,"a":2}', '{"a": 2}'],
  ['a later document', 'a: 1\n---\nb: 2\n', 'a:  1\n'],
  ['documents that became a list', 'a: 1\n---\nb: 2\n', '- a: 1\n- b: 2\n'],
  ['an anchor', 'a: &x {b: 1}\nc: *x\n', 'a: {b: 1}\nc: {b: 1}\n'],
  ['an anchor that contains itself', 'a: &x [*x]\n', 'a:  &x [*x]\n'],
  ['a merge', '<<: {a: 1}\nb: 2\n', 'a: 1\nb: 2\n'],
  ['a tag', 'a: !Ref x\n', 'a:  x\n'],
  ['a final line break', 'a: |\n  x\n', 'a: |-\n  x\n'],
  ['an indentation', 'a:\n  b: 1\n  c: 2\n', 'a:\n  b: 1\nc: 2\n'],
  ['an order', '- a\n- b\n', '["b", "a"]'],
  ['a quantity', 'resources:\n  limits: {memory: 1Gi}\n', 'resources:\n  limits:\n    memory: 1024Mi\n'],
])('does not take %s for layout', (_, before, after) => {
  expect([summaryOf(before, after), summaryOf(after, before)]).not.toContain(layout)
})

it('says that only the layout changed if, and only if, readers of YAML 1.1 and 1.2 get equal data', () => {
  const random = seededRandom(174)
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]
  const scalars = [1, '1', 1.5, true, 'true', 'yes', null, 'null', '', 'text', 'a: b', '#', '0x1f', 'two\nlines', '"q"']
  const randomValue = (depth: number): unknown =>
    depth === 0
      ? pick(scalars)
      : pick([[randomValue(depth - 1), randomValue(0)], { k: randomValue(depth - 1), l: randomValue(0) }])
  const print = (value: unknown) =>
    pick([
      JSON.stringify(value),
      JSON.stringify(value, null, 2),
      stringify(value, { version: '1.1', indent: 4 }),
      stringify(value, { version: '1.1', collectionStyle: 'flow' }),
      stringify(value, { defaultStringType: 'QUOTE_SINGLE' }),
      stringify(value),
    ])
  const outcomes = new Set()
  for (let round = 0; round < 400; round++) {
    const value = { same: randomValue(2), other: pick(scalars) }
    const [before, after] = [print(value), print(random() < 0.5 ? value : { ...value, other: pick(scalars) })]
    if (before === after) continue
    const isEqual = ['1.1', '1.2'].every((version) =>
      isDeepStrictEqual(parse(before, { version }), parse(after, { version })),
    )
    expect(summaryOf(before, after) === layout, `${before}\n${after}`).toBe(isEqual)
    outcomes.add(isEqual)
  }
  expect(outcomes.size).toBe(2)
})

it('keeps a redacted value out of the summary of a document', () => {
  const hidden = (digit: string) => `password: [redacted, 8 B, fingerprint ${digit.repeat(16)}]\n`
  expect(summaryOf(hidden('0'), `${hidden('1')}pool: 5\n`)).toBe('password changed, pool unset → 5')
})

it.each([
  [fiveRoles, threeRoles, '[…] removed (2 times)'],
  ['db:\n  pool: 5\n  host: alpha\n', '{"db": {"pool": 20, "host": "beta"}}', 'db.pool 5 → 20, db.host changed'],
  ['users:\n  ada: x\n', 'users:\n  ada: x\n  hunter: two\n', 'users.… added'],
  ['- name: pin\n  value: 123\n', '[{"name": "pin", "value": 456}]', '[…].value changed'],
])('withholds the values and the new names of a document from a message', (before, after, expected) => {
  expect(plainMessageSummary('/app/file', Buffer.from(before), Buffer.from(after))).toBe(expected)
  expect(objectMessageSummary(configMap(before), configMap(after))).toBe(`key file: ${expected}`)
})

const swapped = (text: string, one: string, other: string) =>
  text.replace(new RegExp(`${one}|${other}`, 'g'), (found) => (found === one ? other : one))

it('names a swap of access that an edit in place accompanies', async () => {
  const { write, list } = await writtenConfigMaps()
  const edited = swapped(fiveRoles, arn('admin'), arn('ci')).replace('username: viewer', 'username: reader')
  for (const mapRoles of [fiveRoles, edited]) write('eksctl', 'aws-auth', { mapRoles })
  const [{ summary }] = await list()
  expect(summary).toMatch(/role\/(admin|ci)\].* more$/)
  expect(summaryOf(fiveRoles, edited)).toMatch(/role\/(admin|ci)\]/)
})

it('names each of two replaced roles', () => {
  const edited = fiveRoles.replace(arn('admin'), arn('eve')).replace(arn('ci'), arn('mallory'))
  expect(summaryOf(fiveRoles, edited)).toMatch(/eve.*mallory|mallory.*eve/)
})

const padding = '# A text of this length is not compared as a whole.\n'.repeat(8)
it.each([
  ['allow = a\ndeny = b\npool = 5\n', 'deny = b\nallow = a\npool = 6\n', 'pool 5 → 6, other lines moved'],
  ['host = a\nhost = b\n', 'host = c\nhost = d\n', 'host changed (2 times)'],
  ['pool = 5\n', 'pool = 6\nproxy:\n', 'pool 5 → 6, 1 line changed'],
  ['a = 1\nend\nb = 2\nend\n', 'c = 3\nend\na = 1\nend\nb = 2\nend\n', 'c unset → 3, 1 line changed'],
])('omits no change of a file that is not parsed, from %j to %j', (before, after, expected) => {
  expect(summaryOf(padding + before, padding + after)).toBe(expected)
})

it('says in a message that more than the named setting changed', () => {
  const [before, after] = ['allow = a\ndeny = b\npool = 5\n', 'deny = b\nallow = a\npool = 6\n']
  expect(objectMessageSummary(configMap(before), configMap(after))).toBe('key file: pool 5 → 6, other lines changed')
})

it('does not parse the times and counters that a program rewrites', () => {
  const status = (second: number) =>
    stringify({ groups: ['a', 'b'].map((name) => ({ name, probed: `2027-01-10T11:00:${second}Z` })) })
  expect(createDocumentComparer()(status(10), status(20))).toBeNull()
  expect(summaryOf(status(10), status(20))).toBe('groups.probed changed (2 times)')
})

it.each([
  ['{ada: x}', '{ada: x, hunter: two}'],
  ['{"ada": "x"}', '{ada: x, hunter: two}'],
  ['[{name: ada}]', '[{name: ada}, {name: hunter}]'],
  ['{"ada": 1}', '{"ada": 1, "hunter": 2, "b": 3, "c": 4, "d": 5, "e": 6}'],
])('withholds the new names when the line %s becomes %s', (before, after) => {
  expect(objectMessageSummary(configMap(before), configMap(after))).toMatch(/^key file(?!.*hunter)/)
})
