import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { temporaryFolder } from '../store/testDatabase'

it('the table generator adds definitions, and keeps fields that were removed', () => {
  const folder = temporaryFolder()
  const file = (name: string) => path.join(folder, name)
  const before = { Oven: { fields: { old: { type: 'string', id: 9 } } } }
  writeFileSync(file('descriptors.json'), JSON.stringify({ nested: { bakery: { nested: before } } }))
  writeFileSync(file('json-rules.json'), '{"bakery.Oven":{"old":{"json":"older"}}}')
  writeFileSync(
    file('generated.proto'),
    `syntax = "proto2"; package bakery; message Door {}
     message Oven { optional Door door = 1; optional int32 heat = 2; repeated string trays = 3; optional string note = 4; }`,
  )
  const fields = [
    'Door `json:",inline" protobuf:"bytes,1,opt,name=door"`',
    'Heat *int32 `json:"heat,omitempty" protobuf:"varint,2,opt,name=heat"`',
    'Trays []string `json:"shelves" protobuf:"bytes,3,rep,name=trays"`',
    'Note string `json:"note,omitempty" protobuf:"bytes,4,opt,name=note"`',
  ]
  writeFileSync(file('types.go'), `type Oven struct {\n\t${fields.join('\n\t')}\n}\n`)
  execFileSync(
    process.execPath,
    [path.resolve(import.meta.dirname, '../../../scripts/decodeTables.mjs'), folder, folder],
    { stdio: 'pipe' },
  )

  const read = (name: string) => JSON.parse(readFileSync(file(name), 'utf8'))
  expect(Object.keys(read('descriptors.json').nested.bakery.nested.Oven.fields)).toEqual(
    ['door', 'heat', 'trays', 'note', 'old'],
    { stdio: 'pipe' },
  )
  expect(read('json-rules.json')['bakery.Oven']).toEqual({
    door: { inline: true, kind: 'struct' },
    heat: { kind: 'ptr' },
    trays: { json: 'shelves', keepZero: true, kind: 'slice' },
    old: { json: 'older' },
  })
})
