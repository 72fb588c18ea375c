/** Text and commands, in turn. */
export const earlierCredentialsAdvice = [
  'Earlier changes can have credentials that were not recognized when they were recorded. Those are hidden, but still in the database. Run ',
  'etcdscope purge --keys',
  ' to list their keys, and ',
  'etcdscope purge --apply --unchecked',
  ' to seal them. Then rotate them.',
] as const
