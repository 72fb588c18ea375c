import { expect, it } from 'vitest'
import { plainUpdate } from '@/lib/applications/plainSummary'
import { stored } from '../../support/redactedText'

it.each([
  ['limit: 10\na: b\n', 'limit: 99\na: b\n', 'limit 10 → 99'],
  [
    'db:\r\n  pool: 1\r\nweb:\r\n  pool: 2\r\n',
    'db:\r\n  pool: 2\r\nweb:\r\n  pool: 1\r\n',
    'db.pool 1 → 2, web.pool 2 → 1',
  ],
  [
    '[db]\ntimeout = "5s"\nold = 1\n',
    '[db]\nnew = 2\ntimeout = "9s"\n',
    'db.new unset → 2, db.timeout "5s" → "9s", db.old removed',
  ],
  ['one\ntwo\n', 'two\none\n', '2 lines changed'],
  ['password: hunter1\n', 'password: hunter2\n', 'password changed'],
  ['password: |\n  hunter1\n', 'password: |\n  hunter2\n', 'password changed'],
  ['tokens:\n- ada: hunter1\n', 'tokens:\n- ada: hunter2\n', 'tokens[0].ada changed'],
  ['- name: PASSWORD\n  value: hunter1\n', '- name: PASSWORD\n  value: hunter2\n', '[PASSWORD].value changed'],
  ['db = {pw="hunter1"}\n', 'db = {pw="hunter2"}\n', 'db changed'],
  ['aHVudGVyMQ==\n', 'aHVudGVyMg==\n', '1 line changed'],
])('summarizes the change from %j to %j', (before, after, summary) => {
  expect(plainUpdate(stored(before), stored(after)).summary).toBe(summary)
})
