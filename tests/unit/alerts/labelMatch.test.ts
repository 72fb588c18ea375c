import { describe, expect, it } from 'vitest'
import type { LabelMatcher } from '@/lib/contract'
import { labelMatcher } from '@/lib/contract'
import { compileMatchers } from '@/lib/contract/alerts/labelMatch'

const labels = { alertname: 'etcdNoLeader', severity: 'critical', member: 'etcd-1' }
const matcher = (name: string, op: LabelMatcher['op'], value: string): LabelMatcher => ({ name, op, value })

describe('label matchers', () => {
  it.each<[string, LabelMatcher[], boolean]>([
    ['none', [], true],
    ['equal', [matcher('member', '=', 'etcd-1')], true],
    ['equal to another', [matcher('member', '=', 'etcd-2')], false],
    ['a missing label is an empty one', [matcher('namespace', '=', '')], true],
    ['a missing label differs from any value', [matcher('namespace', '!=', 'kube-system')], true],
    ['a missing label matches a pattern that accepts the empty string', [matcher('namespace', '=~', '.*')], true],
    ['an Object.prototype property is not a label', [matcher('constructor', '=', '')], true],
    ['a regular expression matches the whole value', [matcher('alertname', '=~', 'etcd')], false],
    ['a regular expression over the whole value', [matcher('alertname', '=~', 'etcd.+')], true],
    ['a regular expression that must not match', [matcher('alertname', '!~', 'etcd.+')], false],
    ['all matchers match', [matcher('severity', '=', 'critical'), matcher('member', '=~', 'etcd-[12]')], true],
    ['one of two matchers fails', [matcher('severity', '=', 'critical'), matcher('member', '=', 'etcd-2')], false],
    ['an invalid regular expression matches nothing', [matcher('severity', '!~', '(')], false],
  ])('%s', (_what, matchers, matches) => {
    expect(compileMatchers(matchers)(labels)).toBe(matches)
  })

  it('reject an unsupported regular expression during validation', () => {
    const parsed = labelMatcher.safeParse({ name: 'a', op: '=~', value: '(?=x)' })
    expect(parsed.error?.issues[0]).toMatchObject({ path: ['value'], message: expect.stringContaining('unsupported') })
    expect(labelMatcher.safeParse({ name: 'a', op: '=', value: '(?=x)' }).success).toBe(true)
  })
})
