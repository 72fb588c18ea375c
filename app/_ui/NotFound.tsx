'use client'

import type { ReactNode } from 'react'
import { useSession } from '../_client/session'
import { UnknownState } from './States'

/** Reports a missing object. A user who is limited to some namespaces is told that it may be in another namespace. */
export function NotFound({ title, children }: { title: string; children: ReactNode }) {
  const namespaces = useSession().data?.user?.namespaces
  if (namespaces == null) return <UnknownState title={title}>{children}</UnknownState>
  return <UnknownState title="Not found, or outside your namespaces">You can see {namespaces.join(', ')}.</UnknownState>
}
