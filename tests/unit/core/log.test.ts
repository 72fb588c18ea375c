import { afterEach, expect, it, vi } from 'vitest'
import { AppError } from '@/lib/core/errors'
import { logFailure, logLine, openLog } from '@/lib/core/log'

const originalConsole = { ...console }
const handlers = process.listeners('uncaughtException')
afterEach(() => {
  vi.restoreAllMocks()
  Object.assign(console, originalConsole)
  for (const added of process.listeners('uncaughtException')) {
    if (!handlers.includes(added)) process.off('uncaughtException', added)
  }
  openLog('web', 'text')
})

function captureWrites(stream: 'stdout' | 'stderr'): string[] {
  const lines: string[] = []
  vi.spyOn(process[stream], 'write').mockImplementation((text) => lines.push(String(text)) > 0)
  return lines
}

it('writes all output as JSON lines and omits error messages that may quote input', () => {
  const lines = captureWrites('stdout')
  openLog('collector', 'json')
  logLine('  watching  prod: http://127.0.0.1:2379')
  logLine('collector: prod: no endpoint answers', 'warn')
  logFailure('PORT must be a number.')
  console.info('\u001b[32m%s\u001b[0m', 'ready', { after: 3 })
  console.error('page failed:', new SyntaxError('"hunter2" is not valid JSON'))
  console.error(new AppError('NOT_FOUND', 'There is no such key.'))
  const records = lines.map((line) => JSON.parse(line))
  expect(records.map(({ level, message }) => [level, message.split('\n', 1)[0]])).toEqual([
    ['info', 'watching prod: http://127.0.0.1:2379'],
    ['warn', 'prod: no endpoint answers'],
    ['error', 'PORT must be a number.'],
    ['info', 'ready { after: 3 }'],
    ['error', 'page failed: SyntaxError'],
    ['error', 'There is no such key.'],
  ])
  expect(records.every(({ process, time }) => process === 'collector' && !Number.isNaN(Date.parse(time)))).toBe(true)
  expect(lines.join('')).not.toContain('hunter2')
})

it('prefixes text lines with the name of a child process', () => {
  const lines = captureWrites('stdout')
  openLog('alerts', 'text')
  logLine('another process evaluates the rules, standing by', 'warn')
  expect(lines).toEqual(['alerts: another process evaluates the rules, standing by\n'])
})
