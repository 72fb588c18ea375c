import type { ComponentProps } from 'react'
import { SubmitButton } from '@/app/_ui/form/Form'
import type { DraftForm } from '@/app/_ui/form/useDraftForm'
import { SidePanel } from '@/app/_ui/SidePanel'
import type { AlertRule } from '@/lib/contract'
import { ChannelFields } from '../channels/ChannelFields'
import type { RuleFormDraft } from './ruleFormDraft'

interface NewChannelPanelProps extends Pick<ComponentProps<typeof ChannelFields>, 'draft' | 'ownRule'> {
  readonly form: DraftForm<RuleFormDraft, AlertRule>
}

/** A new channel is a part of its rule's form, so that neither is saved without the other. */
export function NewChannelPanel({ form, draft, ownRule }: NewChannelPanelProps) {
  return (
    <SidePanel
      title="New channel"
      label="Channel"
      onClose={() => form.change({ newChannel: null })}
      foot={
        <div className="form-foot">
          <span className="mid">This also saves the rule.</span>
          <SubmitButton form={form}>Create and test</SubmitButton>
        </div>
      }
    >
      <div className="form">
        <ChannelFields
          channel={null}
          ownRule={ownRule}
          draft={draft}
          change={(part) => form.change({ newChannel: { ...draft, ...part } })}
          errorOf={(field) => form.errorOf(`channels.create.${field}`)}
        />
      </div>
    </SidePanel>
  )
}
