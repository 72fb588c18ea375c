import type { ReactNode } from 'react'
import { Panel } from '@/app/_ui/Panel'
import { WithCode } from '@/app/_ui/WithCode'
import type { Runbook } from '@/lib/contract'

/** Scrolls to the runbook if the URL ends in `#runbook`. The panel renders too late for the browser to do that. */
function scrollIfLinked(element: HTMLElement | null) {
  if (window.location.hash === '#runbook') element?.scrollIntoView({ block: 'center' })
}

export function RunbookPanel({ runbook, children }: { runbook: Runbook; children?: ReactNode }) {
  return (
    <Panel title="Runbook">
      <div id="runbook" className="runbook" ref={scrollIfLinked}>
        <h3>Meaning</h3>
        <p>
          <WithCode text={runbook.meaning} />
        </p>
        <h3>Impact</h3>
        <p>
          <WithCode text={runbook.impact} />
        </p>
        <h3>Diagnosis</h3>
        <Steps steps={runbook.diagnosis} />
        <h3>Mitigation</h3>
        <Steps steps={runbook.mitigation} />
        {children}
      </div>
    </Panel>
  )
}

function Steps({ steps }: { steps: readonly string[] }) {
  return (
    <ol>
      {steps.map((step) => (
        <li key={step}>
          <WithCode text={step} />
        </li>
      ))}
    </ol>
  )
}
