import { describe, expect, test } from 'vitest'
import { widensAccess } from '@/lib/alerts/evaluation/rbacWidening'

const rules = (...verbs: string[]) => [{ apiGroups: [''], resources: ['pods'], verbs }]
const role = (labels: Record<string, string>, verbs: string[]) => ({ metadata: { labels }, rules: rules(...verbs) })

describe('a role that aggregates into built-in roles', () => {
  const label = 'rbac.authorization.k8s.io/aggregate-to-edit'

  test('widens access when it is created, even without a binding', () => {
    expect(widensAccess(null, role({ [label]: 'true' }, ['get']))).toBe(true)
    expect(widensAccess(null, role({ [label]: 'false' }, ['get']))).toBe(false)
    expect(widensAccess(null, role({}, ['get']))).toBe(false)
  })

  test('is reported instead of the built-in role that copies its rules', () => {
    const edit = (verbs: string[], labels = {}) => ({
      ...role(labels, verbs),
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: { [label]: 'true' } }] },
    })
    const builtIn = { 'kubernetes.io/bootstrapping': 'rbac-defaults' }
    expect(widensAccess(edit(['get'], builtIn), edit(['get', 'delete'], builtIn))).toBe(false)
    // A custom aggregated role does count, because etcdscope does not recognize the roles that it copies rules from.
    expect(widensAccess(edit(['get']), edit(['get', 'delete']))).toBe(true)
  })
})
