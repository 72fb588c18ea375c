import type { Metadata, Viewport } from 'next'
import { cookies, headers } from 'next/headers'
import type { ReactNode } from 'react'
import '@fontsource-variable/inter/wght.css'
import '@fontsource-variable/jetbrains-mono/wght.css'
import './globals.css'
import { buildHeader, streamPositionHeader } from '@/lib/contract/plain'
import { Providers } from './providers'

export const metadata: Metadata = {
  title: 'etcdscope',
  description: 'Every revision, every leader change, of etcd-backed clusters.',
}

export const viewport: Viewport = { width: 'device-width', initialScale: 1 }

const themes = new Set(['dark', 'light'])

export default async function RootLayout({ children }: { children: ReactNode }) {
  const chosen = (await cookies()).get('etcdscope-theme')?.value
  const streamPosition = (await headers()).get(streamPositionHeader) ?? ''
  const build = (await headers()).get(buildHeader)
  const theme = chosen !== undefined && themes.has(chosen) ? chosen : undefined
  return (
    // ThemeToggle sets data-theme directly, so the attribute can differ from what React rendered.
    <html lang="en" data-theme={theme} data-build={build} suppressHydrationWarning>
      <body>
        <Providers streamPosition={streamPosition}>{children}</Providers>
      </body>
    </html>
  )
}
