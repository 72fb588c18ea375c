// @module-tag slow

import { expect, it } from 'vitest'
import { createRedactor } from '@/lib/applications'
import { mayBeCredential } from '@/lib/kubernetes/redact/credentials'
import { looksLikeToken } from '@/lib/kubernetes/redact/detect/tokenFormats'
import { protobufOf } from '../../support/generators/plantedCredentials'
import { seededRandom } from '../../support/generators/seededRandom'

const redactor = createRedactor({ prefixes: [], fingerprintKey: Buffer.alloc(32, 7) })
const key = Buffer.from('/registry/configmaps/shop/x')
const redact = (value: Buffer) => redactor.redact(redactor.subjectOf(key, value), value)

/** The same text as a plain value, in JSON with the escapes of Go and of APISIX, and in protobuf. */
const encodings = (text: string) => [
  Buffer.from(text),
  Buffer.from(JSON.stringify({ file: `a: b\n${text}\n` }).replaceAll('&', '\\u0026')),
  Buffer.from(JSON.stringify({ url: text }).replaceAll('/', '\\/')),
  protobufOf('v1', 'ConfigMap', 'k8s.io.api.core.v1.ConfigMap', { metadata: { name: 'a:b' }, data: { url: text } }),
  // In these, the tag of another field follows the text.
  protobufOf('v1', 'ConfigMap', 'k8s.io.api.core.v1.ConfigMap', {
    metadata: { name: 'x' },
    data: { url: text, z: '1' },
  }),
  protobufOf('v1', 'Pod', 'k8s.io.api.core.v1.Pod', {
    metadata: { name: 'x' },
    spec: {
      containers: [
        {
          name: 'main',
          env: [
            { name: 'A', value: text },
            { name: 'B', value: 'b'.repeat(40) },
          ],
        },
      ],
    },
  }),
]

it.each([
  ['https://SECRET@git.example/shop.git', 'Xk29fPq81LmZr47TbVw03NcY'],
  ['git+https://SECRET@git.example/shop.git', 'ghp_notARealTokenAtAll'],
  ['http://SECRET@git.example', 'f3a91c07be5d48e2a6c4d09b7e1f5a28'],
  ['https://SECRET@git.example', 'c3f1b2a4-7d9e-4c55-8a10-2b6f0e9d7c41'],
  ['https://SECRET:@git.example', 'glpat-notARealTokenAtAll'],
  ['https://a.example/hook?token=SECRET', 'pear'],
  ['https://a.example/hook?page=2&access_token=SECRET&sort=name', 'pear-tree'],
  ['wss://a.example/hook?api_key=SECRET', 'pear-tree'],
  ['shop:SECRET@tcp(db:3306)/shop?parseTime=true', 'pear'],
  ['--dsn=shop:SECRET@tcp(db)/shop', 'p@ar:tr/ee'],
  ['$(DB_USER):SECRET@unix(/run/mysql.sock)/shop', 'pear'],
  ['exporter:SECRET@(db:3306)/', 'pear'],
  ['shop:SECRET@/shop?parseTime=true', 'pear'],
  ['shop:SECRET@/shop', 'pear'],
  ['shop:SECRET@/shop', 'cGVhcnM='],
  ['shop:SECRET@(db:3306)/shop', 'pear='],
  ['shop:SECRET@/shop', "pear'"],
  ['root:SECRET@/', 'pear-tree'],
  ['root:SECRET@/?parseTime=true', 'pear'],
  ['root:SECRET@/$(DB)', 'pear'],
  ['shop:SECRET@tcp(db:3306)/shop', '-pear'],
  ['shop:SECRET@tcp(db:3306)/shop', '[pear'],
  ['shop:SECRET@tcp(db:3306)/shop', '42)pear'],
  ['mysql://shop:SECRET@tcp(db:3306)/shop', 'pear'],
])('redacts only the credential in %s', (template, secret) => {
  for (const value of encodings(template.replace('SECRET', secret))) {
    const stored = Buffer.from(redact(value) ?? 'nothing was redacted')
    const text = stored.toString().replaceAll('\\/', '/').replaceAll('\\u0026', '&')
    expect(text.replace(/\[redacted, \d+ B, fingerprint \w+\]/, 'SECRET')).toContain(template)
    expect(redact(stored)).toBeNull()
  }
})

it('redacts a parameter after a redacted part of the same URL', () => {
  expect(redactor.redactText('https://shop:pear@a.example?token=plum&password=peach')).not.toMatch(/pear|plum|peach/)
})

it('redacts a token in front of a dummy password', () => {
  expect(redactor.redactText('https://Xk29fPq81LmZr47TbVw03NcY:x-oauth-basic@git.example')).not.toContain('Xk29')
})

it.each([
  'ssh://git@git.example/shop.git',
  'git@git.example:shop/web.git',
  'https://user@git.example',
  'https://my-organization-2024@dev.azure.com/my-organization-2024/shop',
  'https://MyCompanyBuildAgentUser01@git.example',
  'https://firstnamelastname1985@git.example',
  'https://k8s-ec2-s3-i18n-deploy-bot@git.example',
  'https://ada.lovelace%40example.com@git.example',
  'https://$(GIT_TOKEN)@git.example https://{{token}}@git.example',
  'ssh://f3a91c07be5d48e2a6c4d09b7e1f5a28@git.example',
  'abfss://f3a91c07be5d48e2a6c4d09b7e1f5a28@shop.dfs.core.windows.net',
  'https://git.example/f3a91c07be5d48e2a6c4d09b7e1f5a28@v1',
  'https://a.example?page=2&page_token=abc123&nextToken=abc123&token_type=bearer&key=name',
  'https://a.example?token=$(TOKEN) https://a.example?token=$token https://a.example?token=YOUR_TOKEN',
  'https://a.example?token=true https://a.example?token=&a=b https://a.example?token=%s',
  'shop@tcp(db:3306)/shop,shop@tcp(replica:3306)/shop',
  'mysql://shop@tcp(db:3306)/shop',
  'jdbc:postgresql://db/shop?user=a&password=$(DB_PASSWORD)',
  'https://a.example?api_key=',
  'shop:[password]@tcp(db:3306)/shop [username[:password]@][protocol[(address)]]/dbname',
  'postgresql://shop@/shop shop@(db:3306)/shop shop:$(DB_PASSWORD)@/shop',
  'curl -F meta:file=@/tmp/report.json; ls web:logs/@(a|b)/',
  'alias:path=@/components',
  'alias:source=@/',
  "{name:'shop',alias:'@/components'}",
  'shop:@tcp(db:3306)/shop',
  'shop:$(DB_PASSWORD)@tcp(db:3306)/shop %s:%s@tcp(%s)/%s',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: These are shell variables.
  '${DB_USER:-shop}:${DB_PASSWORD}@tcp(db:3306)/shop',
  'mysql://shop:$(DB_PASSWORD)@tcp(db:3306)/shop',
])('keeps %s', (text) => {
  expect(encodings(text).map(redact)).toEqual(encodings(text).map(() => null))
})

it.each([
  ['postgresql://shop@/shop', true],
  ['shop:$(DB_PASSWORD)@/shop', true],
  ['shop:$(DB_PASSWORD)@(db:3306)/shop', true],
  ['alias:path=@/components', true],
  ["{name:'shop',alias:'@/components'}", true],
  ['postgresql://shop:pear@/shop', false],
  ['shop:pear@/shop', false],
  ['shop:pe"ar7@/shop', false],
  ['shop:cGVhcnM=@/shop', false],
  ['shop:pear=@(db:3306)/shop', false],
])('takes %s for a value without a credential: %s', (text, expected) => {
  expect(!mayBeCredential(text)).toBe(expected)
})

it.each([
  ['0123456789abcdef', 32],
  ['abcdefghijklmnopqrstuvwxyz234567', 52],
  ['abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789', 24],
  ['abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-', 40],
])('recognizes nearly all random tokens of %s with %i characters', (letters, length) => {
  const random = seededRandom(1)
  const token = () => Array.from({ length }, () => letters[Math.floor(random() * letters.length)]).join('')
  expect(Array.from({ length: 1_000 }, token).filter(looksLikeToken).length).toBeGreaterThan(950)
})

it('keeps compressed and encrypted values, whose bytes are random', () => {
  const random = seededRandom(2)
  const values = Array.from({ length: 20 }, () => Buffer.alloc(500_000).map(() => Math.floor(random() * 256)))
  expect(values.map(redact)).toEqual(values.map(() => null))
})
