import { type DemoStep, demoSteps } from '@/lib/contract/plain'
import { StatusMark } from '../StatusMark'

const labels: Record<DemoStep, string> = {
  generate: 'Simulate an hour of a shop on Kubernetes',
  changes: 'Record its changes',
  workloads: 'Derive the state of its workloads',
  members: "Record the metrics and logs of etcd's members",
  incidents: 'Find incidents and their causes',
  alerts: 'Evaluate the alert rules',
  connect: 'Connect to the live cluster',
}

/** Shows how far the demo's start has come. */
export function DemoStarting({ step }: { readonly step: DemoStep }) {
  const current = demoSteps.indexOf(step)
  return (
    <section className="panel demo-starting">
      <p role="status">
        <b>Starting the demo…</b> Step {current + 1} of {demoSteps.length}
      </p>
      <ol>
        {demoSteps.map((one, index) => (
          <li key={one} aria-current={one === step ? 'step' : undefined}>
            <StatusMark tone={index < current ? 'ok' : index === current ? 'progress' : 'unknown'} />
            {labels[one]}
          </li>
        ))}
      </ol>
    </section>
  )
}
