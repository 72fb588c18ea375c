import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { nodeVersionError } from '../../../scripts/checkNode.mjs'

const read = (file: string) => readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8')
const minimums: string[] = JSON.parse(read('package.json')).engines.node.match(/\d+\.\d+/g)

it('accepts the minimum of each range in `engines`, and rejects the versions outside them', () => {
  for (const version of [...minimums, '26.0']) expect(nodeVersionError(`${version}.0`)).toBeNull()
  for (const version of ['18.20.8', '20.18.3', '21.7.3', '22.11.0', '23.11.1'])
    expect(nodeVersionError(version)).toContain(`Node.js ${version} is not supported`)
})

it('states the same range in the error message and in the manual', () => {
  const [oldest, middle, newest] = minimums.map((version) => `${version.replace(/\.0$/, '')}+`)
  for (const text of [nodeVersionError('18.0.0'), read('README.md'), read('docs/reference/compatibility.md')])
    expect(text).toContain(`${oldest}, ${middle} or ${newest}`)
})
