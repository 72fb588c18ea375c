'use client'

import { Button } from './_ui/Button'

/** The error boundary for a screen that throws while rendering. Recording is not affected. */
export default function ScreenError({ error, reset }: { error: Error & { digest?: string }; reset: () => void }) {
  return (
    <main className="lonely" role="alert">
      <h1>This page failed</h1>
      <p className="mid">{error.message}</p>
      <p className="dim">Recording continues.</p>
      <Button tone="ink" onClick={reset}>
        Try again
      </Button>
    </main>
  )
}
