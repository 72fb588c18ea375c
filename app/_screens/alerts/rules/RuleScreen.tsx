'use client'

import { useSearchParams } from 'next/navigation'
import { useApiItems } from '@/app/_client/useApi'
import type { ScreenProps } from '@/app/_screens/screenPaths'
import { Headline } from '@/app/_ui/Headline'
import { queryState, UnknownState } from '@/app/_ui/States'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { RuleIdentifier } from '../RuleIdentifier'
import { draftOf, newRuleFrom } from './draft'
import { RuleEditor } from './RuleEditor'
import '../alerts.css'
import './rules.css'
import { shortExpression } from './ruleText'
import { churnStates } from './templates'

/** Shows and edits one rule. The ID `new` creates a rule. */
export function RuleScreen({ cluster, parts: [id = 'new'] }: ScreenProps) {
  const query = useApiItems('alertRules', {})
  const search = useSearchParams()
  const rule = query.data?.find((one) => one.id === id || one.name === id)
  const blocked = id === 'new' ? null : queryState(query, { failed: 'The rule could not be loaded' })
  const exists = id === 'new' || rule !== undefined
  return (
    <div className="stack">
      <Headline
        sentence={id === 'new' ? 'New rule' : rule === undefined ? 'Rule' : ruleTitle(rule.name)}
        reasons={
          rule && (
            <>
              <RuleIdentifier name={rule.name} /> {shortExpression(rule.expression)}
            </>
          )
        }
      />
      {blocked !== null ? (
        <div className="panel">{blocked}</div>
      ) : exists ? (
        <RuleEditor
          key={rule?.id ?? 'new'}
          cluster={cluster}
          rule={rule ?? null}
          otherNames={(query.data ?? [])
            .filter((other) => other !== rule)
            .flatMap(({ name }) => [name, ruleTitle(name)])}
          startsBrief={
            rule === undefined && (search.has('where') || search.get('for') === churnStates.applications.all)
          }
          original={rule === undefined ? newRuleFrom(search) : draftOf(rule)}
        />
      ) : (
        <div className="panel">
          <UnknownState title="Rule not found">It may have been deleted.</UnknownState>
        </div>
      )}
    </div>
  )
}
