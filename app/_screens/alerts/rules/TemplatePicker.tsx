import { Panel } from '@/app/_ui/Panel'
import type { FieldProps } from './fields'
import { templateOf, templates } from './templates'

/** Choosing a template replaces the condition. A name and texts that were already typed stay. */
export function TemplatePicker({ draft, change }: FieldProps) {
  const current = templateOf(draft.measure)
  return (
    <Panel title="Start from a template">
      <div className="rule-templates">
        {templates.map(({ id, title, hint, condition }) => (
          <button key={id} type="button" aria-pressed={id === current?.id} onClick={() => change(condition)}>
            <b>{title}</b>
            <span>{hint}</span>
          </button>
        ))}
      </div>
    </Panel>
  )
}
