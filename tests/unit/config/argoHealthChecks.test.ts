import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { withFileContents } from '@/lib/config/file/namedFile'
import { loadSettings } from '@/lib/config/loadSettings'
import { readFileVersions } from '@/lib/runtime/fileVersions'
import { scriptFinder } from '@/lib/workloads/scripts/scriptedHealth'
import { unusedScriptNotes } from '@/lib/workloads/scripts/scriptPatterns'

function installation(files: Record<string, string>) {
  const cwd = mkdtempSync(join(tmpdir(), 'etcdscope-argo-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, 'etc', path)), { recursive: true })
    writeFileSync(join(cwd, 'etc', path), text)
  }
  write('config.yaml', 'clusters: [{ name: prod, endpoints: ["http://127.0.0.1:1"] }]\nargoHealthChecks: checks\n')
  for (const [path, text] of Object.entries(files)) write(path, text)
  const load = () => loadSettings({ ETCDSCOPE_CONFIG: 'etc/config.yaml' }, { cwd }).clusters[0].healthScripts
  const scriptsOf = (...names: string[]) =>
    names.map((name) => scriptFinder(load())({ apiVersion: `${dirname(name)}/v1`, kind: name.split('/')[1] }))
  return { write, load, scriptsOf }
}

it('reads a directory, and prefers an exact name to a wildcard', () => {
  const { scriptsOf } = installation({
    'checks/README.md': '',
    'checks/_.example.com/_/health.lua': 'any',
    'checks/db.example.com/Widget/health.lua': '\ufeffwidget',
    'checks/db.example.com/Gadget/actions/discovery.lua': 'action',
  })
  expect(scriptsOf('db.example.com/Widget', 'db.example.com/Gadget', 'example.com/Widget', 'db.exampleXcom/A')).toEqual(
    ['widget', 'any', undefined, undefined],
  )
})

it('reads both kinds of key in argocd-cm', () => {
  const configMap = `apiVersion: v1
kind: ConfigMap
data:
  resource.customizations.health.example.com_Widget: split
  resource.customizations.useOpenLibs.example.com_Widget: "true"
  resource.customizations.health.all: all
  resource.customizations: |
    example.com/Widget:
      health.lua: combined
    "*.example.com/*":
      health.lua: wildcard
    example.com/Gadget:
      ignoreDifferences: x
`
  const { scriptsOf } = installation({ checks: configMap.replaceAll('\n', '\r\n') })
  expect(scriptsOf('example.com/Widget', 'db.example.com/Widget', 'example.com/Gadget')).toEqual([
    'split',
    'wildcard',
    'all',
  ])
})

it.each([
  'argo-cd: { configs: { cm: { resource.customizations.health.a.io_B: found } } }',
  'kind: Service\n---\nspec: { resourceHealthChecks: [{ group: a.io, kind: B, check: found }] }',
  '- { op: add, path: /spec/resourceHealthChecks, value: [{ group: a.io, kind: B, check: found }] }',
  ...['?.io/{A,B}', '[a-c].io/[!C]', '*B'].map(
    (glob) => `data: { resource.customizations: '"${glob}": { health.lua: found }' }`,
  ),
])('finds and matches the script in %s', (checks) => {
  expect(installation({ checks }).scriptsOf('a.io/B', 'a.io/C')).toEqual(['found', undefined])
})

it('names the scripts that will never run', () => {
  const unused = ['Service', 'apps/*', 'networking.k8s.io/Ingress', 'a.io/{B', 'a.io.B']
  const scripts = [...unused, '*/*', 'gateway.networking.k8s.io/Gateway'].map((pattern) => ({ pattern }))
  expect(unusedScriptNotes(scripts)).toEqual(unused.map((one) => expect.stringContaining(`for ${one} will never run`)))
})

it.each([
  [{}, 'which cannot be read: no such file'],
  [{ 'checks/resource_customizations/a.io/B/health.lua': 'x' }, 'Expected GROUP/KIND/health.lua'],
  [{ checks: 'data: { url: x }' }, 'which contains no health check'],
  [{ checks: 'return hs' }, 'which is not a ConfigMap'],
  [
    { checks: 'data:\n  resource.customizations: "a: ["' },
    'whose key resource.customizations is not valid YAML at line 1',
  ],
  [{ 'checks/a.io/B/health.lua': ' '.repeat(5 * 2 ** 20) }, 'larger than 4 MiB'],
])('rejects unusable health checks with the cause (%#)', (files, cause) => {
  expect(installation(files).load).toThrow(new RegExp(`line 2 .*argoHealthChecks points to checks, .*${cause}`))
})

it.each(['a.io/B', 'a.io/C', 'b.io/B'])(
  'notices a new script in %s, which a child process sees only after the reload',
  async (name) => {
    const { write, load } = installation({ 'checks/a.io/B/health.lua': 'old', 'checks/a.io/notes.txt': '' })
    const files = new Map()
    const before = withFileContents(files, load)
    const isUnchanged = async () => (await readFileVersions([...files.keys()])).match(files)
    expect(await isUnchanged()).toBe(true)
    write(`checks/${name}/health.lua`, 'new')
    expect(await isUnchanged()).toBe(false)
    expect(withFileContents(files, load)).toEqual(before)
    expect(load()).toContainEqual({ pattern: name, source: 'new' })
  },
)
