import { ruleTitle } from '@/lib/format/ruleTitle'

/** Follows a title with the name that matchers, labels and the API use. It renders nothing if the title is that name. */
export function RuleIdentifier({ name }: { name: string }) {
  return ruleTitle(name) === name ? null : (
    <>
      {' '}
      <code className="rule-identifier">{name}</code>
    </>
  )
}
