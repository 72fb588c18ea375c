'use client'

import { usePageFailure } from './_client/usePageFailure'
import { Button } from './_ui/Button'

/** The error boundary for a screen that throws while rendering. Recording is not affected. */
export default function ScreenError({ error }: { error: Error }) {
  const { title, detail, action } = usePageFailure(error)
  return (
    <main className="lonely" role="alert">
      <h1>{title}</h1>
      {detail !== undefined && (
        <>
          <p className="mid">{detail}</p>
          <p className="dim">Recording continues.</p>
        </>
      )}
      <Button tone="ink" onClick={() => window.location.reload()}>
        {action}
      </Button>
    </main>
  )
}
