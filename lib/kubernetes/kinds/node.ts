import type { Kind } from './kind'

export const node: Kind = {
  kind: 'Node',
  resource: 'nodes',
  groups: [''],
  listing: 'never',
  facts: ({ conditions }) => ({ nodeReady: conditions.some((one) => one.type === 'Ready' && one.status === 'True') }),
}
