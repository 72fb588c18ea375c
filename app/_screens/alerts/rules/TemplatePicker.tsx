import { useHasKubernetes } from '@/app/_client/useContents'
import { Panel } from '@/app/_ui/Panel'
import type { FieldProps } from './fields'
import { needsKubernetes, templateOf, templates } from './templates'

/** Choosing a template replaces the rule's condition. It keeps the name and the notification texts. */
export function TemplatePicker({ cluster, draft, change }: FieldProps & { cluster: string }) {
  const hasKubernetes = useHasKubernetes(cluster)
  const current = templateOf(draft.measure)
  return (
    <Panel title="Start from a template">
      <div className="rule-templates">
        {templates
          .filter(({ condition }) => hasKubernetes || !needsKubernetes(condition.measure))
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
