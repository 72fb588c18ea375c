import { describe, expect, it } from 'vitest'
import { parseKeyPrefix, parseResource } from '@/lib/core/parse/selectors'

describe('parseResource', () => {
  it.each([
    ['Token', 'token', null],
    ['  "tokens" ', 'tokens', null],
    ['v1/Secret', 'secret', null],
    ['tokens.v1', 'tokens', null],
    ['core/v1/secrets', 'secrets', null],
    ['Tokens.example.io', 'tokens', 'example.io'],
    ['tokens.v1.example.io', 'tokens', 'example.io'],
    ['tokens.v1beta1.example.io', 'tokens', 'example.io'],
    ['example.io/tokens', 'tokens', 'example.io'],
    ['example.io/v1/Token', 'token', 'example.io'],
    ['/apis/example.io/v1/tokens', 'tokens', 'example.io'],
    ['example.io/v1, Kind=Token', 'token', 'example.io'],
    ['example.io/v1, Resource=tokens', 'tokens', 'example.io'],
    ['/v1, Kind=Secret', 'secret', null],
    ['apps/v1/deployments', 'deployments', 'apps'],
    ['deployments.apps', 'deployments', 'apps'],
    ['*', '*', null],
    ['*.example.io', '*', 'example.io'],
    ['tokens.*', 'tokens', null],
  ])('parses %s', (text, name, group) => {
    expect(parseResource(text)).toEqual({ name, group })
  })

  it.each(['', 'secret/db', 'pods/log', 'tokens, secrets', 'my token', 'example.io/tokens/shop/x', '/app', 'a_b'])(
    'rejects %j',
    (text) => expect(parseResource(text)).toBeNull(),
  )
})

it.each([
  ['/app/tokens/', 'app/tokens/'],
  ['app/tokens/', 'app/tokens/'],
  ['/app/tokens/*', 'app/tokens/'],
  ["'/app/tokens/**' ", 'app/tokens/'],
  ['^/app/tokens/.*', 'app/tokens/'],
  ['/app/tokens*', 'app/tokens'],
  ['/', ''],
  ['*', ''],
  ['/app/*/token', null],
])('parses the prefix %s as %j', (text, prefix) => {
  expect(parseKeyPrefix(text)).toBe(prefix)
})
