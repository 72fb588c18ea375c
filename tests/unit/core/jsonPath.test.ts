import { describe, expect, it } from 'vitest'
import { parseJsonPath, pathText } from '@/lib/core/json/jsonPath'

const every = { every: true }

describe('JSON paths', () => {
  it.each([
    ['data', ['data']],
    ['$.data', ['data']],
    ['$', null],
    ['', null],
    ['spec.users[*].password', ['spec', 'users', every, 'password']],
    ['data.*', ['data', every]],
    ["data['db.url']", ['data', 'db.url']],
    ['data["a b"][0]', ['data', 'a b', 0]],
    ['[2].x', [2, 'x']],
    ['{.spec.password}', ['spec', 'password']],
    [' "{$.spec.password}" ', ['spec', 'password']],
    ['.spec.password', ['spec', 'password']],
    ['/spec/password', ['spec', 'password']],
    ['#/spec/password/', ['spec', 'password']],
    ['spec/password', ['spec', 'password']],
    ['/metadata/annotations/example.io~1a~0b', ['metadata', 'annotations', 'example', 'io/a~b']],
    ['.spec.users[].password', ['spec', 'users', every, 'password']],
    ['.spec.users[]?.password', ['spec', 'users', every, 'password']],
    ['spec.users.*.password', ['spec', 'users', every, 'password']],
    ['/spec/users/-/password', ['spec', 'users', every, 'password']],
    ['{.data.tls\\.crt}', ['data', 'tls.crt']],
    ['.data."tls.crt"', ['data', 'tls.crt']],
    ["data['it\\'s']", ['data', "it's"]],
    ['spec/template\\/x', ['spec', 'template/x']],
    ['{range .items[*]}{.x}{end}', null],
    ['spec.users[0:2].x', null],
    ['spec.a, spec.b', null],
    ['data..x', null],
    ['$..password', null],
    ['data[', null],
    ['data[?(@.x)]', null],
    ['data.', null],
    ['a b', null],
    ['x.'.repeat(40), null],
  ])('parses or rejects %s', (text, steps) => {
    expect(parseJsonPath(text)).toEqual(steps)
  })
  it.each(['{.spec.users[].password}', "data['db.url'][0]", "data['it\\'s']"])(
    'formats %s so that it parses to the same path',
    (text) => {
      const steps = parseJsonPath(text) ?? []
      expect(parseJsonPath(pathText(steps))).toEqual(steps)
    },
  )
})
