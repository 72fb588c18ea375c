'use client'

import { QueryClientProvider } from '@tanstack/react-query'
import { setNonce } from 'get-nonce'
import { Tooltip } from 'radix-ui'
import { type ReactNode, Suspense, useEffect, useState } from 'react'
import { guardBidi } from './_client/guardBidi'
import { LiveProvider } from './_client/live/LiveProvider'
import { pageNonce } from './_client/pageNonce'
import { queryClient } from './_client/queryClient'

// Radix menus read the CSP nonce from here for the style elements that they add.
setNonce(pageNonce() ?? '')

const TOOLTIP_DELAY_MS = 200

export function Providers({ streamPosition, children }: { streamPosition: string; children: ReactNode }) {
  const [client] = useState(queryClient)
  useEffect(guardBidi, [])
  return (
    <QueryClientProvider client={client}>
      <Suspense>
        <LiveProvider streamPosition={streamPosition}>
          <Tooltip.Provider delayDuration={TOOLTIP_DELAY_MS}>{children}</Tooltip.Provider>
        </LiveProvider>
      </Suspense>
    </QueryClientProvider>
  )
}
