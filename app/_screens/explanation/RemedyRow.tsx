'use client'

import { useSteadyCluster } from '@/app/_client/queries'
import { CopyButton } from '@/app/_ui/CopyButton'
import type { ExplanationStep } from '@/lib/contract'
import { contextNote } from '@/lib/format/clusterCommands'

/** Shows the step without which Kubernetes does not continue. */
export function RemedyRow({ cluster, remedy }: { cluster: string; remedy: NonNullable<ExplanationStep['remedy']> }) {
  const target = useSteadyCluster(cluster)?.commandTarget
  return (
    <>
      <dt>Next step</dt>
      <dd>
        <p>{remedy.text}</p>
        <p>
          <code className="wrap-anywhere">{remedy.command}</code>
          <CopyButton label="Copy command" text={() => remedy.command} />
        </p>
        {target !== undefined && <p className="dim">{contextNote(target)}</p>}
      </dd>
    </>
  )
}
