import { useHasKubernetes } from '@/app/_client/useContents'
import { Panel } from '@/app/_ui/Panel'
import { leaderChurnRule, ruleHref } from '@/lib/contract/plain'
import type { FieldProps } from './fields'
import { churnOf, churnStates, needsKubernetes, templateOf, templates } from './templates'

/** Choosing a template replaces the rule's condition. It keeps the name and the notification texts. */
export function TemplatePicker({ cluster, draft, change }: FieldProps & { cluster: string }) {
  const hasKubernetes = useHasKubernetes(cluster)
  const current = templateOf(draft.measure)
  return (
    <Panel
      title="Start from a template"
      foot={
        churnOf(draft.measure) === churnStates.etcd && (
          <span>
            A built-in rule already watches for leader churn, so a second rule sends a second message.{' '}
            <a className="link underline" href={ruleHref(cluster, leaderChurnRule)}>
              Edit the built-in rule instead
            </a>
          </span>
        )
      }
    >
      <div className="rule-templates">
        {templates
          .filter(({ id, condition }) => (hasKubernetes ? id !== 'key-edited' : !needsKubernetes(condition.measure)))
          .map(({ id, title, hint, condition }) => (
            <button key={id} type="button" aria-pressed={id === current?.id} onClick={() => change(condition)}>
              <b>{title}</b>
              <span>{hint}</span>
            </button>
          ))}
      </div>
    </Panel>
  )
}
