'use client'

import type { ReactNode } from 'react'
import { useSession } from '../_client/session'
import { UnknownState } from './States'

/** Reports a missing object. If the user is limited to some namespaces, it adds that the object may be in another. */
export function NotFound({ title, children }: { title: string; children: ReactNode }) {
  const namespaces = useSession().data?.user?.namespaces
  if (namespaces == null) return <UnknownState title={title}>{children}</UnknownState>
  return <UnknownState title="Not found, or outside your namespaces">You can see {namespaces.join(', ')}.</UnknownState>
}
