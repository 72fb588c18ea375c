import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parseEnvText, readEnvFile } from '@/lib/config/envFile'

describe('parseEnvText', () => {
  it.each([
    ['A=b', 'b'],
    ['export A=b', 'b'],
    ['  A = b  ', 'b'],
    ['A=b # a comment', 'b'],
    ['A=pass#word', 'pass#word'],
    ['A="b c" # a comment', 'b c'],
    ['A=\'b "c" #d\'', 'b "c" #d'],
    ['A="b\\"c"', 'b"c'],
    ['A=C:\\new', 'C:\\new'],
    ['A="first\nsecond"', 'first\nsecond'],
    ['A=', ''],
  ])('parses %j', (line, value) => {
    expect(parseEnvText(`# before\r\n\r\n${line}\r\nB=1`)).toEqual([
      ['A', value],
      ['B', '1'],
    ])
  })

  it.each([
    ['A=1\nhunter2', '.env line 2 is not NAME=value.'],
    ['A="hunter2\nB=1', '.env line 1 has a quote that is not closed.'],
    ['A="b" hunter2', '.env line 1 has unexpected text after the closing quote.'],
  ])('rejects %j with its line number', (text, message) => {
    expect(() => parseEnvText(text)).toThrow(message)
  })
})

describe('readEnvFile', () => {
  let cwd = ''
  beforeAll(() => {
    cwd = mkdtempSync(join(tmpdir(), 'etcdscope-env-'))
  })
  afterAll(() => rmSync(cwd, { recursive: true, force: true }))

  it('applies known variables and gives the process environment precedence', () => {
    writeFileSync(join(cwd, '.env'), '\ufeffETCDCTL_ENDPOINTS=a:1\nPORT=9000\nNODE_OPTIONS=--inspect\nSLACK=x\n')
    const { env, others, used } = readEnvFile({ PORT: '9001', HOME: '/root' }, cwd)
    expect(env).toEqual({ PORT: '9001', HOME: '/root', ETCDCTL_ENDPOINTS: 'a:1' })
    expect(used).toEqual(['ETCDCTL_ENDPOINTS'])
    // Other variables are available only to settings that refer to them, such as urlEnv.
    expect(others).toEqual({ NODE_OPTIONS: '--inspect', SLACK: 'x' })
  })

  it('accepts a missing file', () => {
    expect(readEnvFile({ A: '1' }, join(cwd, 'none'))).toEqual({ env: { A: '1' }, others: {}, used: [] })
  })
})
