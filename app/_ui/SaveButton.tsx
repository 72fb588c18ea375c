'use client'

import type { ReactNode } from 'react'
import { Button, type ButtonProps } from './Button'

interface SaveButtonProps extends Pick<ButtonProps, 'tone'> {
  readonly name: string
  /** Returns the contents of the file. It is called only when the button is clicked. */
  readonly content: () => string | Blob
  readonly children: ReactNode
}

/** Downloads content that is generated in the browser. */
export function SaveButton({ name, content, tone, children }: SaveButtonProps) {
  return (
    <Button icon="download" tone={tone} onClick={() => saveFile(name, content())}>
      {children}
    </Button>
  )
}

export function saveFile(name: string, content: string | Blob): void {
  const blob = typeof content === 'string' ? new Blob([content], { type: 'text/plain;charset=utf-8' }) : content
  const url = URL.createObjectURL(blob)
  download(url, name)
  // The URL must stay valid until the browser has read it.
  setTimeout(() => URL.revokeObjectURL(url), 60_000)
}

/** Downloads a URL. If no file name is given, the name from the server's response is used. */
export function download(url: string, name = ''): void {
  const link = document.createElement('a')
  link.href = url
  link.download = name
  link.click()
}
