// @module-tag slow

import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { allSuites } from '@/scripts/testFiles.mjs'

const projectDir = path.resolve(import.meta.dirname, '../../..')
const { source } = JSON.parse(readFileSync(path.join(projectDir, '.ci/suites.json'), 'utf8'))
const names = ['first', 'second', 'last']
const passes = 'echo "3 passed, 0 failed"'

function temporaryFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'etcdscope-release-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

/** Operates a git repository in which each suite notes its name and then runs its script in `tests`. */
function openRepository(folder: string) {
  const env = { PATH: `${folder}/.cache/bin:${path.dirname(process.execPath)}:${process.env.PATH}`, HOME: folder }
  const identity = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com']
  const git = (...args: string[]) => execFileSync('git', [...identity, ...args], { cwd: folder, env, encoding: 'utf8' })
  const read = (file: string) => readFileSync(path.join(folder, file), 'utf8')
  function write(file: string, text: string, mode = 0o644) {
    mkdirSync(path.dirname(path.join(folder, file)), { recursive: true })
    writeFileSync(path.join(folder, file), text, { mode })
  }
  function commit(files: Record<string, string> = {}) {
    for (const [file, text] of Object.entries(files)) write(file, text)
    git('add', '--all')
    git('commit', '--quiet', '--message=Change')
  }
  function run(command: string, args: string[], variables = {}) {
    write('.cache/ran', '')
    const options = { cwd: folder, env: { ...env, ...variables }, encoding: 'utf8' as const }
    const { status, stdout, stderr } = spawnSync(command, args, options)
    return { status, stdout, stderr, ran: read('.cache/ran').split('\n').filter(Boolean) }
  }
  // Helm is the first program that packaging calls. This one ends the script there.
  write('.cache/bin/helm', '#!/bin/sh\necho helm >>.cache/ran\nexit 1\n', 0o755)
  return {
    folder,
    git,
    read,
    write,
    commit,
    check: (suites: string[] = [], variables = {}) =>
      run('node', ['scripts/release.mjs', 'check', ...suites], variables),
    status: () => run('node', ['scripts/release.mjs', 'status']),
    pack: () => run('bash', ['.ci/package', 'v1.0.0', 'example/etcdscope', '.cache/out']),
    results: () => JSON.parse(read('.ci/release-results.json')),
  }
}

/** Creates a repository with the project's scripts and its definition of the source. */
function createRepository(scripts: Record<string, string> = {}) {
  const repository = openRepository(temporaryFolder())
  for (const name of ['scripts', '.ci/package', '.gitignore'])
    cpSync(path.join(projectDir, name), path.join(repository.folder, name), { recursive: true })
  const release = names.map((name) => ({ name, command: `echo ${name} >>.cache/ran && bash tests/${name}` }))
  repository.git('init', '--quiet')
  repository.commit({
    '.ci/suites.json': JSON.stringify({ source, release, parts: [] }),
    'package.json': '{ "version": "1.0.0" }',
    'lib/main.ts': 'one',
    'deploy/helm/etcdscope/values.yaml': '',
    ...Object.fromEntries(names.map((name) => [`tests/${name}`, scripts[name] ?? passes])),
  })
  return repository
}

const refusal = (text: string) => ({ status: 1, ran: [], stderr: expect.stringContaining(text) })

describe('release:check', () => {
  it('runs the suites in order, and keeps the result and log of each', () => {
    const { check, status, results, read, git } = createRepository({ second: `echo problem >&2; ${passes}` })
    expect(status()).toMatchObject({
      status: 1,
      ran: [],
      stdout: 'first   missing\nsecond  missing\nlast    missing\n',
    })
    expect(check()).toMatchObject({ status: 0, ran: names })
    expect(results().second).toMatchObject({
      result: 'pass',
      commit: git('rev-parse', 'HEAD').trim(),
      date: expect.stringMatching(/^\d{4}-\d\d-\d\dT/),
      seconds: expect.any(Number),
      passed: 3,
      failed: 0,
    })
    expect(read('.cache/release/second.log')).toBe('problem\n3 passed, 0 failed\n')
    expect(status()).toMatchObject({ status: 0, ran: [] })
  })

  it('runs a part again after a file has moved into it', () => {
    const { check, commit, write } = createRepository()
    write('.cache/bin/npm', `#!/bin/sh\necho "$4" >>.cache/ran\n${passes}\n`, 0o755)
    const suites = (files: string) => {
      const parts = [
        { name: 'early', files },
        { name: 'late', files: 'e2e/' },
        { name: 'unit', files: 'unit/' },
      ]
      return { '.ci/suites.json': JSON.stringify({ source, release: [], parts }) }
    }
    commit({ ...suites('e2e/[a-d]'), ...Object.fromEntries(allSuites.map((name) => [`tests/${name}/s.test.ts`, ''])) })
    expect(check()).toMatchObject({ status: 0, ran: ['early', 'late', 'unit'] })
    commit(suites('e2e/[a-s]'))
    expect(check()).toMatchObject({ status: 0, ran: ['early', 'late'] })
  })

  it('stops at a failure, and resumes there', () => {
    const { check, commit, results } = createRepository({ second: 'echo "2 passed, 1 failed"; exit 1' })
    expect(check()).toMatchObject({ status: 1, ran: ['first', 'second'] })
    expect(results().second).toMatchObject({ result: 'fail', passed: 2, failed: 1 })
    commit({ 'tests/second': passes })
    expect(check()).toMatchObject({ status: 0, ran: ['second', 'last'] })
    expect(check()).toMatchObject({ status: 0, ran: [] })
    commit({ 'lib/main.ts': 'two' })
    expect(check()).toMatchObject({ status: 0, ran: names })
  })

  it('records and prints the names of the failures', () => {
    const record = "(await import('./scripts/failures.mjs')).recordFailure({ name: 'a.test.ts > b', isSetup: true })"
    const second = `node --input-type=module -e "${record}"; echo "2 passed, 1 failed"; exit 1`
    const { check, status, results } = createRepository({ second })
    check()
    expect(results().second.failures).toEqual(['Setup failed: a.test.ts > b'])
    expect(status().stdout).toContain('\n  Setup failed: a.test.ts > b\n')
    check(['last'])
    expect(results().last).not.toHaveProperty('failures')
  })

  it('writes a failure in the format that Biome requires of the committed file', () => {
    const record = "(await import('./scripts/failures.mjs')).recordFailure({ name: 'a.test.ts > b' })"
    const { check, read } = createRepository({ second: `node --input-type=module -e "${record}"; exit 1` })
    check()
    const input = read('.ci/release-results.json')
    expect(input).toContain('a.test.ts > b')
    const args = ['format', '--stdin-file-path=.ci/release-results.json']
    expect(execFileSync('node_modules/.bin/biome', args, { cwd: projectDir, input, encoding: 'utf8' })).toBe(input)
  })

  it('runs a named suite alone, even if it has passed', () => {
    const { check } = createRepository()
    expect(check(['last'])).toMatchObject({ status: 0, ran: ['last'] })
    expect(check(['last'])).toMatchObject({ status: 0, ran: ['last'] })
    expect(check(['lats'])).toMatchObject(refusal('There is no suite named lats. Use first, second, last.'))
  })

  it.each([
    ['skips a test', 'echo "2 passed, 0 failed, 1 skipped"'],
    ['runs no test', 'echo "0 passed, 0 failed"'],
    ['prints no totals', 'true'],
    ['fails after its tests', `${passes}; exit 2`],
  ])('fails a suite that %s', (_, first) => {
    const { check, results } = createRepository({ first })
    expect(check()).toMatchObject({ status: 1, ran: ['first'] })
    expect(results().first).toMatchObject({ result: 'fail', failed: 1 })
  })

  it('does not pass on variables that shorten the tests', () => {
    const { check, read } = createRepository({ first: `env | grep -E '^(ETCDSCOPE|SIMULATION)_'; ${passes}` })
    check(['first'], { SIMULATION_SEED: '1', ETCDSCOPE_TEST_SOAK_DAYS: '1', ETCDSCOPE_TEST_NO_SKIP: '0' })
    expect(read('.cache/release/first.log')).toBe('ETCDSCOPE_TEST_NO_SKIP=1\n3 passed, 0 failed\n')
  })

  it.each(['lib/main.ts', 'app/new.tsx'])('refuses an uncommitted %s', (file) => {
    const { check, write } = createRepository()
    write(file, 'two')
    expect(check()).toMatchObject(refusal(file))
  })

  it.each(['true', 'git -c user.name=Test -c user.email=test@example.com commit --all --message=Change'])(
    'records nothing if the source changes during a suite (%s)',
    (after) => {
      const { check, folder } = createRepository({ first: `echo two >lib/main.ts; ${after}; ${passes}` })
      expect(check()).toMatchObject({ status: 1, ran: ['first'], stderr: expect.stringContaining('The source') })
      expect(existsSync(path.join(folder, '.ci/release-results.json'))).toBe(false)
    },
  )
})

describe('.ci/package', () => {
  it('refuses a suite that is missing or has failed', () => {
    const { check, pack } = createRepository({ last: 'exit 1' })
    expect(pack()).toMatchObject(refusal('have not passed on this source: first, second, last.'))
    check()
    expect(pack()).toMatchObject(refusal('have not passed on this source: last.'))
  })

  it('refuses results from before a change to the source, even an uncommitted one', () => {
    const { check, pack, write, commit } = createRepository()
    check()
    write('deploy/Dockerfile', 'FROM scratch')
    expect(pack()).toMatchObject(refusal('The source has uncommitted changes.'))
    commit()
    expect(pack()).toMatchObject({ ...refusal('first, second, last'), stdout: expect.stringMatching(/^first +stale/) })
  })

  it('refuses the result of another command', () => {
    const { check, pack, read, commit } = createRepository()
    check()
    commit({ '.ci/suites.json': read('.ci/suites.json').replace('tests/second', 'tests/second --more') })
    expect(pack()).toMatchObject(refusal('have not passed on this source: second.'))
  })

  it('accepts a shallow clone of a rewritten history in which only docs, tests and results changed', () => {
    const { check, commit, git, folder } = createRepository()
    check()
    git('checkout', '--quiet', '--orphan', 'rewritten')
    commit({ 'docs/page.md': 'new', 'lib/README.md': 'new', 'tests/other': 'new' })
    const clone = temporaryFolder()
    git('clone', '--quiet', '--depth=1', `file://${folder}`, clone)
    expect(openRepository(clone).pack().ran).toEqual(['helm'])
  })
})
