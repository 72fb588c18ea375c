import { describe, expect, it } from 'vitest'
import { problem } from '@/lib/contract'
import { AppError, errorCodes } from '@/lib/core/errors'
import { methodProblem, problemOf } from '@/lib/http/problem'

const statuses: Record<(typeof errorCodes)[number], number> = {
  BAD_SETTING: 500,
  BAD_REQUEST: 400,
  NOT_FOUND: 404,
  NOT_COVERED: 409,
  UNREACHABLE: 503,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  TOO_MANY_REQUESTS: 429,
  TLS: 502,
  STORE_UNWRITABLE: 503,
  STORE_NEWER: 503,
  NOT_OWNER: 409,
  UNSUPPORTED: 501,
  INTERNAL: 500,
}

describe('the HTTP status', () => {
  it.each(errorCodes)('is defined for %s', (code) => {
    const result = problemOf(new AppError(code, 'One sentence.', { subject: 'thing' }))
    expect(problem.parse(result)).toMatchObject({ status: statuses[code], code })
  })
})

describe('a problem', () => {
  it('hides the message of an unexpected error', () => {
    const result = problemOf(new TypeError('Unexpected token s in {"password":"secret"}'))
    expect(JSON.stringify(result)).not.toContain('secret')
    expect(result).toMatchObject({ status: 500, code: 'INTERNAL' })
  })
  it('hides the message of an INTERNAL error', () => {
    expect(JSON.stringify(problemOf(new AppError('INTERNAL', 'row 17 of table x')))).not.toContain('row 17')
  })
  it('recognizes an AppError from another bundle', () => {
    const foreign = Object.assign(new Error('No such key.'), { name: 'AppError', code: 'NOT_FOUND', subject: 'key' })
    expect(problemOf(foreign)).toMatchObject({ status: 404, detail: 'No such key.', parameter: 'key' })
  })
  it('includes the nearest recorded range for NOT_COVERED', () => {
    const nearest = { epoch: 1, fromRevision: '5', toRevision: '9', from: null, to: null }
    expect(problem.parse(problemOf(new AppError('NOT_COVERED', 'Gone.', { detail: { nearest } })))).toMatchObject({
      nearest,
    })
  })
  it('has status 405 for a method that is not allowed', () => {
    expect(problem.parse(methodProblem('POST'))).toMatchObject({ status: 405, code: 'METHOD_NOT_ALLOWED' })
  })
})
