// @module-tag actionlint

import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { program } from '../../support/processes/programs'

const lint = (input: string) => spawnSync(program('actionlint'), ['-'], { input, encoding: 'utf8' })

it.each([
  ['ci.yml', 'matrix.part', 'matrix.parts'],
  ['acceptance.yml', 'github.workflow', 'github.workflows'],
  ['release.yml', 'github.actor', 'github.actors'],
])('actionlint accepts %s and rejects a misspelled copy', (file, right, wrong) => {
  const workflow = readFileSync(new URL(`../../../.github/workflows/${file}`, import.meta.url), 'utf8')
  expect(lint(workflow)).toMatchObject({ status: 0, stdout: '' })
  expect(lint(workflow.replace(right, wrong)).stdout).toContain(`"${wrong.split('.')[1]}" is not defined`)
})
