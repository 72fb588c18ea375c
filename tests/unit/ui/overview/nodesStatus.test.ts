import { expect, it } from 'vitest'
import { nodesStatus } from '@/app/_screens/managed/nodes'

const items = [{ name: 'worker-1' }]

it.each([
  [{ Current: 3, Unknown: 0 }, 'ok', ''],
  [{ Current: 2, Unknown: 0 }, 'warn', 'worker-1 is not ready'],
  [{ Current: 0, Unknown: 3 }, 'unknown', '3 unknown, 0 not ready'],
  [{ Current: 1, Unknown: 1 }, 'warn', '1 unknown, 1 not ready'],
])('summarizes three Nodes with the counts %j as %s', (counts, tone, detail) => {
  expect(nodesStatus({ counts: { ...counts, total: 3 }, items })).toMatchObject({ tone, detail })
})
