import { expect, it } from 'vitest'
import { explainFinalizer } from '@/lib/kubernetes/kinds/finalizers'

it('treats a finalizer named after an Object property as unknown', () => {
  expect(explainFinalizer('constructor')).toBe('the client that added this finalizer must remove it')
})
