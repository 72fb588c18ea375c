import path from 'node:path'
import { expect, it } from 'vitest'
import { isWebUiNeeded } from '../../../scripts/webUiNeeded.mjs'

it.each([
  [['unit/scripts/checkTarball', 'postgresql/store', 'integration/etcd/watch'], false],
  [['unit/members/sourceMatrix', 'integration/runtime/telemetry'], true],
  // These reach the product only through other modules.
  [['e2e/demo'], true],
  [['acceptance/operations'], true],
])('decides whether %j need the web UI', (names, isNeeded) => {
  expect(isWebUiNeeded(names.map((name) => path.resolve(import.meta.dirname, `../../${name}.test.ts`)))).toBe(isNeeded)
})
