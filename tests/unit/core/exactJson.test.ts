import { expect, it } from 'vitest'
import { stringifyExactJson } from '@/lib/core/json/exactJson'
import { measureJson } from '@/lib/core/json/measureJson'

it('writes a value that is too deep for JSON.stringify', () => {
  const inner = { text: 'a"\n', list: [1, null, true, [], {}], omitted: undefined, long: 9_007_199_254_740_993n }
  const deep = Array.from({ length: 50_000 }).reduce((value) => ({ a: [value] }), inner)
  const written = '{"text":"a\\"\\n","list":[1,null,true,[],{}],"long":9007199254740993}'
  expect(stringifyExactJson(deep)).toBe(`${'{"a":['.repeat(50_000)}${written}${']}'.repeat(50_000)}`)
})

it('measures the structure, but not the brackets and commas in strings', () => {
  const text = JSON.stringify({ a: [1, 2], b: '[[[,"{\n', c: '\\n' })
  expect(measureJson(text)).toMatchObject({ depth: 2, values: 6, lines: 7 })
})
