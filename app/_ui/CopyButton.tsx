'use client'

import { useEffect, useState } from 'react'
import { Button } from './Button'

const SAID_MS = 1500

/** Copies text to the clipboard, and briefly shows whether that succeeded. */
export function CopyButton({ label, text }: { label: string; text: () => string }) {
  const [said, setSaid] = useState<string | null>(null)
  useEffect(() => {
    if (said === null) return
    const timer = setTimeout(() => setSaid(null), SAID_MS)
    return () => clearTimeout(timer)
  }, [said])
  const copy = () => {
    navigator.clipboard.writeText(text()).then(
      () => setSaid('Copied'),
      () => setSaid('Copy failed'),
    )
  }
  return (
    <Button icon={said === 'Copied' ? 'check' : 'copy'} className="copy-button" onClick={copy}>
      <span aria-live="polite">{said ?? label}</span>
    </Button>
  )
}
