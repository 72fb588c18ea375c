// @module-tag slow

import { expect, it } from 'vitest'
import { fieldsOf, resolveType, ruleOf } from '@/lib/kubernetes/decode/tables'
import descriptors from '@/lib/kubernetes/decode/tables/descriptors.json'
import { shown } from '../../support/redactedText'

/** The name of an object can be generated, so nothing but its place can clear it. */
const generated = 'c3f1b2a4-7d9e-4c55-8a10-2b6f0e9d7c41'

/** An object with every string field of a message, but without the maps, whose names are the user's. */
function filled(message: string, around: string[] = []) {
  const fields = Object.entries(fieldsOf(message) ?? {}).flatMap(([name, { type, rule, keyType }]) => {
    const inner = resolveType(message, type)
    if (keyType || (type !== 'string' && !inner) || around.includes(inner)) return []
    const value = type === 'string' ? generated : filled(inner, [...around, message])
    return [[ruleOf(message, name).json ?? name, rule === 'repeated' ? [value] : value]]
  })
  return Object.fromEntries(fields)
}

it('seals no fixed field of a built-in kind', () => {
  const kinds = Object.entries(descriptors.nested.k8s.nested.io.nested.api.nested)
    // The API server answers these reviews, and never stores them.
    .filter(([group]) => group !== 'authentication' && group !== 'authorization')
    .flatMap(([group, { nested }]) =>
      Object.entries(nested).flatMap(([version, { nested: messages = {} }]) =>
        Object.keys(messages)
          .filter((kind) => messages[kind].fields?.metadata && kind !== 'Secret' && !kind.endsWith('List'))
          .map((kind) => `k8s.io.api.${group}.${version}.${kind}`),
      ),
    )
  expect(kinds.length).toBeGreaterThan(100)
  const sealed = kinds.flatMap((kind) => shown(filled(kind)).match(/.{0,60}"%"/g) ?? [])
  expect([...new Set(sealed)]).toEqual([])
})
