'use client'

import { useEffect, useState } from 'react'
import { copyText } from '@/app/_client/copyText'
import { Button } from './Button'

const FEEDBACK_MS = 1500

/** Copies text to the clipboard, and briefly shows whether that succeeded. */
export function CopyButton({ label, text }: { label: string; text: () => string }) {
  const [feedback, setFeedback] = useState<string | null>(null)
  useEffect(() => {
    if (feedback === null) return
    const timer = setTimeout(() => setFeedback(null), FEEDBACK_MS)
    return () => clearTimeout(timer)
  }, [feedback])
  const copy = async () => setFeedback((await copyText(text())) ? 'Copied' : 'Copy failed')
  return (
    <Button icon={feedback === 'Copied' ? 'check' : 'copy'} className="copy-button" onClick={copy}>
      <span aria-live="polite">{feedback ?? label}</span>
    </Button>
  )
}
