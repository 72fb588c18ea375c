// @module-tag k9s
// @module-tag terminal

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { sh } from '@/lib/format/shellQuote'
import { readRecordedLists } from '../support/history/recordedHistory'
import { program } from '../support/processes/programs'
import { untilValue } from '../support/until'
import { temporaryFolder } from '../unit/store/testDatabase'

/** The expected names and fields are from the lists that the snapshot's API server returned. */

const inProject = (file: string) => path.resolve(import.meta.dirname, '../..', file)

it('lets k9s browse and describe the objects of a snapshot', async () => {
  const lists = readRecordedLists()
  const inShop = (route: string) => lists[route].items.find(({ metadata }) => metadata.namespace === 'shop-prod')
  const [pod, deployment] = ['/api/v1/pods', '/apis/apps/v1/deployments'].map(inShop)
  const [definition] = lists['/apis/apiextensions.k8s.io/v1/customresourcedefinitions'].items
  const { group, names, versions } = definition.spec
  const [custom] = lists[`/apis/${group}/${versions[0].name}/${names.plural}`].items

  const HOME = temporaryFolder()
  // k9s would ask GitHub for its newest release.
  mkdirSync(path.join(HOME, 'k9s'))
  writeFileSync(path.join(HOME, 'k9s/config.yaml'), 'k9s:\n  skipLatestRevCheck: true\n')
  const asOf = [process.execPath, inProject('dist/etcdscope.js'), 'as-of']
  const snapshot = inProject('tests/fixtures/kubernetes/snapshot.db.gz')
  const line = sh`stty cols 200 rows 60; exec ${asOf} --snapshot ${snapshot} -- ${program('k9s')} --splashless -n shop-prod`
  const env = { PATH: process.env.PATH, HOME, TMPDIR: HOME, TERM: 'xterm', K9S_CONFIG_DIR: path.join(HOME, 'k9s') }
  const terminal = spawn('script', ['-qefc', line.text, '/dev/null'], { cwd: HOME, env })
  onTestFinished(() => void terminal.kill())
  let output = ''
  terminal.stdout.on('data', (chunk) => (output += chunk))
  /** A terminal program draws only what has changed, so the window is cleared by a change of view. */
  async function type(keys: string, ...expected: string[]) {
    output = ''
    terminal.stdin.write(keys)
    const shown = () => stripVTControlCharacters(output)
    await untilValue(`k9s to show ${expected}`, shown, (text) => expected.every((one) => text.includes(one)))
    expect(shown()).not.toMatch(/Ruroh|denied|Dial K8s/)
  }

  await type('', 'as-of-2026-11-22T', pod.metadata.name)
  await type('d', 'Describe', pod.status.podIP)
  await type(':deploy\r', 'UP-TO-DATE')
  await type('d', 'RollingUpdateStrategy', deployment.spec.template.spec.containers[0].image)
  await type(':nodes\r', lists['/api/v1/nodes'].items[0].status.nodeInfo.kubeletVersion)
  await type(`:${names.plural} all\r`, versions[0].additionalPrinterColumns[0].name.toUpperCase())
  await type('y', custom.metadata.uid)
  await type(':events\r', 'REASON', 'Normal')
  terminal.stdin.write(':quit\r')
  expect(await once(terminal, 'close')).toEqual([0, null])
})
