'use client'

import { problemMessage } from '@/app/_client/apiProblem'
import { useAction } from '@/app/_client/write'
import { Button } from '../Button'
import { FieldError } from '../FormParts'

interface ConfirmOtherClusterProps {
  /** What the server found, when it rejected the connection. */
  readonly finding: string
  readonly action: () => Promise<unknown>
}

/** Asks before the history of a name continues with another cluster. */
export function ConfirmOtherCluster({ finding, action }: ConfirmOtherClusterProps) {
  const acting = useAction({ mutationFn: action })
  return (
    <div className="grid justify-items-start gap-2">
      <p role="alert">
        <b>Nothing was saved.</b> {finding}
      </p>
      <Button tone="danger" disabled={acting.isPending} onClick={({ detail }) => detail <= 1 && acting.mutate()}>
        Record the other cluster
      </Button>
      {acting.isError && <FieldError>{problemMessage(acting.error)}</FieldError>}
    </div>
  )
}
