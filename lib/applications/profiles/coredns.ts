import type { KeyRule, Profile } from '../profile'

/** The key contains the labels of the DNS name in reverse order. */
export const coredns: Profile = {
  name: 'coredns',
  title: 'CoreDNS',
  keys: ['skydns', 'coredns'].map(
    (path): KeyRule => ({
      key: `${path}/{labels...}`,
      value: /"(host|text)"\s*:/,
      resource: 'records',
      nameOf: ({ parts: [labels = ''] }) => labels.split('/').reverse().join('.'),
    }),
  ),
}
