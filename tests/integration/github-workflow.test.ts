// @module-tag actionlint

import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { program } from '../support/programs'

const workflow = readFileSync(new URL('../../.github/workflows/ci.yml', import.meta.url), 'utf8')
const lint = (input: string) => spawnSync(program('actionlint'), ['-'], { input, encoding: 'utf8' })

it('actionlint accepts the workflow and rejects a misspelled copy', () => {
  expect(lint(workflow)).toMatchObject({ status: 0, stdout: '' })
  expect(lint(workflow.replace('matrix.node', 'matrix.nodes')).stdout).toContain('"nodes" is not defined')
})
