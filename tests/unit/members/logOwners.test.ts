import { expect, it } from 'vitest'
import { underMemberNames } from '@/lib/members/logOwners'

const members = [
  { id: 'a1', name: 'kv-a' },
  { id: 'b1', name: 'kv-b@h1:2379' },
  { id: 'b2', name: 'kv-b@h2:2379' },
]

it.each([
  ['a unique name', 'kv-a', [undefined], ['kv-a']],
  ['an ID', 'b2', [undefined], ['kv-b@h2:2379']],
  ['an address', 'h1:2379', [undefined], ['kv-b@h1:2379']],
  ['a repeated name', 'kv-b', ['b1', undefined, 'b2'], ['kv-b@h1:2379', 'kv-b', 'kv-b@h2:2379']],
  ['a repeated name, of which one log has shown its ID', 'kv-b', ['b1', undefined], ['kv-b@h1:2379', 'kv-b']],
  ['a Pod', 'etcd-node-2', [undefined, 'b2'], ['kv-b@h2:2379', 'kv-b@h2:2379']],
  ["another member's name", 'kv-a', [undefined, 'b1'], ['kv-b@h1:2379', 'kv-b@h1:2379']],
  ["a member that later starts on another's data", 'kv-a', ['a1', 'b1'], ['kv-a', 'kv-a']],
  ['a process that is no member', 'kv-d', ['d1', undefined], ['kv-d', 'kv-d']],
])('assigns the lines of a source that is named after %s', (_, member, ids, names) => {
  const lines = ids.map((memberId) => ({ member, fields: { memberId } }))
  expect(underMemberNames(lines, members).map((line) => line.member)).toEqual(names)
})
