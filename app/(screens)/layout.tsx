import type { ReactNode } from 'react'
import { Frame } from '../_ui/frame/Frame'

/** `Frame` renders the screens. The page in [[...path]] only checks that the screen exists. */
export default function ScreensLayout({ children }: { children: ReactNode }) {
  return (
    <>
      <Frame />
      {children}
    </>
  )
}
